/**
 * What an operator can ask of the control plane. `operator.ts` carries it out.
 *
 * @module
 */
import type { RestoreOrder, Time, Uptime, VolumeId } from "../../../model/protocol/mod.ts";
import type { BackupPlace } from "../directory.ts";

/** How long a request waits for the cluster. Unit: milliseconds. */
export const OPERATION_MS = 15_000;

/** A mark by its name, or the last one before a time or an uptime. */
export type BacktrackTarget =
  | { readonly mark: string }
  /** `now` is the time by the clock from which the operator has the target. */
  | { readonly time: Time; readonly now?: Time }
  | { readonly uptime: Uptime };

/** A request about one volume. */
export interface VolumeRequest {
  readonly volume: string;
}

/** The fields of each request. */
export interface OperatorRequests {
  readonly status: object;
  readonly marks: VolumeRequest;
  readonly failOver: VolumeRequest;
  readonly mark: VolumeRequest & { readonly mark: string };
  readonly expire: VolumeRequest & { readonly mark: string };
  readonly backtrack: VolumeRequest & { readonly to: BacktrackTarget };
  readonly clone: VolumeRequest & { readonly as: string; readonly at?: BacktrackTarget };
  readonly delete: VolumeRequest;
  readonly collect: VolumeRequest;
  readonly archive: VolumeRequest;
  readonly snapshot: VolumeRequest & { readonly snapshot: string };
  readonly deleteSnapshot: VolumeRequest & { readonly snapshot: string };
  /** `from` is a volume of this cluster, or any backups. */
  readonly restore: {
    readonly from: string | BackupPlace;
    readonly as: string;
    readonly to: RestoreOrder["to"];
  };
  /** `id` is the answer to `restore`. */
  readonly restoreStatus: { readonly id: VolumeId };
  readonly drain: { readonly node: string; readonly isDrained: boolean };
}

/** A request with its name. */
export type OperatorRequest = {
  [Verb in keyof OperatorRequests]: { readonly verb: Verb } & OperatorRequests[Verb];
}[keyof OperatorRequests];

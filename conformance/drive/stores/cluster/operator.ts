/**
 * What `drive cluster` and `drive model` share: the cluster's declarations, dialect and operator.
 *
 * @module
 */
import type { RestoreProgress } from "../../../cluster/control/backups.ts";
import { OPERATION_MS, type OperatorRequests } from "../../../cluster/control/requests.ts";
import type {
  ClusterStatus,
  SegmentStatus,
  VolumeStatus,
} from "../../../cluster/control/status.ts";
import type { Moment } from "../../../cluster/control/timeline.ts";
import { azOf, FIRST_NODES } from "../../../cluster/directory.ts";
import { type Endpoint, type PeerNetwork, Refusal } from "../../../cluster/net/network.ts";
import type { Clock } from "../../../cluster/platform/platform.ts";
import type { Requests } from "../../api/adapter.ts";
import { Rejected, Unsupported } from "../../api/define_store.ts";
import type { SqlDialect } from "../../api/sql/session.ts";

/** The storage nodes, and what the cluster declares. */
export const CLUSTER_DECLARATIONS = {
  nodes: FIRST_NODES.map((name) => ({ name, az: azOf(name) })),
  tolerates: { down: "az", wiped: "az+1" },
  replicas: true,
  reusesNames: true,
  // A segment's log has no limit, and its garbage collection trims all that it may.
  trimsLogAfter: { commits: 5 },
  // A restore goes to the last mark before its time, and the control plane sets one each second.
  archive: { lagSeconds: 2, folder: "bucket" },
} as const;

/** An instance in each AZ. */
export const CLUSTER_INSTANCES = ["A", "B", "C"].map((az, nth) => ({ name: `i${nth + 1}`, az }));

/** Only the writer takes `BEGIN IMMEDIATE`, so a replica cannot answer a read that is meant for it. */
export const CLUSTER_DIALECT: SqlDialect = {
  beginWrite: "BEGIN IMMEDIATE",
  begin: ({ replica }) => [replica ? "BEGIN" : "BEGIN IMMEDIATE"],
};

/** A replica cannot write; a transaction has not got the lock, or has lost its snapshot. None has an effect. */
export const CODES_OF_REJECTION = ["25006", "55P03", "40001"];

/** A backtrack window that is longer than any run. Unit: seconds. */
export const LONG_WINDOW = 86_400;

const POLL_MS = 20;

/** The time that the segments get to hear of a narrower window. Unit: milliseconds. */
const COLLECT_MS = 1200;

/** The node that takes the segments of a removed node: `a1` has `a1-stand-in`. */
export const standInOf = (node: string): string => `${node}-stand-in`;

const refusalOf = ({ reason }: { readonly reason: string }) =>
  new Rejected(`the restore is refused, with the reason "${reason}"`);

/** How an operator reaches the control plane. */
export interface ControlAccess {
  readonly clock: Clock;
  readonly network: PeerNetwork;
  control(): Promise<Endpoint>;
  /** Is the next clone to be restored from the bucket? Default: every second clone is. */
  restoresNext?(): boolean;
}

/** What an operator asks of the control plane. Its caller starts the processes. */
export class ControlClient {
  /** The volumes as the control plane has described them last, oldest first. */
  known: readonly VolumeStatus[] = [];
  readonly #access: ControlAccess;
  #clones = 0;

  constructor(access: ControlAccess) {
    this.#access = access;
  }

  async ask<Verb extends keyof OperatorRequests>(
    verb: Verb,
    request: OperatorRequests[Verb],
  ): Promise<unknown> {
    try {
      return await this.#access.network.call(
        await this.#access.control(),
        verb,
        request,
        2 * OPERATION_MS,
      );
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      // A volume reaches only the branch that its last backtrack has left.
      throw / reach\b/.test(error.message)
        ? new Unsupported(error.message)
        : new Rejected(error.message);
    }
  }

  async volumes(): Promise<readonly VolumeStatus[]> {
    this.known = (await this.ask("status", {}) as ClusterStatus).volumes;
    return this.known;
  }

  /** Waits until the volumes pass a test, and throws `failure` if that takes too long. */
  async until(
    failure: string,
    holds: (volumes: readonly VolumeStatus[]) => unknown,
  ): Promise<readonly VolumeStatus[]> {
    const { clock } = this.#access;
    const end = clock.now() + OPERATION_MS;
    while (clock.now() < end) {
      const volumes = await this.volumes();
      if (holds(volumes)) return volumes;
      await clock.sleep(POLL_MS);
    }
    throw new Error(failure);
  }

  /** Replaces the writer of the oldest volume. */
  async failOver(): Promise<void> {
    await this.ask("failOver", { volume: (await this.volumes())[0]!.name });
  }

  async backtrack({ volume, mark }: Requests["backtrack"]): Promise<void> {
    await this.ask("backtrack", { volume, to: { mark } });
  }

  /** Has an interrupted request made a volume already? If it is making one, this waits until that opens. */
  async #exists(volume: string): Promise<boolean> {
    const isMeant = ({ name }: VolumeStatus) => name === volume;
    const volumes = await this.until(
      `${volume} is not open`,
      (all) => all.filter(isMeant).every(({ writer }) => writer),
    );
    return volumes.some(isMeant);
  }

  async clone({ volume, as, mark }: Requests["clone"]): Promise<void> {
    if (await this.#exists(as)) return;
    this.#clones++;
    const isRestored = this.#access.restoresNext?.() ?? this.#clones % 2 === 0;
    if (isRestored && await this.#restore({ volume, as, mark })) return;
    await this.ask("clone", { volume, as, ...mark !== undefined && { at: { mark } } });
  }

  /** Makes a clone from the bucket: of a mark by its uptime, or else of a snapshot. False if the mark has expired. */
  async #restore({ volume, as, mark }: { volume: string; as: string; mark?: string | undefined }) {
    const snapshot = `s${this.#clones}`;
    const moments = await this.ask("marks", { volume }) as Moment[];
    const uptime = moments.find(({ name }) => mark !== undefined && name === mark)?.uptime;
    if (mark === undefined) await this.ask("snapshot", { volume, snapshot });
    else if (uptime === undefined) return false;
    const end = await this.#fromBucket(
      volume,
      as,
      uptime === undefined ? { snapshot } : { uptime },
    );
    if (end?.type !== "refused") return true;
    if (end.reason === "target" && uptime !== undefined) return false;
    throw refusalOf(end);
  }

  async restore({ volume, as, time }: Requests["restore"]): Promise<void> {
    if (await this.#exists(as)) return;
    const end = await this.#fromBucket(volume, as, { time });
    if (end?.type === "refused") throw refusalOf(end);
  }

  /** Restores a volume, and returns how that has ended. */
  async #fromBucket(from: string, as: string, to: OperatorRequests["restore"]["to"]) {
    const id = await this.ask("restore", { from, as, to }) as string;
    await this.until(
      "the restored volume is not open",
      (all) => all.every((one) => one.id !== id || one.writer),
    );
    return (await this.ask("restoreStatus", { id }) as RestoreProgress).end;
  }

  async delete(request: Requests["delete"]): Promise<void> {
    if ((await this.volumes()).some(({ name }) => name === request.volume)) {
      await this.ask("delete", request);
    }
    await this.volumes();
  }

  /** Narrows the window, and gives the segments the time to hear of it. */
  async collect(request: Requests["maintain"]): Promise<void> {
    await this.ask("collect", request);
    await this.#access.clock.sleep(COLLECT_MS);
  }

  /** Moves the segments of a node to its stand-in, which must run. */
  async evacuate(node: string): Promise<void> {
    await this.ask("drain", { node: standInOf(node), isDrained: false });
    await this.ask("drain", { node, isDrained: true });
    await this.#untilSettled(
      `${node} is still a member`,
      (segments) => segments.every((one) => one.node !== node),
    );
  }

  /**
   * Waits until a node that has started with an empty disk has a segment of every group, and its lost
   * segments have left. The new segment may have replaced another node's, so both can be members.
   */
  async admit(node: string): Promise<void> {
    await this.ask("drain", { node: standInOf(node), isDrained: true });
    await this.ask("drain", { node, isDrained: false });
    await this.#untilSettled(`${node} is not repaired`, (segments) => {
      const own = segments.filter((one) => one.node === node);
      return own.length > 0 && own.every(({ state }) => state === "up");
    });
  }

  /** Waits until no group changes its members, and the segments of each group pass a test. */
  #untilSettled(
    failure: string,
    holds: (segments: readonly SegmentStatus[]) => boolean,
  ): Promise<unknown> {
    return this.until(
      failure,
      (volumes) =>
        volumes.every(({ groups }) =>
          groups.length > 0 &&
          groups.every(({ isStable, segments }) => isStable && holds(segments))
        ),
    );
  }
}

/**
 * The state and events of the metadata service of a volume.
 *
 * @module
 */
import { assign } from "xstate";
import type { ForkPoint } from "./clone.ts";
import type { GroupLayout, VolumeLayout } from "./layout.ts";
import { emitAll } from "./chart.ts";
import { type TimerEvent } from "./messages.ts";
import type { Epoch, GroupEnds, InstanceId, Lsn, NameSet, PgId, VolumeId } from "./terms.ts";

/** The state of a volume. */
export interface VolumeContext {
  /** The groups with which the volume was created. Empty before that. */
  readonly groups: Readonly<Record<PgId, GroupLayout>>;
  /** The volume epoch, as the metadata service keeps it. Source: S18 §2.4. */
  readonly epoch: Epoch;
  /** The volume that this volume is a clone of. */
  readonly source?: VolumeId;
  /** The earliest allowed backtrack target. Absent if the volume has no backtrack window. */
  readonly keepFrom?: Lsn;
  /** The last backtrack, stored so that a later recovery can finish the backtrack after a crash. */
  readonly rewind?: Rewind;
  /** The targets of a backtrack: durable points of the current branch, oldest first. */
  readonly marks: readonly Lsn[];
  /** The targets of a forward backtrack: the marks of the branch that was left last. */
  readonly undoneMarks: readonly Lsn[];
  /** With cold logs, where the groups end at each mark, by its LSN. No other machine knows that. */
  readonly markEnds?: Readonly<Record<string, GroupEnds>>;
  /** The fork point of each clone that is being made. */
  readonly pins: Readonly<Record<VolumeId, ForkPoint>>;
  /** The replicas that have asked for the writer, and are not known to have stopped. */
  readonly sessions: NameSet;
}

/**
 * A backtrack: a recovery to a chosen LSN. It goes forward if an earlier backtrack has undone that
 * LSN. Source: User Guide (Backtracking). The mechanism is derived.
 */
export interface Rewind {
  /** The volume epoch that the backtrack started. */
  readonly epoch: Epoch;
  /** The last record that the backtrack keeps. */
  readonly target: Lsn;
  /** With cold logs, where the groups end at the target. */
  readonly groupEnds?: GroupEnds;
}

/** The events of a volume. */
export type VolumeEvent =
  | { readonly type: "create"; readonly plan: VolumeLayout; readonly keepFrom?: Lsn }
  /** The segments of a clone have forked. */
  | { readonly type: "forked"; readonly source: VolumeId; readonly point: ForkPoint }
  /** A new instance is to recover the volume. A request from an older `seenEpoch` is a repetition. */
  | { readonly type: "raiseEpoch"; readonly seenEpoch?: Epoch }
  | { readonly type: "opened"; readonly epoch: Epoch }
  /** A replica asks for the writer, or has stopped. */
  | { readonly type: "locate" | "exit"; readonly from: InstanceId }
  | { readonly type: "backtrack"; readonly target: Lsn }
  /** The writer of an epoch names a durable point: a new mark, or the start of the window. */
  | {
    readonly type: "mark" | "narrowWindow";
    readonly point: Lsn;
    readonly epoch: Epoch;
    readonly groupEnds?: GroupEnds;
  }
  /** A clone asks for a fork point: `at`, or else the writer's VDL. */
  | { readonly type: "pin"; readonly clone: VolumeId; readonly at?: Lsn }
  /** The writer holds back garbage collection for a clone. */
  | { readonly type: "held"; readonly clone: VolumeId; readonly point: ForkPoint }
  | { readonly type: "unpin"; readonly clone: VolumeId }
  | { readonly type: "delete" }
  | TimerEvent<"resend" | "probe" | "timeout">;

/** Where the groups end at a mark of the current branch, as a field of a message. Empty if unknown. */
export function endsAtMark(
  { marks, markEnds }: VolumeContext,
  at: Lsn | undefined,
): { groupEnds?: GroupEnds } {
  const groupEnds = markEnds?.[`${at}`];
  return groupEnds && marks.includes(at!) ? { groupEnds } : {};
}

/** The argument of a volume's guard. */
export interface VolumeStep {
  readonly context: VolumeContext;
  readonly event: VolumeEvent;
}

/** XState's `assign`, for a volume. */
export const update = assign<VolumeContext, VolumeEvent, undefined, VolumeEvent, never>;

/** {@link emitAll}, for a volume. */
export const send = emitAll<VolumeContext, VolumeEvent>;

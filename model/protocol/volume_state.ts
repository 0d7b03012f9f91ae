/**
 * The state of the metadata service of a volume.
 *
 * @module
 */
import { assign } from "xstate";
import type { TimedMark } from "./archive.ts";
import type { GroupLayout } from "./layout.ts";
import { emitAll } from "./chart.ts";
import type { Emitted, Exact, Rewind, VolumeEvent } from "./messages.ts";
import type { Epoch, GroupEnds, InstanceId, Lsn, NameSet, PgId, VolumeId } from "./terms.ts";
import type { ClockRecord } from "./wall_clock.ts";
import type { ForkPoint } from "./writer_state.ts";

/** The state of a volume. */
export interface VolumeContext {
  /** The groups with which the volume was created. Empty before that. */
  readonly groups: Readonly<Record<PgId, GroupLayout>>;
  /** The volume epoch, as the metadata service keeps it. Source: S18 §2.4. */
  readonly epoch: Epoch;
  /** The replica that is promoted in that epoch, if any. */
  readonly promoted?: InstanceId | undefined;
  /** The volume that this volume is a clone of. */
  readonly source?: VolumeId;
  /** The earliest allowed backtrack target. Absent if the volume has no backtrack window. */
  readonly keepFrom?: Lsn;
  /** The target of the last backtrack that was accepted. That may still wait for the writer to stop. */
  readonly requested?: Lsn;
  /** The last backtrack that has begun, stored so that a later recovery can finish the backtrack after a crash. */
  readonly rewind?: Rewind;
  /** The targets of a backtrack: durable points of the current branch, oldest first. */
  readonly marks: readonly Lsn[];
  /** The targets of a forward backtrack: the marks of the branch that was left last. */
  readonly undoneMarks: readonly Lsn[];
  /** With cold logs, where the groups end at each mark, by its LSN. No other machine knows that. */
  readonly markEnds?: Readonly<Record<string, GroupEnds>>;
  /** With backups: the last state that is archived, and all later ones, whose log the volume holds. */
  readonly backlog?: readonly TimedMark[];
  /** With backups: how the wall clock has run, and which of its readings has come last. */
  readonly clock?: ClockRecord;
  readonly lastReading?: { readonly epoch: Epoch; readonly serial: number };
  /** The fork point of each clone that is being made. */
  readonly pins: Readonly<Record<VolumeId, ForkPoint>>;
  /** The replicas that have asked for the writer, and are not known to have stopped. */
  readonly sessions: NameSet;
  /** How many `lease` ticks the last backtrack has waited for its replicas. */
  readonly waitedTerms: number;
}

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
export const send = <const Given extends Emitted>(
  messagesOf: (step: VolumeStep) => readonly Exact<Given>[],
) => emitAll(messagesOf);

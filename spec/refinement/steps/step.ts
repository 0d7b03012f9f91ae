/**
 * The input of the recorder: one step of one actor, and the volume that the actor belongs to.
 *
 * @module
 */
import type {
  Emitted,
  FinishedRecovery,
  InstanceId,
  Lsn,
  Message,
  PageId,
  PgId,
  Placement,
  SegmentId,
  Span,
} from "../../../model/basics.ts";

/** A step of an actor, with the actor's context before (`old`) and after (`now`) the step. */
export interface Step<Context> {
  readonly actor: string;
  readonly event: Message;
  readonly old: Context;
  readonly now: Context;
  readonly sent: readonly Emitted[];
}

/** What the disks of segments with cold logs know, and the segments do not. */
export interface RecordedDisks {
  /** The records of a segment in some spans, in order. */
  lsnsIn(segment: SegmentId, spans: readonly Span[]): Lsn[];
  /** A page that is built from some spans: its name in `write` lines, and its last record. */
  versionOf(segment: SegmentId, page: PageId, spans: readonly Span[]): { page: PageId; lsn: Lsn };
}

/** What a line needs that the step of one actor does not say. */
export interface RecordedVolume {
  readonly placement: Placement;
  /** Present if the segments have cold logs. */
  readonly disks?: RecordedDisks;
  /** The group of a segment, or of a membership actor. */
  groupOf(actor: string): PgId;
  /** The instance on which a writer, a recovery, a reader or a replica runs. */
  instanceOf(actor: string): InstanceId;
  /** The instance that recovers the volume in an epoch. */
  instanceIn(epoch: number): InstanceId;
  /** True if the `backtrack` line is not in the writer's trace, so that a `write` must name its branch. */
  readonly needsVprev?: true;
  /** The time of a commit that has just got its LSN, if the host stamps commits. Unit: microseconds. */
  timeOf?(txn: string): bigint;
  /** The recovery with the highest epoch that has opened the volume before the step. */
  lastRecovery(): FinishedRecovery | undefined;
  /** The epoch that the latest backtrack has started. Without it, no `backtrack` line is recorded. */
  latestBacktrack(): number | undefined;
}

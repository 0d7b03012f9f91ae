/**
 * The input of the recorder: one step of one actor, and the volume that the actor belongs to.
 *
 * @module
 */
import type { Event, LocalState } from "../../../checker/mod.ts";
import type { FinishedRecovery, InstanceId, PgId, Placement } from "../../../model/basics.ts";

/** A step of an actor, with the actor's context before (`old`) and after (`now`) the step. */
export interface Step<Context, Taken = Event> {
  readonly actor: string;
  readonly event: Taken & { readonly from: string };
  readonly old: Context;
  readonly now: Context;
  readonly sent: readonly Event[];
}

/** What a line needs that the step of one actor does not say. */
export interface RecordedVolume {
  readonly placement: Placement;
  /** The group of a segment, or of a membership actor. */
  groupOf(actor: string): PgId;
  /** The instance on which a writer, a recovery, a reader or a replica runs. */
  instanceOf(actor: string): InstanceId;
  /** The instance that recovers the volume in an epoch. */
  instanceIn(epoch: number): InstanceId;
  /** The recovery with the highest epoch that has opened the volume before the step. */
  lastRecovery(): FinishedRecovery | undefined;
  /** A projection of the state of another actor, as in `GlobalState.part`. */
  part<T>(actor: string, of: (state: LocalState) => T): T;
}

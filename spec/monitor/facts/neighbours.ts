/**
 * The state of the neighbouring designs, as a part of the monitor's facts. Their traces have one
 * clock, so the state is plain sequential data.
 *
 * @module
 */
import { type EventKind, NEIGHBOUR_EVENTS, type TraceEvent } from "../../../traces/mod.ts";
import { Part } from "../part.ts";
import type { Known } from "../truth.ts";
import type { Line } from "../volumes.ts";
import {
  applyToNeighbours,
  CHANGING_KINDS,
  type Neighbours,
  noNeighbours,
} from "./neighbour_state.ts";

/** The facts about the neighbouring designs. */
export class NeighbourFacts extends Part {
  static readonly isShared = true;
  static readonly kinds: readonly EventKind[] = CHANGING_KINDS;
  /** Created at the first event of a neighbouring design, so that storage traces pay nothing. */
  private state: Neighbours | undefined;
  /** The last line, not yet applied because its own checks need the state before the line. */
  private pending: Line | undefined;

  apply(event: TraceEvent, line: Line): void {
    if (this.state === undefined && !(event.kind in NEIGHBOUR_EVENTS)) return;
    this.applyPending();
    this.pending = line;
  }

  private applyPending(): void {
    this.state ??= noNeighbours();
    if (this.pending !== undefined) applyToNeighbours(this.state, this.pending.event);
    this.pending = undefined;
  }

  override forget(): void {
    if (this.pending !== undefined) this.applyPending();
  }

  /** The state that the recorded lines lead to. */
  get recorded(): Neighbours {
    if (this.pending && this.context.clock.isPast(this.pending.at)) this.applyPending();
    return this.state ?? noNeighbours();
  }

  /** The state, or unknown if the trace may omit events of one of `kinds`. */
  dependingOn(kinds: readonly EventKind[]): Known<Neighbours> {
    return kinds.map((kind) => this.gap(kind)).find(Boolean) ?? this.recorded;
  }
}

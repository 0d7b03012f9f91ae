/**
 * The state of the neighbouring designs, as a part of the monitor's facts. Their traces have one
 * clock, so the state is plain sequential data.
 *
 * @module
 */
import { NO_LSN } from "../../../model/basics.ts";
import { type EventKind, NEIGHBOUR_EVENTS, type TraceEvent } from "../../../traces/mod.ts";
import { Part } from "../part.ts";
import type { Known } from "../truth.ts";
import type { Line } from "../volumes.ts";
import {
  applyToNeighbours,
  CHANGING_KINDS,
  copyOf,
  type Neighbours,
  noNeighbours,
} from "./neighbour_state.ts";

const STATE: unique symbol = Symbol("state");

/**
 * An `initial` event that replaces the whole state. Only the model creates such an event, to
 * describe one of its states; a recorded trace cannot.
 */
export function startingFrom(state: Neighbours): TraceEvent {
  return Object.assign({ kind: "initial", lsn: NO_LSN } as const, { [STATE]: state });
}

/** The facts about the neighbouring designs. */
export class NeighbourFacts extends Part {
  static readonly isShared = true;
  static readonly kinds: readonly EventKind[] = ["initial", ...CHANGING_KINDS];
  /** Created at the first event of a neighbouring design, so that storage traces pay nothing. */
  private state: Neighbours | undefined;
  /** The last line, not yet applied because its own checks need the state before the line. */
  private pending: Line | undefined;

  apply(event: TraceEvent & { readonly [STATE]?: Neighbours }, line: Line): void {
    if (event[STATE] !== undefined) {
      this.state = copyOf(event[STATE]);
      return;
    }
    if (this.state === undefined && !(event.kind in NEIGHBOUR_EVENTS)) return;
    this.applyPending();
    this.pending = line;
  }

  private applyPending(): void {
    this.state ??= noNeighbours();
    if (this.pending !== undefined) applyToNeighbours(this.state, this.pending.event);
    this.pending = undefined;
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

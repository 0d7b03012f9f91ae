/**
 * Witnesses are situations that a search must reach. Refuted claims are plausible statements, each
 * with a shortest path to a state in which the statement is false.
 *
 * @module
 */
import type { EventKind, EventOf, TraceEvent } from "../../traces/mod.ts";
import type { Facts, Finding } from "../monitor/mod.ts";

/** A plausible claim that is false. */
export interface RefutedClaim {
  /** The name of the claim: a few words joined by hyphens. */
  readonly id: string;
  /** The false claim, in one sentence. */
  readonly summary: string;
  /** The source that makes or suggests the claim. */
  readonly claimedBy: string;
  /** The correct statement, with its source. */
  readonly instead: string;
  /** The smallest scope that refutes the claim. */
  readonly scope: string;
  /** A shortest path from the initial state to a state that refutes the claim. */
  readonly path: readonly string[];
  /** Is the claim true in this state? */
  holds(facts: Facts): Finding;
}

/** A situation that a search must reach, to show that the invariants do not hold vacuously. */
export interface Witness {
  /** The name of the witness: a few words joined by hyphens. */
  readonly id: string;
  /** The situation, in one sentence. */
  readonly summary: string;
  /** The scopes that must reach the situation. */
  readonly scopes: readonly string[];
  /** The kind of event at which the situation occurs. */
  readonly on: EventKind;
  /** Whether the situation occurs at this event. `facts` describe the moment before the event. */
  seen(facts: Facts, event: TraceEvent): Finding;
}

/** The definition of a witness, typed so that `seen` receives the event kind that `on` names. */
export type WitnessDefinition = {
  [Kind in EventKind]: Omit<Witness, "on" | "seen"> & {
    readonly on: Kind;
    seen(facts: Facts, event: EventOf<Kind>): Finding;
  };
}[EventKind];

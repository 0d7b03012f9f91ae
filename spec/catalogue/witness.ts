/**
 * Witnesses, which a search must reach, and refuted claims: they sound true, and each has a shortest
 * path to a state in which it is false.
 *
 * @module
 */
import type { EventKind, EventOf, TraceEvent } from "../../traces/mod.ts";
import type { Facts, Finding } from "../monitor/mod.ts";

/** A plausible claim that is false. */
export interface RefutedClaim {
  /** Its name: the claim in a few words, with hyphens. */
  readonly id: string;
  /** The claim, in one sentence: it is false. */
  readonly summary: string;
  /** Who says so, or what suggests it. */
  readonly claimedBy: string;
  /** What is true instead, with its source. */
  readonly instead: string;
  /** The smallest scope that refutes it. */
  readonly scope: string;
  /** A shortest path from the first state to one that refutes it. */
  readonly path: readonly string[];
  /** Is the claim true in this state? */
  holds(facts: Facts): Finding;
}

/** A situation that must be reachable: an exploration that never meets it proves little. */
export interface Witness {
  /** Its name: the situation in a few words, with hyphens. */
  readonly id: string;
  /** The situation, in one sentence. */
  readonly summary: string;
  /** The scopes in which it must be seen. */
  readonly scopes: readonly string[];
  /** The kind of event at which it comes about. */
  readonly on: EventKind;
  /** Is this event the situation? `facts` are as of the moment before it. */
  seen(facts: Facts, event: TraceEvent): Finding;
}

/** A witness as it is written down: `seen` gets the event of the kind that `on` names. */
export type WitnessDefinition = {
  [Kind in EventKind]: Omit<Witness, "on" | "seen"> & {
    readonly on: Kind;
    seen(facts: Facts, event: EventOf<Kind>): Finding;
  };
}[EventKind];

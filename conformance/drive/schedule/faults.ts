/**
 * The faults that a schedule can inject, by the verb of their step.
 *
 * @module
 */
import type { Requests } from "../protocol/protocol.ts";

/** A kind of fault. */
interface FaultKind {
  /** The name of the fault in reports. */
  readonly title: string;
  /** The request that injects the fault into one node. */
  readonly request: keyof Requests;
  /**
   * What the fault does to a node.
   *
   * - `process`: kills it.
   * - `data`: kills it and loses its data, so that it counts against `tolerates.wiped`.
   * - `absence`: leaves it running, but out of service for the other nodes.
   * - `network`: leaves it partly reachable. No store claims to commit meanwhile.
   * - `disk`: makes its writes fail. The store may reject commits or stop.
   */
  readonly effect: "process" | "data" | "absence" | "network" | "disk";
}

/** All faults, in the order of the report. */
export const FAULTS = {
  crash: { title: "crash", request: "crash", effect: "process" },
  "cut-power": { title: "power cut", request: "cut-power", effect: "process" },
  wipe: { title: "wiped disk", request: "wipe", effect: "data" },
  pause: { title: "pause", request: "pause", effect: "absence" },
  isolate: { title: "isolation", request: "isolate", effect: "absence" },
  partition: { title: "complete partition", request: "partition", effect: "absence" },
  bridge: { title: "partial partition", request: "partition", effect: "network" },
  "block-in": { title: "one-way partition", request: "partition", effect: "network" },
  "block-out": { title: "one-way partition", request: "partition", effect: "network" },
  "fill-disk": { title: "full disk", request: "fill-disk", effect: "disk" },
  "fail-sync": { title: "failed sync", request: "fail-sync", effect: "disk" },
  damage: { title: "damaged file", request: "damage", effect: "data" },
} as const satisfies Record<string, FaultKind>;

/** The verb of one of the {@link FAULTS}. */
export type Fault = keyof typeof FAULTS;

/** Everything that a report counts, by the verb of its step: the faults, and what must do no harm. */
export const HAZARDS = {
  ...FAULTS,
  "remove-member": { title: "change of members" },
  "add-member": { title: "change of members" },
  maintain: { title: "maintenance" },
  use: { title: "stale connection" },
} as const;

/** The verb of one of the {@link HAZARDS}. */
export type Hazard = keyof typeof HAZARDS;

/** Is this the verb of a fault? */
export function isFault(verb: string): verb is Fault {
  return Object.hasOwn(FAULTS, verb);
}

/** Does a fault kill its node, so that `restart` ends it, and not `heal`? */
export function kills(fault: Fault): boolean {
  return FAULTS[fault].effect === "process" || FAULTS[fault].effect === "data";
}

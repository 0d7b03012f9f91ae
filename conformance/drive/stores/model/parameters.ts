/**
 * The random parameters of a run: the size of the simulated cluster, and its background faults in
 * addition to those that `drive` requests. Most kinds of fault are absent from most runs.
 *
 * @module
 */
import { Random } from "../../../../checker/mod.ts";
import type { Message, Timer } from "../../../../model/mod.ts";
import type { Plan } from "../../../../model/simulation/mod.ts";

/** A plan for the scheduler, and the options of the database engine. */
export interface RunParameters extends Plan {
  /** Whether the changes of a transaction precede its commit record, so that undo is needed. */
  readonly hasUndo: boolean;
  /** Whether writers read from the copy-on-write page table after a clone, not from segments. */
  readonly hasPageTable: boolean;
  /** Whether some nodes are far from each sender. See `latencies.ts`. */
  readonly hasLatencies: boolean;
}

/** The timers that end a transient state. Slowing them makes faults hit such states more often. */
const REPAIRS = ["resend", "poll"] as const;

/** The message types, other than writes and gossip, that may have a high loss rate. */
const LOSSY: readonly Message["type"][] = [
  "truncate",
  "fence",
  "enter",
  "writeBack",
  "persist",
  "sort",
];

/** Draws the parameters of a run from its seed. */
export function parametersOf(seed: number): RunParameters {
  const random = new Random(seed);
  const oneOf = <T>(...items: T[]) => items[Math.floor(random.fraction() * items.length)]!;
  const stores = oneOf(0, 30, 50, 60);
  const parameters: RunParameters = {
    groups: oneOf(1, 2),
    copies: 6,
    lal: oneOf(5, 8, 20),
    load: 0,
    watched: true,
    recoveries: 12,
    gc: oneOf(false, true, true),
    reads: false,
    replicas: 1,
    slow: oneOf<readonly Timer[]>([], [], REPAIRS, REPAIRS, [oneOf(...REPAIRS)]),
    storm: oneOf(120, 300, undefined, undefined),
    outage: oneOf(120, 500),
    rates: {
      loss: oneOf(0, 0, 100, 600),
      duplicate: oneOf(0, 0, 100, 600),
      partition: oneOf(0, 0, 0, 25, 100),
      failover: oneOf(0, 0, 0, 10, 50),
      kill: oneOf(0, 0, 0, 10, 50),
      replacement: oneOf(0, 0, 0, 15, 100),
    },
    lossy: {
      store: stores,
      receive: stores,
      gossip: oneOf(0, 100, 100),
      ...Object.fromEntries(LOSSY.map((type) => [type, oneOf(0, 0, 50, 80)])),
    },
    trigger: oneOf(undefined, undefined, undefined, "fence", "truncate", "enter"),
    queues: oneOf(false, true),
    hasUndo: oneOf(false, false, true),
    hasPageTable: oneOf(false, true),
    hasLatencies: oneOf(false, true),
  };
  // With latencies, disable other faults, which would disturb the intended message order.
  return parameters.hasLatencies ? { ...parameters, rates: {}, lossy: {}, slow: [] } : parameters;
}

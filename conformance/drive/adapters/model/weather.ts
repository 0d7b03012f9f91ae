/**
 * What the seed of a run decides: the size of the simulated cluster, and the trouble that it has of
 * its own, besides the faults that `drive` asks for. Most kinds of trouble are absent from most runs.
 *
 * @module
 */
import { Random } from "../../../../checker/mod.ts";
import type { Plan } from "../../../../model/simulation/mod.ts";

/** A plan for the scheduler, and the ways of the database engine on top. */
export interface Weather extends Plan {
  /** Whether segments queue, persist and sort a record in three steps. */
  readonly hasQueues: boolean;
  /** Whether the changes of a transaction precede its commit record, so that undo is needed. */
  readonly hasUndo: boolean;
  /** Whether writers read from the copy-on-write page table after a clone, and not from segments. */
  readonly hasPageTable: boolean;
  /** Whether some nodes are far from each sender. See `latencies.ts`. */
  readonly hasLatencies: boolean;
}

/** The steps that end an unusual state. Where they are slow, faults meet such states more often. */
const REPAIRS = ["resend", "gossip", "reconfigure", "kill"];

/** The messages, besides writes and gossip, of which many may be lost. */
const LOSSY = ["truncate", "fence", "enter", "writeBack", "persist", "sort"];

/** The weather of a seed. */
export function weatherOf(seed: number): Weather {
  const random = new Random(seed);
  const oneOf = <T>(...items: T[]) => items[Math.floor(random.fraction() * items.length)]!;
  const stores = oneOf(0, 30, 50, 60);
  const weather: Weather = {
    groups: oneOf(1, 2),
    copies: 6,
    lal: oneOf(5, 8, 20),
    records: 0,
    recoveries: 12,
    gc: oneOf(false, true, true),
    reads: false,
    replicas: 1,
    slow: oneOf([], [], REPAIRS, REPAIRS, [oneOf(...REPAIRS)]),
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
      ...{ store: stores, receive: stores, gossip: oneOf(0, 100, 100) },
      ...Object.fromEntries(LOSSY.map((type) => [type, oneOf(0, 0, 50, 80)])),
    },
    trigger: oneOf(undefined, undefined, undefined, "fence", "truncate", "enter"),
    hasQueues: oneOf(false, true),
    hasUndo: oneOf(false, false, true),
    hasPageTable: oneOf(false, true),
    hasLatencies: oneOf(false, true),
  };
  // Other trouble would only blur the order in which the latencies let messages arrive.
  return weather.hasLatencies ? { ...weather, rates: {}, lossy: {}, slow: [] } : weather;
}

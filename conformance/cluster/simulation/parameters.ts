/**
 * The prices and the sizes of a simulated cluster, which are drawn from its seed.
 *
 * @module
 */
import type { Random } from "../../../model/checker/mod.ts";
import { CLUSTER_LIMITS, type ClusterLimits } from "../directory.ts";
import { PAGE_SIZE } from "../sql/storage.ts";

/** About the time in which a real process sends the pages of one step. Unit: milliseconds. */
const LONGEST_STEP_MS = 30;

/** What things cost on average. Unit: milliseconds. */
export interface Prices {
  /** The way of a packet. */
  readonly latency: number;
  readonly sync: number;
  /** The time of a process for each byte that it sends or receives. */
  readonly byte: number;
}

/** How one simulated cluster differs from another. */
export interface ClusterParameters {
  readonly prices: Prices;
  readonly limits: ClusterLimits;
  /** How far back a volume can go. Unit: seconds. */
  readonly window: number;
  /** How far back a restore can go. Unit: seconds. */
  readonly retention: number;
  /** The share of the requests to the bucket that fail. */
  readonly bucketFailures: number;
}

/** Picks one of some items at random. */
export function oneOf<Item>(random: Random, items: readonly Item[]): Item {
  return items[Math.floor(random.fraction() * items.length)]!;
}

/** Draws a time between half and one and a half times an average. */
export function around(random: Random, average: number): number {
  return average * (0.5 + random.fraction());
}

/** Draws the parameters of a cluster. */
export function drawParameters(random: Random): ClusterParameters {
  const { lal, stepPages, cachePages } = CLUSTER_LIMITS;
  const byte = oneOf(random, [5, 20, 20, 50, 600]) / 2 ** 20;
  // Only size times price counts. So at a high price small data is large, and a step is a few pages.
  const steps = [4, 16, stepPages].filter((pages) => pages * PAGE_SIZE * byte < LONGEST_STEP_MS);
  return {
    prices: { latency: oneOf(random, [0.2, 1, 4]), sync: oneOf(random, [0.5, 4, 12]), byte },
    limits: {
      // A batch has a record for each group that it changes, and two batches are in flight.
      lal: oneOf(random, [2n, 3n, 4n, lal, lal]),
      stepPages: oneOf(random, steps),
      cachePages: oneOf(random, [4, cachePages, cachePages]),
    },
    window: oneOf(random, [0, 1, 3600]),
    retention: oneOf(random, [2, 3600]),
    bucketFailures: oneOf(random, [0, 0, 0.03]),
  };
}

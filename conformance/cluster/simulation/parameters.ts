/**
 * The prices and the sizes of a simulated cluster, which are drawn from its seed.
 *
 * @module
 */
import type { Random } from "../../../checker/mod.ts";
import { CLUSTER_LIMITS, type ClusterLimits } from "../directory.ts";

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
  const { lal, gossipPieces, cachePages } = CLUSTER_LIMITS;
  return {
    prices: {
      latency: oneOf(random, [0.2, 1, 4]),
      sync: oneOf(random, [0.5, 4, 12]),
      byte: oneOf(random, [5, 20, 50]) / 2 ** 20,
    },
    limits: {
      // A batch has up to two records, and two batches are in flight.
      lal: oneOf(random, [2n, 3n, 4n, lal]),
      gossipPieces: oneOf(random, [4, 16, gossipPieces]),
      cachePages: oneOf(random, [4, cachePages, cachePages]),
    },
    window: oneOf(random, [0, 1, 3600]),
  };
}

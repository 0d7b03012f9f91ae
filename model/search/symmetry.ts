/**
 * The symmetry of a scope: states that differ only by a swap of interchangeable segments or AZs count
 * as one.
 *
 * @module
 */
import type { Renaming } from "../checker/mod.ts";
import { AZS } from "../protocol/layout.ts";
import { type Bounds, replacementsIn } from "./bounds.ts";
import { type SegmentLocation, segmentLocations } from "./segment_locations.ts";

/**
 * The swaps that generate the symmetry group. Two segments of an AZ are interchangeable if the bounds
 * give them the same part, and so are two AZs whose segments have the same parts.
 */
export function segmentSymmetries(bounds: Bounds): Renaming[] {
  const partOf = (location: SegmentLocation) => partIn(bounds, location);
  const azs = [...Map.groupBy(segmentLocations(bounds), ({ az }) => az).values()];
  const copies = azs.flatMap((inAz) => swapsAmong(inAz, partOf, ({ segment }) => [segment]));
  const zones = swapsAmong(
    azs,
    (inAz) => inAz.map(partOf).join(),
    (inAz) => [inAz[0]!.az, ...inAz.map(({ segment }) => segment)],
  );
  // A silent segment has only one state, so nothing is gained by renaming only such segments.
  const isIdle = (name: string) => bounds.silent?.includes(name) || AZS.includes(name);
  return [...copies, ...zones].filter((swap) => !Object.keys(swap).every(isIdle));
}

/** All that the bounds say about a segment, as text. One that takes part in a replacement has its name. */
function partIn(bounds: Bounds, { segment, pg, kind, az }: SegmentLocation): string {
  const { silent, unreached = [], destroyed = [], leftOut = [], recovery, membership, cluster } =
    bounds;
  if (replacementsIn(bounds).some((one) => Object.values(one).includes(segment))) return segment;
  const without = leftOut.map((move) => move.split(".")).filter((words) => words.includes(segment))
    .map((words) => words.map((word) => word === segment ? "itself" : word).join(".")).sort();
  const { absent, missedBy = [] } = recovery ?? {};
  const lists = [silent, ...unreached, absent, cluster?.cutOffBut, ...missedBy, ...destroyed];
  return [pg, kind, az === membership?.az, without, ...lists.map((list) => list?.includes(segment))]
    .join();
}

/** Swaps the names of each item with those of the next item that has the same part. */
function swapsAmong<Item>(
  items: readonly Item[],
  partOf: (item: Item) => string,
  namesOf: (item: Item) => readonly string[],
): Renaming[] {
  return [...Map.groupBy(items, partOf).values()].flatMap((alike) =>
    alike.slice(1).map((item, nth) => {
      const others = namesOf(alike[nth]!);
      const pairs = namesOf(item).flatMap((name, at) => [[name, others[at]], [others[at], name]]);
      return Object.fromEntries(pairs);
    })
  );
}

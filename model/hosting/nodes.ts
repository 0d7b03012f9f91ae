/**
 * The storage nodes that the simulator and the mutants know. A segment has the name of its node, in every volume.
 *
 * @module
 */
import type { Placement } from "../protocol/configuration.ts";
import type { Group } from "../protocol/quorum.ts";
import type { AzId, PgId, SegmentKind } from "../protocol/terms.ts";

/** How many nodes each AZ has. A node that is lost or replaced is not used again. */
export const NODES_PER_AZ = 2000;

/** The availability zones of the cluster. */
export const AZS: readonly AzId[] = ["A", "B", "C"];

/** As in the scopes, a node's name is its AZ letter and a number. */
function placementBy(kindOf: (number: number) => SegmentKind): Placement {
  return Object.fromEntries(AZS.flatMap((az) =>
    Array.from({ length: NODES_PER_AZ }, (_, nth) => {
      const name = `${az.toLowerCase()}${nth + 1}`;
      return [name, { segment: name, az, kind: kindOf(nth + 1) }];
    })
  ));
}

/** The placement of every node, in a cluster without tail segments. */
export const placement: Placement = placementBy(() => "full");

const PLACEMENT_WITH_TAILS = placementBy((number) => number % 2 === 0 ? "tail" : "full");

/** The placement of every node. If the groups have tail segments, even numbers are tails. */
export function placementFor(groups: Readonly<Record<PgId, Group>>): Placement {
  const members = Object.values(groups).flatMap((group) => group.members);
  return members.some(({ kind }) => kind === "tail") ? PLACEMENT_WITH_TAILS : placement;
}

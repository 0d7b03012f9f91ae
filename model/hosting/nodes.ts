/**
 * The storage nodes that the simulator and the mutants know. A segment has the name of its node, in every volume.
 *
 * @module
 */
import { memoizeByName } from "../checker/mod.ts";
import type { Placement } from "../protocol/configuration.ts";
import { AZS, type GroupShape, type VolumeLayout } from "../protocol/layout.ts";
import type { AzId, SegmentId } from "../protocol/terms.ts";

/** How many nodes each AZ has. A node that is lost or replaced is not used again. */
export const NODES_PER_AZ = 2000;

/** The AZ of every node. As in the scopes, a node's name is its AZ letter and a number. */
export const azOfNode: Readonly<Record<SegmentId, AzId>> = Object.fromEntries(
  AZS.flatMap((az) =>
    Array.from({ length: NODES_PER_AZ }, (_, nth) => [`${az.toLowerCase()}${nth + 1}`, az])
  ),
);

const placementOfShape = memoizeByName((text): Placement => {
  const shape: GroupShape = JSON.parse(text);
  return Object.fromEntries(
    Object.entries(azOfNode).map(([segment, az]) => {
      const kind = shape.hasTails && Number(segment.slice(1)) % 2 === 0 ? "tail" : "full";
      return [segment, { segment, az, kind, shape }];
    }),
  );
});

/** The placement of every node, for the shape of a volume's first group. Tails have even numbers. */
export function placementFor({ groups }: VolumeLayout): Placement {
  return placementOfShape(JSON.stringify(Object.values(groups)[0]));
}

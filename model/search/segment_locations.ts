/**
 * Where the segments of a volume are placed.
 *
 * @module
 */
import { type GroupShape, layoutOf } from "../protocol/layout.ts";
import type { AzId, PgId, SegmentId, SegmentKind } from "../protocol/terms.ts";
import { type Bounds, replacementsIn } from "./bounds.ts";

/** A segment and where it is placed. */
export interface SegmentLocation {
  readonly segment: SegmentId;
  /** The segment's protection group. */
  readonly pg: PgId;
  readonly shape: GroupShape;
  /** The other segments of the group. */
  readonly peers: readonly SegmentId[];
  /** The segment's availability zone. */
  readonly az: AzId;
  /** Whether the segment is a full segment or a tail segment. */
  readonly kind: SegmentKind;
  /** True if the segment is not a member when the volume is created. */
  readonly isNewcomer: boolean;
}

/** Every segment of a volume of these bounds. */
export function segmentLocations(bounds: Bounds): SegmentLocation[] {
  const locations: SegmentLocation[] = [];
  for (const [nth, [pg, shape]] of Object.entries(bounds.volume.groups).entries()) {
    const first = layoutOf(shape, nth).members;
    const members = { ...first };
    // A newcomer has the same AZ and kind as the segment that it replaces.
    for (const { suspect, newcomer } of nth === 0 ? replacementsIn(bounds) : []) {
      members[newcomer] = members[suspect]!;
    }
    for (const [segment, { az, kind }] of Object.entries(members)) {
      const peers = Object.keys(members).filter((peer) => peer !== segment);
      locations.push({ segment, az, kind, pg, shape, peers, isNewcomer: !(segment in first) });
    }
  }
  return locations;
}

/**
 * Where the segments of a volume are placed.
 *
 * @module
 */
import type { Bounds } from "../bounds.ts";
import { layoutOf } from "../quorum/volume.ts";
import type { AzId, PgId, SegmentId, SegmentKind } from "../terms.ts";

/** A segment and where it is placed. */
export interface SegmentLocation {
  readonly segment: SegmentId;
  /** Its protection group. */
  readonly pg: PgId;
  /** The other segments of the group. */
  readonly peers: readonly SegmentId[];
  /** Its availability zone. */
  readonly az: AzId;
  /** What it keeps. */
  readonly kind: SegmentKind;
}

/** Every segment of a volume of these bounds. */
export function segmentLocations({ volume, membership }: Bounds): SegmentLocation[] {
  const locations: SegmentLocation[] = [];
  for (const [nth, [pg, shape]] of Object.entries(volume.groups).entries()) {
    const members = { ...layoutOf(shape, nth).members };
    // A newcomer is placed where the segment is that it replaces, and is of the same kind.
    for (const { suspect, newcomer } of nth === 0 && membership?.replacements || []) {
      members[newcomer] = members[suspect]!;
    }
    for (const [segment, { az, kind }] of Object.entries(members)) {
      const peers = Object.keys(members).filter((peer) => peer !== segment);
      locations.push({ segment, az, kind, pg, peers });
    }
  }
  return locations;
}

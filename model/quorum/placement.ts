/**
 * The AZs of a group, and the segments that an outage takes away.
 *
 * @module
 */
import type { AzId, Member, SegmentId } from "../terms.ts";

/** The segments of each AZ that members name, in the order of the members. */
export function segmentsByAz(members: readonly Member[]): Map<AzId, SegmentId[]> {
  const azs = new Map<AzId, SegmentId[]>();
  for (const { az, segment } of members) {
    if (az !== undefined) azs.set(az, [...azs.get(az) ?? [], segment]);
  }
  return azs;
}

/** The segments in one AZ: its loss takes them away. Source: S17 §2.1. */
export function segmentsInAz(members: readonly Member[], az: AzId): SegmentId[] {
  return segmentsByAz(members).get(az) ?? [];
}

/**
 * Every loss of an AZ and one segment outside it, AZ+1: 12 patterns for two segments in each of three
 * AZs. Source: S17 §2.1.
 */
export function azPlusOne(members: readonly Member[]): SegmentId[][] {
  return [...segmentsByAz(members).values()].flatMap((inAz) =>
    survivorsOf(members, inAz).map((segment) => [...inAz, segment])
  );
}

/** The segments that remain after a loss. */
export function survivorsOf(members: readonly Member[], lost: readonly SegmentId[]): SegmentId[] {
  return members.flatMap(({ segment }) => lost.includes(segment) ? [] : segment);
}

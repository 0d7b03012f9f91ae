/**
 * The layout of a new volume: the placement of its segments, and its quorum rules. Source: S17
 * §2.1-2.2, S18 §4.2.
 *
 * @module
 */
import {
  fourOfSix,
  fullAndTail,
  type Group,
  type QuorumRules,
  rulesOf,
  twoOfThree,
} from "./quorum.ts";
import type { AzId, PgId, SegmentId, SegmentKind } from "./terms.ts";

/** The layout of one protection group. */
export interface GroupLayout extends QuorumRules {
  /** The AZ and kind of each segment. */
  readonly members: Readonly<Record<SegmentId, { readonly az: AzId; readonly kind: SegmentKind }>>;
}

/** The size, the AZs and the quorum rules of a group. */
export interface GroupShape extends QuorumRules {
  /** The shape in a few words, for printing with results. */
  readonly summary: string;
  /** The number of segments in each AZ, in the order of {@link AZS}. */
  readonly copies: readonly number[];
  /** Whether each AZ has one full segment, and tail segments otherwise. Source: S18 §4.2. */
  readonly hasTails?: true;
}

/** The names of the AZs. No shape has more. */
export const AZS: readonly AzId[] = ["A", "B", "C", "D", "E", "F"];

/** Aurora's shape. Source: S17 §2.1. */
export const sixCopies: GroupShape = { summary: "6 copies, 4/6", copies: [2, 2, 2], ...fourOfSix };

/** Aurora's shape with three tail segments. Source: S18 §4.2. */
export const sixWithTails: GroupShape = {
  summary: "3 full, 3 tail",
  copies: [2, 2, 2],
  hasTails: true,
  ...fullAndTail,
};

/** The smallest shape that tolerates a fault. Most scopes have it. */
export const threeCopies: GroupShape = {
  summary: "3 copies, 2/3",
  copies: [1, 1, 1],
  ...twoOfThree,
};

/** The number of segments in a group of a shape. */
export function sizeOf({ copies }: Pick<GroupShape, "copies">): number {
  return copies.reduce((sum, count) => sum + count, 0);
}

/** The requested layout of a volume. */
export interface VolumeLayout {
  /** The shape of each group. */
  readonly groups: Readonly<Record<PgId, GroupShape>>;
}

/**
 * The layout of the n-th group: `a1 a2 b1 b2 c1 c2`, then `a3 a4 b3 ...`. The letter names the AZ.
 */
export function layoutOf(shape: GroupShape, nth: number): GroupLayout {
  const members: Record<SegmentId, { readonly az: AzId; readonly kind: SegmentKind }> = {};
  for (const [index, each] of shape.copies.entries()) {
    const az = AZS[index]!;
    for (let copy = 1; copy <= each; copy++) {
      const kind = shape.hasTails && copy > 1 ? "tail" : "full";
      members[`${az.toLowerCase()}${nth * each + copy}`] = { az, kind };
    }
  }
  return { members, ...rulesOf(shape) };
}

/** Converts a layout to a group with a member list, the form that `meets` expects. */
export function groupOf({ members, ...rules }: GroupLayout): Group {
  return {
    members: Object.entries(members).map(([segment, member]) => ({ segment, ...member })),
    ...rules,
  };
}

/** Maps each group of a layout to a value. */
export function mapGroups<T>(
  { groups }: VolumeLayout,
  make: (shape: GroupShape, nth: number) => T,
): Record<PgId, T> {
  const made: Record<PgId, T> = {};
  for (const [nth, [pg, shape]] of Object.entries(groups).entries()) {
    made[pg] = make(shape, nth);
  }
  return made;
}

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
  type QuorumRule,
  threeOfFive,
  twoOfThree,
} from "./quorum.ts";
import type { AzId, PgId, SegmentId, SegmentKind } from "./terms.ts";

/** The layout of one protection group. */
export interface GroupLayout {
  /** The AZ and kind of each segment. */
  readonly members: Readonly<Record<SegmentId, { readonly az: AzId; readonly kind: SegmentKind }>>;
  /** The write quorum rule. */
  readonly write: QuorumRule;
  /** The read quorum rule, used by recovery and repair. */
  readonly read: QuorumRule;
}

/** The shapes that a group can have. */
export type GroupShape = "sixCopies" | "fullAndTail" | "threeCopies" | "fiveCopies" | "unequalAzs";

/** The requested layout of a volume. */
export interface VolumeLayout {
  /** The shape of each group. */
  readonly groups: Readonly<Record<PgId, GroupShape>>;
}

/** The AZs of each shape, and the number of segments in each AZ. */
const COPIES_PER_AZ: Readonly<
  Record<GroupShape, Readonly<Record<AzId, number>>>
> = {
  sixCopies: { A: 2, B: 2, C: 2 },
  fullAndTail: { A: 2, B: 2, C: 2 },
  threeCopies: { A: 1, B: 1, C: 1 },
  fiveCopies: { A: 1, B: 1, C: 1, D: 1, E: 1 },
  unequalAzs: { A: 2, B: 2, C: 1 },
};

/**
 * The layout of the n-th group: `a1 a2 b1 b2 c1 c2`, then `a3 a4 b3 ...`. The letter names the AZ.
 */
export function layoutOf(shape: GroupShape, nth: number): GroupLayout {
  const members: Record<SegmentId, { readonly az: AzId; readonly kind: SegmentKind }> = {};
  for (const [az, each] of Object.entries(COPIES_PER_AZ[shape])) {
    for (let copy = 1; copy <= each; copy++) {
      const kind = shape === "fullAndTail" && copy > 1 ? "tail" : "full";
      members[`${az.toLowerCase()}${nth * each + copy}`] = { az, kind };
    }
  }
  return { members, ...QUORUM_RULES[shape] };
}

/** The quorum rules of each shape. */
const QUORUM_RULES: Readonly<Record<GroupShape, Pick<GroupLayout, "write" | "read">>> = {
  sixCopies: fourOfSix,
  fullAndTail: fullAndTail,
  threeCopies: twoOfThree,
  fiveCopies: threeOfFive,
  unequalAzs: threeOfFive,
};

/** Converts a layout to a group with a member list, the form that `meets` expects. */
export function groupOf({ members, write, read }: GroupLayout): Group {
  return {
    members: Object.entries(members).map(([segment, member]) => ({ segment, ...member })),
    write,
    read,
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

/**
 * Quorum rules as data, and what it means to meet one.
 *
 * @module
 */
import type { AzId, Member, SegmentId } from "../terms.ts";

/**
 * A rule that a set of copies meets or not. `of` names the copies that count: all members, the full
 * ones, the tail ones, or a list. Source: S17 §2.1, S18 §4.1 (AND and OR of sets), S18 §4.2.
 */
export type QuorumRule =
  | { readonly count: number; readonly of: CountedCopies }
  | { readonly and: readonly QuorumRule[] }
  | { readonly or: readonly QuorumRule[] };

/** The copies that a part of a rule counts. */
export type CountedCopies = "all" | "full" | "tail" | readonly SegmentId[];

/** The members of one protection group and the two rules they keep. */
export interface Group {
  /** The copies, each in its AZ. */
  readonly members: readonly Member[];
  /** What a write needs. */
  readonly write: QuorumRule;
  /** What recovery and repair need. */
  readonly read: QuorumRule;
}

/**
 * Do these copies meet the rule? Only distinct, current members count: a copy named twice counts
 * once, and one that is no member, such as a retired one, not at all. Source: S17 §2.1, S18 §4.1.
 */
export function meets(
  rule: QuorumRule,
  copies: Iterable<SegmentId>,
  members: readonly Member[],
): boolean {
  const given = new Set(copies);
  // `delete` is true once for each copy, so that no copy counts twice.
  return isMetBy(rule, members.filter(({ segment }) => given.delete(segment)));
}

/**
 * Do these distinct members meet the rule, or those of them that pass a test? No more of them are
 * tested than it takes.
 */
export function isMetBy(
  rule: QuorumRule,
  members: readonly Member[],
  passes?: (segment: SegmentId) => boolean,
): boolean {
  if ("and" in rule) {
    for (const part of rule.and) if (!isMetBy(part, members, passes)) return false;
    return true;
  }
  if ("or" in rule) {
    for (const part of rule.or) if (isMetBy(part, members, passes)) return true;
    return false;
  }
  let missing = rule.count;
  for (const member of members) {
    if (missing <= 0) break;
    if (countsAmong(rule.of, member) && (passes?.(member.segment) ?? true)) missing--;
  }
  return missing <= 0;
}

function countsAmong(of: CountedCopies, { kind, segment }: Member): boolean {
  if (typeof of === "string") return of === "all" || of === kind;
  if (of.length <= SHORT_LIST) return of.includes(segment);
  let names = listed.get(of);
  if (names === undefined) listed.set(of, names = new Set(of));
  return names.has(segment);
}

/** Up to this length, searching a list is faster than making a set of it. */
const SHORT_LIST = 8;

/** The lists of rules as sets: a rule may list hundreds of copies, and is asked about every record. */
const listed = new WeakMap<readonly SegmentId[], ReadonlySet<SegmentId>>();

/** The names of the members that a part of a rule counts, each once. */
export function countedBy(of: CountedCopies, members: readonly Member[]): Set<SegmentId> {
  const counted = new Set<SegmentId>();
  for (const member of members) if (countsAmong(of, member)) counted.add(member.segment);
  return counted;
}

// The published quorum rules, as data.

/** A write rule and the read rule that goes with it. */
export type QuorumRules = Pick<Group, "write" | "read">;

/** The rule of a volume in health: write 4 of 6, read 3 of 6. Source: S17 §2.1. */
export const fourOfSix: QuorumRules = {
  write: { count: 4, of: "all" },
  read: { count: 3, of: "all" },
};

/**
 * While an AZ is gone for long: write 3 of 4, read 2 of 4. The write rule is printed, the read rule
 * follows from Vr + Vw > V. Source: S18 §4.1.
 */
export const threeOfFour: QuorumRules = {
  write: { count: 3, of: "all" },
  read: { count: 2, of: "all" },
};

/**
 * Three full and three tail segments: write 4 of 6 or all fulls, read 3 of 6 and one full among
 * them. Source: S18 §4.2.
 */
export const fullAndTail: QuorumRules = {
  write: { or: [{ count: 4, of: "all" }, { count: 3, of: "full" }] },
  read: { and: [{ count: 3, of: "all" }, { count: 1, of: "full" }] },
};

/** The rule that the design rejects: one AZ and one copy lost leave a single copy. Source: S17 §2.1. */
export const twoOfThree: QuorumRules = {
  write: { count: 2, of: "all" },
  read: { count: 2, of: "all" },
};

/**
 * The smallest group in which, as with 4 of 6, two copies lie outside a write quorum.
 */
export const threeOfFive: QuorumRules = {
  write: { count: 3, of: "all" },
  read: { count: 3, of: "all" },
};

/** A copy that may be lost, and the one that would stand in for it. Source: S18 §4.1. */
export interface Replacement {
  /** The member under suspicion. */
  readonly suspect: SegmentId;
  /** The copy that is being hydrated. */
  readonly newcomer: SegmentId;
}

// The AZs of a group, and the segments that an outage takes away.

/** The segments of each AZ that members name, in the order of the members. */
export function segmentsByAz(members: readonly Member[]): Map<AzId, SegmentId[]> {
  const azs = new Map<AzId, SegmentId[]>();
  for (const { az, segment } of members) {
    if (az === undefined) continue;
    if (azs.has(az)) azs.get(az)!.push(segment);
    else azs.set(az, [segment]);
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
  return members.map(({ segment }) => segment).filter((segment) => !lost.includes(segment));
}

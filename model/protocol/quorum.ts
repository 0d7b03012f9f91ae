/**
 * Quorum rules as data, and functions that evaluate the rules.
 *
 * @module
 */
import type { AzId, Member, SegmentId } from "./terms.ts";

/**
 * A quorum rule over a set of segments. `of` names the segments that count: all members, full
 * segments, tail segments, or an explicit list. Source: S17 §2.1, S18 §4.1 (AND and OR of sets),
 * S18 §4.2.
 */
export type QuorumRule =
  | { readonly count: number; readonly of: CountedCopies }
  | { readonly and: readonly QuorumRule[] }
  | { readonly or: readonly QuorumRule[] };

/** The segments that a part of a rule counts. */
export type CountedCopies = "all" | "full" | "tail" | readonly SegmentId[];

/** A write rule, the matching read rule, and the losses that a commit must survive under them. */
export interface QuorumRules {
  /** The write quorum rule. */
  readonly write: QuorumRule;
  /** The read quorum rule, used by recovery and repair. */
  readonly read: QuorumRule;
  /** How many AZs may be lost at once. Without it and `nodeloss`, both follow from the placement. */
  readonly azloss?: number;
  /** How many segments may be lost in addition to those AZs. */
  readonly nodeloss?: number;
}

/** The members of one protection group, with the group's write and read rules. */
export interface Group extends QuorumRules {
  /** The segments, each in its AZ. */
  readonly members: readonly Member[];
}

/** The rules of a group or a shape, without its other fields. */
export function rulesOf({ write, read, azloss, nodeloss }: QuorumRules): QuorumRules {
  return {
    write,
    read,
    ...azloss !== undefined && { azloss },
    ...nodeloss !== undefined && { nodeloss },
  };
}

/**
 * Checks whether some segments meet a rule. Duplicates count once, and non-members, such as retired
 * segments, do not count. Source: S17 §2.1, S18 §4.1.
 */
export function meets(
  rule: QuorumRule,
  copies: Iterable<SegmentId>,
  members: readonly Member[],
): boolean {
  const given = new Set(copies);
  // `delete` is true once for each segment, so that no segment counts twice.
  return isMetBy(rule, members.filter(({ segment }) => given.delete(segment)));
}

/**
 * Checks whether distinct members, optionally filtered by a predicate, meet a rule. Stops calling
 * the predicate as soon as the result is known.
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
  if (names === undefined) {
    names = new Set(of);
    listed.set(of, names);
  }
  return names.has(segment);
}

/** Up to this length, searching a list is faster than building a set. */
const SHORT_LIST = 8;

/**
 * Caches each rule's segment list as a set. A rule may list hundreds of segments, and is evaluated
 * per record.
 */
const listed = new WeakMap<readonly SegmentId[], ReadonlySet<SegmentId>>();

/** The names of the members that a part of a rule counts, each once. */
export function countedBy(of: CountedCopies, members: readonly Member[]): Set<SegmentId> {
  const counted = new Set<SegmentId>();
  for (const member of members) if (countsAmong(of, member)) counted.add(member.segment);
  return counted;
}

// The published quorum rules, as data.

/** The rules of a healthy volume: write 4 of 6, read 3 of 6. Source: S17 §2.1. */
export const fourOfSix: QuorumRules = {
  write: { count: 4, of: "all" },
  read: { count: 3, of: "all" },
};

/**
 * The rules during a long AZ outage: write 3 of 4, read 2 of 4. The paper states the write rule,
 * and the read rule follows from Vr + Vw > V. Source: S18 §4.1.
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

/**
 * The 2-of-3 rule, which Aurora rejects because an AZ+1 failure can destroy the quorum. Source: S17
 * §2.1.
 */
export const twoOfThree: QuorumRules = {
  write: { count: 2, of: "all" },
  read: { count: 2, of: "all" },
};

/** The 3-of-5 rules: the smallest majority quorum that, like 4 of 6, leaves out two segments. */
export const threeOfFive: QuorumRules = {
  write: { count: 3, of: "all" },
  read: { count: 3, of: "all" },
};

/** A segment that may be lost, and its replacement. Source: S18 §4.1. */
export interface Replacement {
  /** The member that is suspected of failure. */
  readonly suspect: SegmentId;
  /** The segment that is being hydrated. */
  readonly newcomer: SegmentId;
}

// The AZs of a group, and the segments that an outage takes away.

/** Groups the segments by AZ, in member order. */
export function segmentsByAz(members: readonly Member[]): Map<AzId, SegmentId[]> {
  const azs = new Map<AzId, SegmentId[]>();
  for (const { az, segment } of members) {
    if (az === undefined) continue;
    if (azs.has(az)) azs.get(az)!.push(segment);
    else azs.set(az, [segment]);
  }
  return azs;
}

/**
 * Lists every AZ+1 failure: all segments of one AZ, plus one other segment. Six segments in three
 * AZs give 12 failures. Source: S17 §2.1.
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

/**
 * Decides by counting whether any two quorums overlap. Segments that belong to the same sets in
 * both rules are interchangeable, so only their number matters. Enumerating subsets is feasible for
 * about 20 segments, whereas counting scales to hundreds.
 *
 * @module
 */
import type { Member, SegmentId } from "../protocol/terms.ts";
import { countedBy, meets, type QuorumRule } from "../protocol/quorum.ts";

/** A quorum rule, and the segments that may count towards the rule. */
export interface Electorate {
  readonly rule: QuorumRule;
  readonly members: readonly Member[];
}

/** The result for rules with too many different sets of segments to compare their quorums. */
export const TOO_COMPLEX: unique symbol = Symbol("too complex");

/** The search gives up after evaluating this many thresholds, which takes about 0.1 s. */
const MAX_THRESHOLDS = 2 ** 20;

/**
 * Finds two disjoint minimal quorums, one for each rule. Returns undefined if all quorums overlap.
 * Source: S17 §2.1 (Vr + Vw > V).
 */
export function disjointQuorums(
  one: Electorate,
  other: Electorate,
): readonly [SegmentId[], SegmentId[]] | typeof TOO_COMPLEX | undefined {
  const sets: Set<SegmentId>[] = [];
  const ours = goalOf(one.rule, one.members, sets);
  const theirs = goalOf(other.rule, other.members, sets);
  if (areOpposed(ours, theirs)) return undefined;
  const split = new Split(interchangeable(sets), sets);
  const taken = split.search(0, ours, theirs);
  if (taken === undefined) return split.isGivenUp ? TOO_COMPLEX : undefined;
  const first = leastQuorum(split.parts.flatMap((part, i) => part.slice(0, taken[i])), one);
  const rest = split.parts.flat().filter((copy) => !first.includes(copy));
  return [first, leastQuorum(rest, other)];
}

/**
 * The dual of a rule: a set meets the dual exactly if its complement does not meet the original
 * rule.
 */
export function blockingRule(rule: QuorumRule, members: readonly Member[]): QuorumRule {
  if ("and" in rule) return { or: rule.and.map((part) => blockingRule(part, members)) };
  if ("or" in rule) return { and: rule.or.map((part) => blockingRule(part, members)) };
  const { count, of } = rule;
  return { count: countedBy(of, members).size - count + 1, of };
}

/** The segments in equivalence classes: no set separates two segments of one class. */
function interchangeable(sets: readonly ReadonlySet<SegmentId>[]): SegmentId[][] {
  const keys = new Map<SegmentId, string>();
  sets.forEach((set, nth) => {
    for (const copy of set) keys.set(copy, `${keys.get(copy) ?? ""} ${nth}`);
  });
  return [...Map.groupBy(keys.keys(), (copy) => keys.get(copy)).values()];
}

/** Finds a minimal quorum among the given segments. */
function leastQuorum(copies: readonly SegmentId[], { rule, members }: Electorate): SegmentId[] {
  const quorum = new Set(copies);
  for (const copy of copies.toReversed()) {
    quorum.delete(copy);
    if (!meets(rule, quorum, members)) quorum.add(copy);
  }
  return [...new Set(members.map(({ segment }) => segment))].filter((one) => quorum.has(one));
}

/** The part of a rule that remains to be met after some segments have been assigned. */
type Goal =
  | boolean
  | { readonly set: number; readonly missing: number; readonly left: number }
  | { readonly every: boolean; readonly goals: readonly Goal[] };

/** The initial goal of a rule. Adds the segment sets that the rule counts to `sets`. */
function goalOf(rule: QuorumRule, members: readonly Member[], sets: Set<SegmentId>[]): Goal {
  if ("count" in rule) {
    const counted = countedBy(rule.of, members);
    const known = sets.findIndex((set) => set.size === counted.size && counted.isSubsetOf(set));
    if (known < 0) sets.push(counted);
    return threshold(known < 0 ? sets.length - 1 : known, rule.count, counted.size);
  }
  const every = "and" in rule;
  return joined(every, (every ? rule.and : rule.or).map((part) => goalOf(part, members, sets)));
}

function threshold(set: number, missing: number, left: number): Goal {
  return missing <= 0 || missing <= left && { set, missing, left };
}

function joined(every: boolean, goals: readonly Goal[]): Goal {
  if (goals.includes(!every)) return !every;
  const open = goals.filter((goal) => goal !== every);
  return open.length === 0 ? every : open.length === 1 ? open[0]! : { every, goals: open };
}

/**
 * Checks whether two goals always need more segments from one set than the set has. This holds for
 * most practical rules, and makes the search unnecessary.
 */
function areOpposed(one: Goal, other: Goal): boolean {
  if (typeof one === "boolean" || typeof other === "boolean") return false;
  if ("goals" in one && !one.every) return one.goals.every((goal) => areOpposed(goal, other));
  if ("goals" in other && !other.every) return other.goals.every((goal) => areOpposed(one, goal));
  if ("goals" in one) return one.goals.some((goal) => areOpposed(goal, other));
  if ("goals" in other) return other.goals.some((goal) => areOpposed(one, goal));
  return one.set === other.set && one.missing + other.missing > one.left;
}

function keyOf(goal: Goal): string {
  if (typeof goal === "boolean") return `${goal}`;
  if ("set" in goal) return `${goal.set}:${goal.missing}`;
  return `(${goal.goals.map(keyOf).join(goal.every ? "&" : "|")})`;
}

/**
 * Searches for a split of all segments between two sides such that both sides reach their goals.
 */
class Split {
  /** The segments, grouped into interchangeable parts. */
  readonly parts: readonly (readonly SegmentId[])[];
  /** For each part, the indexes of the sets that count the part's segments. */
  readonly #countedIn: readonly ReadonlySet<number>[];
  /** Caches the goals that are unreachable with the remaining parts. */
  readonly #hopeless = new Set<string>();
  #thresholds = 0;

  constructor(parts: readonly (readonly SegmentId[])[], sets: readonly ReadonlySet<SegmentId>[]) {
    this.parts = parts;
    this.#countedIn = parts.map(([copy]) =>
      new Set(sets.flatMap((set, i) => set.has(copy!) ? [i] : []))
    );
  }

  /** True if the search gave up because there were too many splits. */
  get isGivenUp(): boolean {
    return this.#thresholds > MAX_THRESHOLDS;
  }

  /**
   * Finds how many segments of each part, from `nth` on, go to side `one`. The other side gets the
   * rest.
   */
  search(nth: number, one: Goal, other: Goal): number[] | undefined {
    if (one === false || other === false || this.isGivenUp) return undefined;
    if (one === true && other === true) return this.parts.slice(nth).map(() => 0);
    const key = `${nth} ${keyOf(one)} ${keyOf(other)}`;
    if (this.#hopeless.has(key)) return undefined;
    const { length } = this.parts[nth]!;
    // Try an even split first, because an even split succeeds most often.
    for (let i = 0; i <= length; i++) {
      const offset = i % 2 > 0 ? (i + 1) / 2 : -i / 2; // 0, 1, -1, 2, -2, ...
      const taken = Math.floor(length / 2) + offset;
      const rest = this.search(
        nth + 1,
        this.#give(one, nth, taken),
        this.#give(other, nth, length - taken),
      );
      if (rest !== undefined) return [taken, ...rest];
    }
    this.#hopeless.add(key);
    return undefined;
  }

  /** The remaining goal after this side receives `taken` segments of a part. */
  #give(goal: Goal, nth: number, taken: number): Goal {
    if (typeof goal === "boolean") return goal;
    if ("goals" in goal) {
      return joined(goal.every, goal.goals.map((each) => this.#give(each, nth, taken)));
    }
    this.#thresholds++;
    const { set, missing, left } = goal;
    if (!this.#countedIn[nth]!.has(set)) return goal;
    return threshold(set, missing - taken, left - this.parts[nth]!.length);
  }
}

/**
 * Whether any two quorums have a copy in common, by arithmetic: copies that stand in the same sets of
 * both rules are interchangeable, so that their number is all that matters. Listing sets would end
 * at some 20 copies; this goes on to hundreds.
 *
 * @module
 */
import type { Member, SegmentId } from "../terms.ts";
import { countedBy, meets, type QuorumRule } from "./quorum.ts";

/** A rule, and the copies that may meet it. */
export interface Electorate {
  readonly rule: QuorumRule;
  readonly members: readonly Member[];
}

/** The result for rules with too many different sets of copies to compare their quorums. */
export const TOO_COMPLEX: unique symbol = Symbol("too complex");

/** The search gives up after evaluating this many thresholds: some 0.1 s. */
const MAX_THRESHOLDS = 2 ** 20;

/**
 * Two quorums that have no copy in common, one of each rule; undefined if there are none. No copy
 * can be spared from either. Source: S17 §2.1 (Vr + Vw > V).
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

/** The rule that exactly those sets meet whose complement does not meet this one. */
export function blockingRule(rule: QuorumRule, members: readonly Member[]): QuorumRule {
  if ("and" in rule) return { or: rule.and.map((part) => blockingRule(part, members)) };
  if ("or" in rule) return { and: rule.or.map((part) => blockingRule(part, members)) };
  const { count, of } = rule;
  return { count: countedBy(of, members).size - count + 1, of };
}

/** The members in equivalence classes: no rule distinguishes two members of one class. */
export function interchangeableIn(
  rules: readonly QuorumRule[],
  members: readonly Member[],
): SegmentId[][] {
  const sets: Set<SegmentId>[] = [new Set(members.map(({ segment }) => segment))];
  for (const rule of rules) goalOf(rule, members, sets);
  return interchangeable(sets);
}

function interchangeable(sets: readonly ReadonlySet<SegmentId>[]): SegmentId[][] {
  const keys = new Map<SegmentId, string>();
  sets.forEach((set, nth) => {
    for (const copy of set) keys.set(copy, `${keys.get(copy) ?? ""} ${nth}`);
  });
  return [...Map.groupBy(keys.keys(), (copy) => keys.get(copy)).values()];
}

/** A quorum within these copies from which none can be spared. */
function leastQuorum(copies: readonly SegmentId[], { rule, members }: Electorate): SegmentId[] {
  const quorum = new Set(copies);
  for (const copy of copies.toReversed()) {
    quorum.delete(copy);
    if (!meets(rule, quorum, members)) quorum.add(copy);
  }
  return members.map(({ segment }) => segment).filter((segment) => quorum.delete(segment));
}

/** What is left of a rule to be met once some copies were given out. */
type Goal =
  | boolean
  | { readonly set: number; readonly missing: number; readonly left: number }
  | { readonly every: boolean; readonly goals: readonly Goal[] };

/** The goal of a rule while no copy was given out. Adds the sets of copies that it counts to `sets`. */
function goalOf(rule: QuorumRule, members: readonly Member[], sets: Set<SegmentId>[]): Goal {
  if ("count" in rule) {
    const counted = countedBy(rule.of, members);
    const known = sets.findIndex((set) => set.size === counted.size && counted.isSubsetOf(set));
    const set = known < 0 ? sets.push(counted) - 1 : known;
    return threshold(set, rule.count, counted.size);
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
 * Do both sides need more copies of one set than it has, whichever parts of their rules they meet?
 * That is so of most rules in use, and saves the search.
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

/** The search for a way to share out all copies so that both sides reach their goals. */
class Split {
  /** Interchangeable copies together. */
  readonly parts: readonly (readonly SegmentId[])[];
  /** For each part the numbers of the sets that count its copies. */
  readonly #countedIn: readonly ReadonlySet<number>[];
  /** The goals that cannot be reached with the parts from the n-th on. */
  readonly #hopeless = new Set<string>();
  #thresholds = 0;

  constructor(parts: readonly (readonly SegmentId[])[], sets: readonly ReadonlySet<SegmentId>[]) {
    this.parts = parts;
    this.#countedIn = parts.map(([copy]) =>
      new Set(sets.flatMap((set, i) => set.has(copy!) ? [i] : []))
    );
  }

  /** Were there too many ways to look at all of them? */
  get isGivenUp(): boolean {
    return this.#thresholds > MAX_THRESHOLDS;
  }

  /** How many copies of each part, from the n-th on, the one side takes; the other has the rest. */
  search(nth: number, one: Goal, other: Goal): number[] | undefined {
    if (one === false || other === false || this.isGivenUp) return undefined;
    if (one === true && other === true) return this.parts.slice(nth).map(() => 0);
    const key = `${nth} ${keyOf(one)} ${keyOf(other)}`;
    if (this.#hopeless.has(key)) return undefined;
    const { length } = this.parts[nth]!;
    // Where there is a way at all, one is most often found by halving.
    for (let i = 0, taken = length >> 1; i <= length; i++, taken += i % 2 > 0 ? i : -i) {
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

  /** The goal once all copies of a part are given out, and so many of them to this side. */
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

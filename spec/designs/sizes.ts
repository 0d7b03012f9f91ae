/**
 * The sizes of the scopes in which a design is checked. Each mechanism has a smallest size, and grows
 * by one addition at a time. The name of a scope lists its additions: `min-failover+commit+recovery`.
 *
 * @module
 */
import type { Mechanism } from "../../model/mod.ts";

/** What a scope can have one more of. */
export interface AdditionKind {
  /** What is added, in a few words. */
  readonly summary: string;
  /** The most that a scope can have. */
  readonly most: number;
  /** Roughly how many times more work a search takes with one more. */
  readonly cost: number;
}

const counted = (summary: string, cost: number, most = 9) => ({ summary, cost, most });
const once = (summary: string, cost: number) => ({ summary, cost, most: 1 });

/** The additions, by name. */
export const ADDITIONS = {
  commit: counted("a commit of the first writer", 5),
  record: counted(
    "a record of the first commit's MTR, before and after its commit record in turn",
    5,
  ),
  group: once("a second protection group, which gets every second record", 6),
  undo: once("a change in an MTR before that of its commit", 6),
  fault: once("a copy that crashes and restarts, again and again", 3),
  outage: once("crashes of as many AZs and copies as the design must survive", 4),
  queues: once("a copy receives, persists and sorts a record in three steps", 3),
  collection: once("copies coalesce, stage and collect their logs", 3),
  damage: once("a damaged block, its scrub and its repair", 3),
  reads: once("the writer caches and reads pages", 3),
  replica: counted("a replica that follows the writer and reads", 3, 2),
  recovery: counted("a recovery; each but the last may crash", 8),
  zombie: once(
    "the old writer lives until the next one opens, as it always does if members change",
    2,
  ),
  later: counted("a commit of the writer after a recovery", 3),
  instance: counted("an instance that can take over", 2, 3),
  backtrack: counted("a backtrack; the second and third go forward", 8, 3),
  window: once("the backtrack window moves", 3),
  change: counted("a copy is replaced", 8, 2),
  reversal: once("a change of members may be taken back", 2),
  loss: once(
    "the replaced copy is destroyed, and at any moment of its replacement the rest of the losses that the design must survive, such as an AZ",
    2,
  ),
  repair: once(
    "all that the design must survive is destroyed at once and replaced, with no further loss",
    2,
  ),
  gradual: once("a change of members reaches the copies one by one", 6),
  discard: once("a copy that has left its group is discarded", 2),
  spread: once(
    "the records of the first writer miss different AZs, as they do without a recovery",
    2,
  ),
  reach: once("every writer and every recovery reaches all copies", 6),
} as const satisfies Record<string, AdditionKind>;

/** The name of an addition. */
export type Addition = keyof typeof ADDITIONS;

/** How many of each addition a scope has. */
export type Size = Readonly<Record<Addition, number>>;

/** The mechanisms whose scopes grow. */
export type GrownMechanism = Exclude<Mechanism, "backup"> | "members";

/** The smallest size of each mechanism, and the additions that it takes. */
const GROWTH: Readonly<Record<GrownMechanism, { smallest: Partial<Size>; takes: string }>> = {
  "quorum-write": {
    smallest: { commit: 1 },
    takes: "commit fault outage queues collection damage reach",
  },
  "ordered-commit": {
    smallest: { commit: 2 },
    takes: "commit record group collection reads replica reach",
  },
  failover: {
    smallest: { commit: 1, recovery: 1 },
    takes: "commit record group undo fault queues collection reads replica recovery zombie later " +
      "instance spread reach",
  },
  backtrack: {
    smallest: { commit: 1, backtrack: 1 },
    takes:
      "commit record group undo collection reads recovery zombie later backtrack window spread reach",
  },
  clone: {
    smallest: { commit: 2, recovery: 1, zombie: 1, later: 1 },
    takes: "commit record collection later reach",
  },
  members: {
    smallest: { commit: 1, change: 1 },
    takes:
      "commit collection reads recovery later change reversal loss repair gradual discard reach",
  },
};

/** The mechanisms whose scopes grow, in the order of a report. */
export const GROWN_MECHANISMS = Object.keys(GROWTH) as GrownMechanism[];

/** A mechanism, and what has been added to its smallest scope. */
export interface GrownScope {
  readonly mechanism: GrownMechanism;
  readonly added: readonly Addition[];
}

const ORDER = Object.keys(ADDITIONS) as Addition[];

/** The additions that the scopes of a mechanism take. */
export const additionsOf = (mechanism: GrownMechanism): Addition[] =>
  GROWTH[mechanism].takes.split(" ") as Addition[];

/** The name of a scope. It does not depend on the order of the additions. */
export function nameOfGrown({ mechanism, added }: GrownScope): string {
  const sorted = added.toSorted((a, b) => ORDER.indexOf(a) - ORDER.indexOf(b));
  return [`min-${mechanism}`, ...sorted].join("+");
}

/** Reads a name. Returns undefined for any other scope, and for an addition that is not taken. */
export function parseGrown(name: string): GrownScope | undefined {
  const [first, ...added] = name.split("+") as [string, ...Addition[]];
  const mechanism = GROWN_MECHANISMS.find((one) => first === `min-${one}`);
  if (mechanism === undefined) return undefined;
  return added.every((one) => additionsOf(mechanism).includes(one))
    ? { mechanism, added }
    : undefined;
}

/** The size of a scope. */
export function sizeOfGrown({ mechanism, added }: GrownScope): Size {
  const count = (name: Addition) =>
    (GROWTH[mechanism].smallest[name] ?? 0) + added.filter((one) => one === name).length;
  return Object.fromEntries(ORDER.map((name) => [name, count(name)])) as Size;
}

/** Describes a size in a few words, such as `2 commits, 1 recovery, zombie`. */
export function describeSize(size: Size): string {
  return ORDER.filter((name) => size[name] > 0).map((name) => {
    if (ADDITIONS[name].most === 1) return name;
    const noun = name === "later" ? "later commit" : name;
    return size[name] > 1 ? `${size[name]} ${noun.replace(/y$/, "ie")}s` : `1 ${noun}`;
  }).join(", ");
}

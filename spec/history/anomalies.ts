/**
 * The anomalies that one list shows: the rule that each violates, and its explanation.
 *
 * @module
 */
import {
  cited,
  type Finding,
  type Focus,
  listText,
  nameOf,
  readerOf,
  readText,
  ruleAmong,
  type Sighting,
  valueText,
} from "./citation.ts";
import type { Scalar } from "./event.ts";
import type { List, Read } from "./list.ts";
import {
  afterLastDelete,
  type Branch,
  commonLength,
  isTombstone,
  type Operation,
  type Operations,
} from "./operations.ts";

/** The explanation of an anomaly that concerns one value in one read. */
interface Argument {
  readonly name: string;
  readonly why: string;
  /** The facts besides the read itself. */
  readonly given?: readonly string[];
  readonly so: string;
  /** Further values of the key whose transactions are cited. */
  readonly others?: readonly Scalar[];
}

function ofValue([list, read, value]: Sighting, rule: Finding["rule"], argue: () => Argument) {
  const explain = () => {
    const { name, why, given = [], so, others = [] } = argue();
    const values = [value, ...others];
    const writers = values.flatMap((one) => list.writers.get(one)?.by ?? []);
    const operations = cited([...writers, readerOf(read)], focusOn(list, values));
    return { name, why, operations, given: [...given, readText(list, read, values)], so: [so] };
  };
  const reader = readerOf(read);
  return { rule, cost: reader.line, readers: [reader], explain } satisfies Finding;
}

function focusOn({ key }: List, values: readonly Scalar[]): Focus[] {
  return values.map((value) => [key, value]);
}

function appendText({ key, writers }: List, value: Scalar): string {
  const { by } = writers.get(value)!;
  if (isTombstone(value)) return `${nameOf(by)} deleted key ${key}`;
  const isOverwrite = by.steps.some(([kind, , written]) =>
    kind === "overwrite" && written === value
  );
  const write = isOverwrite
    ? `${nameOf(by)} overwrote key ${key}, adding ${value}`
    : `${nameOf(by)} appended ${value} to key ${key}`;
  const way = by.wayOf(value);
  return way === undefined ? write : `${write} by ${way}`;
}

/** Anomaly: a read contains a value that no transaction appended to its key. */
export function garbageIn(operations: Operations): (sighting: Sighting) => Finding {
  return (sighting) => ({
    isVoidedBy: "later append",
    isOfOneRead: true,
    ...ofValue(sighting, "values-appear-once", () => {
      const [{ key }, , value] = sighting;
      const elsewhere = onlyAppendOf(operations, value);
      return {
        name: "garbage read",
        why: `${JSON.stringify(value)} was never appended to key ${key}`,
        given: elsewhere ? [elsewhere] : [],
        so: `the store has ${elsewhere ? "filed a value under a wrong key" : "invented a value"}`,
      };
    }),
  });
}

/** Says where a value was appended, if exactly one step of the history appends it. */
function onlyAppendOf(operations: Operations, value: Scalar): string | undefined {
  const { steps } = operations;
  const found = [];
  for (let step = 0; step < steps.size && found.length < 2; step++) {
    if (steps.appended(step) === value) found.push(step);
  }
  if (found.length !== 1) return undefined;
  const { key, branch } = steps.list(found[0]!);
  const writer = nameOf(operations.get(steps.operation(found[0]!)));
  return `${value} belongs to key ${key}: ${writer} appended it there, on ${branch.volume}`;
}

/** Anomaly: a read contains a value twice. */
export function duplicate(sighting: Sighting): Finding {
  const [list, read, value] = sighting;
  const finding = ofValue(sighting, "values-appear-once", () => ({
    name: "duplicate write",
    why: `key ${list.key} has ${value} twice`,
    given: [`${appendText(list, value)} once`],
    so: "the append was applied more than once",
  }));
  const returned = afterLastDelete(list.valuesOf(read));
  return { ...finding, isOfOneRead: returned.indexOf(value) !== returned.lastIndexOf(value) };
}

/** Anomaly: a read contains a value of a failed transaction. */
export function abortedRead(sighting: Sighting): Finding {
  const [list, , value] = sighting;
  const finding = ofValue(sighting, "failed-never-appears", () => ({
    name: "G1a (aborted read)",
    why: `${value} is visible, though its transaction failed`,
    given: [`${appendText(list, value)}, and failed`],
    so: "the transaction took effect; an outcome that is not certain must be reported as unknown",
  }));
  return { ...finding, isOfOneRead: true };
}

/** Anomaly: a read has a value, but not before it the value that its transaction appended before. */
export function reordered(sighting: Sighting): Finding {
  const [list, read, value] = sighting;
  return ofValue(sighting, "transactions-are-atomic", () => {
    const { by, previous } = list.writers.get(value)!;
    const isThere = list.valuesOf(read).includes(previous!.value);
    return {
      name: isThere ? "reordered appends" : "missing append",
      why: `${valueText(value)} does not follow ${
        valueText(previous!.value)
      }, which its transaction wrote first`,
      so: `the appends of ${nameOf(by)} were applied ${isThere ? "out of order" : "in part"}`,
      others: [previous!.value],
    };
  });
}

/** Anomaly: a read ends between two appends of another transaction. */
export function intermediateRead(sighting: Sighting): Finding {
  const [list, read, value] = sighting;
  const { by } = list.writers.get(value)!;
  const rule = ruleAmong([by, read.by]) ?? "transactions-are-atomic";
  return ofValue(sighting, rule, () => {
    const next = list.writers.values().find(({ previous }) => previous?.value === value)!;
    return {
      name: "G1b (intermediate read)",
      why: `${valueText(value)} is visible without ${
        valueText(next.value)
      }, which its transaction wrote next`,
      so: `a state in the middle of ${nameOf(by)} is visible`,
      others: [next.value],
    };
  });
}

/** The backtrack or restore that separates a branch from a commit; undefined if a clone does. */
function undoing(branch: Branch, commit: Operation): Branch["origin"] {
  let last = branch;
  // The way to `branch` leaves the commit's branch, or an ancestor of that branch, at `last`.
  while (
    last.parent && last.parent !== commit.branch && !commit.branch.departureFrom(last.parent)
  ) last = last.parent;
  const isAncestor = last.parent === undefined || commit.branch.departureFrom(branch);
  if (isAncestor || last.origin!.kind === "clone") return undefined;
  return last.parent!.volume === commit.branch.volume ? last.origin : undefined;
}

/** Anomaly: a read contains a value that was appended on another branch, after the fork point. */
export function foreign(sighting: Sighting): Finding {
  const [list, , value] = sighting;
  const { volume } = list.branch;
  const { by } = list.writers.get(value)!;
  const origin = undoing(list.branch, by);
  const fate = origin?.kind === "restore" ? "lies beyond the target of" : "was undone by";
  const source = origin === undefined
    ? `belongs to ${by.branch.volume}`
    : `${fate} the ${origin.kind} at line ${origin.line}`;
  return ofValue(sighting, origin ? "backtrack-restores-mark" : "clones-are-isolated", () => ({
    name: origin ? "undone commit" : "leak between volumes",
    why: `${volume} shows ${valueText(value)}, which ${source}`,
    given: [`${appendText(list, value)} on ${by.branch.volume}`],
    so: `${valueText(value)} is neither inherited by this branch of ${volume} nor written on it`,
  }));
}

/** The rule that makes an acknowledged value, or the tombstone of a delete, stay. */
export function ruleOfSurvival(value: Scalar) {
  return isTombstone(value) ? "deleted-values-stay-deleted" : "commit-is-never-lost";
}

/** What shows a loss, besides the last read. */
interface Proof {
  /** A later value, with which the list has gone on. */
  readonly successor?: Scalar;
  /** True if the operator has repeated the read for the store's time to recover. */
  readonly wasAwaited?: boolean;
}

/**
 * Anomaly: the last read of a list lacks an acknowledged value for good. Cites the first read to
 * miss it. The loss of an inherited value is blamed on the start of the branch.
 *
 * @param successor A value that was appended to the list later, in place of the lost value.
 */
export function lost(
  [list, last, value]: Sighting,
  { successor, wasAwaited }: Proof = {},
): Finding {
  const { branch, key } = list;
  const writer = list.writers.get(value)!.by;
  const fork = branch.departureFrom(writer.branch)?.fork;
  const origin = fork && branch.origin;
  const rule = origin ? ruleAmong([origin.fork, last.by])! : ruleOfSurvival(value);
  const explain = () => {
    const later = list.reads.filter(({ by }) => by.kind === "transaction" && writer.precedes(by));
    const first = later[later.findLastIndex((read) => list.valuesOf(read).includes(value)) + 1];
    const read = first ?? last;
    const [lack, lacks] = isTombstone(value) ? ["ignore", "ignores"] : ["lack", "lacks"];
    const absence = wasAwaited
      ? `repeated reads of the key ${lack} it, unless the store needs a higher recoverySeconds`
      : `the last read of the key ${lacks} it`;
    const evidence = successor === undefined
      ? absence
      : `the list went on without it, up to ${valueText(successor)}`;
    const deadline = nameOf(fork ?? read.by);
    return ofValue([list, read, value], rule, () => ({
      name: isTombstone(value) ? "deleted values returned" : "lost commit",
      why: origin
        ? `the ${origin.kind} at line ${origin.line} has lost ${valueText(value)} from key ${key}`
        : isTombstone(value)
        ? `key ${key} has values that were deleted`
        : `${value} is missing from key ${key}`,
      given: [`${appendText(list, value)}, and was acknowledged before ${deadline} began`],
      so: `the commit of ${nameOf(writer)} is lost${
        origin ? ` on ${branch.volume}` : ""
      }: ${evidence}`,
    })).explain();
  };
  const cost = origin ? last.by.line : writer.line;
  const finding = { rule, cost, readers: [last.by], explain };
  return successor === undefined ? { ...finding, isVoidedBy: "later read" } : finding;
}

/**
 * Anomaly: a read has shown a transaction of unknown outcome, and a list has gone on without a value
 * of that transaction.
 *
 * @param witness The read that has shown the transaction, with one of its values.
 * @param successor A value that was appended to the list after that read had ended.
 */
export function halfATransaction(
  [list, last, value]: Sighting,
  witness: Sighting,
  successor: Scalar,
): Finding {
  const [shownIn, shownBy, shown] = witness;
  const writer = list.writers.get(value)!.by;
  const later = list.writers.get(successor)!.by;
  const readers = [shownBy.by, last.by];
  const focus = [...focusOn(shownIn, [shown]), ...focusOn(list, [value, successor])];
  const explain = () => ({
    name: "half a transaction",
    why: `${nameOf(writer)} has left ${shown} in key ${shownIn.key}, and not ${value} in key ` +
      `${list.key}`,
    operations: cited([writer, later, ...readers], focus),
    given: [
      `${appendText(shownIn, shown)}, and ${appendText(list, value)}`,
      `${readText(shownIn, shownBy, [shown])}, and ended before ${nameOf(later)} began`,
      appendText(list, successor),
      readText(list, last, [successor]),
    ],
    so: [`${nameOf(writer)} has committed, but key ${list.key} has gone on without ${value}`],
  });
  return { rule: "transactions-are-atomic", cost: writer.line, readers, explain };
}

/** Anomaly: a read disagrees with the appends of its own transaction. */
export function inconsistent(list: List, read: Read): Finding {
  const explain = () => {
    const all = list.appends.filter(({ by }) => by.id === read.by.id);
    const values = all.map(({ value }) => value);
    const own = listText(values.slice(0, all.indexOf(read.own!) + 1));
    return {
      name: "internal inconsistency",
      why: `the read of key ${list.key} does not fit the appends of its own transaction`,
      operations: cited([read.by], focusOn(list, values)),
      given: [`${nameOf(read.by)} had appended ${own} until then`, readText(list, read, values)],
      so: ["the list must end with those values, and have none that the transaction appends later"],
    };
  };
  return { rule: "transactions-are-atomic", cost: read.by.line, readers: [read.by], explain };
}

/** Anomaly: of two reads of a list, neither is a prefix of the other. */
export function incompatible(list: List, read: Read): Finding {
  const at = commonLength(read.diverging!, list.longest);
  const other = list.reads.find(({ diverging, length }) => !diverging && length > at)!;
  const values = [list.longest[at]!, read.diverging![at]!];
  const readers = [other, read].flatMap((one) => [one.by, readerOf(one)]);
  const writers = values.map((value) => list.writers.get(value)!.by);
  const place = `position ${afterLastDelete(list.longest.slice(0, at)).length + 1}`;
  const explain = () => ({
    name: "incompatible order",
    why: `key ${list.key} has two different orders`,
    operations: cited(readers, focusOn(list, values)),
    given: [
      ...values.map((value, i) => `${appendText(list, value)} on ${writers[i]!.branch.volume}`),
      readText(list, other, values),
      readText(list, read, values),
    ],
    so: [
      `${place} holds both ${
        values.map(valueText).join(" and ")
      }, but a list only grows at its end`,
    ],
  });
  const rule = ruleAmong([...readers, ...writers]) ?? "level";
  return { rule, cost: readerOf(read).line, readers, explain };
}

/**
 * Anomalies in client histories: the rule that each violates, and an explanation in few operations.
 *
 * @module
 */
import type { Scalar } from "./event.ts";
import type { Edge } from "./graph.ts";
import type { InconsistentRead } from "./history.ts";
import type { RuleName } from "./rules.ts";
import { type Branch, commonLength, type List, type Operation, type Read } from "./tree.ts";

/** An operation that an explanation cites. A transaction is named `T` plus its line number. */
export interface CitedOperation {
  /** The line on which the operation ends, or on which it begins if it never ends. */
  readonly line: number;
  /** The operation in short: `T12 ok on v1: append(3, 17) read(4) = [9]`. */
  readonly text: string;
}

/** A violation of a rule. */
export interface Anomaly {
  /** The rule that is violated. */
  readonly rule: RuleName;
  /** The name of the anomaly in the literature, such as `G-single`, or else a short description. */
  readonly name: string;
  /** What is wrong, in one sentence. */
  readonly why: string;
  /** The operations involved, in line order. The last operation completes the anomaly. */
  readonly operations: readonly CitedOperation[];
  /** The facts that the argument uses. */
  readonly given: readonly string[];
  /** The consequences of the given facts. */
  readonly so: readonly string[];
}

/** An anomaly whose explanation is built only if the anomaly is reported. */
export interface Finding {
  readonly rule: RuleName;
  /**
   * How hard the anomaly is to follow. For each rule, the finding with the lowest cost is reported.
   */
  readonly cost: number;
  readonly explain: () => Omit<Anomaly, "rule">;
}

/** The maximum number of list elements to print. Longer lists are abbreviated. */
const MAX_SHOWN = 8;

function listText(values: readonly Scalar[]): string {
  const shown = values.length <= MAX_SHOWN ? values : [values[0], "...", ...values.slice(-5)];
  return `[${shown.join(", ")}]`;
}

function nameOf({ kind, label, line }: Operation): string {
  return kind === "mark" ? `mark ${label}` : kind === "clone" ? `clone ${label}` : `T${line}`;
}

function operationText(operation: Operation): string {
  const { kind, branch, steps, outcome } = operation;
  if (kind === "mark" || kind === "clone") return `${nameOf(operation)} of ${branch.volume}`;
  const used = new Set<Read>();
  const parts = steps.map(([kind, key, value]) => {
    if (kind === "append") return `append(${key}, ${value})`;
    const list = branch.list(key);
    const read = list.reads.find((read) => read.by === operation && !used.has(read));
    if (read !== undefined) used.add(read);
    return `read(${key})${read ? ` = ${listText(list.valuesOf(read))}` : ""}`;
  });
  const place = `${kind === "replica read" ? "a replica of " : ""}${branch.volume}`;
  return `${nameOf(operation)} ${outcome} on ${place}: ${parts.join(" ")}`;
}

/** The transaction that made a read or, for a fork point, whose read reveals the state there. */
function readerOf(read: Read): Operation {
  return read.shownBy ? readerOf(read.shownBy) : read.by;
}

/** Cites the operations, together with the backtracks and restores that separate them. */
function cited(operations: readonly Operation[]): CitedOperation[] {
  const lines = new Map(operations.map((one) => [one.line, operationText(one)]));
  for (const { branch: { origin, volume } } of operations) {
    if (!origin || operations.every(({ line }) => line > origin.line)) continue;
    lines.set(origin.fork.line, operationText(origin.fork));
    if (origin.kind === "clone") continue;
    lines.set(origin.line, `${origin.kind} of ${volume} to ${nameOf(origin.fork)}`);
  }
  return [...lines].sort(([a], [b]) => a - b).map(([line, text]) => ({ line, text }));
}

function readText(list: List, read: Read): string {
  const values = listText(list.valuesOf(read));
  if (!read.shownBy) return `${nameOf(read.by)} read key ${list.key} as ${values}`;
  const reader = nameOf(readerOf(read));
  return `${reader} shows that ${nameOf(read.by)} has key ${list.key} as ${values}`;
}

function appendText({ key, writers }: List, value: Scalar): string {
  return `${nameOf(writers.get(value)!)} appended ${value} to key ${key}`;
}

/**
 * The rule that is violated if a branch does not start with, or keep, the state of its fork point.
 */
function ruleOfOrigin({ origin }: Branch): RuleName {
  return origin!.kind === "clone" ? "clone-keeps-fork-state" : "backtrack-restores-mark";
}

/**
 * The rule to blame for an anomaly among operations; `undefined` unless they span a fork or include
 * a replica read.
 */
function ruleAmong(operations: readonly Operation[]): RuleName | undefined {
  const { branch } = operations.reduce((a, b) =>
    (b.branch.origin?.line ?? 0) > (a.branch.origin?.line ?? 0) ? b : a
  );
  if (operations.some((other) => branch.descendsFrom(other.branch))) return ruleOfOrigin(branch);
  return operations.some(({ kind }) => kind === "replica read")
    ? "replica-shows-a-prefix"
    : undefined;
}

/** Builds the finding for an anomaly that concerns one value in one read. */
function ofValue(
  [list, read, value]: Sighting,
  rule: RuleName,
  argument: () => { name: string; why: string; given?: string; so: string },
): Finding {
  const explain = () => {
    const { name, why, given, so } = argument();
    const writer = list.writers.get(value);
    const operations = cited([...writer ? [writer] : [], readerOf(read)]);
    return {
      name,
      why,
      operations,
      given: [...given ? [given] : [], readText(list, read)],
      so: [so],
    };
  };
  return { rule, cost: readerOf(read).line, explain };
}

/** A value that a read contains or lacks, with the read and its list. */
export type Sighting = readonly [list: List, read: Read, value: Scalar];

/** Anomaly: a read contains a value that no transaction appended. */
export function garbage(sighting: Sighting): Finding {
  const [{ key }, , value] = sighting;
  return ofValue(sighting, "values-appear-once", () => ({
    name: "garbage read",
    why: `${JSON.stringify(value)} was never appended to key ${key}`,
    so: "the store has invented a value, or has filed it under a wrong key",
  }));
}

/** Anomaly: a read contains a value twice. */
export function duplicate(sighting: Sighting): Finding {
  const [list, , value] = sighting;
  return ofValue(sighting, "values-appear-once", () => ({
    name: "duplicate write",
    why: `key ${list.key} has ${value} twice`,
    given: `${appendText(list, value)} once`,
    so: "the append was applied more than once",
  }));
}

/** Anomaly: a read contains a value of a failed transaction. */
export function abortedRead(sighting: Sighting): Finding {
  const [list, , value] = sighting;
  return ofValue(sighting, "failed-never-appears", () => ({
    name: "G1a (aborted read)",
    why: `${value} is visible, though its transaction failed`,
    given: `${appendText(list, value)}, and failed`,
    so: "the transaction took effect; an outcome that is not certain must be reported as unknown",
  }));
}

/** Anomaly: a read contains two values of one transaction in the wrong order. */
export function reordered(sighting: Sighting): Finding {
  const [list, , value] = sighting;
  return ofValue(sighting, "transactions-are-atomic", () => ({
    name: "reordered appends",
    why: `${value} stands behind a value that its transaction appended later`,
    so: `the appends of ${nameOf(list.writers.get(value)!)} were applied out of order`,
  }));
}

/** Anomaly: a read contains a value that was appended on another branch, after the fork point. */
export function foreign(sighting: Sighting): Finding {
  const [list, , value] = sighting;
  const { volume, origin } = list.branch;
  const other = list.writers.get(value)!.branch;
  const isUndone = other.volume === volume || origin?.kind !== "clone" && origin !== undefined &&
      other.volume === origin.fork.branch.volume;
  return ofValue(sighting, isUndone ? "backtrack-restores-mark" : "clones-are-isolated", () => ({
    name: isUndone ? "undone commit" : "leak between volumes",
    why: `${volume} shows ${value}, which belongs to another branch`,
    given: `${appendText(list, value)} on ${other.volume}`,
    so: `${value} is neither inherited by this branch of ${volume} nor appended on it`,
  }));
}

/**
 * Anomaly: the last read of a list lacks an acknowledged value. Cites the first read to miss it.
 */
export function lost([list, last, value]: Sighting): Finding {
  const writer = list.writers.get(value)!;
  const hasValue = (read: Read) => list.valuesOf(read).includes(value);
  const explain = () => {
    const later = list.reads.filter(({ by }) =>
      by.kind === "transaction" && by.began > writer.ended
    );
    const read = later[later.findLastIndex(hasValue) + 1] ?? last;
    return ofValue([list, read, value], "commit-is-never-lost", () => ({
      name: "lost commit",
      why: `${value} is missing from key ${list.key}`,
      given: `${appendText(list, value)}, and was acknowledged before ${nameOf(read.by)} began`,
      so: `the commit of ${nameOf(writer)} is lost: the last read of the key lacks it`,
    })).explain();
  };
  return { rule: "commit-is-never-lost", cost: writer.line, explain };
}

/** Anomaly: a read disagrees with the appends of its own transaction. */
export function inconsistent({ list, read, own }: InconsistentRead): Finding {
  const explain = () => ({
    name: "internal inconsistency",
    why: `the read of key ${list.key} does not fit the appends of its own transaction`,
    operations: cited([read.by]),
    given: [`${nameOf(read.by)} had appended ${listText(own)} until then`, readText(list, read)],
    so: ["the list must end with those values, and have none that the transaction appends later"],
  });
  return { rule: "transactions-are-atomic", cost: read.by.line, explain };
}

/** Anomaly: of two reads of a list, neither is a prefix of the other. */
export function incompatible(list: List, read: Read): Finding {
  const at = commonLength(read.diverging!, list.longest);
  const other = list.reads.find(({ diverging, length }) => !diverging && length > at)!;
  const values = [list.longest[at]!, read.diverging![at]!];
  const readers = [other, read].flatMap((one) => [one.by, readerOf(one)]);
  const writers = values.flatMap((value) => list.writers.get(value) ?? []);
  const explain = () => ({
    name: "incompatible order",
    why: `key ${list.key} has two different orders`,
    operations: cited(readers),
    given: [readText(list, other), readText(list, read)],
    so: [`position ${at + 1} holds both ${values.join(" and ")}, but a list only grows at its end`],
  });
  const rule = ruleAmong([...readers, ...writers]) ?? "writer-is-strictly-serializable";
  return { rule, cost: readerOf(read).line, explain };
}

/** The read and the value that show a dependency between a reader and a writer. */
function evidenceOf({ from, to, kind, list }: Edge): Sighting | undefined {
  if (kind !== "wr" && kind !== "rw") return undefined;
  const [reader, writer] = kind === "wr" ? [to, from] : [from, to];
  const written = writer.steps.flatMap((step) =>
    step[0] === "append" && step[1] === list!.key ? step[2] : []
  );
  for (const read of list!.reads.filter(({ by }) => by === reader)) {
    const values = list!.valuesOf(read);
    const value = written.find((value) => values.includes(value) === (kind === "wr"));
    if (value !== undefined) return [list!, read, value];
  }
}

function edgeText(edge: Edge): string {
  const from = nameOf(edge.from);
  const to = nameOf(edge.to);
  const order = `${from} is before ${to} (${edge.kind}):`;
  if (edge.kind === "realtime") return `${order} ${from} ended before ${to} began`;
  if (edge.kind === "ww") return `${order} key ${edge.list!.key} has the value of ${from} first`;
  const [list, read, value] = evidenceOf(edge)!;
  const holding = edge.kind === "wr" ? `with ${value} of ${from}` : `without ${value} of ${to}`;
  return `${order} ${readText(list, read)}, ${holding}`;
}

/** Adya's name of a cycle, as Elle extends it with real time. */
function nameOfCycle(cycle: readonly Edge[]): string {
  const count = (wanted: Edge["kind"]) => cycle.filter(({ kind }) => kind === wanted).length;
  const name = count("rw") > 1 ? "G2-item" : count("rw") ? "G-single" : count("wr") ? "G1c" : "G0";
  return count("realtime") > 0 ? `${name}-realtime` : name;
}

/** Anomaly: the dependency graph has a cycle. */
export function cyclic(cycle: readonly Edge[]): Finding {
  const shownBy = cycle.flatMap((edge) => evidenceOf(edge)?.slice(1, 2) ?? []) as Read[];
  const operations = [...cycle.map(({ from }) => from), ...shownBy.map(readerOf)];
  const kinds = cycle.map(({ kind }) => kind).sort().join(" ");
  const isFractured = kinds === "rw wr";
  let rule = ruleAmong(operations) ??
    (isFractured ? "transactions-are-atomic" : "writer-is-strictly-serializable");
  if (rule === "clone-keeps-fork-state" && kinds === "realtime wr") rule = "clones-are-isolated";
  const name = !isFractured
    ? nameOfCycle(cycle)
    : cycle[0]!.list === cycle[1]!.list && shownBy[0] === shownBy[1]
    ? "G1b (intermediate read)"
    : "G-single (fractured read)";
  const explain = () => ({
    name,
    why: `${cycle.map(({ from }) => nameOf(from)).join(", ")} fit no order`,
    operations: cited(operations),
    given: cycle.map(edgeText),
    so: [`${nameOf(cycle[0]!.from)} would come before itself`],
  });
  return { rule, cost: cycle.length * 2 ** 32 + cycle[0]!.from.line, explain };
}

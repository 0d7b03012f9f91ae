/**
 * The checks that look at one list at a time, and hold at every consistency level. Every value is
 * unique, so the longest read of a list gives the order of its appends. Source: Kingsbury and
 * Alvaro, "Elle", VLDB 2020, sections 3 and 4.
 *
 * @module
 */
import * as anomalies from "./anomalies.ts";
import type { Finding } from "./citation.ts";
import { allowsStaleReads, type Level } from "./levels.ts";
import type { Append, List, Read } from "./list.ts";
import type { Branch, Operation, Operations } from "./operations.ts";

/** Takes the anomalies that a check finds. */
export type Report = (finding: Finding) => void;

/**
 * Returns the lists of one key that have reads, and that `isValid` accepts. What a
 * branch inherits is added to the list of its parent, so the lists must come children first.
 */
export function orderedLists(
  lists: ReadonlyMap<Branch, List>,
  level: Level,
  isValid: (list: List) => boolean,
): List[] {
  const ordered = [];
  for (const list of lists.values()) {
    if (list.reads.length === 0 || !isValid(list)) continue;
    ordered.push(list);
    const { parent } = list.branch;
    if (parent !== undefined) passInheritedValuesUp(list, lists.get(parent)!, level);
  }
  return ordered;
}

/** Checks that the values of a list are valid and in one order. */
export function isOrdered(operations: Operations, list: List, report: Report = () => {}): boolean {
  const diverging = list.reads.filter((read) => read.diverging);
  const longest = list.reads.find((read) => !read.diverging && read.length === list.longest.length);
  const invalid = [longest!, ...diverging].flatMap((read) =>
    invalidValue(operations, list, read) ?? []
  );
  invalid.forEach(report);
  if (invalid.length > 0) return false;
  for (const read of diverging) report(anomalies.incompatible(list, read));
  let areReadsWhole = true;
  for (const read of list.reads) {
    const finding = brokenAtomicity(list, read);
    if (finding !== undefined) report(finding);
    areReadsWhole &&= finding === undefined;
  }
  return areReadsWhole && diverging.length === 0;
}

/** The first value of a read that cannot be there, blamed on the first read that has it. */
function invalidValue(operations: Operations, list: List, read: Read): Finding | undefined {
  const values = read.diverging ?? list.longest;
  const seen = new Set<Append>();
  let previous: Append | undefined;
  for (const [i, value] of values.entries()) {
    const append = list.writers.get(value);
    const anomaly = append === undefined
      ? anomalies.garbageIn(operations)
      : anomalyOf(list.branch, append, previous, seen);
    if (anomaly !== undefined) {
      const first = list.reads.find((one) => !one.diverging && one.length > i);
      return anomaly([list, read.diverging ? read : first!, value]);
    }
    seen.add(append!);
    previous = append;
  }
}

/** Why an append cannot follow `previous` in a list that has the appends `seen` before it. */
function anomalyOf(
  branch: Branch,
  append: Append,
  previous: Append | undefined,
  seen: ReadonlySet<Append>,
) {
  const { by } = append;
  if (seen.has(append)) return anomalies.duplicate;
  if (by.outcome === "failed") return anomalies.abortedRead;
  if (by.branch !== branch) {
    const fork = branch.departureFrom(by.branch)?.fork;
    if (!fork || fork.precedes(by) || previous?.by.branch === branch) return anomalies.foreign;
  }
  if (append.previous !== undefined && !seen.has(append.previous)) return anomalies.reordered;
}

/**
 * Checks that a read ends with the earlier appends of its transaction, and else with the last
 * append of some transaction.
 */
function brokenAtomicity(list: List, read: Read): Finding | undefined {
  let index = read.length - 1;
  for (let own = read.own; own !== undefined; own = own.previous) {
    if (list.valueAt(read, index) !== own.value) return anomalies.inconsistent(list, read);
    index--;
  }
  if (index < 0) return undefined;
  const last = list.writers.get(list.valueAt(read, index)!)!;
  if (last.by.id === read.by.id) return anomalies.inconsistent(list, read);
  return last.isLast ? undefined : anomalies.intermediateRead([list, read, last.value]);
}

/**
 * Adds the values that a branch inherits to its parent's list, as a read by the fork point. A
 * replica may lag behind the fork point, and so may the writer at a level that allows stale reads.
 * Their reads of inherited values are added too.
 */
function passInheritedValuesUp(list: List, parent: List, level: Level): void {
  const { branch, reads } = list;
  const inherited = list.longest.slice(0, list.inheritedLength);
  const mayLag = ({ kind }: Operation) =>
    kind === "replica read" || kind === "transaction" && allowsStaleReads(level);
  const whole = reads.find(({ by, length, isPartial }) =>
    length > inherited.length ||
    length === inherited.length && !mayLag(by) && !isPartial
  );
  const shownBy = whole ?? reads.find(({ length }) => length === inherited.length);
  parent.observe(branch.origin!.fork, inherited, shownBy, !whole);
  for (const { by, length } of reads) {
    if (mayLag(by) && length <= inherited.length) parent.observe(by, inherited.slice(0, length));
  }
}

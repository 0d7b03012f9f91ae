/**
 * Checks a client history by value. Every value is unique, so the longest read of a list gives the
 * order of its appends, and the check takes linear time. Source: Kingsbury and Alvaro, "Elle",
 * VLDB 2020, sections 3 and 4.
 *
 * @module
 */
import * as anomalies from "./anomalies.ts";
import type { Scalar } from "./event.ts";
import type { Graph } from "./graph.ts";
import type { History } from "./history.ts";
import { type RuleName, RULES } from "./rules.ts";
import type { List, Operation, Read } from "./tree.ts";

/** The verdict on one rule. */
export interface RuleVerdict {
  /** The name of the rule. */
  readonly rule: RuleName;
  /** `unknown` if the rule needs a commit order and another rule is violated. */
  readonly verdict: "holds" | "violated" | "unknown" | "not-applicable";
  /** How many values or reads the rule was checked on. */
  readonly checks: number;
  /** How many anomalies were found. A store with one bug usually shows many. */
  readonly violations: number;
  /** The anomaly that is easiest to follow. */
  readonly anomaly?: anomalies.Anomaly;
}

/** The rules that need no commit order. */
const LOCAL_RULES: readonly RuleName[] = [
  "values-appear-once",
  "failed-never-appears",
  "commit-is-never-lost",
];

/** The verdicts on a history, in the order of {@link RULES}. No events may be added afterwards. */
export function checkHistory(history: History): RuleVerdict[] {
  const check = new Check();
  history.inconsistentReads.forEach((read) => check.report(anomalies.inconsistent(read)));
  // Check children before their parents, because a branch adds reads to its parent.
  const ordered = history.branches.toReversed()
    .flatMap((branch) => [...branch.lists.values()].filter((list) => check.values(list)));
  for (const list of ordered) linkDependencies(history.graph, list);
  for (const cycle of history.graph.cycles()) check.report(anomalies.cyclic(cycle));
  return check.verdicts();
}

/** The checks that look at one list at a time, and the tally of all checks. */
class Check {
  readonly #findings = new Map<RuleName, { best: anomalies.Finding; count: number }>();
  readonly #checks = Object.fromEntries(Object.keys(RULES).map((rule) => [rule, 0])) as Record<
    RuleName,
    number
  >;

  report(finding: anomalies.Finding): void {
    const { best = finding, count = 0 } = this.#findings.get(finding.rule) ?? {};
    this.#findings.set(finding.rule, {
      best: finding.cost < best.cost ? finding : best,
      count: count + 1,
    });
  }

  verdicts(): RuleVerdict[] {
    return (Object.keys(RULES) as RuleName[]).map((rule) => {
      const found = this.#findings.get(rule);
      const checks = this.#checks[rule];
      if (found !== undefined) {
        const anomaly = { rule, ...found.best.explain() };
        return { rule, verdict: "violated", checks, violations: found.count, anomaly };
      }
      const isDecided = this.#findings.size === 0 || LOCAL_RULES.includes(rule);
      const verdict = checks === 0 ? "not-applicable" : isDecided ? "holds" : "unknown";
      return { rule, verdict, checks, violations: 0 };
    });
  }

  /**
   * Checks the values of a list. Returns true if all are valid and the reads agree on their order.
   */
  values(list: List): boolean {
    const { longestRead, reads } = list;
    if (longestRead === undefined) return false;
    this.#count(list);
    this.#survival(list);
    const diverging = reads.filter((read) => read.diverging);
    const isValid = [longestRead, ...diverging].map((read) => this.#valuesOf(list, read));
    if (isValid.includes(false)) return false;
    for (const read of diverging) this.report(anomalies.incompatible(list, read));
    if (diverging.length === 0) passInheritedValuesUp(list);
    return diverging.length === 0;
  }

  #count({ branch: { origin }, reads, longest }: List): void {
    const checks = this.#checks;
    checks["values-appear-once"] += longest.length;
    checks["failed-never-appears"] += longest.length;
    let onWriter = 0;
    let onReplica = 0;
    for (const { by: { kind }, length, shownBy } of reads) {
      if (kind === "transaction" && length > 0) onWriter++;
      if (kind === "replica read" && length > 0) onReplica++;
      if (shownBy && kind === "clone") checks["clones-are-isolated"]++;
    }
    checks["writer-is-strictly-serializable"] += onWriter;
    checks["transactions-are-atomic"] += onWriter + onReplica;
    checks["replica-shows-a-prefix"] += onReplica;
    if (origin === undefined) return;
    const rule = origin.kind === "clone" ? "clone-keeps-fork-state" : "backtrack-restores-mark";
    checks[rule] += reads.length;
  }

  /**
   * Checks that the last read on the writer has every value that was acknowledged before it began.
   */
  #survival(list: List): void {
    let last: Read | undefined;
    for (const read of list.reads) {
      if (read.by.kind === "transaction" && read.by.began > (last?.by.began ?? 0)) last = read;
    }
    if (last === undefined) return;
    const present = new Set(list.valuesOf(last));
    for (const value of list.appended) {
      if (list.writers.get(value)!.ended > last.by.began) continue;
      this.#checks["commit-is-never-lost"]++;
      if (!present.has(value)) this.report(anomalies.lost([list, last, value]));
    }
  }

  /**
   * Checks that a read has the inherited values first, then the branch's own, each exactly once.
   */
  #valuesOf(list: List, read: Read): boolean {
    const values = read.diverging ?? list.longest;
    const seen = new Set<Scalar>();
    let previous: Operation | undefined;
    return values.every((value, i) => {
      const writer = list.writers.get(value);
      const isInherited = writer?.branch !== list.branch;
      const anomaly = writer === undefined
        ? anomalies.garbage
        : seen.has(value)
        ? anomalies.duplicate
        : writer.outcome === "failed"
        ? anomalies.abortedRead
        : isInherited &&
            (previous?.branch === list.branch || !list.branch.descendsFrom(writer.branch))
        ? anomalies.foreign
        : writer === previous && !appendsInOrder(writer, list.key, values[i - 1]!, value)
        ? anomalies.reordered
        : undefined;
      if (anomaly === undefined) {
        seen.add(value);
        previous = writer;
        writer!.isCommitted = true;
        return true;
      }
      const first = read.diverging
        ? read
        : list.reads.find((one) => !one.diverging && one.length > i);
      this.report(anomaly([list, first!, value]));
      return false;
    });
  }
}

function appendsInOrder({ steps }: Operation, key: Scalar, first: Scalar, second: Scalar): boolean {
  const indexOf = (value: Scalar) =>
    steps.findIndex((step) => step[0] === "append" && step[1] === key && step[2] === value);
  return indexOf(first) < indexOf(second);
}

/** Records the values that a branch inherits as a read by its fork point on the parent branch. */
function passInheritedValuesUp({ branch, key, longest, longestRead, reads, writers }: List): void {
  if (branch.origin === undefined) return;
  const own = longest.findIndex((value) => writers.get(value)!.branch === branch);
  const inherited = own < 0 ? longest : longest.slice(0, own);
  const whole = reads.find(({ by, length, isPartial }) =>
    length > inherited.length ||
    length === inherited.length && by.kind !== "replica read" && !isPartial
  );
  branch.parent!.list(key).observe(branch.origin.fork, inherited, whole ?? longestRead, !whole);
}

/** Adds the edges that the order of a list and its reads imply. */
function linkDependencies(graph: Graph, list: List): void {
  const order = list.longest.map((value) => list.writers.get(value)!.id);
  for (let i = 1; i < order.length; i++) graph.link(order[i - 1]!, order[i]!, "ww", list);
  const end = linkUnreadAppends(graph, list);
  if (end !== undefined && order.length > 0) graph.link(order.at(-1)!, end, "ww", list);
  for (const { by: { id }, length, isPartial } of list.reads) {
    if (length > 0) graph.link(order[length - 1]!, id, "wr", list);
    const next = length < order.length ? order[length] : end;
    if (next !== undefined && !isPartial) graph.link(id, next, "rw", list);
  }
}

/**
 * Orders the committed appends that no read returned after the longest read, and returns a node
 * that precedes them all. If a transaction made such an append and also read or ended the longest
 * list, that transaction is used as the node, since a junction would create a false cycle.
 */
function linkUnreadAppends(graph: Graph, list: List): number | undefined {
  const { longest, writers, reads, appended } = list;
  const shown = new Set(longest);
  const unread = new Set(
    appended.filter((value) => !shown.has(value)).map((value) => writers.get(value)!)
      .filter(({ isCommitted }) => isCommitted),
  );
  if (unread.size === 0) return undefined;
  const reader = reads.find(({ by, length }) => length === longest.length && unread.has(by))?.by;
  const first = reader ?? writers.get(longest.at(-1)!);
  const end = first !== undefined && unread.has(first) ? first.id : graph.add();
  for (const { id } of unread) graph.link(end, id, reader ? "rw" : "ww", list);
  return end;
}

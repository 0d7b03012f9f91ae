/**
 * Checks the positions in the log that a store gives with its answers. Each branch starts afresh, because
 * a backtrack or a clone may number its log anew.
 *
 * @module
 */
import { type Anomaly, cited, nameOf } from "./citation.ts";
import { hasChanged, HistoryError, type HistoryEvent } from "./event.ts";
import { allowsStaleReads, type Level } from "./levels.ts";
import type { Branch, Operation } from "./operations.ts";
import { POSITION_RULES, type PositionRule } from "./rules.ts";
import type { RuleVerdict } from "./verdict.ts";

/** An acknowledged transaction on the writer, with its position. */
interface Answer {
  readonly by: Operation;
  readonly position: number;
  readonly isCommit: boolean;
}

/** The positions in the answers of a history. */
export class Positions {
  /** The answers of each branch, in the order of their acknowledgement. */
  readonly #answers = new Map<Branch, Answer[]>();

  /**
   * Notes the position in the `ok` of a transaction on the writer, if it has one.
   *
   * @throws {HistoryError} If the position is no whole number.
   */
  add(by: Operation, { position, value }: HistoryEvent, line: number): void {
    if (position === undefined) return;
    if (!Number.isSafeInteger(position)) {
      throw new HistoryError(line, 'the "position" of a transaction is a whole number');
    }
    if (!this.#answers.has(by.branch)) this.#answers.set(by.branch, []);
    const isCommit = value!.some(hasChanged);
    this.#answers.get(by.branch)!.push({ by, position: position as number, isCommit });
  }

  /** The verdicts on the positions. There are none if no answer has one. */
  verdicts(level: Level): RuleVerdict[] {
    if (this.#answers.size === 0) return [];
    const branches = [...this.#answers.values()];
    const commits = branches.map((all) => all.filter(({ isCommit }) => isCommit));
    const checked: Record<PositionRule, readonly [Answer[][], typeof goingBack]> = {
      // A stale read has an old position.
      "positions-never-go-back": [allowsStaleReads(level) ? commits : branches, goingBack],
      "position-names-one-commit": [commits, sharing],
    };
    return POSITION_RULES.map((rule) => {
      const [answers, find] = checked[rule];
      const checks = answers.reduce((sum, all) => sum + Math.max(0, all.length - 1), 0);
      const [first, ...others] = answers.flatMap((all) => [...find(all)]);
      if (first === undefined) {
        return { rule, verdict: checks === 0 ? "not-applicable" : "holds", checks, violations: 0 };
      }
      const anomaly = anomalyOf(rule, ...first);
      return { rule, verdict: "violated", checks, violations: 1 + others.length, anomaly };
    });
  }
}

/** The pairs in which an answer has a lower position than one that was acknowledged before it began. */
function* goingBack(answers: readonly Answer[]): Iterable<readonly [Answer, Answer]> {
  let highest: Answer | undefined;
  let next = 0;
  for (const answer of answers.toSorted((a, b) => a.by.began - b.by.began)) {
    for (; answers[next]?.by.precedes(answer.by); next++) {
      if (answers[next]!.position > (highest?.position ?? -Infinity)) highest = answers[next];
    }
    if (highest !== undefined && answer.position < highest.position) yield [highest, answer];
  }
}

/** The pairs of commits with one position. */
function* sharing(commits: readonly Answer[]): Iterable<readonly [Answer, Answer]> {
  for (const [first, second] of Map.groupBy(commits, ({ position }) => position).values()) {
    if (second !== undefined) yield [first!, second];
  }
}

function anomalyOf(rule: PositionRule, first: Answer, second: Answer): Anomaly {
  const [one, other] = [nameOf(first.by), nameOf(second.by)];
  const operations = cited([first.by, second.by], []);
  if (rule === "position-names-one-commit") {
    return {
      rule,
      name: "reused position",
      why: `${one} and ${other} both commit at position ${first.position}`,
      operations,
      given: ["both have changed a list, and no backtrack came between them"],
      so: ["a reader that has seen one of these commits resumes without the other"],
    };
  }
  return {
    rule,
    name: "position goes back",
    why: `${other} has position ${second.position}, after ${one} had ${first.position}`,
    operations,
    given: [`${one} was acknowledged before ${other} began, and no backtrack came between them`],
    so: ["the log has lost its end, or an outdated node has answered"],
  };
}

/**
 * What it takes to judge a trace in other orders than that of its lines.
 *
 * @module
 */
import { type Located, lsnOf } from "../../traces/mod.ts";
import type { Finding, Invariant, Violation } from "../invariant.ts";
import type { TraceChecker, Verdict } from "../trace_checker.ts";
import type { TimedLine } from "./allowed_orders.ts";

/** What is judged: an event with its line. */
export type Line = Pick<Located, "event" | "line">;

/** A line of the trace, and where it may stand. */
export interface MovableLine<L extends Line = Line> extends TimedLine {
  readonly of: L;
  /** True for a header line, which no order moves. */
  readonly isFixed: boolean;
}

/** Judges the next line, at once. */
export type LineSink<L extends Line> = (line: L) => void;

/** Judges a trace in other orders, and releases each line to the main checker afterwards. */
export interface OrderJudge<L extends Line> {
  /** Takes the next line, and releases those that all other orders have passed. */
  take(line: MovableLine<L>): void;
  /** No more lines come: releases the last ones. */
  end(): void;
  /** What an invariant found at the line that was released, in view of the other orders. */
  compare(code: string, finding: Finding): Finding;
  /** Why the verdict on the lines that were released does not stand for all orders, if it does not. */
  doubt(verdict: Verdict): string | undefined;
  /** What speaks for clocks that differ by more than the trace says, if anything does. */
  readonly signOfSkew?: string | undefined;
  /** Was every order tried? */
  readonly isExhaustive: boolean;
}

/** What an argument ends in. Only the reported order writes LSNs as the trace does, so in decimal. */
export function conclusionOf({ so }: Violation): string {
  return so.at(-1)!.replace(/\b[0-9A-F]+\/[0-9A-F]+\b/g, (hex) => `${lsnOf(hex)}`);
}

/** The invariants that one answer and one other line violate together, whichever comes first. */
export const OF_ANSWERS: readonly string[] = ["C3", "C6"];

/** The same invariant, violated only by what has the conclusion of the first violation that it finds. */
export function withFirstConclusion(invariant: Invariant): Invariant {
  let first: string | undefined;
  return {
    ...invariant,
    check(view, event) {
      const finding = invariant.check(view, event);
      if (typeof finding === "number") return finding;
      return conclusionOf(finding) === (first ??= conclusionOf(finding)) ? finding : 0;
    },
  };
}

/** Says that the orders disagree on an invariant. */
export function disagreementAt(line: number): string {
  return `line ${line} breaks it in some orders that the clocks allow`;
}

/**
 * Budget of violations that {@link leastViolating} may explain: at first, and for each further
 * line.
 */
const [FIRST_CREDIT, CREDIT_PER_LINE] = [4096, 2];

/**
 * Chooses the next line so that as few as possible break an invariant: one that another order broke
 * comes as soon as it is right, and one that is wrong waits as long as it can.
 */
export function leastViolating<L extends MovableLine>(
  checker: TraceChecker,
  isBrokenElsewhere: (line: L) => boolean,
): (next: readonly L[]) => L {
  let credit = FIRST_CREDIT;
  const isRight = ({ event }: L) => {
    if (credit <= 0) return false;
    const isWrong = checker.wouldViolate(event);
    if (isWrong) credit--;
    return !isWrong;
  };
  return (next) => {
    credit += CREDIT_PER_LINE;
    return next.find((line) => isBrokenElsewhere(line) && isRight(line)) ??
      next.find((line) => !isBrokenElsewhere(line) && isRight(line)) ?? next[0]!;
  };
}

/**
 * The last lines of a trace, for the excerpt around a violation.
 *
 * @module
 */
import type { Clock, Located } from "../../traces/mod.ts";
import type { ReportedViolation, TraceLine } from "./report/report.ts";

const LINES_BEFORE = 2;

/** The monitor checks a wall-clock trace of up to this many lines only at its end. */
const SHORT_TRACE = 20_000;
/** The lines to keep of a longer wall-clock trace, which the monitor checks with a lag. */
const WALL_CLOCK_LAG = 2000;

/** A bounded buffer of the most recently read lines. */
export class RecentLines {
  readonly #kept: number;
  #limit: number;
  #lines: Located[] = [];

  constructor(clock: Clock | undefined) {
    this.#kept = clock === "wall" ? WALL_CLOCK_LAG : LINES_BEFORE + 2;
    this.#limit = clock === "wall" ? SHORT_TRACE : 16 * this.#kept;
  }

  /** Appends a line, and drops the oldest lines when the buffer is full. */
  add(line: Located): void {
    this.#lines.push(line);
    if (this.#lines.length < this.#limit) return;
    this.#lines = this.#lines.slice(-this.#kept);
    this.#limit = Math.min(this.#limit, this.#kept + 1000);
  }

  /** The lines before and after a line; none if that line is no longer kept. */
  around(number: number): Pick<ReportedViolation, "before" | "after"> {
    const lines = this.#lines;
    const at = lines.findIndex(({ line }) => line === number);
    const range = (from: number, to: number): TraceLine[] =>
      at < 0 ? [] : lines.slice(Math.max(0, from), to).map(({ line, text }) => ({ line, text }));
    return { before: range(at - LINES_BEFORE, at), after: range(at + 1, at + 2) };
  }
}

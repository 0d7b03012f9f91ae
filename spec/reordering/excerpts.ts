/**
 * A closer look at one line of a long trace: the header and the lines around it are judged as a trace
 * of their own, in many more orders than the whole can be. Such an excerpt lacks what happened long
 * before, so it is believed only where it finds of the line what the whole does, in some order.
 *
 * @module
 */
import type { Invariant, Violation } from "../invariant.ts";
import { TraceChecker } from "../trace_checker.ts";
import { AllowedOrders } from "./allowed_orders.ts";
import { conclusionOf, type MovableLine } from "./order_judge.ts";
import { allOrders, formatMicros, partsOf, Settlement } from "./whole_trace.ts";

/** An excerpt has so many lines on either side of the one that it is about. */
export const AROUND = 256;

/** How many orders of an excerpt are drawn where not all can be tried. */
const DRAWN_ORDERS = 200;

/** Budget of lines for each error that a hint tries: dozens of invariants may be in doubt. */
const LINES_FOR_HINTS = 5000;

/** What an excerpt adds to an argument that rests on lines beyond it. */
export const NOT_SHOWN = "the lines around it do not show that on their own";

/** The header and the last lines of a trace, in the order of the file. */
export class RecentLines {
  readonly #header: MovableLine[] = [];
  readonly #lines: MovableLine[] = [];

  /** The next line. An excerpt may still be asked for about the last `unjudged` ones. */
  push(line: MovableLine, unjudged: number): void {
    const lines = this.#lines;
    (line.isFixed && lines.length === 0 ? this.#header : lines).push(line);
    const needed = unjudged + AROUND;
    if (lines.length > 3 * needed) lines.splice(0, lines.length - 2 * needed);
  }

  /** The excerpt on what an invariant finds of a line. */
  around(line: MovableLine, invariant: Invariant): Excerpt {
    const at = this.#lines.findLastIndex(({ of }) => of === line.of);
    const lines = this.#lines.slice(Math.max(0, at - AROUND), at + AROUND + 1);
    const distances = [this.#lines[at - AROUND], this.#lines[at + AROUND]]
      .map((end) => end ? Math.abs((end.time ?? NaN) - (line.time ?? NaN)) : Infinity);
    return new Excerpt([...this.#header, ...lines], line, invariant, Math.min(...distances));
  }
}

/** Some lines of a trace, of which one is suspected of breaking an invariant. */
export class Excerpt {
  readonly #lines: readonly MovableLine[];
  readonly #suspect: MovableLine;
  /** The invariant, asked of the suspect alone, whichever kinds of lines are among these. */
  readonly #asked: Invariant;
  readonly #reach: number;

  /** `reach`: the time from the suspect to the nearest line that is left out; NaN if not known. */
  constructor(
    lines: readonly MovableLine[],
    suspect: MovableLine,
    invariant: Invariant,
    reach: number,
  ) {
    this.#reach = reach;
    this.#lines = lines;
    this.#suspect = suspect;
    this.#asked = {
      ...invariant,
      needs: [],
      check: (view, event) => event === suspect.event ? invariant.check(view, event) : 0,
    };
  }

  /**
   * What these lines add to the argument that the suspect is wrong; undefined if it is right in one of
   * their orders.
   */
  confirm(violation: Violation, error: number): string | undefined {
    const parts = partsOf(this.#lines).map((lines) => new AllowedOrders(lines, error));
    const all = allOrders(parts, this.#lines.length);
    const orders = all ?? Array.from({ length: DRAWN_ORDERS }, (_, seed) => drawn(parts, seed));
    let [isShown, isRight] = [false, false];
    for (const order of [parts.flatMap((part) => part.asWritten()), ...orders]) {
      const own = this.#violationIn(order);
      if (own === undefined) isRight = true;
      else isShown ||= conclusionOf(own) === conclusionOf(violation);
      if (isShown && isRight) return undefined;
    }
    if (!isShown) return NOT_SHOWN;
    const [first, last] = [this.#lines.find(({ isFixed }) => !isFixed)!, this.#lines.at(-1)!];
    const tried = all ? "every order" : `${DRAWN_ORDERS} random orders`;
    return `so it is in ${tried} of lines ${first.of.line} to ${last.of.line} on their own`;
  }

  /**
   * Which error below this one would decide the suspect, to follow a sentence; empty if these lines
   * cannot tell. `isBroken`: does it break the invariant in the order of the file?
   */
  hint(isBroken: boolean, error: number): string {
    const parts = partsOf(this.#lines);
    const asWritten = parts.flatMap((lines) => new AllowedOrders(lines, error).asWritten());
    if ((this.#violationIn(asWritten) !== undefined) !== isBroken) return "";
    const settlement = new Settlement(parts, [this.#asked], { budget: LINES_FOR_HINTS });
    // A line that is right in all these orders may be so for lack of what came before them.
    if (!isBroken && !settlement.isDoubtful(this.#asked.code, error)) return "";
    const settled = settlement.of(this.#asked.code);
    if (settled === undefined) return "";
    // Where all orders of these lines agree, only lines beyond them can make a difference.
    const below = Math.min(settled.below, this.#reach);
    if (!(below > 0 && below <= error && below < Infinity)) return "";
    const bound = `if the clocks differ by less than ${formatMicros(below)}`;
    return settled.line !== undefined
      ? `; by the lines around it, that line breaks it ${bound}`
      : `; by the lines around it, that line is right ${bound}, but others may need less`;
  }

  #violationIn(order: Iterable<MovableLine>): Violation | undefined {
    const checker = new TraceChecker([this.#asked]);
    for (const { event, of } of order) {
      checker.take(event, of.line);
      if (of === this.#suspect.of) break;
    }
    return checker.violations[0]?.violation;
  }
}

/**
 * An order in which each line has a random rank, and the highest of those that may come next does.
 * Extreme orders decide all races one way; these combine the outcomes of different races.
 */
function* drawn(parts: readonly AllowedOrders<MovableLine>[], seed: number) {
  const rank = ({ of }: MovableLine) => scramble(scramble(seed + 1) ^ of.line);
  for (const part of parts) {
    yield* part.chosen((next) =>
      next.reduce((one, other) => rank(other) > rank(one) ? other : one)
    );
  }
}

/** The finalizer of MurmurHash3. */
function scramble(bits: number): number {
  bits = Math.imul(bits ^ bits >>> 16, 0x85ebca6b);
  bits = Math.imul(bits ^ bits >>> 13, 0xc2b2ae35);
  return bits ^ bits >>> 16;
}

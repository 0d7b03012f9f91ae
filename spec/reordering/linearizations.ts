/**
 * Verdicts on a trace that was merged by wall clocks. The clocks of two nodes differ, so its lines may
 * have happened in many orders: an invariant holds if it does in each of them, is violated if it is in
 * each, and is unjudged if they disagree.
 *
 * @module
 */
import { HEADER_KINDS, recorderOf, type TraceEvent } from "../../traces/mod.ts";
import type { Invariant } from "../invariant.ts";
import type { Verdict } from "../trace_checker.ts";
import { RecentLines } from "./excerpts.ts";
import { LongTrace } from "./long_trace.ts";
import type { Line, LineSink, MovableLine, OrderJudge } from "./order_judge.ts";
import { type NearHint, WholeTrace } from "./whole_trace.ts";

/** How many lines stay in memory. */
export interface LineLimits {
  /** A trace of up to this many is kept whole, and any line can be moved to any place. */
  readonly kept?: number | undefined;
  /** Of a longer one, at least so many can be reordered. */
  readonly window?: number | undefined;
}

/** What a verdict leans on where only some orders were judged. */
export const ORDERS_NOT_TRIED =
  "orders that were not tried agree: the clocks allow too many to try them all, and one of the " +
  "others may give another verdict";

/** The lines of a trace, in an order in which they can be judged. */
export interface LineOrders<L extends Line> {
  /** The invariants to check on the released lines, in their order. */
  readonly invariants: readonly Invariant[];
  /** Takes the next line. */
  take(line: L): void;
  /** No more lines come. */
  end(): void;
  /** The verdict in this order, unless others disagree. */
  verdict(verdict: Verdict): Verdict;
}

/** The orders of a trace that begins with this event: one only, unless wall clocks merged its lines. */
export function ordersOf<L extends Line>(
  first: TraceEvent | undefined,
  asked: readonly Invariant[],
  release: LineSink<L>,
): LineOrders<L> {
  return first?.kind === "trace" && first.clock === "wall"
    ? new Linearizations(asked, first.error, release)
    : { invariants: asked, take: release, end: () => {}, verdict: (verdict) => verdict };
}

/** Adds to what may excuse a violation. */
function withUnless(verdict: Verdict, excuse: string | undefined): Verdict {
  const { found } = verdict;
  if (found === undefined || excuse === undefined) return verdict;
  const unless = found.unless === undefined ? excuse : `${excuse}; or ${found.unless}`;
  return { ...verdict, found: { ...found, unless } };
}

/** A trace whose lines may have happened in other orders. */
export class Linearizations<L extends Line> implements LineOrders<L> {
  readonly invariants: readonly Invariant[];
  readonly #asked: readonly Invariant[];
  readonly #error: number;
  readonly #release: LineSink<L>;
  readonly #groups = new Set<string>();
  readonly #kept: number;
  readonly #window: number;
  #isInHeader = true;
  #judge: OrderJudge<L>;
  /** The lines of a trace that is still short. */
  #lines: MovableLine<L>[] | undefined = [];

  /**
   * `error`: by how many microseconds the clocks of two nodes may differ; if undefined, by any.
   * `release` judges the lines once the other orders have passed them.
   */
  constructor(
    asked: readonly Invariant[],
    error: bigint | undefined,
    release: LineSink<L>,
    { kept = 100_000, window = 4096 }: LineLimits = {},
  ) {
    this.#kept = kept;
    this.#window = window;
    this.#asked = asked;
    this.#error = error === undefined ? Infinity : Number(error);
    this.#release = release;
    this.#judge = new WholeTrace(asked, this.#error, release, this.#nearHint);
    this.invariants = asked.map((invariant) => ({
      ...invariant,
      check: (view, event) => this.#judge.compare(invariant.code, invariant.check(view, event)),
    }));
  }

  take(line: L): void {
    const movable = this.#movable(line);
    this.#judge.take(movable);
    if (this.#lines === undefined || this.#lines.push(movable) <= this.#kept) return;
    this.#judge = new LongTrace(this.#asked, this.#error, this.#release, this.#window);
    for (const line of this.#lines) this.#judge.take(line);
    this.#lines = undefined;
  }

  end(): void {
    this.#judge.end();
  }

  /** The verdict in one order, unless others disagree. */
  verdict(verdict: Verdict): Verdict {
    if (verdict.lacks !== undefined) return verdict;
    const { invariant, checks, leansOn = [] } = verdict;
    const unjudged = this.#judge.doubt(verdict);
    if (unjudged === undefined) {
      const isSure = verdict.verdict === "unjudged" || this.#judge.isExhaustive;
      const hinted = withUnless(verdict, this.#judge.signOfSkew);
      return isSure ? hinted : { ...hinted, leansOn: [...leansOn, ORDERS_NOT_TRIED] };
    }
    // It was put to the test at that line, if at no other.
    return {
      invariant,
      verdict: "unjudged",
      checks: checks + 1,
      violations: 0,
      unjudged,
      inDoubt: true,
    };
  }

  readonly #nearHint: NearHint = (lines, line, code, isBroken) => {
    const all = new RecentLines();
    for (const each of lines) all.push(each, Infinity);
    const suspect = lines.find(({ of }) => of.line === line)!;
    const invariant = this.#asked.find((each) => each.code === code)!;
    return all.around(suspect, invariant).hint(isBroken, this.#error);
  };

  #movable(line: L): MovableLine<L> {
    const { event } = line;
    // Exact until the year 2255.
    const time = event.t === undefined ? undefined : Number(event.t);
    return { of: line, event, node: recorderOf(event), time, isFixed: this.#isFixed(event) };
  }

  /** After the header, a description with `by` or `t` is an event like any other. */
  #isFixed(event: TraceEvent): boolean {
    if (event.kind === "end") return true;
    if (!HEADER_KINDS.has(event.kind)) return this.#isInHeader = false;
    if (event.kind === "group" && this.#isInHeader) {
      const group = `${event.volume ?? ""} ${event.pg}`;
      this.#isInHeader = !this.#groups.has(group);
      this.#groups.add(group);
    }
    return this.#isInHeader || event.by === undefined && event.t === undefined;
  }
}

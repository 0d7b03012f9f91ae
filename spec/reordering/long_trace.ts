/**
 * A trace of any length, judged in a few orders at once. In the one that is reported the copies are as
 * early as they can be, in others the answers to clients, or half of the nodes. Memory does not
 * grow with the trace.
 *
 * @module
 */
import type { Finding, Invariant } from "../invariant.ts";
import { TraceChecker, type Verdict } from "../trace_checker.ts";
import { AllowedOrders, SKEWS } from "./allowed_orders.ts";
import { FaultRaces } from "./fault_races.ts";
import {
  disagreementAt,
  leastViolating,
  type Line,
  type LineSink,
  type MovableLine,
  type OrderJudge,
} from "./order_judge.ts";

/** The minimum and maximum size of the window of lines that can be reordered. */
const [WINDOW, WIDEST_WINDOW] = [4096, 65_536];

/** How many orders are judged besides the reported one. */
const OTHER_ORDERS = 4 + SKEWS;

/** A line that some order has still to take. */
interface OpenLine<L extends Line> extends MovableLine<L> {
  /** The orders that have taken it, a bit for each. */
  takenBy: number;
  /** What it breaks in other orders than the reported one, and the conclusion of each argument. */
  breaks: readonly { readonly code: string; readonly conclusion: string | undefined }[];
}

const isBroken = ({ breaks }: OpenLine<Line>) => breaks.length > 0;

/** One order of the trace, as far as it is decided. */
interface SlidingOrder<L extends Line> {
  /** Its bit. */
  readonly bit: number;
  /** Puts lines into this order. */
  arrange(
    lines: AllowedOrders<OpenLine<L>>,
    isTaken: (line: OpenLine<L>) => boolean,
  ): Iterable<OpenLine<L>>;
  /** Takes the next line of it. */
  take(line: OpenLine<L>): void;
}

/** Judges a trace while it is read. */
export class LongTrace<L extends Line> implements OrderJudge<L> {
  isExhaustive = true;
  /** The first reason to doubt each invariant. */
  readonly #doubts = new Map<string, string>();
  readonly #races: FaultRaces;
  readonly #error: number;
  readonly #sink: LineSink<L>;
  readonly #checkers: readonly TraceChecker[];
  readonly #orders: readonly SlidingOrder<L>[];
  /** In the order of the file; the latest time of them. */
  #open: OpenLine<L>[] = [];
  #latest = -Infinity;
  /** Lines in the reported order, which other orders have still to take. */
  #passed: OpenLine<L>[] = [];
  /** The latest time of the lines that were released; undefined before the first. */
  #judgedUpTo: number | undefined;
  /** The earliest time of a line that came too late to be tried before those. */
  #missedFrom = Infinity;
  /** The first two nodes, and the time of the last line that has one. */
  readonly #nodes = new Set<string>();
  #now: number | undefined;
  /** The line being judged; undefined while there is one order only. */
  #judged: OpenLine<L> | undefined;

  /** Asks these invariants. `error`: by how many microseconds the clocks of two nodes may differ. */
  constructor(asked: readonly Invariant[], error: number, release: LineSink<L>) {
    this.#error = error;
    this.#races = new FaultRaces(error);
    this.#sink = release;
    const noting = asked.map((invariant) => this.#noting(invariant));
    this.#checkers = Array.from({ length: OTHER_ORDERS }, () => new TraceChecker(noting));
    this.#orders = [
      {
        bit: 1,
        arrange: (lines, isTaken) => lines.copiesFirst(isTaken),
        take: (line) => void this.#passed.push(line),
      },
      ...this.#checkers.map((checker, which): SlidingOrder<L> => ({
        bit: 2 << which,
        arrange: (lines, isTaken) => {
          if (which === 0) {
            return lines.earliest(({ event }) => event.kind === "commit-acked", isTaken);
          }
          if (which === 1) {
            return lines.earliest(({ event }) => "seg" in event && event.kind !== "ack", isTaken);
          }
          if (which === 2) return lines.asWritten(isTaken);
          if (which < OTHER_ORDERS - 1) return lines.skewed(which - 3, isTaken);
          return lines.canBeChosen && this.#open.some(isBroken)
            ? lines.chosen(leastViolating<OpenLine<L>>(checker, isBroken), isTaken)
            : lines.earliest(({ event }) => event.kind !== "commit-acked", isTaken);
        },
        take: (line) => {
          this.#judged = line;
          checker.take(line.event, line.of.line);
          this.#judged = undefined;
        },
      })),
    ];
  }

  /** Takes the next line, and releases those that the other orders have passed. */
  take(line: MovableLine<L>): void {
    const { isFixed, time } = line;
    if (!isFixed) this.#noteArrival(line);
    // Twice the error: a later line of the file may be earlier by as much as clocks differ.
    if (isFixed || time !== undefined && time - 2 * this.#error > this.#latest) this.#settle();
    this.#open.push({ ...line, takenBy: 0, breaks: [] });
    this.#latest = Math.max(this.#latest, time ?? Infinity);
    if (isFixed) this.#settle();
    else if (this.#open.length % WINDOW === 0) this.#slide();
  }

  /** A line without a time is taken to stand near its place, if any line has a time. */
  #noteArrival({ node, time }: MovableLine<L>): void {
    if (this.#nodes.size < 2) this.#nodes.add(node);
    this.#now = time ?? this.#now;
    if (this.#judgedUpTo === undefined || this.#nodes.size < 2) return;
    const from = (this.#now ?? -Infinity) - this.#error;
    if (from > this.#judgedUpTo || time === undefined && from > -Infinity) return;
    this.#missedFrom = Math.min(this.#missedFrom, from);
    this.isExhaustive = false;
  }

  /** A violation stands unless a line that may have happened before it came too late to be tried there. */
  doubt({ invariant, found }: Verdict): string | undefined {
    const remedy =
      "give lines a time, sort them by it, and say with `error=` in the first line how little clocks differ";
    if (found === undefined) {
      const doubt = this.#doubts.get(invariant.code);
      return doubt && doubt + (this.#missedFrom === Infinity ? "" : `; ${remedy}`);
    }
    if (Number(found.event.t ?? Number.MAX_VALUE) < this.#missedFrom) return undefined;
    return `line ${found.line} breaks it, but lines too far from it to be tried there may have happened before it; ${remedy}`;
  }

  /** No more lines come: releases the last ones. */
  end(): void {
    this.#settle();
  }

  /**
   * A violation counts if the line has the same one in every order, and no fault may excuse it. A line
   * that is too early in one order and too late in another may be right between them.
   */
  compare(code: string, finding: Finding): Finding {
    if (this.#judged === undefined) return finding;
    const { breaks, of: { line } } = this.#judged;
    const count =
      breaks.filter((one) =>
        one.code === code && (typeof finding === "number" || one.conclusion === finding.so.at(-1))
      ).length;
    const fault = count === OTHER_ORDERS ? this.#races.excusing(this.#judged) : undefined;
    const isAgreed = count === (typeof finding === "number" ? 0 : OTHER_ORDERS);
    if (isAgreed && fault === undefined) return finding;
    const doubt = isAgreed
      ? `line ${line} breaks it in the orders that were tried, but the clocks leave open when the fault on line ${fault} happened`
      : disagreementAt(line);
    if (!this.#doubts.has(code)) this.#doubts.set(code, doubt);
    return 0;
  }

  /** The same invariant, which notes what it finds in another order. */
  #noting(invariant: Invariant): Invariant {
    return {
      ...invariant,
      check: (view, event) => {
        const finding = invariant.check(view, event);
        const line = this.#judged;
        if (line !== undefined && typeof finding !== "number") {
          line.breaks = [...line.breaks, { code: invariant.code, conclusion: finding.so.at(-1) }];
        }
        return finding;
      },
    };
  }

  /** All open lines happened before what comes next. */
  #settle(): void {
    const lines = this.#open;
    const isCertain = this.#passed.length === 0 &&
      (lines.length < 2 || lines.every(({ node }) => node === lines[0]!.node));
    if (!isCertain) return this.#arrange(() => true);
    for (const line of lines) {
      // Orders that differed before may have led to different views.
      this.#judged = this.isExhaustive ? undefined : line;
      for (const checker of this.#checkers) {
        if (this.isExhaustive) checker.follow(line.event);
        else checker.take(line.event, line.of.line);
      }
      this.#release(line);
    }
    lines.length = 0;
    this.#latest = -Infinity;
  }

  #release({ of, time = -Infinity, isFixed }: OpenLine<L>): void {
    if (!isFixed) this.#judgedUpTo = Math.max(this.#judgedUpTo ?? time, time);
    this.#sink(of);
  }

  /** Releases the older half, once it precedes all future lines or a wider window is of no use. */
  #slide(): void {
    const older = this.#open.slice(0, this.#open.length / 2);
    const past = (this.#now ?? -Infinity) - 2 * this.#error;
    const isRecent = past > -Infinity && older.some(({ time = -Infinity }) => time >= past);
    if (isRecent && this.#open.length < WIDEST_WINDOW) return;
    const last = older.at(-1)!.of.line;
    this.#arrange(({ of }) => of.line <= last);
  }

  /** Has each order take its next lines, up to the last one that is due. */
  #arrange(isDue: (line: OpenLine<L>) => boolean): void {
    this.#races.note(this.#open);
    const lines = new AllowedOrders(this.#open, this.#error);
    for (const { bit, arrange, take } of this.#orders) {
      const isTaken = ({ takenBy }: OpenLine<L>) => (takenBy & bit) !== 0;
      let due = this.#open.filter((line) => isDue(line) && !isTaken(line)).length;
      if (due === 0) continue;
      for (const line of arrange(lines, isTaken)) {
        take(line);
        line.takenBy |= bit;
        if (isDue(line) && --due === 0) break;
      }
    }
    this.isExhaustive = false;
    this.#close();
  }

  /** Releases the lines that every order has taken, in the reported order. */
  #close(): void {
    const all = (2 << OTHER_ORDERS) - 1;
    const isOpen = ({ takenBy }: OpenLine<L>) => takenBy !== all;
    const first = this.#passed.findIndex(isOpen);
    for (const line of this.#passed.splice(0, first < 0 ? this.#passed.length : first)) {
      this.#judged = line;
      this.#release(line);
    }
    this.#open = this.#open.filter(isOpen);
    this.#latest = this.#open.reduce(
      (most, { time = Infinity }) => Math.max(most, time),
      -Infinity,
    );
  }
}

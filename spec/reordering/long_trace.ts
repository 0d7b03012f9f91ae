/**
 * A trace of any length, judged in a few orders at once. In the one that is reported the copies are as
 * early as they can be, in others the answers to clients, or half of the nodes. A line that all
 * of them accuse is tried in more orders of the lines around it. Memory does not grow with the trace.
 *
 * @module
 */
import type { Finding, Invariant, Violation } from "../invariant.ts";
import { TraceChecker, type Verdict } from "../trace_checker.ts";
import { AllowedOrders, isOfCopy, SKEWS } from "./allowed_orders.ts";
import { AROUND, type Excerpt, NOT_SHOWN, RecentLines } from "./excerpts.ts";
import { FaultRaces, isLoss } from "./fault_races.ts";
import { LateLines, REMEDY } from "./late_lines.ts";
import {
  conclusionOf,
  disagreementAt,
  leastViolating,
  type Line,
  type LineSink,
  type MovableLine,
  OF_ANSWERS,
  type OrderJudge,
} from "./order_judge.ts";
import { PROMISES } from "./rival_commits.ts";
import { MOST_SUSPECTS } from "./whole_trace.ts";

/** The window of lines that can be reordered grows to so many times its least size. */
const MOST_WIDENING = 16;

/** How many orders are judged besides the reported one. */
const OTHER_ORDERS = 4 + SKEWS;

const LOST_IN_ALL =
  `each of the ${1 + OTHER_ORDERS} orders in which the trace was judged has such a ` +
  "fault, at this line or one beside it";

/** Which of those is nearest to the order of the file. */
const AS_WRITTEN = 2;

/** Among so few lines, an order that repeats another one gives way to one that was not tried. */
const FEW_LINES = 32;

/** A line that some order has still to take. */
interface OpenLine<L extends Line> extends MovableLine<L> {
  /** The orders that have taken it, a bit for each. */
  takenBy: number;
  /** What it breaks in other orders than the reported one, and the conclusion of each argument. */
  breaks: readonly { readonly order: number; readonly code: string; readonly conclusion: string }[];
}

/** A line that leaves an invariant in doubt. */
interface Doubt {
  readonly why: string;
  readonly excerpt: Excerpt;
  /** Does the line break it in the order of the file? */
  readonly isBroken: boolean;
  /** Does it in every order that was tried, so that only the place of a fault may excuse it? */
  readonly isAgreed: boolean;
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

/** Removes and returns this order if it is among the untried ones, else another while any is left. */
function takeUntried<L>(untried: L[][], order: Iterable<L>): Iterable<L> {
  const isSame = (other: L[]) => Array.isArray(order) && other.every((it, at) => it === order[at]);
  return untried.splice(Math.max(0, untried.findIndex(isSame)), 1)[0] ?? order;
}

/** Judges a trace while it is read. */
export class LongTrace<L extends Line> implements OrderJudge<L> {
  isExhaustive = true;
  readonly #asked: ReadonlyMap<string, Invariant>;
  /** For each invariant the first line that breaks it in every order, or else as written, or else at all. */
  readonly #doubts = new Map<string, Doubt>();
  /** The first violation of each invariant, and how many an excerpt has excused. */
  readonly #violated = new Map<string, Excerpt>();
  readonly #excused = new Map<string, number>();
  /** For each invariant about promises, when each other order last saw a segment lose one. */
  readonly #lostAt = new Map<string, number[]>();
  /** The other orders that have found each wrong answer, a bit for each; by code and conclusion. */
  readonly #wrongAnswers = new Map<string, number>();
  readonly #recent = new RecentLines();
  /** Lines that wait, so that an excerpt can show what follows its suspect. */
  readonly #ahead: MovableLine<L>[] = [];
  readonly #races: FaultRaces;
  readonly #late: LateLines;
  readonly #error: number;
  readonly #window: number;
  readonly #sink: LineSink<L>;
  readonly #checkers: readonly TraceChecker[];
  readonly #orders: readonly SlidingOrder<L>[];
  /** In the order of the file; the latest time of them. */
  #open: OpenLine<L>[] = [];
  #latest = -Infinity;
  /** Lines in the reported order, which other orders have still to take. */
  #passed: OpenLine<L>[] = [];
  /** The time of the last line that has one. */
  #now = -Infinity;
  /** The line being judged; undefined while there is one order only. */
  #judged: OpenLine<L> | undefined;

  /**
   * Asks these invariants. `error`: by how many microseconds the clocks of two nodes may differ.
   * `window`: how many lines can be reordered at least.
   */
  constructor(asked: readonly Invariant[], error: number, release: LineSink<L>, window: number) {
    this.#asked = new Map(asked.map((invariant) => [invariant.code, invariant]));
    this.#error = error;
    this.#window = window;
    this.#races = new FaultRaces(error);
    this.#late = new LateLines(error);
    this.#sink = release;
    this.#checkers = Array.from(
      { length: OTHER_ORDERS },
      (_, order) => new TraceChecker(asked.map((invariant) => this.#noting(invariant, order))),
    );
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
            return lines.hasRivalCauses
              ? lines.causesFirst(isTaken)
              : lines.earliest(isOfCopy, isTaken);
          }
          if (which === AS_WRITTEN) return lines.asWritten(isTaken);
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
    this.#recent.push(line, this.#ahead.push(line) + this.#open.length + this.#passed.length);
    if (this.#ahead.length > AROUND) this.#admit(this.#ahead.shift()!);
  }

  #admit(line: MovableLine<L>): void {
    const { isFixed, time } = line;
    if (!isFixed) this.#now = time ?? this.#now;
    // Twice the error: a later line of the file may be earlier by as much as clocks differ.
    if (isFixed || time !== undefined && time - 2 * this.#error > this.#latest) this.#settle();
    this.#late.arrive(line);
    if (this.#late.isAnyMissed) this.isExhaustive = false;
    this.#open.push({ ...line, takenBy: 0, breaks: [] });
    this.#latest = Math.max(this.#latest, time ?? Infinity);
    if (isFixed) this.#settle();
    else if (this.#open.length % this.#window === 0) this.#slide();
  }

  /** A verdict stands unless a line came too late to be tried where it may have happened. */
  doubt({ invariant: { code }, found }: Verdict): string | undefined {
    const late = this.#late.doubt(found);
    if (found !== undefined && late === undefined) {
      return this.#checkers.map(({ doubts }) => doubts.get(code)).find(Boolean);
    }
    const own = this.#doubts.get(code);
    const hint = found && this.#violated.get(code)?.hint(true, this.#error) || "";
    const doubt = own === undefined || hint !== ""
      ? late && late + hint
      : own.why + own.excerpt.hint(own.isBroken, this.#error);
    return doubt && doubt + (this.#late.isAnyMissed ? `; ${REMEDY}` : "");
  }

  /** No more lines come: releases the last ones. */
  end(): void {
    for (const line of this.#ahead.splice(0)) this.#admit(line);
    this.#settle();
  }

  /**
   * A violation counts if the line has the same one in every order. A line that is too early in one order and too late in another may be right between them.
   */
  compare(code: string, finding: Finding): Finding {
    if (this.#judged === undefined) return finding;
    const { breaks, of: { line } } = this.#judged;
    if (typeof finding === "number" && breaks.length === 0) return finding;
    const conclusion = typeof finding === "number" ? undefined : conclusionOf(finding);
    const same = breaks.filter((one) =>
      one.code === code && (conclusion === undefined || one.conclusion === conclusion)
    );
    // A line about several volumes may break an invariant more than once in one order.
    const count = new Set(same.map(({ order }) => order)).size;
    if (count !== (typeof finding === "number" ? 0 : OTHER_ORDERS)) {
      const isInAll = this.#wrongAnswers.get(`${code} ${conclusion}`) === 2 ** OTHER_ORDERS - 1;
      if (typeof finding !== "number" && (isInAll || this.#isLostInAll(code, this.#judged))) {
        return { ...finding, given: [...finding.given, LOST_IN_ALL] };
      }
      return this.#leaveInDoubt(code, disagreementAt(line), this.#judged);
    }
    return typeof finding === "number" ? finding : this.#confirm(code, finding, this.#judged);
  }

  /** Does each order lose a commit at this line, or at one that may have happened before it? */
  #isLostInAll(code: string, line: OpenLine<L>): boolean {
    const isNear = (time: number) => Math.abs(time - line.time!) <= this.#error;
    return isLoss(line) && this.#lostAt.get(code)?.filter(isNear).length === OTHER_ORDERS &&
      this.#races.excusing(line) === undefined;
  }

  /**
   * The violation with the orders that were tried, unless an order of the lines around excuses it.
   * Where the place of a fault might, too, these lines must show the violation on their own.
   */
  #confirm(code: string, violation: Violation, line: OpenLine<L>): Finding {
    if (this.#violated.has(code)) return violation;
    const fault = this.#races.excusing(line);
    // Lines beside faults are counted apart: they must not use up the search for a plain violation.
    const key = fault === undefined ? code : `${code} beside a fault`;
    const excused = this.#excused.get(key) ?? 0;
    if (excused === MOST_SUSPECTS) return 0;
    const excerpt = this.#recent.around(line, this.#asked.get(code)!);
    const more = excerpt.confirm(violation, this.#error);
    if (more === undefined || more === NOT_SHOWN && fault !== undefined) {
      this.#excused.set(key, excused + 1);
      const { of } = line;
      const why = more === undefined
        ? disagreementAt(of.line)
        : `line ${of.line} breaks it in the orders that were tried, but the clocks leave open when the fault on line ${fault} happened`;
      return this.#leaveInDoubt(code, why, line, more !== undefined);
    }
    this.#violated.set(code, excerpt);
    const tried = `the line is wrong in the ${
      1 + OTHER_ORDERS
    } orders in which the trace was judged`;
    return { ...violation, given: [...violation.given, `${tried}; ${more}`] };
  }

  #leaveInDoubt(code: string, why: string, line: OpenLine<L>, isAgreed = false): Finding {
    const isBroken = line.breaks.some((one) => one.code === code && one.order === AS_WRITTEN);
    const known = this.#doubts.get(code);
    if (known === undefined || isBroken && !known.isBroken || isAgreed && !known.isAgreed) {
      const excerpt = this.#recent.around(line, this.#asked.get(code)!);
      this.#doubts.set(code, { why, excerpt, isBroken, isAgreed });
    }
    return 0;
  }

  /** The same invariant, which notes what it finds in another order. */
  #noting(invariant: Invariant, order: number): Invariant {
    return {
      ...invariant,
      check: (view, event) => {
        const finding = invariant.check(view, event);
        const line = this.#judged;
        if (line !== undefined && typeof finding !== "number") {
          const found = { order, code: invariant.code, conclusion: conclusionOf(finding) };
          line.breaks = [...line.breaks, found];
          if (OF_ANSWERS.includes(found.code)) this.#noteWrongAnswer(found);
          if (found.code in PROMISES && isLoss(line)) {
            if (!this.#lostAt.has(found.code)) this.#lostAt.set(found.code, []);
            this.#lostAt.get(found.code)![order] = line.time ?? NaN;
          }
        }
        return finding;
      },
    };
  }

  #noteWrongAnswer({ code, conclusion, order }: OpenLine<L>["breaks"][number]): void {
    const [answers, key] = [this.#wrongAnswers, `${code} ${conclusion}`];
    answers.set(key, (answers.get(key) ?? 0) | 1 << order);
    if (answers.size > this.#window) answers.delete(answers.keys().next().value!);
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
      this.#late.pass(line);
      this.#sink(line.of);
    }
    lines.length = 0;
    this.#latest = -Infinity;
  }

  /** Releases the older half, once it precedes all future lines or a wider window is of no use. */
  #slide(): void {
    const older = this.#open.slice(0, this.#open.length / 2);
    const past = this.#now - 2 * this.#error;
    const isRecent = past > -Infinity && older.some(({ time = -Infinity }) => time >= past);
    if (isRecent && this.#open.length < MOST_WIDENING * this.#window) return;
    const last = older.at(-1)!.of.line;
    this.#arrange(({ of }) => of.line <= last);
  }

  /** Has each order take its next lines, up to the last one that is due. */
  #arrange(isDue: (line: OpenLine<L>) => boolean): void {
    this.#races.note(this.#open);
    const lines = new AllowedOrders(this.#open, this.#error);
    const isFew = this.#open.length <= FEW_LINES &&
      this.#open.every((line) => line.takenBy === 0 && isDue(line));
    const untried = isFew && lines.all(OTHER_ORDERS) || [];
    for (const { bit, arrange, take } of this.#orders) {
      const isTaken = ({ takenBy }: OpenLine<L>) => (takenBy & bit) !== 0;
      let due = this.#open.filter((line) => isDue(line) && !isTaken(line)).length;
      if (due === 0) continue;
      for (const line of takeUntried(untried, arrange(lines, isTaken))) {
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
      this.#sink(line.of);
    }
    for (const line of this.#open) if (!isOpen(line)) this.#late.pass(line);
    this.#open = this.#open.filter(isOpen);
    this.#latest = this.#open.reduce(
      (most, { time = Infinity }) => Math.max(most, time),
      -Infinity,
    );
  }
}

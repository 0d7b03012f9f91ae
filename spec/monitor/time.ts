/**
 * Time as a partial order, and values that change over it.
 *
 * One line precedes another if the same node recorded it earlier, or if their timestamps differ by
 * more than the clock error. A trace with one clock is the case of one node.
 *
 * @module
 */
import { countWhile } from "./collections.ts";
import { type Known, type Truth, Unknown } from "./truth.ts";

/**
 * When a line was recorded.
 *
 * @internal
 */
export class Moment {
  constructor(
    /** The line number, counted from 1. */
    readonly line: number,
    /** A number for the node whose clock `t` was read from; 0 in a trace with one clock. */
    readonly node: number,
    /** The timestamp in microseconds; equal to `index` in a trace with one clock. */
    readonly t: number,
    /** The line's index in processing order, which is one total order consistent with the trace. */
    readonly index: number,
    /** The highest `t` of this line and of all lines processed before it. */
    readonly reached: number,
  ) {}

  /** The line, for a sentence. */
  toString(): string {
    return `line ${this.line}`;
  }
}

/** The moment of a line in a trace with one clock. */
export function orderedMoment(index: number, line: number): Moment {
  return new Moment(line, 0, index, index, index);
}

/** Stands for a moment of which facts only ask whether it has passed. */
export const LONG_AGO: Moment = orderedMoment(-2, 0);

/** The order of the lines, and the line that is being processed. */
export class Clock {
  /** The largest difference between the clocks of two nodes, in microseconds. */
  error = 0;
  /** The moment of the line that is being applied or checked. */
  now: Moment = orderedMoment(0, 0);
  /** Whether facts include the effect of the current line. */
  includesNow = false;
  /** The earliest time that a pending check can still query. */
  horizon = -Infinity;

  /** Does `a` precede `b` in every run that fits the trace? */
  isBefore(a: Moment, b: Moment): boolean {
    return a.node === b.node ? a.index < b.index : a.t + this.error < b.t;
  }

  /** Was `a` processed before `b`? */
  isProcessedBefore(a: Moment, b: Moment): boolean {
    return a.index < b.index;
  }

  /** Does `a` precede `b`, and every line that was processed before `a` too? */
  isLongBefore(a: Moment, b: Moment): boolean {
    return a.reached + this.error < b.t;
  }

  /** Can a pending check still ask about the time before a moment? */
  isRecent(at: Moment): boolean {
    return at.reached + this.error >= this.horizon;
  }

  /** Unknown if the clocks allow two lines in both orders; otherwise false. */
  areConcurrent(a: Moment, b: Moment): Truth {
    return a.node !== b.node && this.before(a, b) instanceof Unknown && this.unordered(a, b);
  }

  /** Does `a` precede `b`? Unknown if the clocks allow both orders. */
  before(a: Moment, b: Moment): Truth {
    if (this.isBefore(a, b)) return true;
    return a === b || a.node === b.node || this.isBefore(b, a) ? false : this.unordered(a, b);
  }

  /** Has a line taken effect, in every run that fits the trace? */
  isPast(at: Moment): boolean {
    return at === this.now ? this.includesNow : this.isBefore(at, this.now);
  }

  /** Is a line still to take effect, in every run that fits the trace? */
  isFuture(at: Moment): boolean {
    return at === this.now ? !this.includesNow : this.isBefore(this.now, at);
  }

  /** Has a line taken effect? */
  hasHappened(at: Moment): Truth {
    return this.isPast(at) || !this.isFuture(at) && this.unordered(at, this.now);
  }

  /** An unknown value for a question that depends on the order of two concurrent lines. */
  unordered<T = never>(a: Moment, b: Moment, candidates?: readonly T[]): Unknown<T> {
    const reason = `lines ${a.line} and ${b.line} are closer in time than the clock error: ` +
      "use one clock, or a smaller `error`";
    return new Unknown(reason, candidates);
  }
}

interface Change<T> {
  at: Moment;
  value: T;
}

const NO_CHANGES: never[] = [];

/**
 * A value that changes over time. Only the changes that a pending check can still query are kept.
 */
export class Timeline<T> {
  readonly #clock: Clock;
  /** The value before the first change that is kept. */
  #initial: T;
  #changes: Change<T>[] = NO_CHANGES;
  #last: Change<T> | undefined;
  #hasSeveralNodes = false;
  #trimAt = 2;

  constructor(clock: Clock, initial: T) {
    this.#clock = clock;
    this.#initial = initial;
  }

  /** Changes the value, as of the current line. */
  set(value: T): void {
    const { now: at, horizon } = this.#clock;
    const last = this.#last;
    if (last === undefined) {
      this.#last = { at, value };
      this.#changes = [this.#last];
      return;
    }
    if (this.#changes.length === 1 && last.at.reached < horizon) {
      // With one clock this branch is always taken, and reusing the change saves an allocation.
      this.#initial = last.value;
      last.at = at;
    }
    if (last.at === at) {
      last.value = value;
      return;
    }
    if (this.#changes.length >= this.#trimAt) this.#trim();
    if (last.at.node !== at.node) this.#hasSeveralNodes = true;
    this.#last = { at, value };
    this.#changes.push(this.#last);
  }

  /** The value before the current line; unknown, with candidates, if it depends on the clocks. */
  get(): Known<T> {
    const clock = this.#clock;
    if (!this.#hasSeveralNodes && (this.#last?.at.node ?? clock.now.node) === clock.now.node) {
      return clock.includesNow ? this.latest : this.preceding;
    }
    const candidates: T[] = [];
    let past: Moment | undefined;
    let concurrent: readonly [Moment, Moment] | undefined;
    for (let i = this.#changes.length - 1; i >= 0; i--) {
      const { at, value } = this.#changes[i]!;
      if (past !== undefined && (!this.#hasSeveralNodes || at.reached + clock.error < past.t)) {
        break;
      }
      if (clock.isFuture(at) || past !== undefined && clock.isBefore(at, past)) continue;
      if (past === undefined && clock.isPast(at)) past = at;
      else concurrent ??= [at, past ?? clock.now];
      if (candidates.length === 0 || candidates.at(-1) !== value) candidates.push(value);
    }
    if (past === undefined && !candidates.includes(this.#initial)) candidates.push(this.#initial);
    return candidates.length === 1 ? candidates[0]! : clock.unordered(...concurrent!, candidates);
  }

  /** The lowest possible value before the current line. Only for values that never decrease. */
  get least(): T {
    const clock = this.#clock;
    const changes = this.#changes;
    const isLastPast = this.#last === undefined || clock.isPast(this.#last.at);
    if (isLastPast && !this.#hasSeveralNodes) return this.#after(changes.length);
    const isOwn = !this.#hasSeveralNodes && this.#last!.at.node === clock.now.node;
    if (isOwn) return clock.includesNow ? this.latest : this.preceding;
    let count = this.#countReached(clock.now.t - clock.error);
    while (count < changes.length && clock.isPast(changes[count]!.at)) count++;
    return this.#after(count);
  }

  /** The highest possible value before the current line. Only for values that never decrease. */
  get most(): T {
    let count = this.#changes.length;
    while (count > 0 && this.#clock.isFuture(this.#changes[count - 1]!.at)) count--;
    return this.#after(count);
  }

  /** Like {@link most}, but after the current line. */
  get mostAfter(): T {
    const { now } = this.#clock;
    let count = this.#changes.length;
    while (count > 0 && this.#clock.isBefore(now, this.#changes[count - 1]!.at)) count--;
    return this.#after(count);
  }

  /** The value in processing order, including the current line. Updates start from this value. */
  get latest(): T {
    return this.#upTo(this.#clock.now.index);
  }

  /** The value in processing order, excluding the current line. */
  get preceding(): T {
    return this.#upTo(this.#clock.now.index - 1);
  }

  #upTo(index: number): T {
    if (this.#last !== undefined && this.#last.at.index <= index) return this.#last.value;
    return this.#after(this.#changes.length === 1 ? 0 : this.#countUpTo(index));
  }

  #countUpTo(index: number): number {
    return countWhile(this.#changes, ({ at }) => at.index <= index);
  }

  #countReached(time: number): number {
    return countWhile(this.#changes, ({ at }) => at.reached < time);
  }

  #after(count: number): T {
    return count === 0 ? this.#initial : this.#changes[count - 1]!.value;
  }

  /** Drops the changes that were certainly overwritten before the horizon. */
  #trim(): void {
    const clock = this.#clock;
    const changes = this.#changes;
    const last = changes[this.#countReached(clock.horizon) - 1];
    if (last !== undefined) {
      this.#changes = changes.slice(changes.findIndex(({ at }) => !clock.isBefore(at, last.at)));
      this.#hasSeveralNodes &&= this.#changes.some(({ at }) => at.node !== last.at.node);
    }
    this.#trimAt = 2 * this.#changes.length + 4;
  }
}

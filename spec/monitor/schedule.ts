/**
 * Orders the lines of several wall clocks consistently with the trace, and delays each check until
 * every line that may have preceded the checked line is processed.
 *
 * @module
 */
import { errorAt, HEADER_KINDS, type Located, recorderOf } from "../../traces/mod.ts";
import { type Clock, Moment } from "./time.ts";
import { TREE_KINDS } from "./volumes.ts";

/** A trace of up to this many lines may be in any order. */
const SHORT_TRACE = 16_384;

/** In a long trace, a line may appear up to this many lines later than its timestamp implies. */
const SORTED_WITHIN = 512;

/** The processing stages that the schedule calls. */
export interface Stages<T> {
  /** Does the line need a record, a branch or a volume that no processed line has made? */
  lacksCause(line: Located): boolean;
  /** Applies a line to the facts. */
  process(line: Located, at: Moment): T;
  /** Checks the invariants on a processed line. */
  check(line: Located, processed: T, hasWholePast: boolean): void;
}

/** A line and its time. Not an object literal, which V8 would allocate in the old heap. */
class Timed {
  constructor(readonly located: Located, readonly node: number, readonly t: number) {}
}

interface Unchecked<T> {
  readonly located: Located;
  readonly at: Moment;
  readonly processed: T;
}

/** Buffers the lines of a trace with wall clocks until they can be processed and checked. */
export class Schedule<T> {
  /** The lines that are held back because an earlier line may still arrive, sorted by time. */
  readonly #buffered: Timed[] = [];
  /**
   * One queue for each blocked node: a line that waits for its cause, then the node's later lines.
   */
  readonly #waiting: Timed[][] = [];
  readonly #unchecked: Unchecked<T>[] = [];
  /** The number of lines at the front of `#unchecked` that have already been checked. */
  #checked = 0;
  /** The last line of each node: a clock that steps back does not reorder the lines of its node. */
  readonly #lastOf = new Map<string, Timed>();
  #epoch: bigint | undefined;
  #released = -Infinity;
  #reached = -Infinity;
  #index = 0;
  #nodes = 0;
  #hasWholePast = (_: Located) => true;

  constructor(
    private readonly file: string,
    private readonly clock: Clock,
    private readonly stages: Stages<T>,
  ) {}

  /**
   * Takes the next line of the file.
   *
   * @throws {TraceError} If the line's time precedes lines that were already processed.
   */
  take(located: Located): void {
    const { event } = located;
    const node = event.t === undefined ? "" : recorderOf(event);
    const untimed = HEADER_KINDS.has(event.kind) ? -Infinity : Infinity;
    this.#epoch ??= event.t;
    const own = event.t === undefined ? untimed : Number(event.t - this.#epoch!);
    const last = this.#lastOf.get(node);
    const t = Math.max(own, last?.t ?? own);
    if (t < this.#released) {
      const hint =
        `this line is more than ${SORTED_WITHIN} lines out of order: sort the file by \`t\``;
      throw errorAt({ ...located, file: this.file }, "t", "a later time", hint);
    }
    const lines = this.#buffered;
    let i = lines.length;
    for (; i > 0 && lines[i - 1]!.t > t; i--) lines[i] = lines[i - 1]!;
    if (last === undefined) this.#nodes++;
    const line = new Timed(located, last?.node ?? this.#nodes, t);
    lines[i] = line;
    this.#lastOf.set(node, line);
    const limit = this.#index === 0 ? SHORT_TRACE : 2 * SORTED_WITHIN;
    if (lines.length >= limit) this.#release(SORTED_WITHIN);
  }

  /**
   * Processes and checks the remaining lines.
   *
   * @param hasWholePast Was every line that may precede this one read? If not, a line whose cause
   * is missing is left out with the later lines of its node, because the cause may be unread.
   */
  finish(hasWholePast = this.#hasWholePast): void {
    this.#hasWholePast = hasWholePast;
    this.#release(0);
    this.#advanceTo(Infinity);
    while (this.#checked < this.#unchecked.length) this.#checkNext();
  }

  /** Releases the earliest buffered lines, keeping the last `kept`. */
  #release(kept: number): void {
    for (const line of this.#buffered.splice(0, this.#buffered.length - kept)) {
      this.#released = line.t;
      this.#advanceTo(line.t);
      const queue = this.#waiting.find((lines) => lines[0]!.node === line.node);
      if (queue !== undefined) queue.push(line);
      else if (Number.isFinite(line.t) && this.stages.lacksCause(line.located)) {
        this.#waiting.push([line]);
      } else {
        this.#process(line);
        if (TREE_KINDS.has(line.located.event.kind)) this.#resume();
      }
    }
    const oldest = this.#released - this.clock.error;
    for (const [node, { t }] of this.#lastOf) if (t < oldest) this.#lastOf.delete(node);
  }

  /**
   * Processes the waiting lines whose cause can no longer arrive at time `t` or later, and runs the
   * checks that are due.
   */
  #advanceTo(t: number): void {
    const { error } = this.clock;
    let unprocessed = t;
    while (this.#waiting.length > 0) {
      const due = this.#waiting.filter((lines) => this.#hasWholePast(lines[0]!.located));
      if (due.length === 0) break;
      const first = due.reduce((a, b) => b[0]!.t < a[0]!.t ? b : a);
      if (first[0]!.t + error >= t) {
        unprocessed = first[0]!.t;
        break;
      }
      // A waiting `write` may itself be the cause that the first line waits for.
      const write = due.find((lines) => lines[0]!.located.event.kind === "write");
      this.#processNextOf(write ?? first);
      this.#resume();
    }
    while ((this.#unchecked[this.#checked]?.at.t ?? Infinity) + error < unprocessed) {
      this.#checkNext();
    }
  }

  /** Processes the waiting lines whose causes have come. */
  #resume(): void {
    const isReady = (lines: Timed[]) => !this.stages.lacksCause(lines[0]!.located);
    let ready = this.#waiting.find(isReady);
    while (ready !== undefined) {
      this.#processNextOf(ready);
      ready = this.#waiting.find(isReady);
    }
  }

  #processNextOf(lines: Timed[]): void {
    this.#process(lines.shift()!);
    if (lines.length === 0) this.#waiting.splice(this.#waiting.indexOf(lines), 1);
  }

  #process({ located, node, t }: Timed): void {
    this.#reached = Math.max(this.#reached, t);
    this.#index++;
    const at = new Moment(located.line, node, t, this.#index, this.#reached);
    this.#unchecked.push({ located, at, processed: this.stages.process(located, at) });
  }

  #checkNext(): void {
    const { located, at, processed } = this.#unchecked[this.#checked]!;
    this.#checked++;
    if (2 * this.#checked > this.#unchecked.length) {
      this.#unchecked.splice(0, this.#checked);
      this.#checked = 0;
    }
    // A line that waited for its cause is at most one clock error behind `reached`.
    this.clock.horizon = at.reached - 2 * this.clock.error;
    this.stages.check(located, processed, this.#hasWholePast(located));
  }
}

/**
 * The values of a run. Each value is unique, and may be padded. Its size follows from its number, so
 * that a padding can be checked without a record of what was sent.
 *
 * @module
 */
import { Random } from "../../../../model/checker/mod.ts";
import type { HistoryEvent, Scalar, Step } from "../../../../spec/history/mod.ts";
import type { FeedWrite, ListOperation } from "../../api/adapter.ts";
import type { CheckedReply } from "../../protocol/channel.ts";
import type { WorkloadSettings } from "../../schedule/plan.ts";

/** The number of different paddings. It is prime, so that a misplaced padding seldom fits. */
const PADDINGS = 65_521;

/** The mixed sizes of values, as fractions of the largest. Few writes then fit their pages. */
const SIZES = [0, 1 / 190, 1 / 30, 1 / 4, 5 / 9, 1];

/** A size is an index into the sizes, from the smallest up. The upper half spans pages. */
export const SIZE_COUNT = SIZES.length;

/** The least size of a padded value. Unit: bytes. */
const MIN_SIZE = 16;

/** Makes the writes of one run, and turns the store's answers back into plain values. */
export class Values {
  /** The size of the largest value, if values are padded. */
  readonly #valueSize: number | undefined;
  readonly #hasMixedSizes: boolean;
  #last = 0;
  #hasReadNumber = false;

  constructor({ maxValueSize, valueSize }: WorkloadSettings) {
    this.#hasMixedSizes = valueSize === undefined;
    this.#valueSize = valueSize ?? maxValueSize;
  }

  /** False if values have no padding, or if the store has returned one without it. */
  get isPadded(): boolean {
    return this.#valueSize !== undefined && !this.#hasReadNumber;
  }

  /** Returns an append of a new value, or an overwrite if the list that it replaces is given. */
  write(key: number, size: number, replaced?: readonly Scalar[]): ListOperation {
    const hasSizes = this.#hasMixedSizes && this.#valueSize !== undefined;
    this.#last++;
    while (hasSizes && this.#last % SIZE_COUNT !== size) this.#last++;
    const value = this.#last;
    if (replaced !== undefined) {
      const list = [...replaced, value].map((one) => this.#padded(one) ?? one);
      return ["overwrite", key, value, JSON.stringify(list)];
    }
    const padded = this.#padded(value);
    return padded === undefined ? ["append", key, value] : ["append", key, value, padded];
  }

  /** Skips the values of another run's steps, and leaves room for ten times as many. */
  continueAfter(steps: readonly Step[]): void {
    for (const [, , value] of steps) {
      if (typeof value === "number") this.#last = Math.max(this.#last, 10 * value + 1000);
    }
  }

  /**
   * The value that a read has returned, without padding. A text with wrong padding becomes a value
   * that nobody has written, such as `corrupt-17`. Undefined if the adapter returns the wrong type:
   * numbers for padded values, or text for plain values from the start.
   */
  unpadded(read: number | string): Scalar | undefined {
    if (typeof read === "number") {
      this.#hasReadNumber = true;
      return this.#hasMixedSizes ? read : undefined;
    }
    if (this.#valueSize === undefined && !this.#hasReadNumber) return undefined;
    const value = Number.parseInt(read);
    return read === this.#padded(value) ? value : corrupt(read);
  }

  /** A write of a change feed as the history has it. A feed may leave the padding out. */
  stepOfFeed(write: FeedWrite): Step {
    const plain = (one: number | string) =>
      typeof one === "number" ? one : this.unpadded(one) ?? corrupt(one);
    if (write[0] === "delete") return write;
    if (write[0] === "append") return [write[0], write[1], plain(write[2])];
    return [write[0], write[1], plain(write[2].at(-1)!)];
  }

  #padded(value: Scalar): string | undefined {
    const largest = this.#valueSize;
    if (largest === undefined || typeof value !== "number" || !(value > 0)) return undefined;
    const prefix = `${value}:`;
    const start = value * largest % PADDINGS;
    const share = this.#hasMixedSizes ? SIZES[value % SIZE_COUNT]! : 1;
    const size = Math.max(MIN_SIZE, Math.round(share * largest));
    return prefix + noise(PADDINGS + largest).slice(start, start + size - prefix.length);
  }
}

/** The value that represents a damaged value in the history. Nobody has written it. */
export function corrupt(read: number | string): string {
  return `corrupt-${/^\d{1,12}/.exec(`${read}`) ?? "text"}`;
}

let longestNoise = "";

/** At least `length` random small letters and digits. Every result is a prefix of the same text. */
function noise(length: number): string {
  if (longestNoise.length < length) {
    const random = new Random(1);
    const letters = Array.from({ length }, () => Math.floor(random.fraction() * 36).toString(36));
    longestNoise = letters.join("");
  }
  return longestNoise;
}

/** What the history keeps of the reply to a transaction, besides its outcome and its lists. */
export function detailsOf(
  { outcome, error, ways, malformed, position }: CheckedReply,
): Pick<HistoryEvent, "error" | "ways" | "malformed" | "position"> {
  if (malformed !== undefined) return { malformed: malformed.mistake, ...ways && { ways } };
  const ofOutcome = outcome === "ok" ? position !== undefined && { position } : error && { error };
  return { ...ofOutcome, ...ways && { ways } };
}

/** An operation as the history has it when it is invoked. */
export function invocationOf(operation: ListOperation): Step {
  const [kind, key, value] = operation;
  return kind === "read" || kind === "delete" ? [kind, key] : [kind, key, value];
}

/**
 * The steps of a transaction that is `ok`.
 *
 * @param reads What its reads have returned, without padding.
 * @param known The lists that its overwrites and deletes replace, unless it reads them first.
 */
export function completionOf(
  operations: readonly ListOperation[],
  reads: readonly (readonly Scalar[])[],
  known: ReadonlyMap<number, readonly Scalar[] | undefined>,
): Step[] {
  const results = reads.values();
  const lists = new Map(known);
  return operations.map(([kind, key, value]): Step => {
    if (kind === "append") return [kind, key, value];
    if (kind === "overwrite") return [kind, key, value, known.get(key)];
    if (kind === "read") lists.set(key, results.next().value);
    return [kind, key, lists.get(key)];
  });
}

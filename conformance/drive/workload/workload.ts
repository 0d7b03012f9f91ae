/**
 * The transactions of a run: Jepsen's list-append workload, with optional padding of its values.
 *
 * @module
 */
import { Random } from "../../../checker/mod.ts";
import type { Scalar, Step } from "../../../spec/history/mod.ts";
import type { ListOperation } from "../protocol/protocol.ts";
import type { WorkloadSettings } from "../schedule/plan.ts";

/** The number of appends after which a key is retired. */
const APPENDS_PER_KEY = 24;

/** The number of different paddings. It is prime, so that a misplaced padding seldom fits. */
const PADDINGS = 65_521;

/** The mixed sizes of values in turn, as fractions of the largest. Few writes then fit their pages. */
const SIZES = [0, 1 / 13, 5 / 9, 0, 1, 1 / 30];

/** The least size of a padded value. Unit: bytes. */
const MIN_SIZE = 16;

/** A key in use, and the number of its appends. */
interface Slot {
  key: number;
  appends: number;
}

/** Draws the transactions of one run. Every appended value is new. */
export class Workload {
  /** The number of keys so far. Keys count from 0. */
  keys: number;
  readonly #random: Random;
  readonly #transactionSize: number;
  /** The size of the largest value, if values are padded. */
  readonly #valueSize: number | undefined;
  readonly #hasMixedSizes: boolean;
  /** Random text, of which each padding is a part. */
  readonly #noise: string;
  readonly #slots: readonly Slot[];
  #values = 0;
  #hasReadNumber = false;

  constructor(random: Random, transactionSize: number, settings: WorkloadSettings) {
    const { keys = 4, maxValueSize, valueSize = maxValueSize } = settings;
    this.#hasMixedSizes = settings.valueSize === undefined;
    this.keys = keys;
    this.#random = random;
    this.#transactionSize = transactionSize;
    this.#valueSize = valueSize;
    this.#noise = valueSize === undefined ? "" : noise(PADDINGS + valueSize);
    this.#slots = Array.from({ length: keys }, (_, key) => ({ key, appends: 0 }));
  }

  /** False if values have no padding, or if the store has returned one without it. */
  get isPadded(): boolean {
    return this.#valueSize !== undefined && !this.#hasReadNumber;
  }

  /** A transaction of random size, in which `readShare` of the operations are reads. */
  mixed(readShare: number): ListOperation[] {
    const operations: ListOperation[] = [];
    for (let left = this.#below(this.#transactionSize); left >= 0; left--) {
      const slot = this.#slots[this.#below(this.#slots.length)]!;
      const isRead = this.#random.fraction() < readShare;
      operations.push(isRead ? ["read", slot.key] : this.#append(slot));
    }
    return operations;
  }

  /** Any two of these that overlap and append to different keys are a write skew, if both commit. */
  crossReads(): ListOperation[] {
    const slots = this.#slots.slice(0, this.#transactionSize);
    const own = slots[this.#below(slots.length)]!;
    const reads = slots.filter((slot) => slot !== own).map(({ key }) => ["read", key] as const);
    return [...reads, this.#append(own)];
  }

  /**
   * The value that a read has returned, without padding. A text with wrong padding becomes a value
   * that nobody has appended, such as `corrupt-17`. Undefined if the adapter returns the wrong
   * type: numbers for padded values, or text for plain ones from the start.
   */
  unpadded(read: number | string): Scalar | undefined {
    if (typeof read === "number") {
      this.#hasReadNumber = true;
      return this.#hasMixedSizes ? read : undefined;
    }
    if (this.#valueSize === undefined && !this.#hasReadNumber) return undefined;
    const value = Number.parseInt(read);
    const isIntact = this.#valueSize !== undefined && read === this.#padded(value);
    return isIntact ? value : `corrupt-${/^\d{1,12}/.exec(read) ?? "text"}`;
  }

  #padded(value: number): string {
    const prefix = `${value}:`;
    const start = value * this.#valueSize! % PADDINGS;
    const share = this.#hasMixedSizes ? SIZES[value % SIZES.length]! : 1;
    const size = Math.max(MIN_SIZE, Math.round(share * this.#valueSize!));
    return prefix + this.#noise.slice(start, start + size - prefix.length);
  }

  /** Returns an append of a new value to the key in `slot`. A full key is replaced by a new key. */
  #append(slot: Slot): ListOperation {
    const { key } = slot;
    slot.appends++;
    if (slot.appends === APPENDS_PER_KEY) Object.assign(slot, { key: this.newKey(), appends: 0 });
    return this.appendTo(key);
  }

  /** The same operations on the same keys, with new values. */
  like(operations: readonly ListOperation[]): ListOperation[] {
    return operations.map((one) => one[0] === "append" ? this.appendTo(one[1]) : one);
  }

  /** Returns a key that has never been used. */
  newKey(): number {
    this.keys++;
    return this.keys - 1;
  }

  /** Returns an append of a new value to a key. */
  appendTo(key: number): ListOperation {
    this.#values++;
    const value = this.#values;
    return this.#valueSize ? ["append", key, value, this.#padded(value)] : ["append", key, value];
  }

  /** Like {@link appendTo}, with a value of the least size. */
  smallAppendTo(key: number): ListOperation {
    this.#values += SIZES.length - 1 - this.#values % SIZES.length;
    return this.appendTo(key);
  }

  /** Takes over the keys of another run's steps, and leaves room for ten times its values. */
  continueAfter(steps: readonly Step[]): void {
    for (const [kind, key, value] of steps) {
      this.keys = Math.max(this.keys, Number(key) + 1);
      if (kind === "append") this.#values = Math.max(this.#values, 10 * Number(value) + 1000);
    }
  }

  #below(limit: number): number {
    return Math.floor(this.#random.fraction() * limit);
  }
}

/** Random small letters and digits, the same on every call. */
function noise(length: number): string {
  const random = new Random(1);
  return Array.from({ length }, () => Math.floor(random.fraction() * 36).toString(36)).join("");
}

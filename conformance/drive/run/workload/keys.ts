/**
 * What the clients know of the keys of one volume, and which keys they use.
 *
 * A few *hot* keys get most operations, so that transactions conflict. *Warm* keys are written or
 * deleted now and then. All others are *cold*: nothing reads or writes them until the end, because a
 * read or a write can heal a key.
 *
 * @module
 */
import { Random } from "../../../../model/checker/mod.ts";

/** The number of writes after which a key becomes cold. */
const WRITES_PER_KEY = 24;

/** A key is deleted at most this often, which keeps the order of its versions easy to recover. */
const DELETES_PER_KEY = 2;

/** What is known of a key. A state is replaced, and never changed, so that copies can share it. */
export interface KeyState {
  /** The key's list, if no write to the key is open and all were made one after another. */
  readonly list: readonly number[] | undefined;
  /** The number of writes that are open, or whose outcome is unknown. */
  readonly pending: number;
  /** True while a delete is open, and permanently if its outcome is unknown. */
  readonly isBeingDeleted: boolean;
  /** True once a write has ended with an unknown outcome. */
  readonly isInDoubt: boolean;
  readonly writes: number;
  readonly deletes: number;
  /** When the last write ended, on the workload's clock. */
  readonly endedAt: number;
}

const UNUSED: KeyState = {
  list: [],
  pending: 0,
  isBeingDeleted: false,
  isInDoubt: false,
  writes: 0,
  deletes: 0,
  endedAt: -Infinity,
};

/** The keys of one volume. */
export class Keys {
  /** The seed with which `random` was last started. */
  seed: number;
  random: Random;
  /** The number of writes that have been drawn, those before the volume's fork point included. */
  drawn = 0;
  /** The lowest key that has not been taken. */
  next: number;
  /** The key that most recently got its first value. */
  newest: number | undefined;
  /** True until the first transaction after a change of connections. */
  isWaking = false;
  hot: number[];
  warm: number[] = [];
  #states = new Map<number, KeyState>();

  constructor(hot: number, seed: number) {
    this.seed = seed;
    this.random = new Random(seed);
    this.next = hot;
    this.hot = Array.from({ length: hot }, (_, key) => key);
  }

  reseed(seed: number): void {
    this.seed = seed;
    this.random = new Random(seed);
  }

  /**
   * A copy that draws from a new seed.
   *
   * @param since When the mark or the clone began. A write that ended later may or may not be
   *   included.
   */
  copy(seed: number, since = Infinity): Keys {
    const copy = Object.assign(new Keys(0, seed), {
      drawn: this.drawn,
      next: this.next,
      hot: [...this.hot],
      warm: [...this.warm],
    });
    copy.#states = new Map(this.#states);
    copy.doubtWritesOf(this, since);
    return copy;
  }

  /** Notes that the open and the late writes of another branch may have reached this branch. */
  doubtWritesOf(other: Keys, since: number): void {
    for (const [key, { pending, isBeingDeleted, endedAt }] of other.#states) {
      if (pending === 0 && endedAt <= since) continue;
      this.update(key, { list: undefined, isInDoubt: true, isBeingDeleted });
    }
  }

  get(key: number): KeyState {
    return this.#states.get(key) ?? UNUSED;
  }

  update(key: number, change: Partial<KeyState>): void {
    this.#states.set(key, { ...this.get(key), ...change });
  }

  /** Takes a key that has never been written on this volume. */
  take(): number {
    while (this.#states.has(this.next)) this.next++;
    this.next++;
    return this.next - 1;
  }

  /** Is no write to a key open, or still able to take effect? */
  isAtRest(key: number): boolean {
    const { pending, isInDoubt } = this.get(key);
    return pending === 0 && !isInDoubt;
  }

  /** Has a key had all the writes that it gets? */
  isUsedUp(key: number): boolean {
    const { writes, deletes, isBeingDeleted } = this.get(key);
    return writes >= WRITES_PER_KEY || deletes >= DELETES_PER_KEY || isBeingDeleted;
  }

  /** A whole number from 0 to `limit - 1`. */
  below(limit: number): number {
    return Math.floor(this.random.fraction() * limit);
  }

  /** A random key of some keys, or undefined if there is none. It always draws one random number. */
  pick(keys: readonly number[]): number | undefined {
    return keys[this.below(keys.length)];
  }
}

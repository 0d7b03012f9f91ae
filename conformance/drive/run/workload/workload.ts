/**
 * The transactions of a run: Jepsen's list-append workload, with deletes, overwrites, cold keys and
 * values of mixed sizes.
 *
 * A key is overwritten or deleted only while no other write to it can take effect, so the order of its
 * versions is known. In a store without transactions, which cannot read a key and write it in one
 * step, each key therefore has one writer, and no write follows a write of unknown outcome.
 *
 * Each volume draws its own transactions, and a mark keeps the state of that draw. After a backtrack,
 * the new history thus has the same keys and sizes as the undone history, with other values.
 *
 * @module
 */
import {
  BYSTANDER,
  FIRST_VOLUME,
  type HistoryEvent,
  isWrite,
  type Scalar,
} from "../../../../spec/history/mod.ts";
import type { ListOperation, Reply, Store } from "../../api/adapter.ts";
import { ORDINARY_SIZE } from "../../protocol/right_answers.ts";
import type { WorkloadSettings } from "../../schedule/plan.ts";
import { Keys } from "./keys.ts";
import { SIZE_COUNT, Values } from "./values.ts";

/**
 * The shares of reads among operations, of deletes and of replica reads among transactions, and of
 * single writes among the first transactions of a connection that wakes.
 */
const SHARES = { read: 0.4, delete: 0.08, replica: 0.2, blind: 0.6 };

/** The shares of writes that go to a new key and to a warm key. The rest go to hot keys. */
const TO_NEW = 0.25;
const TO_WARM = 0.1;

/**
 * After this many writes, new keys, large values and deletes become rarer, down to a minimum share. A
 * long run would otherwise fill its disks.
 */
const FIRST_WRITES = 300;
const LEAST_RARITY = 0.01;

/** A hot key gets large values only among the first writes, because all its reads return them. */
const LARGE_ON_HOT = { most: 1 / 3, writes: 2 };

/** The bystander uses the same first keys as the other volumes, so that a misplaced write shows. */
const BYSTANDER_KEYS = 12;

/** What a workload needs to know of its store. */
export type WorkloadDeclarations = Pick<Store, "transactionSize" | "deletes" | "overwrites">;

/** A transaction that has been sent. */
export interface SentTransaction {
  /** The list that each written key had before, if that is known. */
  readonly known: ReadonlyMap<number, readonly Scalar[] | undefined>;
  end(outcome: Reply["outcome"]): void;
}

/** Draws the transactions of one run. Pass each transaction to {@link begin} before drawing the next. */
export class Workload {
  readonly values: Values;
  /** The number of keys so far, on all volumes. Keys count from 0. */
  keys: number;
  /** False if ordinary transactions never delete. */
  #drawsDeletes: boolean;
  readonly #store: WorkloadDeclarations;
  readonly #hasOneWriter: boolean;
  readonly #volumes = new Map<string, Keys>();
  readonly #marks = new Map<string, Keys>();
  /** When the first attempt at each unfinished mark, clone and backtrack began. */
  readonly #attempts = new Map<string, number>();
  #now = 0;

  constructor(seed: number, store: WorkloadDeclarations, settings: WorkloadSettings) {
    this.values = new Values(settings);
    this.keys = settings.keys ?? 4;
    this.#drawsDeletes = store.deletes;
    this.#store = store;
    this.#hasOneWriter = store.overwrites || store.deletes && store.transactionSize === 1;
    this.#volumes.set(FIRST_VOLUME, new Keys(this.keys, seed));
    this.#volumes.set(BYSTANDER, new Keys(0, seed));
  }

  /** Decides whether the next transaction of a volume is for a replica. */
  drawsReplica(volume: string): boolean {
    return this.#on(volume).random.fraction() < SHARES.replica;
  }

  /** From now on, ordinary transactions never delete. */
  stopDeletes(): void {
    this.#drawsDeletes = false;
  }

  /** Notes that the next transactions use a connection that was idle. */
  wake(): void {
    for (const keys of this.#volumes.values()) keys.isWaking = true;
  }

  /**
   * An ordinary transaction: a delete, or reads and writes. A connection that wakes often begins with a
   * write to a key that it has never seen, because a read could refresh it.
   */
  mixed(volume: string): ListOperation[] {
    const keys = this.#on(volume);
    const isBlind = keys.isWaking && keys.random.fraction() < SHARES.blind;
    keys.isWaking = false;
    if (isBlind) return [this.writeTo(volume, keys.newest)];
    if (this.#drawsDeletes && keys.random.fraction() < SHARES.delete * rarityOn(keys)) {
      const key = keys.pick(
        [...keys.hot, ...keys.warm].filter((one) => this.#canDelete(keys, one)),
      );
      if (key !== undefined) return this.#deletes([key]);
    }
    const operations: ListOperation[] = [];
    for (let left = this.#drawSize(keys); left > 0; left--) {
      const isRead = keys.random.fraction() < SHARES.read;
      operations.push(isRead ? ["read", keys.pick(keys.hot)!] : this.#drawWrite(keys, operations));
    }
    return operations;
  }

  /**
   * Reads of hot keys, for a replica. An empty read of a key that was deleted would not show how far
   * the replica lags, so the other keys are preferred.
   */
  reads(volume: string): ListOperation[] {
    const keys = this.#on(volume);
    const plain = keys.hot.filter((key) => keys.get(key).deletes === 0);
    const length = this.#drawSize(keys);
    return Array.from({ length }, () => ["read", keys.pick(plain) ?? keys.hot[0]!]);
  }

  /** Reads of the hot keys, and a write to each in turn. Two such transactions can form a write skew. */
  crossReads(volume: string): ListOperation[] {
    const keys = this.#on(volume);
    this.#replaceHotKeys(keys);
    const all = keys.hot.slice(0, Math.min(ORDINARY_SIZE, this.#store.transactionSize));
    const own = all[keys.drawn % all.length]!;
    keys.drawn++;
    const reads = all.filter((key) => key !== own).map((key) => ["read", key] as const);
    return [...reads, this.writeTo(volume, own)];
  }

  /** The cheapest transaction that adds an entry to a store's log. */
  filler(volume: string): ListOperation[] {
    const keys = this.#on(volume);
    this.#replaceHotKeys(keys);
    return [this.writeTo(volume, keys.pick(keys.hot))];
  }

  /** The transactions that write one value to each of some new keys. The first half of the keys is warm. */
  bulkInsert(volume: string, count: number): ListOperation[][] {
    const keys = this.#on(volume);
    const writes = Array.from({ length: count }, (_, nth) => {
      const key = this.#take(keys);
      if (nth < count / 2) keys.warm.push(key);
      return this.#write(keys, key, keys.below(SIZE_COUNT));
    });
    return inBatches(writes, this.#store.transactionSize);
  }

  /** The transactions that delete all warm keys. */
  bulkDelete(volume: string): ListOperation[][] {
    const keys = this.#on(volume);
    const doomed = keys.warm.filter((key) => this.#canDelete(keys, key));
    const size = Math.floor(this.#store.transactionSize / (this.#hasOneWriter ? 1 : 2));
    return inBatches(doomed, size).map((some) => this.#deletes(some));
  }

  /** The transactions that fill the bystander. */
  fillBystander(): ListOperation[][] {
    const keys = this.#on(BYSTANDER);
    const writes = Array.from(
      { length: BYSTANDER_KEYS },
      (_, key) => this.#write(keys, key, key % SIZE_COUNT),
    );
    return inBatches(writes, this.#store.transactionSize);
  }

  /** A write of the largest size, if possible to a key that has a value. */
  largeWrite(volume: string): ListOperation {
    const keys = this.#on(volume);
    const key = keys.warm.find((one) => this.#canWrite(keys, one)) ?? this.#take(keys);
    return this.#write(keys, key, SIZE_COUNT - 1);
  }

  /** The transactions that read every key of a volume. */
  readsOfAll(volume: string): ListOperation[][] {
    const length = volume === BYSTANDER ? BYSTANDER_KEYS : this.keys;
    const reads = Array.from({ length }, (_, key) => ["read", key] as const);
    return inBatches(reads, this.#store.transactionSize);
  }

  /** A write of a small value to `key`, or to a new key if `key` is absent or cannot be written now. */
  writeTo(volume: string, key?: number): ListOperation {
    const keys = this.#on(volume);
    const isPossible = key !== undefined && this.#canWrite(keys, key);
    return this.#write(keys, isPossible ? key : this.#take(keys), 0);
  }

  /** Operations of the same shape as some others, with new keys and values. */
  like(volume: string, operations: readonly ListOperation[]): ListOperation[] {
    const keys = this.#on(volume);
    const twins = new Map(operations.map(([, key]) => [key, this.#take(keys)]));
    return operations.map(([kind, key]) =>
      kind === "read" || kind === "delete"
        ? [kind, twins.get(key)!]
        : this.#write(keys, twins.get(key)!, 0)
    );
  }

  /** Notes that a transaction is sent. */
  begin(volume: string, operations: readonly ListOperation[]): SentTransaction {
    const keys = this.#on(volume);
    const writes = Map.groupBy(operations.filter(isWrite), ([, key]) => key);
    const known = new Map(writes.keys().map((key) => [key, keys.get(key).list]));
    const ends = [...writes].map(([key, own]) => this.#beginWrites(keys, key, own));
    return { known, end: (outcome) => ends.forEach((end) => end(outcome)) };
  }

  /** Notes the writes of one transaction to one key. Returns the function for their outcome. */
  #beginWrites(keys: Keys, key: number, own: readonly ListOperation[]): SentTransaction["end"] {
    const before = keys.get(key);
    const isDelete = own[0]![0] === "delete";
    const writes = before.writes + own.length;
    keys.update(key, {
      list: undefined,
      pending: before.pending + 1,
      isBeingDeleted: isDelete,
      writes,
    });
    return (outcome) => {
      const { pending, deletes, writes: now } = keys.get(key);
      if (outcome === "unknown") return keys.update(key, { isInDoubt: true });
      this.#now++;
      if (outcome === "ok" && before.list?.length === 0) keys.newest = key;
      const added = own.map(([, , value]) => value!);
      const after = outcome !== "ok" ? before.list : isDelete ? [] : before.list?.concat(added);
      keys.update(key, {
        list: now === writes ? after : undefined,
        pending: pending - 1,
        isBeingDeleted: false,
        deletes: deletes + Number(isDelete && outcome === "ok"),
        endedAt: this.#now,
      });
    };
  }

  /** Follows the marks, backtracks and clones among the events of the run. */
  observe({ type, f, volume = FIRST_VOLUME, mark, as }: HistoryEvent): void {
    if (f !== "mark" && f !== "backtrack" && f !== "clone") return;
    const attempt = `${f} ${as ?? mark}`;
    const since = this.#attempts.get(attempt) ?? this.#now;
    this.#attempts.set(attempt, since);
    if (type !== "ok") return;
    this.#attempts.delete(attempt);
    const keys = this.#on(volume);
    if (f === "clone") {
      const seed = keys.random.next();
      this.#volumes.set(as!, this.#marks.get(mark!)?.copy(seed) ?? keys.copy(seed, since));
    } else if (f === "mark") {
      keys.reseed(keys.random.next());
      this.#marks.set(mark!, keys.copy(keys.seed, since));
    } else {
      const marked = this.#marks.get(mark!)!;
      this.#volumes.set(volume, marked.copy(marked.seed));
      this.#on(volume).doubtWritesOf(keys, since);
    }
  }

  #on(volume: string): Keys {
    return this.#volumes.get(volume)!;
  }

  #take(keys: Keys): number {
    const key = keys.take();
    this.keys = Math.max(this.keys, key + 1);
    return key;
  }

  #drawSize(keys: Keys): number {
    return 1 + keys.below(Math.min(ORDINARY_SIZE, this.#store.transactionSize));
  }

  #canWrite(keys: Keys, key: number): boolean {
    if (keys.get(key).isBeingDeleted) return false;
    return !this.#hasOneWriter || keys.isAtRest(key) && keys.get(key).list !== undefined;
  }

  #canDelete(keys: Keys, key: number): boolean {
    const { writes, list } = keys.get(key);
    return writes > 0 && list?.length !== 0 && keys.isAtRest(key) && this.#canWrite(keys, key);
  }

  /** A store with transactions reads what it deletes. Otherwise the key's only writer knows the list. */
  #deletes(doomed: readonly number[]): ListOperation[] {
    const read = this.#hasOneWriter ? [] : doomed;
    return [
      ...read.map((key) => ["read", key] as const),
      ...doomed.map((key) => ["delete", key] as const),
    ];
  }

  #write(keys: Keys, key: number, size: number): ListOperation {
    return this.values.write(key, size, this.#store.overwrites ? keys.get(key).list : undefined);
  }

  /** @param earlier The operations of the same transaction so far. */
  #drawWrite(keys: Keys, earlier: readonly ListOperation[]): ListOperation {
    keys.drawn++;
    this.#replaceHotKeys(keys);
    const rarity = rarityOn(keys);
    const place = keys.random.fraction() / rarity;
    const isHot = place >= TO_NEW + TO_WARM;
    const isFree = (key: number) =>
      this.#canWrite(keys, key) && !keys.isUsedUp(key) &&
      !(this.#hasOneWriter && earlier.some((one) => isWrite(one) && one[1] === key));
    const candidates = isHot ? keys.hot : place >= TO_NEW ? keys.warm : [];
    let key = keys.pick(candidates.filter(isFree));
    if (key === undefined) {
      key = this.#take(keys);
      if (key % 2 === 0) keys.warm.push(key);
    }
    const onHot = Math.min(LARGE_ON_HOT.most, LARGE_ON_HOT.writes / keys.drawn);
    const isLarge = keys.random.fraction() < (isHot ? onHot : 1 / 2);
    return this.#write(keys, key, keys.below(SIZE_COUNT / 2) + (isLarge ? SIZE_COUNT / 2 : 0));
  }

  /**
   * Replaces the hot keys that take no further write. A warm key is preferred to a new one, so that the
   * writes which a store rejects during a fault meet values that it has acknowledged.
   */
  #replaceHotKeys(keys: Keys): void {
    const isSpent = (key: number) =>
      keys.isUsedUp(key) || this.#hasOneWriter && keys.get(key).isInDoubt;
    for (const [slot, key] of keys.hot.entries()) {
      if (!isSpent(key)) continue;
      keys.warm = keys.warm.filter((one) => !isSpent(one));
      keys.hot[slot] = keys.warm.shift() ?? this.#take(keys);
      // A key that is being deleted can be written again later.
      if (keys.get(key).isBeingDeleted) keys.warm.push(key);
    }
  }
}

/** The factor by which the rare kinds of write have become rarer on a volume. */
function rarityOn({ drawn }: Keys): number {
  return Math.max(LEAST_RARITY, Math.min(1, FIRST_WRITES / drawn));
}

function inBatches<Item>(items: readonly Item[], size: number): Item[][] {
  const length = Math.ceil(items.length / size);
  return Array.from({ length }, (_, nth) => items.slice(nth * size, (nth + 1) * size));
}

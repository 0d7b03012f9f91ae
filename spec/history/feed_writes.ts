/**
 * The writes of a history, and what its reads and its real time show of their order.
 *
 * @module
 */
import type { Scalar } from "./event.ts";
import { type Branch, isTombstone, type Operation, type Operations } from "./operations.ts";

/** An attempt to append a value, to overwrite a list with one more value, or to delete a list. */
export interface Write {
  readonly by: Operation;
  readonly key: Scalar;
  /** The new value. A delete has none. */
  readonly value: Scalar | undefined;
  /** The values that an acknowledged delete has removed. */
  readonly removed: readonly Scalar[];
}

/** Where the reads have a value: in the list that begins with `first`, at an index. */
interface Place {
  readonly first: Scalar;
  readonly index: number;
}

/** The writes to one key. */
interface KeyWrites {
  readonly byValue: Map<Scalar, Write>;
  readonly deletes: Write[];
  readonly places: Map<Scalar, Place>;
}

/** Does a branch certainly have a transaction, if that has committed? */
export function hasInherited(branch: Branch, transaction: Operation): boolean {
  const fork = branch.departureFrom(transaction.branch)?.fork;
  return transaction.branch === branch || fork !== undefined && transaction.precedes(fork);
}

/** May a branch have a transaction? One that overlaps a fork point may be on either side of it. */
export function mayHaveInherited(branch: Branch, transaction: Operation): boolean {
  return transaction.branch === branch ||
    branch.departureFrom(transaction.branch)?.fork.precedes(transaction) === false;
}

/** The writes of a history, by key and by transaction. */
export class Writes {
  readonly #byKey = new Map<Scalar, KeyWrites>();
  readonly #byTransaction = new Map<number, Write[]>();

  constructor(operations: Operations) {
    for (const key of operations.steps.keys.keys()) this.#addKey(operations, key);
  }

  #addKey(operations: Operations, key: Scalar): void {
    const { steps } = operations;
    const own: KeyWrites = { byValue: new Map(), deletes: [], places: new Map() };
    const noteRead = (list: readonly Scalar[] = []) =>
      list.forEach((value, index) => own.places.set(value, { first: list[0]!, index }));
    this.#byKey.set(key, own);
    for (const stored of steps.keys.get(key)!) {
      noteRead(stored.longest);
      for (const step of steps.on(stored)) {
        const value = steps.appended(step);
        noteRead(steps.diverging(step));
        if (value === undefined) continue;
        const by = operations.get(steps.operation(step));
        const write = isTombstone(value)
          ? { by, key, value: undefined, removed: steps.values(step + 1) ?? [] }
          : { by, key, value, removed: [] };
        if (write.value === undefined) own.deletes.push(write);
        else own.byValue.set(value, write);
        this.#byTransaction.set(by.id, [...this.ofTransaction(by.id), write]);
      }
    }
  }

  /** The write of a value to a key, if there is one. */
  ofValue(key: Scalar, value: Scalar): Write | undefined {
    return this.#byKey.get(key)?.byValue.get(value);
  }

  ofTransaction(id: number): readonly Write[] {
    return this.#byTransaction.get(id) ?? [];
  }

  /** The number of deletes of a key that have begun before a time, and have not failed. */
  deletesBefore(key: Scalar, time: number): number {
    const { deletes = [] } = this.#byKey.get(key) ?? {};
    return deletes.filter(({ by }) => by.began < time && by.outcome !== "failed").length;
  }

  /** Has a read returned the value of a write? */
  isRead(write: Write): boolean {
    return this.#placeOf(write) !== undefined;
  }

  /** Has a write certainly changed its list? A store need not log the delete of an absent key. */
  hasTakenEffect(write: Write): boolean {
    if (write.value === undefined) return write.removed.length > 0;
    return write.by.outcome === "ok" || write.by.outcome === "unknown" && this.isRead(write);
  }

  /** Does one write come before another in the same history? Reads decide, and otherwise real time. */
  isBefore(one: Write, other: Write): boolean {
    if (!hasInherited(other.by.branch, one.by)) return false;
    const [a, b] = [this.#placeOf(one), this.#placeOf(other)];
    const isInOneList = one.key === other.key && a && b && a.first === b.first;
    return isInOneList ? a.index < b.index : one.by.precedes(other.by);
  }

  #placeOf({ key, value }: Write): Place | undefined {
    return value === undefined ? undefined : this.#byKey.get(key)!.places.get(value);
  }
}

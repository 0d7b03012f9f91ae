/**
 * The appends and reads of one key, as objects. They are decoded from the columns of a history one
 * key at a time, so that memory holds few of them.
 *
 * @module
 */
import { HistoryError, type Scalar } from "./event.ts";
import {
  agree,
  type Branch,
  type Operation,
  type Operations,
  type StoredList,
} from "./operations.ts";

/** An attempt to append a value. */
export interface Append {
  readonly by: Operation;
  readonly value: Scalar;
  /** The previous append of the same transaction to the same key. */
  readonly previous: Append | undefined;
  /** False if the transaction appends to the key again. */
  isLast: boolean;
}

/** What an operation has read of a list. */
export interface Read {
  readonly by: Operation;
  readonly length: number;
  /** The values read, if they are no prefix of the longest read. */
  readonly diverging: readonly Scalar[] | undefined;
  /** The last append of the same transaction to the key, before the read. */
  readonly own: Append | undefined;
  /** For a fork point, the read on a later branch that reveals the fork point's values. */
  readonly shownBy: Read | undefined;
  /** True if the fork point may have more values, because only a read that may lag revealed these. */
  readonly isPartial: boolean;
}

/** The list of one key on one branch. */
export class List {
  /** The reads of this branch in the order of their invocation, then those of later branches. */
  readonly reads: Read[] = [];
  /** The appends of this branch. */
  readonly appends: Append[] = [];
  /** The order of the values, as far as reads show it. */
  longest: readonly Scalar[] = [];
  /** The transactions whose read of this list has no result, in the order of their invocation. */
  readonly unanswered: Operation[] = [];

  /** @param writers The append of each value of this key, on any branch. */
  constructor(
    readonly branch: Branch,
    readonly key: Scalar,
    readonly writers: Map<Scalar, Append>,
  ) {}

  /** How many values at the start of `longest` were appended on earlier branches. */
  get inheritedLength(): number {
    const { longest, writers, branch } = this;
    const own = longest.findIndex((value) => writers.get(value)!.by.branch === branch);
    return own < 0 ? longest.length : own;
  }

  /** The last append so far, if it is one of this transaction. */
  ownAppendOf({ id }: Operation): Append | undefined {
    const last = this.appends.at(-1);
    return last?.by.id === id ? last : undefined;
  }

  /**
   * Adds the next append of this branch.
   *
   * @throws {HistoryError} If the value is appended to the key twice.
   */
  append(by: Operation, value: Scalar): void {
    const other = this.writers.get(value);
    if (other !== undefined) {
      const [first, second] = [other.by.line, by.line].sort((a, b) => a - b);
      const found = `${value} is appended to key ${this.key} on line ${first} too`;
      throw new HistoryError(second!, `${found}; the values of a key must be unique`);
    }
    const append = { by, value, previous: this.ownAppendOf(by), isLast: true };
    if (append.previous !== undefined) append.previous.isLast = false;
    this.writers.set(value, append);
    this.appends.push(append);
  }

  /** Adds the next read of this branch, or a read that a later branch reveals. */
  observe(by: Operation, values: readonly Scalar[], shownBy?: Read, isPartial = false): void {
    const { length } = values;
    const diverging = agree(values, this.longest) ? undefined : values;
    this.reads.push({ by, length, diverging, own: this.ownAppendOf(by), shownBy, isPartial });
    if (diverging === undefined && length > this.longest.length) this.longest = values;
  }

  /** The values that a read returned. */
  valuesOf({ diverging, length }: Read): readonly Scalar[] {
    return diverging ?? this.longest.slice(0, length);
  }

  /** The value that a read returned at an index. */
  valueAt({ diverging, length }: Read, index: number): Scalar | undefined {
    return index < length ? (diverging ?? this.longest)[index] : undefined;
  }
}

/**
 * The lists of a key on the branches that use it and on their ancestors, children first.
 *
 * @param fill Adds the stored steps to a list.
 * @throws {HistoryError} If a value is appended to the key twice.
 */
export function listsOf(operations: Operations, key: Scalar, fill = decode): Map<Branch, List> {
  const writers = new Map<Scalar, Append>();
  const lists = new Map<Branch, List>();
  for (const stored of operations.steps.keys.get(key)!) {
    let branch: Branch | undefined = stored.branch;
    for (; branch !== undefined && !lists.has(branch); branch = branch.parent) {
      lists.set(branch, new List(branch, key, writers));
    }
    fill(operations, stored, lists.get(stored.branch)!);
  }
  return lists.size === 1 ? lists : new Map([...lists].sort(([a], [b]) => b.index - a.index));
}

function decode(operations: Operations, stored: StoredList, list: List): void {
  const { steps } = operations;
  list.longest = stored.longest;
  for (const step of steps.on(stored)) {
    const by = operations.get(steps.operation(step));
    const value = steps.appended(step);
    if (value !== undefined) {
      list.append(by, value);
      continue;
    }
    const length = steps.length(step);
    if (length !== undefined) {
      const diverging = steps.diverging(step);
      const own = list.ownAppendOf(by);
      list.reads.push({ by, length, diverging, own, shownBy: undefined, isPartial: false });
    } else list.unanswered.push(by);
  }
}

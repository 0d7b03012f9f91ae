/**
 * A history as a tree, like the underlying log. A backtrack, a restore and a clone each start a
 * branch at a fork point. A fork point is treated as a read of every key on the parent branch; the
 * branches that start there reveal the result of that read.
 *
 * @module
 */
import type { Outcome, Scalar, Step } from "./event.ts";

/** A transaction or a fork point. */
export interface Operation {
  /** The operation's node in the dependency graph. */
  readonly id: number;
  readonly kind: "transaction" | "replica read" | "mark" | "clone";
  /** The branch that the operation runs on. */
  readonly branch: Branch;
  /** The appends and reads of a transaction, as invoked. */
  readonly steps: readonly Step[];
  /** The name of a mark, or of the volume that a clone makes. */
  readonly label: string | undefined;
  /** The index of the operation's invocation among the events. */
  readonly began: number;
  /** The index of the event by which the operation has certainly taken effect, or infinity. */
  ended: number;
  /** The line of the operation's last event. */
  line: number;
  outcome: Outcome;
  /** True if the operation is acknowledged, or if a read returned one of its values. */
  isCommitted: boolean;
}

/** What an operation has read of a list. */
export interface Read {
  readonly by: Operation;
  readonly length: number;
  /** The values read, stored only if they are not a prefix of the longest read. */
  readonly diverging: readonly Scalar[] | undefined;
  /** For a fork point, the read on a later branch that reveals the fork point's values. */
  readonly shownBy: Read | undefined;
  /** True if the fork point may have more values, because only a lagging replica revealed these. */
  readonly isPartial: boolean;
}

/** The list of one key on one branch. */
export class List {
  readonly reads: Read[] = [];
  /** The values that transactions of this branch have tried to append. */
  readonly appended: Scalar[] = [];
  /** The order of the values, as far as reads show it. */
  longest: readonly Scalar[] = [];
  /** A read that returned {@link longest}. */
  longestRead: Read | undefined;

  /** @param writers The transaction that appended each value of this key, on any branch. */
  constructor(
    readonly branch: Branch,
    readonly key: Scalar,
    readonly writers: Map<Scalar, Operation>,
  ) {}

  /** Records a read. Only its length is kept, unless it is the longest or diverges. */
  observe(by: Operation, values: readonly Scalar[], shownBy?: Read, isPartial = false): Read {
    const { length } = values;
    const isPrefix = commonLength(values, this.longest) === Math.min(length, this.longest.length);
    const read = { by, length, diverging: isPrefix ? undefined : values, shownBy, isPartial };
    this.reads.push(read);
    if (isPrefix && length >= this.longest.length) {
      if (length > this.longest.length) this.longest = values;
      if (length > (this.longestRead?.length ?? -1)) this.longestRead = read;
    }
    return read;
  }

  /** The values that a read returned. */
  valuesOf({ diverging, length }: Read): readonly Scalar[] {
    return diverging ?? this.longest.slice(0, length);
  }
}

/** The length of the common prefix of two lists. */
export function commonLength(one: readonly Scalar[], other: readonly Scalar[]): number {
  const limit = Math.min(one.length, other.length);
  let length = 0;
  while (length < limit && one[length] === other[length]) length++;
  return length;
}

/** How a branch starts. */
export interface Origin {
  /** The mark or the clone whose state the branch starts with. */
  readonly fork: Operation;
  /** The operation that starts the branch. A restore is a clone from a mark. */
  readonly kind: "backtrack" | "restore" | "clone";
  /** The line on which the branch is created. */
  readonly line: number;
}

/** One volume between two backtracks. Its transactions have one commit order. */
export class Branch {
  readonly lists: Map<Scalar, List> = new Map();
  readonly #writers: Map<Scalar, Map<Scalar, Operation>>;

  constructor(readonly volume: string, readonly origin?: Origin) {
    this.#writers = origin ? origin.fork.branch.#writers : new Map();
  }

  /** The branch that this branch forks from. */
  get parent(): Branch | undefined {
    return this.origin?.fork.branch;
  }

  /** Is the other branch a proper ancestor? */
  descendsFrom(other: Branch): boolean {
    let branch = this.parent;
    while (branch !== undefined && branch !== other) branch = branch.parent;
    return branch !== undefined;
  }

  /** The list of a key, made on first use. */
  list(key: Scalar): List {
    let list = this.lists.get(key);
    if (list !== undefined) return list;
    if (!this.#writers.has(key)) this.#writers.set(key, new Map());
    list = new List(this, key, this.#writers.get(key)!);
    this.lists.set(key, list);
    return list;
  }
}

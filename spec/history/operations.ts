/**
 * The operations of a history, stored in columns. A read is stored as its length, because it is
 * nearly always a prefix of the longest read of its list. An overwrite is stored as an append and a
 * read, and so is a delete, which appends a *tombstone*.
 *
 * Operations are numbered as they begin, and these numbers are the clock of a history: the time of
 * an event is the number of the next operation to begin.
 *
 * @module
 */
import { Column } from "./column.ts";
import {
  isWrite,
  listOf,
  type Outcome,
  type Scalar,
  type Step,
  valueOf,
  type WayOfValue,
} from "./event.ts";
import { Ways } from "./ways.ts";

const KINDS = ["transaction", "replica read", "mark", "clone"] as const;

/** The flags of an operation. The lowest two bits are the index of its kind. */
const KIND = 3;
const INVOKED = 4;
const OK = 8;
const FAILED = 16;
/** The bits above the flags are the index of the operation's branch. */
const FLAG_BITS = 5;

/** The end of an operation that is not acknowledged. */
const NEVER = 2 ** 31 - 1;
/** The operand of a read without a result. A read of `n` values has the operand `NO_RESULT - 1 - n`. */
const NO_RESULT = -1;
const NONE = -1;

/** The start of every tombstone. The rest makes it unique. */
const TOMBSTONE = "\0delete ";

/** Does a value of a list stand for a delete of the values before it? */
export function isTombstone(value: Scalar | undefined): boolean {
  return typeof value === "string" && value.startsWith(TOMBSTONE);
}

/** The part of a list that a read returns. */
export function afterLastDelete(values: readonly Scalar[]): readonly Scalar[] {
  return values.slice(values.findLastIndex(isTombstone) + 1);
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

/**
 * One volume between two backtracks. A history is a tree of branches, like the underlying log, and
 * the transactions of a branch have one commit order.
 */
export class Branch {
  /** The time of the last acknowledged append. */
  lastCommit = 0;
  /** The id of the last transaction on the writer that has returned a read. */
  lastRead = NONE;
  /** The time at which the volume was deleted or backtracked. */
  retired = Infinity;

  /** @param index The position among the branches, which is greater than that of the parent. */
  constructor(readonly index: number, readonly volume: string, readonly origin?: Origin) {}

  /** False once the volume is deleted or backtracked. */
  get isCurrent(): boolean {
    return this.retired === Infinity;
  }

  /** The branch that this branch forks from. */
  get parent(): Branch | undefined {
    return this.origin?.fork.branch;
  }

  /** How the way to this branch leaves another branch; undefined unless that is an ancestor. */
  departureFrom(other: Branch): Origin | undefined {
    let { origin } = this;
    while (origin !== undefined && origin.fork.branch !== other) origin = origin.fork.branch.origin;
    return origin;
  }
}

/** The steps on one key of one branch. */
export interface StoredList {
  readonly index: number;
  readonly branch: Branch;
  readonly key: Scalar;
  /** The longest read among those that agree with the first. */
  longest: readonly Scalar[];
  lastStep: number;
}

/** The length of the common prefix of two lists. */
export function commonLength(one: readonly Scalar[], other: readonly Scalar[]): number {
  const limit = Math.min(one.length, other.length);
  let length = 0;
  while (length < limit && one[length] === other[length]) length++;
  return length;
}

/** Is one of two lists a prefix of the other? */
export function agree(one: readonly Scalar[], other: readonly Scalar[]): boolean {
  return commonLength(one, other) === Math.min(one.length, other.length);
}

/** The steps of all transactions, numbered in the order of their invocation. */
export class Steps {
  /** For each key, its list on each branch that uses the key. */
  readonly keys: Map<Scalar, StoredList[]> = new Map();
  /** The keys that some transaction deletes. */
  readonly deleted: Set<Scalar> = new Set();
  /** The keys that some transaction overwrites. */
  readonly overwritten: Set<Scalar> = new Set();
  /** The appends that stand for an overwrite or a delete, together with the read after them. */
  readonly #paired = new Set<number>();
  readonly #lists: StoredList[] = [];
  readonly #listIndices = new Column();
  readonly #operations = new Column();
  /** The previous step on the same list. */
  readonly #previous = new Column();
  /** The value of an append, or the encoded length of a read. */
  readonly #operands = new Column();
  /** The appended values that do not fit `#operands`. */
  readonly #wideValues = new Map<number, Scalar>();
  /** The reads that are no prefix of the longest read of their list. */
  readonly #diverging = new Map<number, readonly Scalar[]>();

  get size(): number {
    return this.#operands.length;
  }

  /** Adds a step as it was invoked. */
  add(operation: number, branch: Branch, step: Step): void {
    const list = this.#listFor(branch, step[1]);
    if (step[0] === "append") return this.#push(operation, list, step[2]);
    if (isWrite(step)) {
      (step[0] === "delete" ? this.deleted : this.overwritten).add(list.key);
      this.#paired.add(this.size);
      this.#push(operation, list, valueOf(step) ?? `${TOMBSTONE}${this.size}`);
    }
    this.#push(operation, list, undefined);
  }

  /** Stores an append of `value`, or a read if `value` is undefined. */
  #push(operation: number, list: StoredList, value: Scalar | undefined): void {
    const isSmall = typeof value === "number" && value >= 0 && value < NEVER;
    if (value !== undefined && !isSmall) this.#wideValues.set(this.size, value);
    this.#listIndices.push(list.index);
    this.#operations.push(operation);
    this.#previous.push(list.lastStep);
    list.lastStep = this.#operands.push(value === undefined ? NO_RESULT : isSmall ? value : 0);
  }

  #listFor(branch: Branch, key: Scalar): StoredList {
    const lists = this.keys.get(key) ?? [];
    for (let i = lists.length - 1; i >= 0; i--) if (lists[i]!.branch === branch) return lists[i]!;
    const list = { index: this.#lists.length, branch, key, longest: [], lastStep: NONE };
    this.#lists.push(list);
    this.keys.set(key, lists.concat(list));
    return list;
  }

  /** Records the result of the step that is stored at a number. Returns the number of the next. */
  answer(number: number, step: Step): number {
    if (step[0] === "append") return number + 1;
    const read = isWrite(step) ? number + 1 : number;
    const list = listOf(step) ?? [];
    this.#answerRead(read, step[0] === "overwrite" ? [...list, step[2]] : list);
    return read + 1;
  }

  #answerRead(step: number, values: readonly Scalar[]): void {
    const list = this.list(step);
    this.#operands.set(step, NO_RESULT - 1 - values.length);
    if (!agree(values, list.longest)) this.#diverging.set(step, values);
    else if (values.length > list.longest.length) list.longest = values;
  }

  list(step: number): StoredList {
    return this.#lists[this.#listIndices.get(step)]!;
  }

  /** The id of the transaction that a step belongs to. */
  operation(step: number): number {
    return this.#operations.get(step);
  }

  /** The value that a step appends; undefined for a read. */
  appended(step: number): Scalar | undefined {
    const operand = this.#operands.get(step);
    if (operand < 0) return undefined;
    return operand > 0 ? operand : this.#wideValues.get(step) ?? 0;
  }

  /** How many values a read returned; undefined if it has no result. */
  length(step: number): number | undefined {
    const operand = this.#operands.get(step);
    return operand === NO_RESULT ? undefined : NO_RESULT - 1 - operand;
  }

  /** The values of a read, if they are no prefix of the longest read. */
  diverging(step: number): readonly Scalar[] | undefined {
    return this.#diverging.size > 0 ? this.#diverging.get(step) : undefined;
  }

  /** The values that a read returned; undefined if it has no result. */
  values(step: number): readonly Scalar[] | undefined {
    const length = this.length(step);
    if (length === undefined) return undefined;
    return this.diverging(step) ?? this.list(step).longest.slice(0, length);
  }

  /** The steps from one number up to another, as the history has them. */
  decoded(first: number, end: number): Step[] {
    const steps: Step[] = [];
    for (let step = first; step < end; step += this.#paired.has(step) ? 2 : 1) {
      const { key } = this.list(step);
      const value = this.appended(step);
      if (value === undefined) steps.push(["read", key, this.values(step)]);
      else if (!this.#paired.has(step)) steps.push(["append", key, value]);
      else if (isTombstone(value)) steps.push(["delete", key, this.values(step + 1)]);
      else steps.push(["overwrite", key, value, this.values(step + 1)?.slice(0, -1)]);
    }
    return steps;
  }

  /** The steps on a list, in order. The steps of one transaction are adjacent. */
  on({ lastStep }: StoredList): number[] {
    const steps = [];
    for (let step = lastStep; step !== NONE; step = this.#previous.get(step)) steps.push(step);
    return steps.reverse();
  }
}

/** The transactions and fork points of a history. */
export class Operations {
  /** The branches, each after its parent. */
  readonly branches: Branch[] = [];
  readonly steps: Steps = new Steps();
  readonly ways: Ways = new Ways();
  readonly labels: Map<number, string> = new Map();
  /** For each operation, its flags and its branch. */
  readonly flags: Column = new Column();
  readonly firstSteps: Column = new Column();
  readonly ends: Column = new Column();
  readonly lines: Column = new Column();
  /** True if some line has several events. */
  hasSharedLines = false;

  /** The current time, which is the number of operations. */
  get now(): number {
    return this.flags.length;
  }

  get(id: number): Operation {
    return new Operation(this, id);
  }

  /** Adds an operation with an unknown outcome. */
  begin(
    { kind, branch, steps, label, line, isInvoked }:
      & Pick<Operation, "kind" | "branch" | "steps" | "label" | "line">
      & { readonly isInvoked: boolean },
  ): Operation {
    const flags = KINDS.indexOf(kind) + (isInvoked ? INVOKED : 0);
    const id = this.flags.push((branch.index << FLAG_BITS) + flags);
    this.firstSteps.push(this.steps.size);
    this.ends.push(NEVER);
    this.lines.push(line);
    if (label !== undefined) this.labels.set(id, label);
    for (const step of steps) this.steps.add(id, branch, step);
    return this.get(id);
  }

  end({ id }: Operation, outcome: Outcome, line: number): void {
    if (outcome !== "unknown") {
      this.flags.set(id, this.flags.get(id) + (outcome === "ok" ? OK : FAILED));
    }
    this.lines.set(id, line);
    if (outcome === "ok") this.ends.set(id, this.now);
  }
}

/** A transaction or a fork point: a view of one row of {@link Operations}. Compare views by id. */
export class Operation {
  readonly #table: Operations;

  constructor(table: Operations, readonly id: number) {
    this.#table = table;
  }

  get #flags(): number {
    return this.#table.flags.get(this.id);
  }

  get kind(): typeof KINDS[number] {
    return KINDS[this.#flags & KIND]!;
  }

  /** True for a mark or a clone. It counts as a read of every key, whose result a branch reveals. */
  get isFork(): boolean {
    const { kind } = this;
    return kind === "mark" || kind === "clone";
  }

  /** The branch that the operation runs on. */
  get branch(): Branch {
    return this.#table.branches[this.#flags >>> FLAG_BITS]!;
  }

  /** The name of a mark, or of the volume that a clone makes. */
  get label(): string | undefined {
    return this.#table.labels.get(this.id);
  }

  /** The time of the invocation, or -1 if the history has none. */
  get began(): number {
    return this.#flags & INVOKED ? this.id : NONE;
  }

  /** The time of the acknowledgement; later than all times if there is none. */
  get ended(): number {
    return this.#table.ends.get(this.id);
  }

  /** The line of the operation's last event. */
  get line(): number {
    return this.#table.lines.get(this.id);
  }

  /** The position among the operations of the same line, from 1; undefined if there is no other. */
  get placeOnLine(): number | undefined {
    const { hasSharedLines, lines, now } = this.#table;
    if (!hasSharedLines) return undefined;
    const { line } = this;
    const ids = [];
    for (let id = 0; id < now; id++) if (lines.get(id) === line) ids.push(id);
    return ids.length > 1 ? ids.indexOf(this.id) + 1 : undefined;
  }

  get outcome(): Outcome {
    return this.#flags & OK ? "ok" : this.#flags & FAILED ? "failed" : "unknown";
  }

  /** The number of the first step. */
  get firstStep(): number {
    return this.#table.firstSteps.get(this.id);
  }

  /** The number after that of the last step. */
  get endOfSteps(): number {
    const { firstSteps, now, steps } = this.#table;
    return this.id + 1 < now ? firstSteps.get(this.id + 1) : steps.size;
  }

  /** The steps, with the lists that were read. They are decoded on each access. */
  get steps(): readonly Step[] {
    return this.#table.steps.decoded(this.firstStep, this.endOfSteps);
  }

  get isReadOnly(): boolean {
    const { firstStep, endOfSteps } = this;
    for (let step = firstStep; step < endOfSteps; step++) {
      if (this.#table.steps.appended(step) !== undefined) return false;
    }
    return true;
  }

  /** Records the ways in which the transaction has written its values. */
  setWays(ways: readonly WayOfValue[]): void {
    const byValue = new Map<Scalar | undefined, WayOfValue>(ways.map((way) => [way?.value, way]));
    for (let step = this.firstStep; step < this.endOfSteps; step++) {
      const value = this.#table.steps.appended(step);
      if (value !== undefined && byValue.has(value)) {
        this.#table.ways.set(step, byValue.get(value)!);
      }
    }
  }

  /** The way in which the transaction has written a value, if the history has it. */
  wayOf(value: Scalar): string | undefined {
    for (let step = this.firstStep; step < this.endOfSteps; step++) {
      if (this.#table.steps.appended(step) === value) return this.#table.ways.textOf(step);
    }
    return undefined;
  }

  /** Was this operation acknowledged before the other began? */
  precedes(other: Operation): boolean {
    return this.ended <= other.began;
  }
}

/**
 * Builds the branch tree of a history, and the real-time order of its operations, from its events.
 *
 * @module
 */
import {
  FAULTS,
  FIRST_VOLUME,
  HistoryError,
  type HistoryEvent,
  isScalar,
  OTHER_WORKLOADS,
  type Outcome,
  type Scalar,
  type Step,
  stepsOf,
} from "./event.ts";
import { Graph } from "./graph.ts";
import { Branch, type List, type Operation, type Read } from "./tree.ts";

const OUTCOMES: ReadonlyMap<unknown, Outcome> = new Map([
  ["ok", "ok"],
  ["failed", "failed"],
  ["fail", "failed"],
  ["unknown", "unknown"],
  ["info", "unknown"],
]);

/** An operation in progress, with the handler for the event that completes it. */
interface Pending {
  readonly f: string;
  readonly line: number;
  readonly operation?: Operation;
  readonly end?: (outcome: Outcome, line: number) => void;
}

/** A read that disagrees with the appends of its own transaction. */
export interface InconsistentRead {
  readonly list: List;
  readonly read: Read;
  /** What the transaction had appended to the list before the read. */
  readonly own: readonly Scalar[];
}

/** A client history, built event by event. Pass it to `checkHistory` for the verdicts. */
export class History {
  /** The branches, each after its parent. */
  readonly branches: Branch[] = [new Branch(FIRST_VOLUME)];
  /** The operations, with their real-time order. */
  readonly graph: Graph = new Graph();
  /** The reads that disagree with their own transaction. */
  readonly inconsistentReads: InconsistentRead[] = [];
  /** The number of transactions with each outcome. An unfinished transaction counts as unknown. */
  readonly transactions: Record<Outcome, number> = { ok: 0, failed: 0, unknown: 0 };
  /** How many events were added. */
  events = 0;
  /** The branch of each volume, or why the volume cannot be used. */
  readonly #volumes = new Map<string, Branch | string>([[FIRST_VOLUME, this.branches[0]!]]);
  readonly #marks = new Map<unknown, Operation>();
  readonly #pending = new Map<Scalar, Pending>();
  /** The graph node for the current time, which follows every completed operation. */
  #now = this.graph.add();

  /**
   * Adds the next event.
   *
   * @throws {HistoryError} If the event is malformed, or its branch is ambiguous.
   */
  add(event: HistoryEvent, line: number): void {
    this.events++;
    if (typeof event !== "object" || event === null || !isScalar(event.process)) {
      throw new HistoryError(line, 'expected an event with "type" and "process"');
    }
    const { type, process, f = "txn" } = event;
    if (process === "nemesis") return;
    const pending = this.#pending.get(process);
    if (type === "invoke") {
      if (pending === undefined) {
        this.#pending.set(process, this.#begin(event, line));
        return;
      }
      const found =
        `process ${process} begins an operation before that of line ${pending.line} ends`;
      throw new HistoryError(line, found);
    }
    const outcome = OUTCOMES.get(type);
    if (outcome === undefined) {
      throw new HistoryError(line, `"type" is invoke, ok, failed or unknown, not ${type}`);
    }
    if (pending?.f !== f) throw new HistoryError(line, `process ${process} has begun no ${f}`);
    this.#pending.delete(process);
    if (f === "txn") this.#endTransaction(pending.operation!, outcome, event, line);
    else pending.end?.(outcome, line);
  }

  #begin(event: HistoryEvent, line: number): Pending {
    const { f = "txn" } = event;
    if (f === "txn") return { f, line, operation: this.#beginTransaction(event, line) };
    if (f === "mark") return { f, line, end: this.#beginMark(event, line) };
    if (f === "backtrack") return { f, line, end: this.#beginBacktrack(event, line) };
    if (f === "clone") return { f, line, end: this.#beginClone(event, line) };
    if (f === "delete" || FAULTS.includes(f)) return { f, line };
    throw new HistoryError(line, `"${f}" is not a transaction: ${OTHER_WORKLOADS}`);
  }

  #branchOf({ volume = FIRST_VOLUME }: HistoryEvent, line: number): Branch {
    const branch = this.#volumes.get(volume) ??
      `no clone has made it; ${FIRST_VOLUME} is the first`;
    if (typeof branch !== "string") return branch;
    throw new HistoryError(line, `the state of volume ${volume} is not known: ${branch}`);
  }

  /**
   * Creates an operation. A replica may lag, so its reads are not ordered after completed
   * operations.
   */
  #operation(kind: Operation["kind"], event: HistoryEvent, line: number): Operation {
    const isFork = kind === "mark" || kind === "clone";
    const operation: Operation = {
      id: this.graph.size,
      kind,
      branch: this.#branchOf(event, line),
      steps: isFork ? [] : stepsOf(event, line),
      label: isFork ? (kind === "mark" ? event.mark : event.as) : undefined,
      began: this.events,
      ended: Infinity,
      line,
      outcome: "unknown",
      isCommitted: false,
    };
    this.graph.add(operation);
    if (kind !== "replica read") this.graph.link(this.#now, operation.id, "realtime");
    return operation;
  }

  /** Orders an operation before all operations that begin from now on. */
  #takesEffect(operation: Operation): void {
    operation.ended = Math.min(operation.ended, this.events);
    operation.isCommitted = true;
    if (this.#now !== this.graph.size - 1) {
      const next = this.graph.add();
      this.graph.link(this.#now, next, "realtime");
      this.#now = next;
    }
    this.graph.link(operation.id, this.#now, "realtime");
  }

  #beginTransaction(event: HistoryEvent, line: number): Operation {
    const transaction = this.#operation(
      event.replica ? "replica read" : "transaction",
      event,
      line,
    );
    this.transactions.unknown++;
    for (const step of transaction.steps) {
      if (step[0] !== "append") continue;
      const [, key, value] = step;
      if (event.replica) throw new HistoryError(line, "a transaction on a replica cannot append");
      const { writers, appended } = transaction.branch.list(key);
      if (writers.has(value)) {
        const found = `${value} is appended to key ${key} on line ${writers.get(value)!.line} too`;
        throw new HistoryError(line, `${found}; the values of a key must be unique`);
      }
      writers.set(value, transaction);
      appended.push(value);
    }
    return transaction;
  }

  #endTransaction(transaction: Operation, outcome: Outcome, event: HistoryEvent, line: number) {
    this.transactions.unknown--;
    this.transactions[outcome]++;
    if (outcome === "ok") {
      const steps = stepsOf(event, line);
      if (!areSame(steps, transaction.steps)) {
        throw new HistoryError(
          line,
          `these operations were not invoked on line ${transaction.line}`,
        );
      }
      for (let i = 0; i < steps.length; i++) this.#read(transaction, steps, i);
      this.#takesEffect(transaction);
    }
    transaction.outcome = outcome;
    transaction.line = line;
  }

  /**
   * Records step `index` if it is a read. The read is inconsistent unless it ends with the
   * transaction's earlier appends and has none of its later appends.
   */
  #read(transaction: Operation, steps: readonly Step[], index: number): void {
    const step = steps[index]!;
    if (step[0] === "append") return;
    const list = transaction.branch.list(step[1]);
    const values = step[2] ?? [];
    const read = list.observe(transaction, values);
    const own: Scalar[] = [];
    let isConsistent = true;
    for (let i = 0; i < steps.length; i++) {
      const other = steps[i]!;
      if (other[0] !== "append" || other[1] !== list.key) continue;
      if (i < index) own.push(other[2]);
      else isConsistent &&= !values.includes(other[2]);
    }
    if (isConsistent && own.every((value, i) => values.at(i - own.length) === value)) return;
    this.inconsistentReads.push({ list, read, own });
  }

  #forkEnds(fork: Operation, outcome: Outcome, line: number): void {
    Object.assign(fork, { outcome, line });
    if (outcome === "ok") this.#takesEffect(fork);
  }

  #beginMark(event: HistoryEvent, line: number) {
    const earlier = this.#marks.get(event.mark);
    if (typeof event.mark !== "string" || earlier && earlier.outcome !== "failed") {
      throw new HistoryError(line, 'a mark needs a new name in "mark"');
    }
    const mark = this.#operation("mark", event, line);
    this.#marks.set(event.mark, mark);
    return (outcome: Outcome, line: number) => this.#forkEnds(mark, outcome, line);
  }

  #markOf({ mark: name, volume = FIRST_VOLUME }: HistoryEvent, line: number): Operation {
    const mark = this.#marks.get(name);
    if (mark?.outcome === "ok" && mark.branch.volume === volume) return mark;
    throw new HistoryError(line, `volume ${volume} has no mark ${name}`);
  }

  /**
   * Begins a backtrack. Open transactions stay on the old branch, and none may begin until it ends.
   */
  #beginBacktrack(event: HistoryEvent, began: number) {
    const fork = this.#markOf(event, began);
    const { volume } = fork.branch;
    const before = this.#volumes.get(volume)!;
    this.#volumes.set(volume, `the backtrack of line ${began} has not succeeded or failed`);
    return (outcome: Outcome, line: number) => {
      if (outcome === "failed") this.#volumes.set(volume, before);
      if (outcome === "ok") this.#addBranch(new Branch(volume, { fork, kind: "backtrack", line }));
    };
  }

  #beginClone(event: HistoryEvent, began: number) {
    const { as: volume, mark } = event;
    if (typeof volume !== "string" || this.#volumes.has(volume)) {
      throw new HistoryError(began, 'a clone needs the name of a new volume in "as"');
    }
    const kind = mark === undefined ? "clone" : "restore";
    const fork = kind === "clone"
      ? this.#operation(kind, event, began)
      : this.#markOf(event, began);
    this.#volumes.set(volume, `the clone of line ${began} has not succeeded`);
    return (outcome: Outcome, line: number) => {
      if (kind === "clone") this.#forkEnds(fork, outcome, line);
      if (outcome === "failed") this.#volumes.delete(volume);
      if (outcome === "ok") this.#addBranch(new Branch(volume, { fork, kind, line }));
    };
  }

  #addBranch(branch: Branch): void {
    this.branches.push(branch);
    this.#volumes.set(branch.volume, branch);
  }
}

/** Are these the same operations, apart from the lists that were read? */
function areSame(steps: readonly Step[], invoked: readonly Step[]): boolean {
  return steps.length === invoked.length && steps.every((step, i) => {
    const other = invoked[i]!;
    return step[1] === other[1] &&
      (step[0] === "append"
        ? other[0] === "append" && step[2] === other[2]
        : other[0] !== "append");
  });
}

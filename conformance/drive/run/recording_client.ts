/**
 * The client through which every transaction of a run goes to the store, and into the history.
 *
 * @module
 */
import { type HistoryEvent, isWrite, type Scalar, type Step } from "../../../spec/history/mod.ts";
import type { Reply, Requests } from "../api/adapter.ts";
import type { CheckedReply } from "../protocol/channel.ts";
import type { AdapterConnection } from "../protocol/connection.ts";
import { Answers } from "./answers.ts";
import type { Journal } from "./journal.ts";
import { completionOf, corrupt, detailsOf, invocationOf } from "./workload/values.ts";
import type { SentTransaction, Workload } from "./workload/workload.ts";

/** A transaction that was sent. */
export interface Transaction {
  readonly request: Requests["transact"];
  readonly process: number;
  /** The line of the transaction's invocation in the history. */
  readonly line: number;
  readonly begun: SentTransaction;
}

/** A transaction that is `ok`, with the results of its reads. */
export interface Completion {
  readonly volume: string;
  readonly steps: readonly Step[];
  /** The line of the completion in the history. */
  readonly line: number;
}

/** Receives the end of a transaction: its completion if it is `ok`. */
type OnEnd = (completion: Completion | undefined) => void;

/** Follows what a {@link RecordingClient} records. */
export interface RecordingListener {
  /** Called for each event, with its line in the history. */
  onEvent(event: HistoryEvent, line: number): void;
  /** Called for each commit, with the history line on which it began. */
  onCommit(line: number): void;
}

/** Sends transactions, records their outcomes, and counts the commits. */
export class RecordingClient {
  /** How many transactions with a write each volume has acknowledged. */
  readonly commits = new Map<string, number>();
  /** When each volume last acknowledged a commit. Unit: milliseconds. */
  readonly lastCommitAt = new Map<string, number>();
  /** The size of the values that all volumes have acknowledged. Unit: bytes. */
  writtenBytes = 0;
  /** How the adapter has answered the clients and the operator. */
  readonly answers: Answers = new Answers();
  readonly #connection: AdapterConnection;
  readonly #workload: Workload;
  readonly #listener: RecordingListener;
  readonly #began: number;
  /** For each node that has acknowledged a commit, if it is named: the last line at which such a commit began. */
  readonly #newestCommits = new Map<string | undefined, number>();
  readonly #open = new Set<Transaction>();
  /**
   * The process ids without an open transaction. As in Jepsen, an unknown outcome retires the id.
   */
  readonly #idle: number[] = [];
  #processes = 0;

  constructor(
    connection: AdapterConnection,
    readonly history: Journal,
    workload: Workload,
    listener: RecordingListener,
  ) {
    this.#connection = connection;
    this.#workload = workload;
    this.#listener = listener;
    this.#began = connection.now;
  }

  /** How many transactions with a write all volumes have acknowledged. */
  get totalCommits(): number {
    return this.commits.values().reduce((sum, count) => sum + count, 0);
  }

  /** The transactions that have not ended. */
  get open(): ReadonlySet<Transaction> {
    return this.#open;
  }

  /** Is a transaction open on `volume`, or on any volume if none is given? */
  isBusy(volume?: string): boolean {
    return this.#open.values().some(({ request }) => (volume ?? request.volume) === request.volume);
  }

  /** Has a transaction committed that began after a history line? With `node`, another node's answer does not count. */
  hasCommittedAfter(line: number, node?: string): boolean {
    return this.#newestCommits.entries().some(([answerer = node, began]) =>
      began > line && (node === undefined || answerer === node)
    );
  }

  /** Adds an event to the history and returns its line number. */
  record(event: HistoryEvent): number {
    const time = Math.round((this.#connection.now - this.#began) * 1e3) * 1e3;
    this.#workload.observe(event);
    const line = this.history.add(Object.assign(event, { time }));
    this.#listener.onEvent(event, line);
    return line;
  }

  /** Begins one transaction. */
  run(request: Requests["transact"], onEnd: OnEnd): Transaction {
    const transaction = this.#invoke(request);
    this.#open.add(transaction);
    this.#connection.send("transact", request, (reply) => onEnd(this.#end(transaction, reply)));
    return transaction;
  }

  /** Records the invocation of a transaction that the caller sends. Returns the function for its reply. */
  recordInvocation(request: Requests["transact"]): (reply: Reply) => void {
    const transaction = this.#invoke(request);
    return (reply) => this.#end(transaction, reply);
  }

  #invoke(request: Requests["transact"]): Transaction {
    const process = this.#idle.pop() ?? this.#processes;
    if (process === this.#processes) this.#processes++;
    const { volume, operations } = request;
    const line = this.record(eventOf("invoke", process, request, operations.map(invocationOf)));
    return { request, process, line, begun: this.#workload.begin(volume, operations) };
  }

  #end(transaction: Transaction, reply: CheckedReply): Completion | undefined {
    const { outcome, reads, node, malformed } = reply;
    const { request, request: { operations, volume }, process, begun } = transaction;
    begun.end(outcome);
    this.#open.delete(transaction);
    // A node that is not the writer may reject every transaction.
    if (request.replica) this.answers.add("replica read", reply);
    else if (request.node === undefined) this.answers.addTransaction(operations, reply);
    if (malformed !== undefined) this.answers.malformed.push(malformed);
    if (outcome !== "unknown") this.#idle.push(process);
    const isNamed = node !== undefined &&
      (request.replica || this.#connection.store.nodes.length > 1);
    const answerer = isNamed && { node };
    if (outcome !== "ok") {
      const type = outcome === "unknown" ? outcome : "failed";
      const event = eventOf(type, process, request, operations.map(invocationOf));
      this.record({ ...event, ...answerer, ...detailsOf(reply) });
      return undefined;
    }
    const lists = (reads ?? []).map((list) => this.#unpadded(list));
    const value = completionOf(operations, lists, begun.known);
    const event = eventOf("ok", process, request, value);
    const line = this.record({ ...event, ...answerer, ...detailsOf(reply) });
    if (operations.some(isWrite)) {
      this.commits.set(volume, (this.commits.get(volume) ?? 0) + 1);
      for (const [, , value, text] of operations) {
        this.writtenBytes += `${text ?? value ?? ""}`.length;
      }
      this.lastCommitAt.set(volume, this.#connection.now);
      this.#newestCommits.set(node, Math.max(this.#newestCommits.get(node) ?? 0, transaction.line));
      this.#listener.onCommit(transaction.line);
    }
    return { volume, steps: value, line };
  }

  #unpadded(list: readonly (number | string)[]): Scalar[] {
    return list.map((read) => {
      const value = this.#workload.values.unpadded(read);
      if (value !== undefined) return value;
      const expected = typeof read === "number" ? "string" : "number";
      if (this.#connection.rightAnswers.valueTypes.has(expected)) return corrupt(read);
      throw this.#connection.error(
        typeof read === "number"
          ? "returns no padding: for --value-size, store and return the fourth element of an append"
          : `returns the text ${
            JSON.stringify(read.slice(0, 40))
          } for a value: return numbers, as they were appended`,
      );
    });
  }
}

function eventOf(
  type: HistoryEvent["type"],
  process: number,
  { volume, node, replica, connection }: Requests["transact"],
  value: readonly Step[],
): HistoryEvent {
  const event = { type, process, f: "txn", volume, value, ...connection && { connection } };
  return replica ? { ...event, replica } : node === undefined ? event : { ...event, node };
}

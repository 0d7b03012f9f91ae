/**
 * The clients of a run, which send the transactions of the workload and record their outcomes.
 *
 * @module
 */
import { Random } from "../../../model/checker/mod.ts";
import {
  FIRST_VOLUME,
  type HistoryEvent,
  isWrite,
  type Scalar,
  type Step,
} from "../../../spec/history/mod.ts";
import type { AdapterConnection } from "../protocol/connection.ts";
import type { CheckedReply } from "../protocol/channel.ts";
import type { Reply, Requests } from "../api/adapter.ts";
import { NodeLayout } from "../schedule/node_sets.ts";
import type { Plan } from "../schedule/plan.ts";
import { hasReaders } from "../schedule/support.ts";
import { Answers } from "./answers.ts";
import { ClientConnections } from "./workload/client_connections.ts";
import type { Journal } from "./journal.ts";
import { Readers } from "./readers.ts";
import { LoadWatch } from "./workload/load_watch.ts";
import { completionOf, corrupt, detailsOf, invocationOf } from "./workload/values.ts";
import { type SentTransaction, Workload } from "./workload/workload.ts";

/** The maximum number of open transactions per client, however slow the store is. */
const MAX_OPEN = 12;

/** The most transactions on a volume in one timeout period, so that a fast store's history stays small. */
const ALLOWANCE = 100;

/** The fraction of the timeout that a client waits after a transaction that is not `ok`. */
const REST = 0.1;

/** The first pace of roaming clients, which is fast enough to time a takeover. Unit: timeouts. */
const FIRST_PACE = 0.04;

/** The share of a roaming client's transactions that are made only of reads, besides those by chance. */
const ROAMING_READS = 0.3;

/** How many commits in a row a store must have time for, between two transactions of a roaming client. */
const COMMITS_PER_PACE = 4;

/** A period in which each node gets reads in quick succession. Unit of its times: milliseconds. */
interface Burst {
  readonly clients: readonly Client[];
  readonly gap: number;
  readonly end: number;
}

/** A client, which begins a transaction when its previous one has ended or timed out. */
interface Client {
  readonly volume: string;
  /** The node that the client is connected to, such as a former writer. */
  readonly node?: string;
  /** When the client begins its next transaction. Unit: milliseconds. */
  due: number;
  /** How many of the client's transactions have not ended. */
  pending?: number;
  /** The client's latest transaction, which may have ended. */
  open?: Transaction | undefined;
}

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

/** Runs transactions on the volumes of one run, and records them. */
export class Clients {
  /** The number of clients of each volume. */
  readonly count: number;
  /** How many transactions with a write each volume has acknowledged. */
  readonly commits = new Map<string, number>();
  /** When each volume last acknowledged a commit. Unit: milliseconds. */
  readonly lastCommitAt = new Map<string, number>();

  /** The size of the values that all volumes have acknowledged. Unit: bytes. */
  writtenBytes = 0;
  /** The number of active clients per volume. */
  active: number;
  /** True if the clients may begin any number of transactions. */
  isFullLoad = false;
  /** True if each transaction on the writer writes one key, and reads the other keys. */
  hasCrossReads = false;
  /** True if the client that stays with a node only reads. */
  isPinnedReadOnly = false;
  /** The mean time between the transactions of a roaming client. Unit: milliseconds. */
  pace: number;
  /** How the adapter has answered the clients and the operator. */
  readonly answers = new Answers();
  readonly connections: ClientConnections;
  readonly workload: Workload;
  readonly load: LoadWatch;
  /** The readers of the store's change feed, if the run has any. */
  readonly readers: Readers | undefined;
  readonly #connection: AdapterConnection;
  readonly #onCommit: (line: number) => void;
  readonly #began: number;
  readonly #clients = new Map<string, Client[]>();
  /** The volumes that are in the middle of a backtrack or a deletion, each with its clients. */
  readonly #suspended = new Map<string, Client[]>();
  /** How many transactions have begun on each volume in the present period. */
  readonly #begun = new Map<string, number>();
  #periodEnd = -Infinity;
  /** For each node that has acknowledged a commit, if it is named: the last line at which such a commit began. */
  readonly #newestCommits = new Map<string | undefined, number>();
  readonly #open = new Set<Transaction>();
  /**
   * The process ids without an open transaction. As in Jepsen, an unknown outcome retires the id.
   */
  readonly #idle: number[] = [];
  #processes = 0;
  #isFilling = false;
  #pinned: Client | undefined;
  /** One client for each node, once the clients roam. */
  #roaming: readonly Client[] | undefined;
  #burst: Burst | undefined;
  /** The shortest time that the commit of a roaming client has taken. Unit: milliseconds. */
  #fastestCommit: number;
  readonly #random: Random;

  /** @param onCommit Called for each commit, with the history line on which it began. */
  constructor(
    connection: AdapterConnection,
    readonly history: Journal,
    plan: Plan,
    onCommit: (line: number) => void,
  ) {
    const { seed, workload = {} } = plan;
    this.#connection = connection;
    this.#onCommit = onCommit;
    this.connections = new ClientConnections(connection.store.connections, new Random(seed + 1));
    this.#began = connection.now;
    this.workload = new Workload(seed, connection.store, workload);
    this.load = new LoadWatch(connection.store.batches);
    this.count = workload.clients ?? connection.store.clients;
    this.active = this.count;
    this.pace = FIRST_PACE * connection.store.timeoutSeconds * 1000;
    this.#fastestCommit = connection.store.timeoutSeconds * 1000 / COMMITS_PER_PACE;
    this.#random = new Random(seed + 2);
    if (!hasReaders(plan, connection.store)) return;
    const layout = new NodeLayout(connection.store);
    const site = { connection, values: this.workload.values, record: this.record.bind(this) };
    this.readers = new Readers({ ...site, nodes: layout.frontendsAmong(layout.all) }, seed + 3);
  }

  /** The volumes that clients use. */
  get volumes(): string[] {
    return [...this.#clients.keys()];
  }

  /** How many transactions with a write all volumes have acknowledged. */
  get totalCommits(): number {
    return this.commits.values().reduce((sum, count) => sum + count, 0);
  }

  /** Does a volume exist, even if it is in the middle of a backtrack? */
  hasVolume(volume: string): boolean {
    return this.#clients.has(volume) || this.#suspended.has(volume);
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
    this.workload.observe(event);
    this.load.observe(event);
    const line = this.history.add(Object.assign(event, { time }));
    this.readers?.observe(event, line);
    return line;
  }

  /** Starts the workload on a volume. */
  connect(volume: string): void {
    const clients = Array.from({ length: this.count }, () => ({ volume, due: -Infinity }));
    this.#clients.set(volume, clients);
    this.#suspended.delete(volume);
  }

  /**
   * Stops the workload on a volume, so that its pages stay shared. The volume is still read at the
   * end.
   */
  leaveIdle(volume: string): void {
    this.#clients.set(volume, []);
  }

  /** The volumes that are not idle. */
  get busyVolumes(): string[] {
    return this.volumes.filter((volume) => this.#clients.get(volume)!.length > 0);
  }

  /** Stops using a volume, until it is resumed or connected again. */
  suspend(volume: string): void {
    this.#suspended.set(volume, this.#clients.get(volume)!);
    this.#clients.delete(volume);
  }

  /** Uses a volume again as before, if it is suspended. */
  resume(volume: string): void {
    const clients = this.#suspended.get(volume);
    if (clients !== undefined) this.#clients.set(volume, clients);
    this.#suspended.delete(volume);
  }

  /** Forgets a suspended volume, which has been deleted. */
  disconnect(volume: string): void {
    this.#suspended.delete(volume);
  }

  /** Lets at least one client work on each volume, until the result is disposed of. */
  atLeastOne(): Disposable {
    const { active } = this;
    this.active ||= 1;
    return { [Symbol.dispose]: () => this.active = active };
  }

  /** If the clients rest, lets them send small writes, until the result is disposed of. */
  fillingLog(): Disposable {
    const { active } = this;
    this.#isFilling = active === 0;
    this.active ||= this.count;
    return {
      [Symbol.dispose]: () => {
        this.#isFilling = false;
        this.active = active;
      },
    };
  }

  /** Lets no client work, until the result is disposed of. */
  resting(): Disposable {
    const { active } = this;
    this.active = 0;
    return { [Symbol.dispose]: () => this.active = active };
  }

  /** Lets the clients begin as many transactions as they may in one timeout period. */
  renewAllowance(): void {
    this.#begun.clear();
  }

  /** Ends the back-off of the clients whose last transaction has failed, because the fault has ended. */
  wake(): void {
    for (const client of [...this.#clients.values()].flat()) {
      if (client.open !== undefined && !this.#open.has(client.open)) client.due = -Infinity;
    }
  }

  /**
   * Pins one extra client to `node`, whether or not that is the writer. Only the last call counts.
   */
  stayWith(node: string): void {
    this.#pinned = { volume: FIRST_VOLUME, node, due: -Infinity };
  }

  /**
   * Gives each of some nodes a client of its own. From now on, no client waits for its last transaction.
   * Many outcomes are then unknown, which would leave the order of a deleted key's versions open.
   */
  roam(nodes: readonly string[]): void {
    this.#roaming = nodes.map((node) => ({ volume: FIRST_VOLUME, node, due: -Infinity }));
    this.workload.drawsDeletes = false;
  }

  /** Sends each of some nodes one read after another, at least `gap` apart. Unit: milliseconds. */
  beginBurst(nodes: readonly string[], duration: number, gap: number): void {
    const clients = nodes.map((node) => ({ volume: FIRST_VOLUME, node, due: -Infinity }));
    this.#burst = { clients, gap, end: this.#connection.now + duration };
  }

  /** The longest time for which {@link work} may go uncalled, if a burst needs it sooner than a tick. */
  get longestRest(): number {
    return this.#burst && this.#connection.now < this.#burst.end ? this.#burst.gap : Infinity;
  }

  #readInBurst({ clients, gap, end }: Burst, now: number): void {
    for (const client of now < end ? clients : []) {
      if (client.due > now) continue;
      client.due = Infinity;
      const { volume, node } = client;
      const request = { volume, node: node!, operations: this.workload.reads(volume) };
      this.run({ ...request, ...this.connections.next() }, () => client.due = now + gap);
    }
  }

  /** Is a transaction open on `volume`, or on any volume if none is given? */
  isBusy(volume?: string): boolean {
    return this.#open.values().some(({ request }) => (volume ?? request.volume) === request.volume);
  }

  /** Starts a transaction for each client that is due. */
  work(): void {
    const { now, store } = this.#connection;
    if (now >= this.#periodEnd) {
      this.#periodEnd = now + store.timeoutSeconds * 1000;
      this.renewAllowance();
    }
    for (const clients of this.#clients.values()) {
      for (let i = 0; i < this.active && i < clients.length; i++) this.#offer(clients[i]!, now);
    }
    this.readers?.work();
    const isUsed = this.active > 0 && this.#clients.get(FIRST_VOLUME)?.length;
    if (!isUsed) return;
    if (this.#burst) this.#readInBurst(this.#burst, now);
    if (this.#pinned) this.#offer(this.#pinned, now);
    for (const client of this.#roaming ?? []) this.#offer(client, now);
  }

  #offer(client: Client, now: number): void {
    if (client.due > now) return;
    if (this.#roaming && !this.#fills(client)) return this.#beginPaced(client, now);
    const timeout = this.#connection.store.timeoutSeconds * 1000;
    const begun = this.#begun.get(client.volume) ?? 0;
    const isSpent = begun >= ALLOWANCE && !this.isFullLoad;
    if (isSpent || this.#open.size >= MAX_OPEN * this.count) return;
    this.#begun.set(client.volume, begun + 1);
    client.due = now + timeout;
    const transaction = this.run(this.#requestOf(client), (completion) => {
      if (client.open !== transaction) return;
      client.due = completion ? -Infinity : this.#connection.now + REST * timeout;
    });
    client.open = transaction;
  }

  /** A client slows down while its node does not answer, and never asks more than the store can commit. */
  #beginPaced(client: Client, now: number): void {
    const pace = () => Math.max(this.pace, COMMITS_PER_PACE * this.#fastestCommit);
    client.pending = (client.pending ?? 0) + 1;
    client.due = now + client.pending * pace() * (0.5 + this.#random.fraction());
    this.run(this.#requestOf(client), (completion) => {
      const { now: end } = this.#connection;
      if (completion?.steps.some(isWrite)) {
        this.#fastestCommit = Math.min(this.#fastestCommit, end - now);
      }
      client.pending!--;
      client.due = Math.min(client.due, end + pace());
    });
  }

  /** Decides whether a client's next transaction has no write. Only then can a stale node answer it alone. */
  #onlyReads(client: Client): boolean {
    if (client === this.#pinned) return this.isPinnedReadOnly;
    return client.node !== undefined && this.#random.fraction() < ROAMING_READS;
  }

  #fills({ node }: Client): boolean {
    return this.#isFilling && node === undefined;
  }

  #requestOf(client: Client): Requests["transact"] {
    const { replicas } = this.#connection.store;
    const { volume, node } = client;
    if (this.#fills(client)) {
      return { volume, operations: this.workload.filler(volume), ...this.connections.next() };
    }
    const mayUseReplica = node === undefined ? replicas : this.#canReadReplicaOn(node);
    const isOnReplica = mayUseReplica && this.workload.drawsReplica(volume);
    const operations = isOnReplica || this.#onlyReads(client)
      ? this.workload.reads(volume)
      : this.hasCrossReads
      ? this.workload.crossReads(volume)
      : this.workload.mixed(volume);
    const target = { ...isOnReplica && { replica: true } as const, ...node && { node } };
    return { volume, operations, ...target, ...this.connections.next() };
  }

  #canReadReplicaOn(node: string): boolean {
    const { readsOnEveryNode, nodes } = this.#connection.store;
    return readsOnEveryNode && nodes.some(({ name }) => name === node);
  }

  /** The transactions that read every key of a volume, on a new connection. */
  readsOfAll(volume: string): Requests["transact"][] {
    const connection = this.connections.fresh();
    return this.workload.readsOfAll(volume).map((operations) => ({
      volume,
      operations,
      ...connection,
    }));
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
    return { request, process, line, begun: this.workload.begin(volume, operations) };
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
      this.#onCommit(transaction.line);
    }
    return { volume, steps: value, line };
  }

  #unpadded(list: readonly (number | string)[]): Scalar[] {
    return list.map((read) => {
      const value = this.workload.values.unpadded(read);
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

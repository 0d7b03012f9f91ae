/**
 * The clients of a run: Jepsen's list-append workload, and the history that it leaves.
 *
 * @module
 */
import { Random } from "../../../checker/mod.ts";
import { FIRST_VOLUME, type HistoryEvent, type Step } from "../../../spec/history/mod.ts";
import type { Connection } from "../protocol/connection.ts";
import type { ListOperation, Reply, Requests } from "../protocol/protocol.ts";
import { Answers } from "./answers.ts";
import { ClientConnections } from "./client_connections.ts";

/** The number of keys in use at once. */
const ACTIVE_KEYS = 4;
/** The number of appends after which a key is retired. */
const APPENDS_PER_KEY = 24;

/** The share of reads among operations. */
const READ_SHARE = 0.4;
/** The share of replica reads among transactions. */
const REPLICA_SHARE = 0.2;

/** The maximum number of open transactions per client, however slow the store is. */
const MAX_OPEN = 12;

/** The fraction of the timeout that a client waits after a transaction that is not `ok`. */
const REST = 0.1;

/** A client, which begins a transaction when its previous one has ended or timed out. */
interface Client {
  readonly volume: string;
  /** The former writer that the client is still connected to. */
  readonly node?: string;
  /** When the client begins its next transaction. Unit: milliseconds. */
  due: number;
  /** The client's latest transaction, which may have ended. */
  open?: Transaction | undefined;
}

/** A transaction that was sent. */
export interface Transaction {
  readonly request: Requests["transact"];
  readonly process: number;
  /** The line of the transaction's invocation in the history. */
  readonly line: number;
}

/** A transaction that is `ok`, with the results of its reads. */
export interface Completion {
  readonly volume: string;
  readonly steps: readonly Step[];
  /** The line of the completion in the history. */
  readonly line: number;
}

/** An acknowledged append, with the line of its acknowledgement. */
export interface Acknowledged {
  readonly key: number;
  readonly value: number;
  readonly line: number;
}

/** Receives the end of a transaction: its completion if it is `ok`. */
type OnEnd = (completion: Completion | undefined) => void;

/** Runs transactions on the volumes of one run, and records them. */
export class Clients {
  /** The history of the run. */
  readonly history: HistoryEvent[] = [];
  /** How many transactions with an append each volume has acknowledged. */
  readonly commits = new Map<string, number>();
  /** The acknowledged appends that each volume must have, inherited ones included. */
  readonly acknowledged = new Map<string, Acknowledged[]>([[FIRST_VOLUME, []]]);
  /** The number of active clients per volume. */
  active: number;
  /** How many more transactions may begin. */
  allowance = Infinity;
  /** True if each transaction on the writer appends to one key, and reads the other keys. */
  hasCrossReads = false;
  /** How the adapter has answered the clients and the operator. */
  readonly answers = new Answers();
  readonly connections: ClientConnections;
  readonly #connection: Connection;
  readonly #onCommit: (transaction: Transaction) => void;
  readonly #random: Random;
  readonly #began: number;
  readonly #clients = new Map<string, Client[]>();
  readonly #open = new Set<Transaction>();
  readonly #keys = Array.from({ length: ACTIVE_KEYS }, (_, key) => ({ key, appends: 0 }));
  /**
   * The process ids without an open transaction. As in Jepsen, an unknown outcome retires the id.
   */
  readonly #idle: number[] = [];
  #counts = { keys: ACTIVE_KEYS, values: 0, processes: 0 };
  #formerWriter: Client | undefined;

  constructor(connection: Connection, seed: number, onCommit: (one: Transaction) => void) {
    this.#connection = connection;
    this.#onCommit = onCommit;
    this.#random = new Random(seed);
    this.connections = new ClientConnections(connection.store.connections, this.#random);
    this.#began = connection.now;
    this.active = connection.store.clients;
  }

  /** The volumes that clients use. */
  get volumes(): string[] {
    return [...this.#clients.keys()];
  }

  /** Adds an event to the history and returns its line number. */
  record(event: HistoryEvent): number {
    const time = Math.round((this.#connection.now - this.#began) * 1e3) * 1e3;
    this.history.push(Object.assign(event, { time }));
    return this.history.length;
  }

  /** Starts the workload on a volume. */
  connect(volume: string): void {
    const { clients: length } = this.#connection.store;
    this.#clients.set(volume, Array.from({ length }, () => ({ volume, due: -Infinity })));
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

  /** Stops starting transactions on a volume. */
  disconnect(volume: string): void {
    this.#clients.delete(volume);
  }

  /**
   * Pins one extra client to `node`, even after that writer is replaced. Only the last call counts.
   */
  stayWith(node: string): void {
    this.#formerWriter = { volume: FIRST_VOLUME, node, due: -Infinity };
  }

  /** Is a transaction open on `volume`, or on any volume if none is given? */
  isBusy(volume?: string): boolean {
    return this.#open.values().some(({ request }) => (volume ?? request.volume) === request.volume);
  }

  /** Starts a transaction for each client that is due. */
  work(): void {
    const { now } = this.#connection;
    for (const clients of this.#clients.values()) {
      for (let i = 0; i < this.active && i < clients.length; i++) this.#offer(clients[i]!, now);
    }
    const isUsed = this.active > 0 && this.#clients.get(FIRST_VOLUME)?.length;
    if (isUsed && this.#formerWriter) this.#offer(this.#formerWriter, now);
  }

  #offer(client: Client, now: number): void {
    const { replicas, timeoutSeconds, clients } = this.#connection.store;
    if (client.due > now || this.allowance <= 0 || this.#open.size >= MAX_OPEN * clients) return;
    const { volume, node } = client;
    const isOnReplica = replicas && node === undefined && this.#random.fraction() < REPLICA_SHARE;
    const operations = this.hasCrossReads && !isOnReplica
      ? this.#crossReads()
      : this.#operations(isOnReplica ? 1 : READ_SHARE);
    const target = isOnReplica ? { replica: true } as const : node !== undefined && { node };
    this.allowance--;
    client.due = now + timeoutSeconds * 1000;
    const request = { volume, operations, ...target, ...this.connections.next() };
    const transaction = this.run(request, (completion) => {
      if (client.open !== transaction) return;
      client.due = completion ? -Infinity : this.#connection.now + REST * timeoutSeconds * 1000;
    });
    client.open = transaction;
  }

  #operations(readShare: number): ListOperation[] {
    const below = (limit: number) => Math.floor(this.#random.fraction() * limit);
    const operations: ListOperation[] = [];
    for (let left = below(this.#connection.store.transactionSize); left >= 0; left--) {
      const slot = this.#keys[below(ACTIVE_KEYS)]!;
      const isRead = this.#random.fraction() < readShare;
      operations.push(isRead ? ["read", slot.key] : this.#append(slot));
    }
    return operations;
  }

  /** Any two of these that overlap and append to different keys are a write skew, if both commit. */
  #crossReads(): ListOperation[] {
    const slots = this.#keys.slice(0, this.#connection.store.transactionSize);
    const own = slots[Math.floor(this.#random.fraction() * slots.length)]!;
    const reads = slots.filter((slot) => slot !== own).map(({ key }) => ["read", key] as const);
    return [...reads, this.#append(own)];
  }

  /** Returns an append of a new value to the key in `slot`. A full key is replaced by a new key. */
  #append(slot: { key: number; appends: number }): ListOperation {
    const { key } = slot;
    this.#counts.values++;
    slot.appends++;
    if (slot.appends === APPENDS_PER_KEY) {
      Object.assign(slot, { key: this.#counts.keys, appends: 0 });
      this.#counts.keys++;
    }
    return ["append", key, this.#counts.values];
  }

  /** The transactions that read every key of a volume, on a new connection. */
  readsOfAll(volume: string): Requests["transact"][] {
    const { transactionSize } = this.#connection.store;
    const reads = Array.from({ length: this.#counts.keys }, (_, key) => ["read", key] as const);
    const batches = Map.groupBy(reads, ([, key]) => Math.floor(key / transactionSize));
    const connection = this.connections.fresh();
    return [...batches.values()].map((operations) => ({ volume, operations, ...connection }));
  }

  /** The first acknowledged append that a read of its key lacks. */
  missingFrom({ volume, steps }: Completion): Acknowledged | undefined {
    return this.acknowledged.get(volume)!.find(({ key, value }) =>
      steps.some((step) => step[0] === "read" && step[1] === key && !step[2]!.includes(value))
    );
  }

  /** Begins one transaction. */
  run(request: Requests["transact"], onEnd: OnEnd): Transaction {
    const process = this.#idle.pop() ?? this.#counts.processes;
    if (process === this.#counts.processes) this.#counts.processes++;
    const line = this.record(eventOf("invoke", process, request, request.operations));
    const transaction = { request, process, line };
    this.#open.add(transaction);
    this.#connection.send("transact", request, (reply) => onEnd(this.#end(transaction, reply)));
    return transaction;
  }

  #end(transaction: Transaction, reply: Reply): Completion | undefined {
    const { outcome, reads, error, node } = reply;
    const { request, request: { operations, volume }, process } = transaction;
    this.#open.delete(transaction);
    // A former writer is expected to refuse.
    if (request.node === undefined) {
      for (const [kind] of operations) {
        this.answers.add(request.replica ? "replica read" : kind, reply);
      }
    }
    if (outcome !== "unknown") this.#idle.push(process);
    if (outcome !== "ok") {
      const type = outcome === "unknown" ? outcome : "failed";
      this.record({ ...eventOf(type, process, request, operations), ...error && { error } });
      return undefined;
    }
    const lists = (reads ?? []).values();
    // The lists are copied, because an adapter object may go on to change them.
    const value = operations.map((one): Step =>
      one[0] === "read" ? ["read", one[1], lists.next().value!.slice()] : one
    );
    const replica = request.replica && node !== undefined && { node };
    const line = this.record({ ...eventOf("ok", process, request, value), ...replica });
    const appends = operations.filter((one) => one[0] === "append");
    if (appends.length > 0) {
      this.acknowledged.get(volume)!.push(
        ...appends.map(([, key, value]) => ({ key, value, line })),
      );
      this.commits.set(volume, (this.commits.get(volume) ?? 0) + 1);
      this.#onCommit(transaction);
    }
    return { volume, steps: value, line };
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

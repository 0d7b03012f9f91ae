/**
 * When a client begins its next transaction: one loop for each kind of client.
 *
 * @module
 */
import type { Random } from "../../../model/checker/mod.ts";
import { isWrite } from "../../../spec/history/mod.ts";
import type { Requests } from "../api/adapter.ts";
import type { AdapterConnection } from "../protocol/connection.ts";
import type { RecordingClient, Transaction } from "./recording_client.ts";
import type { Load } from "./workload/load.ts";

/** The maximum number of open transactions per client, however slow the store is. */
const MAX_OPEN = 12;

/** The fraction of the timeout that a client waits after a transaction that is not `ok`. */
const REST = 0.1;

/** How many commits in a row a store must have time for, between two transactions of a roaming client. */
const COMMITS_PER_PACE = 4;

/** One client. A client keeps this state when it moves to another loop. */
export class WorkloadClient {
  /** When the client begins its next transaction. Unit: milliseconds. */
  due = -Infinity;
  /** How many of the client's paced transactions have not ended. */
  pending = 0;
  /** The client's latest transaction in the closed loop, which may have ended. */
  latest: Transaction | undefined;

  /** @param draw Draws the client's next transaction. */
  constructor(readonly volume: string, readonly draw: () => Requests["transact"]) {}
}

/** A client of this loop begins a transaction when its previous one has ended or timed out. */
export class ClosedLoop {
  readonly #connection: AdapterConnection;
  readonly #recorder: RecordingClient;
  readonly #mostOpen: number;
  /** How many transactions have begun on each volume in the present period. */
  readonly #begun = new Map<string, number>();
  #periodEnd = -Infinity;

  /** @param clients The number of clients of each volume. */
  constructor(connection: AdapterConnection, recorder: RecordingClient, clients: number) {
    this.#connection = connection;
    this.#recorder = recorder;
    this.#mostOpen = MAX_OPEN * clients;
  }

  /** Begins a new period with a full allowance, if a timeout has passed since the last one began. */
  advance(now: number): void {
    if (now < this.#periodEnd) return;
    this.#periodEnd = now + this.#connection.store.timeoutSeconds * 1000;
    this.renewAllowance();
  }

  /** Lets the clients begin as many transactions as they may in one timeout period. */
  renewAllowance(): void {
    this.#begun.clear();
  }

  /** Ends the back-off of a client whose last transaction has failed. */
  wake(client: WorkloadClient): void {
    if (client.latest && !this.#recorder.open.has(client.latest)) client.due = -Infinity;
  }

  /** Begins a client's next transaction, if it is due and the load allows it. */
  step(client: WorkloadClient, { allowance }: Load, now: number): void {
    if (client.due > now) return;
    const begun = this.#begun.get(client.volume) ?? 0;
    if (begun >= allowance || this.#recorder.open.size >= this.#mostOpen) return;
    this.#begun.set(client.volume, begun + 1);
    const timeout = this.#connection.store.timeoutSeconds * 1000;
    client.due = now + timeout;
    const transaction = this.#recorder.run(client.draw(), (completion) => {
      if (client.latest !== transaction) return;
      client.due = completion ? -Infinity : this.#connection.now + REST * timeout;
    });
    client.latest = transaction;
  }
}

/**
 * A client of this loop does not wait for its previous transaction. The client slows down while its
 * node does not answer, and never asks more than the store can commit.
 */
export class PacedLoop {
  readonly #connection: AdapterConnection;
  readonly #recorder: RecordingClient;
  readonly #random: Random;
  /** The shortest time that a commit in this loop has taken. Unit: milliseconds. */
  #fastestCommit: number;

  constructor(connection: AdapterConnection, recorder: RecordingClient, random: Random) {
    this.#connection = connection;
    this.#recorder = recorder;
    this.#random = random;
    this.#fastestCommit = connection.store.timeoutSeconds * 1000 / COMMITS_PER_PACE;
  }

  /** Begins a client's next transaction, if it is due. The load may change before that ends. */
  step(client: WorkloadClient, load: () => Load, now: number): void {
    if (client.due > now) return;
    const pace = () => Math.max(load().pace, COMMITS_PER_PACE * this.#fastestCommit);
    client.pending++;
    client.due = now + client.pending * pace() * (0.5 + this.#random.fraction());
    this.#recorder.run(client.draw(), (completion) => {
      const { now: end } = this.#connection;
      if (completion?.steps.some(isWrite)) {
        this.#fastestCommit = Math.min(this.#fastestCommit, end - now);
      }
      client.pending--;
      client.due = Math.min(client.due, end + pace());
    });
  }
}

/** Until `end`, some clients send one transaction after another, at least `gap` apart. Unit: milliseconds. */
export interface Burst {
  readonly clients: readonly WorkloadClient[];
  readonly gap: number;
  readonly end: number;
}

/** Begins the next transaction of each client of a burst that is due. */
export function stepBurst(
  { clients, gap, end }: Burst,
  recorder: RecordingClient,
  now: number,
): void {
  if (now >= end) return;
  for (const client of clients) {
    if (client.due > now) continue;
    client.due = Infinity;
    recorder.run(client.draw(), () => client.due = now + gap);
  }
}

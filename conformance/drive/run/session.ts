/**
 * The operator's end of a connection: it waits, sends requests and records them, and keeps the
 * clients at work meanwhile.
 *
 * @module
 */
import type { Connection } from "../store/connection.ts";
import type { Reply, Requests } from "../protocol/protocol.ts";
import type { Clients } from "./clients.ts";
import type { Seat } from "./crowd.ts";

/** Why a step did not happen. */
export interface Miss {
  readonly isUnsupported: boolean;
  readonly reason: string;
}

/** A request that is recorded in the history. */
export type Action = Exclude<keyof Requests, "reset" | "transact" | "writer" | "tick" | "events">;

/**
 * The maximum number of transactions per timeout period, so that a fast store's history stays
 * small.
 */
const TRANSACTIONS_PER_TIMEOUT = 100;

/** The fraction of a timeout after which the operator retries a request. */
export const RETRY = 0.2;

/** A step that the state of the run rules out. */
export const missed = (reason: string): Miss => ({ isUnsupported: false, reason });

/** A step that cannot apply to the store. */
export const unsupported = (reason: string): Miss => ({ isUnsupported: true, reason });

/** Why a request took no effect, unless its reply is `ok`. */
export function missOf({ outcome, error }: Reply): Miss | undefined {
  if (outcome === "ok") return undefined;
  const reason = `the adapter answered "${outcome}"${error ? `: ${error}` : ""}`;
  return { isUnsupported: outcome === "unsupported", reason };
}

/** The requests of one run. All times are in milliseconds, on the clock of the connection. */
export class Session {
  /** True if the clients may begin any number of transactions. */
  isFullLoad = false;
  readonly #seat: Seat;
  /** The start of the period in which transactions are being counted. */
  #counted = -Infinity;

  constructor(readonly connection: Connection, readonly clients: Clients, seat: Seat) {
    this.#seat = seat;
  }

  /** The timeout of a client. */
  get timeout(): number {
    return this.connection.store.timeoutSeconds * 1000;
  }

  /** How long the store may take to recover. */
  get recovery(): number {
    return this.connection.store.recoverySeconds * 1000;
  }

  /** May a read on the writer lack a commit that was acknowledged before the read began? */
  get mayReadStale(): boolean {
    return this.connection.store.consistency !== "strict-serializable";
  }

  /**
   * Has `patience` passed since a time? The full time to recover counts only while no other run
   * loads the machine, because a verdict depends on it.
   */
  isOverdue(since: number, patience: number): boolean {
    const { now } = this.connection;
    if (now - since < patience) return false;
    return patience < this.recovery || now - this.#seat.claim() >= patience;
  }

  /** Runs the workload for `duration`, or until `isDone`. Returns whether `isDone` became true. */
  async work(duration: number, isDone = () => false): Promise<boolean> {
    const connection = this.connection;
    const deadline = connection.now + duration;
    while (!isDone()) {
      const { now } = connection;
      if (now >= deadline) return false;
      if (now >= this.#counted + this.timeout) {
        this.#counted = now;
        this.renewAllowance();
      }
      this.clients.work();
      await connection.wait();
    }
    return true;
  }

  /** Lets the clients begin as many transactions as they may in one timeout period. */
  renewAllowance(): void {
    this.clients.allowance = this.isFullLoad ? Infinity : TRANSACTIONS_PER_TIMEOUT;
  }

  /**
   * Repeats `attempt` while it returns false. Returns its result, or undefined after `duration`.
   *
   * @param rescue Called after each failed attempt, with the time at which the wait began. If it
   * returns true, the wait begins anew.
   */
  async retry<T>(
    duration: number,
    attempt: () => Promise<T | undefined | false>,
    rescue?: (since: number) => Promise<boolean>,
  ): Promise<T | undefined> {
    let since = this.connection.now;
    for (;;) {
      const result = await attempt();
      if (result !== false) return result;
      if (await rescue?.(since)) since = this.connection.now;
      else if (this.isOverdue(since, duration)) return undefined;
      await this.work(RETRY * this.timeout);
    }
  }

  /** Waits until no transaction is open on `volume`, or on any volume if none is given. */
  async drain(volume?: string): Promise<void> {
    await this.work(Infinity, () => !this.clients.isBusy(volume));
  }

  /** Sends a request, and records it in the history. The clients work until it is answered. */
  async act<Name extends Action>(f: Name, fields: Requests[Name]): Promise<Reply> {
    const process = "operator";
    this.clients.record({ type: "invoke", process, f, ...fields });
    const reply = await this.ask(f, fields);
    this.#recordEnd(process, f, fields, reply);
    return reply;
  }

  /** Sends a request without recording it. */
  async ask<Name extends Action | "writer">(op: Name, fields: Requests[Name]): Promise<Reply> {
    let reply: Reply | undefined;
    this.connection.send(op, fields, (answer) => reply = answer);
    await this.work(Infinity, () => reply !== undefined);
    this.clients.answers.add(op, reply!);
    return reply!;
  }

  #recordEnd(process: string, f: string, fields: object, { outcome, error }: Reply): number {
    const type = outcome === "unsupported" ? "failed" : outcome;
    return this.clients.record({ type, process, f, ...fields, ...error && { error } });
  }

  /** Sends one request per node concurrently, records them, and returns the replies in order. */
  async actOn(
    nodes: readonly string[],
    actionFor: (node: string) => Action,
    details: object = {},
  ): Promise<Reply[]> {
    const replies = new Map<string, Reply>();
    for (const node of nodes) {
      const f = actionFor(node);
      const process = `operator of ${node}`;
      const fields = { node, ...details };
      this.clients.record({ type: "invoke", process, f, ...fields });
      this.connection.send(f, fields, (reply) => {
        replies.set(node, reply);
        this.clients.answers.add(f, reply);
        this.#recordEnd(process, f, fields, reply);
      });
    }
    await this.work(Infinity, () => replies.size === nodes.length);
    return nodes.map((node) => replies.get(node)!);
  }
}

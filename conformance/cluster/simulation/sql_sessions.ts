/**
 * The SQL sessions of one instance in virtual time. There is no wire protocol: a client sends a function,
 * which runs on the instance as a stored procedure would.
 *
 * @module
 */
import type { EngineOf } from "../instance/instance.ts";
import { Refusal } from "../net/network.ts";
import type { SqliteSession } from "../sql/session.ts";
import type { VirtualProcess } from "./process.ts";

/** A client's work for an instance. */
export interface SqlCall<Result> {
  readonly volume: string;
  /** How long the client waits before it closes the session. Unit: milliseconds. */
  readonly patience: number;
  readonly work: (session: SqliteSession) => Promise<Result>;
}

/** The sessions of one life of an instance. */
export class SqlSessions {
  readonly #process: VirtualProcess;
  readonly #engineOf: EngineOf;
  readonly #idle = new Map<string, SqliteSession[]>();

  constructor(process: VirtualProcess, engineOf: EngineOf) {
    this.#process = process;
    this.#engineOf = engineOf;
  }

  /**
   * Runs a client's work, and settles in a task of the client.
   *
   * @param latency The time of the way to the instance, and again of the way back. Unit: milliseconds.
   * @throws {Refusal} If the work has not begun.
   */
  call<Result>(client: VirtualProcess, latency: number, call: SqlCall<Result>): Promise<Result> {
    const process = this.#process;
    if (process.isDead) return Promise.reject(new Refusal(`${process.name} is down`));
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const hangUp = new AbortController();
    const answer = (settle: () => void) =>
      process.noteEffect(client.at(process.now() + latency, settle));
    const onEnd = () => answer(() => reject(new Error("the connection has ended")));
    process.onEnd.add(onEnd);
    process.at(client.now() + latency, () => {
      this.#perform(call, hangUp.signal).then(
        (result) => process.isDead || answer(() => resolve(result)),
        (error) => process.isDead || answer(() => reject(error)),
      );
    });
    const cancelTimer = client.after(call.patience, () => {
      reject(new Error(`no answer in ${call.patience / 1000} s`));
      process.at(client.now() + latency, () => hangUp.abort());
    });
    return promise.finally(() => {
      cancelTimer();
      process.onEnd.delete(onEnd);
    });
  }

  async #perform<Result>(call: SqlCall<Result>, hungUp: AbortSignal): Promise<Result> {
    const session = this.#idleFor(call).pop() ?? await this.#connect(call);
    hungUp.addEventListener("abort", () => session.close());
    try {
      hungUp.throwIfAborted();
      const result = await call.work(session);
      this.#idleFor(call).push(session);
      return result;
    } catch (error) {
      session.close();
      throw error;
    }
  }

  #idleFor({ volume }: SqlCall<unknown>): SqliteSession[] {
    const open = this.#idle.get(volume)?.filter(({ ended }) => !ended.aborted) ?? [];
    this.#idle.set(volume, open);
    return open;
  }

  /** A transaction that gets the write lock has half of its client's patience left. */
  async #connect({ volume, patience }: SqlCall<unknown>): Promise<SqliteSession> {
    try {
      const session = await this.#engineOf(volume).connect();
      session.timeouts.lock = patience / 2;
      return session;
    } catch (error) {
      throw new Refusal((error as Error).message);
    }
  }
}

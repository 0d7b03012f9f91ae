/**
 * A connection to an adapter: overlapping requests, and the clock. Replies are handed over only
 * inside {@link AdapterConnection.wait}, so a run in virtual time is deterministic.
 *
 * @module
 */
import { setImmediate as yieldToEvents } from "node:timers/promises";
import { Interrupted, sleep } from "../../cli/processes.ts";
import { type AdapterError, HELLO_DEFAULTS, type Requests, type Store } from "../api/adapter.ts";
import { type Request, storeOf } from "./schema/validate.ts";
import { type AdapterTarget, Channel, type ChannelOptions, type CheckedReply } from "./channel.ts";
import type { RightAnswers } from "./right_answers.ts";

export type { AdapterTarget as Target, Store };

/** One `wait` lasts at most a client's timeout divided by this number. */
const TICKS_PER_TIMEOUT = 50;

/** How long to wait for standard error, which is a separate pipe and may lag behind a bad reply. */
const STDERR_LAG_MS = 50;

/** The requests that stay open until their point comes or a `release` ends them, however long that takes. */
const STANDING_REQUESTS: readonly string[] = ["intercept", "intercept-call", "intercept-message"];

/** A connection to an adapter that has answered `hello`. */
export class AdapterConnection implements AsyncDisposable {
  store = { ...HELLO_DEFAULTS, capabilities: [] } as unknown as Store;
  /**
   * Called before a hang of the adapter is reported. Holds other runs back, and returns the time at
   * which another run last loaded the machine. Unit: milliseconds of real time.
   */
  reserveMachine: () => number = () => -Infinity;
  /** The number of the connection's run in its batch, if the run is in a batch. */
  readonly slot: number | undefined;
  readonly #channel: Channel;
  readonly #signal: AbortSignal | undefined;
  /** The functions that end the present waits, of this connection and of the others on its channel. */
  readonly #waits: Set<() => void>;
  /** The unanswered requests, oldest first, each with the time at which it was sent. */
  readonly #pending = new Map<Request, number>();
  #inbox: (() => void)[] = [];
  #sent = 0;
  /** The sum of the ticks since `reset`. Unit: milliseconds. */
  #virtualTime = 0;
  #wake: (() => void) | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  private constructor(
    channel: Channel,
    signal: AbortSignal | undefined,
    waits = new Set<() => void>(),
    slot?: number,
  ) {
    this.#channel = channel;
    this.#signal = signal;
    this.#waits = waits;
    this.slot = slot;
  }

  /**
   * Starts an adapter, and asks it what it can do.
   *
   * @throws {AdapterError} If it does not start, or its hello is wrong.
   */
  static async open(
    target: AdapterTarget,
    signal?: AbortSignal,
    options?: ChannelOptions,
  ): Promise<AdapterConnection> {
    const connection = new AdapterConnection(new Channel(target, options), signal);
    try {
      connection.#startTimer();
      const hello = await connection.call("hello" as never, { version: 1 } as never);
      connection.store = storeOf(hello);
      connection.#startTimer();
      return connection;
    } catch (error) {
      await connection[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** A connection to the same adapter for one run of a batch. It closes with this connection. */
  inSlot(slot: number): AdapterConnection {
    const connection = new AdapterConnection(this.#channel, this.#signal, this.#waits, slot);
    connection.store = this.store;
    return connection;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearTimeout(this.#timer);
    await this.#channel.close();
  }

  #startTimer(): void {
    clearTimeout(this.#timer);
    const tick = () => {
      this.#waits.forEach((wake) => wake());
      this.#startTimer();
    };
    // Connections that run side by side tick at the same moments, so that the process wakes once.
    const next = Math.round(performance.now() / this.#tickMs + 1) * this.#tickMs;
    this.#timer = setTimeout(tick, Math.max(0, Math.round(next - performance.now())));
  }

  get #tickMs(): number {
    return this.store.timeoutSeconds * 1000 / TICKS_PER_TIMEOUT;
  }

  /** Does the adapter answer this optional request? */
  can(name: string): boolean {
    return this.store.capabilities.includes(name);
  }

  /** Real or virtual time. Virtual time starts again with each `reset`. Unit: milliseconds. */
  get now(): number {
    return this.can("tick") ? this.#virtualTime : performance.now();
  }

  /** The time that a store's own clock shows: virtual time, or the time since 1970. Unit: milliseconds. */
  get timeOfDay(): number {
    return this.can("tick") ? Math.floor(this.#virtualTime) : Date.now();
  }

  /** What the adapter has answered correctly, in any run. */
  get rightAnswers(): RightAnswers {
    return this.#channel.rightAnswers;
  }

  /** The adapter's recent output on standard error. */
  get stderr(): string {
    return this.#channel.stderr;
  }

  /** Sends a request, and returns it with its id. `onReply` is called inside a later {@link wait}. */
  send<Name extends keyof Requests>(
    op: Name,
    fields: Requests[Name],
    onReply: (reply: CheckedReply) => void,
  ): Request {
    const { slot } = this;
    const request = this.#channel.send(
      op,
      { ...fields, ...slot !== undefined && { slot } },
      (reply) => {
        this.#pending.delete(request);
        this.#inbox.push(() => onReply(reply));
        this.#wake?.();
      },
    );
    this.#sent++;
    if (!STANDING_REQUESTS.includes(op)) this.#pending.set(request, this.now);
    return request;
  }

  /** Sends a request, and waits for its reply in real time: no tick is sent meanwhile. */
  async call<Name extends keyof Requests>(op: Name, fields: Requests[Name]): Promise<CheckedReply> {
    const began = performance.now();
    let reply: CheckedReply | undefined;
    if (op === "reset") this.#virtualTime = 0;
    const request = this.send(op, fields, (answer) => reply = answer);
    while (reply === undefined) {
      await this.#receive();
      if (reply === undefined) this.#assertPatient(request, performance.now() - began);
    }
    return reply;
  }

  /**
   * Lets a little time pass, and hands over the replies that have come.
   *
   * @param atMostMs A limit on that time, real or virtual, if it must be shorter than usual.
   * @throws {AdapterError} If the adapter has died, hangs, or has broken the protocol.
   * @throws {Interrupted} If the signal is aborted.
   */
  async wait(atMostMs = Infinity): Promise<void> {
    const ms = Math.max(0, Math.min(atMostMs, this.#tickMs));
    if (this.can("tick")) {
      await this.call("tick", { ms });
      this.#virtualTime += ms;
    } else {
      // Yield regularly, so that an adapter object that replies at once does not starve its timers.
      const isDue = this.#sent % 64 === 0 || this.#pending.size === 0;
      if (isDue && this.#inbox.length > 0) await yieldToEvents();
      const alarm = ms < this.#tickMs ? setTimeout(() => this.#wake?.(), ms) : undefined;
      await this.#receive().finally(() => clearTimeout(alarm));
    }
    const [oldest] = this.#pending;
    if (oldest !== undefined) this.#assertPatient(oldest[0], this.now - oldest[1]);
  }

  async #receive(): Promise<void> {
    if (this.#inbox.length === 0 && this.#channel.fault === undefined) {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#wake = resolve;
      this.#waits.add(resolve);
      await promise;
      this.#waits.delete(resolve);
    }
    const inbox = this.#inbox;
    this.#inbox = [];
    for (const handOver of inbox) handOver();
    if (this.#signal?.aborted) throw new Interrupted("interrupted");
    if (this.#channel.fault === undefined) return;
    await sleep(STDERR_LAG_MS);
    throw this.error(this.#channel.fault);
  }

  #assertPatient(request: Request, waited: number): void {
    // A reset may install a store, start it and create its tables, each as slowly as it recovers.
    const limit = (request.op === "reset" ? 6 : 2) * this.store.recoverySeconds;
    if (waited <= limit * 1000) return;
    if (performance.now() - this.reserveMachine() <= limit * 1000) return;
    this.#channel.blame(
      `hangs: it has not answered this request in ${limit} s; flush after each reply, and ` +
        'answer "unknown" if the store does not respond',
      JSON.stringify(request),
    );
    throw this.error(this.#channel.fault!);
  }

  /** Builds an error from a message that completes "The adapter ...", plus recent standard error. */
  error(message: string): AdapterError {
    return this.#channel.error(message);
  }
}

/**
 * A connection to an adapter: overlapping requests, validated replies, and the clock. Replies are
 * handed over only inside {@link Connection.wait}, so a run in virtual time is deterministic.
 *
 * @module
 */
import { setImmediate as yieldToEvents } from "node:timers/promises";
import { inspect, stripVTControlCharacters as withoutColours } from "node:util";
import { Interrupted, sleep } from "../../runtime/processes.ts";
import {
  type Adapter,
  AdapterError,
  HELLO_DEFAULTS,
  type Reply,
  type Requests,
  type Store,
} from "../protocol/protocol.ts";
import { mistakeIn, type Request, storeOf } from "../schema/validate.ts";
import { objectTransport, programTransport, type Transport } from "./transport.ts";

/** An adapter object, or a program with its arguments. */
export type Target = Adapter | readonly string[];

export type { Store };

/** One `wait` lasts at most a client's timeout divided by this number. */
const TICKS_PER_TIMEOUT = 50;

/** How many characters of a line an error message shows. */
const LINE_SHOWN = 300;
const ONE_LINE = { depth: 4, breakLength: Infinity, compact: true };
/** How many lines of standard error an error message shows. */
const STDERR_SHOWN = 12;

/** How long to wait for standard error, which is a separate pipe and may lag behind a bad reply. */
const STDERR_LAG_MS = 50;

interface Pending {
  readonly request: Request;
  /** When the request was sent, on the connection's clock. Unit: milliseconds. */
  readonly sent: number;
  readonly onReply: (reply: Reply) => void;
}

/** A connection to an adapter that has answered `hello`. */
export class Connection implements AsyncDisposable {
  store = { ...HELLO_DEFAULTS, capabilities: [] } as unknown as Store;
  /**
   * Called before the adapter is accused of hanging. Holds other runs back, and returns when one
   * last loaded the machine. Unit: milliseconds of real time.
   */
  claimMachine: () => number = () => -Infinity;
  readonly #transport: Transport;
  readonly #signal: AbortSignal | undefined;
  /** The unanswered requests, in the order of their ids. */
  readonly #pending = new Map<unknown, Pending>();
  #inbox: (() => void)[] = [];
  #ids = 0;
  /** The sum of the ticks since `reset`. Unit: milliseconds. */
  #virtualTime = 0;
  #fault: string | undefined;
  #wake: (() => void) | undefined;
  #timer: ReturnType<typeof setInterval> | undefined;

  private constructor(target: Target, signal: AbortSignal | undefined) {
    const listener = { onReply: this.#onReply.bind(this), onFault: this.#onFault.bind(this) };
    this.#signal = signal;
    this.#transport = Array.isArray(target)
      ? programTransport(target, listener)
      : objectTransport(target as Adapter, listener);
  }

  /**
   * Starts an adapter, and asks it what it can do.
   *
   * @throws {AdapterError} If it does not start, or its hello is wrong.
   */
  static async open(target: Target, signal?: AbortSignal): Promise<Connection> {
    const connection = new Connection(target, signal);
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

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.#transport.close();
  }

  #startTimer(): void {
    clearInterval(this.#timer);
    this.#timer = setInterval(() => this.#wake?.(), this.#tickMs);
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

  /** The adapter's recent output on standard error. */
  get stderr(): string {
    return withoutColours(this.#transport.stderr());
  }

  /** Sends a request. `onReply` is called inside a later {@link wait}. */
  send<Name extends keyof Requests>(
    op: Name,
    fields: Requests[Name],
    onReply: (reply: Reply) => void,
  ): void {
    this.#ids++;
    const request: Request = { id: this.#ids, op, ...fields as object };
    this.#pending.set(request.id, { request, sent: this.now, onReply });
    this.#transport.send(request);
  }

  /** Sends a request, and waits for its reply in real time: no tick is sent meanwhile. */
  async call<Name extends keyof Requests>(op: Name, fields: Requests[Name]): Promise<Reply> {
    const began = performance.now();
    let reply: Reply | undefined;
    if (op === "reset") this.#virtualTime = 0;
    this.send(op, fields, (answer) => reply = answer);
    const { request } = this.#pending.get(this.#ids)!;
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
      if (this.#ids % 64 === 0 || this.#pending.size === 0) await yieldToEvents();
      const alarm = ms < this.#tickMs ? setTimeout(() => this.#wake?.(), ms) : undefined;
      await this.#receive().finally(() => clearTimeout(alarm));
    }
    const oldest = this.#pending.values().next().value;
    if (oldest !== undefined) this.#assertPatient(oldest.request, this.now - oldest.sent);
  }

  async #receive(): Promise<void> {
    if (this.#inbox.length === 0 && this.#fault === undefined) {
      await new Promise<void>((wake) => this.#wake = wake);
    }
    const inbox = this.#inbox;
    this.#inbox = [];
    for (const handOver of inbox) handOver();
    if (this.#signal?.aborted) throw new Interrupted("interrupted");
    if (this.#fault === undefined) return;
    await sleep(STDERR_LAG_MS);
    throw this.error(this.#fault);
  }

  #assertPatient(request: Request, waited: number): void {
    // A reset may install a store, start it and create its tables, each as slowly as it recovers.
    const limit = (request.op === "reset" ? 6 : 2) * this.store.recoverySeconds;
    if (waited <= limit * 1000) return;
    if (performance.now() - this.claimMachine() <= limit * 1000) return;
    this.#onFault(
      `hangs: it has not answered this request in ${limit} s; flush after each reply, and ` +
        'answer "unknown" if the store does not respond',
      JSON.stringify(request),
    );
    throw this.error(this.#fault!);
  }

  /**
   * Builds an error from a message that completes "The adapter ...", plus recent standard error.
   */
  error(message: string): AdapterError {
    const tail = this.stderr.trimEnd().split("\n").slice(-STDERR_SHOWN).filter(Boolean);
    const lines = tail.map((line) => `\n    ${line.slice(0, LINE_SHOWN)}`).join("");
    return new AdapterError(`the adapter ${message}${lines && `\n  its standard error:${lines}`}`);
  }

  #onFault(message: string, line?: string): void {
    const shown = line?.slice(0, LINE_SHOWN).concat(line.length > LINE_SHOWN ? "..." : "");
    const quote = shown === undefined ? "" : `\n    ${shown || "(empty line)"}`;
    this.#fault ??= withoutColours(message + quote);
    this.#wake?.();
  }

  #onReply(id: unknown, reply: unknown, line?: string): void {
    if (this.#fault !== undefined) return;
    const pending = this.#pending.get(id);
    const mistake = mistakeIn(reply, pending?.request);
    // The testbed writes the hello of a store's file, so quoting it would not help.
    if (mistake !== undefined && pending?.request.op === "hello") return this.#onFault(mistake);
    if (mistake !== undefined) return this.#onFault(mistake, line ?? inspect(reply, ONE_LINE));
    this.#pending.delete(id);
    const valid = reply as Reply;
    const plain = valid.error ? { ...valid, error: withoutColours(valid.error) } : valid;
    this.#inbox.push(() => pending!.onReply(plain));
    this.#wake?.();
  }
}

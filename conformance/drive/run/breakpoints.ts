/**
 * Breakpoints: how the operator waits for a point inside an operation, and lets the store continue.
 *
 * @module
 */
import type { FileCall, Reply, Requests } from "../api/adapter.ts";
import type { Miss } from "../schedule/miss.ts";
import { onFirstRequest } from "./durations.ts";
import type { OperatorSession } from "./session.ts";
import type { Step } from "../schedule/step.ts";

/** The longest time for which a system call is held for a step that may be waiting for that call. */
const HOLD_MS = 200;

/** Work that is under way. */
export class Running {
  /** The last history line at the end of the work, once it has ended. */
  endedOn: number | undefined;
  readonly result: Promise<Miss | undefined>;

  constructor({ recorder }: OperatorSession, work: Promise<Miss | undefined>) {
    this.result = work.finally(() => this.endedOn = recorder.history.length);
    // An error is thrown where the result is awaited, which may be later.
    this.result.catch(() => {});
  }

  readonly hasEnded = (): boolean => this.endedOn !== undefined;
}

/** A point that is awaited. It is set before its operation begins. */
export interface Breakpoint {
  /** How long the point is held for a step that may be waiting for it. Unit: milliseconds. */
  readonly patience: number;
  readonly hasCome: boolean;
  /** The system call at the point, once it has come. */
  readonly call?: FileCall | undefined;
  /** Waits until the point has come, or cannot come inside the operation. */
  reach(operation: Running): Promise<void>;
  /** Lets the store continue, and may be called twice. The reply has the store's calls since the point. */
  release(): Promise<Reply>;
}

/** A time after the first request of an operation. It comes even if the operation has ended by then. */
export class Alarm implements Breakpoint {
  readonly patience = Infinity;
  hasCome = false;
  readonly #session: OperatorSession;
  readonly #begun = Promise.withResolvers<true>();
  readonly #listening: Disposable | undefined;

  /**
   * @param delay Unit: milliseconds.
   * @param operation Absent if the operation's request is sent at once.
   */
  constructor(session: OperatorSession, delay: number, operation?: Step) {
    const begin = () => {
      session.alarm = session.connection.now + delay;
      this.#begun.resolve(true);
    };
    this.#session = session;
    if (operation === undefined) begin();
    else this.#listening = onFirstRequest(session, operation, begin);
  }

  async reach({ result }: Running): Promise<void> {
    const session = this.#session;
    using _ = this.#listening;
    if (await Promise.race([this.#begun.promise, result]) !== true) return;
    this.hasCome = await session.work(Infinity, () => session.connection.now >= session.alarm);
  }

  release(): Promise<Reply> {
    return Promise.resolve({ outcome: "ok" });
  }
}

/** The request that makes the testbed wait for a system call, or for a request to object storage. */
export type InterceptRequest =
  | readonly ["intercept-call", Requests["intercept-call"]]
  | readonly ["intercept-message", Requests["intercept-message"]]
  | readonly ["intercept", Requests["intercept"]];

/** A system call or a request to object storage, which the testbed intercepts. */
export class Interception implements Breakpoint {
  readonly patience: number;
  hasCome = false;
  call: FileCall | undefined;
  readonly #session: OperatorSession;
  #released: Promise<Reply> | undefined;

  /** @param onArrival Called before any later answer of the store is recorded. */
  constructor(
    session: OperatorSession,
    [op, fields]: InterceptRequest,
    onArrival?: (reply: Reply) => void,
  ) {
    this.#session = session;
    // An operation on object storage takes several round trips, for which a short hold is too short.
    this.patience = op === "intercept" ? Infinity : HOLD_MS;
    session.connection.send(op, fields, (reply) => {
      this.hasCome = reply.outcome === "ok";
      this.call = reply.calls?.[0];
      if (this.hasCome) onArrival?.(reply);
    });
  }

  async reach({ hasEnded }: Running): Promise<void> {
    await this.#session.work(Infinity, () => this.hasCome || hasEnded());
  }

  release(): Promise<Reply> {
    this.#released ??= this.#session.ask("release", {});
    return this.#released;
  }
}

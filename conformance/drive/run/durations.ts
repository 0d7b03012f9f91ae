/**
 * How long the operations of a run take. A schedule gives a time inside an operation as a share of its
 * duration, so that the point means the same on a fast and on a slow machine.
 *
 * @module
 */
import type { Miss } from "../schedule/miss.ts";
import type { OperatorSession } from "./session.ts";
import type { Step } from "../schedule/step.ts";

/** The duration that is assumed for an operation that has not run yet. Unit: timeouts. */
const ASSUMED_DURATION = 0.02;

/** The requests with which a `heal` can begin. Any other operation has a request of its own name. */
const REQUESTS_OF_HEAL = ["restart", "heal", "add-member"];

/** Does the work of an operation outlast its request? A new writer and a restarted node go on recovering. */
export function outlastsRequest(operation: Step): boolean {
  return ["failover", "takeover", "heal"].includes(operation.do);
}

/** Calls `listener` once, as the first request of an operation is sent. */
export function onFirstRequest(
  session: OperatorSession,
  operation: Step,
  listener: () => void,
): Disposable {
  const requests = operation.do === "heal" ? REQUESTS_OF_HEAL : [operation.do];
  session.onAction = ({ f }) => {
    if (!requests.includes(f)) return;
    session.onAction = undefined;
    listener();
  };
  return { [Symbol.dispose]: () => session.onAction = undefined };
}

/** The durations in one run. */
export class Durations {
  readonly #session: OperatorSession;
  /** How long each kind of operation took when it last ran without a fault. Unit: milliseconds. */
  readonly #durations = new Map<string, number>();
  /** The operation that ends with the first commit that begins after a history line. */
  #unfinished: { readonly kind: string; readonly began: number; readonly line: number } | undefined;

  constructor(session: OperatorSession) {
    this.#session = session;
  }

  #kindOf(operation: Step): string {
    if (operation.do === "maintain") return `maintain ${operation.operation}`;
    if (operation.do !== "heal") return operation.do;
    return this.#session.health.erased.size > 0 ? "repair" : "recovery";
  }

  /** Performs an operation without a fault, and notes how long it takes. */
  async measure(
    operation: Step,
    perform: () => Promise<Miss | undefined>,
  ): Promise<Miss | undefined> {
    const { connection, recorder } = this.#session;
    const kind = this.#kindOf(operation);
    let began: number | undefined;
    using _ = onFirstRequest(this.#session, operation, () => began = connection.now);
    this.stopMeasuring();
    const miss = await perform();
    if (miss !== undefined || began === undefined) return miss;
    this.#durations.set(kind, connection.now - began);
    if (outlastsRequest(operation)) {
      this.#unfinished = { kind, began, line: recorder.history.length };
    }
    return undefined;
  }

  /** Stops measuring the last operation, because another operation begins before the next commit. */
  stopMeasuring(): void {
    this.#unfinished = undefined;
  }

  /** The time from the start of an operation to a percentage of its duration. Unit: milliseconds. */
  delayOf(operation: Step, percent: number): number {
    const duration = this.#durations.get(this.#kindOf(operation)) ??
      ASSUMED_DURATION * this.#session.timeout;
    return Math.round(duration * percent / 100);
  }

  /** Notes a commit, whose transaction began on a history line. */
  noteCommit(line: number): void {
    if (this.#unfinished === undefined || line <= this.#unfinished.line) return;
    const { kind, began } = this.#unfinished;
    this.#durations.set(kind, this.#session.connection.now - began);
    this.#unfinished = undefined;
  }
}

/**
 * Faults that begin inside an operation. A schedule gives the moment as a share of the operation's
 * duration, so that it means the same on a fast and on a slow machine.
 *
 * @module
 */
import type { ConnectionStep, Interruption, StepOperation } from "../schedule/step.ts";
import { interruptAtCall } from "./catch_up.ts";
import type { Miss } from "./miss.ts";
import type { Nodes } from "./nodes.ts";
import type { OperatorSession } from "./session.ts";

/** The duration that is assumed for an operation that has not run yet. Unit: timeouts. */
const ASSUMED_DURATION = 0.02;

/** The requests with which an operation begins, where they are not named as the operation is. */
const FIRST_REQUESTS: Readonly<Record<string, readonly string[]>> = {
  heal: ["restart", "heal", "add-member"],
};

/** A new writer and a restarted node go on recovering after their request, until the next commit. */
const endsWithCommit = (operation: StepOperation) => ["failover", "heal"].includes(operation.do);

type Perform = () => Promise<Miss | undefined>;

/** Measures the operations of one run, and interrupts them. */
export class Interruptions {
  readonly #session: OperatorSession;
  readonly #nodes: Nodes;
  /** How long each kind of operation took when it last ran without a fault. Unit: milliseconds. */
  readonly #durations = new Map<string, number>();
  /** The operation that ends with the first commit that begins after a history line. */
  #unfinished: { readonly kind: string; readonly began: number; readonly line: number } | undefined;

  constructor(session: OperatorSession, nodes: Nodes) {
    this.#session = session;
    this.#nodes = nodes;
  }

  #kindOf(operation: StepOperation | ConnectionStep): string {
    if (operation.do === "maintain") return `maintain ${operation.operation}`;
    if (operation.do !== "heal") return operation.do;
    return this.#session.health.erased.size > 0 ? "repair" : "recovery";
  }

  /** Calls `listener` once, as the first request of an operation is sent. */
  #onFirstRequest(operation: StepOperation, listener: () => void): Disposable {
    const session = this.#session;
    const requests = FIRST_REQUESTS[operation.do] ?? [operation.do];
    session.onAction = ({ f }) => {
      if (!requests.includes(f)) return;
      session.onAction = undefined;
      listener();
    };
    return { [Symbol.dispose]: () => session.onAction = undefined };
  }

  /** Performs an operation without a fault, and notes how long it takes. */
  async measure(operation: StepOperation, perform: Perform): Promise<Miss | undefined> {
    const { connection, clients } = this.#session;
    const kind = this.#kindOf(operation);
    let began: number | undefined;
    using _ = this.#onFirstRequest(operation, () => began = connection.now);
    this.#unfinished = undefined;
    const miss = await perform();
    if (miss !== undefined || began === undefined) return miss;
    this.#durations.set(kind, connection.now - began);
    if (endsWithCommit(operation)) this.#unfinished = { kind, began, line: clients.history.length };
    return undefined;
  }

  /** The time from the start of an operation to a percentage of its duration. Unit: milliseconds. */
  delayOf(operation: StepOperation | ConnectionStep, percent: number): number {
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

  /**
   * Performs an operation, injects a fault at its moment, and heals that fault. Returns why the
   * operation, and why the fault, did not happen.
   */
  async interrupt({ operation, at, by }: Interruption, perform: Perform) {
    const session = this.#session;
    if (typeof at === "object") {
      return await interruptAtCall(at, by, perform, { session, nodes: this.#nodes });
    }
    const { connection, clients } = session;
    const delay = this.delayOf(operation, at);
    this.#unfinished = undefined;
    const targets = await this.#nodes.select(by.on);
    const hasBegun = Promise.withResolvers<boolean>();
    using _ = this.#onFirstRequest(operation, () => {
      session.alarm = connection.now + delay;
      hasBegun.resolve(true);
    });
    let endedOn: number | undefined;
    const hasEnded = () => endedOn !== undefined;
    const operating = perform().finally(() => {
      endedOn = clients.history.length;
      hasBegun.resolve(false);
    });
    const disturb = async () => {
      if (!await hasBegun.promise) return undefined;
      await session.work(Infinity, () => connection.now >= session.alarm);
      const isInside = !hasEnded() ||
        endsWithCommit(operation) && !clients.hasCommittedAfter(endedOn!);
      const miss = await this.#nodes.harm(by.fault, targets);
      if (miss === undefined && isInside) session.count("interrupt");
      // The operation may be unable to end until the fault does.
      await session.work(Math.min(session.patience, session.timeout), hasEnded);
      return await this.#nodes.heal(targets) ?? miss;
    };
    const [ofOperation, ofFault] = await Promise.all([operating, disturb()]);
    return { ofOperation, ofFault };
  }
}

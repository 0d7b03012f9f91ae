/**
 * Which kinds of request an adapter has carried out in a run, and its errors for the others. A kind
 * that never works points to a mistake in the adapter, so the report shows its error.
 *
 * @module
 */
import { isWrite } from "../../../spec/history/mod.ts";
import type { ListOperation, Reply } from "../api/adapter.ts";
import { ORDINARY_SIZE, transactionShapeOf } from "../protocol/right_answers.ts";
import type { MalformedAnswer } from "../protocol/schema/validate.ts";

/** A shape of transaction that the store has failed each time: its last example, and the last error. */
export interface BrokenShape {
  readonly operations: readonly ListOperation[];
  readonly error: string;
}

/** The words of an error, without the paths and numbers that differ from run to run. */
export function gistOf(error: string): string {
  return (error.replace(/\S*\/\S*/g, "").match(/[a-z]{2,}/gi) ?? []).join(" ");
}

/** The replies of one run, by kind: the name of a request, `write`, `read` or `replica read`. */
export class Answers {
  readonly #working = new Set<string>();
  readonly #errors = new Map<string, string>();
  readonly #shapes = new Map<string, BrokenShape | "works">();
  /** The last ordinary transaction with a write that was `ok` on the writer. A follower may answer reads. */
  lastWorking: readonly ListOperation[] | undefined;
  /** The last reply to a transaction on the writer, or to a request that the history records. */
  last: Reply | undefined;
  /** The answers to transactions that were malformed. */
  readonly malformed: MalformedAnswer[] = [];

  add(kind: string, { outcome, error }: Reply): void {
    if (outcome === "ok") this.#working.add(kind);
    else this.#errors.set(kind, error ?? outcome);
  }

  /** Adds the reply to a transaction on the writer. */
  addTransaction(operations: readonly ListOperation[], reply: Reply): void {
    this.last = reply;
    for (const operation of operations) this.add(isWrite(operation) ? "write" : "read", reply);
    const isOrdinaryWrite = operations.length <= ORDINARY_SIZE && operations.some(isWrite);
    if (reply.outcome === "ok" && isOrdinaryWrite) this.lastWorking = operations;
    // The final reads are bulk work. Their success also shows that smaller reads work.
    if (reply.outcome === "ok") this.#shapes.set(transactionShapeOf(operations, false), "works");
    const shape = transactionShapeOf(operations);
    if (this.#shapes.get(shape) === "works") return;
    const { outcome, error = outcome } = reply;
    this.#shapes.set(shape, outcome === "ok" ? "works" : { operations, error });
  }

  /** Has the last reply been a timeout? The store may then only be slow. */
  get isSilent(): boolean {
    return this.last?.isTimeout === true;
  }

  /** Has a request of this kind been `ok`? */
  works(kind: string): boolean {
    return this.#working.has(kind);
  }

  /** Has a transaction of the same shape as this one been `ok`? */
  hasShapeWorked(operations: readonly ListOperation[]): boolean {
    return this.#shapes.get(transactionShapeOf(operations)) === "works";
  }

  /** The last error of a kind of request. */
  errorOf(kind: string): string | undefined {
    return this.#errors.get(kind);
  }

  /** The kinds of request that were sent and never `ok`, each with its last error. */
  get broken(): [string, string][] {
    return [...this.#errors].filter(([kind]) => !this.works(kind));
  }

  /** The shapes of transaction that were sent and never `ok`. */
  get failingShapes(): BrokenShape[] {
    return [...this.#shapes.values()].filter((one) => one !== "works");
  }
}

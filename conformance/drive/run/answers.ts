/**
 * Which kinds of request an adapter has carried out in a run, and its errors for the others. A kind
 * that never works points to a mistake in the adapter, so the report shows its error.
 *
 * @module
 */
import type { Reply, Requests } from "../protocol/protocol.ts";

/** A request of the operator, or what a transaction does. */
export type Kind = Exclude<keyof Requests, "transact"> | "append" | "read" | "replica read";

/** The replies of one run, by the kind of their request. */
export class Answers {
  readonly #working = new Set<Kind>();
  readonly #errors = new Map<Kind, string>();

  add(kind: Kind, { outcome, error }: Reply): void {
    if (outcome === "ok") this.#working.add(kind);
    else this.#errors.set(kind, error ?? outcome);
  }

  /** Has a request of this kind been `ok`? */
  works(kind: Kind): boolean {
    return this.#working.has(kind);
  }

  /** The last error of a kind of request. */
  errorOf(kind: Kind): string | undefined {
    return this.#errors.get(kind);
  }

  /** The kinds of request that were sent and never `ok`, each with its last error. */
  get broken(): [Kind, string][] {
    return [...this.#errors].filter(([kind]) => !this.works(kind));
  }
}

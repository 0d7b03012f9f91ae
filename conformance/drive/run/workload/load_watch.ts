/**
 * Finds out from the events of a run whether transactions have run inside a maintenance.
 *
 * @module
 */
import type { HistoryEvent, Scalar } from "../../../../spec/history/mod.ts";

/** Watches the maintenance of one run. */
export class LoadWatch {
  /** True if a transaction has run inside the last maintenance. */
  hasOverlapped = false;
  readonly #takesTurns: boolean;
  #isMaintaining = false;
  /** The processes that began a transaction after an answer, and so after the maintenance began. */
  #later: Set<Scalar | undefined> | undefined;

  /** @param takesTurns True if an open request may be waiting for its turn, outside the store. */
  constructor(takesTurns: boolean) {
    this.#takesTurns = takesTurns;
  }

  observe({ type, f, process }: HistoryEvent): void {
    if (f === "maintain") this.#isMaintaining = type === "invoke";
    if (f === "maintain" && type === "invoke") {
      this.hasOverlapped = false;
      this.#later = undefined;
    }
    if (f !== "txn" || !this.#isMaintaining) return;
    if (type === "invoke") this.#later?.add(process);
    else this.#later ??= new Set();
    this.hasOverlapped ||= !this.#takesTurns || type === "ok" && this.#later!.has(process);
  }
}

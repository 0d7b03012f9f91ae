/**
 * Delta debugging: shrinks a failing sequence, such as a path, a schedule or a trace. Source: Zeller
 * and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002.
 *
 * Other layers may import this module directly, which does not load XState.
 *
 * @module
 */

/**
 * Proposes ever shorter versions of a failing sequence. The caller tests each candidate, so a test
 * may be asynchronous, and the caller may stop at any time.
 *
 * ```ts ignore
 * const search = new DeltaDebugger(steps);
 * for (const candidate of search.candidates()) {
 *   if (await fails(candidate)) search.keep(candidate);
 * }
 * return search.shortest;
 * ```
 */
export class DeltaDebugger<T> {
  #shortest: readonly T[];
  #isMinimal = false;

  /** Starts from a sequence that is known to fail. */
  constructor(failing: readonly T[]) {
    this.#shortest = failing;
  }

  /** The shortest failing sequence so far. */
  get shortest(): readonly T[] {
    return this.#shortest;
  }

  /** True once all candidates were tested: no single item of `shortest` can then be removed. */
  get isMinimal(): boolean {
    return this.#isMinimal;
  }

  /** Records that the latest candidate fails. A failing subsequence of it may be given instead. */
  keep(failing: readonly T[]): void {
    this.#shortest = failing;
  }

  /** Yields `shortest` without a half, then without a quarter, and so on down to single items. */
  *candidates(): Generator<readonly T[], void> {
    let size = this.#shortest.length;
    while (!this.#isMinimal) {
      const { length } = this.#shortest;
      size = Math.ceil(size / 2);
      yield* this.#withoutEachPiece(size);
      // One removal can make another possible, so single items are tried until none is removed.
      this.#isMinimal = size <= 1 && this.#shortest.length === length;
    }
  }

  /** Removes the last piece first, because earlier items do not depend on later items. */
  *#withoutEachPiece(size: number): Generator<readonly T[], void> {
    let end = this.#shortest.length;
    while (end > 0) {
      const start = Math.max(0, end - size);
      yield this.#shortest.toSpliced(start, end - start);
      end = Math.min(start, this.#shortest.length);
    }
  }
}

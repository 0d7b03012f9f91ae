/**
 * What instrumented code asks at run time: which mutant is switched on.
 *
 * @module
 */

/** The switches of the copy from which this file is imported. */
export const switches = {
  /** The number of the mutant that is switched on, or -1. */
  active: -1,
  /** Told each mutant whose original code is about to run. */
  reached: undefined as ((mutant: number) => void) | undefined,
  /** How often the active mutant has run. Callers reset it. */
  hits: 0,
};

/** Counts a run of the active mutant. Throws after a million, which ends an endless loop. */
export function hit(): true {
  if (++switches.hits > 1_000_000) throw new Error("the mutant does not terminate");
  return true;
}

/** Reports the mutants of one expression as reached. */
export function reach(...mutants: number[]): void {
  for (const mutant of mutants) switches.reached!(mutant);
}

/** The caches of the model must neither hide a mutant, nor keep its results for the next one. */
export class Cache<Key extends WeakKey, Value> extends WeakMap<Key, Value> {
  override get(key: Key): Value | undefined {
    return switches.active < 0 && !switches.reached ? super.get(key) : undefined;
  }

  override set(key: Key, value: Value): this {
    return switches.active < 0 && !switches.reached ? super.set(key, value) : this;
  }
}

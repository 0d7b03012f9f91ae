/**
 * The run-time switches that tell instrumented code which mutant is active.
 *
 * @module
 */

/** The switch state. Each instrumented copy of the sources has its own instance. */
export const switches = {
  /** The number of the active mutant, or -1. */
  active: -1,
  /** Called with each mutant whose original code is about to run. */
  reached: undefined as ((mutant: number) => void) | undefined,
  /** The number of times that the active mutant has run. Callers reset the count. */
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

/**
 * Replaces `WeakMap` in the model, so that caches neither hide a mutant nor leak results to the
 * next mutant.
 */
export class Cache<Key extends WeakKey, Value> extends WeakMap<Key, Value> {
  override get(key: Key): Value | undefined {
    return switches.active < 0 && !switches.reached ? super.get(key) : undefined;
  }

  override set(key: Key, value: Value): this {
    return switches.active < 0 && !switches.reached ? super.set(key, value) : this;
  }
}

/**
 * Chooses how many random examples a property-based test runs, and lets tests share them.
 *
 * @module
 */

let isExhaustive = false;

/** Makes all later property-based tests use their full number of examples. */
export function tryAllExamples(): void {
  isExhaustive = true;
}

/** The number of examples to run: `all` after {@link tryAllExamples}, and otherwise `few`. */
export function examples(all: number, few = Math.ceil(all / 5)): number {
  return isExhaustive ? all : few;
}

/** Computes a value lazily and once, so that tests can share runs that are made only if needed. */
export function once<T>(make: () => T): () => T {
  let made: T | undefined;
  return () => {
    made ??= make();
    return made;
  };
}

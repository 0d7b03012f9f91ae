/**
 * Chooses how many random examples a property-based test runs.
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

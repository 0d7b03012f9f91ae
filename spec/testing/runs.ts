/**
 * How many random examples a law is tried on.
 *
 * @module
 */

let isExhaustive = false;

/** From here on, laws are tried on all examples: for the tests that may take long. */
export function tryAllExamples(): void {
  isExhaustive = true;
}

/** All of so many examples, or a few of them in every run of the tests. */
export function examples(all: number, few = Math.ceil(all / 5)): number {
  return isExhaustive ? all : few;
}

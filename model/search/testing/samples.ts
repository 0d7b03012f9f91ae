/**
 * The size of the model's property tests. A test file runs a small sample, unless
 * `.ci/exhaustive/model_properties.ts` has loaded the file.
 *
 * @module
 */

let isFullSize = false;

/** Makes the test files that are loaded afterwards run at full size. */
export function useFullSize(): void {
  isFullSize = true;
}

/** The number of random cases to run: `full`, or a tenth of `full` in the quick tests. */
export function runs(full: number): number {
  return isFullSize ? full : Math.ceil(full / 10);
}

/** The scopes to explore: all scopes, or only the scope `quick` in the quick tests. */
export function sampleOf<Scope>(scopes: Readonly<Record<string, Scope>>, quick: string) {
  return isFullSize ? Object.entries(scopes) : [[quick, scopes[quick]!] as const];
}

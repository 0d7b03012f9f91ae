/**
 * Estimates the size of a state space from a partial search, to predict the time that is left.
 *
 * @module
 */

/** The number of recent growth ratios used for the fit. */
const FITTED_RATIOS = 3;

/** No estimate is given if it would exceed the known states by more than this factor. */
const MAX_EXTRAPOLATION = 1000;

/**
 * About how many states a breadth-first search will find, from the sizes of its levels so far: the
 * number of states at each distance from the first one. Most state spaces grow and shrink like a
 * bell curve, whose logarithm is a parabola, so that the logarithm of the growth from level to
 * level falls along a line. The line is fitted to the last three ratios by least squares, and
 * extrapolated.
 *
 * @returns Undefined if there are fewer than four levels, or the estimate would exceed 1,000 times
 * the known states.
 */
export function estimateByLevels(levels: readonly number[]): number | undefined {
  if (levels.length <= FITTED_RATIOS) return undefined;
  const growth = levels.slice(-FITTED_RATIOS).map((size, i) =>
    Math.log(size / levels[levels.length - FITTED_RATIOS + i - 1]!)
  );
  const { start, slope } = lineThrough(growth);
  const known = levels.reduce((sum, size) => sum + size);
  let total = known;
  let level = levels.at(-1)!;
  for (let next = FITTED_RATIOS; level >= 0.5; next++) {
    level *= Math.exp(start + slope * next);
    total += level;
    if (total > known * MAX_EXTRAPOLATION) return undefined;
  }
  return Math.round(total);
}

/** The least-squares line through `values`, taken at x = 0, 1, 2 and so on. */
function lineThrough(
  values: readonly number[],
): { readonly start: number; readonly slope: number } {
  const middle = (values.length - 1) / 2;
  const mean = values.reduce((sum, value) => sum + value) / values.length;
  const spread = values.reduce((sum, _, at) => sum + (at - middle) ** 2, 0);
  const slope = values.reduce((sum, value, at) => sum + (at - middle) * (value - mean), 0) / spread;
  return { start: mean - slope * middle, slope };
}

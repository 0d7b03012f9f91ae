/**
 * Estimates the size of a state space from a partial search and some random walks.
 *
 * @module
 */
import { explore } from "./breadth_first_search.ts";
import { simulate } from "./simulate.ts";
import type { System } from "../system/system.ts";

/** The sample sizes and seed of a size estimate. */
export interface SizeEstimateOptions {
  /** The state limit of the partial search. Default: 20,000. */
  readonly states?: number;
  /** The total steps of the random walks. Default: 20,000. */
  readonly steps?: number;
  /** The random seed of the walks. Default: 1. */
  readonly seed?: number;
}

/** The estimated number of states of a system, up to symmetry. */
export interface SizeEstimate {
  /** The number of states visited. */
  readonly seen: number;
  /** True if the search was complete, so that `seen` is exact. */
  readonly exact: boolean;
  /** A low estimate of the total, from the random walks: see `estimateByRepeatVisits`. */
  readonly byRepeatVisits: number;
  /** An estimate of the total, from the growth of the search: see `estimateByLevels`. */
  readonly byLevels: number | undefined;
}

/** Estimates the number of states of a system by exploring a part of it. */
export function estimateSize(
  system: System,
  { states = 20_000, steps = 20_000, seed = 1 }: SizeEstimateOptions = {},
): SizeEstimate {
  const start = explore(system, { maxStates: states });
  if (start.complete) {
    return {
      seen: start.states,
      exact: true,
      byRepeatVisits: start.states,
      byLevels: start.states,
    };
  }
  const walks = simulate(system, { seed, steps });
  const seen = Math.max(start.states, walks.states);
  return {
    seen,
    exact: false,
    byRepeatVisits: Math.max(seen, walks.estimatedStates),
    byLevels: estimateByLevels(start.levels),
  };
}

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

/**
 * Traces of the model's swarm, with and without mutants, as input for the tests of the monitor.
 *
 * @module
 */
import type { Plan } from "../../model/simulation/mod.ts";
import { print } from "../../traces/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { drawOf } from "../simulation/draws.ts";
import { CheckedRun, type RunOptions } from "../simulation/run.ts";

/** One run of the simulated cluster. */
export interface SwarmTrace {
  readonly seed: number;
  readonly text: string;
  /** The code of the first violated invariant, among the invariants that the run checked. */
  readonly violated: string | undefined;
  /** The line of that violation. */
  readonly line: number | undefined;
}

/** The seeds in which a mutant must be caught. */
const SEEDS = 100;

/** Runs a seed until a check fails. */
function traceOfSeed(seed: number, steps: number, options: RunOptions): SwarmTrace {
  const draw = drawOf(seed);
  let text = "";
  const run = new CheckedRun(draw.plan, {
    ...options,
    rules: false,
    onLine(event) {
      text += `${print(event)}\n`;
    },
  });
  run.walk(seed, () => run.path.length < steps);
  const violated = run.failure?.property;
  const line = run.verdicts().find(({ invariant }) => invariant.code === violated)?.found?.line;
  return { seed, text, violated, line };
}

/** The trace of a seed's run of the correct machines. */
export function correctTrace(seed: number, steps = 500): SwarmTrace {
  return traceOfSeed(seed, steps, { invariants: [] });
}

/** The traces of the first `count` seeds. Consecutive seeds leave out no kind of run. */
export function correctTraces(count: number): SwarmTrace[] {
  return Array.from({ length: count }, (_, nth) => correctTrace(nth + 1));
}

/** The trace of the first seed whose plan passes a test. */
export function firstCorrectTrace(isWanted: (plan: Plan) => boolean): SwarmTrace {
  let seed = 1;
  while (!isWanted(drawOf(seed).plan)) seed++;
  return correctTrace(seed);
}

/**
 * A mutant, the invariant that it violates first, and a seed that is known to show the violation.
 * A change of the model may outdate a seed, and then the next seeds are tried.
 */
export type Catch = readonly [mutant: string, code: string, seed: number];

/** Mutants of recovery, fencing, commits and reads, for which one invariant is the first to fail. */
export const CATCHES: readonly Catch[] = [
  ["truncation-one-cpl-too-low", "D1a", 20],
  ["recovery-from-one-copy", "R7a", 5],
  ["one-group-recovered", "R7a", 4],
  ["old-writer-not-fenced", "R3", 4],
  ["epoch-taken-twice", "R4", 6],
  ["truncation-in-memory-only", "R9", 3],
  ["annulled-up-to-what-was-seen", "R5", 3],
  ["annulled-lsns-reused", "L1", 3],
  ["link-into-the-annulled", "L7a", 15],
  ["earlier-truncation-forgotten", "R1", 65],
  ["no-write-back", "D2", 4],
  ["ack-at-three", "Q3", 2],
  ["own-record-only", "C1", 1],
  ["newest-version-served", "P1a", 19],
  ["incomplete-copy-answers", "P3a", 79],
];

/** A trace of a mutant that ends with the step that violates the invariant of the catch. */
export function faultyTrace([name, code, known]: Catch): SwarmTrace {
  const mutant = mutantNamed(name);
  for (let nth = 0; nth < SEEDS; nth++) {
    const trace = traceOfSeed(known + nth, 1000, { mutant });
    if (trace.violated === code) return trace;
  }
  throw new Error(`in none of ${SEEDS} seeds is ${code} the first invariant that ${name} violates`);
}

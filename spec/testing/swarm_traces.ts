/**
 * Traces of the model's swarm, with and without mutants, as input for the tests of the monitor.
 *
 * @module
 */
import { print } from "../../traces/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { drawOf } from "../simulation/draws.ts";
import { CheckedRun, type RunOptions } from "../simulation/run.ts";
import type { Weakening } from "./weakenings.ts";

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

/** The traces of `count` runs of the correct machines. Their seeds lie apart, so that a few have reads. */
export function correctTraces(count: number): SwarmTrace[] {
  return Array.from(
    { length: count },
    (_, nth) => traceOfSeed(3 * nth + 1, 500, { invariants: [] }),
  );
}

/**
 * A mutant, the invariant that it violates first, and a seed that is known to show the violation.
 * A change of the model may outdate a seed, and then the next seeds are tried.
 */
export type Catch = readonly [mutant: string, code: string, seed: number];

/** Mutants of recovery, fencing, commits and reads, for which one invariant is the first to fail. */
export const CATCHES: readonly Catch[] = [
  ["truncation-one-cpl-too-low", "D1a", 5],
  ["recovery-from-one-copy", "R7a", 1],
  ["one-group-recovered", "R7a", 2],
  ["old-writer-not-fenced", "R3", 2],
  ["epoch-taken-twice", "R4", 1],
  ["truncation-in-memory-only", "R9", 2],
  ["annulled-up-to-what-was-seen", "R5", 1],
  ["annulled-lsns-reused", "L1", 1],
  ["link-into-the-annulled", "L7a", 4],
  ["earlier-truncation-forgotten", "R1", 15],
  ["no-write-back", "D2", 2],
  ["ack-at-three", "Q3", 14],
  ["own-record-only", "C2", 635],
  ["newest-version-served", "P1a", 24],
  ["incomplete-copy-answers", "P3a", 67],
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

/**
 * The monitor's known false alarms: what a recording loses, and the line of a correct run after
 * which the monitor may then report a violation.
 */
const FALSE_ALARMS: readonly (readonly [Weakening["loses"], RegExp])[] = [
  // The recovery of an unannounced backtrack seems to lose acked commits (D1a).
  ["start", /^start op=backtrack/m],
  // A backtrack races with its recovery, and a late write of the old writer seems unlinked (L7a).
  ["order", /^backtrack /m],
  // Without its recovery, a backtrack makes the same late write seem unlinked (L7a).
  ["recovery", /^backtrack /m],
  // Omitting `store` omits `baseline`, so a segment seems to skip records (G2, G5).
  ["store", /^baseline /m],
  // A commit is held to the whole tolerance of its group, although a disk is already lost (D1b).
  ["crash", /^disk-loss /m],
  // A recovery is measured against members that it could not know (R4, R9).
  ["membership-epoch", /^membership-epoch .*mepoch=2/m],
];

/** Whether a weakening of a trace is clear of the monitor's known false alarms. */
export function avoidsFalseAlarms({ text }: SwarmTrace, weakening: Weakening): boolean {
  // A trace that is cut may lack the `start` of an operation that is under way.
  const loses = weakening.isCut ? "start" : weakening.loses;
  return !FALSE_ALARMS.some(([lost, line]) => lost === loses && line.test(text));
}

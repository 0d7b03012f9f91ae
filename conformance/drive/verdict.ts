/**
 * What a run shows: whether it passes its scenario, and which mechanisms a failure counts against.
 *
 * @module
 */
import { RULE_OF_LEVEL } from "../../spec/history/mod.ts";
import type { Store } from "./store/connection.ts";
import type { Run } from "./run/run.ts";
import { hasMechanism, type Mechanism, MECHANISMS, type Scenario } from "./schedule/scenario.ts";

/** The verdict on a run that has violated no rule. */
export interface RunVerdict {
  readonly verdict: "passed" | "unknown" | "skipped";
  /** Why the run has not passed. */
  readonly reason?: string;
}

/** Every run exercises ordered commit, so a result that belongs to no other mechanism goes there. */
function orOrderedCommit(mechanisms: readonly Mechanism[]): readonly Mechanism[] {
  return mechanisms.length > 0 ? mechanisms : ["ordered commit"];
}

/** The mechanisms that a scenario can test on a store. */
export function testable({ mechanisms }: Scenario, store: Store): readonly Mechanism[] {
  return orOrderedCommit(mechanisms.filter((one) => hasMechanism(store, one)));
}

/**
 * The mechanisms that violations of some rules count against: those that came before them. Unless
 * the run is shrunk, some of those are incidental, so only those of its scenario count.
 */
export function blamed(
  scenario: Scenario,
  run: Run,
  rules: readonly string[],
  isShrunk: boolean,
): readonly Mechanism[] {
  const suspects = rules.flatMap((rule) => run.suspects.get(rule)!);
  const needed = MECHANISMS.filter((one) => one !== "ordered commit" && suspects.includes(one));
  return orOrderedCommit(needed.filter((one) => isShrunk || scenario.mechanisms.includes(one)));
}

/**
 * Decides the verdict of a run without a violation. To pass, a named scenario must take all its
 * steps, and a random scenario must exercise its mechanism and have one of its faults. A scenario
 * that makes its own plans must take the steps that the store's claims promise.
 */
export function verdictOf(scenario: Scenario, run: Run, store: Store): RunVerdict {
  const misses = run.misses.filter(({ isUnsupported }) => !scenario.plans || !isUnsupported);
  const miss = misses.find(({ isUnsupported }) => isUnsupported) ?? misses[0];
  if (!scenario.phrases && miss !== undefined) {
    const reason = `"${miss.step}" did not happen: ${miss.reason}`;
    return miss.isUnsupported ? { verdict: "skipped", reason } : unknown(reason, run);
  }
  const reason = gapIn(scenario, run, store);
  return reason === undefined ? { verdict: "passed" } : unknown(reason, run);
}

/** Adds to the reason the adapter's errors for the kinds of request that never worked. */
function unknown(reason: string, { answers }: Run): RunVerdict {
  const errors = answers.broken.filter(([, error]) => !reason.includes(`: ${error}`))
    .map(([kind, error]) => `no ${kind} request succeeded: ${error}`);
  return { verdict: "unknown", reason: [reason, ...errors].join("; ") };
}

/** What a run lacks to be evidence for its scenario, if anything. */
function gapIn(scenario: Scenario, run: Run, store: Store): string | undefined {
  const { phrases, faults, mechanisms, triggers } = scenario;
  const [own] = testable(scenario, store);
  if (phrases && !run.exercised.includes(own!)) return `no run has exercised ${own}`;
  const hasFault = faults
    ? faults.some((fault) => run.faults.has(fault))
    : !mechanisms.includes("quorum writes") || run.faults.size > 0;
  if (phrases && !hasFault) return "none of its faults has happened";
  if (run.commits === 0) return "nothing was committed";
  if (run.doubt !== undefined) return run.doubt;
  const required = triggers === "consistency" ? RULE_OF_LEVEL[store.consistency] : triggers;
  const idle = run.values!.invariants.find(({ id, verdict }) =>
    verdict !== "holds" && (id === required || id === "commit-is-never-lost")
  );
  return idle && (idle.undecided?.reason ?? `no read triggered ${idle.id}`);
}

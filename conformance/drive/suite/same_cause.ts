/**
 * Sorts failures by their cause, as far as their schedules show it, so that one bug is reported once.
 *
 * @module
 */
import { siteKeyOf } from "../crash_states/cause.ts";
import { kindOf } from "../scenarios/known_failures.ts";
import { faultNamed } from "../faults/of_nodes.ts";
import { siteOf } from "../schedule/step.ts";
import { parseStep } from "../steps/mod.ts";
import type { Failure, ScenarioResult } from "./result.ts";

/** The faults and operations that a failure may need. A crash state needs only those at its crash. */
function needsOf({ actions, crash }: Failure): Set<string> {
  if (crash === undefined) return new Set(actions);
  return new Set([
    actions.at(-1)!,
    ...actions.filter((action) => crash.when.includes(` ${action} `)),
  ]);
}

/**
 * Does a failure have every action that an earlier failure needed, and the same kind of harm? After a
 * fault, which rule a loss violates depends on what reads the data first.
 */
export function hasCauseOf(failure: Failure, earlier: Failure): boolean {
  if (failure.crash && earlier.crash) return siteKeyOf(failure.crash) === siteKeyOf(earlier.crash);
  const [site, earlierSite] = [failure, earlier].map(siteOfFailure);
  if (site !== undefined && earlierSite !== undefined) return site === earlierSite;
  const needs = needsOf(earlier);
  const harmOf = ({ rules: [rule] }: Failure) => [...needs].some(faultNamed) ? kindOf(rule!) : rule;
  // A server that no longer starts and one that runs without answering have different bugs.
  const hasExit = ({ nodes }: Failure) => nodes.some(({ exit }) => exit !== undefined);
  return harmOf(failure) === harmOf(earlier) && hasExit(failure) === hasExit(earlier) &&
    needs.isSubsetOf(new Set(failure.actions));
}

/** The site of a failure, if the failure comes from a trial. */
export function siteOfFailure({ steps, stepsBefore }: Failure): string | undefined {
  return siteOf(steps.slice(0, stepsBefore).map(parseStep));
}

/** The unexpected failures among some results, in one list for each cause. The first of a list explains it. */
export function byCause(results: readonly ScenarioResult[]): ScenarioResult[][] {
  // A crash state explains a cause best, because it names the call. A shrunk schedule names the steps.
  const rankOf = ({ failure }: ScenarioResult) => failure!.crash ? 0 : failure!.shrunk ? 1 : 2;
  // Of two shrunk failures, the one with fewer kinds of action has fewer incidental ones.
  const kindsOf = ({ failure }: ScenarioResult) => failure!.shrunk ? needsOf(failure!).size : 0;
  const failed = results.filter(({ verdict }) => verdict === "failed")
    .sort((a, b) => rankOf(a) - rankOf(b) || kindsOf(a) - kindsOf(b));
  const causes: ScenarioResult[][] = [];
  for (const result of failed) {
    const same = causes.find(([first]) => hasCauseOf(result.failure!, first!.failure!));
    if (same === undefined) causes.push([result]);
    else same.push(result);
  }
  return causes;
}

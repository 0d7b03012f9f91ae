/**
 * A test of a user's own invariant before a search. A search memoizes each check on the facts that
 * the check reads, so a check must have no other input.
 *
 * @module
 */
import { Random, randomWalk } from "../../model/checker/mod.ts";
import { print, type TraceEvent } from "../../traces/mod.ts";
import { type Finding, type Invariant, isFalse, Monitor, Unknown } from "../monitor/mod.ts";
import { headerOf, type ObservableSystem } from "../refinement/observable_system.ts";

const WALKS = 50;
const STEPS_PER_WALK = 60;

/**
 * Checks an invariant on the traces of random walks, one after the other, and then on all of them
 * side by side. The findings differ if the invariant depends on its own earlier calls.
 *
 * @returns An event whose findings differ, as a line of a trace.
 */
export function findChangingResult(
  system: ObservableSystem,
  invariant: Invariant,
): string | undefined {
  const random = new Random(1);
  const traces = Array.from({ length: WALKS }, () => {
    const path = randomWalk(system, random.take(STEPS_PER_WALK));
    return [...headerOf(system), ...path.flatMap((step) => system.eventsOf(step))];
  });
  const alone = traces.map((trace) => findingsOn(trace, invariant).toArray());
  const together = traces.map((trace) => findingsOn(trace, invariant));
  // Each trace starts one line after the last, so that all stages of a run are mixed.
  for (let round = 0; round < WALKS + Math.max(...traces.map(({ length }) => length)); round++) {
    for (const [nth, findings] of together.slice(0, round + 1).entries()) {
      const at = round - nth;
      if (findings.next().value !== alone[nth]![at]) return print(traces[nth]![at]!);
    }
  }
  return undefined;
}

/** The findings on each event. */
function* findingsOn(trace: readonly TraceEvent[], invariant: Invariant): Generator<string> {
  const findings: string[] = [];
  const monitor = new Monitor([invariant], { onFinding: (_, one) => findings.push(nameOf(one)) });
  for (const [at, event] of trace.entries()) {
    monitor.take({ event, line: at + 1, text: "" });
    yield findings.splice(0).join();
  }
}

function nameOf(finding: Finding): string {
  if (isFalse(finding)) return "violated";
  return finding instanceof Unknown ? "unknown" : "holds";
}

/**
 * A test of a user's own invariant before a search. A search memoizes each check on the facts that
 * the check reads, so a check must have no other input.
 *
 * @module
 */
import { Random, randomWalk } from "../../checker/mod.ts";
import { print, type TraceEvent } from "../../traces/mod.ts";
import { type Finding, type Invariant, isFalse, Monitor, Unknown } from "../monitor/mod.ts";
import { headerOf, type ObservableSystem } from "../refinement/observable_system.ts";

const WALKS = 50;
const STEPS_PER_WALK = 60;

/**
 * Checks an invariant on the traces of random walks, and then on the same traces in reverse order,
 * calling each check twice. The findings differ if the invariant depends on its own earlier calls.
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
  const first = traces.map((trace) => findingsOn(trace, [invariant]));
  for (const [nth, trace] of [...traces.entries()].reverse()) {
    const again = findingsOn(trace, [invariant, invariant]);
    const event = trace.find((_, at) => again[at] !== first[nth]![at]);
    if (event !== undefined) return print(event);
  }
  return undefined;
}

/** The distinct findings on each event. */
function findingsOn(trace: readonly TraceEvent[], invariants: readonly Invariant[]): string[] {
  const findings = new Set<string>();
  const monitor = new Monitor(invariants, { onFinding: (_, one) => findings.add(nameOf(one)) });
  return trace.map((event) => {
    findings.clear();
    monitor.take({ event, line: 0, text: "" });
    return [...findings].sort().join();
  });
}

function nameOf(finding: Finding): string {
  if (isFalse(finding)) return "violated";
  return finding instanceof Unknown ? "unknown" : "holds";
}

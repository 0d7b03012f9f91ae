/**
 * Asserts that the invariants give the same findings in a model state as on the trace that leads to
 * that state.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import * as fc from "fast-check";
import { randomWalk, type Transition } from "../../checker/mod.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";
import { invariantsFor } from "../invariants/catalogue.ts";
import type { Check } from "../monitor/invariant.ts";
import { type Finding, isFalse, Monitor, Unknown } from "../monitor/mod.ts";
import { StateFacts } from "../monitor/state_facts.ts";
import { headerOf, type ObservableSystem } from "../refinement/observable_system.ts";

/** The invariant's code and finding, if the finding is a violation or unknown. */
function alarmOf(code: string, finding: Finding): string[] {
  if (isFalse(finding)) return [`${code} violated`];
  return finding instanceof Unknown && !finding.isUndeclared ? [`${code}: ${finding.unknown}`] : [];
}

/**
 * Asserts that each step of a path gives the same first alarm (a violation or an unknown finding)
 * when checked on the model state and when checked on the trace.
 *
 * @returns The alarms of the first event that raises any.
 */
export function agreedAlarms(system: ObservableSystem, path: Iterable<Transition>): string[] {
  const header = headerOf(system);
  const invariants = invariantsFor(header[0] as EventOf<"trace">);
  const states = new StateFacts(header);
  let byTrace: string[] = [];
  const monitor = new Monitor(invariants, {
    onFinding: ({ code }, finding) => byTrace.push(...alarmOf(code, finding)),
  });
  const take = (event: TraceEvent) => monitor.take({ event, line: 0, text: "" });
  header.forEach(take);
  const names: string[] = [];
  for (const step of path) {
    names.push(step.move.name);
    const events = system.eventsOf(step);
    for (const [i, event] of events.entries()) {
      byTrace = [];
      take(event);
      const byState = states.at(system.summary(step.before), events.slice(0, i + 1)).flatMap((
        facts,
      ) =>
        invariants.flatMap(({ code, checks }) =>
          alarmOf(code, (checks as Record<string, Check | undefined>)[event.kind]?.(facts, event))
        )
      );
      // After the first violation, a state no longer determines what happened.
      assertEquals(byState[0], byTrace[0], `at ${event.kind} of ${names.join(" ")}`);
      if (byState.length > 0) return byState;
    }
  }
  return [];
}

/** Runs {@link agreedAlarms} on random walks with fixed seeds. */
export async function agreedAlarmsOnWalks(
  system: ObservableSystem,
  walks: number,
): Promise<string[]> {
  const choices = fc.array(fc.nat(), { minLength: 60, maxLength: 60 });
  const drawn = await fc.sample(choices, { seed: 20171, numRuns: walks });
  return drawn.flatMap((walk) => agreedAlarms(system, randomWalk(system, walk)));
}

/**
 * Runs of the simulated cluster along a schedule by hand, in which every message arrives at once unless
 * the schedule loses it.
 *
 * @module
 */
import { assert } from "@std/assert";
import type { Plan } from "../../model/simulation/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { CheckedRun } from "../simulation/run.ts";

/**
 * A step, and the messages that are lost after it, or delayed until a step resumes them. `settle` runs
 * until every volume serves all pages, and `audit` runs the whole audit.
 */
export type ScriptedStep = string | readonly [step: string, lost: RegExp, fate?: "delay"];

/** The property that fails in a schedule, if any, and the pages that clients have got. */
export function outcomeOfSchedule(plan: Plan, steps: readonly ScriptedStep[], mutant?: string) {
  const pages: string[] = [];
  const run = new CheckedRun(plan, {
    mutant: mutant === undefined ? undefined : mutantNamed(mutant),
    observer: {
      onEvent() {},
      onStep(_, { actor, sent }) {
        for (const one of sent) if (one.type === "page") pages.push(`${actor} [${one.block}]`);
      },
    },
  });
  for (const scripted of steps) {
    const [text, lost, fate] = typeof scripted === "string" ? [scripted, /^$/] : scripted;
    if (text === "settle") run.settle();
    else if (text === "audit") run.audit();
    else run.take(run.parse(text));
    deliverAll(run, lost, fate);
    if (run.failure) break;
  }
  return { failed: run.failure?.property, pages };
}

function deliverAll(run: CheckedRun, lost: RegExp, fate: "drop" | "delay" = "drop"): void {
  while (run.failure === undefined) {
    const busy = run.cluster.volumes.values().find(({ inFlight }) => inFlight.length > 0);
    if (busy === undefined) return;
    const { name: message } = busy.inFlight[0]!;
    assert(run.take({ do: lost.test(message) ? fate : "deliver", volume: busy.name, message }));
  }
}

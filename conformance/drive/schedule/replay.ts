/**
 * The scenario that repeats a saved run, or a schedule of the user's own.
 *
 * @module
 */
import { needing, needingEveryStep } from "./evidence.ts";
import type { Plan } from "./plan.ts";
import { hasVirtualTime, MECHANISMS, type Scenario } from "./scenario.ts";
import { SCENARIOS } from "./select.ts";
import { SOAK } from "./soak.ts";
import { whyUnavailable, whyUnsupported } from "./support.ts";

/** How often a schedule is replayed on real servers by default, where a failure may be flaky. */
const REPLAYS = 5;

/** @param name The scenario that the plan is from. A schedule of the user's may test any mechanism. */
export function replayScenario(plan: Plan, name = "replay"): Scenario {
  const origin = SCENARIOS.find((scenario) => scenario.name === name);
  const isDrawn = origin === undefined ? name === SOAK : !origin.script && !origin.sample;
  return {
    name: origin !== undefined || name === SOAK ? name : "replay",
    summary: "A saved schedule.",
    mechanisms: origin?.mechanisms ?? MECHANISMS,
    groups: [],
    // The search through the crash states of one run finds a failure again, or shows that it is fixed.
    ...!plan.isRecorded && { replay: {} },
    // A drawn schedule assumes that every step succeeds, and so may have steps that cannot happen.
    lacks: isDrawn ? needing() : needingEveryStep(),
    plans(store, { runs = hasVirtualTime(store) || name === SOAK ? 1 : REPLAYS }) {
      const reason = whyUnsupported(plan.steps, store);
      if (plan.isRecorded) return reason ?? whyUnavailable("load", store) ?? [plan];
      return reason ?? Array.from({ length: runs }, () => plan);
    },
  };
}

/**
 * The scenario that repeats a saved run, or a schedule of the user's own.
 *
 * @module
 */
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
  const isScript = origin === undefined ? name !== SOAK : origin.script !== undefined;
  return {
    name: origin !== undefined || name === SOAK ? name : "replay",
    summary: "A saved schedule.",
    mechanisms: origin?.mechanisms ?? MECHANISMS,
    about: [],
    // The search through the crash states of one run finds a failure again, or shows that it is fixed.
    isReplay: !plan.isRecorded,
    ...isScript && { script: plan.steps },
    plans(store, { runs = hasVirtualTime(store) || name === SOAK ? 1 : REPLAYS }) {
      const reason = whyUnsupported(plan.steps, store);
      if (plan.isRecorded) return reason ?? whyUnavailable("load", store) ?? [plan];
      return reason ?? Array.from({ length: runs }, () => plan);
    },
  };
}

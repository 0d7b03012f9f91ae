/**
 * The scenario that repeats a saved run, or a schedule of the user's own.
 *
 * @module
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { UsageError } from "../../cli/command.ts";
import { readable } from "../../cli/files.ts";
import { type Need, needing, needingEnough, needingEveryStep } from "../schedule/evidence.ts";
import { type Plan, WORKLOAD_LIMITS, type WorkloadSettings } from "../schedule/plan.ts";
import { hasVirtualTime } from "../schedule/support.ts";
import { MECHANISMS } from "../schedule/mechanisms.ts";
import type { Scenario } from "./scenario.ts";
import { SCENARIOS } from "./select.ts";
import { SOAK } from "./drawn.ts";
import { parseStep, whyUnavailable, whyUnsupported } from "../steps/mod.ts";
import type { Step } from "../schedule/step.ts";
import { PLAN_FILE } from "../run/folder.ts";

/** How often a schedule is replayed on real servers by default, where a failure may be flaky. */
const REPLAYS = 5;

/** Returns which steps must happen for a replay to count: the same as in a run of its scenario. */
function stepsNeededIn(origin: Scenario | undefined, name: string): Need {
  // A soak has no scenario in the suite, and neither has a drawn run that an older version has saved.
  if (origin?.isDrawn ?? (origin === undefined && name !== "replay")) return needingEnough([]);
  return origin && !origin.script && !origin.sample ? needing() : needingEveryStep();
}

/** @param name The scenario that the plan is from. A schedule of the user's may test any mechanism. */
export function replayScenario(plan: Plan, name = "replay"): Scenario {
  const origin = SCENARIOS.find((scenario) => scenario.name === name);
  return {
    name: origin !== undefined || name === SOAK ? name : "replay",
    summary: "A saved schedule.",
    mechanisms: origin?.mechanisms ?? MECHANISMS,
    groups: [],
    // The search through the crash states of one run finds a failure again, or shows that it is fixed.
    replay: !plan.isRecorded,
    lacks: stepsNeededIn(origin, name),
    plans(store, { runs = hasVirtualTime(store) || name === SOAK ? 1 : REPLAYS }) {
      const reason = whyUnsupported(plan.steps, store);
      if (plan.isRecorded) return reason ?? whyUnavailable("load", store) ?? [plan];
      return reason ?? Array.from({ length: runs }, () => plan);
    },
  };
}

/**
 * Reads the plan of a saved run from its folder or its `run.json`.
 *
 * @throws {UsageError} If the plan is missing or malformed.
 */
export async function readPlan(place: string): Promise<Plan & { readonly scenario?: string }> {
  const path = place.endsWith(".json") ? place : join(place, PLAN_FILE);
  const text = await readable(path, readFile(path, "utf8"));
  const { scenario, seed, steps, workload, variant, lacksRestart, lacksReaders, isRecorded } =
    await Promise.resolve(text).then(JSON.parse).catch(() => ({})) ?? {};
  if (!Number.isSafeInteger(seed) || seed < 0 || !Array.isArray(steps)) {
    throw new UsageError(`${path} is not a run: expected JSON with "seed" and "steps"`);
  }
  for (const [name, value] of Object.entries<number>(workload ?? {})) {
    const limits = WORKLOAD_LIMITS[name as keyof WorkloadSettings];
    if (Number.isInteger(value) && value >= limits?.from && value <= limits?.to) continue;
    throw new UsageError(`${path}: a workload cannot have "${name}": ${JSON.stringify(value)}`);
  }
  const parsed = steps.map((text, i) => stepAt(`${path}: step ${i + 1}`, text));
  return {
    scenario,
    seed,
    steps: parsed,
    ...workload && { workload },
    ...variant && { variant },
    ...lacksRestart === true && { lacksRestart },
    ...lacksReaders === true && { lacksReaders },
    ...isRecorded === true && { isRecorded },
  };
}

function stepAt(place: string, text: unknown): Step {
  try {
    return parseStep(String(text));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new UsageError(`${place}, ${JSON.stringify(text)}, is not a step: ${error.message}`);
  }
}

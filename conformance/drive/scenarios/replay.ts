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
import { type Plan, withSteps, WORKLOAD_LIMITS, type WorkloadSettings } from "../schedule/plan.ts";
import { hasVirtualTime } from "../schedule/support.ts";
import { MECHANISMS } from "../schedule/mechanisms.ts";
import type { Scenario } from "./scenario.ts";
import { SCENARIOS } from "./select.ts";
import { SOAK } from "./drawn.ts";
import { parseStep, whyUnavailable, whyUnsupported } from "../steps/mod.ts";
import type { Step } from "../schedule/step.ts";
import { type FailureRate, runsNeededFor } from "../schedule/rate.ts";
import { checksumOf, PLAN_FILE } from "../run/folder.ts";

/** The default runs on real servers: of a schedule without a rate, and of a failure that has never recurred. */
const REPLAYS = { own: 5, rare: 20 };

/** The default time limit of the replay of a saved failure. Unit: seconds. */
const REPLAY_SECONDS = 300;

/** The seeds of a run's parts are a little larger than its own, and must be safe integers too. */
const LARGEST_SEED = 2 ** 52;

/** The most repeats of a block in a saved schedule. */
const MOST_REPEATS = 1000;

/** Returns which steps must happen for a replay to count: the same as in a run of its scenario. */
function stepsNeededIn(origin: Scenario | undefined, name: string): Need {
  // A soak has no scenario in the suite, and neither has a drawn run that an older version has saved.
  if (origin?.isDrawn ?? (origin === undefined && name !== "replay")) return needingEnough([]);
  return origin && !origin.script && !origin.sample ? needing() : needingEveryStep();
}

/**
 * @param name The scenario that the plan is from. A schedule of the user's may test any mechanism.
 * @param seconds The user's limit on the time.
 */
export function replayScenario(plan: Plan, name = "replay", seconds?: number): Scenario {
  const { rate } = plan;
  const isLong = name === SOAK;
  const replay = { isLong, seconds: seconds ?? (rate && !isLong ? REPLAY_SECONDS : undefined) };
  const origin = SCENARIOS.find((scenario) => scenario.name === name);
  return {
    name: origin !== undefined || name === SOAK ? name : "replay",
    summary: "A saved schedule.",
    mechanisms: origin?.mechanisms ?? MECHANISMS,
    groups: [],
    // The search through the crash states of one run finds a failure again, or shows that it is fixed.
    ...!plan.isRecorded && { replay },
    lacks: stepsNeededIn(origin, name),
    plans(store, { runs }) {
      const reason = whyUnsupported(plan.steps, store);
      if (plan.isRecorded) return reason ?? whyUnavailable("load", store) ?? [plan];
      const usual = hasVirtualTime(store) || isLong ? 1 : REPLAYS[rate ? "rare" : "own"];
      const length = runs ?? (rate && runsNeededFor(rate)) ?? usual;
      return reason ?? Array.from({ length }, () => plan);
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
  const saved = parsed(path, text) ?? {};
  const { scenario, seed, steps, workload, variant, lacksRestart, lacksReaders, isRecorded } =
    saved;
  if (!Number.isInteger(seed) || seed < 0 || seed > LARGEST_SEED || !Array.isArray(steps)) {
    throw new UsageError(`${path} is not a run: expected JSON with "seed" and "steps"`);
  }
  for (const [name, value] of Object.entries<number>(workload ?? {})) {
    const limits = WORKLOAD_LIMITS[name as keyof WorkloadSettings];
    if (Number.isInteger(value) && value >= limits?.from && value <= limits?.to) continue;
    throw new UsageError(`${path}: a workload cannot have "${name}": ${JSON.stringify(value)}`);
  }
  if (Object.values(variant ?? {}).some((value) => typeof value !== "string")) {
    throw new UsageError(`${path}: each value of "variant" must be a string`);
  }
  // A rate says nothing about a plan that the user has changed.
  const hasRate = saved.rate?.checksum === checksumOf(saved);
  return {
    scenario,
    ...scheduleIn(path, seed, steps),
    ...hasRate && { rate: rateIn(path, saved.rate) },
    ...workload && { workload },
    ...variant && { variant },
    ...lacksRestart === true && { lacksRestart },
    ...lacksReaders === true && { lacksReaders },
    ...isRecorded === true && { isRecorded },
  };
}

function parsed(path: string, text: string) {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new UsageError(`${path} is not a run: ${(error as SyntaxError).message}`);
  }
}

/** The last of a file's steps may be a block, `{ "times": 4, "steps": [...] }`. */
function scheduleIn(path: string, seed: number, items: readonly unknown[]): Plan {
  const stepsIn = (texts: readonly unknown[], place: string) =>
    texts.map((text, i) => stepAt(`${path}: step ${i + 1}${place}`, text));
  const plan = { seed, steps: [] };
  const last = items.at(-1);
  if (typeof last !== "object" || last === null) return withSteps(plan, stepsIn(items, ""));
  const { times, steps } = last as { times: number; steps: unknown };
  const hasSteps = Array.isArray(steps) && steps.length > 0;
  if (!Number.isInteger(times) || times < 1 || times > MOST_REPEATS || !hasSteps) {
    throw new UsageError(`${path}: a block needs "times", from 1 to ${MOST_REPEATS}, and "steps"`);
  }
  const block = stepsIn(steps, " of the block");
  return withSteps(plan, stepsIn(items.slice(0, -1), ""), { block, times });
}

function rateIn(path: string, { rule, runs, failures }: FailureRate): FailureRate {
  const isCount = (count: number) => Number.isInteger(count) && count >= 0 && count <= MOST_REPEATS;
  const isValid = typeof rule === "string" && [runs, failures, runs - failures].every(isCount);
  if (isValid) return { rule, runs, failures };
  throw new UsageError(
    `${path}: a rate needs a "rule", its "runs", and at most as many "failures"`,
  );
}

function stepAt(place: string, text: unknown): Step {
  if (typeof text === "object" && text !== null) {
    throw new UsageError(`${place} is a block, and only the last step of a schedule may be one`);
  }
  try {
    return parseStep(String(text));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new UsageError(`${place}, ${JSON.stringify(text)}, is not a step: ${error.message}`);
  }
}

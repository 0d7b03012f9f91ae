/**
 * The saved folder of a run: its plan, its history in two formats, and the logs of the store.
 *
 * @module
 */
import { cp, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Level, LEVELS, toJepsen } from "../../../spec/history/mod.ts";
import { UsageError } from "../../cli/command.ts";
import { readable } from "../../runtime/files.ts";
import { type Plan, WORKLOAD_LIMITS, type WorkloadSettings } from "../schedule/plan.ts";
import { HISTORY_FILE, type Run, TRACE_FILE } from "./run.ts";

import { isStep } from "../schedule/schedule.ts";

const PLAN_FILE = "run.json";

/** Unit: characters. */
const BLOCK_SIZE = 1 << 20;

/** What is kept beside a run's own results. */
interface Circumstances {
  readonly scenario: string;
  /** The level of the store, at which the history is to be checked. */
  readonly consistency: Level;
  /** The adapter's standard error. */
  readonly stderr: string;
  /** The command that replays the run. */
  readonly replay: string | undefined;
}

/** Writes the files of a run into a folder, in place of those of an earlier run. */
export async function keepRun(
  folder: string,
  { plan, history, protocol, logs }: Run,
  { scenario, consistency, stderr, replay }: Circumstances,
): Promise<void> {
  const files = {
    [PLAN_FILE]: `${JSON.stringify({ scenario, consistency, ...plan, replay }, null, 2)}\n`,
    [HISTORY_FILE]: inBlocks(Iterator.from(history).map((event) => `${JSON.stringify(event)}\n`)),
    "jepsen.edn": inBlocks(toJepsen(history)),
    [TRACE_FILE]: protocol?.trace,
    "adapter.log": stderr || undefined,
  };
  await mkdir(folder, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name);
    await (text === undefined ? rm(path, { force: true }) : writeFile(path, text));
  }
  await rm(join(folder, "logs"), { recursive: true, force: true });
  await cp(logs, join(folder, "logs"), { recursive: true });
}

/** Joins lines into blocks. A long history fits no single string, and a write per line is slow. */
function* inBlocks(lines: Iterable<string>): Iterable<string> {
  let block = "";
  for (const line of lines) {
    block += line;
    if (block.length < BLOCK_SIZE) continue;
    yield block;
    block = "";
  }
  yield block;
}

/** The consistency level of the saved run in a folder, if it has a readable `run.json` that names one. */
export async function levelOfRun(folder: string): Promise<Level | undefined> {
  const saved = await readFile(join(folder, PLAN_FILE), "utf8").then(JSON.parse).catch(() => null);
  return LEVELS.find((level) => level === saved?.consistency);
}

/**
 * Reads the plan of a saved run from its folder or its `run.json`.
 *
 * @throws {UsageError} If the plan is missing or malformed.
 */
export async function readPlan(place: string): Promise<Plan & { readonly scenario?: string }> {
  const path = place.endsWith(".json") ? place : join(place, PLAN_FILE);
  const text = await readable(path, readFile(path, "utf8"));
  const { scenario, seed, steps, workload } =
    await Promise.resolve(text).then(JSON.parse).catch(() => ({})) ?? {};
  if (!Number.isSafeInteger(seed) || !Array.isArray(steps)) {
    throw new UsageError(`${path} is no run: expected JSON with "seed" and "steps"`);
  }
  for (const [name, value] of Object.entries<number>(workload ?? {})) {
    const limits = WORKLOAD_LIMITS[name as keyof WorkloadSettings];
    if (Number.isInteger(value) && value >= limits?.from && value <= limits?.to) continue;
    throw new UsageError(`${path}: a workload cannot have "${name}": ${JSON.stringify(value)}`);
  }
  const wrong = steps.findIndex((step) => !isStep(step));
  if (wrong < 0) return { scenario, seed, steps, ...workload && { workload } };
  throw new UsageError(
    `${path}: step ${wrong + 1}, ${JSON.stringify(steps[wrong])}, is not a step`,
  );
}

/**
 * The saved folder of a run: its plan, its history in two formats, and the logs and disks of the store.
 *
 * @module
 */
import { cp, mkdir, rm, writeFile } from "node:fs/promises";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { type HistoryEvent, toJepsen } from "../../../spec/history/mod.ts";
import { stepText } from "../schedule/step.ts";
import { HISTORY_FILE, type Run, TRACE_FILE } from "./run.ts";

/** The file of a saved run that has its plan. */
export const PLAN_FILE = "run.json";

/** The folder beside a run's logs, and in a saved run, that has the contents of the disks. */
export const DISKS = "disks";

/** Unit: characters. */
const BLOCK_SIZE = 1 << 20;

/** What is kept of a run. */
export type KeptRun = Pick<Run, "plan" | "logs"> & {
  readonly history: Iterable<HistoryEvent>;
  readonly protocol?: Run["protocol"];
};

/** What is kept beside a run's own results. */
interface Circumstances {
  readonly scenario: string;
  /** The adapter's standard error. */
  readonly stderr: string;
  /** The command that replays the run. */
  readonly replay: string | undefined;
}

/** Writes the files of a run into a folder, and replaces the files of an earlier run. */
export async function keepRun(
  folder: string,
  { plan, history, protocol, logs }: KeptRun,
  { scenario, stderr, replay }: Circumstances,
): Promise<void> {
  const steps = plan.steps.map(stepText);
  const files = {
    [PLAN_FILE]: `${JSON.stringify({ scenario, ...plan, steps, replay }, null, 2)}\n`,
    [HISTORY_FILE]: inBlocks(Iterator.from(history).map((event) => `${JSON.stringify(event)}\n`)),
    "jepsen.edn": inBlocks(toJepsen(history)),
    [TRACE_FILE]: protocol?.trace instanceof Blob ? protocol.trace.stream() : protocol?.trace,
    "adapter.log": stderr || undefined,
  };
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    if (text !== undefined) await writeFile(join(folder, name), text);
  }
  for (const [name, source] of [["logs", logs], [DISKS, join(dirname(logs), DISKS)]] as const) {
    if (existsSync(source)) await cp(source, join(folder, name), { recursive: true });
  }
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

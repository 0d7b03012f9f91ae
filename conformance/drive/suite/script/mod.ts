/**
 * Writes the script that shows a failure of one node without Redoubt, and tries it once.
 *
 * @module
 */
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import process from "node:process";
import { inspect } from "node:util";
import { type HistoryEvent, isOfFeed, isWrite } from "../../../../spec/history/mod.ts";
import { runToEnd } from "../../../cli/processes.ts";
import { shellQuoted } from "../../../cli/terminal.ts";
import type { Store } from "../../api/adapter.ts";
import { type LayoutName, LAYOUTS } from "../../api/sql/layouts.ts";
import { SMALL_CACHE } from "../../api/sql/session.ts";
import { gistOf } from "../../run/answers.ts";
import { DISKS } from "../../run/folder.ts";
import { HISTORY_FILE } from "../../run/run.ts";
import { Values } from "../../run/workload/values.ts";
import { kindOf } from "../../scenarios/known_failures.ts";
import { actionsIn, parseStep } from "../../steps/mod.ts";
import type { CallHit } from "../../schedule/sample.ts";
import type { StoreModule } from "../../api/import_store.ts";
import { faultNamed } from "../../faults/of_nodes.ts";
import { callFaultNamed } from "../../faults/of_calls.ts";
import { causeText, harmOf, lossText, SCRIPT_FOLDER } from "../report/failure.ts";
import type { Failure, ScenarioResult } from "../result.ts";
import { type Calls, plainCalls, schemaOf, sqlCalls } from "./calls.ts";
import { copyRuntime, runtimeFile } from "./runtime_files.ts";
import { copyStore } from "./store_files.ts";
import { Transcript } from "./transcript.ts";

const SCRIPT_FILE = "reproduce.mjs";

/** The time that the test run of a script may take. */
const TEST_RUN_MS = 90_000;

/** The faults that a script can make. */
const KILLS = ["crash", "close"];

/** The actions for which a script has no calls. */
const WITHOUT_CALLS = ["restore", "hide-object", "begin", "prepare"];

/** Could a script show a failure? A script injects only kills and errors, and expects no stale reads. */
export function mayHaveScript(failure: Failure, { bucket, consistency }: Store): boolean {
  const actions = actionsIn(failure.steps.map(parseStep));
  if (actions.some((action) => WITHOUT_CALLS.includes(action))) return false;
  const needsOnlyKills = actions.every((action) => !faultNamed(action) || KILLS.includes(action));
  const isShort = failure.failedCall && !callFaultNamed(failure.failedCall.fault)!.error;
  return failure.nodes.length === 1 && !bucket && !isShort && !isOfFeed(failure.rules[0]!) &&
    consistency === "strict-serializable" &&
    harmOf(failure) !== undefined && (failure.crash !== undefined || needsOnlyKills);
}

/** The call that a store has failed again and again, if its failure is a stall. */
function stalledCallIn(events: readonly HistoryEvent[], { rules: [rule] }: Failure) {
  if (kindOf(rule!) !== "stall") return undefined;
  const end = events.findIndex(({ type }) => type === "timeout");
  return events.slice(0, end).findLast(({ error }) => error !== undefined);
}

async function processesOf(events: readonly HistoryEvent[], failure: Failure, calls: Calls) {
  const transcript = new Transcript(calls, failure.failedCall !== undefined);
  const stalled = stalledCallIn(events, failure);
  const crash = failure.crash ? events.findLastIndex((one) => one.process === "fault") + 1 : 0;
  const end = stalled ? events.indexOf(stalled) + 1 : harmOf(failure)!.line;
  for (const event of events.slice(0, crash)) transcript.assume(event);
  let faulty: number | undefined;
  for (const event of events.slice(crash, end)) {
    const isRefusal = faulty !== undefined && ["failed", "unknown"].includes(event.type);
    if (event.call !== undefined) faulty = transcript.presentProcess();
    else if (event.type === "ok" || event === stalled) await transcript.add(event);
    else if (isRefusal && faulty === transcript.presentProcess()) await transcript.attempt(event);
  }
  // The read that has shown the harm may be part of a write, whose reads the script does not check.
  const { value = [], ...last } = events[end - 1]!;
  if (value.some(isWrite)) {
    await transcript.add({ ...last, value: value.map(([, key]) => ["read", key]) });
  }
  return { processes: transcript.processes, faulty };
}

/** What `strace` needs to make a call fail in one process of a script. */
function failingIn(process: number, { call: { syscall, file }, fault }: CallHit) {
  const { error, lasts } = callFaultNamed(fault)!;
  return { process, syscall, file, error, lasts: lasts !== undefined };
}

/** How many words at the end of an error message identify the error. */
const LAST_WORDS = 4;

function wordsOf(error: string): string {
  return gistOf(error).split(" ").slice(-LAST_WORDS).join(" ");
}

/** The store of a script. `schema` has the statements that create its table, if it takes SQL. */
interface ScriptStore {
  readonly file: string;
  readonly name: string;
  readonly schema: readonly string[] | undefined;
}

/** The lines that give a SQL store its table, in the store's own dialect. */
function sqlSetupLines(schema: readonly string[], { variant }: Failure): string[] {
  const smallCache = `store.dialect?.smallCache ?? ${JSON.stringify(SMALL_CACHE)}`;
  return [
    'const BEGIN = store.dialect?.beginWrite ?? "BEGIN";',
    'const text = store.dialect?.text ?? "TEXT";',
    "onConnect({",
    `  settings: [${variant?.["cache"] === "small" ? smallCache : ""}],`,
    "  schema: [",
    ...schema.map((sql) => `    \`${sql}\`,`),
    "  ],",
    "});",
  ];
}

function scriptText(
  { store, failure }: ScenarioResult,
  { file, name, schema }: ScriptStore,
  error: string | undefined,
  { processes, faulty }: Awaited<ReturnType<typeof processesOf>>,
): string {
  const checks = ["expect", ...faulty === undefined ? [] : ["mayFail"], "padded"];
  const bug = inspect({
    ...error && { errorWith: wordsOf(error) },
    ...faulty !== undefined && { failing: failingIn(faulty, failure!.failedCall!) },
  }, { breakLength: Infinity });
  return [
    `// ${store} loses ${lossText(failure!)}.`,
    `// Cause: ${causeText(failure!)}.`,
    ...failure!.crash ? ['// The folder "files" has what the crash has left.'] : [],
    "// The script exits with 1 for this bug, with 0 without it, and with 2 for any other error.",
    `import { ${checks.join(", ")} } from "${runtimeFile("checks")}";`,
    `import { reproduce } from "${runtimeFile("processes")}";`,
    ...schema ? [`import { attempt, list, onConnect, sql } from "${runtimeFile("sql")}";`] : [],
    `import { storeIn } from "${runtimeFile("store")}";`,
    "",
    `const store = await storeIn(new URL("./${file}", import.meta.url), ${JSON.stringify(name)});`,
    `const variant = ${JSON.stringify(failure!.variant ?? {})};`,
    ...schema ? sqlSetupLines(schema, failure!) : [],
    "",
    "// Each function is one start of the store on the same folder, and ends with SIGKILL.",
    `await reproduce(import.meta.filename, ${bug}, [`,
    ...processes.flatMap((
      lines,
    ) => ["  async (dir) => {", ...lines.map((one) => `    ${one}`), "  },"]),
    "]);",
    "",
  ].join("\n");
}

/**
 * Writes the script of a saved failure, with a copy of its store that imports no Redoubt. Returns its
 * command if it shows the failure, and otherwise removes it.
 */
export async function writeScript(
  result: ScenarioResult,
  source: StoreModule,
): Promise<string | undefined> {
  const [folder, failure] = [result.folder!, result.failure!];
  const standIn = join(folder, SCRIPT_FOLDER, runtimeFile("store"));
  const { main, isSql } = copyStore(source, join(folder, SCRIPT_FOLDER, "store"), standIn)!;
  const { name = "default" } = source;
  const script = join(folder, SCRIPT_FOLDER, SCRIPT_FILE);
  const files = join(folder, SCRIPT_FOLDER, "files");
  const events: HistoryEvent[] = readFileSync(join(folder, HISTORY_FILE), "utf8").trimEnd()
    .split("\n").map((line) => JSON.parse(line));
  const values = new Values(failure.workload ?? {});
  const layout = LAYOUTS[failure.variant?.["layout"] as LayoutName];
  // A file may define a SQL store beside the one that has failed.
  const calls = isSql && layout ? sqlCalls(values, layout) : plainCalls(values);
  const store = {
    file: relative(dirname(script), main),
    name,
    schema: isSql && layout ? await schemaOf(layout) : undefined,
  };
  const { error } = stalledCallIn(events, failure) ?? {};
  writeFileSync(
    script,
    scriptText(result, store, error, await processesOf(events, failure, calls)),
  );
  copyRuntime(join(folder, SCRIPT_FOLDER));
  const disk = join(folder, DISKS, encodeURIComponent(failure.nodes[0]!.name));
  if (failure.crash && existsSync(disk)) {
    cpSync(disk, files, { recursive: true, verbatimSymlinks: true });
  }
  const flags = process.versions.deno ? ["run", "-A"] : ["--experimental-strip-types"];
  const { stderr } = await runToEnd(process.execPath, [...flags, script], { timeout: TEST_RUN_MS });
  const program = process.versions.deno ? "deno" : "node";
  if (stderr.includes("The bug:")) return [program, ...flags, shellQuoted(script)].join(" ");
  rmSync(join(folder, SCRIPT_FOLDER), { recursive: true });
  return undefined;
}

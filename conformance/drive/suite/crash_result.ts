/**
 * Gives a verdict on the crash states of a recorded run, and saves those that fail.
 *
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type HistoryEvent, isWrite } from "../../../spec/history/mod.ts";
import { violatedIn } from "../../check/report/report.ts";
import { UsageError } from "../../cli/command.ts";
import { callsText, type CrashCause, crashCauseOf } from "../crash_states/cause.ts";
import { PAGE } from "../crash_states/contents.ts";
import type { Tree } from "../crash_states/disk.ts";
import { CrashTester, reportOn, treeOf, type Trial } from "../crash_states/tester.ts";
import { readDisk, StagingFolder } from "../crash_states/real_folders.ts";
import { type CrashState, readCalls, Recording } from "../crash_states/recording.ts";
import type { RecoveryContext } from "../crash_states/recovery.ts";
import { type Limits, Search } from "../crash_states/search.ts";
import { expectedAfter } from "../crash_states/expected_state.ts";
import type { KnownFailure, NodeReport, Store } from "../api/adapter.ts";
import type { CrashStates, Failure, ScenarioResult } from "./result.ts";
import { DISKS } from "../run/folder.ts";
import { HISTORY_FILE, type Run } from "../run/run.ts";
import type { Runner } from "../run/runner.ts";
import { chainOf, hasLinks, kindOf } from "../schedule/known_failures.ts";
import type { Plan } from "../schedule/plan.ts";
import { stepText } from "../schedule/step.ts";
import { BEFORE } from "../testbed/strace.ts";
import { Values } from "../run/workload/values.ts";

/** The files of a saved crash state: the calls that lead to it, and its {@link SavedCrash}. */
const CALLS_FILE = "calls.txt";
const CRASH_FILE = "crash.json";

/** The cause of a saved crash state, and the last line of its history before the recovery. */
type SavedCrash = CrashCause & { readonly line: number };

/** A folder with more data counts as large. Unit: bytes. */
const LARGE = 2 ** 22;

/** A start of a server costs ten times as much as a recovery in a batch, and a large folder more again. */
function limitsFor(mayBatch: boolean, last: Tree): Limits {
  const size = last.values().reduce((sum, { contents }) => sum + PAGE * contents.pages.size, 0);
  if (size > LARGE) return { folders: 30, recoveries: 2 };
  return mayBatch ? { folders: 300, recoveries: 24 } : { folders: 90, recoveries: 4 };
}

/** What a search needs besides its run. */
export interface CrashOptions {
  readonly runner: Runner;
  /** The store, with the failures that the user expects. */
  readonly store: Store;
  /** The most folders to open. Default: by the size of the store. */
  readonly states?: number | undefined;
  readonly onProgress: (text: string) => void;
}

/** The keys of a history and one more, and values that are new to it and to a repeat of its run. */
function recoveryContextOf(
  events: readonly HistoryEvent[],
  { workload = {}, variant }: Plan,
): RecoveryContext {
  const steps = events.flatMap(({ value = [] }) => value);
  const values = new Values(workload);
  values.continueAfter(steps);
  return { keys: Math.max(0, ...steps.map(([, key]) => Number(key))) + 2, values, variant };
}

function recordingOf(run: Run, { scratch, nodes }: Store): Recording {
  const { folder, dir, positions } = run.recording!;
  return new Recording(readDisk(join(folder, BEFORE)), {
    dir,
    calls: readCalls(folder),
    events: [...run.history].slice(0, run.endOfSchedule),
    positions: positions.slice(0, run.endOfSchedule),
    end: readDisk(join(folder, encodeURIComponent(nodes[0]!.name))),
    scratch,
  });
}

/**
 * Tries the crash states of a run that has passed.
 *
 * @param passed The result of the run's scenario so far.
 * @throws {AdapterError} If the adapter is at fault.
 */
export async function withCrashStates(
  passed: ScenarioResult,
  run: Run,
  options: CrashOptions,
): Promise<ScenarioResult> {
  const { runner, store, states, onProgress } = options;
  if (run.nodes.length > 1) {
    const reason = "crash states are those of one node, and the store has used a spare";
    return { ...passed, verdict: "skipped", reason };
  }
  const recording = recordingOf(run, store);
  const unknown = (reason: string) => ({ ...passed, verdict: "unknown", reason } as const);
  if (recording.doubt !== undefined) return unknown(recording.doubt);
  const context = recoveryContextOf(recording.events, run.plan);
  const mayBatch = store.batches && !recording.isBoundToPath;
  const tester = new CrashTester(runner.connection, context, dirname(run.logs), mayBatch);
  const last = recording.points.at(-1)!.states[0]!;
  const doubt = await doubtAboutCopies(tester, last, run, passed.name, runner);
  if (doubt !== undefined) return unknown(doubt);
  const search = new Search(tester, {
    ...limitsFor(mayBatch, treeOf(last)),
    ...states && { folders: states },
    survivesPowerCuts: store.survivesPowerCuts,
    isExpected: (trial) => knownFailureOf(trial, store) !== undefined,
    onProgress,
  });
  await runner.withCpuShare(() => search.run(recording));
  return await resultOf(passed, search, tester.folders.size, run.plan, options);
}

/**
 * A state is a copy of the store's folder, without the scratch files and without anything that the
 * store's file has kept in memory. If that fails where a plain restart does not, no state is evidence.
 */
async function doubtAboutCopies(
  tester: CrashTester,
  last: CrashState,
  { plan }: Run,
  scenario: string,
  runner: Runner,
): Promise<string | undefined> {
  const { report, rules } = await runner.withCpuShare(() => tester.checkAlone(last));
  if (rules.length === 0) return undefined;
  const again = [...(await runner.run(scenario, { ...plan, isRecorded: false })).history];
  const { events } = await runner.withCpuShare(() => tester.open(undefined, expectedAfter(again)));
  if (violatedIn(reportOn([...again, ...events])).length > 0) return undefined;
  const { why } = violatedIn(report)[0]!.violation!;
  return `the store works after a restart, but not on a copy of its folder (${why}). Keep all ` +
    "that it needs in `dir`: not in `state`, and not in a file that `scratch` names";
}

/** The known failure whose chain is in a trial's history before its recovery, if there is one. */
function knownFailureOf({ events, rules, line }: Trial, store: Store): KnownFailure | undefined {
  const actions = events.slice(0, line).filter(({ type }) => type === "invoke");
  const links = actions.map(({ f, operation, kind }) => [f!, `${f}:${operation ?? kind}`]);
  const excusing = (rule: string) =>
    store.knownFailures.find(({ kind, after }) =>
      kind === kindOf(rule) && hasLinks([...links, ["crash"]], after)
    );
  return rules.every(excusing) ? excusing(rules[0]!) : undefined;
}

async function resultOf(
  passed: ScenarioResult,
  search: Search,
  folders: number,
  plan: Plan,
  { runner, store }: CrashOptions,
): Promise<ScenarioResult> {
  const { points, states, checked, recoveries, checkedInRecovery, failures, expected } = search;
  const isStall = ({ rules }: Trial) => Number(kindOf(rules[0]!) === "stall");
  const shown = failures.length > 0
    ? failures.toSorted((a, b) => isStall(a) - isStall(b))
    : expected.slice(0, 1);
  const saved: CrashStates["otherFailures"][number][] = [];
  for (const [i, trial] of shown.entries()) {
    const label = `${passed.name}-${plan.seed}${i > 0 ? `-${i + 1}` : ""}`;
    saved.push({ ...crashCauseOf(trial), ...await save(runner, passed.name, label, plan, trial) });
  }
  const crashStates = {
    points,
    states,
    checked,
    isSampled: search.isSampled,
    folders,
    recoveries,
    checkedInRecovery,
    notes: search.notes.map(crashCauseOf).filter(({ fix }) =>
      !saved.some((one) => one.fix === fix)
    ),
    otherFailures: saved.slice(1),
  };
  const known = new Set(expected.map((trial) => knownFailureOf(trial, store)!));
  const result = {
    ...passed,
    faults: { ...passed.faults, load: checked },
    crashStates,
    ...known.size > 0 && { expected: [...known].map((one) => ({ ...one, happened: true })) },
  };
  if (failures.length === 0 && search.doubt !== undefined) {
    return { ...result, verdict: "unknown", reason: `in recovery, ${search.doubt}` };
  }
  if (shown.length === 0) return result;
  const { folder, ...crash } = saved[0]!;
  const { events, line, alone } = shown[0]!;
  const failure = failureOf(plan, events, line, alone!.node, crash);
  return failures.length > 0
    ? { ...result, verdict: "failed", failure, ...folder && { folder } }
    : {
      ...result,
      verdict: "expected",
      failure: { ...failure, unexpected: [] },
      ...folder && { folder },
    };
}

/** @param line The last line of the history before the recovery. */
function failureOf(
  plan: Plan,
  events: readonly HistoryEvent[],
  line: number,
  node: NodeReport,
  crash: CrashCause,
): Failure {
  const values = reportOn(events);
  const rules = violatedIn(values).map(({ id }) => id);
  const commits = events.filter(({ type, value }) => type === "ok" && value?.some(isWrite));
  return {
    ...plan,
    steps: plan.steps.map(stepText),
    chain: [...chainOf(plan.steps), events[line - 1]!.f!],
    rules,
    unexpected: rules,
    unprovoked: [],
    commits: commits.length,
    endOfSchedule: events.length,
    values,
    nodes: [node],
    crash,
  };
}

async function save(runner: Runner, scenario: string, label: string, plan: Plan, trial: Trial) {
  const { events: history, state, line, alone } = trial;
  const folder = await runner.keep(scenario, { plan, history, logs: alone!.logs }, label);
  if (folder === undefined) return {};
  new StagingFolder(join(folder, DISKS, encodeURIComponent(alone!.node.name))).show(treeOf(state));
  const crash: SavedCrash = { ...crashCauseOf(trial), line };
  writeFileSync(join(folder, CRASH_FILE), `${JSON.stringify(crash, null, 2)}\n`);
  writeFileSync(join(folder, CALLS_FILE), callsText(state));
  return { folder };
}

/**
 * Lets a store recover from a crash state that was saved in a folder.
 *
 * @throws {UsageError} If the folder has no crash state.
 */
export async function openSaved(
  result: ScenarioResult,
  folder: string,
  plan: Plan,
  { runner, store }: CrashOptions,
): Promise<ScenarioResult> {
  const { crash: { line, ...crash }, before, tree } = readSaved(folder, store);
  const context = recoveryContextOf(before, plan);
  const tester = new CrashTester(runner.connection, context, runner.newFolder(), false);
  const { events, alone } = await runner.withCpuShare(() =>
    tester.open(tree, expectedAfter(before))
  );
  const history = [...before, ...events];
  const failure = failureOf(plan, history, line, alone.node, crash);
  const opened = { ...result, runs: 1, commits: failure.commits, faults: { load: 1 } };
  const mechanisms = ["ordered commit"] as const;
  if (failure.rules.length === 0) return { ...opened, mechanisms };
  const label = `${result.name}-opened-${plan.seed}`;
  const kept = await runner.keep(result.name, { plan, history, logs: alone.logs }, label);
  return { ...opened, mechanisms, verdict: "failed", failure, ...kept && { folder: kept } };
}

function readSaved(folder: string, { nodes }: Store) {
  try {
    const crash: SavedCrash = JSON.parse(readFileSync(join(folder, CRASH_FILE), "utf8"));
    const lines = readFileSync(join(folder, HISTORY_FILE), "utf8").split("\n");
    const before: HistoryEvent[] = lines.slice(0, crash.line).map((line) => JSON.parse(line));
    const tree = readDisk(join(folder, DISKS, encodeURIComponent(nodes[0]!.name))).tree();
    return { crash, before, tree };
  } catch (error) {
    throw new UsageError(`${folder} has no crash state to open: ${(error as Error).message}`);
  }
}

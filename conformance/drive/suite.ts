/**
 * Runs scenarios on one adapter, gives each a verdict, and shrinks the first failure.
 *
 * @module
 */
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { Random } from "../../checker/mod.ts";
import type { FileReport } from "../check/report.ts";
import { countOf } from "../cli/terminal.ts";
import { temporaryFolder } from "../runtime/file_system.ts";
import { Interrupted } from "../runtime/processes.ts";
import type { StoreSource } from "./host_task.ts";
import { testbedCommand } from "./launch.ts";
import { ALONE, Crowd } from "./run/crowd.ts";
import type { Hazard } from "./schedule/faults.ts";
import type { FileSystem } from "./testbed/disk.ts";
import { Connection, type Store, type Target } from "./store/connection.ts";
import { keepRun } from "./run/folder.ts";
import { AdapterError, type ExpectedFailure } from "./protocol/protocol.ts";
import { draw, schedulesOf } from "./schedule/random.ts";
import { Journal } from "./run/journal.ts";
import type { Plan, WorkloadSettings } from "./schedule/plan.ts";
import { Run } from "./run/run.ts";

import { type Mechanism, type Scenario, whySkipped } from "./schedule/scenario.ts";
import { type Shrunk, shrunk } from "./shrink.ts";
import { Tally } from "./tally.ts";
import { blamed, type RunVerdict, testable, verdictOf } from "./verdict.ts";

/** The default total duration of the random scenarios. Unit: seconds. */
export const DEFAULT_SECONDS = 30;

/** The distance between the seeds that a named scenario tries. */
export const SEED_STRIDE = 1000;

/** How many seeds a named scenario tries while its verdict is unknown. */
const ATTEMPTS = 3;
/** How many seeds a random scenario tries while its verdict is unknown. */
const RANDOM_ATTEMPTS = 12;

/** Of the verdicts on the runs of a scenario, the one that comes first here stands. */
const PRECEDENCE: readonly RunVerdict["verdict"][] = ["passed", "skipped", "unknown"];
/** An enumeration passes only if every schedule does, so there an unknown run decides the verdict. */
const PRECEDENCE_OF_PLANS = PRECEDENCE.toReversed();

/** How scenarios are run. */
export interface SuiteOptions {
  /** The seed of the workload and of the random schedules. */
  readonly seed: number;
  /**
   * The time for shrinking and repeating a failure on real servers, in seconds. Absent: no
   * shrinking.
   */
  readonly shrinkSeconds?: number | undefined;
  /** The settings that replace those of each scenario's workload. */
  readonly workload?: WorkloadSettings | undefined;
  /** The failures that the user expects, besides the store's `knownFailures`. */
  readonly expected?: readonly ExpectedFailure[] | undefined;
  /** True to leave the protocol events of an adapter unchecked. */
  readonly valuesOnly?: boolean | undefined;
  /** True to damage files. A store may react badly to that, so it is off by default. */
  readonly damageFiles?: boolean | undefined;
  /** The file system of the testbed's disks. Default: ext4. */
  readonly fileSystem?: FileSystem | undefined;
  /** The folder in which runs are saved. If absent, no run is saved. */
  readonly out?: string | undefined;
  /** True to keep the last run of every scenario, and not only failures. */
  readonly keep?: boolean | undefined;
  /** The command line that replays the run in a folder. */
  readonly replayOf?: (folder: string) => string;
  /** Stops the suite with an `Interrupted`. */
  readonly signal?: AbortSignal | undefined;
  /** Called before each run. */
  readonly onProgress?: (text: string) => void;
  /** Called as soon as a run fails unexpectedly, and again if an error of the adapter ends its shrinking. */
  readonly onFailure?: (result: ScenarioResult) => void;
  /** Called before each run that shrinks or repeats a failure, with the shortest failure so far. */
  readonly onShrinking?: (text: string) => void;
}

/** The run that failed a scenario. */
export interface Failure extends Plan {
  /**
   * The names of the violated rules: unexpected ones first, and otherwise those of the client
   * history before those of the protocol.
   */
  readonly rules: readonly string[];
  /** Those of the `rules` that are not expected in this scenario. */
  readonly unexpected: readonly string[];
  /** Those of the `rules` that were violated before any fault, action or new writer. */
  readonly unprovoked: readonly string[];
  /** The last history line before the restart with which every run ends. */
  readonly endOfSchedule: number;
  /** The verdicts on the history. */
  readonly values: FileReport;
  /** The verdicts on the protocol events, if the adapter passed them along. */
  readonly protocol?: FileReport;
  /** Present if the run was shrunk or repeated. */
  readonly shrunk?: Shrunk;
}

/** The rules that decide the verdict on a failure: the unexpected ones, or else all. */
export function decisiveRules({ rules, unexpected }: Failure): readonly string[] {
  return unexpected.length > 0 ? unexpected : rules;
}

/** The result of a scenario, as plain JSON. */
export interface ScenarioResult {
  /** The name of the scenario. */
  readonly name: string;
  /** The name of the store. */
  readonly store: string;
  /** The mechanisms that the verdict counts for. A pass or a failure needs a run that used them. */
  readonly mechanisms: readonly Mechanism[];
  /**
   * `unknown` if nothing committed, a step did not happen, or a required rule was not triggered.
   * `expected` if rules were violated, and all of them were expected.
   */
  readonly verdict: RunVerdict["verdict"] | "failed" | "expected";
  /** Why the scenario is unknown or skipped. */
  readonly reason?: string;
  /** The number of runs that count towards the verdict. */
  readonly runs: number;
  /** For a scenario that enumerates its schedules, those that have run. */
  readonly reached?: string;
  /** The number of commits acknowledged in the counted runs. */
  readonly commits: number;
  /** How often each fault happened in the counted runs. */
  readonly faults: Readonly<Partial<Record<Hazard, number>>>;
  /** The scenario's expected failures, unless it was skipped, and whether a run has shown each. */
  readonly expected?: readonly (ExpectedFailure & { readonly happened: boolean })[];
  /** The failing run, if the verdict is `failed` or `expected`. */
  readonly failure?: Failure;
  /** The folder in which the scenario's run is saved. */
  readonly folder?: string;
}

/** The part of a result that describes a run with a violation. */
type Failed = Pick<ScenarioResult, "mechanisms" | "folder"> & { readonly failure: Failure };

/** What the suites that run side by side have in common. */
interface Group {
  readonly crowd: Crowd;
  /** The adapter, with the testbed around it if it needs one. */
  readonly target: Target;
  /** True once a failure has been shrunk. Later failures mostly have the same cause. */
  hasShrunk: boolean;
  /** The seed of the first run in which the store has committed and read. */
  workingSeed?: number;
}

/** The plans of a scenario's runs. Named and random scenarios have an endless supply of seeds. */
function* plansOf(scenario: Scenario, store: Store, first: number): Iterable<Plan> {
  const { steps, plans } = scenario;
  if (plans) return yield* plans(store, first);
  const schedules = !steps && schedulesOf(scenario, store);
  const seeds = new Random(first);
  for (let runs = 0;; runs++) {
    const seed = steps ? first + SEED_STRIDE * runs : Math.floor(seeds.fraction() * 2 ** 31);
    yield { seed, steps: steps ?? draw(schedules as Parameters<typeof draw>[0], seed) };
  }
}

function withWorkload(plan: Plan, settings: WorkloadSettings | undefined): Plan {
  const workload = { ...plan.workload, ...settings };
  return Object.keys(workload).length > 0 ? { ...plan, workload } : plan;
}

/** An adapter under test. */
export class Suite implements AsyncDisposable {
  readonly #connection: Connection;
  readonly #options: SuiteOptions;
  readonly #scratch: Awaited<ReturnType<typeof temporaryFolder>>;
  readonly #group: Group;
  #runs = 0;

  private constructor(
    connection: Connection,
    options: SuiteOptions,
    scratch: Awaited<ReturnType<typeof temporaryFolder>>,
    group: Group,
  ) {
    this.#group = group;
    this.#connection = connection;
    this.#options = options;
    this.#scratch = scratch;
  }

  /** @throws {AdapterError} If the adapter does not start, or its hello is wrong. */
  static async open(subject: Target | StoreSource, options: SuiteOptions): Promise<Suite> {
    const isSource = !Array.isArray(subject) && !("hello" in subject);
    const target = isSource
      ? await testbedCommand(subject as StoreSource, options.fileSystem)
      : subject as Target;
    const group = { crowd: new Crowd(), target, hasShrunk: false };
    const suite = await Suite.#connect(group, options);
    if (!suite.#connection.can("start")) return suite;
    // The program must start again inside the testbed, where it can reach its nodes.
    await suite[Symbol.asyncDispose]();
    if (Array.isArray(target)) return await Suite.open({ program: target }, options);
    throw new AdapterError("an object with `start` must be made by defineStore");
  }

  /** Starts another instance of the adapter, which must be a program, to run beside this one. */
  openAnother(): Promise<Suite> {
    return Suite.#connect(this.#group, this.#options);
  }

  static async #connect(group: Group, options: SuiteOptions): Promise<Suite> {
    const scratch = await temporaryFolder();
    try {
      const connection = await Connection.open(group.target, options.signal);
      if (!options.damageFiles) connection.withhold("damage", "off unless --damage-files is given");
      return new Suite(connection, options, scratch, group);
    } catch (error) {
      await scratch[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** What the store says about itself. */
  get store(): Store {
    return this.#connection.store;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using _scratch = this.#scratch;
    await using _connection = this.#connection;
  }

  /** Why a scenario does not apply to the store, if its hello says so. */
  whySkipped(scenario: Scenario): string | undefined {
    const { store } = this.#connection;
    const schedules = scenario.phrases && schedulesOf(scenario, store);
    return typeof schedules === "string" ? schedules : whySkipped(scenario, store);
  }

  /**
   * Runs a scenario until a run fails. It goes on after an expected failure, which could otherwise
   * hide another one.
   *
   * @param how `seconds` is how long a random scenario draws new schedules; by default it stops at
   * its first conclusive run. `plan` replaces the plans of the scenario, to replay a run.
   * @throws {AdapterError} If the adapter is at fault. The history so far is kept.
   */
  async test(
    scenario: Scenario,
    how: { seconds?: number; plan?: Plan | undefined } = {},
  ): Promise<ScenarioResult> {
    const { seconds = 0, plan } = how;
    const { name, mechanisms } = scenario;
    const { store } = this;
    const expected = this.#options.expected ?? [];
    const tally = new Tally(name, store.name, expected);
    const reason = this.whySkipped(scenario);
    if (reason !== undefined) return { ...tally.totals, mechanisms, verdict: "skipped", reason };
    const label = plan ? `${name}-replay` : name;
    let last: Run | undefined;
    let best: RunVerdict | undefined;
    let excused: Failed | undefined;
    const isOpen = () => best?.verdict === "unknown" && excused === undefined;
    for (const one of plan ? [plan] : this.#plans(scenario, seconds, isOpen)) {
      this.#options.onProgress?.(scenario.steps ? name : `${name}, run ${tally.totals.runs + 1}`);
      last = await this.#run(scenario, withWorkload(one, this.#options.workload));
      await this.#assertUsable(scenario, last);
      if (last.violated.length > 0) {
        tally.add(last);
        if (tally.unexpectedIn(last).length > 0) {
          return await this.#fail(scenario, last, label, tally);
        }
        excused ??= await this.#failed(scenario, last, `${label}-${one.seed}`, tally);
        continue;
      }
      const ofRun = verdictOf(scenario, last, store);
      if (ofRun.verdict === "passed") tally.add(last);
      const precedence = scenario.plans ? PRECEDENCE_OF_PLANS : PRECEDENCE;
      const rank = ({ verdict }: RunVerdict) => precedence.indexOf(verdict);
      if (best === undefined || rank(ofRun) <= rank(best)) best = ofRun;
    }
    if (excused) return { ...tally.totals, ...tally.expectations, ...excused, verdict: "expected" };
    const isPassed = best!.verdict === "passed";
    const folder = this.#options.keep &&
      await this.#keep(scenario, last!, `${label}-${last!.plan.seed}`);
    return {
      ...tally.totals,
      mechanisms: testable(scenario, store).filter((one) => !isPassed || tally.exercised.has(one)),
      ...best!,
      ...last!.plan.position && { reached: last!.plan.position },
      ...isPassed && tally.expectations,
      ...folder && { folder },
    };
  }

  /** Yields the plans of a scenario, and further plans while `isUndecided`. */
  *#plans(
    scenario: Scenario,
    seconds: number,
    isUndecided: () => boolean,
  ): Iterable<Plan> {
    const { steps } = scenario;
    const least = this.#connection.can("tick") ? scenario.seeds ?? 1 : 1;

    const deadline = performance.now() + (steps ? 0 : seconds * 1000);
    const attempts = steps ? ATTEMPTS : RANDOM_ATTEMPTS;
    const isOpen = (runs: number) => runs < (isUndecided() ? attempts : 0);
    let runs = 0;
    for (const plan of plansOf(scenario, this.store, this.#options.seed)) {
      yield plan;
      runs++;
      if (runs >= least && !isOpen(runs) && performance.now() >= deadline) return;
    }
  }

  /**
   * Tells a broken adapter from a failure of the store. A violation in a run without both a commit and
   * a read is followed by a trial without faults, unless that run was one. The trial has a run of its
   * own, because a commit after each `reset` could hide a missing sync.
   *
   * @throws {AdapterError} If the store does not commit or does not read after `reset`.
   */
  async #assertUsable(scenario: Scenario, run: Run): Promise<void> {
    if (run.hasWorked) this.#group.workingSeed ??= run.plan.seed;
    if (run.hasWorked || run.violated.length === 0) return;
    const { workingSeed } = this.#group;
    const isTrial = workingSeed === undefined && run.history.actions.length === 0;
    const plan = { seed: workingSeed ?? run.plan.seed, steps: ["commit 1"] };
    const trial = isTrial ? run : await this.#execute(scenario, plan, `${this.#runs}-trial`);
    if (trial.hasWorked) return;
    const kind = trial.answers.works("append") ? "read" : "append";
    const what = kind === "read" ? "answered no read" : "committed no transaction";
    const error = this.#connection.error(
      `${what} in ${this.store.recoverySeconds} s after reset
` +
        `  its last error: ${trial.answers.errorOf(kind) ?? "none"}`,
    );
    throw await this.#keepUnfinished(scenario, trial, error);
  }

  /** Saves a run that an error has ended, and returns the error with the scenario and the folder. */
  async #keepUnfinished(scenario: Scenario, run: Run, error: AdapterError): Promise<AdapterError> {
    const folder = await this.#keep(scenario, run, `${scenario.name}-${run.plan.seed}-unfinished`);
    const kept = folder ? `\n  the history so far is in ${folder}` : "";
    return new AdapterError(`in ${scenario.name}, ${error.message}${kept}`);
  }

  async #run(scenario: Scenario, plan: Plan): Promise<Run> {
    this.#runs++;
    try {
      return await this.#execute(scenario, plan, `${this.#runs}`);
    } finally {
      // Remove the previous run's logs, which the store closed at this run's reset.
      const previous = join(this.#scratch.path, `${this.#runs - 1}`);
      await rm(previous, { recursive: true, force: true });
    }
  }

  /** @param name The name of a new folder for the history and the logs of the store. */
  async #execute(scenario: Scenario, plan: Plan, name: string): Promise<Run> {
    const folder = join(this.#scratch.path, name);
    const run = new Run(plan, join(folder, "logs"), new Journal(join(folder, "history")));
    await mkdir(run.logs, { recursive: true });
    run.onProgress = (seconds) =>
      this.#options.onProgress?.(`${scenario.name}, ${Math.floor(seconds)} of ${plan.seconds} s`);
    try {
      // Load on the machine does not slow down virtual time.
      using seat = this.#connection.can("tick") ? ALONE : await this.#group.crowd.enter();
      await run.execute(this.#connection, !this.#options.valuesOnly, seat);
      return run;
    } catch (error) {
      // A run that is limited by time may have hours of history, which `check` can still read.
      if (error instanceof Interrupted && plan.seconds !== undefined) {
        const kept = await this.#keep(scenario, run, `${scenario.name}-${plan.seed}-unfinished`);
        if (kept) throw new Interrupted(`${error.message}, with the unchecked history in ${kept}`);
      }
      throw error instanceof AdapterError
        ? await this.#keepUnfinished(scenario, run, error)
        : error;
    }
  }

  /** Saves a run with a violation, and describes it. */
  async #failed(scenario: Scenario, run: Run, label: string, tally: Tally): Promise<Failed> {
    const folder = await this.#keep(scenario, run, label);
    const unexpected = tally.unexpectedIn(run);
    const rules = [...new Set([...unexpected, ...run.violated.map(({ id }) => id)])];
    const failure = {
      ...run.plan,
      rules,
      unexpected,
      unprovoked: rules.filter((rule) => run.suspects.get(rule)!.length === 0),
      endOfSchedule: run.endOfSchedule,
      values: run.values!,
      ...run.protocol && { protocol: run.protocol.report },
    };
    const mechanisms = blamed(scenario, run, decisiveRules(failure), false);
    return { mechanisms, failure, ...folder && { folder } };
  }

  /** Reports an unexpected failure. The suite's first one is also shrunk, if `shrinkSeconds` is set. */
  async #fail(
    scenario: Scenario,
    first: Run,
    label: string,
    tally: Tally,
  ): Promise<ScenarioResult> {
    const { shrinkSeconds: seconds, onFailure, onShrinking } = this.#options;
    const describe = async (run: Run) => ({
      ...tally.totals,
      verdict: "failed" as const,
      ...await this.#failed(scenario, run, `${label}-${first.plan.seed}`, tally),
    });
    let shortest = first;
    let result = await describe(first);
    onFailure?.(result);
    if (seconds === undefined || this.#group.hasShrunk) return result;
    this.#group.hasShrunk = true;
    const [rule] = result.failure.rules;
    let tries = 0;
    const failsAgain = async (plan: Plan, isKept: boolean) => {
      tries++;
      const size = `${shortest.plan.steps.length} of ${countOf(first.plan.steps.length, "step")}`;
      onShrinking?.(`shrinking ${scenario.name}: ${size} left, run ${tries}`);
      const again = await this.#run(scenario, plan);
      if (tally.unexpectedIn(again)[0] !== rule) return false;
      if (isKept) {
        shortest = again;
        result = await describe(again);
      }
      return true;
    };
    const limits = { isVirtual: this.#connection.can("tick"), seconds };
    const outcome = await shrunk(first.plan, failsAgain, limits).catch((error) => {
      if (!(error instanceof AdapterError)) throw error;
      // The saved run may be shorter by now than the one that was reported.
      onFailure?.(result);
      throw new AdapterError(
        `${error.message}\n  ${scenario.name} had violated ${rule} before that`,
      );
    });
    const isShrunk = outcome.isMinimal || shortest !== first;
    const failure = { ...result.failure, shrunk: outcome };
    return {
      ...result,
      mechanisms: blamed(scenario, shortest, failure.unexpected, isShrunk),
      failure,
    };
  }

  async #keep({ name }: Scenario, run: Run, label: string): Promise<string | undefined> {
    const { out, replayOf } = this.#options;
    if (out === undefined) return undefined;
    const { store, stderr } = this.#connection;
    const folder = join(out, `${(store.name.match(/\w+/g) ?? []).join("-").slice(0, 40)}-${label}`);
    await keepRun(folder, run, {
      scenario: name,
      consistency: store.consistency,
      stderr,
      replay: replayOf?.(folder),
    });
    return folder;
  }
}

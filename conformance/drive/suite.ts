/**
 * Runs scenarios on one adapter, gives each a verdict, and shrinks the first failure.
 *
 * @module
 */
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { Random } from "../../checker/mod.ts";
import type { FileReport } from "../check/report.ts";
import { unknownName } from "../cli/command.ts";
import { temporaryFolder } from "../runtime/file_system.ts";
import type { StoreSource } from "./host_task.ts";
import { testbedCommand } from "./launch.ts";
import { ALONE, Crowd } from "./run/crowd.ts";
import type { Fault } from "./scenarios/faults.ts";
import type { FileSystem } from "./testbed/disk.ts";
import { Connection, type Store, type Target } from "./protocol/connection.ts";
import { keepRun } from "./run/folder.ts";
import { AdapterError } from "./protocol/protocol.ts";
import { draw, schedulesOf } from "./scenarios/random.ts";
import { type Plan, Run } from "./run/run.ts";
import { type Mechanism, type Scenario, whySkipped } from "./scenarios/scenario.ts";
import { SCENARIOS } from "./scenarios/select.ts";
import { type Shrunk, shrunk } from "./shrink.ts";

/** The default total duration of the random scenarios. Unit: seconds. */
export const DEFAULT_SECONDS = 30;

/** How many seeds a named scenario tries while its verdict is unknown. */
const ATTEMPTS = 3;
/** How many seeds a random scenario tries while its verdict is unknown. */
const RANDOM_ATTEMPTS = 12;

/** How scenarios are run. */
export interface SuiteOptions {
  /** The seed of the workload and of the random schedules. */
  readonly seed: number;
  /**
   * The time for shrinking and repeating a failure on real servers, in seconds. Absent: no
   * shrinking.
   */
  readonly shrinkSeconds?: number | undefined;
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
}

/** The run that failed a scenario. */
export interface Failure extends Plan {
  /**
   * The names of the violated rules: first those of the client history, then those of the protocol.
   */
  readonly rules: readonly string[];
  /** The verdicts on the history. */
  readonly values: FileReport;
  /** The verdicts on the protocol events, if the adapter passed them along. */
  readonly protocol?: FileReport;
  /** Present if the run was shrunk or repeated. */
  readonly shrunk?: Shrunk;
}

/** The result of a scenario, as plain JSON. */
export interface ScenarioResult {
  /** The name of the scenario. */
  readonly name: string;
  /** The name of the store. */
  readonly store: string;
  /** The scenario's mechanisms. For a passed scenario, only those that a run exercised. */
  readonly mechanisms: readonly Mechanism[];
  /**
   * `unknown` if nothing committed, a step did not happen, or a required rule was not triggered.
   */
  readonly verdict: "passed" | "failed" | "unknown" | "skipped";
  /** Why the scenario is unknown or skipped. */
  readonly reason?: string;
  /** The number of runs that count towards the verdict. */
  readonly runs: number;
  /** The number of commits acknowledged in the counted runs. */
  readonly commits: number;
  /** How often each fault happened in the counted runs. */
  readonly faults: Readonly<Partial<Record<Fault, number>>>;
  /** Why the store is known to fail the scenario, if it failed and says so. */
  readonly knownCause?: string;
  /** The failing run, if the scenario failed. */
  readonly failure?: Failure;
  /** The folder in which the scenario's run is saved. */
  readonly folder?: string;
}

type RunVerdict = Pick<ScenarioResult, "verdict" | "reason">;

/** What the suites that run side by side have in common. */
interface Group {
  readonly crowd: Crowd;
  /** The adapter, with the testbed around it if it needs one. */
  readonly target: Target;
  /** True once a failure has been shrunk. Later failures mostly have the same cause. */
  hasShrunk: boolean;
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
    const suite = await Suite.#connect({ crowd: new Crowd(), target, hasShrunk: false }, options);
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
      const names = SCENARIOS.map(({ name }) => name);
      const wrong = Object.keys(connection.store.knownFailures).find((one) => !names.includes(one));
      if (wrong === undefined) return new Suite(connection, options, scratch, group);
      await connection[Symbol.asyncDispose]();
      throw new AdapterError(`in knownFailures, ${unknownName("scenario", wrong, names).message}`);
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
    const schedules = scenario.steps ? undefined : schedulesOf(scenario, store);
    return typeof schedules === "string" ? schedules : whySkipped(scenario, store);
  }

  /**
   * Runs a scenario.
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
    const faults: Partial<Record<Fault, number>> = {};
    const result = { name, store: this.store.name, mechanisms, runs: 0, commits: 0, faults };
    const reason = this.whySkipped(scenario);
    if (reason !== undefined) return { ...result, verdict: "skipped", reason };
    let last: Run | undefined;
    let best: RunVerdict | undefined;
    const tested = new Set<Mechanism>();
    const label = plan ? `${name}-replay` : name;
    for (const one of plan ? [plan] : this.#plans(scenario, seconds, () => best?.verdict)) {
      this.#options.onProgress?.(scenario.steps ? name : `${name}, run ${result.runs + 1}`);
      last = await this.#run(scenario, one);
      const ofRun = verdictOf(scenario, last);
      if (ofRun.verdict === "passed" || ofRun.verdict === "failed") {
        result.runs++;
        result.commits += last.commits;
        for (const [fault, count] of last.faults) faults[fault] = (faults[fault] ?? 0) + count;
      }
      if (ofRun.verdict === "failed") {
        return { ...result, ...await this.#fail(scenario, last, label) };
      }
      if (ofRun.verdict === "passed") last.exercised.forEach((one) => tested.add(one));
      if (best?.verdict !== "passed") best = ofRun;
    }
    if (best!.verdict === "passed") result.mechanisms = mechanisms.filter((one) => tested.has(one));
    const folder = this.#options.keep &&
      await this.#keep(scenario, last!, `${label}-${last!.plan.seed}`);
    return { ...result, ...best!, ...folder && { folder } };
  }

  /** Yields the plans of a scenario, and further plans while its verdict is unknown. */
  *#plans(
    scenario: Scenario,
    seconds: number,
    verdict: () => RunVerdict["verdict"] | undefined,
  ): Iterable<Plan> {
    const { seed: first } = this.#options;
    const { steps } = scenario;
    const least = this.#connection.can("tick") ? scenario.seeds ?? 1 : 1;
    const schedules = !steps && schedulesOf(scenario, this.#connection.store);
    const seeds = new Random(first);
    const deadline = performance.now() + (steps ? 0 : seconds * 1000);
    const attempts = steps ? ATTEMPTS : RANDOM_ATTEMPTS;
    const isOpen = (runs: number) => runs < (verdict() === "unknown" ? attempts : 0);
    for (let runs = 0; runs < least || isOpen(runs) || performance.now() < deadline; runs++) {
      const seed = steps ? first + 1000 * runs : Math.floor(seeds.fraction() * 2 ** 31);
      yield { seed, steps: steps ?? draw(schedules as Parameters<typeof draw>[0], seed) };
    }
  }

  async #run(scenario: Scenario, plan: Plan): Promise<Run> {
    this.#runs++;
    const run = new Run(plan, join(this.#scratch.path, `${this.#runs}`));
    await mkdir(run.logs);
    try {
      // Load on the machine does not slow down virtual time.
      using seat = this.#connection.can("tick") ? ALONE : await this.#group.crowd.enter();
      await run.execute(this.#connection, !this.#options.valuesOnly, seat);
      return run;
    } catch (error) {
      if (!(error instanceof AdapterError)) throw error;
      const folder = await this.#keep(scenario, run, `${scenario.name}-${plan.seed}-unfinished`);
      const kept = folder ? `\n  the history so far is in ${folder}` : "";
      throw new AdapterError(`in ${scenario.name}, ${error.message}${kept}`);
    } finally {
      // Remove the previous run's logs, which the store closed at this run's reset.
      const previous = join(this.#scratch.path, `${this.#runs - 1}`);
      await rm(previous, { recursive: true, force: true });
    }
  }

  /** Saves a failed run. The suite's first failure is also shrunk, if `shrinkSeconds` is set. */
  async #fail(scenario: Scenario, first: Run, label: string) {
    const { shrinkSeconds } = this.#options;
    const keep = (run: Run) => this.#keep(scenario, run, `${label}-${first.plan.seed}`);
    const folder = await keep(first);
    let run = first;
    const failsAgain = async (plan: Plan, isKept: boolean) => {
      this.#options.onProgress?.(`${scenario.name} failed; trying ${plan.steps.length} steps`);
      const again = await this.#run(scenario, plan);
      if (again.violated[0]?.id !== first.violated[0]!.id) return false;
      if (isKept) {
        run = again;
        await keep(run);
      }
      return true;
    };
    const limits = { isVirtual: this.#connection.can("tick"), seconds: shrinkSeconds! };
    const knownCause = this.store.knownFailures[scenario.name];
    const isShrunk = shrinkSeconds !== undefined && !this.#group.hasShrunk && !knownCause;
    this.#group.hasShrunk ||= isShrunk;
    const outcome = isShrunk && await shrunk(first.plan, failsAgain, limits).catch((error) => {
      if (!(error instanceof AdapterError)) throw error;
      const found = `${scenario.name} had violated ${first.violated[0]!.id} before that`;
      throw new AdapterError(`${error.message}\n  ${found}${folder ? `: see ${folder}` : ""}`);
    });
    const failure: Failure = {
      ...run.plan,
      rules: run.violated.map(({ id }) => id),
      values: run.values!,
      ...run.protocol && { protocol: run.protocol.report },
      ...outcome && { shrunk: outcome },
    };
    return {
      verdict: "failed" as const,
      failure,
      ...knownCause && { knownCause },
      ...folder && { folder },
    };
  }

  async #keep({ name }: Scenario, run: Run, label: string): Promise<string | undefined> {
    const { out, replayOf } = this.#options;
    if (out === undefined) return undefined;
    const { store, stderr } = this.#connection;
    const folder = join(out, `${store.name.replace(/\W+/g, "-").slice(0, 40)}-${label}`);
    await keepRun(folder, run, { scenario: name, stderr, replay: replayOf?.(folder) });
    return folder;
  }
}

/**
 * Decides a run's verdict. To pass, a named scenario must take all its steps, and a random scenario
 * must exercise its mechanism and have one of its faults.
 */
function verdictOf({ steps, faults, mechanisms: [own], triggers }: Scenario, run: Run): RunVerdict {
  if (run.violated.length > 0) return { verdict: "failed" };
  const miss = run.misses.find(({ isUnsupported }) => isUnsupported) ?? run.misses[0];
  if (steps && miss !== undefined) {
    const reason = `"${miss.step}" did not happen: ${miss.reason}`;
    return { verdict: miss.isUnsupported ? "skipped" : "unknown", reason };
  }
  if (!steps && !run.exercised.includes(own!)) {
    return { verdict: "unknown", reason: `no run has exercised ${own}` };
  }
  if (faults && !faults.some((fault) => run.faults.has(fault))) {
    return { verdict: "unknown", reason: "none of its faults has happened" };
  }
  if (run.commits === 0) return { verdict: "unknown", reason: "nothing was committed" };
  const idle = run.values!.invariants.find(({ id, verdict }) =>
    verdict !== "holds" && (id === triggers || id === "commit-is-never-lost")
  );
  return idle
    ? { verdict: "unknown", reason: `no read triggered ${idle.id}` }
    : { verdict: "passed" };
}

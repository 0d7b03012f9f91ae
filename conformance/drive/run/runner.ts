/**
 * Carries out plans on one instance of an adapter, and saves runs.
 *
 * @module
 */
import { cpSync, mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { temporaryFolder } from "../../cli/file_system.ts";
import { Interrupted } from "../../cli/processes.ts";
import { AdapterError } from "../api/adapter.ts";
import { batchFrom, runTogether } from "./batch.ts";
import { type ConcurrentRuns, WHOLE_CPU } from "./concurrent_runs.ts";
import { DISKS, keepPlan, keepRun, type KeptRun, reserveFolder } from "./folder.ts";
import { Journal } from "./journal.ts";
import { tryPadding } from "./padding.ts";
import { Run, type RunOptions } from "./run.ts";
import { CannotStart, ResetError, type Starts } from "./starts.ts";
import { beginsIntercepted } from "../schedule/step.ts";
import { CANNOT_START_INTERCEPTED } from "../schedule/support.ts";
import { MAX_VALUE_SIZE, type Plan } from "../schedule/plan.ts";
import { AdapterConnection, type Target } from "../protocol/connection.ts";
import type { RightAnswers } from "../protocol/right_answers.ts";
import type { StepExecutions } from "./operator.ts";

/** How runs are carried out and saved. */
export interface RunnerOptions {
  /** True to leave the protocol events of an adapter unchecked. */
  readonly valuesOnly?: boolean | undefined;
  /** The folder in which runs are saved. If absent, no run is saved. */
  readonly out?: string | undefined;
  /** The command line that replays the run in a folder. */
  readonly replayOf?: (folder: string) => string;
  /** Receives what the user should see at once, such as the error of a store that is slow to start. */
  readonly onNotice?: ((text: string) => void) | undefined;
  /** Stops the runs with an `Interrupted`. */
  readonly signal?: AbortSignal | undefined;
}

/** The state that concurrent runners share. */
export interface Group {
  readonly table: StepExecutions;
  readonly concurrentRuns: ConcurrentRuns;
  readonly starts: Starts;
  readonly rightAnswers: RightAnswers;
  /** The adapter, with the testbed around it if it needs one. */
  readonly target: Target;
  /** The gists of the errors with which the store has stalled unexpectedly. They end later waits early. */
  readonly lastingErrors: Set<string>;
  /** The seed of the first run in which the store has committed and read. */
  workingSeed?: number;
  /** Whether the store takes padded values, once a runner has begun to find out. */
  takesPadding?: Promise<boolean>;
}

/** Receives the place that a run or a batch has reached, such as "run 3, step 5". */
type OnPlace = (place: string) => void;

/** The store works, but not while its system calls are intercepted. */
export class CannotStartIntercepted extends Error {}

function connect({ target, rightAnswers }: Group, { signal, onNotice }: RunnerOptions) {
  return AdapterConnection.open(target, signal, { onNotice, rightAnswers });
}

/** One instance of an adapter. `scenario` names the runs in errors and in saved folders. */
export class Runner implements AsyncDisposable {
  connection: AdapterConnection;
  /** The errors of the failed starts after which a run was retried. The suite removes the entries. */
  readonly failedStarts: string[] = [];
  readonly #group: Group;
  readonly #options: RunnerOptions;
  readonly #scratch: Awaited<ReturnType<typeof temporaryFolder>>;
  /** The runs whose files are not removed yet. */
  #runs: Run[] = [];
  /** The runs that a batch has made, until {@link takeFromBatch} hands them over. */
  readonly #ahead = new Map<Plan, Run>();
  #count = 0;
  #mayBatch: boolean;

  private constructor(
    connection: AdapterConnection,
    group: Group,
    options: RunnerOptions,
    scratch: Awaited<ReturnType<typeof temporaryFolder>>,
  ) {
    this.connection = connection;
    this.#group = group;
    this.#options = options;
    this.#scratch = scratch;
    this.#mayBatch = connection.store.batches && !connection.can("events");
  }

  /** @throws {AdapterError} If the adapter does not start, or its hello is wrong. */
  static async open(group: Group, options: RunnerOptions): Promise<Runner> {
    const scratch = await temporaryFolder();
    try {
      return new Runner(await connect(group, options), group, options, scratch);
    } catch (error) {
      await scratch[Symbol.asyncDispose]();
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using _scratch = this.#scratch;
    await using _connection = this.connection;
  }

  /** Makes a temporary folder, which the adapter can reach too. */
  newFolder(): string {
    this.#count++;
    const folder = join(this.#scratch.path, `${this.#count}`);
    mkdirSync(folder);
    return folder;
  }

  #newRun(plan: Plan): Run {
    const folder = this.newFolder();
    const run = new Run(
      this.#group.table,
      plan,
      join(folder, "logs"),
      new Journal(join(folder, "history")),
    );
    mkdirSync(run.logs);
    this.#runs.push(run);
    return run;
  }

  /** Removes the files of all runs except `kept`. The store may still write to its last run's files. */
  forgetAllBut(...kept: readonly (Run | undefined)[]): void {
    const all = [...kept, ...this.#ahead.values(), this.#runs.at(-1)];
    const isKept = ({ logs }: Run) => all.some((run) => run?.logs === logs);
    const others = this.#runs.filter((run) => !isKept(run));
    this.#runs = this.#runs.filter(isKept);
    for (const { logs } of others) rmSync(dirname(logs), { recursive: true, force: true });
  }

  /**
   * Carries out one plan. After a violation, the contents of the disks are set aside too.
   *
   * @param isCut Returns true to end the run early.
   * @throws {AdapterError} If the adapter is at fault. The history so far is saved.
   */
  async run(scenario: string, plan: Plan, onPlace?: OnPlace, isCut?: () => boolean): Promise<Run> {
    const run = await this.#execute(scenario, plan, { onPlace, isCut });
    run.stderr = this.connection.stderr;
    if (run.violated.length > 0 && this.#options.out && this.connection.can("inspect")) {
      await this.connection.call("inspect", { keep: join(dirname(run.logs), DISKS) });
    }
    if (!run.isCut) await this.#assertUsable(scenario, run);
    return run;
  }

  /** Works on the connection as a run does, with a share of the machine. */
  async withCpuShare<Result>(work: () => Promise<Result>): Promise<Result> {
    using cpuShare = await this.#group.concurrentRuns.enter();
    this.connection.reserveMachine = () => cpuShare.reserve();
    return await work();
  }

  /** A plan with mixed sizes of values, unless the store has no bytes or its file takes no padding. */
  async #fitted(plan: Plan, logs?: string): Promise<Plan> {
    const { maxValueSize = MAX_VALUE_SIZE, ...workload } = plan.workload ?? {};
    if (workload.valueSize !== undefined || this.connection.can("tick")) return plan;
    const isPadded = this.connection.store.padding ||
      await (this.#group.takesPadding ??= this.#takesPadding(logs));
    return { ...plan, workload: isPadded ? { ...workload, maxValueSize } : workload };
  }

  /** @param logs The folder that gets the logs of a store which does not start. */
  async #takesPadding(logs: string | undefined): Promise<boolean> {
    const folder = this.newFolder();
    try {
      const padding = await this.withCpuShare(() => tryPadding(this.connection, folder));
      this.#group.starts.noteSuccess();
      if (padding === "rejected") await this.#restartAdapter();
      return padding === "kept";
    } catch (error) {
      // The next attempt at the run checks the padding again.
      if (error instanceof ResetError) {
        delete this.#group.takesPadding;
        if (logs !== undefined) cpSync(folder, logs, { recursive: true });
      }
      if (!(error instanceof AdapterError) || error instanceof ResetError) throw error;
      // The error is not about the padding. It recurs in the run, which names its scenario.
      await this.#restartAdapter();
      return true;
    }
  }

  /**
   * Returns the run of the first of some plans, from a batch with the plans after it. Returns undefined
   * if the plan must be run on its own.
   */
  async takeFromBatch(
    [plan, ...others]: readonly Plan[],
    onPlace: OnPlace,
  ): Promise<Run | undefined> {
    if (!this.#ahead.has(plan!)) {
      await this.#runBatch([plan!, ...others.filter((one) => !this.#ahead.has(one))], onPlace);
    }
    const run = this.#ahead.get(plan!);
    this.#ahead.delete(plan!);
    return run;
  }

  /** Discards the run that a batch has made of a plan, if there is one. */
  drop(plan: Plan): void {
    this.#ahead.delete(plan);
  }

  /** Carries out the first of some plans together, as far as they fit. */
  async #runBatch(plans: readonly Plan[], onPlace: OnPlace): Promise<void> {
    const batch = this.#mayBatch ? batchFrom(plans) : [];
    if (batch.length < 2) return;
    const { lastingErrors } = this.#group;
    try {
      const fitted = await Promise.all(batch.map((plan) => this.#fitted(plan)));
      using cpuShare = await this.#group.concurrentRuns.enter();
      const runs = await runTogether(
        fitted,
        this.connection,
        (plan) => this.#newRun(plan),
        (slot) => (
          { cpuShare, lastingErrors, onPlace: (place) => onPlace(`run ${slot + 1}, ${place}`) }
        ),
      );
      for (const [i, run] of runs.entries()) this.#ahead.set(batch[i]!, run);
    } catch (error) {
      if (!(error instanceof AdapterError)) throw error;
      if (error instanceof ResetError) this.failedStarts.push(error.reason);
      // The store may keep state in its process, or need too much memory for a batch. Any other error
      // recurs in a run of its own.
      this.endBatches();
      await this.#restartAdapter();
    }
  }

  /** Discards the runs that were made ahead, and makes every further run on its own. */
  endBatches(): void {
    this.#mayBatch = false;
    this.#ahead.clear();
  }

  /** An error may have ended the adapter. Only a program can be started again. */
  async #restartAdapter(): Promise<void> {
    if (!Array.isArray(this.#group.target)) return;
    await this.connection[Symbol.asyncDispose]();
    this.connection = await connect(this.#group, this.#options);
  }

  async #execute(scenario: string, plan: Plan, options: RunOptions = {}): Promise<Run> {
    let run!: Run;
    const attempt = async () => {
      run = this.#newRun(plan);
      run.plan = await this.#fitted(plan, run.logs);
      // Load on the machine does not slow down virtual time.
      using cpuShare = this.connection.can("tick")
        ? WHOLE_CPU
        : await this.#group.concurrentRuns.enter();
      await run.execute(this.connection, {
        wantsEvents: !this.#options.valuesOnly,
        cpuShare,
        lastingErrors: this.#group.lastingErrors,
        onStart: () => this.#group.starts.noteSuccess(),
        ...options,
      });
    };
    try {
      this.failedStarts.push(...await this.#group.starts.persist(attempt));
      return run;
    } catch (error) {
      // A run that is limited by time may have hours of history, which `check` can still read.
      if (error instanceof Interrupted && plan.isSoak) {
        const kept = await this.keep(scenario, run, `${scenario}-${plan.seed}-unfinished`);
        if (kept) throw new Interrupted(`${error.message}, with the unchecked history in ${kept}`);
      }
      if (!(error instanceof AdapterError)) throw error;
      if (run.history.length === 0 && beginsIntercepted(plan.steps)) {
        await this.#blameInterceptor(scenario, plan);
      }
      if (error instanceof CannotStart) throw error;
      throw await this.#keepUnfinished(scenario, run, error);
    }
  }

  /**
   * Finds out why a store did not start with the interceptor.
   *
   * @throws {CannotStartIntercepted} If the store starts without the interceptor.
   * @throws {AdapterError} If the store does not start at all.
   */
  async #blameInterceptor(scenario: string, plan: Plan): Promise<never> {
    await this.#restartAdapter();
    await this.#execute(scenario, { ...plan, steps: [], lacksRestart: true });
    throw new CannotStartIntercepted(CANNOT_START_INTERCEPTED);
  }

  /**
   * Distinguishes a broken adapter from a failure of the store. If a run with a violation lacks a
   * commit or a read, a check without faults follows, unless the run itself had no faults. The check
   * is a separate run, because a commit after each `reset` could hide a missing sync.
   *
   * @throws {AdapterError} If the store does not commit or does not read after `reset`.
   */
  async #assertUsable(scenario: string, run: Run): Promise<void> {
    if (run.hasWorked) this.#group.workingSeed ??= run.plan.seed;
    if (run.hasWorked || run.violated.length === 0) return;
    const { workingSeed } = this.#group;
    const isCheck = workingSeed === undefined && run.history.actions.length === 0;
    const { variant } = run.plan;
    const plan: Plan = {
      seed: workingSeed ?? run.plan.seed,
      steps: [{ do: "commit", count: 1 }],
      ...variant && { variant },
    };
    const check = isCheck ? run : await this.#execute(scenario, plan);
    if (check.hasWorked) return;
    const kind = check.answers.works("write") ? "read" : "write";
    const what = kind === "read" ? "answered no read" : "committed no transaction";
    const error = this.connection.error(
      `${what} in ${this.connection.store.recoverySeconds} s after reset\n` +
        `  its last error: ${check.answers.errorOf(kind) ?? "none"}`,
    );
    throw await this.#keepUnfinished(scenario, check, error);
  }

  /** Saves a run that an error has ended, and returns the error with the scenario and the folder. */
  async #keepUnfinished(scenario: string, run: Run, error: AdapterError): Promise<AdapterError> {
    const folder = await this.keep(scenario, run, `${scenario}-${run.plan.seed}-unfinished`);
    const kept = folder ? `\n  the history so far is in ${folder}` : "";
    return new AdapterError(`in ${scenario}, ${error.message}${kept}`);
  }

  /** Saves a run in a new folder whose name has `label`. Returns the folder, if runs are saved. */
  async keep(scenario: string, run: KeptRun, label: string): Promise<string | undefined> {
    const { out } = this.#options;
    if (out === undefined) return undefined;
    const store = (this.connection.store.name.match(/\w+/g) ?? []).join("-").slice(0, 40);
    const folder = await reserveFolder(join(out, `${store}-${label}`));
    await this.keepIn(folder, scenario, run);
    return folder;
  }

  /** Saves a run in place of the run in a folder. */
  async keepIn(folder: string, scenario: string, run: KeptRun): Promise<void> {
    const stderr = run.stderr ?? this.connection.stderr;
    await keepRun(folder, run, { scenario, stderr, replay: this.#options.replayOf?.(folder) });
  }

  /** Replaces the plan of the run in a folder. */
  async keepPlanIn(folder: string, scenario: string, plan: Plan): Promise<void> {
    await keepPlan(folder, plan, { scenario, replay: this.#options.replayOf?.(folder) });
  }
}

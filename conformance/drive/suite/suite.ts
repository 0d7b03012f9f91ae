/**
 * Runs scenarios on one adapter, gives each a verdict, and shrinks the first failure of each cause.
 *
 * @module
 */
import { saveExpected } from "../../check/expected.ts";
import { violatedIn } from "../../check/report/report.ts";
import { UsageError } from "../../cli/command.ts";
import { Interrupted } from "../../cli/processes.ts";
import { countOf } from "../../cli/terminal.ts";
import { type Cause, causeOf, type Control, type Experiment } from "./cause.ts";
import { openSaved, withCrashStates } from "./crash_result.ts";
import type { StoreSource } from "../host/task.ts";
import { NO_ANSWER } from "../host/timeout.ts";
import { testbedCommand } from "./launch.ts";
import { AdapterError, type KnownFailure, type Store, type Variant } from "../api/adapter.ts";
import { decisiveRules, type Failure, type ScenarioResult } from "./result.ts";
import { gistOf } from "../run/answers.ts";
import { ConcurrentRuns } from "../run/concurrent_runs.ts";
import type { Run } from "../run/run.ts";
import {
  type Group,
  NotBehindGate,
  Runner,
  type RunnerOptions,
  type SharedRun,
} from "../run/runner.ts";
import { withoutGroups } from "../schedule/actions.ts";
import {
  brokenChains,
  chainOf,
  type FailureKind,
  kindOf,
  linksIn,
  mistakeInChains,
} from "../schedule/known_failures.ts";
import type { Plan, WorkloadSettings } from "../schedule/plan.ts";
import { type Budget, hasVirtualTime, type Scenario, type Watched } from "../schedule/scenario.ts";
import { shrunk } from "../schedule/shrink.ts";
import { stepText } from "../schedule/step.ts";
import { untestableIn } from "../schedule/support.ts";
import { assertListed, varied } from "../schedule/variants.ts";
import type { Target } from "../protocol/connection.ts";
import { hasCauseOf } from "./same_cause.ts";
import { Tally } from "./tally.ts";
import type { FileSystem } from "../testbed/disk.ts";
import { blamed, blamedFor, type RunVerdict, verdictOf, whyNoControl } from "./verdict.ts";

/** The default time for shrinking a failure. Unit: seconds. */
export const SHRINK_SECONDS = 30;

/** How often a schedule is run while its verdict is unknown. */
const ATTEMPTS = 3;

/** The distance between the seeds of those attempts. */
const ATTEMPT_STRIDE = 1_000_000;

/** How scenarios are run. */
export interface SuiteOptions extends RunnerOptions, Budget {
  /** The time for shrinking a failure, in seconds. Absent: no shrinking. */
  readonly shrinkSeconds?: number | undefined;
  /** The settings that replace those of each scenario's workload. */
  readonly workload?: WorkloadSettings | undefined;
  /** The values of the store's variants that all runs have. The others are drawn. */
  readonly variant?: Variant | undefined;
  /** The failures that the user knows of, besides the store's `knownFailures`. */
  readonly expected?: readonly KnownFailure[] | undefined;
  /** The words of `--skip`. No schedule has the faults of a group among them. */
  readonly skip?: readonly string[] | undefined;
  /** True to damage files. A store may react badly to that, so it is off by default. */
  readonly damageFiles?: boolean | undefined;
  /** The file system of the testbed's disks. Default: ext4. */
  readonly fileSystem?: FileSystem | undefined;
  /** True to keep the last run of every scenario, and not only failures. */
  readonly keep?: boolean | undefined;
  /** True to stop after the first unexpected failure. */
  readonly failFast?: boolean | undefined;
  /** Called before each run and each step. */
  readonly onProgress?: (text: string) => void;
  /** Called as soon as a run fails unexpectedly. */
  readonly onFailure?: (result: ScenarioResult) => void;
  /** Called before each run that shrinks or repeats a failure, with the shortest failure so far. */
  readonly onShrinking?: (text: string) => void;
}

/** The circumstances of one scenario in a suite. */
export interface TestOptions {
  /** The plans, or the reason why there are none. Default: those for the suite's seed. */
  readonly plans?: readonly Plan[] | string;
  /** The plans of the scenarios that are tested next, which may share a batch or a chain. */
  readonly later?: readonly Plan[];
  /** Receives each result that stands if an error or an interrupt ends the scenario. */
  readonly onPartial?: (result: ScenarioResult) => void;
}

/** What the suites that run side by side have in common. */
interface Team extends Group {
  /** The first failure of each cause. Only these are shrunk. */
  readonly causes: Failure[];
}

/** A run, and its verdict. */
interface Trial {
  readonly run: Run;
  readonly verdict: RunVerdict;
}

/** An adapter under test. */
export class Suite implements AsyncDisposable {
  /** What the store says about itself, without what the options leave out. */
  readonly store: Store;
  readonly #runner: Runner;
  readonly #options: SuiteOptions;
  readonly #team: Team;
  /** The listener of the scenario that is being tested. */
  #onPartial: TestOptions["onPartial"];

  private constructor(runner: Runner, options: SuiteOptions, team: Team) {
    const { skip = [], damageFiles, expected = [] } = options;
    const chosen = withoutGroups(runner.connection.store, skip, "left out by --skip");
    const off = damageFiles ? [] : ["damaged-files"];
    const store = withoutGroups(chosen, off, "off unless --damage-files is given");
    this.store = { ...store, knownFailures: [...expected, ...store.knownFailures] };
    this.#runner = runner;
    this.#options = options;
    this.#team = team;
  }

  /** @throws {AdapterError} If the adapter does not start, or its hello is wrong. */
  static async open(subject: Target | StoreSource, options: SuiteOptions): Promise<Suite> {
    const isSource = !Array.isArray(subject) && !("hello" in subject);
    const target = isSource
      ? await testbedCommand(subject as StoreSource, options.fileSystem)
      : subject as Target;
    const lastingErrors = new Set<string>();
    const team = { concurrentRuns: new ConcurrentRuns(), target, lastingErrors, causes: [] };
    const suite = new Suite(await Runner.open(team, options), options, team);
    const mistake = mistakeInChains(suite.store.knownFailures, suite.store);
    if (mistake === undefined && !suite.#runner.connection.can("start")) return suite;
    await suite[Symbol.asyncDispose]();
    if (mistake !== undefined) throw new AdapterError(`in the known failures: ${mistake}`);
    // The program must start again inside the testbed, where it can reach its nodes.
    if (Array.isArray(target)) return await Suite.open({ program: target }, options);
    throw new AdapterError("an object with `start` must be made by defineStore");
  }

  /** Starts another instance of the adapter, which must be a program, to run beside this one. */
  async openAnother(): Promise<Suite> {
    return new Suite(await Runner.open(this.#team, this.#options), this.#options, this.#team);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#runner[Symbol.asyncDispose]();
  }

  /**
   * The plans of a scenario, or the reason why it does not apply to the store.
   *
   * @throws {UsageError} If the options or a saved plan name a variant or a run that the store lacks.
   */
  plansOf(scenario: Scenario, seed = this.#options.seed): readonly Plan[] | string {
    const budget = { ...this.#options, seed };
    const plans = scenario.plans(this.store, budget);
    if (typeof plans === "string") return plans;
    const all = varied(scenario, plans, this.store, budget);
    const { run, name } = scenario;
    if (run !== undefined && run > all.length) {
      throw new UsageError(`${name} has ${countOf(all.length, "run")}, and no run ${run}`);
    }
    return all.filter((_, i) => i + 1 === (run ?? i + 1)).map((plan) => {
      assertListed(plan.variant ?? {}, this.store);
      const workload = { ...plan.workload, ...this.#options.workload };
      return Object.keys(workload).length > 0 ? { ...plan, workload } : plan;
    });
  }

  /**
   * Runs a scenario until a run fails. It goes on after a known failure, which could otherwise hide
   * another one, and a replay goes on to count its failures.
   *
   * @throws {AdapterError} If the adapter is at fault. The history so far is kept.
   */
  async test(
    scenario: Scenario,
    { plans = this.plansOf(scenario), later = [], onPartial }: TestOptions = {},
  ): Promise<ScenarioResult> {
    this.#onPartial = onPartial;
    const tally = new Tally(scenario, this.store);
    const skipped = (reason: string): ScenarioResult => (
      { ...tally.result, mechanisms: scenario.mechanisms, verdict: "skipped", reason }
    );
    if (typeof plans === "string") return skipped(plans);
    const untestable = plans.filter((plan) => untestableIn(plan, this.store).length > 0);
    for (const plan of untestable) tally.addUntested(plan);
    const runnable = plans.filter((plan) => !untestable.includes(plan));
    const testing = scenario.opens !== undefined && runnable.length > 0
      ? openSaved(tally.result, scenario.opens, runnable[0]!, this.#crashOptions(scenario))
      : this.#runAll(scenario, this.#allTrials(scenario, runnable, later, tally), tally);
    const result = await testing.catch(async (error) => {
      if (error instanceof NotBehindGate) return skipped(error.message);
      if (error instanceof Interrupted) {
        onPartial?.(unfinished(await this.#conclude(scenario, tally)));
      }
      throw error;
    });
    this.#runner.forgetAllBut();
    return result;
  }

  async #runAll(
    scenario: Scenario,
    trials: AsyncIterable<Trial>,
    tally: Tally,
  ): Promise<ScenarioResult> {
    let shown: Cause<Run> | undefined;
    for await (const { run, verdict } of trials) {
      tally.add(run, verdict);
      if (verdict.verdict === "violated" && !shown?.unexpected.length) {
        const cause = await causeOf(run, this.store.knownFailures, this.#experimentOf(scenario));
        if (cause.doubt !== undefined) tally.addDoubt(run, cause.doubt);
        for (const known of cause.known) tally.seen.add(known);
        if (shown === undefined || cause.unexpected.length > 0) shown = cause;
      }
      if (shown?.unexpected.length && !scenario.isReplay) break;
      this.#runner.forgetAllBut(shown?.run, tally.inconclusive, run);
    }
    const result = await this.#conclude(scenario, tally, shown);
    if (result.verdict !== "passed" || tally.last?.recording === undefined) return result;
    const searched = await withCrashStates(result, tally.last, this.#crashOptions(scenario));
    if (searched.verdict === "failed") this.#team.causes.push(searched.failure!);
    return searched;
  }

  #experimentOf(scenario: Scenario): Experiment<Run> {
    const controlOf = this.#controlOf.bind(this, scenario);
    return {
      checked: ({ history: { actions }, taken, values, violated }) => (
        { actions, links: linksIn(taken), values: values!, rules: violated.map(({ id }) => id) }
      ),
      async *controlsOf(run, known) {
        for (const plan of brokenChains(run.plan, known)) {
          yield await controlOf(plan, run, known.kind);
        }
      },
    };
  }

  /** Runs a plan with a broken chain, again while the run proves nothing. */
  async #controlOf(
    scenario: Scenario,
    plan: Plan,
    first: Run,
    kind: FailureKind,
  ): Promise<Control<Run>> {
    for (let attempt = 1;; attempt++) {
      const control = await this.#run(scenario, plan, "without a link of a known failure");
      const doubt = whyNoControl(control, first, kind, this.store);
      if (doubt === undefined || attempt === ATTEMPTS) return doubt ?? control;
    }
  }

  #crashOptions(scenario: Scenario) {
    const onProgress = (text: string) => this.#report(scenario, text);
    const { states, failFast } = this.#options;
    const onFailure = this.#onPartial;
    const options = { states, failFast, isSample: scenario.isSample, onProgress, onFailure };
    return { runner: this.#runner, store: this.store, ...options };
  }

  /** Carries out the plans of a scenario, and then those that follow from the calls they have watched. */
  async *#allTrials(
    scenario: Scenario,
    plans: readonly Plan[],
    later: readonly Plan[],
    tally: Tally,
  ): AsyncGenerator<Trial> {
    const watched: Watched[] = [];
    for await (const trial of this.#trials(scenario, plans, later, tally)) {
      const { plan, calls: { watched: calls }, violated } = trial.run;
      if (calls !== undefined && violated.length === 0) watched.push({ plan, calls });
      yield trial;
    }
    if (scenario.followUps === undefined || watched.length === 0) return;
    const budget = { ...this.#options, seed: plans[0]!.seed };
    const followUps = scenario.followUps(watched, this.store, budget);
    const withKinds = varied(
      { ...scenario, triesEachVariant: false },
      followUps,
      this.store,
      budget,
    );
    yield* this.#trials(scenario, withKinds, [], tally);
  }

  /** Carries out plans, in batches or chains where the store allows that. */
  async *#trials(
    scenario: Scenario,
    plans: readonly Plan[],
    later: readonly Plan[],
    tally: Tally,
  ): AsyncGenerator<Trial> {
    const exhausted = new Set<string | undefined>();
    for (const [i, plan] of plans.entries()) {
      if (exhausted.has(plan.family)) continue;
      const count = plans.length > 1 ? `run ${i + 1} of ${plans.length}` : "";
      const interception = plan.family && plan.steps.find((step) => step.do === "intercept");
      const place = interception ? stepText(interception) : count;
      this.#report(scenario, place);
      const done = i > 0 ? `${i} of ${plans.length} done` : "";
      const onPlace = (place: string) => this.#report(scenario, done, "with other runs", place);
      const waiting = [...plans.slice(i), ...later];
      const shared = scenario.isReplay
        ? undefined
        : await this.#runner.takeShared(scenario.name, waiting, this.store, onPlace);
      const trial = shared && this.#trialOf(scenario, shared.run);
      if (trial && trial.verdict.verdict !== "violated" && trial.verdict.verdict !== "unknown") {
        yield trial;
        continue;
      }
      const alone = await this.#settle(scenario, plan, place).catch((error) => {
        const [rule] = shared?.run.violated ?? [];
        if (rule) tally.addDoubt(shared!.chain?.whole ?? shared!.run, cutOffText(rule.id));
        throw error;
      });
      const isIdle = !scenario.about.some((action) => alone.run.happened.has(action));
      if (plan.family !== undefined && isIdle) exhausted.add(plan.family);
      yield trial?.verdict.verdict === "violated" ? this.#split(plan, shared!, alone) : alone;
    }
  }

  /**
   * The trial of a plan that has violated a rule together with others, and has then run alone. A batch
   * cannot accuse a store. A chain is a run like any other, and stands if none of its plans fails alone.
   */
  #split(plan: Plan, { run, chain }: SharedRun, alone: Trial): Trial {
    const failsAlone = alone.verdict.verdict === "violated";
    if (chain !== undefined) {
      chain.isExplained ||= failsAlone;
      const stands = !chain.isExplained && plan === chain.plans.at(-1);
      return stands ? { run: chain.whole, verdict: { verdict: "violated" } } : alone;
    }
    if (failsAlone) return alone;
    this.#runner.endBatches();
    return doubtAbout(run) ?? alone;
  }

  #trialOf(scenario: Scenario, run: Run): Trial {
    return { run, verdict: verdictOf(scenario, run, this.store) };
  }

  /**
   * Runs a plan on its own, with further seeds while its verdict is unknown. A run that may have lost a
   * commit stands, because another seed says nothing about that commit. A soak is not repeated either,
   * because the user has chosen its duration.
   */
  async #settle(scenario: Scenario, plan: Plan, place: string): Promise<Trial> {
    for (let attempt = 1;; attempt++) {
      const seed = plan.seed + (scenario.isReplay ? 0 : ATTEMPT_STRIDE * (attempt - 1));
      const trial = this.#trialOf(scenario, await this.#run(scenario, { ...plan, seed }, place));
      const isFinal = trial.verdict.verdict !== "unknown" || mayHaveLost(trial.run) ||
        plan.seconds !== undefined;
      if (isFinal || attempt === ATTEMPTS) return trial;
    }
  }

  #report({ name }: Scenario, ...details: readonly string[]): void {
    this.#options.onProgress?.([name, ...details].filter(Boolean).join(", "));
  }

  #run(scenario: Scenario, plan: Plan, place: string): Promise<Run> {
    return this.#runner.run(scenario.name, plan, (step) => this.#report(scenario, place, step));
  }

  async #conclude(scenario: Scenario, tally: Tally, shown?: Cause<Run>): Promise<ScenarioResult> {
    const { runs, failures, last, inconclusive } = tally;
    const totals = { ...tally.result, ...scenario.isReplay && { replays: { runs, failures } } };
    const labelOf = ({ plan }: Run) =>
      `${scenario.name}${scenario.isReplay ? "-replay" : ""}-${plan.seed}`;
    const keep = async (run: Run, label = labelOf(run)) => {
      const folder = await this.#runner.keep(scenario.name, run, label);
      return folder === undefined ? {} : { folder };
    };
    if (shown === undefined) {
      const kept = inconclusive ?? (this.#options.keep ? last : undefined);
      return { ...totals, ...kept && await keep(kept) };
    }
    const describe = async (run: Run, unexpected: readonly string[]): Promise<ScenarioResult> => {
      const { reason: _, ...counts } = totals;
      const failure = failureOf(run, unexpected);
      const mechanisms = blamed(scenario, run, decisiveRules(failure), run !== shown.run);
      const saved = await keep(run, labelOf(shown.run));
      return { ...counts, verdict: "failed", mechanisms, failure, ...saved };
    };
    const result = await describe(shown.run, shown.unexpected);
    if (shown.unexpected.length > 0) return await this.#shrink(scenario, shown, result, describe);
    // A known failure does not make up for the runs that are unknown or untested.
    if (totals.verdict === "untested") return totals;
    if (totals.verdict === "unknown") {
      return { ...totals, ...await keep(inconclusive ?? shown.run) };
    }
    if (result.folder) await saveExpected(result.folder, result.failure!.rules, shown.known);
    return { ...result, verdict: "expected", mechanisms: blamedFor(tally.seen) };
  }

  /** Reports an unexpected failure. The first of each cause is also shrunk, if `shrinkSeconds` is set. */
  async #shrink(
    scenario: Scenario,
    { run: first, unexpected: [rule] }: Cause<Run>,
    firstResult: ScenarioResult,
    describe: (run: Run, unexpected: readonly string[]) => Promise<ScenarioResult>,
  ): Promise<ScenarioResult> {
    const { shrinkSeconds: seconds, onFailure, onShrinking } = this.#options;
    this.#onPartial?.(firstResult);
    onFailure?.(firstResult);
    const { causes, lastingErrors } = this.#team;
    // A server's error says little, because it is often that of a client which cannot connect.
    const error = this.store.batches && kindOf(rule!) === "stall" && errorOfStall(first);
    if (error) lastingErrors.add(gistOf(error));
    if (causes.some((one) => hasCauseOf(firstResult.failure!, one))) return firstResult;
    const place = causes.push(firstResult.failure!) - 1;
    if (seconds === undefined) return firstResult;
    let shortest = first;
    let result = firstResult;
    let tries = 0;
    const failsAgain = async (plan: Plan, isKept: boolean) => {
      tries++;
      const size = `${shortest.plan.steps.length} of ${countOf(first.plan.steps.length, "step")}`;
      onShrinking?.(`shrinking ${scenario.name}: ${size} left, run ${tries}`);
      const again = await this.#runner.run(scenario.name, plan);
      // A lost commit shows as a violation of one rule or another, depending on what reads it first.
      const rules = violatedOfKind(again, kindOf(rule!))
        .filter((one) => isSeenByClients(again, one) || !isSeenByClients(first, rule!));
      if (rules.length > 0 && isKept) {
        shortest = again;
        result = await describe(again, rules);
      }
      this.#runner.forgetAllBut(shortest);
      return rules.length > 0;
    };
    const fixed = this.#options.variant ?? {};
    const variants = Object.entries(this.store.variants).filter(([name]) => !(name in fixed));
    const limits = { isVirtual: hasVirtualTime(this.store), seconds, variants };
    const outcome = await shrunk(first.plan, failsAgain, limits).catch((error) => {
      // The saved run may be shorter by now than the one that was reported.
      this.#onPartial?.(result);
      if (!(error instanceof AdapterError)) throw error;
      throw new AdapterError(
        `${error.message}\n  ${scenario.name} had violated ${rule} before that`,
      );
    });
    const failure = { ...result.failure!, shrunk: outcome };
    causes[place] = failure;
    const isShrunk = outcome.isMinimal || shortest !== first;
    return {
      ...result,
      failure,
      mechanisms: blamed(scenario, shortest, failure.unexpected, isShrunk),
    };
  }
}

/**
 * The verdict on a run that has violated a rule in a batch, and not alone. A stall is explained by the
 * other runs, which take the store's time and files. A loss is not.
 */
function doubtAbout(run: Run): Trial | undefined {
  const [rule] = violatedOfKind(run, "loss");
  const reason = `a run violated ${rule} while it shared its process with other runs, but not ` +
    "alone: keep all state in what `open` returns, or look for a rare bug";
  return rule === undefined ? undefined : { run, verdict: { verdict: "unknown", reason } };
}

function cutOffText(rule: string): string {
  return `a run violated ${rule} together with other runs, and the suite ended before it ran alone`;
}

/** The error with which a store has answered during a stall, if it has answered. */
function errorOfStall({ history }: Run): string | undefined {
  const [, { error } = {}] = history.entries().find(([, { type }]) => type === "timeout") ?? [];
  return error?.includes(NO_ANSWER) ? undefined : error;
}

/** The nodes that have answered the transactions which a run's violations cite, by their lines. */
function nodesOfCited({ history, values }: Run): Record<number, string> {
  const cited = new Set(
    violatedIn(values!).flatMap(({ violation }) => [...violation!.before, violation!])
      .map(({ line }) => line),
  );
  const served = history.entries()
    .filter(([line, { type, f, node }]) => cited.has(line) && type === "ok" && f === "txn" && node);
  return Object.fromEntries(served.map(([line, { node }]) => [line, node!]));
}

/** The result of a scenario that was cut off. Its finished runs count, but cannot pass it or skip it. */
function unfinished(result: ScenarioResult): ScenarioResult {
  if (result.verdict !== "passed" && result.verdict !== "skipped") return result;
  return {
    ...result,
    verdict: "unfinished",
    reason: `cut off after ${countOf(result.runs, "run")}`,
  };
}

/** The rules of one kind that a run violates. */
function violatedOfKind({ violated }: Run, kind: FailureKind): string[] {
  return violated.map(({ id }) => id).filter((rule) => kindOf(rule) === kind);
}

function mayHaveLost({ values }: Run): boolean {
  return values!.invariants.some(({ id, undecided }) => id === "commit-is-never-lost" && undecided);
}

/** Is a rule one of a run's client history, and not of its protocol events? */
function isSeenByClients({ values }: Run, rule: string): boolean {
  return values!.invariants.some(({ id }) => id === rule);
}

function failureOf(run: Run, unexpected: readonly string[]): Failure {
  const rules = [...new Set([...unexpected, ...run.violated.map(({ id }) => id)])];
  return {
    ...run.plan,
    steps: run.plan.steps.map(stepText),
    chain: chainOf(run.plan.steps),
    rules,
    unexpected,
    unprovoked: rules.filter((rule) => run.suspects.get(rule)!.length === 0),
    commits: run.commits,
    endOfSchedule: run.endOfSchedule,
    values: run.values!,
    ...run.protocol && { protocol: run.protocol.report },
    nodes: run.nodes,
    answeredBy: nodesOfCited(run),
    ...run.bucket && { bucket: run.bucket },
    ...run.calls.hit && { failedCall: run.calls.hit },
  };
}

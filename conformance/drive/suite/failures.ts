/**
 * The failures of one scenario: each is traced to its cause, described and saved, and the first
 * unexpected failure is shrunk.
 *
 * @module
 */
import { saveExpected } from "../../check/expected.ts";
import { violatedIn } from "../../check/report/report.ts";
import { countOf } from "../../cli/terminal.ts";
import { AdapterError, type KnownFailure, type Store } from "../api/adapter.ts";
import type { Run } from "../run/run.ts";
import type { Runner } from "../run/runner.ts";
import { CannotStart } from "../run/starts.ts";
import { type FailureKind, kindOf } from "../scenarios/known_failures.ts";
import type { Plan } from "../schedule/plan.ts";
import { hasVirtualTime } from "../schedule/support.ts";
import type { Mechanism } from "../schedule/mechanisms.ts";
import type { Scenario } from "../scenarios/scenario.ts";
import { shrunk } from "../schedule/shrink.ts";
import { type Schedule, siteOf, stepText } from "../schedule/step.ts";
import type { Cause } from "./cause.ts";
import { differenceIn } from "./differences.ts";
import { momentOf } from "./moment.ts";
import { decisiveRules, type Failure, type SavedFailure } from "./result.ts";
import { blamed } from "./verdict.ts";

/** A failure that is saved, with its run. */
interface Finding extends SavedFailure {
  readonly run: Run;
  /** The end of the name of the failure's folder. */
  readonly label: string;
  readonly mechanisms: readonly Mechanism[];
}

/** What the failures of a scenario add to its result. */
export interface FoundFailures extends SavedFailure {
  readonly mechanisms: readonly Mechanism[];
  readonly otherFailures?: readonly SavedFailure[];
}

/** How a failure is shrunk. */
export interface Shrinking {
  /** Unit: seconds. */
  readonly seconds: number;
  /** The variants that the user has fixed, and that are therefore not changed. */
  readonly fixed: readonly string[];
  /** Called before each run, with the size of the shortest failure so far. */
  readonly onProgress?: ((text: string) => void) | undefined;
}

const isUnexpected = ({ failure }: SavedFailure) => failure.unexpected.length > 0;

/** The failures of one scenario. A sweep has one for each site, and any other scenario at most one. */
export class ScenarioFailures {
  readonly #scenario: Scenario;
  readonly #runner: Runner;
  readonly #store: Store;
  readonly #bySite = new Map<string | undefined, Finding>();

  constructor(scenario: Scenario, runner: Runner, store: Store) {
    this.#scenario = scenario;
    this.#runner = runner;
    this.#store = store;
  }

  /** The failure that explains the verdict: the first unexpected failure, or else the first. */
  get first(): Finding | undefined {
    const all = [...this.#bySite.values()];
    return all.find(isUnexpected) ?? all[0];
  }

  get hasUnexpected(): boolean {
    return this.#bySite.values().some(isUnexpected);
  }

  /** The failures so far, as fields of a result. Undefined without a failure. */
  get found(): FoundFailures | undefined {
    const { first } = this;
    if (first === undefined) return undefined;
    const saved = ({ failure, folder }: Finding) => ({ failure, ...folder && { folder } });
    const otherFailures = [...this.#bySite.values()].filter((one) => one !== first).map(saved);
    return {
      ...saved(first),
      mechanisms: first.mechanisms,
      ...otherFailures.length > 0 && { otherFailures },
    };
  }

  /** An unused suffix for the name of the folder of a plan's run. */
  newLabel({ seed }: Plan): string {
    const { name, replay } = this.#scenario;
    const number = this.#bySite.size > 0 ? `-${this.#bySite.size + 1}` : "";
    return `${name}${replay ? "-replay" : ""}-${seed}${number}`;
  }

  /**
   * Saves a failure, unless its site has one. An unexpected failure replaces a known failure.
   *
   * @param steps The steps that have led to the failure.
   */
  async add(steps: Schedule, { run, unexpected, known, rerunOf }: Cause<Run>): Promise<void> {
    const site = this.#scenario.sample && siteOf(steps);
    const earlier = this.#bySite.get(site);
    if (earlier !== undefined && (isUnexpected(earlier) || unexpected.length === 0)) return;
    const label = earlier?.label ?? this.newLabel(run.plan);
    const failure = { ...failureOfRun(run, unexpected, known), ...rerunOf && { rerunOf } };
    this.#bySite.set(site, await this.#saved(run, failure, label, false));
  }

  async #saved(run: Run, failure: Failure, label: string, isShrunk: boolean): Promise<Finding> {
    const folder = await this.#runner.keep(this.#scenario.name, run, label);
    if (folder && failure.known) await saveExpected(folder, failure.rules, failure.known);
    const mechanisms = blamed(this.#scenario, run, decisiveRules(failure), isShrunk);
    return { run, failure, label, mechanisms, ...folder && { folder } };
  }

  /**
   * Shrinks the first unexpected failure. After an error, the failure is the shortest so far.
   *
   * @throws {AdapterError} If the adapter is at fault.
   */
  async shrink({ seconds, fixed, onProgress }: Shrinking): Promise<void> {
    const { name } = this.#scenario;
    const [site, { run: first, failure: { unexpected: [rule], stepsBefore }, label }] = this.#bySite
      .entries()
      .find(([, one]) => isUnexpected(one))!;
    const shortest = () => this.#bySite.get(site)!;
    let tries = 0;
    const failsAgain = async (plan: Plan, isKept: boolean) => {
      tries++;
      // The shrinker may add the step `clients 0`.
      const { length } = first.plan.steps;
      const left = Math.min(length, shortest().run.plan.steps.length);
      onProgress?.(`shrinking ${name}: ${left} of ${countOf(length, "step")} left, run ${tries}`);
      const again = await this.#runner.run(name, plan).catch((error) => {
        if (!(error instanceof CannotStart)) throw error;
      });
      if (!again) return false;
      // Which rule a lost commit violates depends on what reads it first.
      const rules = violatedOfKind(again, kindOf(rule!))
        .filter((one) => isSeenByClients(again, one) || !isSeenByClients(first, rule!));
      if (rules.length > 0 && isKept) {
        this.#bySite.set(site, await this.#saved(again, failureOfRun(again, rules), label, true));
      }
      this.#runner.forgetAllBut();
      return rules.length > 0;
    };
    const variants = Object.entries(this.#store.variants).filter(([one]) => !fixed.includes(one));
    const limits = { isVirtual: hasVirtualTime(this.#store), seconds, stepsBefore, variants };
    const outcome = await shrunk(first.plan, failsAgain, limits).catch((error) => {
      if (!(error instanceof AdapterError)) throw error;
      throw new AdapterError(`${error.message}\n  ${name} had violated ${rule} before that`);
    });
    const { run, failure } = shortest();
    const mechanisms = blamed(
      this.#scenario,
      run,
      failure.unexpected,
      outcome.isMinimal || run !== first,
    );
    this.#bySite.set(site, { ...shortest(), failure: { ...failure, shrunk: outcome }, mechanisms });
  }
}

/** The rules of one kind that a run violates. */
export function violatedOfKind({ violated }: Run, kind: FailureKind): string[] {
  return violated.map(({ id }) => id).filter((rule) => kindOf(rule) === kind);
}

/** Is a rule checked on a run's client history, and not on its protocol events? */
function isSeenByClients({ values }: Run, rule: string): boolean {
  return values!.invariants.some(({ id }) => id === rule);
}

/** The nodes that have answered the transactions which a run's violations cite, by their lines. */
function nodesOfCited({ history, values }: Run): Record<number, string> {
  const cited = new Set(
    violatedIn(values!).flatMap(({ violation }) => [...violation!.before, violation!])
      .map(({ line }) => line),
  );
  const served = history.entries()
    .filter(([line, { type, f, node, malformed }]) =>
      cited.has(line) && (type === "ok" || malformed) && f === "txn" && node
    );
  return Object.fromEntries(served.map(([line, { node }]) => [line, node!]));
}

/**
 * Describes a run that has violated a rule.
 *
 * @param unexpected The violated rules that no known failure excuses.
 * @param known The known failures that have caused the other violations.
 */
export function failureOfRun(
  run: Run,
  unexpected: readonly string[],
  known: readonly KnownFailure[] = [],
): Failure {
  const rules = [...new Set([...unexpected, ...run.violated.map(({ id }) => id)])];
  const lastStep = run.takenSteps.at(-1)?.line ?? 0;
  const difference = differenceIn(run.history[Symbol.iterator]().drop(lastStep));
  return {
    ...run.plan,
    steps: run.plan.steps.map(stepText),
    ...momentOf(run, rules[0]!),
    rules,
    unexpected,
    ...unexpected.length === 0 && known.length > 0 && { known },
    unprovoked: rules.filter((rule) => run.suspects.get(rule)!.length === 0),
    commits: run.commits,
    endOfSchedule: run.endOfSchedule,
    values: run.values!,
    ...run.protocol && { protocol: run.protocol.report },
    answeredBy: nodesOfCited(run),
    ...difference && { difference },
    ...run.bucket && { bucket: run.bucket },
  };
}

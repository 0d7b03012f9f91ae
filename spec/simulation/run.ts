/**
 * One run of the simulated cluster, with every invariant checked on every step.
 *
 * @module
 */
import { type ChartCoverage, type Machine, mergeCoverage } from "../../model/checker/mod.ts";
import {
  assertIsPlan,
  type ClusterObserver,
  clusterOptionsOf,
  type ClusterStep,
  inspect,
  parseStep,
  type Plan,
  Scheduler,
  SimulatedCluster,
  type SimulatedVolume,
  takeStep,
} from "../../model/simulation/mod.ts";
import { print, type TraceEvent } from "../../traces/mod.ts";
import { invariants as allOfStorage } from "../invariants/catalogue.ts";
import { type Invariant, Monitor, type Verdict } from "../monitor/mod.ts";
import type { Mutant } from "../mutants/mutant.ts";
import { mutating } from "../mutants/mutating.ts";
import { ClusterTie } from "../proof/tie_of_clusters.ts";
import { Audit } from "./audit.ts";
import { BackupCheck } from "./backup_check.ts";
import type { SimulatedProperty } from "./properties.ts";
import { BaselineCheck } from "./baseline_check.ts";
import { type GuardResults, GuardWatch } from "./guards.ts";
import { HiddenCheck } from "./hidden_check.ts";
import { LeaseCheck } from "./lease_check.ts";
import { OldDisksCheck } from "./old_disks_check.ts";
import { OperatorCheck } from "./operator_check.ts";
import { PageCheck } from "./page_check.ts";
import { Recorder } from "./recorder.ts";
import { TimeCheck } from "./time_check.ts";
import { type Design } from "../designs/design.ts";

/** How a run is checked. */
export interface RunOptions {
  /** A mutant to run. Default: the correct machines. */
  readonly mutant?: Mutant | undefined;
  /** A user's design to run instead. The plan must have its shape. */
  readonly design?: Design | undefined;
  /** The invariants to check. Default: all invariants of a store. */
  readonly invariants?: readonly Invariant[] | undefined;
  /** Whether steps are checked against the rules of the proof too. Default: true. */
  readonly rules?: boolean | undefined;
  /** Whether a stall fails the run. If not, it only ends the audit. Default: true. */
  readonly progress?: boolean;
  /** An additional observer that is notified of every step. */
  readonly observer?: ClusterObserver;
  /** Called with each line of the trace. */
  readonly onLine?: (event: TraceEvent) => void;
}

/** What went wrong in a run. */
export interface Failure {
  /**
   * The code of the violated invariant, the name of a rule of the proof, or a property of the
   * simulator, such as {@link STALLED}.
   */
  readonly property: string;
  /** What is wrong, in one sentence. */
  readonly why: string;
}

/** The property that fails if a volume cannot be used although all faults have ended. */
export const STALLED: SimulatedProperty = "progress";

/** How many steps a cluster gets for each goal of the audit. */
const SETTLING_STEPS = 20_000;

/**
 * A simulated cluster with the monitor, the rules of the proof, and a check of every page that is
 * read. Steps are given by the caller, or taken at random.
 */
export class CheckedRun {
  /** The simulated cluster, with methods to commit, read, crash and clone. */
  readonly cluster: SimulatedCluster;
  /** The steps that {@link take}, {@link walk} and {@link settle} have taken. */
  readonly path: ClusterStep[] = [];
  readonly #plan: Plan;
  readonly #monitor: Monitor;
  readonly #recorder: Recorder;
  /** Every volume of the run, also the deleted ones. */
  readonly #volumes = new Set<SimulatedVolume>();
  readonly #tie = new ClusterTie();
  readonly #pages = new PageCheck();
  readonly #operator = new OperatorCheck(this.#pages);
  readonly #leases = new LeaseCheck();
  readonly #hidden = new HiddenCheck(this.#pages);
  readonly #baselines = new BaselineCheck();
  readonly #backups = new BackupCheck();
  readonly #times = new TimeCheck();
  readonly #oldDisks = new OldDisksCheck(this.#pages);
  readonly #guards = new GuardWatch();
  #scheduler: Scheduler | undefined;
  readonly #checksProgress: boolean;
  #stall: Failure | undefined;

  /** @throws {RangeError} If a field of the plan is missing or out of range. */
  constructor(plan: Plan, run: RunOptions = {}) {
    const { mutant, design, rules = true, invariants = allOfStorage, observer, onLine } = run;
    assertIsPlan(plan);
    this.#checksProgress = run.progress ?? true;
    this.#monitor = new Monitor(invariants);
    let line = 0;
    const recorder = new Recorder((event) => {
      onLine?.(event);
      line++;
      this.#monitor.take(new PrintedOnDemand(event, line));
    }, { hasColdLog: plan.coldLog, hasClones: Boolean(plan.rates.clone) });
    this.#recorder = recorder;
    const options = clusterOptionsOf(plan);
    const planted = mutating(design ?? mutant ?? {}, options);
    const mutate = (machine: Machine) => this.#guards.watch(planted(machine));
    this.#plan = plan;
    let observers: ClusterObserver[] = [recorder, this.#pages, this.#operator, this.#baselines];
    observers.push(this.#backups, this.#times, this.#leases, this.#hidden);
    if (rules) observers.push(this.#tie);
    if (observer) observers.push(observer);
    this.cluster = new SimulatedCluster(
      { ...options, mutate },
      {
        onStep: (volume, step) => {
          this.#volumes.add(volume);
          observers.forEach((one) => one.onStep(volume, step));
        },
        onEvent: (event) => {
          // Every other check assumes that a disk keeps what it has stored, or is lost as a whole.
          if (event.type === "rollBack") observers = [this.#oldDisks];
          observers.forEach((one) => one.onEvent(event));
        },
      },
    );
  }

  /** The first violated invariant, or else the failure that no trace shows. */
  get failure(): Failure | undefined {
    const [first] = this.#monitor.violations;
    return first ? { property: first.invariant.code, why: first.violation.why } : this.otherFailure;
  }

  /** A failure that no trace shows: a broken rule of the proof, a wrong result, or a stall. */
  get otherFailure(): Failure | undefined {
    return this.#tie.broken ?? this.#pages.wrong ?? this.#operator.wrong ?? this.#baselines.wrong ??
      this.#backups.wrong ?? this.#times.wrong ?? this.#leases.wrong ?? this.#hidden.wrong ??
      this.#oldDisks.wrong ?? this.#stall;
  }

  /** How often each invariant was triggered, by its code. */
  checks(): Readonly<Record<string, number>> {
    return Object.fromEntries(
      this.verdicts().map(({ invariant, checks }) => [invariant.code, checks]),
    );
  }

  /** How often each rule of the proof was triggered, by its name. */
  get ruleChecks(): Readonly<Record<string, number>> {
    return this.#tie.checks;
  }

  /** How many pages were read and compared with the log. */
  get pagesRead(): number {
    return this.#pages.count;
  }

  /** The states and transitions of the charts that the run has exercised so far. */
  charts(): ChartCoverage[] {
    return mergeCoverage([...this.#volumes, this.cluster.disks].map((one) => inspect(one).charts));
  }

  /** The guards that the run has asked so far, and whether each has refused. */
  get guards(): GuardResults {
    return this.#guards.results;
  }

  /** The verdicts so far. */
  verdicts(): Verdict[] {
    return this.#monitor.finish();
  }

  /**
   * Parses the text of a step, such as `crash a1`.
   *
   * @throws {RangeError} If the step is malformed, or names a node or a group that does not exist.
   */
  parse(text: string): ClusterStep {
    return parseStep(text, this.#plan);
  }

  /** Takes a step. Returns false if the step is not enabled. */
  take(step: ClusterStep): boolean {
    // A step that throws stays on the path.
    this.path.push(step);
    if (takeStep(this.cluster, step)) return true;
    this.path.pop();
    return false;
  }

  /**
   * Takes random steps until a check fails, no step is enabled, or `keepGoing` returns false. Only
   * the seed of the first call is used.
   */
  walk(seed: number, keepGoing: () => boolean): void {
    this.#scheduler ??= new Scheduler(this.cluster, this.#plan, seed);
    this.#walkWith(this.#scheduler, keepGoing);
  }

  #walkWith(scheduler: Scheduler, keepGoing: () => boolean): void {
    while (this.#monitor.violations.length === 0 && !this.otherFailure && keepGoing()) {
      try {
        const step = scheduler.step();
        if (step === undefined) return;
        this.path.push(step);
      } catch (error) {
        if (scheduler.tried) this.path.push(scheduler.tried);
        throw error;
      }
    }
  }

  /**
   * Ends all faults, and runs until every volume has finished its changes of members, has
   * acknowledged a commit, and has served every page from every full segment and replica. A goal
   * that takes more than `SETTLING_STEPS` fails the run as {@link STALLED}.
   */
  settle(): void {
    this.#audit().checkService();
  }

  /**
   * Like {@link settle}, and then uses each feature of the plan once more, and reads every page after
   * each: replaces a writer that is cut off, makes a clone, goes back to every mark and forward again, collects the whole log, and restores a backup.
   * A run with clones then ends its trace, by which every unused page must be freed.
   * A run with restarts from old copies ends with such a restart of the segments.
   */
  audit(): void {
    if (this.#oldDisks.rolledBack) return;
    const audit = this.#audit();
    const checks = [
      () => audit.checkService(),
      () => audit.copyDisks(),
      () => audit.checkCutOff(),
      () => audit.checkClone(),
      () => audit.checkMarks(),
      () => audit.checkCollection(),
      () => audit.checkRestore(this.path.length),
    ];
    for (const check of checks) if (!check()) return;
    if (this.#plan.rates.clone && audit.awaitSilence()) this.#recorder.end();
    audit.checkOldDisks();
  }

  /** An audit depends only on the path so far, so that a replay ends as its run did. */
  #audit(): Audit {
    const unused = { load: 0, reads: false, watched: false, backup: undefined, rates: {} };
    const idle = { ...this.#plan, ...unused };
    let keptCut: string | undefined;
    const allows = (step: ClusterStep) => step.do !== "heal" || step.link !== keptCut;
    const scheduler = new Scheduler(this.cluster, idle, 0, allows);
    scheduler.isSettling = true;
    for (const { timers } of this.cluster.volumes.values()) timers.restart();
    return new Audit(this.cluster, this.#plan, this.#pages, {
      take: (step) => this.failure === undefined && this.take(step),
      runUntil: (goal, isOver, cut) => {
        keptCut = cut;
        const limit = this.path.length + SETTLING_STEPS;
        let isReached = false;
        this.#walkWith(scheduler, () => {
          isReached = isOver();
          return !isReached && this.path.length < limit;
        });
        if (this.failure === undefined && !isReached && this.#checksProgress) {
          this.#stall = {
            property: STALLED,
            why: `${goal} in ${SETTLING_STEPS} steps without a fault`,
          };
        }
        return this.failure === undefined && isReached;
      },
    });
  }
}

/** A trace line whose text is formatted lazily, since only violating lines are ever printed. */
class PrintedOnDemand {
  constructor(readonly event: TraceEvent, readonly line: number) {}

  get text(): string {
    return print(this.event);
  }
}

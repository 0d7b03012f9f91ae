/**
 * One run of the simulated cluster, with every invariant checked on every step.
 *
 * @module
 */
import { enqueueActions } from "xstate";
import {
  type ChartCoverage,
  coverageOfTransitions,
  type Machine,
  mergeCoverage,
} from "../../checker/mod.ts";
import {
  type Bounds,
  FIRST_EPOCH,
  storageScopes,
  withLsns,
  type WriterContext,
} from "../../model/basics.ts";
import type { VolumeContext } from "../../model/mod.ts";
import {
  assertWellFormed,
  type ClusterObserver,
  clusterOptionsOf,
  isHealthy,
  type Plan,
  Scheduler,
  SimulatedCluster,
  type SimulatedVolume,
  takeStep,
} from "../../model/simulation/mod.ts";
import { print, type TraceEvent } from "../../traces/mod.ts";
import { invariants as allOfStorage } from "../invariants/catalogue.ts";
import { type Invariant, Monitor, type Verdict } from "../monitor/mod.ts";
import { type Mutant, withMutant } from "../mutants/mutant.ts";
import { ClusterTie } from "../proof/tie_of_clusters.ts";
import { Recorder } from "./recorder.ts";

/** How a run is checked. */
export interface RunOptions {
  /** A mutant to run. Default: the correct machines. */
  readonly mutant?: Mutant | undefined;
  /** The invariants to check. Default: all invariants of a store. */
  readonly invariants?: readonly Invariant[] | undefined;
  /**
   * If true, steps are checked against the rules of the proof instead of the invariants. The proof
   * does not cover forward backtracks, so such a run takes none.
   */
  readonly rules?: boolean | undefined;
  /** An additional observer that is notified of every step. */
  readonly observer?: ClusterObserver;
  /** Called with each line of the trace. */
  readonly onLine?: (event: TraceEvent) => void;
}

/** What went wrong in a run. */
export interface Failure {
  /** The code of the violated invariant, the name of a rule of the proof, or {@link STALLED}. */
  readonly property: string;
  /** What is wrong, in one sentence. */
  readonly why: string;
}

/** The property that fails if a volume takes no more commits although all faults have ended. */
export const STALLED = "progress";

/** How many steps a cluster gets to commit again once the faults have ended. */
const SETTLING_STEPS = 20_000;

/** The machines that the simulated cluster runs. Mutants of other machines have no effect. */
export const SIMULATED_MACHINES =
  /^(volume|writer|newWriter|recovery|segment|membership|replica)\./;

/**
 * Returns a function that applies a mutant to the machine that it targets, and leaves other
 * machines unchanged. `newWriter` mutants target `writer`, the one machine of all writers.
 */
export function mutating(
  mutant: Mutant,
  { volume, lal }: Pick<Bounds, "volume" | "lal">,
): (machine: Machine) => Machine {
  const bounds = { ...storageScopes["tiny"]!.bounds, volume, lal };
  const rule = mutant.rule.replace("newWriter.", "writer.");
  const { also, ...own } = mutant;
  return (correct) => {
    const machine = also ? mutating(also, bounds)(correct) : correct;
    if (!rule.startsWith(`${machine.id}.`)) return machine;
    const planted = rule === "writer.cutBatch" ? onSubmission(own, bounds) : { ...own, rule };
    return withMutant({ [machine.id]: machine }, bounds, planted)[machine.id]!;
  };
}

/**
 * Adapts a mutant of `cutBatch`, which expects a fixed workload, to mini-transactions that clients
 * submit: the mutant gets a workload whose next mini-transaction is the submitted one.
 */
function onSubmission({ replacementFor, ...mutant }: Mutant, bounds: Bounds): Mutant {
  const replacement = enqueueActions(({ context, event, enqueue }) => {
    const { log, start } = context as WriterContext;
    const { mtr } = event as never;
    const done = log.slice(start.records.length).filter(({ undoes }) => undoes === undefined);
    const workload = [done.map(({ pg }) => ({ pg })), mtr];
    const isPlanted = mutant.rule.startsWith("writer.") || start.epoch > FIRST_EPOCH;
    if (!isPlanted) return enqueue.assign({ batch: withLsns({ log, start }, mtr) });
    enqueue(replacementFor!({ ...bounds, workload, recovery: { workload } } as never) as never);
  });
  return { ...mutant, rule: "writer.takeBatch", replacement };
}

/** A simulated cluster with a monitor. Steps are taken by name, by method call, or at random. */
export class CheckedRun {
  /** The simulated cluster, with methods to commit, read, crash, backtrack and clone. */
  readonly cluster: SimulatedCluster;
  /** The steps that {@link take} and {@link walk} have taken. */
  readonly path: string[] = [];
  readonly #plan: Plan;
  readonly #monitor: Monitor;
  /** Every volume of the run, also the deleted ones. */
  readonly #volumes: SimulatedVolume[] = [];
  readonly #tie: ClusterTie | undefined;
  readonly #allows = (step: string) => !this.#tie || !step.startsWith("forward ");
  #scheduler: Scheduler | undefined;
  #stall: Failure | undefined;

  constructor(plan: Plan, run: RunOptions = {}) {
    const { mutant, rules, invariants = allOfStorage, observer, onLine } = run;
    this.#monitor = new Monitor(rules ? [] : invariants);
    let line = 0;
    const record = (event: TraceEvent) => {
      onLine?.(event);
      line++;
      this.#monitor.take(new PrintedOnDemand(event, line));
    };
    // The rules of the proof are checked on the steps themselves, and need no trace.
    const recorder = rules && !onLine ? undefined : new Recorder(record);
    const options = clusterOptionsOf(plan);
    const mutate = mutant && mutating(mutant, options);
    this.#plan = plan;
    this.#tie = rules ? new ClusterTie() : undefined;
    const observers = [recorder, this.#tie, observer].filter((one) => one !== undefined);
    this.cluster = new SimulatedCluster({ ...options, ...mutate && { mutate } }, {
      onStep: (volume, step) => observers.forEach((one) => one.onStep(volume, step)),
      onEvent: (event) => {
        if (event.type === "create") this.#volumes.push(event.volume);
        observers.forEach((one) => one.onEvent(event));
      },
    });
  }

  /** The first violation, if there is one. */
  get failure(): Failure | undefined {
    const [first] = this.#monitor.violations;
    if (first) return { property: first.invariant.code, why: first.violation.why };
    return this.#tie?.broken ?? this.#stall;
  }

  /** How often each invariant, or each rule of the proof, was triggered. */
  checks(): Readonly<Record<string, number>> {
    return this.#tie?.checks ??
      Object.fromEntries(this.verdicts().map(({ invariant, checks }) => [invariant.code, checks]));
  }

  /** The states and transitions of the charts that the run has exercised so far. */
  charts(): ChartCoverage[] {
    return mergeCoverage(
      this.#volumes.map(({ actors }) => coverageOfTransitions(actors.machines, actors.taken)),
    );
  }

  /** The verdicts so far. */
  verdicts(): Verdict[] {
    return this.#monitor.finish();
  }

  /**
   * Takes a step by its name. Returns false if the step is not enabled.
   *
   * @throws {RangeError} If the step is malformed, or names a node or a group that does not exist.
   */
  take(step: string): boolean {
    assertWellFormed(this.cluster, step);
    if (!this.#allows(step) || !takeStep(this.cluster, step)) return false;
    this.path.push(step);
    return true;
  }

  /**
   * Takes random steps until a check fails, no step is enabled, or `keepGoing` returns false. Only
   * the seed of the first call is used.
   */
  walk(seed: number, keepGoing: () => boolean): void {
    this.#scheduler ??= new Scheduler(this.cluster, this.#plan, seed, this.#allows);
    while (this.#monitor.violations.length === 0 && !this.#tie?.broken) {
      if (!keepGoing()) return;
      const step = this.#scheduler.step();
      if (step === undefined) return;
      this.path.push(step);
    }
  }

  /**
   * Ends all faults, and runs until every volume has its segments, has finished its changes of
   * members, and has then acknowledged a commit by its latest writer. If that takes more than
   * `SETTLING_STEPS`, the run fails as {@link STALLED}.
   */
  settle(): void {
    const limit = this.path.length + SETTLING_STEPS;
    const volumes = () => this.cluster.volumes.values();
    const latest = (volume: SimulatedVolume) =>
      volume.writer(`w${volume.context<VolumeContext>("volume").epoch}`)?.acknowledged.length ?? 0;
    this.#scheduler ??= new Scheduler(this.cluster, this.#plan, 0, this.#allows);
    this.#scheduler.isSettling = true;
    const awaitAll = (what: string, isDone: (volume: SimulatedVolume) => boolean) => {
      this.walk(0, () => this.path.length < limit && !volumes().every(isDone));
      const stalled = volumes().find((volume) => !isDone(volume));
      if (stalled === undefined) return;
      const why = `${stalled.name} ${what} in ${SETTLING_STEPS} steps without a fault`;
      this.#stall ??= { property: STALLED, why };
    };
    awaitAll("does not finish its changes of members", isHealthy);
    const before = new Map(volumes().map((volume) => [volume, latest(volume)]));
    awaitAll("acknowledges no commit", (volume) => latest(volume) > before.get(volume)!);
  }
}

/** A trace line whose text is formatted lazily, since only violating lines are ever printed. */
class PrintedOnDemand {
  constructor(readonly event: TraceEvent, readonly line: number) {}

  get text(): string {
    return print(this.event);
  }
}

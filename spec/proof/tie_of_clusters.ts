/**
 * An observer of the simulated cluster that checks every step against the rules of the proof.
 *
 * @module
 */
import type { ProtocolStep } from "../../model/basics.ts";
import {
  type ClusterEvent,
  type ClusterObserver,
  inspect,
  type SimulatedVolume,
} from "../../model/simulation/mod.ts";
import { FactSet } from "./fact_set.ts";
import {
  type BrokenRule,
  checkStart,
  checkStep,
  COUNTED,
  factsMadeBy,
  type StepResult,
} from "./tie.ts";
import { VolumeHistory } from "./volume_history.ts";

const settingOf = ({ options: { lal }, firstGroups: groups, placement }: SimulatedVolume) => (
  { lal, groups, placement }
);

/** The machines that hold none of the proof's facts: they only ask the others for something. */
const WITHOUT_FACTS: ReadonlySet<string> = new Set([
  "clone",
  "archiver",
  "controlPlane",
  "failover",
  "layers",
  "restore",
  "watchdog",
]);

function goesForward({ machine, event, before }: ProtocolStep): boolean {
  return machine === "volume" && event.type === "backtrack" &&
    !before.context.marks.includes(event.target);
}

/** What the segments of a clone have done before its volume starts. */
interface Fork {
  /** Their votes for what they have inherited. */
  readonly votes: FactSet;
  /** The last state of each whose disk is lost. An empty disk on its node is another segment. */
  readonly destroyed: Map<string, ProtocolStep["after"]>;
}

/**
 * Checks the steps of a simulated cluster against the rules, separately for each volume. The proof
 * covers no forward backtrack and no restore, so the checks of a volume and its later clones end there.
 */
export class ClusterTie implements ClusterObserver {
  /** For each rule, the number of steps of actors that have triggered it. */
  readonly checks = Object.fromEntries(COUNTED.map((name) => [name, 0]));
  /** The first rule that was broken. */
  broken: BrokenRule | undefined;
  readonly #histories = new WeakMap<SimulatedVolume, VolumeHistory>();
  readonly #forks = new WeakMap<SimulatedVolume, Fork>();
  readonly #uncovered = new WeakSet<SimulatedVolume>();

  onStep(volume: SimulatedVolume, step: ProtocolStep): void {
    if (goesForward(step)) this.#uncovered.add(volume);
    if (step.event.type === "mount") return;
    if (WITHOUT_FACTS.has(step.machine) || this.#uncovered.has(volume)) return;
    const history = this.#histories.getOrInsertComputed(
      volume,
      () => new VolumeHistory(settingOf(volume)),
    );
    const fork = this.#forks.get(volume);
    if (fork && step.machine === "segment") {
      if (step.event.type === "inherit") fork.votes.addAll(factsMadeBy(step, history));
      if (step.event.type === "destroy") fork.destroyed.set(step.actor, step.after);
      return;
    }
    if (fork && step.machine === "volume") {
      this.#checkStart(volume, fork);
      this.#forks.delete(volume);
    }
    this.#count(checkStep(history, step), volume);
  }

  onEvent(event: ClusterEvent): void {
    if (event.type === "create") this.#start(event.volume);
  }

  /** Starts checking a volume. The first state of a clone is the one in which its volume starts. */
  #start(volume: SimulatedVolume): void {
    if (volume.origin === undefined) return this.#checkStart(volume);
    const { source, point: { at, epoch, ranges } } = volume.origin;
    if (volume.restoredFrom || this.#uncovered.has(source)) {
      this.#uncovered.add(volume);
      return;
    }
    const history = this.#histories.get(source)!.forkAt(at, { epoch, ranges }, settingOf(volume));
    this.#histories.set(volume, history);
    this.#forks.set(volume, { votes: new FactSet(), destroyed: new Map() });
  }

  #checkStart(volume: SimulatedVolume, fork?: Fork): void {
    const stateOf = (actor: string) => fork?.destroyed.get(actor) ?? inspect(volume).local(actor)!;
    const segments = [...volume.segments.keys()]
      .map((actor) => ({ actor, machine: "segment", state: stateOf(actor) }));
    this.#count(checkStart(this.#histories.get(volume)!, segments, fork?.votes), volume);
  }

  #count({ triggered, broken }: StepResult, { name }: SimulatedVolume): void {
    for (const rule of triggered) this.checks[rule]!++;
    this.broken ??= broken && { ...broken, why: `in ${name}, ${broken.why}` };
  }
}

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
import { getOrAdd } from "../monitor/collections.ts";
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
const WITHOUT_FACTS: ReadonlySet<string> = new Set(["clone", "controlPlane", "failover", "layers"]);

function goesForward({ machine, event, before }: ProtocolStep): boolean {
  return machine === "volume" && event.type === "backtrack" &&
    !before.context.marks.includes(event.target);
}

/**
 * Checks the steps of a simulated cluster against the rules, separately for each volume. The proof
 * does not cover a forward backtrack, so the checks of a volume and its later clones end there.
 */
export class ClusterTie implements ClusterObserver {
  /** For each rule, the number of steps of actors that have triggered it. */
  readonly checks = Object.fromEntries(COUNTED.map((name) => [name, 0]));
  /** The first rule that was broken. */
  broken: BrokenRule | undefined;
  readonly #histories = new WeakMap<SimulatedVolume, VolumeHistory>();
  /** For each clone that has not started, the votes of its segments for what they inherited. */
  readonly #inherited = new WeakMap<SimulatedVolume, FactSet>();
  readonly #uncovered = new WeakSet<SimulatedVolume>();

  onStep(volume: SimulatedVolume, step: ProtocolStep): void {
    if (goesForward(step)) this.#uncovered.add(volume);
    if (step.event.type === "mount") return;
    if (WITHOUT_FACTS.has(step.machine) || this.#uncovered.has(volume)) return;
    const history = getOrAdd(this.#histories, volume, () => new VolumeHistory(settingOf(volume)));
    const inherited = this.#inherited.get(volume);
    if (inherited && step.machine === "segment") {
      if (step.event.type === "inherit") inherited.addAll(factsMadeBy(step, history));
      return;
    }
    if (inherited && step.machine === "volume") {
      this.#checkStart(volume, inherited);
      this.#inherited.delete(volume);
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
    if (this.#uncovered.has(source)) {
      this.#uncovered.add(volume);
      return;
    }
    const history = this.#histories.get(source)!.forkAt(at, { epoch, ranges }, settingOf(volume));
    this.#histories.set(volume, history);
    this.#inherited.set(volume, new FactSet());
  }

  #checkStart(volume: SimulatedVolume, inherited?: FactSet): void {
    const segments = [...volume.segments.keys()]
      .map((actor) => ({ actor, machine: "segment", state: inspect(volume).local(actor)! }));
    this.#count(checkStart(this.#histories.get(volume)!, segments, inherited), volume);
  }

  #count({ triggered, broken }: StepResult, { name }: SimulatedVolume): void {
    for (const rule of triggered) this.checks[rule]!++;
    this.broken ??= broken && { ...broken, why: `in ${name}, ${broken.why}` };
  }
}

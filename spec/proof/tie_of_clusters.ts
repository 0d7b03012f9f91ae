/**
 * An observer of the simulated cluster that checks every step against the rules of the proof.
 *
 * @module
 */
import type { ActorStep } from "../../checker/mod.ts";
import type { SegmentEvent } from "../../model/basics.ts";
import type { ClusterEvent, ClusterObserver, SimulatedVolume } from "../../model/simulation/mod.ts";
import { getOrAdd } from "../monitor/collections.ts";
import { type BrokenRule, checkStart, checkStep, COUNTED, type StepResult } from "./tie.ts";
import { VolumeHistory } from "./volume_history.ts";

const settingOf = ({ options, placement }: SimulatedVolume) => ({ ...options, placement });

/** Checks the steps of a simulated cluster against the rules, separately for each volume. */
export class ClusterTie implements ClusterObserver {
  /** For each rule, the number of steps of actors that have triggered it. */
  readonly checks = Object.fromEntries(COUNTED.map((name) => [name, 0]));
  /** The first rule that was broken. */
  broken: BrokenRule | undefined;
  readonly #histories = new WeakMap<SimulatedVolume, VolumeHistory>();

  onStep(volume: SimulatedVolume, step: ActorStep): void {
    const history = getOrAdd(this.#histories, volume, () => new VolumeHistory(settingOf(volume)));
    this.#count(checkStep(history, step), volume);
  }

  onEvent(event: ClusterEvent): void {
    if (event.type === "create") this.#start(event.volume);
  }

  /**
   * Starts checking a volume. A clone starts at its fork point, which the theorem about clones
   * proves to be a valid initial state.
   */
  #start(volume: SimulatedVolume): void {
    if (volume.origin) {
      const { source, request } = volume.origin;
      const { at, epoch, ranges } = request as unknown as Extract<SegmentEvent, { type: "fork" }>;
      const history = this.#histories.get(source)!.forkAt(at, { epoch, ranges }, settingOf(volume));
      this.#histories.set(volume, history);
      return;
    }
    const segments = [...volume.segments.keys()]
      .map((actor) => ({ actor, machine: "segment", state: volume.actors.local(actor)! }));
    this.#count(checkStart(this.#histories.get(volume)!, segments), volume);
  }

  #count({ triggered, broken }: StepResult, { name }: SimulatedVolume): void {
    for (const rule of triggered) this.checks[rule]!++;
    this.broken ??= broken && { ...broken, why: `in ${name}, ${broken.why}` };
  }
}

/**
 * Keeps the volumes supplied with processes, and tells the machines at once what they would otherwise
 * learn by a timeout. It acts only as the watchful operator of the simulator does.
 *
 * @module
 */
import {
  controlPlaneAddress,
  FAILOVER_MONITOR,
  type MessageOf,
  type PgId,
  VOLUME,
  type VolumeId,
  writerAddress,
} from "../../../model/protocol/mod.ts";
import { GROUPS, type VolumeEntry } from "../directory.ts";
import type { ActorId, Actors } from "../host/actors.ts";
import type { Trace } from "../host/trace.ts";
import type { Registry } from "./registry.ts";

/** The parts of the control plane that the supervisor uses. */
interface Control {
  readonly registry: Registry;
  readonly actors: Actors;
  readonly trace: Trace;
}

/** Places writers and replicas on instances, and notices which have ended. */
export class Supervisor {
  readonly #control: Control;
  readonly #registry: Registry;
  /** The volumes whose failover monitor has been told that the latest writer is dead. */
  readonly #withDeadWriter = new Set<VolumeId>();
  /** The volumes whose latest writer was not started, because no instance was up. */
  readonly #withoutInstance = new Set<VolumeId>();

  constructor(control: Control) {
    this.#control = control;
    this.#registry = control.registry;
  }

  /**
   * Starts the writer of an epoch, beside the replica that the failover machine has chosen. If no
   * instance is up, that machine is told to choose again once one is.
   */
  launchWriter(volume: VolumeId, { epoch, replica, isBacktrack }: MessageOf<"launch">): void {
    const { instances } = this.#registry.directory.volumes[volume]!;
    const up = this.#registry.upAmong("instances");
    const process = up.find((one) => one === instances[replica ?? ""]?.process) ??
      this.#instanceWithoutChoice(volume, up, isBacktrack);
    this.#withDeadWriter.delete(volume);
    if (process === undefined) {
      this.#withoutInstance.add(volume);
      return;
    }
    this.#withoutInstance.delete(volume);
    for (const [actor, place] of Object.entries(instances)) {
      if (place.process === process && place.epoch !== undefined) this.#stop({ volume, actor });
    }
    this.#registry.inventory.started[volume] = epoch;
    this.#registry.placeInstance(volume, writerAddress(epoch), process, epoch);
  }

  /** A backtrack leaves the writer where it is. A writer that has failed starts on the next instance. */
  #instanceWithoutChoice(
    volume: VolumeId,
    up: readonly string[],
    isBacktrack = false,
  ): string | undefined {
    const last = this.#registry.latestWriter(volume)?.process ?? "";
    if (isBacktrack && up.includes(last) && !this.#withDeadWriter.has(volume)) return last;
    return up.find((one) => one > last) ?? up[0];
  }

  #stop({ volume, actor }: ActorId): void {
    delete this.#registry.directory.volumes[volume]!.instances[actor];
    this.#registry.touch();
  }

  /** Brings the processes of every volume in line with the directory. Called for each report, and at intervals. */
  reconcile(): void {
    for (const [volume, entry] of Object.entries(this.#registry.directory.volumes)) {
      // A replica that has ended together with the writer must not be chosen to take over.
      this.#reconcileReplicas(volume, entry);
      this.#reconcileWriters(volume, entry);
      for (const pg of GROUPS) this.#reconcileGroup(volume, pg, entry);
    }
  }

  #reconcileWriters(volume: VolumeId, { instances }: VolumeEntry): void {
    const latest = this.#registry.latestWriter(volume);
    if (latest === undefined) return;
    const lastReport = this.#registry.lastReportOf(latest.process);
    const isDead = this.#withoutInstance.has(volume) || this.#registry.hasEnded(latest, latest) ||
      lastReport?.connection.isOpen === false;
    if (
      isDead && !this.#withDeadWriter.has(volume) && this.#registry.upAmong("instances").length > 0
    ) {
      this.#withDeadWriter.add(volume);
      this.#control.actors.give({ volume, actor: FAILOVER_MONITOR }, { type: "failOver" });
    }
    if (!this.#registry.reportOn(latest)?.isReady) return;
    for (const [actor, { epoch }] of Object.entries(instances)) {
      if (epoch !== undefined && epoch < latest.epoch!) this.#stop({ volume, actor });
    }
  }

  /** Every instance that does not write a volume is a replica of it. */
  #reconcileReplicas(volume: VolumeId, { instances }: VolumeEntry): void {
    for (const [actor, place] of Object.entries(instances)) {
      if (place.epoch !== undefined || !this.#registry.hasEnded({ volume, actor }, place)) continue;
      this.#stop({ volume, actor });
      this.#control.trace.add({ kind: "close", instance: actor, volume });
      for (const to of [VOLUME, FAILOVER_MONITOR]) {
        this.#control.actors.give({ volume, actor: to }, { type: "exit", from: actor });
      }
    }
    const writer = this.#registry.latestWriter(volume);
    if (
      !writer || !this.#registry.reportOn(writer)?.isReady ||
      this.#registry.directory.volumes[volume]!.isBacktracking
    ) return;
    for (const process of this.#registry.upAmong("instances")) {
      if (Object.values(instances).some((place) => place.process === process)) continue;
      this.#registry.placeInstance(volume, this.#registry.nextName("r"), process);
    }
  }

  /** Tells a group's control plane which of its segments are on drained nodes. */
  #reconcileGroup(volume: VolumeId, pg: PgId, entry: VolumeEntry): void {
    this.#dropDiscarded(volume, pg);
    const { drained } = this.#registry.inventory;
    const segments = Object.entries(entry.segments)
      .filter(([, place]) => place.pg === pg && drained.includes(place.process))
      .map(([segment]) => segment);
    this.#control.actors.give(
      { volume, actor: controlPlaneAddress(pg) },
      { type: "drain", segments },
    );
  }

  /** Takes the segments that have retired off the directory, so that their nodes free the space. */
  #dropDiscarded(volume: VolumeId, pg: PgId): void {
    const { segments } = this.#registry.directory.volumes[volume]!;
    for (const [actor, place] of Object.entries(segments)) {
      if (place.pg !== pg || place.discardedIn === undefined) continue;
      if (
        !this.#registry.isGone(place) &&
        this.#registry.reportOn({ volume, actor })?.isReady !== false
      ) continue;
      delete segments[actor];
      this.#registry.touch();
    }
  }
}

/**
 * Keeps the volumes supplied with processes, and tells the machines at once what they would otherwise
 * learn by a timeout. It acts only as the watchful operator of the simulator does.
 *
 * @module
 */
import {
  allMembers,
  controlPlaneAddress,
  type Epoch,
  FAILOVER_MONITOR,
  type GroupStatus,
  inVolume,
  type PgId,
  type SegmentId,
  VOLUME,
  type VolumeId,
  writerAddress,
} from "../../../model/protocol/mod.ts";
import { azOf, GROUPS, type InstancePlace, LEASE_MS, type VolumeEntry } from "../directory.ts";
import type { ActorId, Actors } from "../host/actors.ts";
import type { Trace } from "../host/trace.ts";
import type { Clock } from "../platform/platform.ts";
import type { Registry } from "./registry.ts";

/** The parts of the control plane that the supervisor uses. */
interface Control {
  readonly clock: Clock;
  readonly registry: Registry;
  readonly actors: Actors;
  readonly trace: Trace;
  /** What each group has said last about its members, by `VOLUME/GROUP`. */
  readonly statuses: ReadonlyMap<string, GroupStatus>;
}

/** A replica that the directory no longer lists, and that may still run. */
interface StoppingReplica extends ActorId {
  /** Absent if a restart of the control plane has forgotten it. */
  readonly place: InstancePlace | undefined;
  /** When its lease ends at the latest, by `clock.now()`. */
  readonly until: number;
}

/** Places writers and replicas on instances, and notices which have ended. */
export class Supervisor {
  readonly #control: Control;
  readonly #registry: Registry;
  readonly #stoppingReplicas = new Map<string, StoppingReplica>();
  /** The volumes whose failover monitor has been told that the latest writer is dead. */
  readonly #withDeadWriter = new Set<VolumeId>();

  constructor(control: Control) {
    this.#control = control;
    this.#registry = control.registry;
  }

  /** Starts the instance of an epoch, unless that was done before. A failover promotes a replica. */
  startWriter(volume: VolumeId, epoch: Epoch): void {
    const { started } = this.#registry.inventory;
    const up = this.#registry.upAmong("instances");
    if (epoch <= (started[volume] ?? 0) || up.length === 0) return;
    const { instances, isBacktracking } = this.#registry.directory.volumes[volume]!;
    const last = this.#registry.latestWriter(volume)?.process ?? "";
    const next = up.find((one) => one > last) ?? up[0]!;
    const process = isBacktracking && up.includes(last) && !this.#withDeadWriter.has(volume)
      ? last
      : next;
    started[volume] = epoch;
    this.#withDeadWriter.delete(volume);
    for (const [actor, place] of Object.entries(instances)) {
      if (place.process === process) this.#stop({ volume, actor });
    }
    this.#registry.placeInstance(volume, writerAddress(epoch), process, epoch);
  }

  /** Stops replicas that may still run. The metadata service hears when each has stopped. */
  terminate(volume: VolumeId, replicas: readonly string[]): void {
    for (const actor of replicas) this.#stop({ volume, actor });
  }

  #stop(id: ActorId): void {
    const { instances } = this.#registry.directory.volumes[id.volume]!;
    const place = instances[id.actor];
    const name = inVolume(id.volume, id.actor);
    delete instances[id.actor];
    this.#registry.touch();
    if (place?.epoch !== undefined || this.#stoppingReplicas.has(name)) return;
    this.#stoppingReplicas.set(name, { ...id, place, until: this.#control.clock.now() + LEASE_MS });
  }

  /** Brings the processes of every volume in line with the directory. Called for each report, and at intervals. */
  reconcile(): void {
    for (const [volume, entry] of Object.entries(this.#registry.directory.volumes)) {
      this.#reconcileWriters(volume, entry);
      this.#reconcileReplicas(volume, entry);
      for (const pg of GROUPS) this.#reconcileGroup(volume, pg, entry);
    }
    for (const [name, replica] of this.#stoppingReplicas) {
      const { volume, actor, place, until } = replica;
      if (
        this.#control.clock.now() < until && !(place && this.#registry.hasEnded(replica, place))
      ) {
        continue;
      }
      this.#stoppingReplicas.delete(name);
      if (!this.#registry.directory.volumes[volume]) continue;
      this.#control.trace.add({ kind: "close", instance: actor, volume });
      this.#control.actors.give({ volume, actor: VOLUME }, { type: "exit", from: actor });
    }
  }

  #reconcileWriters(volume: VolumeId, { instances }: VolumeEntry): void {
    const latest = this.#registry.latestWriter(volume);
    if (latest === undefined) return;
    const lastReport = this.#registry.lastReportOf(latest.process);
    const isDead = this.#registry.hasEnded(latest, latest) ||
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
      if (place.epoch === undefined && this.#registry.hasEnded({ volume, actor }, place)) {
        this.#stop({ volume, actor });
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

  /** Asks for the replacement of members on lost disks and on drained nodes, once a node is free. */
  #reconcileGroup(volume: VolumeId, pg: PgId, { segments }: VolumeEntry): void {
    const status = this.#control.statuses.get(inVolume(volume, pg));
    if (status === undefined) return;
    this.#dropDiscarded(volume, pg);
    const { configuration, configuration: { memberships }, proposal } = status;
    const members = allMembers(configuration);
    const freeAzs = this.#registry.freeNodes(volume, members).map(azOf);
    const canReplace = (one: SegmentId) =>
      one in memberships.at(-1)! && freeAzs.includes(azOf(one));
    const lost = Object.keys(members).filter((one) =>
      !segments[one] || this.#registry.isGone(segments[one])
    );
    const drained = Object.keys(members).filter((one) =>
      this.#registry.inventory.drained.includes(segments[one]?.process ?? "")
    );
    const isChanging = memberships.length > 1;
    const suspects = membersToReplace({ lost, drained, isChanging, canReplace });
    if (suspects.length === 0 || proposal !== null) return;
    this.#control.actors.give({ volume, actor: controlPlaneAddress(pg) }, {
      type: "change",
      change: { kind: "replace", suspects },
    });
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

/** The members of a group that may need a replacement. */
interface GroupHealth {
  readonly lost: SegmentId[];
  readonly drained: SegmentId[];
  readonly isChanging: boolean;
  /** Is a member still in the latest membership, and has its AZ a free node? */
  readonly canReplace: (member: SegmentId) => boolean;
}

/** Lost members are replaced together. Drained ones go one at a time, while no change is under way. */
function membersToReplace({ lost, drained, isChanging, canReplace }: GroupHealth): SegmentId[] {
  if (lost.some(canReplace)) return lost;
  if (isChanging) return [];
  return drained.filter(canReplace).slice(0, 1);
}

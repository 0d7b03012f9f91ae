/**
 * One volume of the simulated cluster: its actors, their timers, and the messages on their way.
 *
 * The actors are `volume` (the metadata service), `failover`, `clone` (in a clone or a restored
 * volume), `archiver` and perhaps its `twin` (with backups), for each group a membership (`p1`) and a control plane (`p1-control`), the segments (`a1`), the replicas (`r1`),
 * and for each volume epoch an instance: its writer (`w2`), the recovery that opens it
 * (`recovery2`), and its watchdog (`watchdog2`).
 *
 * @module
 */
import type { Machine } from "../checker/mod.ts";
import { archiver } from "../protocol/archiver.ts";
import type { BackupLimits } from "../protocol/archiver_state.ts";
import type { Placement } from "../protocol/configuration.ts";
import { controlPlane } from "../protocol/control_plane.ts";
import { failover } from "../protocol/failover.ts";
import { membership } from "../protocol/membership.ts";
import {
  ARCHIVER,
  controlPlaneAddress,
  FAILOVER_MONITOR,
  hasField,
  isBlockReply,
  type Message,
  type ProtocolStep,
  recoveryAddress,
  VOLUME,
  watchdogAddress,
  writerAddress,
  writerBeside,
} from "../protocol/messages.ts";
import type { Group } from "../protocol/quorum.ts";
import { recovery } from "../protocol/recovery.ts";
import { segment } from "../protocol/segment.ts";
import type { DiskId, Epoch, Lsn, PgId, SegmentId, VolumeId } from "../protocol/terms.ts";
import { volume } from "../protocol/volume.ts";
import { watchdog } from "../protocol/watchdog.ts";
import { writer } from "../protocol/writer.ts";
import type { ForkPoint } from "../protocol/writer_state.ts";
import { type Actors, newActors } from "./actors.ts";
import { type BucketSession, SimulatedBackup, WallClock } from "./backups.ts";
import { Clients } from "./clients.ts";
import type { Disks } from "./disks.ts";
import { Timers } from "./timers.ts";

/** A message in flight. */
export interface Envelope {
  /** The sender, as the receiver would address it. */
  readonly from: string;
  readonly to: string;
  /** The volume of the receiver. */
  readonly volume: SimulatedVolume;
  readonly event: Message;
  /** Identifies the message in a step. Duplicates of a message have the same name. */
  readonly name: string;
  /** For a request to the bucket, and for its answer. */
  readonly session?: BucketSession | undefined;
}

/** What all volumes of a cluster have in common. */
export interface VolumeOptions {
  /** The nodes of the cluster. */
  readonly placement: Placement;
  /** LSN Allocation Limit. Unit: records. */
  readonly lal: Lsn;
  /** Whether segments queue, persist and sort a record in three steps instead of one. */
  readonly hasQueues: boolean;
  /** Whether durable records leave the machines for the disks. */
  readonly hasColdLog: boolean;
  /** The limits of the backups, if volumes have backups. That needs cold logs and a window. */
  readonly backup?: BackupLimits | undefined;
  /** Returns the machine to run in place of a correct machine, such as a mutant. */
  readonly mutate: (machine: Machine) => Machine;
}

/** Where a clone or a restored volume comes from. */
export interface Origin {
  readonly source: SimulatedVolume;
  readonly point: ForkPoint;
}

/** The node or instance that an actor runs on. */
export function instanceOf(actor: string): string {
  return writerBeside(actor.slice(actor.indexOf("/") + 1));
}

/** The disk that a node has until it is wiped. */
export const firstDiskOf = (node: SegmentId): DiskId => `disk of ${node}`;

/** The actors of one volume, and the messages in flight to them. */
export class SimulatedVolume {
  readonly name: VolumeId;
  readonly actors: Actors;
  readonly options: VolumeOptions;
  readonly timers = new Timers();
  readonly clients = new Clients();
  /** The disks of all volumes. */
  readonly disks: Disks;
  readonly inFlight: Envelope[] = [];
  /** The messages that are stuck in the network. They outlive their senders. */
  readonly delayed: Envelope[] = [];
  /** The groups with which the volume was created. A clone has none until its fork is pinned. */
  firstGroups: Readonly<Record<PgId, Group>> = {};
  /** The names of the groups. */
  groups: readonly PgId[] = [];
  origin: Origin | undefined;
  readonly wallClock = new WallClock();
  /** The backup that the volume's archiver writes to. */
  backup = new SimulatedBackup();
  /** The session of each actor that uses the bucket. */
  readonly sessions = new Map<string, BucketSession>();
  /** A copy of the archiver's disk, from which a twin can start. */
  copy: { readonly saved: object; readonly backup: SimulatedBackup } | undefined;
  /** A copy of the segments' disks, to which they can be rolled back. */
  copiedDisks: ReadonlyMap<SegmentId, object> | undefined;
  /** True once a recovery has reported that the disks lack the last mark. */
  lacksLastMark = false;
  /** The volume from whose bucket this volume is made, if it is restored. */
  restoredFrom: SimulatedVolume | undefined;
  /** The volume epochs of the instances that run, oldest first. */
  instances: Epoch[] = [];
  /** The volume epoch of the instance that was launched last. */
  lastLaunched: Epoch | undefined;
  /** The replicas that run. */
  replicas: string[] = [];
  /** The segments that exist, each with its group. */
  readonly segments = new Map<SegmentId, PgId>();
  /** For each segment that was added as a newcomer, the segment that it is to replace. */
  readonly suspects = new Map<SegmentId, SegmentId>();
  readonly #machines = new Map<string, Machine>();

  constructor(
    name: VolumeId,
    options: VolumeOptions,
    disks: Disks,
    onStep: (step: ProtocolStep) => void,
  ) {
    this.name = name;
    this.disks = disks;
    this.options = options;
    this.actors = newActors(onStep);
  }

  get placement(): Placement {
    return this.options.placement;
  }

  /** Starts the metadata service and the control planes, and an empty segment for each member. */
  provision(groups: Readonly<Record<PgId, Group>>): void {
    const { lal, hasQueues, hasColdLog, backup, mutate, placement } = this.options;
    const config = { groups, lal, placement, hasQueues, hasColdLog, workload: [] };
    this.firstGroups = groups;
    this.groups = Object.keys(groups);
    this.#machines.set("segment", mutate(segment));
    this.#machines.set("writer", mutate(writer(config)));
    this.#machines.set("recovery", mutate(recovery(config)));
    this.#machines.set("watchdog", mutate(watchdog(config)));
    this.start(VOLUME, mutate(volume));
    this.start(FAILOVER_MONITOR, mutate(failover()));
    if (backup) this.#machines.set(ARCHIVER, mutate(archiver({ groups, placement, ...backup })));
    for (const [pg, group] of Object.entries(groups)) {
      const members = group.members.map((member) => member.segment);
      this.start(pg, mutate(membership({ pg, members, placement })));
      this.start(
        controlPlaneAddress(pg),
        mutate(controlPlane({ pg, members, placement, hasColdLog })),
      );
      for (const member of members) this.addSegment(member, pg);
    }
  }

  /** Starts an actor and its timers, in its first state or in one that was saved. */
  start(actor: string, machine: Machine, saved?: object): void {
    this.actors.spawn(actor, machine, saved);
    this.timers.arm(actor, this.actors.tagsOf(actor));
  }

  /** Starts an archiver that waits for its `mount`, in its first state or in one that was saved. */
  addArchiver(actor: string, backup: SimulatedBackup, saved?: object): void {
    this.sessions.set(actor, { backup });
    this.actors.spawn(actor, this.#machines.get(ARCHIVER)!, saved);
  }

  /** Removes an actor and its timers. */
  stop(actor: string): void {
    this.actors.remove(actor);
    this.timers.arm(actor, new Set());
  }

  /** Starts an empty segment. A node that has had the segment before has a new disk now. */
  addSegment(name: SegmentId, pg: PgId): void {
    const disk = this.segments.has(name) ? `second ${firstDiskOf(name)}` : firstDiskOf(name);
    this.segments.set(name, pg);
    this.start(name, this.#machines.get("segment")!);
    this.actors.give(name, { type: "mount", disk });
    this.actors.give(controlPlaneAddress(pg), { type: "placed", disks: { [name]: disk } });
  }

  /** Starts a segment again, from a copy of its disk. */
  rollBackSegment(name: SegmentId, saved: object): void {
    this.start(name, this.#machines.get("segment")!, saved);
  }

  addInstance(epoch: Epoch): void {
    this.lastLaunched = epoch;
    this.instances = [...this.instances, epoch].sort((a, b) => a - b);
    this.start(writerAddress(epoch), this.#machines.get("writer")!);
    this.start(recoveryAddress(epoch), this.#machines.get("recovery")!);
    this.start(watchdogAddress(epoch), this.#machines.get("watchdog")!);
    this.actors.give(watchdogAddress(epoch), { type: "start", epoch });
  }

  /**
   * Puts a message in flight. Of the messages with one name, only the oldest and the newest stay, so
   * that retries do not pile up on a slow link.
   */
  post(message: Omit<Envelope, "name">): void {
    const { from, to, volume, event, session } = message;
    const receiver = volume === this ? to : `${volume.name}/${to}`;
    const name = `${from}>${receiver}:${event.type}${detailOf(event) ?? ""}`;
    const isSame = (other: Envelope) => other.to === to && other.name === name;
    const newest = this.inFlight.findLastIndex(isSame);
    if (newest > 0 && this.inFlight.findIndex(isSame) < newest) this.inFlight.splice(newest, 1);
    this.inFlight.push({ from, to, volume, event, name, session });
  }
}

/** What tells apart the messages of one type on one link. */
function detailOf(message: Message): Lsn | Epoch | string | undefined {
  switch (message.type) {
    case "receive":
    case "store":
    case "writeBack":
    case "gossip":
    case "hide":
      return message.record.lsn;
    case "ack":
    case "writtenBack":
    case "undone":
      return message.lsn;
    case "put":
    case "stored":
      return message.key.attempt;
    case "get":
    case "got":
      return `${message.key.attempt}${hasField(message, "segment") ? message.segment : ""}`;
    case "remove":
    case "removed":
      return message.attempts.from;
    case "list":
    case "listed":
      return message.attempt;
    case "checkEpoch":
    case "epochChecked":
      return message.round;
    case "serve":
    case "fetchBlock":
    case "repair":
      return message.page;
    case "answer":
      return isBlockReply(message) ? message.page : message.epoch;
    case "pin":
    case "unpin":
    case "hold":
    case "held":
    case "release":
    case "fork":
      return message.clone;
    case "start":
    case "fence":
    case "fenced":
    case "truncate":
    case "truncated":
    case "rejected":
    case "raised":
    case "located":
    case "stream":
    case "skip":
    case "note":
    case "mark":
    case "narrowWindow":
    case "sealed":
    case "cutOff":
    case "collect":
      return message.epoch;
    case "report":
    case "attach":
    case "promote":
    case "opened":
    case "heartbeat":
      return hasField(message, "epoch") ? message.epoch : undefined;
    case "learn":
      return hasField(message, "epoch") ? message.epoch : message.membership;
    case "enter":
    case "entered":
    case "reported":
    case "gossipRun":
    case "hydrate":
    case "digest":
      return message.membership;
    case "discard":
      return hasField(message, "membership") ? message.membership : undefined;
    default:
      return undefined;
  }
}

/**
 * The control plane: the host of each volume's metadata service, failover monitor and cloner, and of
 * each group's membership and failure detector. Its disk may lose power, but must not be lost.
 *
 * @module
 */
import type { Machine } from "../../../checker/mod.ts";
import {
  clone,
  CLONER,
  controlPlane,
  controlPlaneAddress,
  type Epoch,
  failover,
  FAILOVER_MONITOR,
  FIRST_EPOCH,
  type ForkPoint,
  type Group,
  type GroupStatus,
  hasField,
  inVolume,
  type Lsn,
  membership,
  type Message,
  type MessageOf,
  NO_LSN,
  type PgId,
  type ProtocolStep,
  VOLUME,
  volume as volumeMachine,
  type VolumeId,
} from "../../../model/protocol/mod.ts";
import { placedGroups } from "../../../model/hosting/mod.ts";
import { GROUPS, type Heartbeat, LAYOUT, PLACEMENT } from "../directory.ts";
import type { Database } from "../disk/database.ts";
import type { ActorId } from "../host/actors.ts";
import { Host, type HostOptions } from "../host/host.ts";
import type { Envelope } from "../host/packet.ts";
import { type Lines, Trace } from "../host/trace.ts";
import type { DirectoryUpdate } from "../host/worker.ts";
import type { PeerConnection } from "../net/connection.ts";
import type { Service } from "../net/network.ts";
import { Registry } from "./registry.ts";
import { Supervisor } from "./supervisor.ts";

/** The marks of a volume, as its metadata service has told them. */
export interface Marks {
  readonly marks: readonly Lsn[];
  readonly undoneMarks: readonly Lsn[];
}

/** The metadata service's answer to a request for a mark, and its wall time in milliseconds. */
type MarkAnswer = MessageOf<"marked"> & { readonly time: number };

/** The control plane's process. */
export class ControlPlane extends Host {
  readonly database: Database;
  readonly registry: Registry;
  readonly supervisor: Supervisor;
  /** What each group has said last about its members, by `VOLUME/GROUP`. */
  readonly statuses = new Map<string, GroupStatus>();
  /** The requests for marks that the operator waits for, by label, each with its answer so far. */
  readonly markAnswers = new Map<string, MarkAnswer | undefined>();
  readonly #marks = new Map<VolumeId, Marks>();
  readonly #changed = new Map<string, ActorId>();

  constructor(options: HostOptions, database: Database) {
    super(options, new Trace(options, database.load("lines")));
    this.database = database;
    this.registry = new Registry(this.clock, database.load("inventory"));
    this.supervisor = new Supervisor(this);
    this.directory = this.registry.directory;
    for (const name of database.names.filter((name) => name.includes("/"))) {
      const [volume, actor] = name.split("/") as [string, string];
      this.actors.start({ volume, actor }, this.#machineOf({ volume, actor }), database.load(name));
    }
  }

  /** Begins to listen. `service` has the operator's requests. */
  async start(service: Service): Promise<void> {
    for (const volume of Object.keys(this.directory.volumes)) {
      this.actors.give({ volume, actor: VOLUME }, { type: "tellMarks" });
    }
    await this.listen({
      ...service,
      report: (report: Heartbeat, caller: PeerConnection) => this.#onReport(report, caller),
    });
  }

  #machineOf({ volume, actor }: ActorId): Machine {
    if (actor === VOLUME) return volumeMachine;
    if (actor === CLONER) return clone;
    if (actor === FAILOVER_MONITOR) return failover();
    const pg = GROUPS.find((one) => actor === one || actor === controlPlaneAddress(one))!;
    const members = this.directory.volumes[volume]!.groups[pg]!.members.map(({ segment }) =>
      segment
    );
    const config = { pg, members, placement: PLACEMENT, hasColdLog: true };
    return actor === pg ? membership(config) : controlPlane(config);
  }

  #startActor(id: ActorId): void {
    this.actors.start(id, this.#machineOf(id));
    this.#changed.set(inVolume(id.volume, id.actor), id);
  }

  #onReport(report: Heartbeat, caller: PeerConnection): DirectoryUpdate {
    if (report.version > this.directory.version) {
      this.options.fail(
        new Error(
          `the disk is lost or outdated: ${report.name} knows a later state of the cluster`,
        ),
      );
    }
    this.registry.onReport(report, caller);
    this.supervisor.reconcile();
    this.flush();
    return {
      time: this.trace.time,
      ...report.version < this.directory.version && { directory: this.directory },
    };
  }

  // Volumes.

  /** Creates the first volume. Like a clone, it is opened by a recovery. */
  create(name: string): void {
    const volume = this.#addVolume(name);
    const groups = placedGroups(LAYOUT, this.options.mutate);
    this.registry.placeGroups(volume, groups);
    this.trace.add({ kind: "initial", lsn: NO_LSN, volume });
    this.#provision(volume, groups);
    const metadata = { volume, actor: VOLUME };
    this.actors.give(metadata, { type: "create", plan: LAYOUT, keepFrom: NO_LSN });
    this.actors.give(metadata, { type: "probe" });
    this.actors.give(metadata, { type: "raiseEpoch" });
  }

  /** Begins a clone at the VDL of a volume, or at one of its marks. */
  beginClone(source: VolumeId, name: string, at: Lsn | undefined): VolumeId {
    const clones = Object.keys(this.directory.volumes).filter((one) => one !== "v1").length;
    const volume = this.#addVolume(name);
    this.#startActor({ volume, actor: CLONER });
    this.actors.give({ volume, actor: CLONER }, {
      type: "begin",
      order: { name: volume, source, clones, ...at !== undefined && { at } },
    });
    return volume;
  }

  #addVolume(name: string): VolumeId {
    const volume = this.registry.nextName("v");
    this.directory.volumes[volume] = { name, groups: {}, segments: {}, instances: {} };
    return volume;
  }

  #provision(volume: VolumeId, groups: Readonly<Record<PgId, Group>>): void {
    this.directory.volumes[volume]!.groups = groups;
    this.registry.touch();
    this.trace.add({ kind: "lal", records: this.options.limits.lal, volume });
    for (const [pg, group] of Object.entries(groups)) {
      this.trace.add({ kind: "membership-epoch", pg, mepoch: FIRST_EPOCH, volume });
      this.trace.add({ kind: "group", pg, ...group, volume });
    }
    for (const actor of [VOLUME, FAILOVER_MONITOR, ...GROUPS, ...GROUPS.map(controlPlaneAddress)]) {
      this.#startActor({ volume, actor });
    }
    for (const pg of GROUPS) this.#announceDisks(volume, pg);
  }

  /** Tells a group's control plane on which disks its segments were placed. */
  #announceDisks(volume: VolumeId, pg: PgId): void {
    const disks = Object.entries(this.directory.volumes[volume]!.segments)
      .filter(([, place]) => place.pg === pg).map(([segment, { life }]) => [segment, life]);
    const placed = { type: "placed", disks: Object.fromEntries(disks) } as const;
    this.actors.give({ volume, actor: controlPlaneAddress(pg) }, placed);
  }

  /** The segments of a clone are on the disks of their sources. */
  #provisionClone(volume: VolumeId, source: VolumeId, { at, groups }: ForkPoint): void {
    const { volumes } = this.directory;
    for (const [pg, { members }] of Object.entries(groups)) {
      for (const { segment } of members) {
        const { process = "", life = "" } = volumes[source]!.segments[segment] ?? {};
        volumes[volume]!.segments[segment] = { process, life, pg };
      }
    }
    this.trace.add({ kind: "clone", of: source, as: volume, at });
    this.#provision(volume, groups);
  }

  /** The cloner stays, because it may still have to release its pin. */
  #deprovision(volume: VolumeId): void {
    const hasGroups = Object.keys(this.directory.volumes[volume]!.groups).length > 0;
    if (hasGroups) this.trace.add({ kind: "delete-volume", name: volume });
    for (
      const id of this.actors.all.filter((one) => one.volume === volume && one.actor !== CLONER)
    ) {
      this.actors.stop(id);
      this.#changed.delete(inVolume(volume, id.actor));
      this.database.remove(inVolume(volume, id.actor));
    }
    delete this.directory.volumes[volume];
    this.#marks.delete(volume);
    this.registry.touch();
  }

  /** The targets of a backtrack, for the operator. */
  marksOf(volume: VolumeId): Marks {
    return this.#marks.get(volume) ?? { marks: [], undoneMarks: [] };
  }

  /** A name for a request for a mark, which no earlier start of this process has used. */
  newLabel(): string {
    return this.options.platform.randomBytes(8).toString("hex");
  }

  // What the machines ask of their host.

  protected follow(volume: VolumeId, { actor, before, after }: ProtocolStep): void {
    if (after !== before) this.#changed.set(inVolume(volume, actor), { volume, actor });
  }

  #setBacktracking(volume: VolumeId, isBacktracking: boolean): void {
    this.directory.volumes[volume]!.isBacktracking = isBacktracking;
    this.registry.touch();
  }

  protected serve(from: ActorId, message: Message): void {
    const { volume, actor } = from;
    switch (message.type) {
      case "status":
        this.statuses.set(inVolume(volume, actor), message.status);
        return;
      case "requestSpares":
        return this.#provideSpares(from, message);
      case "provision":
        return this.#provisionClone(volume, message.source, message.point);
      case "deprovision":
        return this.#deprovision(volume);
      case "launch":
        return this.supervisor.launchWriter(volume, message.epoch, message.replica);
      case "suspendClients":
        return this.#setBacktracking(volume, true);
      case "resumeClients":
        // No recovery can know whether it is the first to open after a backtrack, so the line is written here.
        this.trace.add({
          kind: "backtrack",
          target: message.target,
          actual: message.target,
          volume,
        });
        return this.#setBacktracking(volume, false);
      case "marks":
        this.#marks.set(volume, message);
        return;
      case "marked":
        return this.#noteMarked(message);
    }
  }

  #noteMarked(answer: MessageOf<"marked">): void {
    const { label = "" } = answer;
    if (!this.markAnswers.has(label)) return;
    this.markAnswers.set(label, { ...answer, time: this.clock.wallTime() });
  }

  #provideSpares(from: ActorId, { pg, spares, kept, request }: MessageOf<"requestSpares">): void {
    const newcomers = this.registry.provideSpares(from.volume, pg, spares, kept);
    if (newcomers.length > 0 && newcomers.every((one) => one === null)) return;
    // A newcomer writes lines before it is a member, and may never become one.
    for (const seg of newcomers.filter((one) => one !== null)) {
      const line = { kind: "membership-epoch", pg, mepoch: FIRST_EPOCH, seg } as const;
      this.trace.add({ ...line, volume: from.volume });
    }
    this.#announceDisks(from.volume, pg);
    this.actors.give(from, { type: "spares", newcomers, request });
  }

  /** A `discard` waits for a node that is down. */
  protected override post(envelope: Envelope): void {
    const { volume, actor, event } = envelope;
    if (event.type === "discard" && hasField(event, "membership")) {
      this.#noteDiscard({ volume, actor }, event.membership);
    }
    super.post(envelope);
  }

  #noteDiscard({ volume, actor }: ActorId, membership: Epoch): void {
    const place = this.directory.volumes[volume]!.segments[actor];
    if (place === undefined) return;
    place.discardedIn = membership;
    this.registry.touch();
  }

  /** A new directory goes out before the messages of the turn, which may be for actors that it lists. */
  protected override sync(lines: Lines): void {
    const isNew = this.registry.publish();
    if (isNew) this.database.save("inventory", this.registry.inventory);
    for (const [name, id] of this.#changed) this.database.save(name, this.savedStateOf(id));
    this.#changed.clear();
    if (this.database.hasChanges) this.database.save("lines", lines);
    this.database.commit();
    this.trace.flush();
    if (!isNew) return;
    const update: DirectoryUpdate = { time: this.trace.time, directory: this.directory };
    for (const [name, { endpoint }] of Object.entries(this.directory.members)) {
      if (this.registry.isUp(name)) this.network.post(endpoint, "updateDirectory", update);
    }
  }
}

/**
 * The control plane: the host of each volume's metadata service, failover monitor, cloner and
 * archiver, and of each group's membership and failure detector. Its disk may lose power, but must not be lost.
 *
 * @module
 */
import type { Machine } from "../../../model/checker/mod.ts";
import {
  ARCHIVER,
  archiver,
  type ClockRecord,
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
  restore,
  type RestoreOrder,
  timeOf,
  uptimeOf,
  VOLUME,
  volume as volumeMachine,
  type VolumeId,
} from "../../../model/protocol/mod.ts";
import { placedGroups } from "../../../model/hosting/mod.ts";
import { cloneRequestLine, restoreLine } from "../../../spec/refinement/steps/mod.ts";
import { VERSION_ROW } from "../../formats/cluster_directory.ts";
import { FORMAT_VERSIONS, FormatError } from "../../formats/versions.ts";
import { type BackupPlace, GROUPS, type Heartbeat, LAYOUT, PLACEMENT } from "../directory.ts";
import type { Database } from "../disk/database.ts";
import type { ActorId } from "../host/actors.ts";
import { Host, type HostOptions } from "../host/host.ts";
import type { Envelope, PackedMessage } from "../host/packet.ts";
import { type Lines, Trace } from "../host/trace.ts";
import type { DirectoryUpdate } from "../host/worker.ts";
import type { PeerConnection } from "../net/connection.ts";
import type { Service } from "../net/network.ts";
import type { Piece } from "../redo.ts";
import { BackupCarrier, type BackupEntry, backupLimits } from "./backups.ts";
import { Registry } from "./registry.ts";
import { Supervisor } from "./supervisor.ts";
import { type Moment, Timeline } from "./timeline.ts";

/** The marks of a volume, as its metadata service has told them. */
export interface Marks {
  readonly marks: readonly Lsn[];
  readonly undoneMarks: readonly Lsn[];
  readonly clock: ClockRecord;
}

/** The settings of the control plane. */
export interface ControlSettings {
  /** The name of the volume that a new cluster has. Without it, the cluster waits for a restore. */
  readonly firstVolume?: string | undefined;
  /** How far back a volume can go. Unit: seconds. */
  readonly window: number;
  /** The bucket for backups: `s3://BUCKET/PREFIX`, or a folder. */
  readonly bucket: string;
  /**
   * Stands for the bucket and for the cluster that writes to it. When that changes, the backups begin
   * anew under other names, so that a copy of a cluster does not take over from its original. The archiver
   * notices any other copy by itself.
   */
  readonly backupOwner: string;
  /** How far back a restore can go. Unit: seconds. */
  readonly retention: number;
}

/** The control plane's process. */
export class ControlPlane extends Host {
  readonly database: Database;
  readonly registry: Registry;
  readonly supervisor: Supervisor;
  readonly timeline: Timeline;
  readonly backups = new BackupCarrier(this.options.platform, (answer) => this.deliver(answer));
  readonly settings: ControlSettings;
  /** What each group has said last about its members, by `VOLUME/GROUP`. */
  readonly statuses = new Map<string, GroupStatus>();
  /** The requests for marks that the operator waits for, by label, each with its answer so far. */
  readonly markAnswers = new Map<string, Moment | undefined>();
  readonly #marks = new Map<VolumeId, Marks>();
  readonly #changed = new Map<string, ActorId>();
  /** The bytes of the message that is being delivered. */
  #arriving: readonly Piece[] | undefined;

  constructor(options: HostOptions, database: Database, settings: ControlSettings) {
    super(options, new Trace(options, database.load("lines")));
    const version = FORMAT_VERSIONS["cluster directory"];
    if (database.names.length > 0 && database.load(VERSION_ROW) !== version) {
      throw new FormatError(`${options.dir} is of another format version than its cluster`);
    }
    database.save(VERSION_ROW, version);
    this.database = database;
    this.settings = settings;
    this.registry = new Registry(this.clock, database.load("inventory"));
    this.supervisor = new Supervisor(this);
    this.timeline = new Timeline(database);
    this.directory = this.registry.directory;
    for (const name of database.names.filter((name) => name.includes("/"))) {
      const [volume, actor] = name.split("/") as [string, string];
      this.actors.start({ volume, actor }, this.#machineOf({ volume, actor }), database.load(name));
    }
  }

  /** Begins to listen. `service` has the operator's requests. */
  async start(service: Service): Promise<void> {
    const lastOwner = this.database.load<string>("backupOwner");
    this.database.save("backupOwner", this.settings.backupOwner);
    const archived = Object.keys(this.#backupEntries);
    for (const [volume, { groups }] of Object.entries(this.directory.volumes)) {
      this.actors.give({ volume, actor: VOLUME }, { type: "tellMarks" });
      const lacksBackup = Object.keys(groups).length > 0 &&
        !Object.hasOwn(this.#backupEntries, volume);
      if (lacksBackup) this.#beginBackups(volume);
    }
    for (const volume of archived) {
      if (lastOwner === this.settings.backupOwner) this.#mountArchiver(volume);
      // To leave the folder's own bucket for another is the usual step after a restore, and no warning.
      else if (lastOwner === "" && this.directory.volumes[volume]) this.#beginBackups(volume);
      else this.#leaveBackup(volume, { why: "moved", snapshots: [] });
    }
    await this.listen({
      ...service,
      report: (report: Heartbeat, caller: PeerConnection) => this.#onReport(report, caller),
    });
  }

  #machineOf({ volume, actor }: ActorId): Machine {
    if (actor === VOLUME) return volumeMachine;
    const entry = this.directory.volumes[volume];
    if (actor === CLONER) return entry?.restoredFrom ? restore : clone;
    if (actor === ARCHIVER) {
      const limits = backupLimits(this.settings.retention);
      return archiver({
        groups: this.#backupEntries[volume]!.groups,
        placement: PLACEMENT,
        ...limits,
      });
    }
    if (actor === FAILOVER_MONITOR) return failover();
    const pg = GROUPS.find((one) => actor === one || actor === controlPlaneAddress(one))!;
    const members = entry!.groups[pg]!.members.map(({ segment }) => segment);
    const config = { pg, members, placement: PLACEMENT, hasColdLog: true };
    return actor === pg ? membership(config) : controlPlane(config);
  }

  #startActor(id: ActorId): void {
    this.actors.start(id, this.#machineOf(id));
    this.#changed.set(inVolume(id.volume, id.actor), id);
  }

  #stopActor(id: ActorId): void {
    this.actors.stop(id);
    this.#changed.delete(inVolume(id.volume, id.actor));
    this.database.remove(inVolume(id.volume, id.actor));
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
    const order = { name: volume, source, clones, ...at !== undefined && { at } };
    this.trace.add(cloneRequestLine(order));
    this.actors.give({ volume, actor: CLONER }, { type: "begin", order });
    return volume;
  }

  /** Begins to make a volume from some backups. */
  beginRestore(from: BackupPlace, name: string, to: RestoreOrder["to"]): VolumeId {
    const existing = Object.values(this.directory.volumes).map((one) => one.name);
    const volume = this.#addVolume(name, from);
    const groups = this.registry.withNewNames(placedGroups(LAYOUT, this.options.mutate));
    this.backups.restores.set(volume, { shares: {} });
    this.#startActor({ volume, actor: CLONER });
    const order = { name, existing, source: from.name, to, now: this.clock.wallTime(), groups };
    this.actors.give({ volume, actor: CLONER }, { type: "restore", order });
    return volume;
  }

  get #backupEntries(): Record<VolumeId, BackupEntry> {
    return this.registry.inventory.backups;
  }

  /** Where the backups of a volume are. */
  backupOf(volume: VolumeId): BackupPlace {
    return { bucket: this.settings.bucket, name: this.#backupEntries[volume]!.name };
  }

  /** Starts an archiver that knows no object, and so begins with a base, under a name of its own. */
  #beginBackups(volume: VolumeId, former: BackupEntry["former"] = []): void {
    const { name: ofVolume, groups } = this.directory.volumes[volume]!;
    const name = `${ofVolume}-${this.#randomHex(4)}`;
    this.#endBackups(volume);
    this.#backupEntries[volume] = { name, volume: ofVolume, groups, former };
    this.#startActor({ volume, actor: ARCHIVER });
    this.#mountArchiver(volume);
  }

  #endBackups(volume: VolumeId): void {
    this.#stopActor({ volume, actor: ARCHIVER });
    this.backups.forget(volume);
    delete this.#backupEntries[volume];
    this.registry.touch();
  }

  /** A deleted volume gets no new backup, so the oldest volume keeps the warning. */
  #leaveBackup(
    volume: VolumeId,
    { why, snapshots }: Pick<BackupEntry["former"][number], "why" | "snapshots">,
  ): void {
    const { volumes } = this.directory;
    const heir = volumes[volume]
      ? volume
      : Object.keys(this.#backupEntries).find((one) => volumes[one])!;
    const { name } = this.#backupEntries[volume]!;
    const uptime = uptimeOf(this.marksOf(heir).clock);
    const entry = this.#backupEntries[heir]!;
    const former = [...entry.former.slice(-3), { name, why, snapshots, uptime }];
    if (heir === volume) return this.#beginBackups(volume, former);
    this.#backupEntries[heir] = { ...entry, former };
    this.#endBackups(volume);
  }

  #mountArchiver(volume: VolumeId): void {
    this.actors.give({ volume, actor: ARCHIVER }, { type: "mount", disk: this.#randomHex(4) });
    this.actors.give({ volume, actor: ARCHIVER }, { type: "poll" });
  }

  #randomHex(bytes: number): string {
    return this.options.platform.randomBytes(bytes).toString("hex");
  }

  #addVolume(name: string, restoredFrom?: BackupPlace): VolumeId {
    const volume = this.registry.nextName("v");
    this.directory.volumes[volume] = {
      name,
      groups: {},
      segments: {},
      instances: {},
      ...restoredFrom && { restoredFrom },
    };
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
    this.#beginBackups(volume);
  }

  /** If the source is no volume of this cluster, the trace of a restored volume begins at its mark. */
  #provisionEmpty(volume: VolumeId, { at, groups }: ForkPoint): void {
    const { volumes } = this.directory;
    const of = Object.keys(volumes).find((one) =>
      this.#backupEntries[one]?.name === volumes[volume]!.restoredFrom!.name
    );
    const { context } = this.actors.stateOf({ volume, actor: CLONER })!;
    this.trace.add(
      of ? restoreLine(context, { of, as: volume }) : { kind: "initial", lsn: at, volume },
    );
    this.registry.placeGroups(volume, groups);
    this.#provision(volume, groups);
    const disks = Object.entries(this.directory.volumes[volume]!.segments)
      .map(([segment, { life }]) => [segment, life]);
    this.actors.give(
      { volume, actor: CLONER },
      { type: "placed", disks: Object.fromEntries(disks) },
    );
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

  /** The cloner of a clone stays, because it may still have to release its pin. So does the archiver. */
  #deprovision(volume: VolumeId): void {
    const { groups, restoredFrom } = this.directory.volumes[volume]!;
    if (Object.keys(groups).length > 0) this.trace.add({ kind: "delete-volume", name: volume });
    const stays = ({ actor }: ActorId) =>
      actor === ARCHIVER || actor === CLONER && restoredFrom === undefined;
    for (const id of this.actors.all.filter((one) => one.volume === volume && !stays(one))) {
      this.#stopActor(id);
    }
    this.actors.give({ volume, actor: ARCHIVER }, { type: "retire" });
    delete this.directory.volumes[volume];
    this.#marks.delete(volume);
    this.registry.touch();
  }

  /** The targets of a backtrack, for the operator. */
  marksOf(volume: VolumeId): Marks {
    return this.#marks.get(volume) ?? { marks: [], undoneMarks: [], clock: [] };
  }

  /** A name for a request for a mark, which no earlier start of this process has used. */
  newLabel(): string {
    return this.#randomHex(8);
  }

  // What the machines ask of their host.

  protected override deliver(envelope: Envelope): void {
    this.#arriving = envelope.pieces;
    super.deliver(envelope);
    this.#arriving = undefined;
  }

  /** Only a restore sends pages or records from here: those of the part that it has just got. */
  protected override pack(_from: ActorId, event: Message): PackedMessage {
    if (event.type === "hydrate") return { event, pieces: this.#arriving! };
    if (event.type !== "gossipRun") return { event };
    return { event, pieces: this.#arriving!.filter(({ lsn }) => lsn <= event.run.last) };
  }

  protected follow(volume: VolumeId, { actor, before, after }: ProtocolStep): void {
    // A step that only sends is not saved, because a restore's large state is costly to encode.
    const isSame = after.matches(before.value) &&
      Object.keys(after.context).every((key) => after.context[key] === before.context[key]);
    if (!isSame) this.#changed.set(inVolume(volume, actor), { volume, actor });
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
        return this.directory.volumes[volume]!.restoredFrom
          ? this.#provisionEmpty(volume, message.point)
          : this.#provisionClone(volume, message.source, message.point);
      case "leaveBackup":
        return this.#leaveBackup(volume, message);
      case "exit":
        return this.#endBackups(volume);
      case "put":
      case "list":
      case "remove":
        return this.backups.request(from, this.backupOf(volume), message, this.#arriving);
      case "get":
      case "find":
        return this.backups.request(from, this.directory.volumes[volume]!.restoredFrom!, message);
      case "deprovision":
        return this.#deprovision(volume);
      case "launch":
        return this.supervisor.launchWriter(volume, message);
      case "suspendClients":
        return this.#setBacktracking(volume, true);
      case "resumeClients":
        return this.#endBacktrack(volume, message);
      case "marks":
        return this.#noteMarks(volume, message);
      case "marked":
        return this.#noteMarked(volume, message);
      default:
        return this.backups.onMessage(from, message);
    }
  }

  #noteMarks(volume: VolumeId, message: MessageOf<"marks">): void {
    const { marks, undoneMarks, clock = [], latest } = message;
    this.#marks.set(volume, { marks, undoneMarks, clock });
    if (latest === undefined || latest.lsn === this.timeline.of(volume).at(-1)?.lsn) return;
    const { lsn, uptime } = latest;
    this.timeline.add(volume, { lsn, uptime, time: timeOf(clock, uptime) });
  }

  #noteMarked(volume: VolumeId, { label = "", point, isLast, stamp }: MessageOf<"marked">): void {
    if (stamp === undefined) return;
    const moment = { lsn: point, ...stamp };
    if (isLast) this.timeline.add(volume, { ...moment, isLeft: true });
    if (this.markAnswers.has(label)) this.markAnswers.set(label, moment);
  }

  /** No recovery can know whether it is the first to open after a backtrack, so the line is written here. */
  #endBacktrack(volume: VolumeId, { target, furthest }: MessageOf<"resumeClients">): void {
    this.trace.add({ kind: "backtrack", target, actual: target, furthest, volume });
    this.#setBacktracking(volume, false);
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
    this.backups.send();
    if (!isNew) return;
    const update: DirectoryUpdate = { time: this.trace.time, directory: this.directory };
    for (const [name, { endpoint }] of Object.entries(this.directory.members)) {
      if (this.registry.isUp(name)) this.network.post(endpoint, "updateDirectory", update);
    }
  }
}

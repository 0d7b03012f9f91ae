/**
 * Builds the picture of the model from the actors' states and the messages that they receive, for
 * both the simulated cluster and bounded scopes.
 *
 * @module
 */
import type { LocalState } from "../../../model/checker/mod.ts";
import {
  holders,
  holds,
  isBlockReply,
  type Lsn,
  type MembershipContext,
  type Message as ProtocolMessage,
  pageLsn,
  type ProtocolStep,
  type SegmentContext,
  type VolumeContext,
  writerBeside,
  type WriterContext,
} from "../../../model/mod.ts";
import {
  BUCKET,
  cellsOf,
  CLIENTS,
  type Commit,
  latestOf,
  type LogEntry,
  METADATA,
  SHOWN,
  type Stage,
  type StageDisk,
  type StageInstance,
  type StageMessage,
} from "../stage.ts";
import { activeIn } from "./actor_frame.ts";
import { ChartActivity, type Occupancy } from "./chart_activity.ts";
import { ancestorsOf, LogTree, type TreeRecord } from "./log_tree.ts";
import { StoredPages } from "./stored_pages.ts";

/** The actors of one volume. */
export interface Cast {
  readonly volume: string;
  /** The names of the actors whose states the charts show. */
  readonly actors: readonly string[];
  /** The state of an actor; `undefined` if there is none of that name. */
  local(actor: string): LocalState | undefined;
  /** The segments, each with its group and with the actor that keeps the members of that group. */
  readonly segments: readonly { name: string; group: string; membership: string }[];
  /** The database instances. Each runs a recovery and then a writer. */
  readonly instances: readonly { writer: string; recovery?: string }[];
  readonly replicas: readonly string[];
  /** The writers whose instances are cut off from their disks. */
  readonly cutOff?: readonly string[];
  /** If the volume has backups: the LSN of the last mark in its bucket. */
  readonly restorable?: Lsn;
}

/** The name of an actor in the picture, where a recovery has the name of the writer that it opens. */
function boxNameOf(actor: string): string {
  return writerBeside(actor.replace(/^(recovery|watchdog)$/, "newWriter"));
}

/** The node on which an actor runs. A node has a segment of each volume. */
export function nodeOf(volume: string, actor: string): string {
  // An actor of another volume has an address such as `v2/a1`.
  if (actor.includes("/")) return nodeOf(...actor.split("/") as [string, string]);
  if (actor === BUCKET || /^[a-e]\d+$/.test(actor)) return actor;
  const instance = boxNameOf(actor);
  return /^([wr]\d+|writer|newWriter)$/.test(instance) ? `${volume}:${instance}` : METADATA;
}

/**
 * Labels for messages that are not labelled with their type. `#` is replaced by the record's name.
 */
const LABELS: Readonly<Partial<Record<ProtocolMessage["type"], string>>> = {
  store: "#",
  receive: "#",
  gossip: "#",
  writeBack: "#",
  ack: "✓ #",
  writtenBack: "✓ #",
  fenced: "✓",
  truncated: "✓",
  entered: "✓",
  report: "log?",
  describe: "log?",
  answer: "log",
  reported: "log",
  truncate: "cut",
  enter: "members",
  learn: "members",
  serve: "read",
  collect: "trim",
  hydrate: "pages",
  hide: "#",
  stream: "log",
  hear: "read point",
  narrowWindow: "window",
  rejected: "✕",
  tellMembers: "members?",
  digest: "missing?",
  promote: "opened",
  cutOff: "no quorum",
  seal: "stop",
  sealed: "✓ stop",
  hold: "pin",
  held: "✓ pin",
  forked: "✓",
  tellRun: "log?",
  tellChunk: "pages?",
  gossipRun: "log",
  checkEpoch: "epoch?",
  epochChecked: "✓",
  find: "manifest?",
  get: "object?",
};

function labelOfMessage(message: ProtocolMessage): string {
  if (message.type === "fence" || message.type === "start") return `epoch ${message.epoch}`;
  if (message.type === "stored") return "✓";
  if ("manifest" in message) return "manifest";
  if ("part" in message) return "run" in message.part ? "log" : "pages";
  if (isBlockReply(message) || message.type === "repair") return "page";
  return LABELS[message.type] ?? message.type;
}

/** The record that a message carries or confirms, if there is one. */
function lsnOf(message: ProtocolMessage): Lsn | undefined {
  switch (message.type) {
    case "store":
    case "receive":
    case "gossip":
    case "writeBack":
    case "hide":
      return message.record.lsn;
    case "ack":
    case "writtenBack":
    case "undone":
      return message.lsn;
    default:
      return undefined;
  }
}

/** The types of the messages that are sent continuously, such as signs of life. */
// deno-fmt-ignore
const ROUTINE: readonly ProtocolMessage["type"][] = [
  "collect", "hear", "mark", "narrowWindow", "keep", "probe", "heartbeat", "digest", "poll",
  "tellMembers", "learn", "locate", "located", "ping", "pong",
  "checkGroup", "groupIsUp",
];

/** The number of segments up to which a disk has room for its epoch. */
const ROOMY = 9;

const RECOVERY_NOTES = {
  fencing: "fences the disks",
  collecting: "reads their logs",
  repairing: "copies records",
  truncating: "cuts the log",
};

const contextOf = <Context>(cast: Cast, actor: string): Context => cast.local(actor)?.context;

function instancesOf(cast: Cast, hasNames: boolean): StageInstance[] {
  const { epoch: latest } = contextOf<VolumeContext>(cast, "volume");
  const shown = (name: string, role: StageInstance["role"], ...notes: (string | false)[]) => ({
    id: nodeOf(cast.volume, name),
    name: hasNames ? `${name} of ${cast.volume}` : name,
    role,
    note: notes.filter(Boolean).join(", "),
    ...role !== "stopped" && cast.cutOff?.includes(name) && { isCutOff: true },
  });
  const servers = cast.instances.flatMap(({ writer, recovery = "" }) => {
    const writing = cast.local(writer);
    const recovering = cast.local(recovery);
    const [, doing] = Object.entries(RECOVERY_NOTES).find(([one]) => recovering?.matches(one)) ??
      [];
    if (doing) return shown(writer, "recovery", `epoch ${recovering!.context.epoch}`, doing);
    if (!writing || writing.matches("deposed") || writing.matches("sealed")) {
      return shown(writer, "stopped");
    }
    if (!writing.matches("open")) return [];
    const { epoch } = writing.context.start;
    return shown(writer, "writer", latest > 1 && `epoch ${epoch}`, epoch < latest && "replaced");
  });
  const attached = cast.replicas.filter((name) => cast.local(name)?.matches("attached"));
  return [...servers, ...attached.map((name) => shown(name, "replica"))];
}

/** Returns a segment's status in its group: `member`, `new`, `replaced`, or undefined for none. */
function standingOf(cast: Cast, { name, membership, group }: Cast["segments"][number]) {
  const changes = contextOf<MembershipContext | undefined>(cast, membership);
  if (changes === undefined) {
    return contextOf<VolumeContext>(cast, "volume").groups[group]?.members[name] && "member";
  }
  const { configuration: { memberships }, past, proposal } = changes;
  if (memberships[0]![name]) return "member";
  if ([...memberships, ...proposal?.configuration.memberships ?? []].some((one) => one[name])) {
    return "new";
  }
  return past.some((one) => one.memberships[0]![name]) ? "replaced" : undefined;
}

/**
 * Lists the active states of a volume's actors. A service of the control plane has no box in the
 * picture, and is named by its volume. A state of the ordered commit names the commit that it follows.
 */
function occupanciesIn({ volume, actors, local }: Cast, hasNames: boolean): Occupancy[] {
  const inVolume = (name: string) => hasNames ? `${name} of ${volume}` : name;
  const labelOf = (actor: string, id: string) => {
    if (nodeOf(volume, actor) === METADATA) return hasNames ? volume : "";
    if (!id.startsWith("writer.open.orderedCommit.")) return inVolume(boxNameOf(actor));
    const [oldest] = (local(actor)!.context as WriterContext).commitQueue;
    return oldest ? `oldest: ${oldest.txn}` : inVolume(actor);
  };
  return actors.filter(local).flatMap((actor) =>
    activeIn(local(actor)).map((
      id,
    ): Occupancy => [id, { actor: inVolume(actor), label: labelOf(actor, id) }])
  );
}

/** Follows the steps of actors and builds the picture of their cluster. */
export class ActorStage {
  readonly tree = new LogTree();
  readonly charts = new ChartActivity();
  readonly #pages: StoredPages;
  #messages: StageMessage[] = [];
  #read: string | undefined;

  /** @param pagesOf The pages of a group, if the layers of the disks are simulated. */
  constructor(pagesOf: (group: string) => readonly string[] = () => []) {
    this.#pages = new StoredPages(this.tree, pagesOf);
  }

  /** Describes a message between two actors, naming its record as the log tree does. */
  messageOf(
    volume: string,
    sender: string,
    receiver: string,
    event: ProtocolMessage,
  ): StageMessage {
    const lsn = lsnOf(event);
    const { label: name = `${lsn}`, hue } = this.tree.find(volume, lsn) ?? {};
    const label = labelOfMessage(event).replace("#", name);
    const from = nodeOf(volume, sender);
    const to = nodeOf(volume, receiver);
    return {
      id: `${volume} ${from}>${to} ${label}`,
      from,
      to,
      label,
      hue,
      isRoutine: ROUTINE.includes(event.type),
    };
  }

  /** Records a message for the next picture, whether it was delivered, rejected or lost. */
  note(message: StageMessage): void {
    if (message.from !== message.to) this.#messages.push(message);
  }

  follow(volume: string, step: ProtocolStep): void {
    // What the layers of a node hear and say does not leave the node.
    if (step.machine === "layers") {
      this.#pages.follow(step);
      return this.charts.follow(step, []);
    }
    const { actor, event, sent } = step;
    if (event.type === "destroy") this.#pages.destroy(actor);
    const sender = event.type === "ack" ? event.segment : event.from;
    const fate = sent.some(({ type }) => type === "rejected") ? "refused" : undefined;
    if (sender !== undefined) {
      this.note({ ...this.messageOf(volume, sender, actor, event), fate });
    }
    const node = nodeOf(volume, actor);
    const { requested, acknowledged } = this.tree.follow(volume, step);
    for (const { record: { commits }, hue } of requested) {
      this.note({ id: `ask ${commits}`, from: CLIENTS, to: node, label: commits!, hue });
    }
    this.charts.follow(step, this.#followedIn(volume));
    for (const { record: { commits }, hue } of acknowledged) {
      this.note({ id: `tell ${commits}`, from: node, to: CLIENTS, label: `✓ ${commits}`, hue });
    }
    const [reply, source] = event.type === "serve" ? [sent[0], actor] : [event, event.from];
    if (reply === undefined || !isBlockReply(reply)) return;
    const { label = "an empty page" } = this.tree.find(volume, pageLsn(reply.block)) ?? {};
    this.#read = `read from ${source}: ${label}`;
  }

  /** Notes that a clone shares the log of its source up to an LSN. */
  fork(clone: string, source: string, at: Lsn): void {
    this.tree.fork(clone, source, at);
  }

  delete(volume: string): void {
    this.tree.tips.delete(volume);
  }

  /** Returns and clears the messages recorded since the last call. */
  takeMessages(): StageMessage[] {
    return this.#messages.splice(0);
  }

  /** Returns the current picture. A read appears in only one picture. */
  stage(all: readonly Cast[], waiting: readonly StageMessage[]): Stage {
    // A clone has nothing to draw until its fork point is pinned.
    const casts = all.filter(({ segments }) => segments.length > 0);
    const hasNames = casts.length > 1;
    const lost = new Set(casts.flatMap((cast) => this.#lostIn(cast)));
    const read = this.#read;
    this.#read = undefined;
    const commits = this.tree.records.flatMap((one) => {
      const cast = casts.find(({ volume }) => volume === one.volume);
      return cast && one.record.commits ? [this.#commitOf(one, cast, lost, hasNames)] : [];
    });
    const first = casts[0]!;
    const disks = this.#disks(casts);
    return {
      occupants: this.charts.occupants(
        all.flatMap((cast) => occupanciesIn(cast, all.length > 1)),
        this.#followedIn(first.volume),
        first.segments.map(({ name }) => contextOf<SegmentContext>(first, name)),
      ),
      waiting,
      read,
      log: this.#log(casts, lost),
      disks,
      storage: this.#storage(casts, disks),
      ...first.restorable !== undefined && {
        bucket: ancestorsOf(this.tree.find(first.volume, first.restorable)).slice(0, SHOWN.cells)
          .toReversed()
          .map(({ label, hue }) => ({ label, hue })),
      },
      commits: latestOf(commits),
      instances: casts.flatMap((cast) => instancesOf(cast, hasNames)),
    };
  }

  /** What the first running disk of each group stores. One that has every volume is preferred. */
  #storage(casts: readonly Cast[], disks: readonly StageDisk[]): Stage["storage"] {
    const running = disks.filter(({ state, note }) => state === "up" && !/new|replaced/.test(note))
      .sort((a, b) => a.group.localeCompare(b.group) || b.strips.length - a.strips.length);
    const sampled = [...Map.groupBy(running, ({ group }) => group)].map(([group, [disk]]) => {
      const { id: node } = disk!;
      const heldIn = (cast: Cast) => {
        const segment = contextOf<SegmentContext>(cast, node);
        return this.tree.recordsOf(cast.volume).filter(({ record: { pg, lsn } }) =>
          pg === group && (holds(segment, lsn) || segment.hidden.some((one) => one.lsn === lsn))
        );
      };
      const held = casts.filter((cast) => cast.local(node))
        .map((cast) => [cast.volume, heldIn(cast)] as const);
      return { node, group, held };
    });
    const volumes = casts.map(({ volume }) => volume);
    const storage = this.#pages.storageOf(volumes, sampled);
    return storage && { ...storage, fork: this.tree.forkOf(volumes)?.label ?? "the start" };
  }

  /** The records in the view of a record: the latest three, and the latest two that were undone. */
  #followedIn(volume: string): TreeRecord[] {
    const records = this.tree.recordsOf(volume);
    const undone = records.filter((one) => this.tree.isRewound(one));
    const followed = [...records.slice(-3), ...undone.slice(-2)];
    return records.filter((one) => followed.includes(one));
  }

  #liveIn(volume: string): Set<TreeRecord> {
    return new Set(ancestorsOf(this.tree.tips.get(volume)?.record));
  }

  /** The records that an acknowledged commit needs, and that are annulled or on no member. */
  #lostIn(cast: Cast): TreeRecord[] {
    const live = this.#liveIn(cast.volume);
    const members = cast.segments.filter((segment) => standingOf(cast, segment) !== "replaced");
    const isStored = ({ record: { lsn, pg } }: TreeRecord) =>
      members.some(({ name, group }) => group === pg && holds(contextOf(cast, name), lsn));
    const promised = this.tree.records
      .filter((one) =>
        one.volume === cast.volume && one.isAcknowledged && !this.tree.isRewound(one)
      );
    // A record that is acknowledged too early is not lost while its writer can still send it.
    const isOnItsWay = (one: TreeRecord) =>
      !one.wasStored && this.#writerOf(one, cast) !== undefined;
    return [...new Set(promised.flatMap(ancestorsOf))]
      .filter((one) => !live.has(one) || !isStored(one) && !isOnItsWay(one));
  }

  /** The writer of a record, while that writer is open. */
  #writerOf({ writer: name, epoch }: TreeRecord, cast: Cast): LocalState | undefined {
    const writer = cast.local(name);
    return writer?.matches("open") && writer.context.start.epoch === epoch ? writer : undefined;
  }

  #commitOf(one: TreeRecord, cast: Cast, lost: Set<TreeRecord>, hasNames: boolean): Commit {
    const { record: { commits, lsn, pg }, hue } = one;
    const commit = { label: commits!, hue, volume: hasNames ? one.volume : "" };
    if (one.isAcknowledged) {
      const isUndone = this.tree.isRewound(one) && !this.#liveIn(one.volume).has(one);
      const isLost = !this.tree.isRewound(one) && ancestorsOf(one).some((any) => lost.has(any));
      return { ...commit, state: isUndone ? "undone" : isLost ? "lost" : "committed" };
    }
    const writer = this.#writerOf(one, cast);
    if (writer === undefined) return { ...commit, state: "no answer" };
    const { write } = contextOf<VolumeContext>(cast, "volume").groups[pg]!;
    const have = holders(writer.context, lsn).length;
    return { ...commit, state: "waits", acks: "count" in write ? [have, write.count] : undefined };
  }

  #log(casts: readonly Cast[], lost: Set<TreeRecord>): LogEntry[] {
    const live = new Set(casts.flatMap(({ volume }) => [...this.#liveIn(volume)]));
    const fork = this.tree.forkOf(casts.map(({ volume }) => volume));
    const shown = fork ? this.#sinceFork(fork, casts) : this.tree.records.slice(-SHOWN.records);
    const stateOf = (one: TreeRecord): LogEntry["state"] => {
      const isCutOff = one.isAcknowledged && ancestorsOf(one).some((any) => lost.has(any));
      if (lost.has(one) || isCutOff && !this.tree.isRewound(one)) return "lost";
      if (!live.has(one)) return this.tree.isRewound(one) ? "undone" : "annulled";
      return one.isDurable ? "durable" : "pending";
    };
    return shown.map((one) => ({
      label: one.label,
      hue: one.hue,
      lsn: `${one.record.lsn}`,
      state: stateOf(one),
      parent: shown.indexOf(ancestorsOf(one.parent).find((any) => shown.includes(any))!),
      followsGap: !shown.includes(one.parent!),
      isFork: one === fork,
      tips: casts.map(({ volume }) => volume)
        .filter((volume) => casts.length > 1 && this.tree.tips.get(volume)?.record === one),
    }));
  }

  /** A fork point, and the latest records that each volume has written since. */
  #sinceFork(fork: TreeRecord, casts: readonly Cast[]): TreeRecord[] {
    const { records } = this.tree;
    const later = records.slice(records.indexOf(fork) + 1);
    const latestIn = ({ volume }: Cast) =>
      later.filter((one) => one.volume === volume).slice(-SHOWN.recordsOfBranch);
    return [fork, ...casts.flatMap(latestIn)];
  }

  #disks(casts: readonly Cast[]): StageDisk[] {
    const all = casts.flatMap((cast) =>
      cast.segments.map((segment) => ({ cast, ...segment, standing: standingOf(cast, segment) }))
    ).filter(({ cast, name, standing }) =>
      standing &&
      !(standing === "replaced" && /destroyed|retired/.test(`${cast.local(name)!.value}`))
    );
    return [...Map.groupBy(all, ({ name }) => name)].map(([id, segments]) => {
      const { cast, group, standing } = segments[0]!;
      const state = cast.local(id)!;
      const { epoch } = state.context as SegmentContext;
      const placed = contextOf<VolumeContext>(cast, "volume").groups[group]?.members[id];
      const notes = [
        standing !== "member" && standing,
        all.length <= ROOMY && epoch > 1 && `epoch ${epoch}`,
      ];
      return {
        id,
        group,
        zone: placed?.az ?? id[0]!.toUpperCase(),
        state: state.matches("destroyed") ? "destroyed" : state.matches("crashed") ? "down" : "up",
        note: notes.filter(Boolean).join(", "),
        strips: segments.map((one) => ({
          volume: casts.length > 1 ? one.cast.volume : "",
          cells: this.#cells(one.cast, id, group),
        })),
      };
    });
  }

  #cells(cast: Cast, segment: string, group: string) {
    const context = contextOf<SegmentContext>(cast, segment);
    const live = this.#liveIn(cast.volume);
    const records = this.tree.recordsOf(cast.volume).filter(({ record }) => record.pg === group);
    // Records that pile up without a quorum must not push the durable ones out of sight.
    const end = records.findLastIndex((one) => one.isDurable && live.has(one));
    const waiting = records.slice(end + 1).filter((one) => live.has(one));
    const last = waiting.length < SHOWN.cells
      ? records.length
      : records.indexOf(waiting[SHOWN.cells - 1]!);
    return cellsOf(
      records.slice(0, last).slice(-2 * SHOWN.cells).map((one) => ({
        label: one.label,
        hue: one.hue,
        isLive: live.has(one),
        isShared: this.#pages.usersOf(segment, cast.volume, one).length > 1,
        isHeld: holds(context, one.record.lsn),
        isHidden: context.hidden.some(({ lsn }) => lsn === one.record.lsn),
        isComplete: one.record.lsn <= context.scl,
      })),
    );
  }
}

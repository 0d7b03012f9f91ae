/**
 * A simulated cluster: a host for the machines of `protocol/`. It carries messages, fires timers,
 * provides nodes and injects faults, and it cannot read the state of a machine. The cluster is
 * deterministic, so the same calls give the same run.
 *
 * An operation that has no effect returns false, or no records.
 *
 * @module
 */
import type { Machine } from "../checker/mod.ts";
import { clone } from "../protocol/clone.ts";
import type { Priority } from "../protocol/failover_candidates.ts";
import { layers } from "../protocol/layers.ts";
import { AZS, type VolumeLayout } from "../protocol/layout.ts";
import {
  ARCHIVER,
  BUCKET,
  type BucketRequest,
  CLIENT,
  CLONER,
  DISK,
  type Exact,
  HOST,
  instanceActors,
  inVolume,
  type Message,
  type MessageOf,
  type MessageTo,
  NODE,
  type ProtocolStep,
  type RestoreOrder,
  SELF,
  type Timer,
  VOLUME,
  writerAddress,
} from "../protocol/messages.ts";
import type { Group } from "../protocol/quorum.ts";
import { replica } from "../protocol/replica.ts";
import { restore } from "../protocol/restore.ts";
import {
  type AzId,
  type Epoch,
  FIRST_EPOCH,
  type Lsn,
  NO_LSN,
  type PageId,
  type PgId,
  type RedoRecord,
  type SegmentId,
  type VolumeId,
} from "../protocol/terms.ts";
import { NEW_VOLUME, type WorkloadRecord } from "../protocol/writer_state.ts";
import { answerOf, objectsAfter } from "../hosting/bucket.ts";
import { type BucketSession, SimulatedBackup, TWIN } from "./backups.ts";
import { Disks } from "./disks.ts";
import { azOfNode, NODES_PER_AZ, placementFor } from "../hosting/nodes.ts";
import { placedGroups } from "../hosting/placed_groups.ts";
import {
  type Envelope,
  firstDiskOf,
  instanceOf,
  SimulatedVolume,
  type VolumeOptions,
} from "./volume.ts";

/** A cluster event other than an actor step. */
export type ClusterEvent =
  | { readonly type: "crash" | "restart" | "destroy"; readonly node: SegmentId }
  | { readonly type: "loseAz" | "regainAz"; readonly az: AzId }
  /** `create`: the volume has got its nodes. A clone that fails before that has neither event. */
  | { readonly type: "create" | "delete"; readonly volume: SimulatedVolume }
  /** The segments of a volume are about to go back to an old copy of their disks. */
  | { readonly type: "rollBack"; readonly volume: SimulatedVolume }
  /** The bucket has carried out a write or a removal. */
  | { readonly type: "bucket"; readonly volume: SimulatedVolume; readonly backup: SimulatedBackup }
  /** An instance or a replica is killed, or ends by itself. */
  | {
    readonly type: "kill" | "close";
    readonly volume: SimulatedVolume;
    readonly instance: string;
  };

/** Receives every event and actor step of a cluster. */
export interface ClusterObserver {
  /** For a step of the layers of a node, `volume` is that of the segment that has caused the step. */
  onStep(volume: SimulatedVolume, step: ProtocolStep): void;
  onEvent(event: ClusterEvent): void;
}

/** The options for creating a cluster. */
export interface ClusterOptions
  extends Pick<VolumeOptions, "lal">, Partial<Omit<VolumeOptions, "lal" | "placement">> {
  /** The groups of the first volume, `v1`: at most two groups, of one shape. */
  readonly volume: VolumeLayout;
  /** Whether the cluster's volumes have a backtrack window. */
  readonly hasWindow: boolean;
}

/** The group of a page: the pages of group `p1` are `p1.0`, `p1.1` and so on. */
export const groupOfPage = (page: PageId): PgId => page.split(".")[0]!;

/** The priority of a replica. It follows from the replica's number, and neighbours differ. */
export function priorityOf(replica: string): Priority {
  const number = Number(replica.slice(1));
  return { tier: number % 3 === 0 ? 0 : 1, size: 1 + (number + 1) % 2 };
}

/** Stands for every storage node, as the receiver of a link that is cut. */
export const STORAGE = "storage";

/** Does a cut stop the messages from one node, instance or service to another? */
function separates(cut: string, sender: string, receiver: string): boolean {
  if (cut.includes(">")) {
    return cut === `${sender}>${receiver}` ||
      receiver in azOfNode && cut === `${sender}>${STORAGE}`;
  }
  if (!cut.includes("+")) return cut === sender || cut === receiver;
  const side = cut.split("+");
  return side.includes(sender) !== side.includes(receiver);
}

/** Volumes on shared nodes. */
export class SimulatedCluster {
  /** The volumes that are not deleted, also the clones that are still being made. */
  readonly volumes = new Map<VolumeId, SimulatedVolume>();
  /** The nodes that have crashed on their own, and the AZs that are down. */
  readonly down = new Set<SegmentId | AzId>();
  /** The nodes whose disks are permanently lost. */
  readonly destroyed = new Set<SegmentId>();
  /** The cut sides, such as `a1` or `a1+w1`, and `SENDER>RECEIVER` links. Their messages wait. */
  readonly cuts = new Set<string>();
  readonly disks: Disks;
  /** How many records writers have allocated. */
  records = 0;
  /** How many commits were acknowledged. */
  commits = 0;
  /** Of a deleted clone, the `clone` actor stays, as a record of the control plane would. */
  readonly #deleted = new Map<VolumeId, SimulatedVolume>();
  readonly #options: VolumeOptions;
  readonly #observer: ClusterObserver;
  readonly #counts = new Map<string, number>();

  /** Creates the first volume, and runs until the volume is open and no message is in flight. */
  constructor(options: ClusterOptions, observer: ClusterObserver) {
    const { lal, hasQueues = false, hasColdLog = false, mutate = (machine: Machine) => machine } =
      options;
    const window = options.hasWindow && { keepFrom: NO_LSN };
    const placement = placementFor(options.volume);
    this.#options = { placement, lal, hasQueues, hasColdLog, backup: options.backup, mutate };
    this.#observer = observer;
    this.disks = new Disks(mutate(layers), (step) => {
      observer.onStep(this.#volumeNamed(step.event.from!.split("/")[0]!), step);
    });
    const volume = this.#addVolume();
    volume.provision(placedGroups(options.volume, options.mutate));
    this.give(volume, VOLUME, { type: "create", plan: options.volume, ...window });
    observer.onEvent({ type: "create", volume });
    this.#beginBackup(volume);
    this.fire(volume, VOLUME, "probe");
    volume.addInstance(FIRST_EPOCH);
    const start = { ...NEW_VOLUME, ...window };
    this.give(volume, writerAddress(FIRST_EPOCH), { type: "open", start });
    while (volume.inFlight.length > 0) this.deliver(volume.inFlight.shift()!);
  }

  /** The next name with a prefix: `r1`, then `r2`. */
  #next(prefix: string, first = 1): string {
    const count = this.#counts.get(prefix) ?? first;
    this.#counts.set(prefix, count + 1);
    return `${prefix}${count}`;
  }

  /** The next unused node of an AZ. The lowest numbers are for two groups of the first volume. */
  #spareIn(az: AzId): SegmentId {
    const { copies } = this.#options.placement["a1"]!.shape;
    return this.#next(az.toLowerCase(), 2 * Math.max(2, ...copies) + 1);
  }

  #addVolume(): SimulatedVolume {
    const onStep = (step: ProtocolStep) => this.#observer.onStep(volume, step);
    const volume: SimulatedVolume = new SimulatedVolume(
      this.#next("v"),
      this.#options,
      this.disks,
      onStep,
    );
    this.volumes.set(volume.name, volume);
    return volume;
  }

  #volumeNamed(name: VolumeId): SimulatedVolume {
    return this.volumes.get(name) ?? this.#deleted.get(name)!;
  }

  // The network and the timers.

  /** Gives an event to an actor, and sends what the actor emits. False if the actor ignores it. */
  give<const Given extends Message>(
    volume: SimulatedVolume,
    actor: string,
    event: Exact<Given>,
  ): boolean {
    const sent = volume.actors.give(actor, event);
    if (sent === undefined) return false;
    volume.timers.arm(actor, volume.actors.tagsOf(actor));
    for (const { address, ...message } of sent) {
      const filled = this.#withTime(volume, this.disks.fill(volume.name, actor, message));
      for (const to of address) this.#send(volume, actor, to, filled);
    }
    return true;
  }

  /** Lets the time of a volume with backups pass, and adds it to a mark. */
  #withTime({ wallClock }: SimulatedVolume, message: Message): Message {
    if (this.#options.backup === undefined) return message;
    if (message.type === "allocated") wallClock.now++;
    const isMark = message.type === "mark" || message.type === "sealed";
    return isMark ? { ...message, reading: wallClock.readForMark() } : message;
  }

  #send(volume: SimulatedVolume, from: string, to: string, message: Message): void {
    if (to === SELF) {
      this.give(volume, from, message);
    } else if (to === CLIENT) {
      if (message.type === "committed") this.commits++;
      volume.clients.onMessage(from, message);
      if (message.type === "fetched") this.#confirm(volume, from, message);
    } else if (to === HOST) {
      this.#serve(volume, from, message);
    } else if (to.includes("/")) {
      this.#sendAcross(volume, inVolume(volume.name, from), to, message);
    } else {
      const session = to === BUCKET ? volume.sessions.get(from) : undefined;
      volume.post({
        from,
        to: to === DISK ? from : to,
        volume,
        event: { ...message, from },
        session,
      });
    }
  }

  /** A transaction that has got its page on a writer ends. */
  #confirm(volume: SimulatedVolume, writer: string, fetched: MessageOf<"fetched">): void {
    const { txn, page, at, block } = fetched;
    if (txn) this.give(volume, writer, { type: "confirm", txn, read: { page, at, block } });
  }

  /** A message to another volume travels with that volume's messages, unless that is deleted. */
  #sendAcross(sender: SimulatedVolume, from: string, address: string, message: Message): void {
    const [name, to] = address.split("/") as [VolumeId, string];
    if (name === NODE) return this.disks.tell(from, message);
    const volume = this.#volumeNamed(name);
    // A segment and its clone are on one node, so no network lies between them.
    if (message.type === "inherit") {
      this.give(volume, to, { ...message, from });
      return;
    }
    const carrier = this.volumes.has(name) ? volume : sender;
    carrier.post({ from, to, volume, event: { ...message, from } });
  }

  /** Delivers a message that has left the network. */
  deliver({ volume, from, to, event, session }: Envelope): void {
    if (this.down.size > 0 && to in azOfNode && this.#isDown(to)) return;
    if (to === BUCKET) return this.#askBucket(volume, from, event as BucketRequest, session!);
    if (session && session !== volume.sessions.get(to)) return;
    // A twin would have a volume of its own, so it releases no log of this one.
    const isOfTwin = from === TWIN && event.type === "tellBacklog";
    this.give(volume, to, isOfTwin ? { ...event, since: 0 } : event);
  }

  #askBucket(
    volume: SimulatedVolume,
    actor: string,
    request: BucketRequest,
    session: BucketSession,
  ): void {
    const { backup } = session;
    const answer = answerOf(backup.objects, request);
    backup.objects = objectsAfter(backup.objects, request);
    const isWrite = request.type === "put" || request.type === "remove";
    if (isWrite) this.#observer.onEvent({ type: "bucket", volume, backup });
    if (answer.type === "got" && "part" in answer) {
      const { restoredFrom, name, origin } = volume;
      this.disks.restore(restoredFrom!.name, name, answer.part, origin!.point.at);
    }
    volume.post({ from: BUCKET, to: actor, volume, event: { ...answer, from: BUCKET }, session });
  }

  /** Can a message arrive now? */
  isOpen({ from, to }: Envelope): boolean {
    if (this.cuts.size === 0) return true;
    const one = instanceOf(from);
    const other = instanceOf(to);
    for (const cut of this.cuts) if (separates(cut, one, other)) return false;
    return true;
  }

  /**
   * Fires a timer of an actor, if the timer is armed. Any timer may fire early, so the clocks of the
   * replicas are kept at least as fast as the clock by which their volume waits for leases.
   */
  fire(volume: SimulatedVolume, actor: string, timer: Timer): boolean {
    if (!volume.timers.isArmed(actor, timer)) return false;
    if (actor === VOLUME && timer === "lease") {
      for (const one of volume.replicas) this.give(volume, one, { type: timer });
    }
    return this.give(volume, actor, { type: timer });
  }

  /** Fires the `poll` timer of a segment, and chooses the peer that the segment asks. */
  poll(volume: SimulatedVolume, segment: SegmentId, peer: SegmentId): boolean {
    if (segment === peer || !volume.timers.isArmed(segment, "poll")) return false;
    return this.give(volume, segment, { type: "poll", peer });
  }

  // What machines ask of their host.

  #serve(volume: SimulatedVolume, actor: string, request: Message): void {
    switch (request.type) {
      case "requestSpares":
        return this.#provideSpares(volume, actor, request);
      case "provision":
        return volume.restoredFrom
          ? this.#provisionEmpty(volume, request)
          : this.#provisionClone(volume, request);
      case "deprovision":
        return this.#deprovision(volume);
      case "launch":
        return this.#launch(volume, request.epoch);
      case "leaveBackup":
        return actor === TWIN ? volume.stop(TWIN) : this.#beginBackup(volume);
      case "logIsMissing":
        volume.lacksLastMark = true;
        return;
      case "promoted":
      case "exit":
        return this.#exit(volume, actor);
    }
  }

  /** Removes a segment or an instance that has ended by itself. */
  #exit(volume: SimulatedVolume, actor: string): void {
    if (actor === TWIN) {
      volume.stop(TWIN);
    } else if (volume.segments.has(actor)) {
      volume.segments.delete(actor);
      this.#removeSegment(volume, actor);
    } else {
      this.#stop("close", volume, instanceOf(actor));
    }
  }

  #removeSegment(volume: SimulatedVolume, node: SegmentId): void {
    volume.stop(node);
    this.disks.tell(inVolume(volume.name, node), { type: "vacate" });
  }

  /** A writer has no cache here, so it makes no difference on which replica's instance it starts. */
  #launch(volume: SimulatedVolume, epoch: Epoch): void {
    if (!volume.instances.includes(epoch)) volume.addInstance(epoch);
  }

  /** True if every AZ has enough unused nodes for the repairs that may be needed. */
  get hasSpares(): boolean {
    return AZS.every((az) => (this.#counts.get(az.toLowerCase()) ?? 0) < NODES_PER_AZ - 20);
  }

  /** Starts a segment for each spare that there is a node for: an AZ that is down has none. */
  #provideSpares(
    volume: SimulatedVolume,
    actor: string,
    { pg, spares, request }: MessageOf<"requestSpares">,
  ): void {
    const lacking = spares.filter(({ az }) => this.down.has(az));
    const isUseless = lacking.length > 0 &&
      (lacking.length === spares.length || lacking.some(({ replaces }) => replaces === undefined));
    if (!this.hasSpares || isUseless) return;
    const newcomers = spares.map(({ az, kind, replaces }) => {
      if (this.down.has(az)) return null;
      let node = this.#spareIn(az);
      while (volume.placement[node]!.kind !== kind) node = this.#spareIn(az);
      volume.addSegment(node, pg);
      if (replaces !== undefined) volume.suspects.set(node, replaces);
      return node;
    });
    this.give(volume, actor, { type: "spares", newcomers, request });
  }

  #provisionClone(volume: SimulatedVolume, { source, point }: MessageOf<"provision">): void {
    volume.origin = { source: this.volumes.get(source)!, point };
    volume.provision(point.groups);
    this.disks.fork(source, volume.name, point.at);
    this.#observer.onEvent({ type: "create", volume });
    this.#beginBackup(volume);
    for (const node of volume.segments.keys()) {
      if (this.destroyed.has(node)) this.give(volume, node, { type: "destroy" });
    }
  }

  #provisionEmpty(volume: SimulatedVolume, { point }: MessageOf<"provision">): void {
    volume.origin = { source: volume.restoredFrom!, point };
    volume.provision(point.groups);
    this.#observer.onEvent({ type: "create", volume });
    this.#beginBackup(volume);
    const disks = [...volume.segments.keys()].map((node) => [node, firstDiskOf(node)]);
    this.give(volume, CLONER, { type: "placed", disks: Object.fromEntries(disks) });
  }

  #beginBackup(volume: SimulatedVolume): void {
    if (this.#options.backup === undefined) return;
    volume.backup = new SimulatedBackup();
    volume.addArchiver(ARCHIVER, volume.backup);
    this.mount(volume, ARCHIVER);
  }

  /** Tells an archiver that its host has started, or has started again. */
  mount(volume: SimulatedVolume, archiver: string): boolean {
    return this.give(volume, archiver, { type: "mount", disk: this.#next("life") });
  }

  #deprovision(volume: SimulatedVolume): void {
    this.volumes.delete(volume.name);
    this.#deleted.set(volume.name, volume);
    if (volume.groups.length > 0) this.#observer.onEvent({ type: "delete", volume });
    for (const node of volume.segments.keys()) this.#removeSegment(volume, node);
  }

  // Clients and the operator.

  /**
   * Submits a transaction to a writer: one mini-transaction with a record for each page. At most the
   * second record commits, because a commit record need not end its mini-transaction.
   */
  commit(volume: SimulatedVolume, writer: string, pages: readonly PageId[]): boolean {
    const changes: WorkloadRecord[] = pages.map((page) => ({ pg: groupOfPage(page), page }));
    const nth = Math.min(pages.length, 2) - 1;
    const commit = { ...changes[nth]!, commits: `T${this.records + pages.length}` };
    return this.write(volume, writer, changes.with(nth, commit)).length > 0;
  }

  /** Submits a mini-transaction to a writer. Returns the records, or none if the writer must wait. */
  write(
    volume: SimulatedVolume,
    writer: string,
    mtr: readonly WorkloadRecord[],
  ): readonly RedoRecord[] {
    return this.#allocate(volume, writer, { type: "submit", mtr });
  }

  /** A writer undoes one change of a transaction that recovery found unfinished. */
  undo(volume: SimulatedVolume, writer: string): readonly RedoRecord[] {
    return this.#allocate(volume, writer, { type: "undo" });
  }

  #allocate(volume: SimulatedVolume, writer: string, event: Message): readonly RedoRecord[] {
    const { clients } = volume;
    clients.allocated = [];
    const isTaken = this.give(volume, writer, event);
    if (isTaken && clients.allocated.length === 0) clients.busy.add(writer);
    this.records += clients.allocated.length;
    return clients.allocated;
  }

  /**
   * A transaction on a writer reads a page from storage. A replica fetches the page, or else reads it from its cache.
   * Without `segment`, the instance chooses whom to ask.
   */
  read(volume: SimulatedVolume, instance: string, page: PageId, segment?: SegmentId): boolean {
    const request = { page, pg: groupOfPage(page), ...segment && { segment } };
    if (!volume.replicas.includes(instance)) {
      const txn = `R${this.#counts.get("R") ?? 1}`;
      if (!this.give(volume, instance, { type: "tellRead", ...request, txn })) return false;
      this.#next("R");
      return true;
    }
    if (this.give(volume, instance, { type: "fetch", ...request })) return true;
    return this.#readInView(volume, instance, page);
  }

  /** A read view lasts for two reads, so that the second may find a page that has changed since. */
  #readInView(volume: SimulatedVolume, replica: string, page: PageId): boolean {
    const { views } = volume.clients;
    const open = views.get(replica);
    const view = open ?? `q${this.#counts.get("q") ?? 1}`;
    const ask = (event: MessageTo<"replica">) => this.give(volume, replica, event);
    if (open !== undefined) {
      ask({ type: "read", view, page });
      ask({ type: "closeView", view });
      views.delete(replica);
      return true;
    }
    if (!ask({ type: "openView", view })) return false;
    views.set(replica, this.#next("q"));
    ask({ type: "read", view, page });
    if (this.#options.hasColdLog) ask({ type: "tellRead", view, page, pg: groupOfPage(page) });
    return true;
  }

  /** Starts a replica, which finds the writer by itself. */
  addReplica(volume: SimulatedVolume): boolean {
    if (volume.groups.length === 0) return false;
    const name = this.#next("r");
    volume.replicas.push(name);
    volume.start(name, this.#options.mutate(replica));
    this.give(volume, name, { type: "configure", priority: priorityOf(name) });
    return this.fire(volume, name, "resend");
  }

  /** Begins a clone at the VDL of a volume, or at an earlier LSN in its backtrack window. */
  clone(source: SimulatedVolume, at?: Lsn): SimulatedVolume {
    const clones = [...this.volumes.keys()].filter((name) => name !== "v1").length;
    const volume = this.#addVolume();
    const order = { name: volume.name, source: source.name, clones, ...at !== undefined && { at } };
    volume.start(CLONER, this.#options.mutate(clone));
    this.give(volume, CLONER, { type: "begin", order });
    return volume;
  }

  /** Begins a restore from the bucket of a volume, which may be deleted, onto nodes of its own. */
  restore(source: VolumeId, to: RestoreOrder["to"]): boolean {
    const owner = this.#volumeNamed(source);
    if (owner?.options.backup === undefined || !this.hasSpares) return false;
    const onNewNodes = (group: Group): Group => ({
      ...group,
      members: group.members.map((member) => ({ ...member, segment: this.#spareIn(member.az!) })),
    });
    const groups = Object.entries(this.#firstGroups).map(([pg, group]) => [pg, onNewNodes(group)]);
    const existing = [...this.volumes.keys()];
    const volume = this.#addVolume();
    volume.restoredFrom = owner;
    volume.sessions.set(CLONER, { backup: owner.backup });
    volume.start(CLONER, this.#options.mutate(restore));
    const { now } = owner.wallClock;
    const order = {
      name: volume.name,
      existing,
      source,
      to,
      now,
      groups: Object.fromEntries(groups),
    };
    return this.give(volume, CLONER, { type: "restore", order });
  }

  get #firstGroups(): Readonly<Record<PgId, Group>> {
    return this.#volumeNamed("v1").firstGroups;
  }

  // Faults.

  /** Kills an instance or a replica, and drops the messages that it has in flight. */
  kill(volume: SimulatedVolume, instance: string): boolean {
    if (!volume.actors.has(instance)) return false;
    const others = volume.inFlight.filter(({ from }) => instanceOf(from) !== instance);
    volume.inFlight.splice(0, Infinity, ...others);
    this.#stop("kill", volume, instance);
    return true;
  }

  #stop(type: "kill" | "close", volume: SimulatedVolume, instance: string): void {
    const epoch = volume.instances.find((one) => writerAddress(one) === instance);
    for (const actor of epoch === undefined ? [instance] : instanceActors(epoch)) {
      volume.stop(actor);
    }
    volume.instances = volume.instances.filter((one) => one !== epoch);
    volume.replicas = volume.replicas.filter((name) => name !== instance);
    this.#observer.onEvent({ type, volume, instance });
  }

  /** Stops a volume, and starts its segments from the copy of their disks. The metadata stays as it is. */
  rollBack(volume: SimulatedVolume): boolean {
    if (volume.copiedDisks === undefined) return false;
    for (const epoch of volume.instances) this.kill(volume, writerAddress(epoch));
    volume.inFlight.length = 0;
    this.#observer.onEvent({ type: "rollBack", volume });
    for (const [segment, saved] of volume.copiedDisks) volume.rollBackSegment(segment, saved);
    return true;
  }

  #isDown(node: SegmentId): boolean {
    return this.down.has(node) || this.down.has(azOfNode[node]!);
  }

  /** A node or an AZ goes down, or comes back. */
  setDown(name: SegmentId | AzId, isDown: boolean): boolean {
    if (this.down.has(name) === isDown || this.destroyed.has(name)) return false;
    if (isDown) this.down.add(name);
    else this.down.delete(name);
    this.#observer.onEvent(
      name in azOfNode
        ? { type: isDown ? "crash" : "restart", node: name }
        : { type: isDown ? "loseAz" : "regainAz", az: name },
    );
    for (const volume of this.volumes.values()) {
      for (const node of volume.segments.keys()) {
        const isConcerned = node === name || azOfNode[node] === name;
        if (isConcerned) {
          this.give(volume, node, { type: this.#isDown(node) ? "crash" : "restart" });
        }
      }
    }
    return true;
  }

  /** Permanently destroys the disks of some nodes. */
  destroy(nodes: readonly SegmentId[]): boolean {
    const fresh = nodes.filter((node) => !this.destroyed.has(node));
    for (const node of fresh) {
      this.destroyed.add(node);
      this.down.delete(node);
      this.disks.destroy(node);
      for (const volume of this.volumes.values()) this.give(volume, node, { type: "destroy" });
      this.#observer.onEvent({ type: "destroy", node });
    }
    return fresh.length > 0;
  }

  /** Destroys the disks of some nodes, which then return with empty disks. Their segments stay lost. */
  wipe(nodes: readonly SegmentId[]): boolean {
    const fresh = nodes.filter((node) => !this.destroyed.has(node));
    this.destroy(fresh);
    for (const node of fresh) {
      for (const volume of this.volumes.values()) {
        const pg = volume.segments.get(node);
        if (pg !== undefined) volume.addSegment(node, pg);
      }
    }
    return fresh.length > 0;
  }
}

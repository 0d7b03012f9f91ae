/**
 * A simulated cluster: volumes on shared nodes, driven step by step by the caller. The cluster is
 * deterministic, so the same calls give the same run.
 *
 * An operation that is not currently possible returns false, or no records.
 *
 * @module
 */
import { ActorNetwork, type ActorStep, type Event, type Machine } from "../../checker/mod.ts";
import { to } from "../search/bounded_system.ts";
import { oldGroup } from "../protocol/configuration.ts";
import type { Group } from "../protocol/quorum.ts";
import { groupOf, type VolumeLayout } from "../protocol/layout.ts";
import { volume as volumeMachine } from "../protocol/volume.ts";
import { type VolumeContext } from "../protocol/volume_state.ts";
import type { ReplicaContext } from "../protocol/replica.ts";
import {
  type AzId,
  FIRST_EPOCH,
  type Lsn,
  type Member,
  NO_LSN,
  type PageId,
  type PgId,
  type RedoRecord,
  type SegmentId,
  type VolumeId,
} from "../protocol/terms.ts";
import type { WorkloadRecord, WriterContext } from "../protocol/writer_state.ts";
import { pursueRecovery, sendRecords } from "./retries.ts";
import { type Envelope, instanceOf, NODES_PER_AZ, placement, SimulatedVolume } from "./volume.ts";

/** A cluster event other than an actor step. */
export type ClusterEvent =
  | { readonly type: "crash" | "restart" | "destroy"; readonly node: SegmentId }
  | { readonly type: "loseAz" | "regainAz"; readonly az: AzId }
  | { readonly type: "create" | "delete"; readonly volume: SimulatedVolume }
  | {
    readonly type: "kill" | "close";
    readonly volume: SimulatedVolume;
    readonly instance: string;
  };

/** Receives every event and actor step of a cluster. */
export interface ClusterObserver {
  onStep(volume: SimulatedVolume, step: ActorStep): void;
  onEvent(event: ClusterEvent): void;
}

/** The options for creating a cluster. */
export interface ClusterOptions {
  /** The groups of the first volume, `v1`: at most two groups, of three or six segments each. */
  readonly volume: VolumeLayout;
  /** LSN Allocation Limit. Unit: records. */
  readonly lal: Lsn;
  /** Whether the cluster's volumes have a backtrack window. */
  readonly hasWindow: boolean;
  /** Whether segments queue, persist and sort a record in three steps instead of one. */
  readonly hasQueues?: boolean;
  /** Returns the machine to run in place of a correct machine, such as a mutant. */
  readonly mutate?: (machine: Machine) => Machine;
}

/** The group of a page: the pages of group `p1` are `p1.0`, `p1.1` and so on. */
export const groupOfPage = (page: PageId): PgId => page.split(".")[0]!;

/**
 * The number of the first spare node in each AZ. Lower numbers are reserved for the first volume.
 */
const FIRST_SPARE = 5;

/** The groups of a new volume, as the volume machine places them. */
export function placedGroups(
  { volume: plan, mutate = (machine) => machine }: Pick<ClusterOptions, "volume" | "mutate">,
): Record<PgId, Group> {
  const actors = new ActorNetwork(() => {});
  actors.spawn("volume", mutate(volumeMachine));
  actors.give(to("volume", "create", { plan }));
  const { groups }: VolumeContext = actors.local("volume")!.context;
  return Object.fromEntries(Object.entries(groups).map(([pg, layout]) => [pg, groupOf(layout)]));
}

/** Volumes on shared nodes. A segment has the name of its node, in every volume. */
export class SimulatedCluster {
  readonly volumes = new Map<VolumeId, SimulatedVolume>();
  /** The nodes that have crashed on their own, and the AZs that are down. */
  readonly down = new Set<SegmentId | AzId>();
  /** The nodes whose disks are permanently lost. */
  readonly destroyed = new Set<SegmentId>();
  /**
   * Partitioned names and `SENDER>RECEIVER` links. Messages wait while their sender, receiver or
   * link is cut.
   */
  readonly cuts = new Set<string>();
  /** How many records writers have allocated. */
  records = 0;
  /** How many commits were acknowledged. */
  commits = 0;
  /** How many times a recovery or a membership has entered another state of its chart. */
  phases = 0;
  readonly #options: ClusterOptions;
  readonly #observer: ClusterObserver;
  readonly #counts = new Map<string, number>();

  constructor(options: ClusterOptions, observer: ClusterObserver) {
    this.#options = options;
    this.#observer = observer;
    const volume = this.#addVolume(
      placedGroups(options),
      options.hasWindow ? { keepFrom: NO_LSN } : {},
    );
    for (const pg of volume.groups) {
      for (const one of volume.membersOf(pg)) volume.addSegment(one, pg);
    }
    observer.onEvent({ type: "create", volume });
    volume.addInstance(FIRST_EPOCH);
    volume.give(to("w1", "open"));
    if (options.hasWindow) volume.give(to("w1", "keep", { point: NO_LSN }));
  }

  /** The next name with a prefix: `T1`, then `T2`. */
  #next(prefix: string, first = 1): string {
    const count = this.#counts.get(prefix) ?? first;
    this.#counts.set(prefix, count + 1);
    return `${prefix}${count}`;
  }

  #addVolume(groups: Record<PgId, Group>, origin: object): SimulatedVolume {
    const { lal, mutate = (machine) => machine, volume: plan, hasQueues = false } = this.#options;
    const onStep = (step: ActorStep) => {
      if (step.machine === "writer" && step.event.type === "ack") this.#noteCommits(volume, step);
      const hasPhases = step.machine === "recovery" || step.machine === "membership";
      if (hasPhases && step.before.value !== step.after.value) this.phases++;
      this.#observer.onStep(volume, step);
    };
    const volume = new SimulatedVolume(this.#next("v"), { groups, lal, hasQueues, mutate, onStep });
    this.volumes.set(volume.name, volume);
    volume.give(to("volume", "create", { plan, ...origin }));
    return volume;
  }

  /**
   * Counts newly acknowledged commits, and adds them to the backtrack targets in `marks`. A commit
   * by a writer that a backtrack has replaced may be undone, and so is not a target.
   */
  #noteCommits(volume: SimulatedVolume, { before, after }: ActorStep): void {
    const { commitQueue, start, log }: WriterContext = before.context;
    const done = commitQueue.slice(0, commitQueue.length - after.context.commitQueue.length);
    const { keepFrom } = volume.context<VolumeContext>("volume");
    this.commits += done.length;
    if (keepFrom === undefined || volume.isRewoundSince(start.epoch)) return;
    for (const { scn } of done) {
      const end = log.find(({ lsn, cpl }) => cpl && lsn >= scn)?.lsn ?? scn;
      if (end > (volume.marks.at(-1) ?? keepFrom)) volume.marks.push(end);
    }
  }

  // Client operations.

  /** Submits a transaction to a writer: one mini-transaction with a record for each page. */
  commit(volume: SimulatedVolume, writer: string, pages: readonly PageId[]): boolean {
    const mtr = pages.map((page) => ({ pg: groupOfPage(page), page }));
    const commits = `T${this.records + pages.length}`;
    return this.write(volume, writer, [...mtr.slice(0, -1), { ...mtr.at(-1)!, commits }]).length >
      0;
  }

  /**
   * A writer allocates and sends a mini-transaction. Returns the records, or none if the writer
   * must wait.
   */
  write(volume: SimulatedVolume, writer: string, mtr: readonly WorkloadRecord[]): RedoRecord[] {
    volume.give(to(writer, "submit", { mtr }));
    return this.#allocate(volume, writer, "allocate");
  }

  /** A writer undoes one change of a transaction that recovery found unfinished. */
  undo(volume: SimulatedVolume, writer: string): RedoRecord[] {
    return this.#allocate(volume, writer, "undo");
  }

  #allocate(volume: SimulatedVolume, writer: string, type: "allocate" | "undo"): RedoRecord[] {
    const before = volume.writer(writer)?.log;
    if (before === undefined || !volume.give(to(writer, type))) return [];
    const records = volume.writer(writer)!.log.slice(before.length);
    this.records += records.length;
    sendRecords(volume, writer, before.at(-1)?.lsn ?? NO_LSN);
    return records;
  }

  /** A writer asks a segment for a page, or a replica answers from its cache or asks a segment. */
  read(volume: SimulatedVolume, instance: string, page: PageId, segment: SegmentId): boolean {
    const pg = groupOfPage(page);
    if (!volume.isFull(segment)) return false;
    if (volume.writer(instance)) {
      return volume.give(to(instance, "tellRead", { page, pg }, { serve: segment }));
    }
    if (!volume.is(instance, "attached")) return false;
    if (page in volume.context<ReplicaContext>(instance).pages) {
      // A read view lasts for two reads, so that the second may find a page that has changed since.
      const [open] = Object.keys(volume.context<ReplicaContext>(instance).views);
      const view = open ?? this.#next("q");
      const events = open === undefined ? ["openView", "read"] : ["read", "closeView"];
      return events.every((type) => volume.give(to(instance, type, { view, page })));
    }
    volume.give(to(instance, "fetch", { page, pg }));
    return page in volume.context<ReplicaContext>(instance).fetching &&
      volume.give(to(instance, "tellRequest", { page }, { serve: segment, answer: instance }));
  }

  // Operator actions.

  /** A new instance recovers the volume. Older instances keep running until they are killed. */
  failOver(volume: SimulatedVolume): boolean {
    return this.#startInstance(volume, "raiseEpoch", {});
  }

  /**
   * Closes the replicas, and recovers the volume as of `target`, which must be in `volume.marks`.
   */
  backtrack(volume: SimulatedVolume, target: Lsn): boolean {
    const { marks, formerMarks } = volume;
    const hasBranched = !formerMarks.includes(marks.at(-1)!);
    return marks.includes(target) &&
      this.#rewind(volume, target, hasBranched ? marks : formerMarks);
  }

  /**
   * Like {@link backtrack}, but to one of `volume.undoneMarks`. The commits since the volume left
   * that branch are undone, and cannot be reached again.
   */
  forward(volume: SimulatedVolume, target: Lsn): boolean {
    return volume.undoneMarks.includes(target) && this.#rewind(volume, target, volume.formerMarks);
  }

  #rewind(volume: SimulatedVolume, target: Lsn, branch: Lsn[]): boolean {
    if (!volume.actors.local("volume")!.can({ type: "backtrack", target })) return false;
    volume.formerMarks = branch;
    volume.marks = branch.filter((mark) => mark <= target);
    for (const replica of volume.replicas) this.#stop("close", volume, replica);
    return this.#startInstance(volume, "backtrack", { target });
  }

  #startInstance(volume: SimulatedVolume, type: string, data: object): boolean {
    const epoch = volume.context<VolumeContext>("volume").epoch + 1;
    volume.addInstance(epoch);
    volume.call(to("volume", type, data, { start: `recovery${epoch}` }));
    for (const pg of volume.groups) {
      volume.call(to(pg, "tellMembers", {}, { learn: `recovery${epoch}` }));
    }
    pursueRecovery(volume, `recovery${epoch}`);
    return true;
  }

  /** Shrinks the backtrack window to the `kept` most recent targets in `volume.marks`. */
  narrowWindow(volume: SimulatedVolume, writer: string, kept: number): boolean {
    if (volume.marks.length <= kept) return false;
    const routes = { narrowWindow: "volume", keep: writer };
    const vdl = volume.marks.at(-kept);
    if (!volume.give(to(writer, "tellWindow", { vdl }, routes))) return false;
    volume.marks = volume.marks.slice(-kept);
    // A branch that forks below the window is out of reach.
    const start = volume.formerMarks.indexOf(vdl!);
    volume.formerMarks = start < 0 ? [] : volume.formerMarks.slice(start);
    return true;
  }

  /** A replica opens the volume, and follows a writer. */
  addReplica(volume: SimulatedVolume, writer: string): boolean {
    const context = volume.writer(writer);
    if (context === undefined || volume.isRewoundSince(context.start.epoch)) return false;
    const name = this.#next("r");
    volume.addReplica(name);
    return volume.call(to(name, "open", {}, { join: writer, attach: name }));
  }

  /**
   * Starts a clone at a writer's VDL, or at an earlier entry of `marks`. The clone uses the nodes
   * of the members that the writer knows.
   */
  clone(source: SimulatedVolume, writer: string, mark?: Lsn): boolean {
    const context = source.writer(writer);
    if (context === undefined || context.vdl < (mark ?? NO_LSN)) return false;
    const vdl = mark ?? context.vdl;
    const [fork] = source.actors.give(to(writer, "tellFork", { vdl }, { fork: "" }))!;
    const request: Event = fork!.event;
    const groups = Object.fromEntries(source.groups.map((pg) => {
      return [
        pg,
        oldGroup(
          { groups: source.options.groups, placement: source.placement },
          context.members,
          pg,
        ),
      ];
    }));
    const window = this.#options.hasWindow && { keepFrom: vdl };
    const volume = this.#addVolume(groups, { epoch: request["epoch"], ...window });
    const waiting = new Set(volume.groups.flatMap((pg) => volume.membersOf(pg)));
    volume.origin = { source, request, waiting };
    this.#observer.onEvent({ type: "create", volume });
    return true;
  }

  /** The request for a clone reaches a node. A segment that cannot be cloned counts as lost. */
  fork(volume: SimulatedVolume, segment: SegmentId): boolean {
    const { source, request, waiting } = volume.origin ?? {};
    if (!waiting?.has(segment) || source!.is(segment, "crashed")) return false;
    waiting.delete(segment);
    const [inherit] =
      source!.actors.give({ to: segment, event: request!, routes: { inherit: segment } }) ?? [];
    if (inherit === undefined) return true;
    volume.addSegment(segment, source!.segments.get(segment)!);
    return volume.give(inherit);
  }

  /** Deletes a volume, unless it is the only volume or is being cloned. Clones keep shared data. */
  delete(volume: SimulatedVolume): boolean {
    const isBeingCloned = this.volumes.values()
      .some(({ origin }) => origin?.source === volume && origin.waiting.size > 0);
    if (this.volumes.size === 1 || isBeingCloned) return false;
    for (const segment of volume.segments.keys()) volume.actors.remove(segment);
    this.volumes.delete(volume.name);
    this.#observer.onEvent({ type: "delete", volume });
    return true;
  }

  /** Creates an empty segment of a kind on an unused node of an AZ, and returns its name. */
  addNewcomer(volume: SimulatedVolume, pg: PgId, place: Omit<Member, "segment">): SegmentId {
    const newcomer = this.#next(place.az!.toLowerCase(), FIRST_SPARE);
    if (volume.placement[newcomer]!.kind !== place.kind) return this.addNewcomer(volume, pg, place);
    volume.addSegment(newcomer, pg);
    if (this.#isDown(newcomer)) volume.give(to(newcomer, "crash"));
    return newcomer;
  }

  /** True if every AZ has enough unused nodes for the repairs that may be needed. */
  get hasSpares(): boolean {
    return ["a", "b", "c"].every((az) => (this.#counts.get(az) ?? 0) < NODES_PER_AZ - 20);
  }

  /** Discards a segment that is no longer a member. */
  discard(volume: SimulatedVolume, segment: SegmentId): boolean {
    const pg = volume.segments.get(segment);
    if (pg === undefined || !volume.call(to(pg, "discard", { segment }, { discard: segment }))) {
      return false;
    }
    volume.segments.delete(segment);
    volume.actors.remove(segment);
    return true;
  }

  // Fault injection.

  /** Kills an instance or a replica, and drops its in-flight messages. */
  kill(volume: SimulatedVolume, instance: string): boolean {
    return this.#stop("kill", volume, instance);
  }

  #stop(type: "kill" | "close", volume: SimulatedVolume, instance: string): boolean {
    if (!/^[wr]\d/.test(instance) || volume.actors.local(instance) === undefined) return false;
    if (volume.replicas.includes(instance)) {
      const { epoch } = volume.context<ReplicaContext>(instance);
      volume.give(to(`w${epoch}`, "miss", { replica: instance }));
    }
    for (const actor of [instance, instance.replace("w", "recovery")]) volume.actors.remove(actor);
    volume.instances = volume.instances.filter((epoch) => `w${epoch}` !== instance);
    volume.replicas = volume.replicas.filter((name) => name !== instance);
    const others = volume.inFlight.filter(({ from }) => instanceOf(from) !== instance);
    volume.inFlight.splice(0, Infinity, ...others);
    this.#observer.onEvent({ type, volume, instance });
    return true;
  }

  #isDown(node: SegmentId): boolean {
    return this.down.has(node) || this.down.has(placement[node]!.az!);
  }

  /** A node or an AZ goes down, or comes back. */
  setDown(name: SegmentId | AzId, isDown: boolean): boolean {
    if (this.down.has(name) === isDown || this.destroyed.has(name)) return false;
    this.down[isDown ? "add" : "delete"](name);
    this.#observer.onEvent(
      name in placement
        ? { type: isDown ? "crash" : "restart", node: name }
        : { type: isDown ? "loseAz" : "regainAz", az: name },
    );
    for (const volume of this.volumes.values()) {
      for (const node of volume.segments.keys()) {
        const isConcerned = node === name || placement[node]!.az === name;
        if (isConcerned) volume.give(to(node, this.#isDown(node) ? "crash" : "restart"));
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
      for (const volume of this.volumes.values()) volume.give(to(node, "destroy"));
      this.#observer.onEvent({ type: "destroy", node });
    }
    return fresh.length > 0;
  }

  /** Can a message arrive now? */
  isOpen({ from, to }: Envelope): boolean {
    if (this.cuts.size === 0) return true;
    const one = instanceOf(from);
    const other = instanceOf(to);
    return ![one, other, `${one}>${other}`].some((name) => this.cuts.has(name));
  }
}

/**
 * Maps the six nodes that `drive` sees to the simulated cluster, which has one node per segment. A
 * replacement segment belongs to the same `drive` node as the segment that it replaces. The segments
 * of a removed node are replaced on a stand-in without faults, until the node is added again.
 *
 * @module
 */
import type { PgId, SegmentId } from "../../../../model/basics.ts";
import {
  type ClusterStep,
  type Envelope,
  inspect,
  instanceOf,
  type SimulatedCluster,
  type SimulatedVolume,
  takeStep,
} from "../../../../model/simulation/mod.ts";
import type { Requests } from "../../api/adapter.ts";

type Fault = "crash" | "wipe" | "pause" | "isolate" | "partition";

/** The maximum number of healthy members that the cluster replaces spontaneously in a run. */
const MAX_REPLACEMENTS = 6;

const standInOf = (node: string) => `stand-in of ${node}`;

/** Does a step fire the timer after which a control plane replaces the segments that it suspects? */
export const isSuspicion = (step: ClusterStep): boolean =>
  step.do === "fire" && step.timer === "timeout" && step.actor.endsWith("-control");

/** Is a volume still being cloned, or is a change of its members on its way or under way? */
function isChanging(volume: SimulatedVolume): boolean {
  const state = inspect(volume);
  return state.local("clone") !== undefined && !state.is("clone", "sharing") ||
    volume.inFlight.some(({ event }) => event.type === "propose") ||
    volume.groups.some((pg) => !state.is(pg, "stable"));
}

/** Applies faults to nodes and to the instances of the first volume. */
export class ModelNodes {
  readonly #cluster: SimulatedCluster;
  readonly #names: readonly string[];
  /** The node of each segment. */
  readonly #nodes = new Map<SegmentId, string>();
  readonly #faults = new Map<string, Fault>();
  readonly #partitions = new Map<string, Requests["partition"]>();
  readonly #held = new Map<SimulatedVolume, Envelope[]>();
  readonly #removed = new Set<string>();
  #replacements = 0;

  constructor(cluster: SimulatedCluster, first: SimulatedVolume) {
    this.#cluster = cluster;
    this.#names = inspect(first).membersOf(first.groups[0]!);
    for (const pg of first.groups) {
      inspect(first).membersOf(pg).forEach((segment, i) =>
        this.#nodes.set(segment, this.#names[i]!)
      );
    }
  }

  /** Is `node` one of the six storage nodes, as opposed to an instance? */
  isStorage(node: string): boolean {
    return this.#nodes.has(node);
  }

  faultOf(node: string): Fault | undefined {
    return this.#faults.get(node);
  }

  /** How many of the six nodes are out of service. */
  get down(): number {
    return this.#faults.keys().filter((node) => this.isStorage(node)).toArray().length;
  }

  /** Has each of the six nodes crashed or been wiped? */
  get areAllDead(): boolean {
    return this.#names.every((node) => ["crash", "wipe"].includes(this.#faults.get(node) ?? ""));
  }

  #segmentsOn(node: string): SegmentId[] {
    return this.#nodes.keys().filter((segment) => this.#nodes.get(segment) === node).toArray();
  }

  /** Applies a fault to a node or an instance, or clears its fault if `fault` is absent. */
  set(node: string, fault?: Fault): void {
    this.#partitions.delete(node);
    if (fault === undefined) this.#faults.delete(node);
    else this.#faults.set(node, fault);
    for (const one of this.isStorage(node) ? this.#segmentsOn(node) : [node]) {
      this.#apply(one, fault);
    }
  }

  #apply(actor: string, fault: Fault | undefined): void {
    const cluster = this.#cluster;
    cluster.cuts[fault === "pause" || fault === "isolate" ? "add" : "delete"](actor);
    if (fault === "wipe") cluster.destroy([actor]);
    else if (this.#nodes.has(actor)) cluster.setDown(actor, fault === "crash");
  }

  /** The node of a segment, or the instance of another actor. */
  #hostOf(actor: string): string {
    const host = instanceOf(actor);
    return this.#nodes.get(host) ?? host;
  }

  #faultOfActor(actor: string): Fault | undefined {
    return this.#faults.get(this.#hostOf(actor));
  }

  /**
   * Separates a node or an instance from its peers. A request names only storage nodes as peers, so
   * the other instances and the control plane count as peers too, or they would bridge the sides.
   */
  partition(request: Requests["partition"]): void {
    this.set(request.node, "partition");
    this.#partitions.set(request.node, request);
  }

  /** Does the partition of `host` drop its messages from (`in`) or to (`out`) another host? */
  #blocks(host: string, way: "in" | "out", other: string): boolean {
    const partition = this.#partitions.get(host);
    if (partition === undefined || other === host) return false;
    const isPeer = partition.peers.includes(other) || !this.isStorage(other);
    return isPeer && [way, "both"].includes(partition.direction);
  }

  /** Drops the messages that would cross a partition. Call it before each delivery. */
  dropAcrossPartitions({ inFlight }: SimulatedVolume): void {
    if (this.#partitions.size === 0) return;
    const flying = inFlight.filter(({ from, to }) => {
      const sender = this.#hostOf(from);
      const receiver = this.#hostOf(to);
      return !this.#blocks(sender, "out", receiver) && !this.#blocks(receiver, "in", sender);
    });
    inFlight.splice(0, Infinity, ...flying);
  }

  /** The segments of each node that is in service. */
  get inService(): SegmentId[][] {
    return this.#names.filter((node) => !this.#faults.has(node)).map((one) =>
      this.#segmentsOn(one)
    );
  }

  /** Holds the messages from and to paused nodes, and drops the messages of isolated nodes. */
  holdMessages(volume: SimulatedVolume): void {
    const held = this.#held.get(volume) ?? [];
    if (this.#faults.size === 0 && held.length === 0) return;
    const fateOf = ({ from, to }: Envelope) => {
      const faults = [this.#faultOfActor(from), this.#faultOfActor(to)];
      return faults.includes("isolate") ? "lost" : faults.includes("pause") ? "held" : "flying";
    };
    const fates = Object.groupBy([...held, ...volume.inFlight], fateOf);
    this.#held.set(volume, [...new Map(fates.held?.map((one) => [one.name, one])).values()]);
    volume.inFlight.splice(0, Infinity, ...fates.flying ?? []);
  }

  /**
   * May the scheduler take this step? It must not end a fault that `drive` requested or repair a
   * node that is off. Replacing several members at once needs all the new members, so it is allowed
   * only if a member is lost. Each call that allows a healthy member's replacement counts towards
   * the limit.
   */
  allows(step: ClusterStep): boolean {
    if (step.do === "fire") return this.down === 0 || !isSuspicion(step);
    if (step.do === "heal") return this.#faultOfActor(step.link) === undefined;
    if (step.do !== "replace") return step.do !== "restart";
    const { volume, group, nodes: suspects } = step;
    const isNeeded = this.#lostMembers(this.#cluster.volumes.get(volume)!, group).length > 0;
    if (isNeeded) return suspects.every((one) => this.#faultOfActor(one) !== "wipe");
    if (suspects.length !== 1) return false;
    this.#replacements++;
    return this.#replacements <= MAX_REPLACEMENTS;
  }

  #lostMembers(volume: SimulatedVolume, pg: PgId): SegmentId[] {
    return inspect(volume).membersOf(pg).filter((one) => this.#cluster.destroyed.has(one));
  }

  /** Puts the new segments of a volume on the nodes of the segments that they replace. */
  placeNewcomers({ suspects }: SimulatedVolume): void {
    for (const [newcomer, suspect] of suspects) {
      if (this.#nodes.has(newcomer)) continue;
      const home = this.#nodes.get(suspect)!;
      const node = this.#removed.has(home) ? standInOf(home) : home;
      this.#nodes.set(newcomer, node);
      this.#apply(newcomer, this.#faults.get(node));
    }
  }

  /**
   * Begins to replace the members on a node by segments on its stand-in, in each group that has no
   * other change to make. Returns whether the node holds no member any more.
   */
  evacuate(node: string): boolean {
    this.#removed.add(node);
    let isEmpty = true;
    for (const volume of this.#cluster.volumes.values()) {
      for (const pg of volume.groups) {
        const own = inspect(volume).membersOf(pg).filter((one) => this.#nodes.get(one) === node);
        if (own.length === 0) continue;
        isEmpty = false;
        if (isChanging(volume) || this.#lostMembers(volume, pg).length > 0) continue;
        takeStep(this.#cluster, { do: "replace", volume: volume.name, group: pg, nodes: own });
        this.placeNewcomers(volume);
      }
    }
    return isEmpty && !this.isChanging;
  }

  /** Gives a removed node the segments of its stand-in. */
  takeBack(node: string): void {
    this.#removed.delete(node);
    for (const segment of this.#segmentsOn(standInOf(node))) this.#nodes.set(segment, node);
  }

  /** Has every volume replaced the segments that it has lost on a node? */
  isRepaired(node: string): boolean {
    return this.#cluster.volumes.values().every((volume) =>
      volume.groups.every((pg) =>
        !this.#lostMembers(volume, pg).some((one) => this.#nodes.get(one) === node)
      )
    );
  }

  /**
   * Is a clone or a membership change in progress? `drive` cannot see either, and so cannot tell
   * whether one more lost disk leaves a read quorum.
   */
  get isChanging(): boolean {
    return this.#cluster.volumes.values().some(isChanging);
  }
}

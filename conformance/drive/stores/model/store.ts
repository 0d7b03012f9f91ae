/**
 * One run of the cluster in virtual time, as a store: its clients, its operator and its faults.
 *
 * @module
 */
import { Random } from "../../../../model/checker/mod.ts";
import { CONTROL, FIRST_NODES } from "../../../cluster/directory.ts";
import { Refusal } from "../../../cluster/net/network.ts";
import {
  OUTSIDE,
  VIRTUAL_CONTROL,
  type VirtualCluster,
} from "../../../cluster/simulation/cluster.ts";
import type { Way } from "../../../cluster/simulation/network.ts";
import { around, oneOf } from "../../../cluster/simulation/parameters.ts";
import { HELLO_DEFAULTS, type Reply, type Requests } from "../../api/adapter.ts";
import { Rejected, Unsupported } from "../../api/define_store.ts";
import { CLUSTER_INSTANCES, ControlClient, LONG_WINDOW, standInOf } from "../cluster/operator.ts";
import { Adversary, type Arena } from "./adversary.ts";
import { listsOn, transactOn } from "./transactions.ts";

const INSTANCES = CLUSTER_INSTANCES.map(({ name }) => name);

/** As on the testbed, a transaction has two timeouts. Unit of these times: milliseconds. */
const TRANSACTION_MS = 2000 * HELLO_DEFAULTS.timeoutSeconds;
const SLOW_SYNC_MS = 3000 * HELLO_DEFAULTS.timeoutSeconds;
const ACTION_MS = 1000 * HELLO_DEFAULTS.recoverySeconds;

/** Transactions begin at any moment of this time, so that a fault meets them in every phase. */
const SPREAD_MS = 20;

/**
 * How long the adversary may be at work after the start, a fault or an action. It then pauses, so that
 * the store makes progress, and a run takes little virtual time.
 */
const STORMS_MS = [400, 800, 1600];

/** How long a fault may wait for the acknowledgement of a commit, at which it does most harm. */
const AMBUSHES_MS = [0, 100, 100];

/** About how long an instance stays down that the adversary has killed. */
const BOUNCE_MS = 200;

/** The time in which a process starts, and the control plane hears of it. */
const JOIN_MS = 100;

function replyTo(error: Error): Reply {
  const isFailed = error instanceof Rejected || error instanceof Refusal;
  const outcome = error instanceof Unsupported ? "unsupported" : isFailed ? "failed" : "unknown";
  return { outcome, error: error.message };
}

/** A run. The work of each request is done inside the simulation, and its reply comes with a tick. */
export class VirtualStore implements Arena {
  readonly cluster: VirtualCluster;
  readonly operator: ControlClient;
  readonly #random: Random;
  /** The processes with a fault that `drive` has requested. */
  readonly #faulty = new Set<string>();
  /** The storage nodes that have lost their disks, and are not repaired. */
  readonly #emptied = new Set<string>();
  /** The processes that `drive` does not know. */
  readonly #spares = new Set([CONTROL]);
  readonly #stormMs: number;
  #calmFrom = 0;
  readonly #ambushMs: number;
  /** The faults that wait for the next acknowledgement. */
  #ambush: (() => void)[] = [];
  #openWrites = 0;
  /** The instance that was last seen as the writer of the first volume. */
  #lastWriter: string | undefined;
  #turn = 0;
  /** The time of day at which the time of `drive` has begun. Unit: milliseconds. */
  #start = 0;
  #hidden: [name: string, contents: Uint8Array] | undefined;
  #replies: (() => void)[] = [];

  constructor(cluster: VirtualCluster, random: Random) {
    this.cluster = cluster;
    this.#random = random;
    this.#stormMs = oneOf(random, STORMS_MS);
    this.#ambushMs = oneOf(random, AMBUSHES_MS);
    const control = () => Promise.resolve(VIRTUAL_CONTROL);
    const restoresNext = () => oneOf(random, [false, false, true]);
    const { outside: clock, peers: network } = cluster;
    this.operator = new ControlClient({ clock, network, control, restoresNext });
  }

  /** Starts the processes, creates the table, and then lets the adversary in. */
  async start(): Promise<void> {
    const { cluster, operator } = this;
    for (const name of [CONTROL, ...FIRST_NODES, ...INSTANCES]) cluster.start(name);
    await cluster.run(async () => {
      await cluster.outside.sleep(JOIN_MS);
      const [first] = await operator.until("the volume has no writer", ([one]) => one?.writer);
      const call = { volume: first!.name, patience: TRANSACTION_MS };
      await cluster.sql(first!.writer!.instance, { ...call, work: (one) => listsOn(one).create() });
    });
    const adversary = new Adversary(this, new Random(this.#random.next()));
    cluster.network.tamper = (way, bytes) => adversary.tamper(way, bytes);
    this.#start = cluster.outside.wallTime();
    this.#beginStorm();
  }

  async tick(ms: number): Promise<void> {
    await this.cluster.time.advance(ms);
    for (const reply of this.#replies.splice(0)) reply();
  }

  /** Does the work of a request in the simulation. An exception of the work gives the outcome. */
  #request(work: () => Promise<Partial<Reply> | void>): Promise<Reply> {
    const reply = this.cluster.outside.sleep(0).then(work)
      .then((fields): Reply => ({ ...fields, outcome: "ok" }), replyTo);
    return new Promise((resolve) => reply.then((one) => this.#replies.push(() => resolve(one))));
  }

  /** Carries out an action of the operator, which has the store's time to recover. */
  act(action: () => Promise<unknown>): Promise<Reply> {
    const { outside } = this.cluster;
    return this.#request(async () => {
      const { promise: timeout, reject } = Promise.withResolvers<never>();
      const cancel = outside.after(ACTION_MS, () => reject(new Error("no answer in time")));
      await Promise.race([action(), timeout]).finally(cancel);
      this.#beginStorm();
      await this.#lookUp();
    });
  }

  /** The window that the seed has drawn would let go of the marks, which `drive` needs to the end. */
  async mark(request: Requests["mark"]): Promise<void> {
    this.cluster.settings.window = LONG_WINDOW;
    await this.operator.ask("mark", request);
  }

  restoreToTime(request: Requests["restore"]): Promise<void> {
    return this.operator.restore({ ...request, time: this.#start + request.time });
  }

  hideObject({ number }: Requests["hide-object"]): Reply {
    const { objects } = this.cluster.bucket;
    if (number === undefined) {
      objects.set(...this.#hidden!);
      return { outcome: "ok" };
    }
    this.#hidden = [...objects].reverse()[number % objects.size]!;
    objects.delete(this.#hidden[0]);
    return { outcome: "ok", object: this.#hidden[0] };
  }

  // Clients.

  /** Asks the control plane for the writers. Without an answer, the last answer stands. */
  async #lookUp(): Promise<void> {
    await this.operator.volumes().catch(() => {});
  }

  #writerOf(volume: string): string | undefined {
    return this.operator.known.find(({ name }) => name === volume)?.writer?.instance;
  }

  writer({ volume }: Requests["writer"]): Promise<Reply> {
    return this.#request(async () => {
      await this.#lookUp();
      this.#lastWriter = this.#writerOf(volume) ?? this.#lastWriter;
      if (this.#lastWriter === undefined) throw new Rejected("no writer");
      return { node: this.#lastWriter };
    });
  }

  transact(request: Requests["transact"]): Promise<Reply> {
    return this.#request(async () => {
      const { volume, node, replica } = request;
      await this.cluster.outside.sleep(SPREAD_MS * this.#random.fraction());
      if (node !== undefined) return await this.#transactOn(node, request);
      if (replica) return await this.#transactOn(this.#nextReplica(volume), request);
      return await this.#transactOnWriter(request);
    });
  }

  #nextReplica(volume: string): string {
    const others = INSTANCES.filter((one) => one !== this.#writerOf(volume));
    this.#turn++;
    return others[this.#turn % others.length]!;
  }

  async #transactOnWriter(request: Requests["transact"]): Promise<Partial<Reply>> {
    const { volume, operations } = request;
    const writes = Number(operations.some(([kind]) => kind !== "read"));
    this.#openWrites += writes;
    try {
      const writer = this.#writerOf(volume);
      if (writer === undefined) throw new Rejected(`${volume} has no writer`);
      const reply = await this.#transactOn(writer, request);
      if (writes > 0) this.#strike();
      return reply;
    } catch (error) {
      this.#lookUp();
      throw error;
    } finally {
      this.#openWrites -= writes;
    }
  }

  async #transactOn(node: string, request: Requests["transact"]): Promise<Partial<Reply>> {
    const { volume, operations, replica = false } = request;
    const reads = await this.cluster.sql(node, {
      volume,
      patience: TRANSACTION_MS,
      work: (session) => transactOn(session, operations, replica),
    });
    return { reads, node };
  }

  // The adversary's view.

  #beginStorm(): void {
    this.#calmFrom = this.cluster.time.now + this.#stormMs;
  }

  isCalm(): boolean {
    return this.cluster.time.now >= this.#calmFrom;
  }

  inService(): string[] {
    return FIRST_NODES.filter((node) => !this.#faulty.has(node));
  }

  isCut(way: Way): boolean {
    return this.cluster.network.isCut(way);
  }

  bounce(instance: string): void {
    const { cluster } = this;
    const unlessFaulty = (work: () => void) => () => this.#faulty.has(instance) || work();
    cluster.outside.after(0, unlessFaulty(() => cluster.kill(instance)));
    cluster.outside.after(
      around(this.#random, BOUNCE_MS),
      unlessFaulty(() => cluster.start(instance)),
    );
  }

  // Faults.

  /** Begins a fault. The faults of one step of `drive` begin at the same moment. */
  harm(node: string, fault: (cluster: VirtualCluster) => void): Promise<Reply> {
    const { promise, resolve } = Promise.withResolvers<Reply>();
    const wait = this.#openWrites > 0 ? this.#ambushMs : 0;
    const cancel = this.cluster.time.at(this.cluster.time.now + wait, () => this.#strike());
    this.#ambush.push(() => {
      cancel();
      this.#faulty.add(node);
      fault(this.cluster);
      this.#replies.push(() => resolve({ outcome: "ok" }));
    });
    this.#beginStorm();
    return promise;
  }

  #strike(): void {
    for (const begin of this.#ambush.splice(0)) begin();
  }

  /** Begins a fault after which a storage node must be repaired. */
  empty(node: string, fault: (cluster: VirtualCluster) => void): Promise<Reply> {
    if (!INSTANCES.includes(node)) this.#emptied.add(node);
    return this.harm(node, fault);
  }

  /** As on the testbed, the spare nodes lose power when all storage nodes have. */
  cutPower(node: string): Promise<Reply> {
    return this.harm(node, (cluster) => {
      cluster.cutPower(node);
      if (!FIRST_NODES.every((one) => cluster.network.poweredOff.has(one))) return;
      for (const spare of this.#spares) cluster.cutPower(spare);
    });
  }

  slowDown(node: string): Promise<Reply> {
    return this.harm(node, ({ slowSyncs }) => slowSyncs.set(node, SLOW_SYNC_MS));
  }

  isolate(node: string): Promise<Reply> {
    return this.#cut(node, "both", (other) => other !== OUTSIDE);
  }

  /**
   * A request names no spare node. The control plane is mostly with the peers if an instance is, and else
   * bridges the sides.
   */
  partition({ node, peers, direction }: Requests["partition"]): Promise<Reply> {
    const hasControl = oneOf(this.#random, [false, true, true, true]) &&
      peers.some((peer) => INSTANCES.includes(peer));
    const cutOff = hasControl ? [...peers, CONTROL] : peers;
    return this.#cut(node, direction, (other) => cutOff.includes(other));
  }

  #cut(
    node: string,
    direction: Requests["partition"]["direction"],
    isPeer: (other: string) => boolean,
  ): Promise<Reply> {
    const cuts = ({ from, to }: Way) =>
      direction !== "in" && from === node && isPeer(to) ||
      direction !== "out" && to === node && isPeer(from);
    return this.harm(node, ({ network }) => network.partitions.set(node, cuts));
  }

  /** Ends the faults of a node. One that has lost its disk is `ok` once it is repaired. */
  async restore(node: string): Promise<Reply> {
    const { cluster } = this;
    if (this.#faulty.delete(node)) this.#beginStorm();
    cluster.network.partitions.delete(node);
    cluster.slowSyncs.delete(node);
    for (const name of [node, ...this.#spares]) cluster.start(name);
    if (!this.#emptied.has(node)) return { outcome: "ok" };
    const reply = await this.#changeMembers(() => this.operator.admit(node));
    if (reply.outcome !== "ok") return { ...reply, outcome: "failed" };
    if (this.#faulty.has(node)) {
      return { outcome: "failed", error: `${node} has had another fault` };
    }
    this.#emptied.delete(node);
    return reply;
  }

  removeMember(node: string): Promise<Reply> {
    this.#spares.add(standInOf(node));
    this.cluster.start(standInOf(node));
    return this.#changeMembers(() => this.operator.evacuate(node));
  }

  #changeMembers(change: () => Promise<void>): Promise<Reply> {
    return this.act(() => this.cluster.outside.sleep(JOIN_MS).then(change));
  }
}

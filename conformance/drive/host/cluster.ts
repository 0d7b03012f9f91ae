/**
 * The nodes of one run on the testbed, and the faults that begin and end on them.
 *
 * @module
 */
import {
  AdapterError,
  HELLO_DEFAULTS,
  type NodeReport,
  type Requests,
  type Variant,
} from "../api/adapter.ts";
import { watched } from "../api/variants_read.ts";
import { crash, type Fault, FAULTS, requestOf } from "../faults/of_nodes.ts";
import { type FaultTarget, injectorOf, relayOf } from "../testbed/injectors.ts";
import { DISK_GIB, type DiskKind } from "../testbed/disk.ts";
import type { Interceptor } from "../testbed/interceptor/interceptor.ts";
import type { Relay } from "../testbed/relay/relay.ts";
import { WallClock } from "../testbed/clock/wall_clock.ts";
import { TEMPLATE } from "../testbed/machine.ts";
import { presentSlot } from "./batch.ts";
import { TestbedNode } from "./node.ts";
import { AdminCalls } from "./admin_calls.ts";
import { frontendsAmong, MAIN_ROLE, nodesOf, type Placement, rolesOf } from "./roles.ts";
import { SerialQueue } from "../protocol/serial_queue.ts";
import {
  type Cluster,
  type Eventually,
  IS_EMBEDDED,
  type Node,
  Rejected,
  type ServerStore,
} from "../api/define_store.ts";
import { missingFeatures, type Testbed } from "../testbed/testbed.ts";

/** The form of the names that `drive` gives to volumes. */
const VOLUME_NAME = /^v\d+$/;

/** The saved copy of a disk as the store's `setUp` has left it. */
const SET_UP = "set-up";

/** No copy has this name, so a disk that is loaded from it is empty. */
const EMPTY = "empty";

/** How a run begins. */
export type Beginning =
  & Pick<Requests["reset"], "logs" | "faults" | "slot" | "record" | "variant">
  & {
    /** Present if the node's data is to come from this folder, and not from a template. */
    readonly image?: string;
  };

/** The faults that a `reset` announces. */
function faultsOf(requests: readonly string[]): Fault[] {
  return FAULTS.filter((fault) => requests.includes(requestOf(fault)));
}

/**
 * The kind of disk for a run. A real file system has direct I/O, and syncs that take time, so that
 * calls overlap. Short runs use a plain folder, because a file system would cost more than the run.
 */
function diskKindFor(testbed: Testbed, faults: readonly Fault[], isShort: boolean): DiskKind {
  const missing = missingFeatures(testbed.options);
  if (isShort || missing.loop) return "folder";
  return faults.some(({ needs }) => needs === "strict") && !missing.strict ? "strict" : "loop";
}

/** A cluster that lasts from one `reset` to the next. */
export class TestbedCluster implements Cluster {
  readonly nodes: TestbedNode[] = [];
  state: unknown;
  /** True if the calls of every node are intercepted for the whole run. */
  isIntercepted = false;
  readonly operator: AdminCalls;
  readonly #store: ServerStore;
  readonly #testbed: Testbed;
  readonly #logs: string;
  readonly #recoveryMs: number;
  readonly #spares = new Map<string, Promise<TestbedNode>>();
  readonly #faults: readonly Fault[];
  readonly #turns = new SerialQueue();
  /** The variant of each run of a batch. */
  readonly #variants = new Map<number, Variant | undefined>();
  #isRetired = false;
  /** False for a run that begins on an image, because the run that made the image gave the evidence. */
  #needsEvidence = true;

  private constructor(
    store: ServerStore,
    testbed: Testbed,
    logs: string,
    faults: readonly Fault[] = [],
  ) {
    this.#faults = faults;
    this.#store = store;
    this.#testbed = testbed;
    this.#logs = logs;
    this.#recoveryMs = 1000 * (store.recoverySeconds ?? HELLO_DEFAULTS.recoverySeconds);
    this.operator = new AdminCalls(this.#recoveryMs);
  }

  /** Runs the store's `install` on empty disks and then its `setUp`, and saves the disks after each. */
  static async install(store: ServerStore, testbed: Testbed, logs: string): Promise<void> {
    if (store.install === undefined && store.setUp === undefined) return;
    // An earlier attempt may have failed, and left processes and a template behind.
    await testbed.clear();
    const cluster = new TestbedCluster(store, testbed, logs);
    try {
      await cluster.#addNodes(EMPTY);
      cluster.#useOlderVersion();
      for (const node of cluster.nodes) await store.install?.(node, cluster);
      await cluster.#saveDisks(TEMPLATE);
      if (store.setUp === undefined) return;
      await store.setUp(cluster);
      await cluster.#saveDisks(SET_UP);
    } finally {
      await cluster.retire();
    }
  }

  async #saveDisks(copy: string): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()));
    await Promise.all(this.nodes.map((node) => node.machine.disk.save(copy)));
  }

  /** Makes a cluster on copies of the templates. No server runs yet. */
  static async create(
    store: ServerStore,
    testbed: Testbed,
    { logs, faults, slot, record, image, variant }: Beginning,
  ): Promise<TestbedCluster> {
    await testbed.clear();
    const cluster = new TestbedCluster(store, testbed, logs, faultsOf(faults));
    cluster.setVariant(variant);
    const kind = diskKindFor(testbed, cluster.#faults, (slot ?? record ?? image) !== undefined);
    await cluster.#addNodes(image ? EMPTY : store.setUp ? SET_UP : TEMPLATE, kind);
    if (faults.includes("set-version")) cluster.#useOlderVersion();
    cluster.nodes[0]!.machine.recording = record;
    cluster.#needsEvidence = image === undefined;
    const stepsClocks = cluster.#faults.some(({ needs }) => needs === "clock");
    for (const { machine } of stepsClocks ? cluster.nodes : []) {
      machine.clock = new WallClock(machine.processes);
    }
    return cluster;
  }

  /** Gives the declared nodes the older version. A spare node keeps the newer, which reads every backup. */
  #useOlderVersion(): void {
    for (const node of this.nodes) node.setVersion(this.#store.versions?.[0] ?? "");
  }

  /** Intercepts the calls of every declared node. */
  interceptAll(): void {
    this.isIntercepted = true;
    for (const node of this.nodes) this.interceptorOf(node);
  }

  /**
   * Returns a node's interceptor. A new interceptor applies only to the programs that start after it.
   *
   * @throws {AdapterError} If the node already runs without an interceptor.
   */
  interceptorOf({ machine, isRunning }: TestbedNode): Interceptor {
    if (machine.interceptor === undefined && isRunning) {
      throw new AdapterError("intercept-call on a running node must be announced by `reset`");
    }
    // Linux's asynchronous I/O (AIO) bypasses the interceptor. A single node is denied AIO, so that each
    // of its calls can be failed. A cluster keeps AIO, because some servers, such as Ceph's, require it.
    machine.interceptor ??= this.#testbed.interceptor({ allowsAio: this.nodes.length > 1 });
    return machine.interceptor;
  }

  async #addNodes(copy: string, kind?: DiskKind) {
    const nodes = nodesOf(this.#store).map((one, i) => this.#load(one, i, copy, kind));
    this.nodes.push(...await Promise.all(nodes));
    this.state = this.#store.state?.(this);
  }

  async #load(place: Placement, index: number, copy: string, kind?: DiskKind) {
    const machine = await this.#testbed.machine(index);
    await machine.reset(kind ?? diskKindFor(this.#testbed, [], false), copy);
    const commandOf = (role: string, node: Node) => rolesOf(this.#store)[role]!.start(node, this);
    const node = new TestbedNode(place, machine, this.#logs, commandOf);
    node.setVersion(this.#store.versions?.[1] ?? "");
    return node;
  }

  get variant(): Variant {
    const declared = Object.entries(this.#store.variants ?? {});
    const first = declared.map(([name, [value]]) => [name, value]);
    const variant = this.#variants.get(presentSlot.getStore() ?? 0) ?? Object.fromEntries(first);
    // The process of an embedded store gets a copy of all values, and watches that itself.
    return IS_EMBEDDED in this.#store ? variant : watched(variant);
  }

  /** Sets the variant of the run that the running code serves. */
  setVariant(variant: Variant | undefined): void {
    this.#variants.set(presentSlot.getStore() ?? 0, variant);
  }

  /** True if the run has begun on the store's own set-up, and no node has had a fault. */
  get isUndisturbed(): boolean {
    return this.#needsEvidence && this.nodes.every(({ faults }) => faults.count === 0);
  }

  /** The nodes that take transactions. */
  get frontends(): readonly TestbedNode[] {
    return frontendsAmong(this.nodes);
  }

  /** This is a property, so that a store can destructure it as it does `nodes` and `state`. */
  readonly inTurn = <T>(work: () => Eventually<T>): Promise<T> => this.#turns.take(work);

  spare(name: string): Promise<TestbedNode> {
    if (this.#isRetired) return Promise.reject(new Rejected("the run has ended"));
    const index = this.nodes.length + this.#spares.size;
    const place = { name, az: name, roles: [MAIN_ROLE], holdsData: true, isArbiter: false };
    const node = this.#spares.get(name) ?? this.#load(place, index, TEMPLATE);
    this.#spares.set(name, node);
    return node;
  }

  /** The spare node of this name, if the store has requested it. */
  findSpare(name: string): Promise<TestbedNode> | undefined {
    return this.#spares.get(name);
  }

  /** The declared nodes, and the spare nodes so far. */
  async allNodes(): Promise<TestbedNode[]> {
    return [...this.nodes, ...await Promise.all(this.#spares.values())];
  }

  /** The nodes that may hold the first volume's archive. A restored volume's node may have a copy of it. */
  async archiveNodes(): Promise<TestbedNode[]> {
    const spares = [...this.#spares].filter(([name]) => !VOLUME_NAME.test(name));
    return [...this.nodes, ...await Promise.all(spares.map(([, node]) => node))];
  }

  /** The declared node of this name. */
  named(name: string): TestbedNode {
    const node = this.nodes.find((one) => one.name === name);
    if (node !== undefined) return node;
    const names = this.nodes.map((one) => one.name).join(", ");
    throw new AdapterError(`the store named the node ${name}, but its nodes are ${names}`);
  }

  /**
   * Throws an {@link AdapterError} if the store has filled a disk. No step has asked for that fault,
   * so a stall that follows says nothing about the store.
   */
  assertDisksSuffice(): void {
    this.#testbed.assertMemorySuffices();
    const full = this.nodes.find(({ machine }) => machine.disk.isOutgrown);
    if (full === undefined) return;
    throw new AdapterError(
      `the store has filled the testbed's disk of ${DISK_GIB} GiB on ${full.name}; ` +
        "use a shorter --soak or a smaller --value-size",
    );
  }

  /** Ends the run. */
  async retire(): Promise<void> {
    this.#isRetired = true;
    for (const node of await this.allNodes()) node.retire();
  }

  // Faults.

  /** Prepares the nodes for the faults of the run, once the store is ready. */
  async prepareFaults(): Promise<void> {
    for (const fault of this.#faults) {
      const { prepare } = injectorOf(fault);
      await Promise.all(this.nodes.map((node) => prepare?.(this.#asVictim(node))));
    }
  }

  /** Begins a fault on a declared node. */
  async inject(fault: Fault, request: { readonly node: string }): Promise<void> {
    const strike = (node: TestbedNode) => node.faults.inject(fault, this.#asVictim(node), request);
    const target = this.named(request.node);
    if (fault.needs !== undefined && !target.machine.has(fault.needs)) {
      const missing = missingFeatures(this.#testbed.options)[fault.needs];
      throw new AdapterError(`${fault.name} ${missing ?? "must be announced by `reset`"}`);
    }
    const striking = strike(target);
    if (fault.effect !== "none") this.operator.interrupt();
    const isEverywhere = this.nodes.every(({ holdsData, faults }) =>
      !holdsData || faults.has(fault)
    );
    const spares = fault.reachesSpares && isEverywhere ? [...this.#spares.values()] : [];
    await Promise.all([striking, ...spares.map(async (spare) => await strike(await spare))]);
  }

  /** Runs a procedure for killed nodes, which may use them. All are killed again afterwards. */
  async withNodesUsable(procedure: () => Promise<void>): Promise<void> {
    try {
      await Promise.all(this.nodes.map((node) => this.endFaults(node)));
      await procedure();
    } finally {
      await Promise.all(this.nodes.map(({ name }) => this.inject(crash, { node: name })));
    }
  }

  /** The relay between the declared nodes. */
  relay(): Promise<Relay> {
    return relayOf(this.#asVictim(this.nodes[0]!));
  }

  /** Ends every fault of a node's processes, network and disk. Its server may still be down. */
  endFaults(node: TestbedNode): Promise<void> {
    return node.faults.heal(this.#asVictim(node));
  }

  /** Ends the faults of the spare nodes, and starts the servers that they have lost. */
  async restoreSpares(): Promise<void> {
    for (const node of await Promise.all(this.#spares.values())) {
      await this.endFaults(node);
      if (node.shouldRun) await node.start();
    }
  }

  #asVictim(node: TestbedNode): FaultTarget {
    const others = this.nodes.filter((one) => one !== node);
    return {
      machine: node.machine,
      peers: new Map(others.map(({ name, host }) => [name, host])),
      timeout: 1000 * (this.#store.timeoutSeconds ?? HELLO_DEFAULTS.timeoutSeconds),
      kill: () => node.kill(),
      start: () => node.start(),
      close: () => node.close(this.#recoveryMs, () => this.#store.close!(node, this)),
      note: (line) => node.record.note(line),
    };
  }

  // Evidence.

  /**
   * Runs a transaction that writes, and watches the nodes' files from then on. If the transaction
   * fails, a server may still be starting, and the writes of a start are not evidence.
   */
  async watching<T>(transaction: () => Promise<T>): Promise<T> {
    if (!this.#needsEvidence) return await transaction();
    const begun = this.nodes.filter((node) => node.isRunning && node.record.beginWatch());
    try {
      return await transaction();
    } catch (error) {
      for (const node of begun) node.record.cancelWatch();
      throw error;
    }
  }

  /** Reports the state of each node, and copies its disk and its logs if `keep` names a folder. */
  async inspect(keep: string | undefined): Promise<NodeReport[]> {
    const nodes = await this.allNodes();
    for (const node of keep === undefined ? [] : nodes) {
      node.record.keep(keep!);
      node.machine.recording = undefined;
    }
    return nodes.map(({ record, exit }) => ({
      ...record.report(),
      ...exit && { exit: exit.how, log: exit.log },
      ...exit?.reason && { reasonOfExit: exit.reason },
    }));
  }
}

/**
 * The nodes of one run on the testbed, and the faults that begin and end on them.
 *
 * @module
 */
import { AdapterError, type Requests, type StorageNode } from "../protocol/protocol.ts";
import { damageFile } from "../testbed/damage.ts";
import { DISK_GIB, LoopDisk } from "../testbed/disk.ts";
import { TestbedNode } from "./node.ts";
import { type Cluster, Rejected, type ServerStore } from "./define.ts";
import type { Testbed } from "../testbed/testbed.ts";

/** The nodes that a store declares. */
export function nodesOf({ nodes = 1 }: ServerStore): readonly StorageNode[] {
  if (typeof nodes !== "number") return nodes.map(({ name, az }) => ({ name, az }));
  return Array.from({ length: nodes }, (_, i) => ({ name: `n${i + 1}`, az: `az${i + 1}` }));
}

const templateOf = (index: number) => `template${index}`;

/** A cluster that lasts from one `reset` to the next. */
export class TestbedCluster implements Cluster {
  readonly nodes: TestbedNode[] = [];
  readonly #store: ServerStore;
  readonly #testbed: Testbed;
  readonly #logs: string;
  readonly #spares = new Map<string, Promise<TestbedNode>>();
  readonly #began = Date.now();
  #isRetired = false;

  private constructor(store: ServerStore, testbed: Testbed, logs: string) {
    this.#store = store;
    this.#testbed = testbed;
    this.#logs = logs;
  }

  /** Runs the store's `install` on empty disks, and saves them as the templates of all runs. */
  static async install(store: ServerStore, testbed: Testbed, logs: string): Promise<void> {
    const cluster = new TestbedCluster(store, testbed, logs);
    await cluster.#addNodes(() => undefined, false);
    for (const node of cluster.nodes) await store.install?.(node, cluster);
    await Promise.all(cluster.nodes.map(async (node, i) => {
      await node.stop();
      await node.machine.disk.saveAs(templateOf(i));
    }));
  }

  /** Makes a cluster on copies of the templates. No server runs yet. */
  static async create(
    store: ServerStore,
    testbed: Testbed,
    { logs, faults }: Requests["reset"],
  ): Promise<TestbedCluster> {
    await testbed.clear();
    const cluster = new TestbedCluster(store, testbed, logs);
    // A strict disk costs several times as much, so only a run that fails syncs has one.
    await cluster.#addNodes(templateOf, faults.includes("fail-sync"));
    return cluster;
  }

  async #addNodes(template: (index: number) => string | undefined, isStrict: boolean) {
    const nodes = nodesOf(this.#store).map((one, i) => this.#load(one, i, template(i), isStrict));
    this.nodes.push(...await Promise.all(nodes));
  }

  async #load(place: StorageNode, index: number, template: string | undefined, isStrict: boolean) {
    const machine = await this.#testbed.machine(index);
    if (machine.disk instanceof LoopDisk) machine.disk.isStrict = isStrict;
    await machine.disk.load(template);
    return new TestbedNode(place, machine, this.#logs, (node) => this.#store.start(node, this));
  }

  spare(name: string): Promise<TestbedNode> {
    if (this.#isRetired) return Promise.reject(new Rejected("the run has ended"));
    const index = this.nodes.length + this.#spares.size;
    const node = this.#spares.get(name) ?? this.#load({ name, az: name }, index, undefined, false);
    this.#spares.set(name, node);
    return node;
  }

  /** The spare node of this name, if the store has asked for one. */
  findSpare(name: string): Promise<TestbedNode> | undefined {
    return this.#spares.get(name);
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
    const full = this.nodes.find(({ machine: { disk } }) =>
      disk instanceof LoopDisk && disk.isOutgrown
    );
    if (full === undefined) return;
    throw new AdapterError(
      `the store has filled the testbed's disk of ${DISK_GIB} GiB on ${full.name}; ` +
        "use a shorter --soak or a smaller --value-size",
    );
  }

  /** Ends the run. */
  async retire(): Promise<void> {
    this.#isRetired = true;
    for (const node of [...this.nodes, ...await Promise.all(this.#spares.values())]) node.retire();
  }

  // Faults.

  /** Records that a fault begins, and returns its node. */
  harm(name: string, fault: string): TestbedNode {
    const node = this.named(name);
    node.fault = fault;
    node.note(fault);
    return node;
  }

  async cutPower(node: TestbedNode): Promise<void> {
    const isEverywhere = this.nodes.every(({ fault }) => fault === "cut-power");
    const spares = isEverywhere ? [...this.#spares.values()] : [];
    await Promise.all([node.cutPower(), ...spares.map(async (one) => (await one).cutPower())]);
  }

  async wipe(node: TestbedNode): Promise<void> {
    await node.stop();
    await node.machine.disk.load(templateOf(this.nodes.indexOf(node)));
  }

  async damage(node: TestbedNode, seed: number): Promise<void> {
    await node.stop();
    const done = damageFile(node.dir, this.#began, seed);
    if (done === undefined) throw new Rejected(`${node.name} has written no file`);
    node.note(done);
  }

  async partition(
    { host }: TestbedNode,
    peers: readonly string[],
    direction: Requests["partition"]["direction"],
  ): Promise<void> {
    const hosts = peers.map((name) => this.named(name).host).filter((one) => one !== host);
    await this.#testbed.network!.partition(host, hosts, direction);
  }

  /** Ends every fault of a node's processes, network and disk. Its server may still be down. */
  async endFault(node: TestbedNode): Promise<void> {
    const { processes, disk } = node.machine;
    node.note("end of the fault");
    await processes.resume();
    await this.#testbed.network?.heal(node.host);
    if (!(disk instanceof LoopDisk)) return;
    await disk.powerOn();
    if (disk.heal()) return;
    node.note("the file system has stopped after an error, so the machine restarts");
    await node.cutPower();
    await disk.powerOn();
    disk.heal();
  }

  /** Powers on the spare nodes, and starts the servers that they have lost. */
  async restoreSpares(): Promise<void> {
    for (const node of await Promise.all(this.#spares.values())) {
      if (node.machine.disk instanceof LoopDisk) await node.machine.disk.powerOn();
      if (node.shouldRun) await node.start();
    }
  }
}

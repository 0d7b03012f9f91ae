/**
 * Makes an adapter of a store and a testbed. The testbed answers the requests for faults, and
 * passes the other requests to the store, with the node that each is for.
 *
 * @module
 */
import { availableParallelism } from "node:os";
import { sleep } from "../../runtime/processes.ts";
import {
  type Adapter,
  AdapterError,
  type Hello,
  HELLO_DEFAULTS,
  type Reply,
  type Requests,
} from "../protocol/protocol.ts";
import { nodesOf, TestbedCluster } from "./cluster.ts";
import type { LoopDisk } from "../testbed/disk.ts";
import { messageOf } from "./errors.ts";
import type { TestbedNode } from "./node.ts";
import { OpenTransactions } from "./open_transactions.ts";
import { type Eventually, Rejected, type ServerStore } from "./define.ts";
import { Testbed, type TestbedOptions, unavailableFaults } from "../testbed/testbed.ts";

/** Runs wait most of the time, so each core can serve this many nodes, in at most four runs. */
const NODES_PER_CORE = 9;
const RUNS_PER_CORE = 4;
/** More runs than this gain little, and each holds the images of its disks in memory. */
const MAX_RUNS = 16;

const RETRY_MS = 25;

/** The least time between two searches for the writer that failed transactions cause. */
const LOOKUP_MS = 100;

/** Makes the adapter. The testbed is built by the first `reset`. */
export function testbedAdapter(store: ServerStore, options: TestbedOptions): Adapter {
  const driver = new Driver(store, options);
  const fault = <Fields extends { readonly node: string }>(
    name: string,
    apply: (node: TestbedNode, request: Fields) => unknown,
  ) =>
  (request: Fields) => replyTo(() => apply(driver.cluster.harm(request.node, name), request));
  const action = <Name extends "mark" | "backtrack" | "clone" | "delete">(name: Name) => {
    const act = store[name] as (cluster: TestbedCluster, request: Requests[Name]) => unknown;
    return (request: Requests[Name]) => driver.act((cluster) => act.call(store, cluster, request));
  };
  const diskOf = (node: TestbedNode) => node.machine.disk as LoopDisk;
  const everyone = nodesOf(store).map(({ name }) => name);
  return {
    hello: () => helloOf(store, options),
    reset: (request) => driver.reset(request),
    transact: (request) => driver.transact(request),
    writer: () => driver.writer(),
    crash: fault("crash", (node) => node.stop()),
    "cut-power": fault("cut-power", (node) => driver.cluster.cutPower(node)),
    wipe: fault("wipe", (node) => driver.cluster.wipe(node)),
    damage: fault(
      "damage",
      (node, { seed }: Requests["damage"]) => driver.cluster.damage(node, seed),
    ),
    pause: fault("pause", (node) => node.machine.processes.pause()),
    isolate: fault("isolate", (node) => driver.cluster.partition(node, everyone, "both")),
    partition: fault(
      "partition",
      (node, { peers, direction }: Requests["partition"]) =>
        driver.cluster.partition(node, peers, direction),
    ),
    "fill-disk": fault("fill-disk", (node) => diskOf(node).fill()),
    "fail-sync": fault("fail-sync", (node) => diskOf(node).failSyncs()),
    restart: ({ node }) => driver.restore(node),
    heal: ({ node }) => driver.restore(node),
    "remove-member": ({ node }) => driver.removeMember(node),
    "add-member": ({ node }) => driver.restore(node),
    failover: () => driver.failOver(),
    mark: action("mark"),
    backtrack: action("backtrack"),
    clone: action("clone"),
    delete: action("delete"),
    maintain: (request) =>
      driver.act((cluster) => store.maintenance![request.operation]!(cluster, request)),
    close: () => driver.close(),
  };
}

function helloOf(store: ServerStore, options: TestbedOptions): Hello {
  const nodes = nodesOf(store);
  const alone = "the store has one node";
  const noRepair = "the store has no `repair`";
  const unavailable = {
    ...unavailableFaults(options),
    ...!store.repair && { wipe: noRepair, damage: noRepair },
    ...nodes.length === 1 && { isolate: alone, partition: alone, wipe: alone, damage: alone },
  };
  const faults = "crash cut-power wipe damage pause isolate partition fill-disk fail-sync";
  const actions = ["writer", "failover", "mark", "backtrack", "clone", "delete"] as const;
  const { tolerates = { down: "none", wiped: "none" } } = store;
  const claims = Object.entries(store).filter(([key]) => key in HELLO_DEFAULTS);
  const maintenance = Object.keys(store.maintenance ?? {});
  const runsPerCore = Math.min(RUNS_PER_CORE, NODES_PER_CORE / nodes.length);
  return {
    ...Object.fromEntries(claims),
    name: store.name,
    nodes,
    tolerates,
    readsOnEveryNode: store.replicas ?? false,
    maintenance,
    capabilities: [
      ...maintenance.length > 0 ? ["maintain"] : [],
      ...store.removeMember ? ["remove-member"] : [],
      ...store.addMember ? ["add-member"] : [],
      ...["restart", "heal", ...faults.split(" ")].filter((name) => !(name in unavailable)),
      ...actions.filter((name) => store[name] || name === "writer" && nodes.length === 1),
    ],
    unavailable,
    jobs: Math.min(MAX_RUNS, Math.ceil(runsPerCore * availableParallelism())),
  };
}

/** Calls the store for the requests of one run after another. */
class Driver {
  cluster!: TestbedCluster;
  readonly #store: ServerStore;
  readonly #options: TestbedOptions;
  /** The time that the store has for a transaction, and for any other call. Unit: milliseconds. */
  readonly #limits: { readonly transaction: number; readonly action: number };
  readonly #open = new OpenTransactions<TestbedNode>();
  #testbed: Promise<Testbed> | undefined;
  /** The node that was last seen as the writer. */
  #writer: TestbedNode | undefined;
  #isLooking = false;
  /** The store's operator does one thing at a time. */
  #actions: Promise<unknown> = Promise.resolve();
  #turn = 0;

  constructor(store: ServerStore, options: TestbedOptions) {
    this.#store = store;
    this.#options = options;
    const { timeoutSeconds, recoverySeconds } = { ...HELLO_DEFAULTS, ...store };
    this.#limits = { transaction: 2000 * timeoutSeconds, action: 1000 * recoverySeconds };
  }

  async close(): Promise<void> {
    await this.cluster?.retire();
    await (await this.#testbed)?.close();
  }

  async reset(request: Requests["reset"]): Promise<Reply> {
    const { outcome, error } = await replyTo(async () => {
      await this.cluster?.retire();
      const isFirst = this.#testbed === undefined;
      this.#testbed ??= Testbed.create(this.#options);
      const testbed = await this.#testbed;
      if (isFirst) await TestbedCluster.install(this.#store, testbed, request.logs);
      this.cluster = await TestbedCluster.create(this.#store, testbed, request);
      this.#writer = undefined;
      await Promise.all(this.cluster.nodes.map((node) => node.start()));
      await this.#waitUntilReady(request.volume);
    });
    return outcome === "ok" ? { outcome } : { outcome: "failed", error: error! };
  }

  /** Creates the store's tables, and waits until it answers a read. */
  async #waitUntilReady(volume: string): Promise<void> {
    const { cluster } = this;
    const deadline = performance.now() + this.#limits.action;
    const retry = async (what: string, attempt: () => Promise<Reply>) => {
      for (;;) {
        const { outcome, error } = await attempt();
        if (outcome === "ok") return;
        const exit = cluster.nodes.find((node) => node.exit)?.exit;
        if (exit !== undefined) throw exit;
        if (performance.now() > deadline) throw new Error(`${what} still fails: ${error}`);
        await sleep(RETRY_MS);
      }
    };
    await retry("`create`", () => this.act(() => this.#store.create?.(this.#anyNode(), cluster)));
    await retry("a read", () => this.transact({ volume, operations: [["read", 0]] }));
  }

  async transact(request: Requests["transact"]): Promise<Reply> {
    const reply = await this.#transact(request);
    if (reply.outcome !== "ok") this.cluster.assertDisksSuffice();
    return reply;
  }

  async #transact(
    { volume, operations, node: name, replica, connection }: Requests["transact"],
  ): Promise<Reply> {
    const { cluster } = this;
    const node = await cluster.findSpare(volume) ?? this.#route(name, replica);
    if (!node.isRunning) {
      this.#findWriter();
      return { outcome: "failed", error: node.exit?.message ?? `${node.name} is down` };
    }
    let reads: Reply["reads"];
    const options = { volume, replica: replica ?? false, cluster, ...connection && { connection } };
    const send = (signal: AbortSignal) =>
      this.#store.transact(node, operations, { ...options, signal });
    const reply = await replyTo(async () => {
      reads = await this.#open.run(node, () => within(this.#limits.transaction, send));
    });
    if (reply.outcome === "ok") return { ...reply, reads: reads ?? [], node: node.name };
    if (name === undefined && !replica) this.#findWriter();
    return { ...reply, error: `${node.name}: ${reply.error}` };
  }

  #route(name: string | undefined, isForReplica = false): TestbedNode {
    if (name !== undefined) return this.cluster.named(name);
    if (!isForReplica) return this.#writer ?? this.#anyNode();
    const replicas = this.cluster.nodes.filter((node) => node !== this.#writer && node.isRunning);
    return this.#next(this.#open.leastBusy(replicas)) ?? this.#anyNode();
  }

  /** Takes the healthy nodes in turn, or if there are none those that run, or else any. */
  #anyNode(): TestbedNode {
    const { nodes } = this.cluster;
    return this.#next(nodes.filter((node) => node.isHealthy)) ??
      this.#next(nodes.filter((node) => node.isRunning)) ?? this.#next(nodes)!;
  }

  #next(nodes: readonly TestbedNode[]): TestbedNode | undefined {
    this.#turn++;
    return nodes[this.#turn % nodes.length];
  }

  /** Answers with the last known writer while the store names none. */
  async writer(): Promise<Reply> {
    await this.#askForWriter();
    const [only] = this.cluster.nodes.length === 1 ? this.cluster.nodes : [];
    const node = this.#writer ?? only;
    return node ? { outcome: "ok", node: node.name } : { outcome: "failed", error: "no writer" };
  }

  /** Asks one node who the writer is. Never rejects. */
  async #askForWriter(): Promise<void> {
    const { cluster } = this;
    const ask = () => this.#store.writer?.(this.#anyNode(), cluster);
    const name = await within(this.#limits.transaction, ask).catch(() => undefined);
    const node = cluster.nodes.find((one) => one.name === name);
    if (node !== undefined && cluster === this.cluster) this.#writer = node;
  }

  /** Looks for the writer in the background, after a transaction has failed. */
  async #findWriter(): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    await Promise.all([this.#askForWriter(), sleep(LOOKUP_MS)]);
    this.#isLooking = false;
  }

  async failOver(): Promise<Reply> {
    const reply = await this.act((cluster) => this.#store.failover!(cluster));
    if (reply.outcome !== "failed") await this.#askForWriter();
    return reply;
  }

  async removeMember(name: string): Promise<Reply> {
    const node = this.cluster.named(name);
    node.note("remove-member");
    const reply = await this.act((cluster) => this.#store.removeMember!(node, cluster));
    if (reply.outcome !== "failed") node.isRemoved = true;
    return reply;
  }

  /** Ends the fault of a node, and starts, repairs or adds its server. A failure can be retried. */
  async restore(name: string): Promise<Reply> {
    const { cluster } = this;
    const node = cluster.named(name);
    const isWiped = node.fault === "wipe";
    await cluster.endFault(node);
    const started = await replyTo(() => isWiped || node.start());
    if (started.outcome !== "ok") return { ...started, outcome: "failed" };
    if (!isWiped) node.fault = undefined;
    const reply = await this.act(async () => {
      await cluster.restoreSpares();
      if (isWiped) await this.#store[node.isRemoved ? "addMember" : "repair"]!(node, cluster);
      else if (!node.isRemoved) await this.#store.rejoin?.(node, cluster);
    });
    if (reply.outcome !== "ok") return { ...reply, outcome: "failed" };
    node.fault = undefined;
    if (isWiped) node.isRemoved = false;
    return reply;
  }

  /** Runs a call of the store's operator, after the calls before it. */
  act(action: (cluster: TestbedCluster) => unknown): Promise<Reply> {
    const { cluster } = this;
    const turn = this.#actions.then(() => action(cluster));
    const limited = within(this.#limits.action, () => turn);
    this.#actions = limited.catch(() => {});
    return replyTo(() => limited);
  }
}

/** Turns the end of some work into a reply. An error of the testbed itself is thrown on. */
async function replyTo(work: () => unknown): Promise<Reply> {
  try {
    await work();
    return { outcome: "ok" };
  } catch (error) {
    if (error instanceof AdapterError) throw error;
    // Compare by name, because the store's file may import another copy of Redoubt.
    const isRejected = (error as Error)?.name === Rejected.name;
    return { outcome: isRejected ? "failed" : "unknown", error: messageOf(error) };
  }
}

/** Rejects, and aborts the signal, if the work takes more than `ms` milliseconds. */
async function within<T>(ms: number, work: (signal: AbortSignal) => Eventually<T>): Promise<T> {
  const controller = new AbortController();
  const { promise: timeout, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => {
    reject(new Error(`no answer in ${ms / 1000} s`));
    controller.abort();
  }, ms);
  try {
    return await Promise.race([work(controller.signal), timeout]);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * The reference cluster on the testbed: six storage nodes, and an instance in each of their three AZs.
 * The control plane runs on a spare node, which loses power with the others and has no other faults.
 *
 * @module
 */
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { OPERATION_MS, type OperatorRequests } from "../../../cluster/control/requests.ts";
import type { ClusterStatus, VolumeStatus } from "../../../cluster/control/status.ts";
import { azOf, CONTROL, FIRST_NODES } from "../../../cluster/directory.ts";
import { commandFor } from "../../../cluster/local/child.ts";
import { type Endpoint, PeerNetwork, Refusal } from "../../../cluster/net/network.ts";
import type { ProcessRole } from "../../../cluster/process.ts";
import { sleep } from "../../../cli/processes.ts";
import { download } from "../../../cli/programs.ts";
import {
  type Cluster,
  type Command,
  defineStore,
  type Node,
  Rejected,
  type StoreDefinition,
  Unsupported,
} from "../../api/define_store.ts";
import { SCHEMA, SqlClient } from "./client.ts";

const FIRST_VOLUME = "v1";
const INSTANCES = ["A", "B", "C"].map((az, nth) => ({ name: `i${nth + 1}`, az }));
const POLL_MS = 20;

/** Longer than any run. Unit: seconds. */
const WINDOW = 86_400;

const SECRET = randomBytes(16).toString("hex");
const network = new PeerNetwork(SECRET);

// A store's file is loaded once outside the testbed, whose nodes cannot download their packages.
await download(["node"]);

export default referenceCluster();

/** Defines the cluster, or the cluster with a mutant of its machines. */
export function referenceCluster(mutant?: string): StoreDefinition {
  const start = (node: Node, { state }: Cluster<Operator>) => state.command(node, mutant);
  return defineStore({
    name: mutant ? `cluster with ${mutant}` : "cluster",
    nodes: FIRST_NODES.map((name) => ({ name, az: azOf(name) })),
    tolerates: { down: "az", wiped: "az+1" },
    roles: { instance: { nodes: INSTANCES, holdsData: false, start } },
    replicas: true,
    connections: true,
    reusesNames: true,
    // Ten processes compile their modules at their first start.
    recoverySeconds: 40,
    state: (cluster) => new Operator(cluster),
    start,
    create: (_, { state }) => state.create(),
    transact: (node, operations, { cluster: { state }, ...options }) =>
      state.onInstance(
        node,
        options.replica ? undefined : options.volume,
        (at) => state.client.transact(at, operations, options),
      ),
    writer: async (_, { state }) => (await state.volumes())[0]?.writer?.instance,
    failover: async ({ state }) =>
      await state.ask("failOver", { volume: (await state.volumes())[0]!.name }),
    repair: (node, { state }) => state.admit(node),
    addMember: (node, { state }) => state.admit(node),
    removeMember: (node, { state }) => state.evacuate(node),
    mark: ({ state }, request) => state.ask("mark", request),
    backtrack: ({ state }, { volume, mark }) => state.ask("backtrack", { volume, to: { mark } }),
    clone: ({ state }, { volume, as, mark }) =>
      state.clone({ volume, as, ...mark !== undefined && { at: { mark } } }),
    delete: ({ state }, request) => state.delete(request),
    maintenance: { gc: ({ state }, request) => state.collect(request) },
    events: ({ state }) => state.traces(),
  });
}

const sqlEndpointOf = ({ host, port }: Node): Endpoint => ({ host, port });
const traceOf = ({ logs, name }: Node) => `${logs}/${name}.trace`;

/** The node that takes the segments of a removed node: `a1` has `a1-stand-in`. */
const standInOf = ({ name }: Node) => `${name}-stand-in`;

/** What an operator of the cluster does. */
class Operator {
  readonly client = new SqlClient(SECRET);
  readonly #cluster: Cluster;
  readonly #nodes = new Set<Node>();
  /** The volumes as the control plane has described them last. */
  #volumes: readonly VolumeStatus[] = [];

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async command(node: Node, mutant: string | undefined): Promise<Command> {
    const { name, host, port, dir, logs } = node;
    const secretFile = `${logs}/secret`;
    if (!this.#nodes.has(node)) writeFileSync(secretFile, SECRET);
    this.#nodes.add(node);
    const role: ProcessRole = name === CONTROL
      ? { role: "control", firstVolume: FIRST_VOLUME, window: WINDOW }
      : node.roles.includes("instance")
      ? { role: "instance", sql: sqlEndpointOf(node) }
      : { role: "storage" };
    const endpoint = { host, port: role.role === "instance" ? port + 1 : port };
    const place = {
      name,
      endpoint,
      control: await this.#control(),
      dir: `${dir}/disk`,
      trace: traceOf(node),
      secretFile,
    };
    return commandFor({ ...role, ...place, ...mutant !== undefined && { mutant } });
  }

  async #control(): Promise<Endpoint> {
    const { host, port } = await this.#cluster.spare(CONTROL);
    return { host, port };
  }

  async create(): Promise<void> {
    await (await this.#cluster.spare(CONTROL)).start();
    const [{ writer }] = await this.#until(
      "the volume has no writer",
      ([first]) => first?.writer,
    ) as [VolumeStatus];
    const signal = AbortSignal.timeout(OPERATION_MS);
    await this.client.run(writer!.sql, SCHEMA, { volume: FIRST_VOLUME, signal });
  }

  async ask<Verb extends keyof OperatorRequests>(
    verb: Verb,
    request: OperatorRequests[Verb],
  ): Promise<unknown> {
    try {
      return await network.call(await this.#control(), verb, request, 2 * OPERATION_MS);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      // A volume reaches only the branch that its last backtrack has left.
      throw / reach\b/.test(error.message)
        ? new Unsupported(error.message)
        : new Rejected(error.message);
    }
  }

  async volumes(): Promise<readonly VolumeStatus[]> {
    this.#volumes = (await this.ask("status", {}) as ClusterStatus).volumes;
    return this.#volumes;
  }

  async #until(
    failure: string,
    holds: (volumes: readonly VolumeStatus[]) => unknown,
  ): Promise<readonly VolumeStatus[]> {
    const end = performance.now() + OPERATION_MS;
    while (performance.now() < end) {
      const volumes = await this.volumes();
      if (holds(volumes)) return volumes;
      await sleep(POLL_MS);
    }
    throw new Error(failure);
  }

  /** Runs work on a node. `drive` knows only the oldest volume's writer, so another volume's is looked up. */
  async onInstance<Result>(
    node: Node,
    volume: string | undefined,
    work: (at: Endpoint) => Promise<Result>,
  ): Promise<Result> {
    if (volume === undefined || volume === this.#volumes[0]?.name) {
      return await work(sqlEndpointOf(node));
    }
    const volumes = await this.volumes().catch(({ message }: Error) =>
      Promise.reject(new Rejected(message))
    );
    const writer = volumes.find(({ name }) => name === volume)?.writer;
    if (writer === undefined) throw new Rejected(`${volume} has no writer`);
    return await work(writer.sql);
  }

  /** An interrupted request may have made the clone already. */
  async clone(request: OperatorRequests["clone"]): Promise<void> {
    const isMeant = ({ name }: VolumeStatus) => name === request.as;
    const volumes = await this.#until(
      "the clone is not open",
      (all) => all.filter(isMeant).every(({ writer }) => writer),
    );
    if (!volumes.some(isMeant)) await this.ask("clone", request);
  }

  async delete(request: OperatorRequests["delete"]): Promise<void> {
    if ((await this.volumes()).some(({ name }) => name === request.volume)) {
      await this.ask("delete", request);
    }
    await this.volumes();
  }

  /** Narrows the window, and gives the segments the time to hear of it. */
  async collect(request: OperatorRequests["collect"]): Promise<void> {
    await this.ask("collect", request);
    await sleep(1200);
  }

  /** Moves the segments of a node to its stand-in. */
  async evacuate(node: Node): Promise<void> {
    await (await this.#cluster.spare(standInOf(node))).start();
    await this.ask("drain", { node: standInOf(node), isDrained: false });
    await this.ask("drain", { node: node.name, isDrained: true });
    await this.#untilSettled(`${node.name} is still a member`, (nodes) => !nodes.has(node.name));
  }

  /** Starts a node with an empty disk, and waits until it has a segment of every group. */
  async admit(node: Node): Promise<void> {
    await node.start();
    await this.ask("drain", { node: standInOf(node), isDrained: true });
    await this.ask("drain", { node: node.name, isDrained: false });
    await this.#untilSettled(
      `${node.name} is not repaired`,
      (nodes) => nodes.get(node.name) === "up",
    );
  }

  /** Waits until no group changes its members, and the states of each group's nodes pass a test. */
  #untilSettled(
    failure: string,
    holds: (nodes: ReadonlyMap<string, string>) => boolean,
  ): Promise<unknown> {
    return this.#until(
      failure,
      (volumes) =>
        volumes.every(({ groups }) =>
          groups.length > 0 &&
          groups.every(({ isStable, segments }) =>
            isStable && holds(new Map(segments.map(({ node, state }) => [node, state])))
          )
        ),
    );
  }

  /** The traces up to this moment. The processes go on, and a later line may have its cause in any trace. */
  traces(): string[] {
    const now = Date.now() * 1000;
    const lines = [...this.#nodes].map(traceOf).filter(existsSync).flatMap((path) =>
      readFileSync(path, "utf8").split("\n").slice(0, -1)
    );
    return lines.filter((line) => Number(/ t=(\d+)$/.exec(line)?.[1] ?? 0) < now);
  }
}

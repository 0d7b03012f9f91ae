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
import { REAL_PLATFORM } from "../../../cluster/platform/real.ts";
import type { ProcessRole } from "../../../cluster/process.ts";
import { sleep } from "../../../cli/processes.ts";
import { download } from "../../../cli/programs.ts";
import {
  type Cluster,
  type Command,
  type Node,
  Rejected,
  type StoreDefinition,
  Unsupported,
} from "../../api/define_store.ts";
import { defineSqlStore, type SqlSession } from "../../api/sql/mod.ts";
import { openPgSession } from "../postgres/sessions.ts";

const FIRST_VOLUME = "v1";
const INSTANCES = ["A", "B", "C"].map((az, nth) => ({ name: `i${nth + 1}`, az }));
const POLL_MS = 20;

/** Longer than any run. Unit: seconds. */
const WINDOW = 86_400;

/** A replica cannot write, and a transaction has not got the lock. Nothing has begun in either case. */
const CODES_OF_REJECTION = ["25006", "55P03"];

const SECRET = randomBytes(16).toString("hex");
const network = new PeerNetwork(SECRET, REAL_PLATFORM);

// A store's file is loaded once outside the testbed, whose nodes cannot download their packages.
await download(["node"]);

export default referenceCluster();

/** Defines the cluster, or the cluster with a mutant of its machines. */
export function referenceCluster(mutant?: string): StoreDefinition {
  const start = (node: Node, { state }: Cluster<Operator>) => state.command(node, mutant);
  return defineSqlStore({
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
    connect,
    route: (node, volume, { state }) => state.writerOf(volume, node),
    // Only the writer takes `BEGIN IMMEDIATE`, so a replica cannot answer a read that is meant for it.
    dialect: {
      beginWrite: "BEGIN IMMEDIATE",
      begin: ({ replica }) => [replica ? "BEGIN" : "BEGIN IMMEDIATE"],
    },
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

function connect({ host, port }: Node, database: string): Promise<SqlSession> {
  return openPgSession(
    { host, port, database, user: "redoubt", password: SECRET, connectionTimeoutMillis: 2000 },
    OPERATION_MS,
    ({ code = "" }) => CODES_OF_REJECTION.includes(code),
  );
}

const traceOf = ({ logs, name }: Node) => `${logs}/${name}.trace`;

/** The node that takes the segments of a removed node: `a1` has `a1-stand-in`. */
const standInOf = ({ name }: Node) => `${name}-stand-in`;

/** What an operator of the cluster does. */
class Operator {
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
      ? { role: "instance", sql: { host, port } }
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
    await this.#until("the volume has no writer", ([first]) => first?.writer);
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

  /** `drive` knows only the writer of the oldest volume, so the writer of any other is looked up. */
  async writerOf(volume: string, known: Node): Promise<Node> {
    if (volume === this.#volumes[0]?.name) return known;
    const { writer } = (await this.volumes()).find(({ name }) => name === volume) ?? {};
    const node = this.#cluster.nodes.find(({ name }) => name === writer?.instance);
    if (node === undefined) throw new Error(`${volume} has no writer`);
    return node;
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

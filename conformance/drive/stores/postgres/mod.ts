/**
 * PostgreSQL on the testbed: a primary and five standbys in three availability zones.
 * `docs/real_bugs.md` explains it.
 *
 * @module
 */
import { type Binaries, findBinaries } from "./binaries.ts";
import { AdapterError, type Requests } from "../../api/adapter.ts";
import { type Cluster, type Node, Rejected, type StoreDefinition } from "../../api/define_store.ts";
import { defineSqlStore } from "../../api/sql/mod.ts";
import { Backups } from "./backups.ts";
import { dataOf, erase, initialize, load, untilReady } from "./server.ts";
import { sessionOn } from "./sessions.ts";
import { type Configuration, Volume, WAL_RECORD } from "./volume.ts";

const SAFE: Configuration = {
  copies: 4,
  commit: "on",
  fsync: "on",
  promote: "most advanced",
  timeline: "of the mark",
};

const AFTER_FAILED_SYNC =
  "After a failed sync, crash recovery reads the WAL from the kernel's cache, and goes on after " +
  "records that never reach the disk. After a power cut the primary's WAL has a hole, at which " +
  "every standby stops that streams that part again.";

const KNOWN_FAILURES = [
  { kind: "stall", after: ["fail-sync", "cut-power"], cause: AFTER_FAILED_SYNC },
] as const;

const NODES = ["a1", "a2", "b1", "b2", "c1", "c2"];

/** The volume on the six nodes. */
const FIRST = "v1";

const binaries = await findBinaries().catch(({ message }: Error) => {
  throw new AdapterError(message);
});

export default postgres({});

/** The stores that `--misconfig` selects. */
export const UNSAFE_POSTGRES = {
  /** A commit waits until three of six nodes hold it, instead of four. */
  "three-copies": postgres({ copies: 3 }),
  /** A commit waits for no standby. */
  "local-commit": postgres({ commit: "local" }),
  /** A commit waits for no standby and no disk. */
  "async-commit": postgres({ commit: "off" }),
  /** No server syncs its files. */
  "no-fsync": postgres({ fsync: "off" }),
  /** A failover promotes the standby that lags most. */
  "promote-lagging": postgres({ promote: "least advanced" }),
  /** Point-in-time recovery uses the default `recovery_target_timeline = latest`. */
  "latest-timeline": postgres({ timeline: "latest" }),
};

function postgres(change: Partial<Configuration>): StoreDefinition {
  return defineSqlStore({
    name: `PostgreSQL ${binaries.major}`,
    nodes: NODES.map((name) => ({ name, az: name[0]! })),
    tolerates: { down: "az", wiped: "az+1" },
    knownFailures: KNOWN_FAILURES,
    replicas: true,
    padding: true,
    state: (cluster: Cluster) => new Volumes(cluster, binaries, { ...SAFE, ...change }),
    install: (node, { nodes: [first] }) =>
      node === first ? initialize(binaries, node) : load(node, dataOf(first!)),
    start: (node, { state }) => state.on(node)?.command(node),
    connect: sessionOn,
    dialect: { begin },
    readReplica: (node, read, { cluster, volume }) =>
      cluster.state.named(volume).readReplica(node, read),
    writer: (_, { state }) => state.named(FIRST).writer.name,
    failover: ({ state, inTurn }, to) => inTurn(() => state.named(FIRST).failOver(to)),
    // A node that was out of service when its volume was deleted is erased on its return.
    rejoin: (node, { state, inTurn }) => inTurn(() => state.on(node)?.rejoin(node) ?? erase(node)),
    repair: (node, { state, inTurn }) => inTurn(() => state.on(node)?.repair(node) ?? erase(node)),
    mark: onVolumes((volumes, { volume, mark }) => volumes.named(volume).mark(mark)),
    backtrack: onVolumes((volumes, { volume, mark }) => volumes.named(volume).backtrack(mark)),
    clone: onVolumes((volumes, request) => volumes.clone(request)),
    delete: onVolumes((volumes, { volume }) => volumes.delete(volume)),
    maintenance: {
      vacuum: "VACUUM lists",
      "vacuum-full": "VACUUM FULL lists",
      checkpoint: "CHECKPOINT",
    },
  });
}

/**
 * A transaction on the primary locks its keys in order, so transactions are serializable and never
 * deadlock. A transaction on a standby reads one snapshot.
 */
function begin({ keys, replica }: { keys: readonly number[]; replica: boolean }): string[] {
  if (replica) return ["BEGIN ISOLATION LEVEL REPEATABLE READ"];
  const locks = keys.map((key) => `pg_advisory_xact_lock(${key})`);
  return ["BEGIN", `SELECT ${[...locks, WAL_RECORD].join(", ")}`];
}

/** Makes a request take turns with the operator's other calls, which a volume needs. */
function onVolumes<Request>(act: (volumes: Volumes, request: Request) => Promise<void>) {
  return ({ state, inTurn }: Cluster<Volumes>, request: Request) =>
    inTurn(() => act(state, request));
}

/** The volumes of one run. The first has six nodes, and each clone is one server on a spare node. */
class Volumes {
  readonly #cluster: Cluster;
  readonly #binaries: Binaries;
  readonly #configuration: Configuration;
  readonly #volumes = new Map<string, Volume>();

  constructor(cluster: Cluster, binaries: Binaries, configuration: Configuration) {
    this.#cluster = cluster;
    this.#binaries = binaries;
    this.#configuration = configuration;
    this.#add(FIRST, cluster.nodes, configuration);
  }

  named(name: string): Volume {
    const volume = this.#volumes.get(name);
    if (volume === undefined) throw new Rejected(`there is no volume ${name}`);
    return volume;
  }

  /** The volume on a node, unless it was deleted. */
  on(node: Node): Volume | undefined {
    return this.#volumes.values().find(({ nodes }) => nodes.includes(node));
  }

  async clone({ volume, as, mark }: Requests["clone"]): Promise<void> {
    const data = await this.named(volume).snapshot(mark);
    const node = await this.#cluster.spare(as);
    await load(node, data);
    this.#add(as, [node], { ...this.#configuration, copies: 1 });
    await node.start();
    await untilReady(node);
  }

  async delete(name: string): Promise<void> {
    const volume = this.named(name);
    this.#volumes.delete(name);
    await volume.erase();
  }

  #add(name: string, nodes: readonly Node[], configuration: Configuration): void {
    const backups = new Backups(this.#binaries, this.#cluster, name);
    this.#volumes.set(name, new Volume(nodes, this.#binaries, configuration, backups));
  }
}

import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type Cluster, defineSqlStore, type Node } from "@redoubt/redoubt/drive";
import { connectToMariaDb } from "./mariadb.ts";

/** The time that the nodes get to form a cluster by themselves, before the operator steps in. */
const PATIENCE_MS = 20_000;

const options = ({ dir }: Node) => [
  ...["--no-defaults", `--datadir=${dir}/data`, `--tmpdir=${dir}`, `--socket=${dir}/socket`],
  ...["--innodb-log-file-size=16M", "--innodb-buffer-pool-size=32M", "--skip-name-resolve"],
];

const server = (node: Node, { nodes, variant }: Cluster) => [
  ...["env", `BASH_ENV=${node.dir}/bashrc`],
  ...["mariadbd", ...options(node), `--port=${node.port}`, "--skip-grant-tables"],
  ...["--innodb-flush-log-at-trx-commit=1", "--innodb-snapshot-isolation", "--wsrep-sync-wait=1"],
  ...["--binlog-format=row", "--innodb-autoinc-lock-mode=2", "--wsrep-retry-autocommit=0"],
  ...["--wsrep-on", "--wsrep-provider=/usr/lib/galera/libgalera_smm.so"],
  ...["--wsrep-provider-options=gcache.size=16M", `--wsrep-node-address=${node.host}`],
  `--wsrep-cluster-address=gcomm://${nodes.map(({ host }) => host)}`,
  ...variant.binlog === "on" ? ["--log-bin=binlog", "--log-slave-updates", "--sync-binlog=1"] : [],
];

/** Finds the last commit on a node's disk, as MariaDB's service does before each start. */
async function positionOf(node: Node, cluster: Cluster): Promise<string> {
  const log = await node.run([
    "sh",
    "-c",
    '"$@" --wsrep-recover 2>&1',
    "sh",
    ...server(node, cluster),
  ]);
  return /Recovered position: (\S+)/.exec(log)![1]!;
}

/** A SELECT waits for the other nodes, so a node that has just woken up cannot give an old state. */
async function isSynced(node: Node): Promise<boolean> {
  const sql = `SELECT variable_value AS state FROM information_schema.global_status
    WHERE variable_name = 'wsrep_local_state_comment' AND EXISTS (SELECT * FROM mysql.wsrep_cluster)`;
  const session = await connectToMariaDb(node).catch(() => undefined);
  const answer = Promise.race([session?.query(sql), sleep(1000)]).catch(() => undefined);
  const rows = await answer as { state: string }[] | undefined;
  session?.close();
  return rows?.[0]?.state === "Synced";
}

/** Follows the manual for a cluster that is down: the most advanced of all nodes starts first. */
async function bootstrap(cluster: Cluster) {
  const { nodes } = cluster;
  await Promise.all(nodes.map((node) => node.stop()));
  const positions = await Promise.all(nodes.map((node) => positionOf(node, cluster)));
  const commits = positions.map((position) => parseInt(position.split(":")[1]!));
  const index = commits.indexOf(Math.max(...commits));
  const first = nodes[index]!;
  await first.run([
    "sed",
    "-i",
    "s/safe_to_bootstrap: 0/safe_to_bootstrap: 1/",
    "data/grastate.dat",
  ]);
  for (const node of nodes) await node.run(["rm", "-f", "data/gvwstate.dat"]);
  const position = `--wsrep-start-position=${positions[index]}`;
  await first.start([...server(first, cluster), position, "--wsrep-new-cluster"]);
  await Promise.all(nodes.map((node) => node.start()));
}

/** Galera counts its quorum in the last view, so a node is back only when it has rejoined. */
async function rejoin(node: Node, cluster: Cluster) {
  const end = performance.now() + PATIENCE_MS;
  while (!await isSynced(node)) {
    const isDown = !(await Promise.all(cluster.nodes.map(isSynced))).includes(true);
    const isLate = performance.now() > end;
    if (isDown && !cluster.nodes.every((one) => one.isHealthy)) throw new Error("no quorum");
    if (isDown && isLate) await bootstrap(cluster);
    if (isLate || !node.isRunning) throw new Error(`${node.name} is not synced`);
    await sleep(200);
  }
}

/** Three nodes. Transactions go to the first node that is synced, as with a proxy. */
export default defineSqlStore({
  name: "MariaDB Galera 10.11.19",
  nodes: 3,
  // A commit waits for the disk of one node only.
  tolerates: { down: "az", wiped: "none" },
  replicas: true,
  consistency: "snapshot-isolation",
  recoverySeconds: 90,
  // A node that misses more than `gcache.size` gets a copy of all files.
  trimsLogAfter: { bytes: 17 * 2 ** 20 },
  dialect: { text: "LONGTEXT" },
  variants: { binlog: ["off", "on"] },
  state: () => ({ isCreated: false }),
  async install(node) {
    // The script of a state transfer runs `sync`, which would also sync the disks of other nodes.
    writeFileSync(`${node.dir}/bashrc`, `sync() { command sync --file-system ${node.dir}; }`);
    await node.run(["mariadb-install-db", ...options(node)]);
  },
  async start(node, cluster) {
    const command = server(node, cluster);
    if (cluster.state.isCreated) {
      return [...command, `--wsrep-start-position=${await positionOf(node, cluster)}`];
    }
    return node === cluster.nodes[0] ? [...command, "--wsrep-new-cluster"] : command;
  },
  async create(_, cluster) {
    for (const node of cluster.nodes) if (!await isSynced(node)) throw new Error("not synced");
    cluster.state.isCreated = true;
  },
  connect: connectToMariaDb,
  async writer(_, { nodes }) {
    for (const node of nodes) if (node.isHealthy && await isSynced(node)) return node.name;
  },
  // Only one call may bootstrap the cluster.
  rejoin: (node, cluster) => cluster.inTurn(() => rejoin(node, cluster)),
});

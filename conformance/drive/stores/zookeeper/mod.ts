// Three servers of ZooKeeper. Needs Debian's zookeeper.
import { Buffer } from "node:buffer";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type Cluster,
  defineStore,
  type Node,
  Rejected,
  type ServerStore,
  traceOfLogs,
} from "@redoubt/redoubt/drive";
import { modeOf, Sessions } from "./client.ts";
import { logsAmong } from "./log_names.ts";

const MAPPING = new URL(
  "../../../../docs/examples/zookeeper_ensemble/mapping.sql",
  import.meta.url,
);

const CLASS_PATH = "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar";
const JAVA = `java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx256m -cp ${CLASS_PATH}`;

/** Prints all logs of a node, and names its snapshots, as the mapping expects. */
function dump(node: Node): Promise<string> {
  const logs = logsAmong(readdirSync(`${node.dir}/version-2`));
  const toolkit = `${JAVA} org.apache.zookeeper.server.persistence.TxnLogToolkit`;
  const script = `for log in ${logs.join(" ")}; do ${toolkit} -d version-2/$log | cut -c-200; done`;
  return node.run(["sh", "-c", `${script}; ls version-2/snapshot.*`]);
}

/** `findings/zookeeper_replays_its_logs_across_a_hole.sh` shows this loss. */
const AFTER_FAILED_SYNC = {
  kind: "loss",
  after: ["fail-sync", "cut-power"],
  atMost: 0,
  plusLater: true,
  cause:
    "After a failed sync, a restarted server reads a transaction from the kernel's cache that " +
    "never reaches the disk. After a power cut it replays its logs across that hole.",
} as const;

/** The hole in a follower's log that `findings/zookeeper_skips_transactions_after_one_slow_sync.sh` shows. */
const AFTER_A_BACKLOG = ["slow-sync", "pause", "delay-traffic"].map((fault) => ({
  kind: "loss" as const,
  after: [fault],
  // When the fault begins, the queue may already hold one commit of each of the 4 clients.
  atMost: 4,
  plusLater: true,
  log: "Severe unrecoverable error, from thread : SyncThread",
  cause: "A follower that loses its leader never logs the transactions in its queue, where a " +
    "slow sync or a burst of messages has left some. After its next restart it lacks them.",
}));

interface State {
  readonly sessions: Sessions;
  /** For each mark, the files of the leader's data folder. */
  readonly backups: Map<string, (readonly [name: string, bytes: Buffer])[]>;
}

/** The timeouts are short, and `snapshotSizeFactor` makes a member catch up by a snapshot early. */
function configuration(node: Node, nodes: readonly Node[], forceSync: string): string {
  const servers = nodes.map(({ host, port }, i) =>
    `server.${i + 1}=${host}:${port + 1}:${port + 2}`
  );
  return [
    `dataDir=${node.dir}`,
    `clientPort=${node.port}`,
    `forceSync=${forceSync}`,
    ...servers,
    ...["tickTime=200", "initLimit=25", "syncLimit=10", "admin.enableServer=false"],
    ...["preAllocSize=256", "snapshotSizeFactor=-1"],
  ].join("\n");
}

function leaderOf({ nodes }: Cluster): Promise<Node> {
  const answers = nodes.filter((node) => node.isHealthy)
    .map(async (node) => await modeOf(node) === "leader" ? node : Promise.reject());
  return Promise.any(answers).catch(() => Promise.reject(new Rejected("there is no leader")));
}

async function assertFormed({ nodes }: Cluster): Promise<void> {
  if ((await Promise.all(nodes.map(modeOf))).includes(undefined)) throw new Error("no ensemble");
}

async function events({ nodes }: Cluster): Promise<string[]> {
  const logs = await Promise.all(nodes.map(async (node) => {
    writeFileSync(`${node.logs}/${node.name}.txt`, await dump(node));
    return `${node.logs}/${node.name}.txt`;
  }));
  const rows = nodes.map(({ logs }) => readFileSync(`${logs}/acknowledged.csv`, { flag: "a+" }));
  const client = `${nodes[0]!.logs}/client.csv`;
  writeFileSync(client, `path,zxid\n${rows.join("")}`);
  return await traceOfLogs(MAPPING, [...logs, client]);
}

function zookeeper(more: Partial<ServerStore<State>>, forceSync = "yes") {
  return defineStore<State>({
    name: "ZooKeeper 3.8.0",
    nodes: ["zk1", "zk2", "zk3"].map((name) => ({ name, az: name })),
    tolerates: { down: "node", wiped: "none" },
    replicas: true,
    padding: true,
    transactionSize: 1,
    trimsLogAfter: { commits: 500 },
    timeoutSeconds: 2,
    recoverySeconds: 30,
    state: () => ({ sessions: new Sessions(), backups: new Map() }),
    install(node, { nodes }) {
      writeFileSync(`${node.dir}/myid`, `${nodes.indexOf(node) + 1}`);
      writeFileSync(`${node.dir}/zoo.cfg`, configuration(node, nodes, forceSync));
    },
    start: () => [
      ...JAVA.split(" "),
      "org.apache.zookeeper.server.quorum.QuorumPeerMain",
      "zoo.cfg",
    ],
    async create(_, cluster) {
      await assertFormed(cluster);
      // ZooKeeper does not sync its first snapshot, and does not start without that.
      await Promise.all(cluster.nodes.map((node) => node.run(["sync", "-f", "."])));
    },
    transact: (node, [operation], { cluster, replica }) =>
      cluster.state.sessions.transact(node, operation!, replica),
    writer: async (_, cluster) => (await leaderOf(cluster)).name,
    close: (node) => node.signal("SIGTERM"),
    ...more,
  });
}

/** The servers' own logs are checked against the invariants of the protocol too. */
export default zookeeper({ events, knownFailures: [AFTER_FAILED_SYNC, ...AFTER_A_BACKLOG] });

/** The ensemble is used as soon as it has formed. */
export const justFormed = zookeeper({ create: (_, cluster) => assertFormed(cluster) });

/** With `forceSync=no`, no server syncs its log. */
export const withoutSync = zookeeper({ events }, "no");

/** A backup is a copy of the leader's files. A restore gives that copy to each server that is up. */
export const withBackups = zookeeper({
  async mark(cluster, { mark }) {
    const folder = `${(await leaderOf(cluster)).dir}/version-2`;
    const files = readdirSync(folder).map((name) =>
      [name, readFileSync(`${folder}/${name}`)] as const
    );
    cluster.state.backups.set(mark, files);
  },
  async backtrack(cluster, { mark }) {
    const nodes = cluster.nodes.filter((node) => node.isHealthy);
    await Promise.all(nodes.map((node) => node.stop()));
    for (const node of nodes) {
      const folder = `${node.dir}/version-2`;
      rmSync(folder, { recursive: true, force: true });
      mkdirSync(folder);
      for (const [name, bytes] of cluster.state.backups.get(mark)!) {
        writeFileSync(`${folder}/${name}`, bytes);
      }
      await node.run(["sync", "-f", "."]);
    }
    await Promise.all(nodes.map((node) => node.start()));
    while (nodes.length > 1 && nodes.every((node) => node.isHealthy)) {
      if (await leaderOf(cluster).catch(() => false)) return;
      await sleep(50);
    }
  },
});

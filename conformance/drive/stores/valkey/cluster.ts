// Valkey Cluster with three primaries. All keys are in one slot, which maintenance moves to the next
// primary. The bystander is a second database.
import { setTimeout as sleep } from "node:timers/promises";
import { type Cluster, defineStore, type Node, Rejected } from "@redoubt/redoubt/drive";
import { connected, runInMulti } from "./client.ts";

/** The hash tag of all keys, and its slot. */
const TAG = "{lists}";
const SLOT = 13155;

const ask = (node: Node, ...words: (string | number)[]) =>
  connected(node, (client) => client.call("CLUSTER", ...words));

/** Asks a node which primary has the slot. */
async function ownerOf(node: Node, { nodes }: Cluster): Promise<Node | undefined> {
  const ranges = await ask(node, "SLOTS") as [from: number, to: number, owner: [string, number]][];
  const [, , [, port] = []] = ranges.find(([from, to]) => from <= SLOT && SLOT <= to) ?? [];
  return nodes.find((one) => one.port === port);
}

async function migrate(cluster: Cluster): Promise<void> {
  const { nodes } = cluster;
  const source = await ownerOf(nodes[0]!, cluster);
  if (source === undefined) throw new Rejected("no primary has the slot");
  const target = nodes[(nodes.indexOf(source) + 1) % nodes.length]!;
  await ask(
    source,
    "MIGRATESLOTS",
    "SLOTSRANGE",
    SLOT,
    SLOT,
    "NODE",
    `${await ask(target, "MYID")}`,
  );
  for (const node of nodes) {
    while (await ownerOf(node, cluster) !== target) {
      const [latest] = await ask(source, "GETSLOTMIGRATIONS") as string[][];
      if (latest?.includes("failed")) throw new Error(latest.join(" "));
      await sleep(20);
    }
  }
}

export default defineStore({
  name: "Valkey Cluster 9.1.0",
  nodes: 3,
  tolerates: { down: "none", wiped: "none" },
  deletes: true,
  bystander: true,
  start: ({ host, port, dir }) => [
    ...["valkey-server", "--bind", host, "--port", `${port}`, "--dir", dir],
    ...["--protected-mode", "no", "--appendonly", "yes", "--appendfsync", "always"],
    ...["--cluster-enabled", "yes", "--cluster-port", `${port + 1}`, "--cluster-databases", "2"],
    ...["--cluster-node-timeout", "2000", "--cluster-allow-replica-migration", "no"],
  ],
  async create(_, { nodes }) {
    const [first, ...others] = nodes as [Node, ...Node[]];
    if ((await ask(first, "SLOTS") as unknown[]).length === 0) {
      await ask(first, "ADDSLOTSRANGE", 0, 16383);
      for (const { host, port } of others) await ask(first, "MEET", host, port, port + 1);
    }
    for (const node of nodes) {
      const info = `${await ask(node, "INFO")}`;
      const members = `${await ask(node, "NODES")}`.match(/master/g)?.length;
      if (!info.includes("cluster_state:ok") || members !== nodes.length) throw new Error(info);
    }
  },
  transact: (node, operations, { volume }) =>
    connected(node, async (client) => {
      if (volume === "bystander") await client.select(1);
      return await runInMulti(client, operations, TAG);
    }),
  writer: async (node, cluster) => (await ownerOf(node, cluster))?.name,
  close: (node) => node.signal("SIGTERM"),
  maintenance: { "migrate-slot": migrate },
});

// Three servers of clustered OVSDB, which has a Raft of its own. Needs Debian's openvswitch-switch.
import { rmSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type Cluster,
  defineStore,
  type FeedOptions,
  Gone,
  type ListOperation,
  type Node,
} from "@redoubt/redoubt/drive";
import { request, transact } from "./client.ts";

/** One value of a list. Rows have no order, so each append ages the other rows of its key. OVSDB may omit a 0. */
interface Item {
  readonly key?: number;
  readonly age?: number;
  readonly value: string;
}

const INTEGER = { type: "integer" };
const SCHEMA = {
  name: "db",
  version: "1.0.0",
  tables: {
    items: { columns: { key: INTEGER, age: INTEGER, value: { type: "string" } } },
    fence: { columns: { count: INTEGER } },
  },
};

/** A transaction that only reads may be stale, so a read on the writer also writes this. */
const FENCE = { op: "mutate", table: "fence", where: [], mutations: [["count", "+=", 1]] };

const raftAddress = ({ host, port }: Node) => `tcp:${host}:${port + 1}`;

const control = (node: Node, ...words: string[]) =>
  node.run(["ovs-appctl", "--timeout=5", "--target=/tmp/control", ...words]);

const oldestFirst = (items: readonly Item[]) =>
  items.toSorted((a, b) => (b.age ?? 0) - (a.age ?? 0));

function operationsOf([kind, key, value, padded]: ListOperation): object[] {
  const ofKey = { table: "items", where: [["key", "==", key]] };
  if (kind === "read") return [{ op: "select", ...ofKey, columns: ["age", "value"] }];
  return [
    { op: "mutate", ...ofKey, mutations: [["age", "+=", 1]] },
    { op: "insert", table: "items", row: { key, value: JSON.stringify(padded ?? value) } },
  ];
}

async function statusOf(node: Node) {
  const select = { op: "select", table: "Database", where: [["name", "==", "db"]] };
  const [result] = await transact<{ leader: boolean; connected: boolean }>(node, "_Server", [
    { ...select, columns: ["leader", "connected"] },
  ]);
  return result!.rows![0]!;
}

/** Waits until a condition holds. An error counts as false. */
async function until(what: string, holds: () => Promise<boolean>) {
  for (let tries = 0; !await holds().catch(() => false); tries++) {
    if (tries === 100) throw new Error(`waited in vain until ${what}`);
    await sleep(100);
  }
}

/** Starts a node as a new server of the cluster of some others. */
async function join(node: Node, others: readonly Node[]) {
  await node.stop();
  rmSync(`${node.dir}/db`, { force: true });
  await node.run(["ovsdb-tool", "join-cluster", "db", "db", ...[node, ...others].map(raftAddress)]);
  await node.start();
  await until(`${node.name} has joined`, async () => (await statusOf(node)).connected);
}

async function removeMember(node: Node, { nodes }: Cluster) {
  const peer = nodes.find((one) => one !== node && one.isHealthy);
  if (peer === undefined) throw new Error("no other server is healthy");
  const isGone = async () =>
    !(await control(peer, "cluster/status", "db")).includes(`at ${raftAddress(node)})`);
  if (await isGone()) return;
  await control(peer, "cluster/kick", "db", raftAddress(node));
  await until(`${node.name} has left`, isGone);
}

/** As `ovsdb(7)` says: the old server is removed, and a new server joins at its address. */
async function replace(node: Node, cluster: Cluster) {
  await node.stop();
  await removeMember(node, cluster);
  await join(node, cluster.nodes.filter((one) => one !== node));
}

const NO_POSITION = "00000000-0000-0000-0000-000000000000";

async function* changes(node: Node, { from, signal }: FeedOptions) {
  const inserts = { items: [{ select: { modify: false, initial: false } }] };
  const params = ["db", "reader", inserts, from ?? NO_POSITION];
  for await (const message of request(node, "monitor_cond_since", params, signal)) {
    const [isFound, position, tables] = message.result ?? message.params;
    if (from !== undefined && isFound === false) throw new Gone(`${from} is not in the history`);
    const items = Object.values<{ insert: Item }>(tables.items ?? {}).map(({ insert }) => insert);
    const writes = oldestFirst(items)
      .map(({ key = 0, value }) => ["append", key, JSON.parse(value)] as const);
    yield { position, writes };
  }
}

export default defineStore({
  name: "OVSDB 3.1.0",
  nodes: 3,
  tolerates: { down: "node", wiped: "node" },
  replicas: true,
  trimsLogAfter: { commits: 10 },
  start: ({ host, port }) => [
    ...["ovsdb-server", "db", `--remote=ptcp:${port}:${host}`, "--unixctl=/tmp/control"],
  ],
  async setUp({ nodes }) {
    const first = nodes[0]!;
    writeFileSync(`${first.dir}/schema`, JSON.stringify(SCHEMA));
    await first.run(["ovsdb-tool", "create-cluster", "db", "schema", raftAddress(first)]);
    await first.start();
    for (const node of nodes.slice(1)) await join(node, [first]);
    await transact(first, "db", [{ op: "insert", table: "fence", row: { count: 0 } }]);
  },
  async transact(node, operations, { signal, replica }) {
    const all = [...operations.flatMap(operationsOf), ...replica ? [] : [FENCE]];
    const results = await transact<Item>(node, "db", all, signal);
    return results.flatMap(({ rows }) =>
      rows ? [oldestFirst(rows).map(({ value }) => JSON.parse(value))] : []
    );
  },
  changes,
  // A reader that has missed several commits gets them as one change.
  feed: { expires: true, mergesCommits: true },
  writer: async (node) => (await statusOf(node)).leader ? node.name : undefined,
  close: (node) => control(node, "exit"),
  repair: replace,
  addMember: replace,
  removeMember,
  // As `ovsdb(7)` says: one database becomes a standalone database, and then begins a new cluster.
  async forceRecovery({ nodes }, last) {
    await last.stop();
    const script = `rm -f alone new; ovsdb-tool cluster-to-standalone alone db
      ovsdb-tool create-cluster new alone ${raftAddress(last)}; mv new db; sync -f .`;
    await last.run(["sh", "-ec", script]);
    await last.start();
    for (const node of nodes) if (node !== last) await join(node, [last]);
  },
  maintenance: {
    async compact({ nodes }) {
      for (const node of nodes) if (node.isHealthy) await control(node, "ovsdb-server/compact");
    },
  },
});

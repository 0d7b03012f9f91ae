// One server of Debian's PostgreSQL, whose programs must be on the path: /usr/lib/postgresql/15/bin.
import { rmSync } from "node:fs";
import pg from "pg";
import { defineStore, type Node } from "@redoubt/redoubt/drive";
import { type Query, SCHEMA, transact } from "./sql.ts";

async function connected<T>({ host, port }: Node, work: (query: Query) => Promise<T>) {
  const client = new pg.Client({ host, port, user: "redoubt", database: "postgres" });
  await client.on("error", () => {}).connect();
  return await work(async (sql) => (await client.query(sql)).rows).finally(() => client.end());
}

const running = (node: Node, sql: string) => connected(node, async (query) => await query(sql));

const SETTINGS = [
  "default_transaction_isolation=serializable",
  "unix_socket_directories=",
  // These only make a start cheaper.
  "shared_buffers=1MB",
  "recovery_init_sync_method=syncfs",
];

export default defineStore({
  name: "PostgreSQL of one node",
  consistency: "serializable",
  scratch: ["postmaster.pid"],
  async install(node) {
    await node.run(["initdb", "-D", "db", "-U", "redoubt", "--wal-segsize=1", "--no-sync"]);
    await node.run(["sh", "-c", "echo host all all all trust > db/pg_hba.conf"]);
  },
  start({ host, port, dir }) {
    // The lock file of a killed server may name a process id that is in use again.
    rmSync(`${dir}/db/postmaster.pid`, { force: true });
    return ["postgres", "-D", "db", "-h", host, "-p", `${port}`, ...SETTINGS.map((one) => `--${one}`)];
  },
  create: (node) => running(node, SCHEMA),
  transact: (node, operations) => connected(node, (query) => transact(query, operations)),
  maintenance: {
    checkpoint: ({ nodes }) => running(nodes[0]!, "CHECKPOINT"),
    "vacuum-full": ({ nodes }) => running(nodes[0]!, "VACUUM FULL lists"),
  },
});

// One server of Debian's PostgreSQL, whose programs must be on the path: /usr/lib/postgresql/15/bin.
import { rmSync } from "node:fs";
import pg from "pg";
import {
  defineSqlStore,
  type Node,
  type ServerSqlStore,
  type SqlSession,
} from "@redoubt/redoubt/drive";

/** Connects to the PostgreSQL of a node. */
export async function connectToPostgres({ host, port }: Node): Promise<SqlSession> {
  const client = new pg.Client({ host, port, user: "redoubt", database: "postgres" });
  await client.on("error", () => {}).connect();
  return { query: async (sql) => (await client.query(sql)).rows, close: () => client.end() };
}

const SETTINGS = [
  "--default_transaction_isolation=serializable",
  "--unix_socket_directories=",
  "--max_prepared_transactions=1",
  // This only makes a start cheaper.
  "--shared_buffers=1MB",
];

/** The store, on which other examples build. */
export const ONE_SERVER = {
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
    return ["postgres", "-D", "db", "-h", host, "-p", `${port}`, ...SETTINGS];
  },
  connect: connectToPostgres,
  dialect: { twoPhase: "postgresql" },
  close: (node) => node.signal("SIGINT"),
  maintenance: { checkpoint: "CHECKPOINT", "vacuum-full": "VACUUM FULL lists" },
} satisfies ServerSqlStore;

export default defineSqlStore(ONE_SERVER);

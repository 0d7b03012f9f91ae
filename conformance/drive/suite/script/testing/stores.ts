/**
 * Stores on SQLite that delete its write-ahead log when they open it, unless the variable `FIXED` is set:
 * as a library and as a server, each with calls of its own and with SQL.
 *
 * @module
 */
import { rmSync } from "node:fs";
import process from "node:process";
import { DatabaseSync } from "node:sqlite";
import type { ListOperation } from "../../../api/adapter.ts";
import { defineStore, type Node, type StoreDefinition } from "../../../api/define_store.ts";
import { defineSqlStore, type SqlSession } from "../../../api/sql/mod.ts";

const SERVER = `
import http.server, json, os, sqlite3, sys
if "FIXED" not in os.environ and os.path.exists("db-wal"): os.remove("db-wal")
db = sqlite3.connect("db", isolation_level=None)
db.row_factory = sqlite3.Row
db.execute("PRAGMA journal_mode = wal")
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        sql = self.rfile.read(int(self.headers["content-length"])).decode()
        has_table = db.execute("SELECT 1 FROM sqlite_schema").fetchone()
        rows = db.execute(sql).fetchall()
        if not has_table: db.execute("PRAGMA wal_checkpoint")
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps([dict(row) for row in rows]).encode())
http.server.HTTPServer.server_bind = http.server.socketserver.TCPServer.server_bind
http.server.HTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()`;

function openFile(path: string): SqlSession {
  if (!process.env["FIXED"]) rmSync(`${path}-wal`, { force: true });
  const database = new DatabaseSync(path);
  database.exec("PRAGMA journal_mode = wal");
  return { query: (sql) => database.prepare(sql).all(), close: () => database.close() };
}

function connect({ host, port }: Node): SqlSession {
  const query = async (body: string) =>
    await (await fetch(`http://${host}:${port}`, { method: "POST", body })).json();
  return { query, close() {} };
}

async function transact({ query }: SqlSession, [operation]: readonly ListOperation[]) {
  const [kind, key, value] = operation!;
  await query("CREATE TABLE IF NOT EXISTS items (k, v)");
  if (kind === "append") await query(`INSERT INTO items VALUES (${key}, ${value})`);
  const rows = await query(`SELECT v FROM items WHERE k = ${key}`) as { v: number }[];
  return kind === "read" ? [rows.map(({ v }) => v)] : [];
}

const start = ({ host, port }: Node) => ["/usr/bin/python3", "-c", SERVER, host, `${port}`];
const COMMON = { name: "a forgetful SQLite", clients: 1 };

export const library: StoreDefinition = defineStore({
  ...COMMON,
  transactionSize: 1,
  open: (dir) => openFile(`${dir}/db`),
  transact,
});

export const sqlLibrary: StoreDefinition = defineSqlStore({ ...COMMON, connect: openFile });

export const server: StoreDefinition = defineStore({
  ...COMMON,
  transactionSize: 1,
  start,
  transact: (node, operations) => transact(connect(node), operations),
});

export const sqlServer: StoreDefinition = defineSqlStore({
  ...COMMON,
  variants: { layout: ["rows"] },
  start,
  connect,
});

#!/usr/bin/env bash
# SurrealDB 3.0.2 (npm @surrealdb/node 3.0.3, SurrealKV 0.20.2): if the last record of the log is cut
# short, recovery renames a repaired copy over the log. The writer has opened the log before, and goes on
# appending to the old, deleted file. So with `sync=every`, all commits from then on are acknowledged
# and readable, and the next crash loses them.
# Guess: once recovery has dropped a torn record, new commits are as durable as any.
# Seen: "after the repair: 1,3", "open logs: deleted", and "after the next kill: 1".
# Needs Linux, Node.js 22 and npm.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm install --silent --no-audit --no-fund --prefix . @surrealdb/node@3.0.3 surrealdb@2.2.2

cat >run.mjs <<'JS'
import { execSync } from "node:child_process";
import { createNodeEngines } from "@surrealdb/node";
import { Surreal } from "surrealdb";

const [, , label, ...keys] = process.argv;
const db = new Surreal({ engines: createNodeEngines() });
await db.connect("surrealkv://data?sync=every");
await db.use({ namespace: "test", database: "test" });
for (const key of keys) await db.query(`CREATE t:${key}`);
console.log(`${label}: ${await db.query("SELECT VALUE id.id() FROM t").collect()}`);
const files = execSync(`ls -l /proc/${process.pid}/fd`).toString();
if (files.includes(".wal (deleted)")) console.log("open logs: deleted");
process.kill(process.pid, "SIGKILL");
JS

{
  node run.mjs before 1 2 || true
  # The last commit is torn, as if the power had been cut before its sync.
  truncate -s -20 data/wal/*.wal
  node run.mjs "after the repair" 3 || true
  node run.mjs "after the next kill" || true
} 2>/dev/null | tee seen
printf '%s\n' 'before: 1,2' 'after the repair: 1,3' 'open logs: deleted' 'after the next kill: 1' |
  cmp -s - seen || { echo "this has changed"; exit 1; }

#!/usr/bin/env bash
# DuckDB 1.5.6: a table has a deleted row, and then the commit of two new rows fails. After a clean close,
# the next two rows that are inserted are acknowledged, but no query returns them. The commit may fail
# for lack of space, or by a conflict in another table, which needs no fault. As many rows are lost as
# the failed commit had, so the checkpoint probably saves their places as deleted. Version 2.0.0 is right.
# Guess: a commit that has failed has no effect on later ones.
# Seen, after inserting 30, 31 and 32: "[32]" with 1.5.6, and "[30, 31, 32]" with 2.0.0.
# Needs Node.js, npm and prlimit.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm install --silent --no-audit --no-fund --prefix . \
  v1@npm:@duckdb/node-api@1.5.6-r.1 v2@npm:@duckdb/node-api@2.0.0-r.1

cat >show.mjs <<'JS'
import { rejects } from "node:assert/strict";
import { execSync } from "node:child_process";

const version = process.argv[2];
const { DuckDBInstance } = await import(version);
// The rows are larger than the buffer of the log, so a lack of space shows while they are written.
const TWO_ROWS = "INSERT INTO t SELECT range, repeat('x', 9000) FROM range(20, 22)";
const limitFiles = (bytes) => execSync(`prlimit --pid ${process.pid} --fsize=${bytes}:`);

const FAILURES = {
  async space(db) {
    limitFiles(1);
    await rejects(db.run(TWO_ROWS), /Failed to commit/);
    limitFiles("unlimited");
  },
  async conflict(db, other) {
    await db.run(`BEGIN; INSERT INTO u VALUES (1); ${TWO_ROWS}`);
    await other.run("INSERT INTO u VALUES (1)");
    await rejects(db.run("COMMIT"), /Failed to commit/);
  },
};

async function withDatabase(path, work) {
  const instance = await DuckDBInstance.create(path);
  const connections = [await instance.connect(), await instance.connect()];
  await work(...connections);
  for (const one of [...connections, instance]) one.closeSync();
}

for (const [name, failCommit] of Object.entries(FAILURES)) {
  const path = `${version}_${name}.db`;
  await withDatabase(path, async (db, other) => {
    await db.run("CREATE TABLE t (id INT PRIMARY KEY, v TEXT); CREATE TABLE u (id INT PRIMARY KEY)");
    await db.run("INSERT INTO t (id) FROM range(10); DELETE FROM t WHERE id = 0");
    await failCommit(db, other);
  });
  await withDatabase(path, async (db) => {
    await db.run("INSERT INTO t (id) VALUES (30), (31), (32)");
    const result = await db.runAndReadAll("SELECT list(id ORDER BY id)::TEXT FROM t WHERE id > 9");
    console.log(`${version}, ${name}: ${result.getRows()[0][0]}`);
  });
}
JS
seen=$(node show.mjs v1 && node show.mjs v2)
echo "$seen"
[ "$seen" = "v1, space: [32]
v1, conflict: [32]
v2, space: [30, 31, 32]
v2, conflict: [30, 31, 32]" ] || { echo "this has changed"; exit 1; }

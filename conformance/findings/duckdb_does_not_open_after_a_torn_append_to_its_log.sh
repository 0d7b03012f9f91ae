#!/usr/bin/env bash
# DuckDB 1.5.6 and 2.0.0: recovery drops a last commit that is cut short in the log. If the file has its
# full length, and zeros in place of the same bytes, the database does not open. A power cut during a
# commit can leave either state. All earlier commits are intact, but the log must be cut by hand.
# Guess: recovery stops at a torn last entry in both states, because that commit was never acknowledged.
# Seen with both versions: "cut short: 1 row", and "zeros: Corrupt WAL file".
# Needs Node.js and npm.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm install --silent --no-audit --no-fund --prefix . \
  v1@npm:@duckdb/node-api@1.5.6-r.1 v2@npm:@duckdb/node-api@2.0.0-r.1

cat >show.mjs <<'JS'
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";

const version = process.argv[2];
const { DuckDBInstance } = await import(version);
const connect = async (path) => (await DuckDBInstance.create(path)).connect();
const TWO_PAGES = 2 * 4096;

const db = await connect(`${version}.db`);
await db.run("CREATE TABLE t (v TEXT); INSERT INTO t VALUES ('acknowledged')");
await db.run("INSERT INTO t VALUES (repeat('x', 9000))");
const log = readFileSync(`${version}.db.wal`);

const STATES = { "cut short": log.subarray(0, TWO_PAGES), zeros: Buffer.from(log).fill(0, TWO_PAGES) };
for (const [name, tornLog] of Object.entries(STATES)) {
  const path = `${version} ${name}.db`;
  copyFileSync(`${version}.db`, path);
  writeFileSync(`${path}.wal`, tornLog);
  try {
    const result = await (await connect(path)).runAndReadAll("SELECT * FROM t");
    console.log(`${name}: ${result.getRows().length} row`);
  } catch ({ message }) {
    console.log(`${name}: ${message.match(/Corrupt WAL file/) ?? message}`);
  }
}
JS
for version in v1 v2; do
  seen=$(node show.mjs $version)
  echo "$seen"
  [ "$seen" = $'cut short: 1 row\nzeros: Corrupt WAL file' ] || { echo "this has changed"; exit 1; }
done

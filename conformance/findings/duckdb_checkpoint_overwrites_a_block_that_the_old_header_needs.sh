#!/usr/bin/env bash
# DuckDB 1.5.6 (npm @duckdb/node-api 1.5.6-r.1): a checkpoint rewrites a block of 256 KiB in place,
# although the header on the disk still needs that block. Its checksum covers the whole block. So if a
# power cut lets only a part of that write reach the disk, the database no longer opens.
# Guess: a checkpoint writes only to free blocks until it switches the header, so a torn write is harmless.
# Seen with the file from before the second checkpoint, and the first block from after it:
# "whole block: 2 rows", and "first page only: Corrupt database file".
# Needs Node.js and npm.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm install --silent --no-audit --no-fund --prefix . @duckdb/node-api@1.5.6-r.1

cat >show.mjs <<'JS'
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { DuckDBInstance } from "@duckdb/node-api";

const HEADERS = 3 * 4096;
const BLOCK = 256 * 1024;
const connect = async (path) => (await DuckDBInstance.create(path)).connect();

const db = await connect("live.db");
await db.run("CREATE TABLE t (v INTEGER); INSERT INTO t VALUES (1); CHECKPOINT; INSERT INTO t VALUES (2)");
const before = readFileSync("live.db");
copyFileSync("live.db.wal", "saved.wal");
await db.run("CHECKPOINT");
const after = readFileSync("live.db");

for (const [name, length] of [["whole block", BLOCK], ["first page only", 4096]]) {
  const torn = Buffer.from(before);
  after.copy(torn, HEADERS, HEADERS, HEADERS + length);
  writeFileSync(`${length}.db`, torn);
  copyFileSync("saved.wal", `${length}.db.wal`);
  const count = async () => (await (await connect(`${length}.db`)).runAndReadAll("FROM t")).currentRowCount;
  const seen = await count().then((rows) => `${rows} rows`, ({ message }) => message.split(": ")[1]);
  console.log(`${name}: ${seen}`);
}
JS
node show.mjs | tee seen
printf 'whole block: 2 rows\nfirst page only: Corrupt database file\n' | cmp -s - seen ||
  { echo "this has changed"; exit 1; }

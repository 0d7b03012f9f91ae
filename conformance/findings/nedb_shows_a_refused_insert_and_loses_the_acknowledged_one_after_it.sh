#!/usr/bin/env bash
# NeDB 0.8.9, and its maintained fork @seald-io/nedb 4.1.2: an insert that fails on a full disk stays
# in memory, where queries find it, and leaves a line without an end in the file. The next insert
# reports success, and continues that line. Loading skips the line without an error, and rewrites the
# file without it. The fork raises an error only if over a tenth of the lines are unreadable. Here a
# limit on the size of files stands in for the full disk.
# Guess: the refused document is never found, and the acknowledged one is found after loading.
# Seen: before loading, both are found. After loading, neither is.
# Needs Node.js 22 or older, npm and prlimit.
set -eu
cd "$(mktemp -d)"
trap 'rm -rf "$PWD"' EXIT
npm install --silent --no-audit --no-fund nedb@0.8.9 @seald-io/nedb@4.1.2

cat >insert.cjs <<'END'
const { execSync } = require("node:child_process");
const { statSync } = require("node:fs");
const { promisify } = require("node:util");
const Datastore = require(process.argv[2]);

const filename = `${process.pid}.db`;
const call = (db, method, ...args) => promisify(db[method]).call(db, ...args);
const limitFiles = (bytes) => execSync(`prlimit --pid ${process.pid} --fsize=${bytes}:`);
const insert = (db, name) => call(db, "insert", { name }).then(() => "ok", ({ code }) => code);

async function load() {
  const db = new Datastore({ filename });
  await call(db, "loadDatabase");
  return db;
}

async function show(when, db) {
  const names = (await call(db, "find", {})).map(({ name }) => name);
  console.log(`${when}:`, names.filter((name) => name !== "old").sort().join() || "neither");
}

load().then(async (db) => {
  for (let i = 0; i < 20; i++) await insert(db, "old");
  limitFiles(statSync(filename).size + 10);
  const refused = await insert(db, "refused");
  limitFiles("unlimited");
  console.log("inserts:", refused, await insert(db, "acknowledged"));
  await show("before loading", db);
  await show("after loading", await load());
});
END

for package in nedb @seald-io/nedb; do
  node --no-deprecation insert.cjs $package | tee output
  diff - output <<'END'
inserts: EFBIG ok
before loading: acknowledged,refused
after loading: neither
END
done

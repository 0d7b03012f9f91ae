#!/usr/bin/env bash
# DoltLite 0.50.12: an insert fails after a part of it was written, as on a disk that has just become
# full. With space again, the next insert succeeds, and the connection reads all rows. After a clean
# close, the whole database is malformed. There is no crash and no power cut. DoltLite leaves the part
# in its file, and appends the next commit after it. If the failed insert has written nothing, the
# database stays intact. Here a limit on the size of files stands in for the full disk.
# Guess: as in SQLite, the failed insert has no effect, and rows 1 and 3 are kept.
# Seen with room for 10 bytes: "before closing: 1 3, after: database disk image is malformed".
# Needs Node.js, npm, micromamba and prlimit.
set -eu
cd "$(mktemp -d)"
trap 'rm -rf "$PWD"' EXIT
npm install --silent --no-audit --no-fund --ignore-scripts @dolthub/doltlite@0.50.12
micromamba create -qy -p "$PWD/env" -c conda-forge sysroot_linux-64=2.39 >/dev/null
glibc=$PWD/env/x86_64-conda-linux-gnu/sysroot/lib64

cat >full.cjs <<'END'
const { execSync } = require("node:child_process");
const { statSync } = require("node:fs");
const assert = require("node:assert");
const { DatabaseSync } = require("@dolthub/doltlite");

const limitFiles = (bytes) => execSync(`prlimit --pid ${process.pid} --fsize=${bytes}:`);

function rowsOf(db) {
  try {
    return db.prepare("SELECT id FROM t").all().map(({ id }) => id).join(" ");
  } catch ({ message }) {
    return message.replace("prepare: ", "");
  }
}

for (const room of [0, 10]) {
  const file = `${room}.db`;
  const db = new DatabaseSync(file);
  db.exec("CREATE TABLE t (id INTEGER PRIMARY KEY); INSERT INTO t VALUES (1)");
  limitFiles(statSync(file).size + room);
  assert.throws(() => db.exec("INSERT INTO t VALUES (2)"));
  limitFiles("unlimited");
  db.exec("INSERT INTO t VALUES (3)");
  const before = rowsOf(db);
  db.close();
  console.log(`room ${room}, before closing: ${before}, after: ${rowsOf(new DatabaseSync(file))}`);
}
END

"$glibc/ld-linux-x86-64.so.2" --library-path "$glibc:/usr/lib/x86_64-linux-gnu" \
  "$(node -p process.execPath)" full.cjs | tee output
diff - output <<'END'
room 0, before closing: 1 3, after: 1 3
room 10, before closing: 1 3, after: database disk image is malformed
END

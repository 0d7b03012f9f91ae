#!/usr/bin/env bash
# LadybugDB 0.22.0 (npm @ladybugdb/core-linux-x64): if a statement has failed on a handle, `closeSync`
# does not end that handle's work on the files. A second handle opens them and commits. Once JavaScript's
# garbage collector has run, a crash loses all commits of the second handle, also those made after the
# collection. The failed statement is only a duplicate key, and no disk has a fault.
# Guess: after `closeSync`, a handle no longer touches the files.
# Seen: "without a failed statement: 1,2,3", and "with a failed statement: 1".
# Needs Node.js and npm.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm install --silent --no-audit --no-fund --prefix . @ladybugdb/core-linux-x64@0.22.0

cat >run.mjs <<'JS'
import { setTimeout as sleep } from "node:timers/promises";
import { Connection, Database } from "@ladybugdb/core-linux-x64/index.mjs";

const [, , path, job] = process.argv;

function open() {
  const db = new Database(path, 2 ** 28, true, false, 2 ** 30);
  const connection = new Connection(db, 1);
  return {
    query(text) {
      const result = connection.querySync(text);
      const rows = result.getAllSync();
      result.close();
      return rows;
    },
    close() {
      connection.closeSync();
      db.closeSync();
    },
  };
}

function useFirstHandle() {
  const first = open();
  first.query("CREATE NODE TABLE t(id INT64 PRIMARY KEY)");
  first.query("CREATE (:t {id: 1})");
  try {
    if (path === "with") first.query("CREATE (:t {id: 1})");
  } catch { /* The key is a duplicate. */ }
  first.close();
}

if (job === "write") {
  useFirstHandle();
  globalThis.second = open();
  second.query("CREATE (:t {id: 2})");
  gc();
  await sleep(100);
  second.query("CREATE (:t {id: 3})");
} else {
  const rows = open().query("MATCH (n:t) RETURN n.id AS id ORDER BY id");
  console.log(`${path} a failed statement: ${rows.map(({ id }) => id)}`);
}
// The process ends as in a crash, without a checkpoint.
process.reallyExit(0);
JS

for path in without with; do
  node --expose-gc run.mjs "$path" write
  node run.mjs "$path" read
done | tee seen
printf '%s\n' 'without a failed statement: 1,2,3' 'with a failed statement: 1' | cmp -s - seen ||
  { echo "this has changed"; exit 1; }

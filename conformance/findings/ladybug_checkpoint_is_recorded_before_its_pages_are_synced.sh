#!/usr/bin/env bash
# LadybugDB 0.22.0 (npm @ladybugdb/core-linux-x64): a checkpoint writes new pages to the data file, and
# syncs the record that calls it complete before it syncs those pages. If a power cut comes between the
# two syncs, recovery trusts the record, drops the log, and reads pages that were never written.
# Guess: the data file is synced before the record of the checkpoint is written.
# The script kills the process at its first sync of the data file in the checkpoint. It then opens the
# files as they are, and again with the data file from before the checkpoint, as a power cut may leave it.
# Seen: ["first","second"] after the kill, and ["",""] after the power cut, without an error.
# Needs Node.js, npm and strace.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm install --silent --no-audit --no-fund --prefix . @ladybugdb/core-linux-x64@0.22.0

cat >run.mjs <<'JS'
import { Connection, Database } from "@ladybugdb/core-linux-x64/index.mjs";

const [, , path, ...statements] = process.argv;
const connection = new Connection(new Database(path, 2 ** 28, true, false, 2 ** 30), 1);
const rows = statements.flatMap((text) => connection.querySync(text).getAllSync());
if (statements[0].startsWith("MATCH")) console.log(JSON.stringify(rows.map(({ v }) => v)));
// A normal exit would write a checkpoint.
process.reallyExit(0);
JS

mkdir kill
node run.mjs kill/db "CREATE NODE TABLE t(id INT64 PRIMARY KEY, v STRING)" \
  "CREATE (:t {id: 1, v: 'first'})" CHECKPOINT "CREATE (:t {id: 2, v: 'second'})"
cp kill/db synced
strace -f -qq -o /dev/null -P "$box/kill/db" -e inject=fsync,fdatasync:signal=KILL \
  node run.mjs kill/db CHECKPOINT || true
cp -r kill cut
cp synced cut/db

read='MATCH (n:t) RETURN n.v AS v ORDER BY n.id'
{
  echo "after a kill: $(node run.mjs kill/db "$read")"
  echo "after a power cut: $(node run.mjs cut/db "$read")"
} | tee seen
printf '%s\n' 'after a kill: ["first","second"]' 'after a power cut: ["",""]' | cmp -s - seen ||
  { echo "this has changed"; exit 1; }

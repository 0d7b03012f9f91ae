#!/usr/bin/env bash
# Turso 0.8.4 (npm @tursodatabase/database), `synchronous = FULL`: a checkpoint copies the log to the
# database, and syncs the database. If that sync fails with EIO, the checkpoint only answers "busy", and
# counts its pages as copied. The next commit then starts the log anew, although the database was never
# synced again. The acknowledged rows are on no durable page, so a power cut loses them.
# Guess: the checkpoint raises the error, and the log stays until a sync has succeeded.
# Seen: the answer `"busy":1`. After the failed `fsync(db)`, the log is truncated and synced, and `db` is not.
# Needs Node.js, npm and Debian's strace.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm install --silent --no-audit --no-fund @tursodatabase/database@0.8.4

cat >run.mjs <<'END'
import { connect } from "@tursodatabase/database";
const db = await connect("db");
await db.exec("PRAGMA synchronous = FULL");
for (const sql of process.argv.slice(2)) {
  const [row] = await (await db.prepare(sql)).all();
  if (row) console.log(`checkpoint: ${JSON.stringify(row)}`);
}
process.kill(process.pid, "SIGKILL");
END
insert='INSERT INTO t VALUES (random())'
(node run.mjs 'CREATE TABLE t (v)' "$insert" "$insert" || true) 2>/dev/null
# The first sync of the checkpoint is that of the log, and the second that of the database.
(strace -fy -o calls -P "$box/db" -P "$box/db-wal" -e trace=fsync,fdatasync,ftruncate \
  -e inject=fsync:error=EIO:when=2 node run.mjs 'PRAGMA wal_checkpoint(TRUNCATE)' "$insert" ||
  true) 2>/dev/null >answer
calls=$(sed -nE 's|^[0-9]+ +(\w+)\(.*/(db.*)>.*\) += (-?[0-9]).*|\1(\2)=\3|p' calls | xargs)
echo "$(cat answer); $calls"
grep -q '"busy":1' answer &&
  [ "$calls" = "fsync(db-wal)=0 fsync(db)=-1 ftruncate(db-wal)=0 fsync(db-wal)=0 fsync(db-wal)=0" ] ||
  { echo "this has changed"; exit 1; }

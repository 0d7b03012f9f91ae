#!/usr/bin/env bash
# DoltLite 0.50.12: `dolt_reset('--hard')` succeeds outside any transaction. If the connection's next
# transaction writes and is rolled back, the rows that the reset has removed are back, also in the
# file. If garbage was collected in between, the restored state lacks its chunks, and the table can
# no longer be read once the database is opened again. There is one connection, and no fault.
# Guess: a rollback undoes only its own transaction, so the table has row 1 in each case.
# Seen: "commit: 1", "rollback: 1,2" and "gc, rollback: all: unknown operation".
# Needs Node.js, npm and micromamba, which supplies the glibc that DoltLite's binary asks for.
set -eu
cd "$(mktemp -d)"
trap 'rm -rf "$PWD"' EXIT
npm install --silent --no-audit --no-fund --ignore-scripts @dolthub/doltlite@0.50.12
micromamba create -qy -p "$PWD/env" -c conda-forge sysroot_linux-64=2.39 >/dev/null
glibc=$PWD/env/x86_64-conda-linux-gnu/sysroot/lib64

cat >reset.cjs <<'END'
const { DatabaseSync } = require("@dolthub/doltlite");

const WRITE = "BEGIN; UPDATE t SET v = 'new'";
const AFTER_THE_RESET = {
  commit: `${WRITE}; COMMIT`,
  rollback: `${WRITE}; ROLLBACK`,
  "gc, rollback": `SELECT dolt_gc(); ${WRITE}; ROLLBACK`,
};

for (const [name, next] of Object.entries(AFTER_THE_RESET)) {
  const db = new DatabaseSync(name);
  db.exec("CREATE TABLE t (k PRIMARY KEY, v); INSERT INTO t VALUES (1, 'old')");
  db.exec("SELECT dolt_commit('-A', '-m', 'row 1'); INSERT INTO t VALUES (2, 'old')");
  db.exec("SELECT dolt_reset('--hard')");
  db.exec(next);
  db.close();
  try {
    const rows = new DatabaseSync(name).prepare("SELECT k FROM t ORDER BY k").all();
    console.log(`${name}: ${rows.map(({ k }) => k)}`);
  } catch ({ message }) {
    console.log(`${name}: ${message}`);
  }
}
END

"$glibc/ld-linux-x86-64.so.2" --library-path "$glibc:/usr/lib/x86_64-linux-gnu" \
  "$(node -p process.execPath)" reset.cjs | tee output
diff - output <<'END'
commit: 1
rollback: 1,2
gc, rollback: all: unknown operation
END

#!/usr/bin/env bash
# DoltLite 0.50.12: a connection that sat idle erases a row that another connection has committed
# meanwhile. No calls overlap, and none reports an error. There are three ways: `dolt_commit`;
# `dolt_gc` and then a write; and `dolt_checkout` of another branch after the other's `dolt_commit`.
# Guess: row 2 survives, as it does if the idle connection reads the table first.
# Seen: "commit: 1", "gc: 1,3" and "checkout: 1"; after a read "1,2", "1,2,3" and "1,2".
# Needs Node.js, npm and micromamba, which supplies the glibc that DoltLite's binary asks for.
set -eu
cd "$(mktemp -d)"
trap 'rm -rf "$PWD"' EXIT
npm install --silent --no-audit --no-fund --ignore-scripts @dolthub/doltlite@0.50.12
micromamba create -qy -p "$PWD/env" -c conda-forge sysroot_linux-64=2.39 >/dev/null
glibc=$PWD/env/x86_64-conda-linux-gnu/sysroot/lib64

cat >idle.cjs <<'END'
const { DatabaseSync } = require("@dolthub/doltlite");

const INSERT = "INSERT INTO t VALUES (2)";
const COMMIT = "SELECT dolt_commit('-A', '--allow-empty', '-m', 'commit')";
const WAYS = {
  commit: { meanwhile: INSERT, next: COMMIT },
  gc: { meanwhile: INSERT, next: "SELECT dolt_gc(); INSERT INTO t VALUES (3)" },
  checkout: { meanwhile: `${COMMIT}; ${INSERT}`, next: "SELECT dolt_checkout('side')" },
};

for (const readsFirst of [false, true]) {
  for (const [way, { meanwhile, next }] of Object.entries(WAYS)) {
    const name = readsFirst ? `read, ${way}` : way;
    const idle = new DatabaseSync(name);
    idle.exec(`CREATE TABLE t (n); INSERT INTO t VALUES (1); ${COMMIT}`);
    idle.exec("SELECT dolt_branch('side')");
    const other = new DatabaseSync(name);
    other.exec(meanwhile);
    other.close();
    if (readsFirst) idle.exec("SELECT * FROM t");
    idle.exec(next);
    idle.close();
    const rows = new DatabaseSync(name).prepare("SELECT n FROM t ORDER BY n").all();
    console.log(`${name}: ${rows.map(({ n }) => n)}`);
  }
}
END

"$glibc/ld-linux-x86-64.so.2" --library-path "$glibc:/usr/lib/x86_64-linux-gnu" \
  "$(node -p process.execPath)" idle.cjs | tee output
diff - output <<'END'
commit: 1
gc: 1,3
checkout: 1
read, commit: 1,2
read, gc: 1,2,3
read, checkout: 1,2
END

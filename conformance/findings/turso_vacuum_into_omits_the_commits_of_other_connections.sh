#!/usr/bin/env bash
# Turso 0.8.4, default settings: `VACUUM INTO` on a connection that has been idle copies the rows that
# this connection last saw. The backup lacks what other connections have committed since, and no call
# reports an error. No transaction is open. A read directly before `VACUUM INTO` avoids the loss.
# Guess: the backup has every row that was committed before it began.
# Seen: "idle: source 1 2 3, backup 1", and "after a read: source 1 2 3, backup 1 2 3".
# Needs Node.js and npm.
set -eu
cd "$(mktemp -d)"
trap 'rm -rf "$PWD"' EXIT
npm install --silent --no-audit --no-fund @tursodatabase/database@0.8.4

cat >backup.mjs <<'END'
import { mkdtempSync } from "node:fs";
import { connect } from "@tursodatabase/database";

async function rows(db) {
  const all = await (await db.prepare("SELECT n FROM t")).all();
  return all.map(({ n }) => n).join(" ");
}

for (const when of ["idle", "after a read"]) {
  const dir = mkdtempSync("run");
  const operator = await connect(`${dir}/source.db`);
  await operator.exec("CREATE TABLE t (n); INSERT INTO t VALUES (1)");
  const application = await connect(`${dir}/source.db`);
  await application.exec("INSERT INTO t VALUES (2); INSERT INTO t VALUES (3)");
  if (when === "after a read") await rows(operator);
  await operator.exec(`VACUUM INTO '${dir}/backup.db'`);
  const backup = await connect(`${dir}/backup.db`);
  console.log(`${when}: source ${await rows(operator)}, backup ${await rows(backup)}`);
}
END

node backup.mjs | tee output
grep -qx 'idle: source 1 2 3, backup 1' output
grep -qx 'after a read: source 1 2 3, backup 1 2 3' output

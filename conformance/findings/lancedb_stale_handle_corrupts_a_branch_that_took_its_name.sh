#!/usr/bin/env bash
# LanceDB 0.40.0, default options: a branch is deleted and a new one takes its name. A handle of the
# old branch then adds a row, with no error. That commit builds on the old branch's manifest, whose
# files are gone, and becomes the latest version of the new branch, which can no longer be read.
# `readConsistencyInterval: 0` prevents this, although its documentation says that it affects only
# reads, and that writes are always consistent.
# Guess: the write is rejected, or adds its row to the new branch.
# Seen: "default: Not found", then "interval 0: 1,20,30".
# Needs Node.js and npm.
set -eu
cd "$(mktemp -d)"
trap 'rm -rf "$PWD"' EXIT
npm install --silent --no-audit --no-fund @lancedb/lancedb@0.40.0 apache-arrow@18.1.0

cat >reuse.mjs <<'END'
import { connect } from "@lancedb/lancedb";

const OPTIONS = { default: {}, "interval 0": { readConsistencyInterval: 0 } };
for (const [name, options] of Object.entries(OPTIONS)) {
  const db = () => connect(`${process.cwd()}/${name}`, options);
  const openBranch = async () => (await db()).openTable("t", [], { branch: "work" });
  const branches = await (await (await db()).createTable("t", [{ n: 1 }])).branches();

  await branches.create("work");
  const stale = await openBranch();
  for (const n of [10, 11]) await stale.add([{ n }]);
  await branches.delete("work");
  await (await branches.create("work")).add([{ n: 20 }]);
  await stale.add([{ n: 30 }]);

  const read = await (await openBranch()).query().toArray()
    .then((rows) => rows.map(({ n }) => n), ({ message }) => /Not found/.exec(message));
  console.log(`${name}: ${read}`);
}
END

node reuse.mjs | tee output
grep -qx 'default: Not found' output
grep -qx 'interval 0: 1,20,30' output

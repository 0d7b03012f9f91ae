#!/usr/bin/env bash
# LanceDB 0.40.0: pruning the old versions of a table deletes data files that a shallow clone of the
# table still needs. No call reports an error. The process that has read the clone before goes on
# reading it from a cache, and a new process still counts the clone's rows, so the loss shows late.
# Guess: the prune keeps those files or fails, as it does for a tagged version.
# Seen: "same process: 3 counted, 3 read", then "new process: 3 counted, Not found".
# Known: https://github.com/lance-format/lance/issues/7514
# Needs Node.js and npm.
set -eu
cd "$(mktemp -d)"
trap 'rm -rf "$PWD"' EXIT
npm install --silent --no-audit --no-fund @lancedb/lancedb@0.40.0 apache-arrow@18.1.0

cat >prune.mjs <<'END'
import { connect } from "@lancedb/lancedb";

const db = await connect(`${process.cwd()}/db`);
async function readClone() {
  const clone = await db.openTable("clone");
  const read = await clone.query().toArray()
    .then(({ length }) => `${length} read`, ({ message }) => /Not found/.exec(message));
  return `${await clone.countRows()} counted, ${read}`;
}

if (process.argv[2] === "same") {
  const source = await db.createTable("source", [{ n: 1 }]);
  for (const n of [2, 3]) await source.add([{ n }]);
  await db.cloneTable("clone", `${process.cwd()}/db/source.lance`);
  await readClone();
  await source.optimize();
  await new Promise((resolve) => setTimeout(resolve, 100));
  await source.optimize({ cleanupOlderThan: new Date() });
}
console.log(`${process.argv[2]} process: ${await readClone()}`);
END

{ node prune.mjs same && node prune.mjs new; } | tee output
grep -qx 'same process: 3 counted, 3 read' output
grep -qx 'new process: 3 counted, Not found' output

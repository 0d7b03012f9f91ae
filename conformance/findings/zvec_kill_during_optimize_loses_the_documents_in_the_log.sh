#!/usr/bin/env bash
# Zvec 0.7.0 (npm @zvec/zvec): if the process is killed in `optimize`, shortly before the first new
# manifest is written, the documents that were only in the write-ahead log are gone. A document that was
# replaced there loses its older, optimized version too. The log is intact, and no error is reported.
# Guess: until the manifest changes, a recovery replays the log as after any other kill.
# Seen: "a plain kill: a2 b1 c1", and "a kill in optimize: b1".
# Needs Node.js, npm and strace.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm install --silent --no-audit --no-fund --prefix . @zvec/zvec@0.7.0

cat >run.mjs <<'JS'
import { existsSync } from "node:fs";
import { ZVecCollectionSchema, ZVecCreateAndOpen, ZVecDataType, ZVecOpen } from "@zvec/zvec";

const [, , path, ...steps] = process.argv;
const schema = new ZVecCollectionSchema({
  name: "documents",
  vectors: { name: "place", dataType: ZVecDataType.VECTOR_FP32, dimension: 2 },
  fields: { name: "version", dataType: ZVecDataType.STRING },
});
const db = existsSync(path) ? ZVecOpen(path) : ZVecCreateAndOpen(path, schema);
for (const step of steps) {
  if (step === "optimize") {
    db.optimizeSync();
  } else if (step === "list") {
    const found = Object.values(db.fetchSync(["a", "b", "c"]));
    console.log(found.map(({ id, fields }) => id + fields.version).sort().join(" "));
  } else {
    const [id, version] = step;
    const { ok } = db.upsertSync({ id, vectors: { place: [1, 1] }, fields: { version } });
    if (!ok) throw new Error(`${step} has failed`);
  }
}
// The process ends as in a kill.
process.reallyExit(0);
JS

node run.mjs plain a1 b1 optimize a2 c1 >/dev/null
cp -r plain killed
# `optimize` creates this list of deleted documents just before the manifest.
(strace -f -qq -o /dev/null -P killed/del.1 -e inject=openat:signal=KILL \
  node run.mjs killed optimize || true) >/dev/null 2>&1

{
  echo "a plain kill: $(node run.mjs plain list 2>/dev/null | tail -n 1)"
  echo "a kill in optimize: $(node run.mjs killed list 2>/dev/null | tail -n 1)"
} | tee seen
printf '%s\n' 'a plain kill: a2 b1 c1' 'a kill in optimize: b1' | cmp -s - seen ||
  { echo "this has changed"; exit 1; }

#!/usr/bin/env bash
# LevelDB 1.20 (npm classic-level 3.0.0) and 1.23 (conda-forge): after one write has failed on a full
# disk, later writes with `sync` succeed, and are gone when the database is closed and opened again.
# There is no crash and no power cut, and the opening reports no error. LevelDB goes on appending to
# its log after a part of the failed record, and recovery drops what it cannot parse.
# Known: https://github.com/google/leveldb/pull/578, open since 2018.
# Guess: a synced write that succeeds is kept, or all writes fail until the database is opened again.
# Seen on both: "failed: 1, acknowledged after that: 20, kept: 0".
# Needs user namespaces, micromamba, Node.js and npm.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -qy -p "$box/env" -c conda-forge leveldb=1.23 plyvel=1.5.1 >/dev/null
  npm install --silent --no-audit --no-fund --prefix "$box" classic-level@3.0.0
  unshare --map-root-user --mount --pid --fork --kill-child bash "$0" "$box"
  exit
fi
cd "$1"; mkdir disk; mount -t tmpfs -o size=1m finding disk

cat >old.mjs <<'END'
import { execSync } from "node:child_process";
import { ClassicLevel } from "classic-level";

const db = new ClassicLevel("disk/old");
const put = (key) => db.put(key, "x".repeat(6000), { sync: true });
await put("first");
execSync("cat /dev/zero >disk/ballast 2>/dev/null || true");
const failed = await put("full").then(() => 0, () => 1);
execSync("rm disk/ballast");
const keys = Array.from({ length: 20 }, (_, n) => `later${n}`);
for (const key of keys) await put(key);
await db.close();
await db.open();
const kept = (await db.getMany(keys)).filter(Boolean).length;
console.log(`failed: ${failed}, acknowledged after that: ${keys.length}, kept: ${kept}`);
END

cat >new.py <<'END'
import os, plyvel

db = plyvel.DB("disk/new", create_if_missing=True)
def put(key): db.put(key, b"x" * 6000, sync=True)
put(b"first")
os.system("cat /dev/zero >disk/ballast 2>/dev/null")
failed = 0
try: put(b"full")
except plyvel.IOError: failed = 1
os.remove("disk/ballast")
keys = [b"later%d" % n for n in range(20)]
for key in keys: put(key)
db.close()
db = plyvel.DB("disk/new")
kept = sum(db.get(key) is not None for key in keys)
print(f"failed: {failed}, acknowledged after that: {len(keys)}, kept: {kept}")
END

for program in 'node old.mjs' 'env/bin/python new.py'; do
  seen=$($program)
  echo "$program: $seen"
  [ "$seen" = 'failed: 1, acknowledged after that: 20, kept: 0' ] || { echo "this has changed"; exit 1; }
done

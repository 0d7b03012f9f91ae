#!/usr/bin/env bash
# LevelDB 1.20 (npm classic-level 3.0.0), ext4: if the power fails after a new database has been opened
# and before its first synced write, the database no longer opens. CURRENT names the first manifest,
# which was never synced. No write is lost, but someone has to delete the folder.
# Known: https://github.com/google/leveldb/issues/189.
# Guess: both versions open the database again, or create it again.
# Seen: "Corruption: no meta-nextfile entry in descriptor" with 1.20, and "opens" with 1.23 (conda-forge).
# Needs root, micromamba, Node.js, npm and Debian's e2fsprogs.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -qy -p "$box/env" -c conda-forge leveldb=1.23 plyvel=1.5.1 >/dev/null
  npm install --silent --no-audit --no-fund --prefix "$box" classic-level@3.0.0
  unshare --mount --pid --fork --kill-child bash "$0" "$box"
  exit
fi
PATH=$PATH:/usr/sbin
cd "$1"; mkdir disk

open_1.20() {
  node -e 'new (require("classic-level").ClassicLevel)("disk/db").open()
    .then(() => "opens", ({ cause }) => cause.message).then(console.log)'
}
open_1.23() {
  env/bin/python -c 'import plyvel; plyvel.DB("disk/db", create_if_missing=True); print("opens")'
}

# A copy of the mounted image has only what has reached the device, as after a power cut.
cut_power() { cp image cut; umount disk; mount -o loop cut disk; }

check() {
  local version=$1 expected=$2
  rm -f image cut; truncate -s 64M image; mkfs.ext4 -q image; mount -o loop,commit=600 image disk
  "open_$version" | grep -qx opens
  cut_power
  seen=$("open_$version")
  umount disk
  echo "$version: $seen"
  [ "$seen" = "$expected" ] || { echo "this has changed"; exit 1; }
}
check 1.20 'Corruption: no meta-nextfile entry in descriptor'
check 1.23 opens

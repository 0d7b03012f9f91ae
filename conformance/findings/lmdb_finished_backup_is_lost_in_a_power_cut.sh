#!/usr/bin/env bash
# LMDB 0.9.35 (conda-forge) and npm lmdb 3.5.9, on ext4 and XFS: `mdb_copy` and `backup()` report
# success without a sync of the copy. After a power cut the backup is missing or empty. Opening an empty
# file gives a new database without an error.
# Guess: a backup that has succeeded survives a power cut, as every commit does.
# Seen with both programs on both file systems: "before the cut: 100, after: 0" entries.
# Needs root, micromamba, Node.js, npm, and Debian's e2fsprogs and xfsprogs.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -qy -p "$box/env" -c conda-forge lmdb=0.9.35 >/dev/null
  npm install --silent --no-audit --no-fund --prefix "$box" lmdb@3.5.9
  unshare --mount --pid --fork --kill-child bash "$0" "$box"
  exit
fi
PATH=$1/env/bin:$PATH:/usr/sbin
cd "$1"; mkdir disk

tools_back_up() { seq 200 | mdb_load -n -T disk/db; mdb_copy -n disk/db disk/backup; }
tools_count() { if [ -s disk/backup ]; then mdb_stat -n disk/backup | sed -n 's/ *Entries: //p'; else echo 0; fi; }

npm_back_up() {
  node -e 'const db = require("lmdb").open({ path: "disk/db.mdb", overlappingSync: false });
    for (let n = 0; n < 100; n++) db.putSync(n, n);
    db.backup("disk/backup.mdb")'
}
npm_count() { node -p '`${require("lmdb").open("disk/backup.mdb").getCount()}`'; }

for fs in ext4 xfs; do
  for program in tools npm; do
    rm -f image cut; truncate -s 512M image; "mkfs.$fs" -q image; mount -o loop image disk
    "${program}_back_up"
    # A copy of the mounted image has only what has reached the device, as after a power cut.
    cp image cut
    seen="before the cut: $("${program}_count")"
    umount disk; mount -o loop cut disk
    seen="$seen, after: $("${program}_count")"
    umount disk
    echo "$fs, $program: $seen"
    [ "$seen" = 'before the cut: 100, after: 0' ] || { echo "this has changed"; exit 1; }
  done
done

#!/usr/bin/env bash
# SQLite 3.53.4 (conda-forge), WAL with synchronous=FULL, on ext4 and XFS: commits that are acknowledged
# on a healthy disk are lost in a power cut, if an earlier process ended after a failed sync. Linux keeps
# the pages of the failed commit in its cache and marks them clean. The next process recovers the log from
# that cache, and appends after frames that are not on the disk. After the cut, recovery stops at the gap.
# A checkpoint directly after opening writes the cached frames to the database, which prevents the loss.
# Guess: a commit that is acknowledged on a healthy disk survives, whatever failed before.
# Seen on both, where row 2 is the commit that failed: "before the cut: 1 2 3, after: 1", and with the
# checkpoint "before the cut: 1 2 3, after: 1 2 3".
# Needs root, micromamba, and Debian's nbdkit, libnbd-bin, e2fsprogs and xfsprogs.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -qy -p "$box/env" -c conda-forge sqlite=3.53.4 >/dev/null
  unshare --mount --pid --fork --kill-child --mount-proc bash "$0" "$box"
  exit
fi
PATH=$1/env/bin:$PATH:/usr/sbin
mkdir "$1/run"; mount -t tmpfs finding "$1/run"; cd "$1/run"; mkdir disk fuse

# The disk has a volatile cache, and fails all writes while the file `fails` exists.
power_on() {
  TMPDIR=$PWD nbdkit -f -U socket --log=null --filter=error --filter=cache file image cache=writeback \
    error-pwrite=EIO error-pwrite-rate=100% error-pwrite-file="$PWD/fails" &
  until [ -S socket ]; do sleep 0.01; done
  kit=$!
  nbdfuse fuse/device --unix socket 2>/dev/null &
  until [ -e fuse/device ]; do sleep 0.01; done
  mount -o loop fuse/device disk
  losetup --direct-io=on "$(findmnt -no SOURCE disk)"
}
cut_power() {
  kill -9 "$kit" || true
  umount disk || true
  while grep -q " $PWD/fuse " /proc/mounts; do umount fuse || sleep 0.01; done
  wait
  rm -f socket
} 2>/dev/null
# nbdfuse must not outlive this script with the disk mounted: its exit would wait for itself.
trap cut_power EXIT

# Runs statements in a process that is then killed, as by a crash.
crashing() {
  printf '%s\n' 'PRAGMA synchronous = FULL;' "$@" '.system kill -9 $PPID' |
    { sqlite3 disk/db || true; } 2>/dev/null
}
rows="SELECT group_concat(id, ' ') FROM t;"
insert() { echo "INSERT INTO t VALUES ($1, zeroblob(20000));"; }

check() {
  local fs=$1 first=$2 expected=$3
  rm -f image; truncate -s 512M image; "mkfs.$fs" -q image; power_on
  crashing 'PRAGMA journal_mode = WAL;' 'CREATE TABLE t (id, padding);' "$(insert 1)" \
    '.system touch fails' "$(insert 2)" >/dev/null
  rm fails
  seen="before the cut: $(crashing "$first" "$(insert 3)" "$rows" | tail -1)"
  cut_power; power_on
  seen="$seen, after: $(sqlite3 disk/db "$rows")"
  cut_power
  echo "$fs, $first $seen"
  [ "$seen" = "$expected" ] || { echo "this has changed"; exit 1; }
}
for fs in ext4 xfs; do
  check $fs 'SELECT 1;' 'before the cut: 1 2 3, after: 1'
  check $fs 'PRAGMA wal_checkpoint(TRUNCATE);' 'before the cut: 1 2 3, after: 1 2 3'
done

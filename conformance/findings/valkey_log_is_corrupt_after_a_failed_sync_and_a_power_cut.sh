#!/usr/bin/env bash
# Valkey 9.1.0 (conda-forge), `appendfsync always`, on ext4 and XFS: writes that are acknowledged on a
# healthy disk are lost in a power cut, if an earlier sync has failed. Valkey rightly exits after that
# sync. Linux keeps the unwritten pages in its cache, so the next process loads them, and appends after
# them. After the cut the log has a hole of zeros, and Valkey rejects it. Its repair tool then
# cuts off the hole and all that follows.
# Guess: a write that is acknowledged on a healthy disk survives, whatever failed before.
# Seen on both, where 2 is the write that failed: "before the cut: 1 2 3, start: Bad file format,
# after the repair: 1".
# Needs root, micromamba, and Debian's nbdkit, libnbd-bin, e2fsprogs and xfsprogs.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -qy -p "$box/env" -c conda-forge valkey-server=9.1.0 >/dev/null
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
  kill -9 "$kit" "$server" || true
  wait "$server" || true
  umount disk || true
  while grep -q " $PWD/fuse " /proc/mounts; do umount fuse || sleep 0.01; done
  wait
  rm -f socket
} 2>/dev/null
# nbdfuse must not outlive this script with the disk mounted: its exit would wait for itself.
trap cut_power EXIT

ask() { valkey-cli -s valkey.socket "$@"; }
start() {
  valkey-server --port 0 --unixsocket "$PWD/valkey.socket" --dir disk \
    --appendonly yes --appendfsync always >log &
  server=$!
  while kill -0 "$server" && [ "$(ask PING)" != PONG ]; do sleep 0.05; done
} 2>/dev/null
# Each write spans several pages, so that the next write does not dirty all of them again.
write() { ask HSET "$1" $(seq 2000) >/dev/null; }
keys() { ask KEYS '*' | sort | xargs; }

for fs in ext4 xfs; do
  rm -f image; truncate -s 512M image; "mkfs.$fs" -q image; power_on
  start; write 1
  touch fails; write 2 2>/dev/null || true; wait "$server" || true; rm fails
  start; write 3
  seen="before the cut: $(keys)"
  cut_power; power_on; start
  seen="$seen, start: $(grep -o 'Bad file format' log)"
  # Given the manifest, valkey-check-aof stops at the intact base file with "format error".
  echo y | valkey-check-aof --fix disk/appendonlydir/*.incr.aof >/dev/null
  start
  seen="$seen, after the repair: $(keys)"
  cut_power
  echo "$fs: $seen"
  [ "$seen" = 'before the cut: 1 2 3, start: Bad file format, after the repair: 1' ] ||
    { echo "this has changed"; exit 1; }
done

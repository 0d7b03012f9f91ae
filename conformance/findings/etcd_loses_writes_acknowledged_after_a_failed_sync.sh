#!/usr/bin/env bash
# etcd 3.4.23 (Debian 12), defaults, three members, ext4: one failed sync on one member loses writes
# that are acknowledged later, when all disks work again.
# Guess: etcd exits when a sync fails, so a write is safe once two members have synced it.
# Linux keeps the blocks of the failed sync in its cache, and never writes them. The restarted m1 reads
# its WAL from the cache, and appends after them. m1 and m3 acknowledge ten writes while m2 is down.
# After a power cut, the WAL of m1 ends at the hole. m1 and m2 elect a leader without the ten writes.
# Seen: "without a failed sync: m2 has 10 of 10, m1 has 10"; "after a failed sync: m2 has 0 of 10,
# m1 has 5". The last count varies: m1 keeps what it had applied, so the members disagree.
# Needs root, nbdkit, libnbd-bin, iproute2 and e2fsprogs, and mounts only in namespaces of its own.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  (cd "$box" && apt-get -qq -o APT::Sandbox::User=root download etcd-{server,client}='3.4.23-*')
  for package in "$box"/*.deb; do dpkg -x "$package" "$box"; done
  unshare --mount --net --pid --fork --kill-child bash "$0" "$box"
  exit
fi
PATH=$1/usr/bin:$PATH:/usr/sbin:/sbin
cd "$1"
ip link set lo up
cat >attempt.sh <<'BASH'
set -eu
start() {
  local client=http://127.0.0.$1:2379 peer=http://127.0.0.$1:2380
  etcd --name "m$1" --data-dir "m$1/data" --listen-client-urls "$client" --listen-peer-urls "$peer" \
    --advertise-client-urls "$client" --initial-advertise-peer-urls "$peer" \
    --initial-cluster m1=http://127.0.0.1:2380,m2=http://127.0.0.2:2380,m3=http://127.0.0.3:2380 \
    2>>"m$1.log" &
  pids[$1]=$!
}
stop() { for m; do kill -9 "${pids[m]}" || true; wait "${pids[m]}" || true; done 2>/dev/null; }
ctl() { etcdctl --endpoints "127.0.0.$1:2379" --dial-timeout 30s --command-timeout 30s "${@:2}"; }
# Each value reaches new blocks of the WAL.
put() { ctl "$1" put "$2" "$(printf '%010000d' 0)" >/dev/null; }
keys() { for _ in 1 2 3; do ctl "$1" get "$2" --prefix --keys-only 2>/dev/null && return; done; }
id() { ctl 3 member list | grep ", m$1," | cut -d, -f1; }

mkdir m1 && mount -o loop,commit=600 fuse/device m1
losetup --direct-io=on "$(findmnt -no SOURCE m1)"
start 1; start 2; start 3
put 3 first
leader=$(for m in 1 2 3; do ctl $m endpoint status; done | grep ', true, false,' | cut -d: -f1)
ctl "${leader##*.}" move-leader "$(id 3)" >/dev/null
# Wait until m1 is idle, so that the next entry is the only write that fails.
sleep 2
[ "$1" = without ] || touch fail
put 3 during
sleep 1
stop 1; rm -f fail; start 1
keys 1 during >/dev/null
stop 2
for n in $(seq 10); do put 3 "acked-$n"; done
stop 1 3
# The power cut: only what has reached the device is kept.
cp --sparse=always disk cut && umount m1 && mount -o loop cut m1
start 1; start 2
keys 2 acked >on2 && keys 1 acked >on1
echo "$1 a failed sync: m2 has $(grep -c . on2) of 10, m1 has $(grep -c . on1)"
BASH

for when in without after; do
  mkdir -p "$1/$when/fuse" && cd "$1/$when"
  truncate -s 512M disk && mkfs.ext4 -q -b 4096 -E lazy_itable_init=0 disk
  # The disk of m1. Its writes fail while the file `fail` exists.
  nbdfuse fuse/device --command nbdkit -s --log=null --filter=error file disk \
    error-pwrite=EIO error-pwrite-rate=100% "error-pwrite-file=$PWD/fail" 2>nbd.log &
  until [ -e fuse/device ]; do kill -0 $! && sleep 0.05 || exit; done
  # Mount it where nbdfuse cannot be the last process, whose exit would wait for its own answers.
  unshare --mount --pid --fork bash ../attempt.sh "$when" | tee -a ../seen
done
grep -q "without.*m2 has 10 of" ../seen && grep -q "after.*m2 has 0 of" ../seen && exit
echo "this has changed"
exit 1

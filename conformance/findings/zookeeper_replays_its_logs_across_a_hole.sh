#!/usr/bin/env bash
# ZooKeeper 3.8.0 (Debian 12), defaults, three servers, ext4: a server whose log has lost a transaction
# in the middle replays the later ones, rejoins, and serves a tree without that transaction for good.
# Guess: the server stops at the hole, and fetches the rest from the leader; or it does not start.
# One sync of server 1 fails. The restarted server reads the transaction from the kernel's cache, and
# goes on in a new log. After a power cut the old log ends in the zeros that ZooKeeper has allocated in
# advance, which is a regular end. Its last zxid is current, so the leader sends it nothing.
# Seen: server 1 lists [after, before, zookeeper], also after `sync`. Without the failed sync it also
# lists `during`. The server logs "First digest mismatch", and goes on.
# Needs root, and Debian's zookeeper, nbdkit, libnbd-bin, iproute2 and e2fsprogs.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  unshare --mount --net --pid --fork --kill-child bash "$0" "$box"
  exit
fi
export PATH=$PATH:/usr/sbin CLASSPATH=/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar
ip link set lo up
cd "$1"
cat >attempt.sh <<'BASH'
set -eu
run() { exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC "$@"; }
start() { run org.apache.zookeeper.server.quorum.QuorumPeerMain $1.cfg >>$1.log 2>&1 & pids[$1]=$!; }
stop() { kill -9 "${pids[$1]}" || true; wait "${pids[$1]}" || true; } 2>/dev/null
serves() { (exec 3<>/dev/tcp/127.0.0.1/218$1; echo srvr >&3; grep -q ^Mode <&3) 2>/dev/null; }
await() { until serves $1; do sleep 0.3; done; }
ask() {
  printf '%s\n' "${@:2}" |
    (run org.apache.zookeeper.ZooKeeperMain -server 127.0.0.1:218$1 -waitforconnection 2>>client.log)
}

mkdir 1 2 3 && mount -o loop,commit=600 fuse/device 1
losetup --direct-io=on "$(findmnt -no SOURCE 1)"
for i in 1 2 3; do
  echo $i >$i/myid
  printf '%s\n' dataDir=./$i clientPort=218$i preAllocSize=256 admin.enableServer=false tickTime=2000 \
    initLimit=20 syncLimit=10 server.{1=127.0.0.1:2281:2381,2=127.0.0.1:2282:2382,3=127.0.0.1:2283:2383} \
    >$i.cfg
done
start 2; start 3; await 3; start 1; await 1
{
  echo "create /before"
  until grep -qa /before 1/version-2/log.*; do sleep 0.1; done 2>/dev/null
  sync -f 1
  [ "$1" = without ] || touch fail
  echo "create /during"
  until grep -qa /during 1/version-2/log.*; do sleep 0.1; done
  sleep 1
  kill -9 "${pids[1]}" 2>/dev/null || true
} | (run org.apache.zookeeper.ZooKeeperMain -server 127.0.0.1:2183 -waitforconnection >/dev/null 2>client.log)
grep -q '^Created /during' client.log
stop 1; rm -f fail; start 1; await 1
ask 1 "create /after" >/dev/null
sleep 1
stop 1
# The power cut: only what has reached the device is kept.
cp --sparse=always disk cut && umount 1 && mount -o loop cut 1
start 1; await 1
echo "$1 a failed sync, server 1 lists $(ask 1 "sync /" "ls /" | grep -o '\[.*zookeeper\]')"
BASH

for when in after without; do
  mkdir -p "$1/$when/fuse" && cd "$1/$when"
  truncate -s 64M disk && mkfs.ext4 -q -b 4096 -E lazy_itable_init=0 disk
  # The disk of server 1. Its writes fail while the file `fail` exists.
  nbdfuse fuse/device --command nbdkit -s --log=null --filter=error file disk \
    error-pwrite=EIO error-pwrite-rate=100% "error-pwrite-file=$PWD/fail" 2>nbd.log &
  until [ -e fuse/device ]; do kill -0 $! && sleep 0.05 || exit; done
  # Mount it where nbdfuse cannot be the last process, whose exit would wait for its own answers.
  unshare --mount --pid --fork timeout 100 bash ../attempt.sh "$when" 2>shell.log | tee -a ../seen
done
grep -q "^without.*before, during" ../seen && grep -q "^after.*after, before, zoo" ../seen && exit
echo "this has changed"
exit 1

#!/usr/bin/env bash
# ZooKeeper 3.8.0 (Debian 12), ext4, with the default `forceSync`: the followers of a new ensemble sync
# each transaction, but not their first snapshot. If the power fails before the kernel has written that,
# the file is empty, and they do not start beside their intact logs. Related: ZOOKEEPER-4005.
# Guess: all three servers start again.
# Seen: two end with "No snapshot found, but there are log entries". The control syncs the snapshots.
# Needs root, and Debian's zookeeper and e2fsprogs.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  unshare --mount --net --pid --fork --kill-child bash "$0" "$box"
  exit
fi
PATH=$PATH:/usr/sbin
export CLASSPATH=/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar
ip link set lo up
cd "$1"; mkdir disk
for i in 1 2 3; do
  printf '%s\n' dataDir=disk/$i clientPort=218$i preAllocSize=64 admin.enableServer=false tickTime=500 \
    initLimit=40 syncLimit=20 server.{1=127.0.0.1:2281:2381,2=127.0.0.1:2282:2382,3=127.0.0.1:2283:2383} \
    >$i.cfg
done

# Starts the servers, and waits until each has loaded its data, or has given up.
start() {
  for i in 1 2 3; do
    java -XX:TieredStopAtLevel=1 org.apache.zookeeper.server.quorum.QuorumPeerMain $i.cfg >$i.log 2>&1 &
  done
  for i in 1 2 3; do until grep -q 'LOOKING\|exiting abnormally' $i.log; do sleep 0.2; done; done
}
stop() { kill -9 $(jobs -p) || true; wait; } 2>/dev/null

# A copy of the mounted image has only what has reached the device, as after a power cut.
cut_power() { stop; cp image cut; umount disk; mount -o loop cut disk; }

check() {
  local before_the_cut=$1 expected=$2
  rm -f image cut; truncate -s 64M image; mkfs.ext4 -q image; mount -o loop,commit=600 image disk
  for i in 1 2 3; do mkdir disk/$i; echo $i >disk/$i/myid; done
  sync -f disk
  start
  java org.apache.zookeeper.ZooKeeperMain -waitforconnection create /order 2>&1 | grep -q '^Created /order'
  $before_the_cut disk/?/version-2/snapshot.*
  cut_power
  start
  refusing=$(grep -l 'No snapshot found, but there are log entries' ?.log | wc -l)
  stop
  umount disk
  echo "with $before_the_cut before the cut, $refusing servers refuse to start"
  [ "$refusing" = "$expected" ] || { echo "this has changed"; exit 1; }
}
check true 2
check sync 0

#!/usr/bin/env bash
# ZooKeeper 3.8.0 (Debian 12), three servers with the timeouts of its sample configuration: one slow sync
# on a follower leaves a hole in its log. No call fails, and no power is cut. The leader drops the
# follower, whose thread for the log then ends by an error, with transactions still in its queue. The
# follower has applied those in memory, so it asks the leader only for later ones. After its next
# restart it serves a tree without them. A healthy disk is no protection: a follower that was paused
# reads a burst of transactions just before it learns that it was dropped, with the same result.
# Guess: a follower that was dropped logs what it has applied, or fetches it again.
# Seen: "before the restart: [after, first, queued, zookeeper]", and
# "after the restart: [after, first, zookeeper]", also after `sync`. After six pauses, a restart took
# between 11 and 102 of 240 new entries from the follower's tree.
# Needs user namespaces, and Debian's zookeeper, strace and iproute2.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  unshare --map-root-user --net --pid --fork --kill-child --mount-proc bash "$0" "$box"
  exit
fi
export PATH=$PATH:/usr/sbin CLASSPATH=/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar
ip link set lo up
cd "$1"
run() { exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC "$@"; }
start() { run org.apache.zookeeper.server.quorum.QuorumPeerMain $1.cfg >>$1.log 2>&1 & pids[$1]=$!; }
serves() { (exec 3<>/dev/tcp/127.0.0.1/218$1; echo srvr >&3; grep -q ^Mode <&3) 2>/dev/null; }
await() { until serves $1; do sleep 0.3; done; }
restart() { { kill -9 "${pids[1]}"; wait "${pids[1]}" || true; } 2>/dev/null; start 1; await 1; }
client() { (run org.apache.zookeeper.ZooKeeperMain -server 127.0.0.1:218$1 -waitforconnection 2>>client.log); }
list() { printf 'sync /\nls /\n' | client 1 | grep -o '\[.*zookeeper\]'; }

for i in 1 2 3; do
  mkdir $i && echo $i >$i/myid
  printf '%s\n' dataDir=./$i clientPort=218$i preAllocSize=256 admin.enableServer=false tickTime=2000 \
    initLimit=10 syncLimit=5 server.{1=127.0.0.1:2281:2381,2=127.0.0.1:2282:2382,3=127.0.0.1:2283:2383} \
    >$i.cfg
done
start 2; start 3; await 3; start 1; await 1
echo "create /first" | client 3 >/dev/null

# The next sync of server 1 takes 20 s, and succeeds.
strace -f -o /dev/null -e inject=fdatasync:delay_exit=20s:when=1 -p "${pids[1]}" 2>strace.log &
tracer=$!
until grep -q attached strace.log; do sleep 0.1; done
echo "create /queued" | client 3 >/dev/null
until grep -q "fsync-ing the write ahead log" 1.log; do sleep 0.3; done
kill $tracer
sleep 2; await 1
echo "create /after" | client 3 >/dev/null

echo "before the restart: $(list)" | tee seen
restart
echo "after the restart: $(list)" | tee -a seen
printf '%s\n' 'before the restart: [after, first, queued, zookeeper]' \
  'after the restart: [after, first, zookeeper]' | cmp -s - seen || { echo "this has changed"; exit 1; }

# The pause is a race, and is therefore repeated.
for round in 1 2 3 4 5 6; do
  drops=$(grep -c GOODBYE 3.log)
  kill -STOP "${pids[1]}"
  seq -f "create /$round-%g" 40 | client 3 >/dev/null
  until [ "$(grep -c GOODBYE 3.log)" -gt "$drops" ]; do sleep 0.3; done
  kill -CONT "${pids[1]}"
  sleep 2; await 1
done
echo "create /last" | client 3 >/dev/null
before=$(list | wc -w)
restart
after=$(list | wc -w)
echo "after the pauses: $before entries before the restart, and $after after it"
((0 < after && after < before)) || { echo "this has changed"; exit 1; }

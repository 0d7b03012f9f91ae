#!/usr/bin/env bash
# etcd 3.4.23 (Debian 12), three members, a snapshot every 50 entries, 10 entries kept before it: a leader
# that has sent a snapshot does not trim its Raft log for the next 30 s, although the transfer has ended.
# Guess: a member that misses 100 writes always catches up by a snapshot.
# It does the first time. The second time it gets the log, and the leader says "skip compaction since there
# is an inflight snapshot". This is by design, and no setting shortens the time. So a test that repeats
# a catch-up tests the snapshot only once.
# Seen: "snapshots after three absences of 100 writes: 1 1 2"; the third begins 31 s after the second.
set -eu
box=$(mktemp -d)
pids=()
trap 'kill -9 "${pids[@]}" 2>/dev/null; wait 2>/dev/null; rm -rf "$box"' EXIT
cd "$box"
apt-get -qq -o APT::Sandbox::User=root download etcd-{server,client}='3.4.23-*'
for package in *.deb; do dpkg -x "$package" .; done
PATH=$box/usr/bin:$PATH

start() {
  local client=http://127.0.0.$1:23791 peer=http://127.0.0.$1:23801
  cat >"m$1.yml" <<YAML
name: m$1
data-dir: m$1
snapshot-count: 50
SnapshotCatchUpEntries: 10
pre-vote: true
listen-client-urls: $client
advertise-client-urls: $client
listen-peer-urls: $peer
initial-advertise-peer-urls: $peer
initial-cluster: m1=http://127.0.0.1:23801,m2=http://127.0.0.2:23801,m3=http://127.0.0.3:23801
YAML
  etcd --config-file "m$1.yml" 2>>"m$1.log" &
  pids[$1]=$!
}
ctl() { etcdctl --endpoints "127.0.0.$1:23791" --dial-timeout 30s --command-timeout 30s "${@:2}"; }

# The third member never leads, because the others have elected a leader before it starts.
start 1; start 2
ctl 1 put first 1 >/dev/null
start 3
ctl 3 get first >/dev/null

seen=
for pause in 0 0 31; do
  sleep $pause
  { kill -9 "${pids[3]}"; wait "${pids[3]}" || true; } 2>/dev/null
  for n in $(seq 100); do ctl 1 put key "$n" >/dev/null; done
  start 3
  ctl 3 get key >/dev/null
  seen+=" $(grep -c 'receiving database snapshot' m3.log)"
done
echo "snapshots after three absences of 100 writes:$seen"
grep -q 'skip compaction since there is an inflight snapshot' m1.log m2.log
[ "$seen" = " 1 1 2" ]

#!/usr/bin/env bash
# etcd 3.4.23 (Debian 12), three members: if one read of the newest `.snap` file fails with EIO at the
# start, etcd renames the intact file to `.snap.broken`, and goes on from an older snapshot. If the leader
# had sent that snapshot, the member's log has a gap there, so this start and every later one fail.
# Renaming the file back repairs the member.
# Guess: the start fails, and the next start on a healthy disk succeeds.
# Seen: "starts: yes in the control, no after the failed read, no on a healthy disk, yes after the renaming".
# Needs Debian's strace.
set -eu
box=$(mktemp -d)
pids=()
trap 'kill -9 "${pids[@]}" 2>/dev/null; wait 2>/dev/null; rm -rf "$box"' EXIT
cd "$box"
apt-get -qq -o APT::Sandbox::User=root download etcd-{server,client}='3.4.23-*'
for package in *.deb; do dpkg -x "$package" .; done
PATH=$box/usr/bin:$PATH

# start NUMBER [PREFIX...]. The two counts only save the 100,000 writes that a snapshot needs by default.
start() {
  local client=http://127.0.0.$1:23791 peer=http://127.0.0.$1:23801
  cat >"m$1.yml" <<YAML
name: m$1
data-dir: $box/m$1
snapshot-count: 50
SnapshotCatchUpEntries: 10
pre-vote: true
listen-client-urls: $client
advertise-client-urls: $client
listen-peer-urls: $peer
initial-advertise-peer-urls: $peer
initial-cluster: m1=http://127.0.0.1:23801,m2=http://127.0.0.2:23801,m3=http://127.0.0.3:23801
YAML
  "${@:2}" etcd --config-file "m$1.yml" 2>>"m$1.log" &
  pids[$1]=$!
}
ctl() { etcdctl --endpoints "127.0.0.$1:23791" --dial-timeout 10s --command-timeout 10s "${@:2}" &>/dev/null; }
stop() { { kill -9 "${pids[3]}"; wait "${pids[3]}"; } 2>/dev/null || true; }
starts() { start 3 "$@"; if ctl 3 put key value; then echo yes; else echo no; fi; stop; }

# The third member has a snapshot of its own, misses some writes, and catches up by the leader's snapshot.
start 1; start 2
ctl 1 put key 0
start 3
for n in $(seq 60); do ctl 3 put key "$n"; done
stop
for n in $(seq 100); do ctl 1 put key "$n"; done
starts >/dev/null
grep -q 'receiving database snapshot' m3.log

control=$(starts)
newest=$(ls "$box"/m3/member/snap/*.snap | tail -1)
faulty=$(starts strace -f -o calls -P "$newest" -e inject=read:error=EIO:when=1)
healthy=$(starts)
grep -o 'read wal error.*' m3.log | tail -1
mv "$newest.broken" "$newest"
renamed=$(starts)
echo "starts: $control in the control, $faulty after the failed read, $healthy on a healthy disk, $renamed after the renaming"
[ "$control $faulty $healthy $renamed" = "yes no no yes" ] || { echo "this has changed"; exit 1; }

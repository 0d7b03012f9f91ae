#!/usr/bin/env bash
# Restate 1.7.12 (npm, from its makers): `restatectl snapshots create` exits with 0 although the server
# has made no snapshot. A backup job that goes by the exit code takes the snapshot for made. Here the
# server has no destination for snapshots; a partition that has just started gives the same.
# Guess: the exit code is not 0.
# Seen: "Failed to create snapshot", and exit code 0.
# Needs npm, on Linux with x86-64.
set -eu
box=$(mktemp -d)
trap 'kill $(jobs -p); wait; rm -rf "$box"' EXIT
cd "$box"
npm install --silent --prefix . @restatedev/{restate-server,restatectl}-linux-x64@1.7.12
cat >restate.toml <<END
base-dir = "$box/data"
listen-mode = "tcp"
bind-address = "127.0.0.1:29101"
advertised-address = "http://127.0.0.1:29101"
default-num-partitions = 1
disable-telemetry = true
ingress.bind-address = "127.0.0.1:29100"
admin.bind-address = "127.0.0.1:29102"
END
node_modules/@restatedev/restate-server-linux-x64/bin/restate-server -c restate.toml >log 2>&1 &

control() {
  node_modules/@restatedev/restatectl-linux-x64/bin/restatectl -s http://127.0.0.1:29101 "$@" 2>&1
}

for _ in $(seq 60); do control partitions list | grep -q Active && break; sleep 0.5; done
code=0
output=$(control snapshots create) || code=$?
echo "exit code $code: $output"
[[ $code == 0 && $output == *"Failed to create snapshot"* ]] || { echo "this has changed"; exit 1; }

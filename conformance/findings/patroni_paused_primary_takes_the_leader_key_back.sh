#!/usr/bin/env bash
# Patroni 3.0.2, etcd 3.4.23 and PostgreSQL 15 (Debian 12), in strict synchronous mode: the primary's machine
# is frozen until its synchronous standby is promoted, and has acknowledged a commit. When the old primary
# wakes up, its cache of etcd still says that it leads. It gets a new lease, and writes the leader key
# without a condition. The new primary then demotes itself, and is rewound to the old one.
# Each machine has a member of etcd. Fixed by https://github.com/patroni/patroni/pull/2689.
# Guess: a primary that has lost its lease can get the leader key only if that key is absent.
# Seen: "the old primary leads again, and has 0 of 1 acknowledged rows", within a few attempts.
# Needs root, and Debian 12's patroni, python3-etcd, etcd-server, postgresql, curl and iproute2.
set -eu
if [ $$ != 1 ]; then
  patroni --version | grep -q ' 3.0.2$' || { echo "this needs Patroni 3.0.2"; exit 1; }
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  chown nobody "$box"
  unshare --net --pid --fork --kill-child --mount-proc bash "$0" "$box"
  exit
fi
PATH=$PATH:/usr/sbin:/usr/lib/postgresql/15/bin
cd "$1"
ip link set lo up

for n in 1 2 3; do
  cat >"etcd-n$n.yml" <<YAML
name: n$n
data-dir: etcd$n
pre-vote: true
enable-grpc-gateway: true
listen-client-urls: http://127.0.0.1:600$n
advertise-client-urls: http://127.0.0.1:600$n
listen-peer-urls: http://127.0.0.1:700$n
initial-advertise-peer-urls: http://127.0.0.1:700$n
initial-cluster: n1=http://127.0.0.1:7001,n2=http://127.0.0.1:7002,n3=http://127.0.0.1:7003
YAML
  etcd --config-file "etcd-n$n.yml" 2>"etcd$n.log" &
  cat >"n$n.yml" <<YAML
scope: finding
name: n$n
restapi: { listen: "127.0.0.1:800$n", connect_address: "127.0.0.1:800$n" }
etcd3: { hosts: ["127.0.0.1:600$n"], use_proxies: true }
bootstrap:
  dcs:
    { ttl: 8, loop_wait: 1, retry_timeout: 3, synchronous_mode: true, synchronous_mode_strict: true,
      postgresql: { use_pg_rewind: true } }
postgresql:
  { listen: "127.0.0.1:500$n", connect_address: "127.0.0.1:500$n", data_dir: "$PWD/n$n", pgpass: "$PWD/n$n.pass",
    authentication: { superuser: { username: admin }, replication: { username: admin } },
    pg_hba: ["host all,replication all all trust"], basebackup: { checkpoint: fast },
    parameters: { unix_socket_directories: "", shared_buffers: 1MB, wal_log_hints: "on" } }
YAML
  setpriv --reuid nobody --regid nogroup --clear-groups patroni "n$n.yml" 2>"n$n.log" >&2 &
done

sql() { psql -h 127.0.0.1 -p "500$1" -U admin -Atqc "$2" postgres; }
is() { curl -sf -m 1 -o /dev/null "http://127.0.0.1:800$1/$2"; }
# Waits for a role among some nodes, and prints the node that has it.
node_that_is() {
  while :; do
    for n in "${@:2}"; do is "$n" "$1" && echo "$n" && return; done
    sleep 0.3
  done
}
# Sends a signal to etcd, Patroni and PostgreSQL of a node. PostgreSQL's processes work in their data folder.
signal() {
  for process in /proc/[0-9]*; do
    if grep -qs "n$2.yml" "$process/cmdline" || [ "$(readlink "$process/cwd")" = "$PWD/n$2" ]; then
      kill "-$1" "${process#/proc/}" || true
    fi
  done 2>/dev/null
}
settle() {
  local primary
  until primary=$(node_that_is primary 1 2 3) &&
    [ "$(sql "$primary" "SELECT count(*) || ' ' || count(*) FILTER (WHERE sync_state = 'sync')
      FROM pg_stat_replication WHERE state = 'streaming'")" = "2 1" ]; do sleep 1; done 2>/dev/null
  node_that_is sync 1 2 3 >/dev/null
  sleep 3
  echo "$primary"
}

sql "$(settle)" "CREATE TABLE t (attempt int)"
for attempt in $(seq 8); do
  old=$(settle)
  signal STOP "$old"
  new=$(node_that_is primary $(seq 3 | grep -v "$old"))
  until sql "$new" "INSERT INTO t VALUES ($attempt)" 2>/dev/null; do sleep 0.3; done
  node_that_is sync $(seq 3 | grep -v "$old") >/dev/null
  signal CONT "$old"
  sleep 5
  leader=$(settle)
  rows=$(sql "$leader" "SELECT count(*) FROM t WHERE attempt = $attempt")
  echo "attempt $attempt: n$old was frozen, n$new took over, n$leader leads"
  if [ "$leader $rows" = "$old 0" ]; then
    echo "the old primary leads again, and has 0 of 1 acknowledged rows"
    exit
  fi
done
echo "this has changed"
exit 1

#!/usr/bin/env bash
# MariaDB 10.11.19 with Galera 26.4.23, `innodb_flush_log_at_trx_commit=1`, ext4: a node does not sync
# the files of a state transfer by rsync, the default method. It reports "Synced" and acknowledges
# commits. After a power cut its files are corrupt.
# Guess: a node that has acknowledged a commit starts after a power cut, and has that commit.
# Seen: "with a sync by hand: 12 of 12 rows"; without one, "InnoDB: Cannot apply log to [page id:
# space=9, page number=3] of corrupted file './test/t.ibd'". The donor keeps its data.
# Needs root, Debian 12, rsync, iproute2, e2fsprogs, and the libraries of mariadb-server-core.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  (cd "$box" && apt-get -qq -o APT::Sandbox::User=root download galera-4=26.4.23-0+deb12u1 \
    mariadb-{server,server-core,client-core}=1:10.11.19-0+deb12u1)
  for package in "$box"/*.deb; do dpkg -x "$package" "$box"; done
  unshare --mount --net --pid --mount-proc --fork --kill-child bash "$0" "$box"
  exit
fi
box=$1
PATH=$box/usr/sbin:$box/usr/bin:$PATH:/usr/sbin
ip link set lo up
# The donor's script runs `sync`. On a machine of its own, that would not reach the joiner's disk.
sync() { command sync --file-system "${1:-$box}"; }
export -f sync; export box

# Runs a program of MariaDB for node $1, as an unprivileged user.
on() {
  exec unshare --map-user=65534 --map-group=65534 "$2" --no-defaults --basedir="$box/usr" \
    --datadir="$PWD/n$1/data" --socket="$PWD/socket$1" --port="330$1" --skip-grant-tables \
    --innodb-log-file-size=16M --innodb-flush-log-at-trx-commit=1 "${@:3}" >>"n$1.log" 2>&1
}
join() {
  on "$1" mariadbd --wsrep-on --wsrep-provider="$box/usr/lib/galera/libgalera_smm.so" \
    --binlog-format=row --wsrep-cluster-address="gcomm://$2" --wsrep-node-address="127.0.0.1:45${1}0" \
    --wsrep-provider-options=gcache.size=16M --wsrep-sst-receive-address="127.0.0.1:45${1}5" &
}
sql() { mariadb --no-defaults --socket="socket$1" -Nse "$2" 2>/dev/null; }
# Repeats a statement on a node for up to a minute, while the newest server runs.
await() {
  for _ in $(seq 300); do
    sql "$1" "$2" && return
    kill -0 $! 2>/dev/null || break
    sleep 0.2
  done
  return 1
}

for mode in with without; do
  mkdir -p "$box/$mode"/n{1,2}; cd "$box/$mode"
  truncate -s 512M image; mkfs.ext4 -q image; mount -o loop,commit=600 image n2
  (on 1 mariadb-install-db); (on 2 mariadb-install-db); sync n2
  join 1 ""; donor=$!
  await 1 "CREATE TABLE test.t (k INT PRIMARY KEY); INSERT INTO test.t SELECT * FROM test.seq_1_to_10"
  join 2 127.0.0.1:4510
  await 2 "INSERT INTO test.t VALUES (11)"
  until sql 2 "SHOW STATUS LIKE 'wsrep_local_state_comment'" | grep -q Synced; do sleep 0.1; done
  [ $mode = without ] || sync n2
  sql 2 "INSERT INTO test.t VALUES (12)"
  { kill -9 $donor $!; wait; } 2>/dev/null
  # A copy of the mounted image has only what has reached the device, as after a power cut.
  cp image cut; umount -l n2; mount -o loop cut n2
  on 2 mariadbd &
  seen=$(await 2 "SELECT CONCAT(COUNT(*), ' of 12 rows') FROM test.t" || grep -m1 -o '.ERROR.*' n2.log)
  echo "$mode a sync by hand: $seen" | tee -a ../seen
  kill -9 $! 2>/dev/null || true; wait 2>/dev/null
done
grep -q "^with .*12 of 12" ../seen && grep -q "^without .*ERROR" ../seen && exit
echo "this has changed"
exit 1

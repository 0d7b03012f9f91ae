#!/usr/bin/env bash
# MariaDB 10.11.19 with Galera 26.4.23, without a binary log, which is the default: a large statement
# fails inside a transaction, and the client commits the rest. Its own node undoes the statement, but the
# other nodes apply nearly all of it. No fault is needed, and every node stays "Synced". A statement with
# few rows is undone everywhere, and with `log_bin` so is a large one.
# Guess: a statement that has failed changes nothing on any node.
# Seen, after error 1048 in the last of 1000 rows: "0 on its node, 988 on the other, which is Synced".
# Needs root, Debian 12, rsync, iproute2, and the libraries of mariadb-server-core.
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
# The script of a state transfer runs `sync`, which need not reach the machine's other disks.
sync() { :; }
export -f sync

# Runs a program of MariaDB for node $1, as an unprivileged user.
on() {
  exec unshare --map-user=65534 --map-group=65534 "$2" --no-defaults --basedir="$box/usr" \
    --datadir="$PWD/n$1" --socket="$PWD/socket$1" --port="330$1" --skip-grant-tables \
    --innodb-log-file-size=16M "${@:3}" >>"n$1.log" 2>&1
}
sql() { mariadb --no-defaults --socket="socket$1" --force -Ns test <<<"$2" 2>&1; }
# Starts node $1 with the peers $2, and waits until it is ready.
join() {
  (on "$1" mariadb-install-db)
  on "$1" mariadbd --wsrep-on --wsrep-provider="$box/usr/lib/galera/libgalera_smm.so" \
    --binlog-format=row --wsrep-cluster-address="gcomm://$2" --wsrep-node-address="127.0.0.1:45${1}0" \
    --wsrep-provider-options=gcache.size=16M --wsrep-sst-receive-address="127.0.0.1:45${1}5" \
    --wsrep-sync-wait=1 "--$binlog" &
  for _ in $(seq 240); do
    sql "$1" "SHOW STATUS LIKE 'wsrep_local_state_comment'" | grep -q Synced && return
    sleep 0.5
  done
  return 1
}

for binlog in log-bin skip-log-bin; do
  mkdir "$box/$binlog"; cd "$box/$binlog"
  join 1 ""; join 2 127.0.0.1:4510
  for rows in 10 1000; do
    sql 1 "CREATE TABLE t$rows (k INT PRIMARY KEY, v TEXT NOT NULL);
      BEGIN;
      INSERT INTO t$rows SELECT seq, IF(seq = $rows, NULL, REPEAT('x', 100)) FROM seq_1_to_$rows;
      COMMIT" >answer || true
    grep -q '^ERROR 1048' answer
    count="SELECT count(*) FROM t$rows"
    echo "$binlog, $rows rows: $(sql 1 "$count") on its node, $(sql 2 "$count") on the other," \
      "which is $(sql 2 "SHOW STATUS LIKE 'wsrep_local_state_comment'" | cut -f2)" | tee -a ../seen
  done
  { kill -9 $(jobs -p); wait; } 2>/dev/null
done
[ "$(grep -c ': 0 on its node, 0 on the other' ../seen)" = 3 ] &&
  grep -q '^skip-log-bin, 1000 rows: 0 on its node, 988 on the other, which is Synced' ../seen && exit
echo "this has changed"
exit 1

#!/usr/bin/env bash
# MariaDB 10.11.19: a server is restored to a full backup, and the next incremental backup is still
# based on one from before the restore. mariadb-backup selects pages by their LSN alone, and the restored
# server uses the same LSNs again. Every step reports success, and so does CHECK TABLE, but the result
# has the rows that the restore has undone, and lacks those committed since.
# Guess: the backup has what the server had, or mariadb-backup rejects a base from another history.
# Seen: "server: first,kept; backup: first,undone; check: OK".
# Needs Debian 12's mariadb-server and mariadb-backup.
set -eu
PATH=$PATH:/usr/sbin
mariadbd --version | grep -q 10.11.19- || { echo "this needs MariaDB 10.11.19"; exit 1; }
box=$(mktemp -d)
trap 'kill -9 $(jobs -p) 2>/dev/null || true; wait 2>/dev/null; rm -rf "$box"' EXIT
cd "$box"

options=(--no-defaults --datadir="$box/data" --user="$(id -un)" --innodb-log-file-size=16M)
sql() { mariadb --no-defaults --socket="$box/socket" -Ns test -e "$1"; }
backup() { mariadb-backup --no-defaults --socket="$box/socket" "$@" 2>>log; }
start() {
  mariadbd "${options[@]}" --socket="$box/socket" --skip-networking 2>>log &
  until sql "DO 1" 2>/dev/null; do kill -0 $!; sleep 0.1; done
}
stop() { kill $!; wait; }
# A clean restart makes a checkpoint, as a busy server does by itself.
commit() { sql "$1"; stop; start; }
# Restores the full backup and the given incremental ones.
restore() {
  stop; rm -rf data ready; cp -r full ready
  backup --prepare --target-dir=ready
  for one; do backup --prepare --target-dir=ready --incremental-dir="$one"; done
  backup --copy-back --target-dir=ready --datadir="$box/data"
  start
}
rows() { sql "SELECT GROUP_CONCAT(v ORDER BY k) FROM t"; }

mariadb-install-db "${options[@]}" >>log 2>&1; start
commit "CREATE TABLE t (k INT PRIMARY KEY, v TEXT); INSERT INTO t VALUES (1, 'first');
  CREATE TABLE other (k INT PRIMARY KEY)"
backup --backup --target-dir=full
commit "INSERT INTO t VALUES (2, 'undone'); INSERT INTO other SELECT * FROM seq_1_to_100"
backup --backup --target-dir=monday --incremental-basedir=full
restore
commit "INSERT INTO t VALUES (2, 'kept'); INSERT INTO other SELECT * FROM seq_1_to_200"
backup --backup --target-dir=tuesday --incremental-basedir=monday
seen="server: $(rows)"
restore monday tuesday
seen="$seen; backup: $(rows); check: $(sql "CHECK TABLE t" | cut -f4)"
echo "$seen"
[ "$seen" = "server: first,kept; backup: first,undone; check: OK" ] && exit
echo "this has changed"
exit 1

#!/usr/bin/env bash
# MariaDB 10.11.19, `innodb_flush_log_at_trx_commit=1`: a table is put back by DISCARD TABLESPACE and
# IMPORT TABLESPACE. The likely cause of what follows is that the redo log still says that the table's
# file is deleted. After a kill, the commits to the table since the import are gone. A
# backup by mariadb-backup reports success, and its `--prepare` deletes the table's file.
# Guess: a commit survives a kill, and a backup has every table.
# Seen, as the rows of the imported table and of another that the same transaction wrote:
#   with a restart after the import: after a kill 2 and 2, backup has t.ibd
#   without a restart after the import: after a kill 1 and 2, backup lacks t.ibd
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
  mariadbd "${options[@]}" --socket="$box/socket" --skip-networking \
    --innodb-flush-log-at-trx-commit=1 2>>log &
  until sql "DO 1" 2>/dev/null; do kill -0 $!; sleep 0.1; done
}
stop() { { kill "-$1" $!; wait; } 2>/dev/null; }

for mode in with without; do
  rm -rf data copy; mariadb-install-db "${options[@]}" >>log 2>&1; start
  sql "CREATE TABLE t (k INT PRIMARY KEY); CREATE TABLE other LIKE t;
    INSERT INTO t VALUES (1); INSERT INTO other VALUES (1)"
  sql "FLUSH TABLES t FOR EXPORT;
    system cp data/test/t.ibd data/test/t.cfg .
    UNLOCK TABLES; ALTER TABLE t DISCARD TABLESPACE"
  cp t.ibd t.cfg data/test
  sql "ALTER TABLE t IMPORT TABLESPACE"
  [ $mode = without ] || { stop TERM; start; }
  sql "BEGIN; INSERT INTO t VALUES (2); INSERT INTO other VALUES (2); COMMIT"
  backup --backup --target-dir=copy; backup --prepare --target-dir=copy
  [ -f copy/test/t.ibd ] && file=has || file=lacks
  stop KILL; start
  rows=$(sql "SELECT CONCAT(COUNT(*), ' and ', (SELECT COUNT(*) FROM other)) FROM t")
  echo "$mode a restart after the import: after a kill $rows, backup $file t.ibd" | tee -a seen
  stop KILL
done
grep -q "^with .*2 and 2, backup has" seen && grep -q "^without .*1 and 2, backup lacks" seen && exit
echo "this has changed"
exit 1

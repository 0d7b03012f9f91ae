#!/usr/bin/env bash
# MariaDB 10.11.19, an XA transaction that is prepared and then rolled back:
# 1. If mariadb-backup has run meanwhile, `--prepare --export` and IMPORT TABLESPACE give a table in which
#    the transaction's insert and delete are committed. No step reports an error.
# 2. XA ROLLBACK does not write the redo log before it answers. After a kill, the transaction is prepared
#    again, and holds its locks. The XA protocol allows that: a coordinator must roll it back once more.
# Guess: the export fails or lacks the transaction, and an acknowledged rollback is final.
# Seen: "after the rollback: 1", "after a kill: held is prepared", "imported: 2".
# Needs Debian 12's mariadb-server and mariadb-backup.
set -eu
PATH=$PATH:/usr/sbin
mariadbd --version | grep -q 10.11.19- || { echo "this needs MariaDB 10.11.19"; exit 1; }
box=$(mktemp -d)
trap 'kill -9 $(jobs -p) 2>/dev/null || true; wait 2>/dev/null; rm -rf "$box"' EXIT
cd "$box"

options=(--no-defaults --datadir="$box/data" --user="$(id -un)" --innodb-log-file-size=16M)
sql() { mariadb --no-defaults --socket="$box/socket" -Ns test -e "$1"; }
backup() { mariadb-backup --no-defaults --socket="$box/socket" --target-dir=copy "$@" 2>>log; }
start() {
  # The log is also written once a second. A longer interval keeps the kill ahead of that.
  mariadbd "${options[@]}" --socket="$box/socket" --skip-networking \
    --innodb-flush-log-at-trx-commit=1 --innodb-flush-log-at-timeout=60 2>>log &
  until sql "DO 1" 2>/dev/null; do kill -0 $!; sleep 0.1; done
}

mariadb-install-db "${options[@]}" >>log 2>&1
start
sql "CREATE TABLE t (k INT PRIMARY KEY); CREATE TABLE imported LIKE t; INSERT INTO t VALUES (1)"
sql "XA START 'held'; INSERT INTO t VALUES (2); DELETE FROM t WHERE k = 1; XA END 'held'; XA PREPARE 'held'"
backup --backup
echo "after the rollback: $(sql "XA ROLLBACK 'held'; SELECT k FROM t")" >seen
{ kill -9 $!; wait; } 2>/dev/null
start
echo "after a kill: $(sql "XA RECOVER" | cut -f4) is prepared" >>seen

backup --prepare --export
sql "ALTER TABLE imported DISCARD TABLESPACE"
for type in ibd cfg; do cp "copy/test/t.$type" "data/test/imported.$type"; done
echo "imported: $(sql "ALTER TABLE imported IMPORT TABLESPACE; SELECT k FROM imported")" >>seen
cat seen
printf '%s\n' 'after the rollback: 1' 'after a kill: held is prepared' 'imported: 2' | cmp -s - seen ||
  { echo "this has changed"; exit 1; }

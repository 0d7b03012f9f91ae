#!/usr/bin/env bash
# MariaDB 10.11.19 with InnoDB, SERIALIZABLE and `innodb_flush_log_at_trx_commit=1`: a transaction
# reads a row and commits, and after a kill of the server that version of the row has never existed.
# InnoDB releases a writer's locks before it writes its log, and a reader does not wait for the log.
# The writer has no acknowledgement. A binary log, which is off by default, prevents this. It is a
# known trade-off (MySQL bug 74303).
# Guess: what a serializable transaction has read is durable.
# Seen, with `strace` standing in for a slow disk: "--skip-log-bin: read 2, recovered 1". With a binary
# log, the reader waits for the writer's lock.
# Needs root, and Debian 12's mariadb-server and strace.
set -eu
PATH=$PATH:/usr/sbin
if [ $$ != 1 ]; then
  mariadbd --version | grep -q 10.11.19- || { echo "this needs MariaDB 10.11.19"; exit 1; }
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  unshare --mount --pid --mount-proc --fork --kill-child bash "$0" "$box"
  exit
fi
box=$1
cd "$box"

options=(--no-defaults --datadir="$box/data" --user=root --innodb-log-file-size=16M)
sql() { mariadb --no-defaults --socket="$box/socket" -Ns test -e "$1"; }
start() {
  mariadbd "${options[@]}" --socket="$box/socket" --skip-networking --sync-binlog=1 \
    --innodb-flush-log-at-trx-commit=1 --transaction-isolation=serializable "$1" 2>>log &
  server=$!
  until sql "DO 1" 2>/dev/null; do kill -0 $server; sleep 0.1; done
}
stop() { { kill -9 $server; wait; } 2>/dev/null || true; }

mariadb-install-db "${options[@]}" >>log 2>&1
for mode in --skip-log-bin --log-bin; do
  start $mode
  sql "CREATE OR REPLACE TABLE t (k INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 1)"
  strace -f -p $server -o /dev/null -P "$box/data/ib_logfile0" \
    -e inject=pwrite64:delay_enter=10s 2>"strace$mode" &
  until grep -qs attached "strace$mode"; do kill -0 $!; sleep 0.1; done
  sql "UPDATE t SET n = 2" 2>/dev/null &
  sleep 2
  read=$(sql "BEGIN; SET innodb_lock_wait_timeout = 1; SELECT n FROM t; COMMIT" 2>&1 | tail -1)
  stop; start $mode
  echo "$mode: read ${read##*: }, recovered $(sql "SELECT n FROM t")"
  stop
done | tee seen
diff seen - <<END || { echo "this has changed"; exit 1; }
--skip-log-bin: read 2, recovered 1
--log-bin: read Lock wait timeout exceeded; try restarting transaction, recovered 1
END

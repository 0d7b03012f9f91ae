#!/usr/bin/env bash
# MariaDB 10.11.19 with InnoDB, on ext4 with its defaults: after a power cut during `OPTIMIZE TABLE`,
# the whole server refuses to start. The rebuild renames the table's old `.ibd` file away, and the new
# one into its place. InnoDB syncs its log before each rename, but not the folder after it. If the log
# has both renames and the disk has neither, recovery reports a missing record, although both files
# are there.
# Guess: recovery repeats the renames from the log, so the table has its row.
# Seen: "with a sync by hand: 1 rows", and without one "InnoDB: Missing FILE_CREATE, ...".
# Needs root, and Debian 12's mariadb-server, e2fsprogs and strace.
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
cd "$box"; mkdir disk after

sql() { mariadb --no-defaults --socket="$box/socket" -Ns test -e "$1"; }
on() { exec "$2" --no-defaults --datadir="$box/$1" --user=root --innodb-log-file-size=16M "${@:3}"; }
start() {
  on "$1" mariadbd --socket="$box/socket" --skip-networking 2>log &
  server=$!
  until sql "DO 1"; do kill -0 $server || return; sleep 0.1; done
} 2>/dev/null
stop() { { kill -9 $server; wait; } 2>/dev/null || true; }
# A copy of the mounted image has only what has reached the device, as after a power cut.
cut_power() { umount -q after || true; cp image cut; mount -o loop cut after; }

truncate -s 256M image; mkfs.ext4 -q image; mount -o loop image disk
for mode in with without; do
  (on disk/$mode mariadb-install-db) >log 2>&1
  start disk/$mode
  sql "CREATE TABLE t (k INT PRIMARY KEY); INSERT INTO t VALUES (1)"
  sync --file-system disk
  # The power fails just before the second rename.
  strace -f -p $server -e trace=rename -e inject=rename:signal=KILL:when=2 2>strace-$mode &
  until grep -qs attached strace-$mode; do kill -0 $!; sleep 0.1; done
  { sql "OPTIMIZE TABLE t" || true; stop; } 2>/dev/null
  [ $mode = without ] || sync --file-system disk
  cut_power
  printf '%s a sync by hand: ' $mode
  if start after/$mode; then sql "SELECT CONCAT(COUNT(*), ' rows') FROM t"; else grep -m1 ERROR log; fi
  stop
done | tee seen
[ "$(grep -cE '^with a .*: 1 rows|^without a .*Missing FILE_CREATE' seen)" = 2 ] && exit
echo "this has changed"
exit 1

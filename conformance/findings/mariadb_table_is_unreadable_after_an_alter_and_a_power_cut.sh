#!/usr/bin/env bash
# MariaDB 10.11.19 with InnoDB, on ext4 with its defaults: a power cut soon after `ALTER TABLE ... ADD
# COLUMN` has succeeded leaves a table that cannot be read. InnoDB has the new columns. The rename of
# the new `.frm` file was not synced, so the old file is back, and recovery does not rename it again.
# The window ends with the next commit of the file system's journal, after at most 5 s by default.
# Guess: `ALTER TABLE` is crash-safe since 10.6, so the table has its row, with or without the column.
# Seen: "with a sync by hand: 1 rows", and without one "Table 't' is marked as crashed".
# Needs root, and Debian 12's mariadb-server and e2fsprogs.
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
  on "$1" mariadbd --socket="$box/socket" --skip-networking 2>>log &
  until sql "DO 1" 2>/dev/null; do kill -0 $!; sleep 0.1; done
}
stop() { { kill -9 $!; wait; } 2>/dev/null || true; }
# A copy of the mounted image has only what has reached the device, as after a power cut.
cut_power() { umount -q after || true; cp image cut; mount -o loop cut after; }

truncate -s 256M image; mkfs.ext4 -q image; mount -o loop image disk
(on disk/data mariadb-install-db) >>log 2>&1
for mode in with without; do
  start disk/data
  sql "CREATE OR REPLACE TABLE t (k INT PRIMARY KEY); INSERT INTO t VALUES (1)"
  sync --file-system disk
  sql "ALTER TABLE t ADD COLUMN extra INT"
  [ $mode = without ] || sync --file-system disk
  stop; cut_power; start after/data
  rows=$(sql "SELECT CONCAT(COUNT(*), ' rows') FROM t" 2>&1 | tail -1)
  echo "$mode a sync by hand: $rows"
  stop
done | tee seen
[ "$(grep -cE '^with a .*: 1 rows|^without a .*marked as crashed' seen)" = 2 ] && exit
echo "this has changed"
exit 1

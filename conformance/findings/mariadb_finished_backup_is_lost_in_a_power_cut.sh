#!/usr/bin/env bash
# MariaDB 10.11.19, ext4: `mariadb-backup --backup`, `mariadb-backup --copy-back` and `mariadb-dump
# --result-file` report success without a sync of what they have written. After a power cut the backup
# is gone. A restored server also acknowledges commits while its own files are not on the disk.
# Guess: a backup that has succeeded survives a power cut, and so does a commit after a restore.
# Seen: "backup: 201 files, after the cut 0", "dump: 1 files, after the cut 0", "restore with a sync by
# hand: 2 rows", and without one the server does not start: "Size of control file is smaller than
# expected".
# Needs root, and Debian 12's mariadb-server, mariadb-backup and e2fsprogs.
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
backup() { mariadb-backup --no-defaults --socket="$box/socket" "$@" 2>>log; }
on() { exec "$2" --no-defaults --datadir="$box/$1" --user=root --innodb-log-file-size=16M "${@:3}"; }
start() {
  on "$1" mariadbd --socket="$box/socket" --skip-networking --innodb-flush-log-at-trx-commit=1 2>>log &
  until sql "DO 1" 2>/dev/null; do kill -0 $! 2>/dev/null || return 1; sleep 0.1; done
}
stop() { { kill -9 $!; wait; } 2>/dev/null || true; }
# A copy of the mounted image has only what has reached the device, as after a power cut.
cut_power() { umount -q after || true; cp image cut; mount -o loop cut after; }
files() { find "$1" -type f -size +0 2>/dev/null | wc -l; }

truncate -s 512M image; mkfs.ext4 -q image; mount -o loop,commit=600 image disk
(on data mariadb-install-db) >>log 2>&1; start data
sql "CREATE TABLE t (k INT PRIMARY KEY); INSERT INTO t VALUES (1)"
{
  backup --backup --target-dir=disk/backup
  mariadb-dump --no-defaults --socket="$box/socket" --result-file=disk/dump test
  cut_power
  for one in backup dump; do echo "$one: $(files disk/$one) files, after the cut $(files after/$one)"; done
  stop
  backup --prepare --target-dir=disk/backup
  for mode in with without; do
    backup --copy-back --target-dir=disk/backup --datadir="$box/disk/$mode"
    [ $mode = without ] || sync --file-system disk
    start disk/$mode; sql "INSERT INTO t VALUES (2)"; stop
    cut_power; : >log
    if start after/$mode; then rows=$(sql "SELECT CONCAT(COUNT(*), ' rows') FROM t")
    else rows=$(grep -m1 -o '.ERROR.*' log); fi
    echo "restore $mode a sync by hand: $rows"
    stop
  done
} >seen
cat seen
[ "$(grep -cE 'after the cut 0$|with a .*: 2 rows|without a .*ERROR' seen)" = 4 ] && exit
echo "this has changed"
exit 1

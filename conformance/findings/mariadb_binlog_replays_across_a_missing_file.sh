#!/usr/bin/env bash
# MariaDB 10.11.19: `mariadb-binlog --gtid-strict-mode` takes binary logs of which the middle one is
# missing, prints no warning, and exits with 0. The restore then has a later commit without an earlier one.
# Each file begins with the position at which the last one ended, and with `-vvv` the tool does warn. Its
# help promises only that the sequence numbers grow.
# Guess: the strict mode refuses a gap.
# Seen: "exit code 0, 0 warnings, restored rows 1,3; with -vvv 1 warning".
# Needs Debian 12's mariadb-server.
set -eu
PATH=$PATH:/usr/sbin
mariadbd --version | grep -q 10.11.19- || { echo "this needs MariaDB 10.11.19"; exit 1; }
box=$(mktemp -d)
trap 'kill -9 $(jobs -p) 2>/dev/null || true; wait 2>/dev/null; rm -rf "$box"' EXIT
cd "$box"

options=(--no-defaults --datadir="$box/data" --user="$(id -un)" --innodb-log-file-size=16M)
sql() { mariadb --no-defaults --socket="$box/socket" -Ns test "$@"; }
mariadb-install-db "${options[@]}" >>log 2>&1
mariadbd "${options[@]}" --socket="$box/socket" --skip-networking --log-bin=binlog --gtid-strict-mode 2>>log &
until sql -e "DO 1" 2>/dev/null; do kill -0 $!; sleep 0.1; done

sql -e "CREATE TABLE t (k INT PRIMARY KEY)"
for k in 1 2 3; do sql -e "INSERT INTO t VALUES ($k); FLUSH BINARY LOGS"; done
cp data/binlog.00000[13] .
sql -e "DROP TABLE t; RESET MASTER"

dump() { mariadb-binlog --no-defaults --gtid-strict-mode "$@" binlog.00000[13]; }
code=0
dump >statements 2>warnings || code=$?
sql <statements
verbose=$(dump -vvv 2>&1 | grep -c 'Binary logs are missing data' || true)
seen="exit code $code, $(wc -l <warnings) warnings, restored rows $(sql -e "SELECT GROUP_CONCAT(k) FROM t"); with -vvv $verbose warning"
echo "$seen"
[ "$seen" = "exit code 0, 0 warnings, restored rows 1,3; with -vvv 1 warning" ] || { echo "this has changed"; exit 1; }

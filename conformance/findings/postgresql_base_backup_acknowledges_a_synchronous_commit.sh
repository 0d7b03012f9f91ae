#!/usr/bin/env bash
# PostgreSQL 18.6: with synchronous_standby_names = '*', a running pg_basebackup counts as the
# synchronous standby. A commit that waits because the only standby is down is acknowledged, without a
# warning, as soon as someone takes a backup. A failover to that standby then loses the commit.
# Patroni 3.0.2 sets '*' in its strict mode while it has no standby. A list of names is safe.
# Guess: a backup is no standby, so the commit goes on waiting.
# Seen: "with 'standby': 1 waiting"; "with '*': 0 waiting, INSERT 0 1"; "promoted standby: 0 rows".
set -eu
box=$(mktemp -d)
as=()
pg() { "${as[@]}" "$box/pg/bin/$@"; }
stop() { [ ! -e "$1/postmaster.pid" ] || pg pg_ctl -s -D "$1" -m immediate stop; }
trap 'stop primary; stop standby; rm -rf "$box"' EXIT
mkdir "$box/run"
cd "$box/run"
micromamba create -q -y -p "$box/pg" -c conda-forge postgresql=18.6 >/dev/null
if [ "$(id -u)" = 0 ]; then # PostgreSQL does not run as root
  chmod 755 .. && chown nobody . && as=(runuser -u nobody --)
fi
export PGHOST=$box/run PGUSER=postgres
start() { pg pg_ctl -s -D "$1" -l "$1.log" start -o "-k $PGHOST -c listen_addresses="; }
sql() { pg psql -XAtc "$1"; }
waiting() { sql "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"; }
wait_for() {
  sql "ALTER SYSTEM SET synchronous_standby_names = '$1'" >/dev/null
  pg pg_ctl -s -D primary reload
  sleep 2
}
back_up() {
  # The limit makes the backup last some seconds, as that of any real database does.
  pg pg_basebackup -D "$1" --checkpoint=fast --max-rate=8M
  sleep 2
}

pg initdb -D primary -U postgres -A trust --locale=C --no-sync >/dev/null
start primary
sql "CREATE TABLE paid (id int)" >/dev/null
pg pg_basebackup -D standby --checkpoint=fast --write-recovery-conf
wait_for standby
sql "INSERT INTO paid VALUES (1)" >answer 2>&1 &
sleep 2
back_up first
echo "with 'standby': $(waiting) waiting" >seen
wait_for '*'
[ "$(waiting)" = 1 ]
back_up second
echo "with '*': $(waiting) waiting, $(cat answer)" >>seen
stop primary
start standby
pg pg_ctl -s -D standby promote
echo "promoted standby: $(sql "SELECT count(*) FROM paid") rows" >>seen

cat seen
[ "$(cat seen)" = "with 'standby': 1 waiting
with '*': 0 waiting, INSERT 0 1
promoted standby: 0 rows" ] || { echo "this has changed"; exit 1; }

#!/usr/bin/env bash
# PostgreSQL 18.6: with synchronous_commit=on and no standby there, a procedure that commits ends with
# success when statement_timeout strikes. The timeout only cancels the wait for the standby: there is no
# error, the procedure goes on, and its row is on the primary alone. The one sign is a warning, and with
# client_min_messages=error there is none. Elsewhere in a procedure the same timeout is an error.
# Seen: "CALL" with a warning; "CALL" alone; an error for pg_sleep; "2 rows, 0 standbys".
set -eu
box=$(mktemp -d)
as=()
trap '"${as[@]}" "$box/pg/bin/pg_ctl" -s -D "$box/run/data" -m immediate stop || :; rm -rf "$box"' EXIT
cd "$box"
micromamba create -q -y -p "$box/pg" -c conda-forge postgresql=18.6 >/dev/null
mkdir run
if [ "$(id -u)" = 0 ]; then # PostgreSQL does not run as root
  chmod 755 . && chown nobody run && as=(runuser -u nobody --)
fi
"${as[@]}" pg/bin/initdb -D run/data -U postgres -A trust --locale=C --no-sync >/dev/null
"${as[@]}" pg/bin/pg_ctl -s -D run/data -l run/log start \
  -o "-k $box/run -c listen_addresses= -c synchronous_standby_names=standby"
seen=$(pg/bin/psql -XAt -v VERBOSITY=terse -h "$box/run" -U postgres 2>&1 <<'SQL' | grep -v '^SET\|^CREATE'
SET synchronous_commit = local;
CREATE TABLE paid (id int);
CREATE PROCEDURE pay(id int) LANGUAGE plpgsql AS 'BEGIN INSERT INTO paid VALUES (id); COMMIT; END';
CREATE PROCEDURE nap() LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(10); END';
SET synchronous_commit = on;
SET statement_timeout = '2s';
CALL pay(1);
SET client_min_messages = error;
CALL pay(2);
CALL nap();
SELECT format('%s rows, %s standbys', count(*), (SELECT count(*) FROM pg_stat_replication)) FROM paid;
SQL
)
echo "$seen"
[ "$seen" = 'WARNING:  canceling wait for synchronous replication due to user request
CALL
CALL
ERROR:  canceling statement due to statement timeout
2 rows, 0 standbys' ] || { echo "this has changed"; exit 1; }

-- How many replicas a client waits for: WAIT 1.
CREATE MACRO replicas_needed() AS 1;

-- trace
-- A new primary reuses offsets, so each primary has a term: 1, then 2.
SELECT 'order' AS clock, 'Redis' AS system, true AS terms;

-- declares
-- The client samples the offsets of the servers: a server may have more.
SELECT 'scl' AS polled;

-- group
-- write: the primary and the replicas that confirm an order. read: enough servers to overlap them.
SELECT 'redis' AS pg, 'redis1,redis2,redis3' AS members,
  (1 + replicas_needed()) || '/all' AS write, (3 - replicas_needed()) || '/all' AS read;

-- write
SELECT file, row, "offset" AS lsn, 'redis' AS pg, lag("offset", 1, 0) OVER (ORDER BY row) AS prev,
  key AS txn, true AS cpl, true AS commit, 1 AS term
FROM log WHERE key IS NOT NULL;

-- scl
-- The offset of each server when WAIT returns. The primary has all its own writes.
SELECT file, row, seg, lsn, 1 AS term
FROM (SELECT file, row, "offset" AS redis1, redis2, redis3 FROM log)
UNPIVOT (lsn FOR seg IN (redis1, redis2, redis3));

-- commit-acked
SELECT file, row, key AS txn, "offset" AS scn, 1 AS term
FROM log WHERE replicas >= replicas_needed();

-- commit-unknown
SELECT file, row, key AS txn, 'WAIT answered ' || replicas AS why
FROM log WHERE replicas < replicas_needed();

-- The state of each server after the failover. The new primary continued from second_repl_offset.
CREATE VIEW asked AS
SELECT file, max(row) AS row, regexp_extract(file, 'redis\d') AS server,
  max(regexp_extract(text, 'second_repl_offset:(\d+)', 1)) FILTER (text LIKE 'second_repl%') AS next,
  bool_or(text LIKE 'role:master%') AS leads
FROM log WHERE text IS NOT NULL GROUP BY file;

-- recovery
SELECT file, row, 2 AS vepoch, (SELECT string_agg(server, ',') FROM asked) AS responders,
  (SELECT coalesce(max("offset"), 0) FROM log WHERE "offset" < next::BIGINT) AS "from", 1 AS term
FROM asked WHERE leads;

-- ignore
-- The lines of INFO need no events of their own: the view `asked` aggregates them.
SELECT file, row FROM log WHERE text IS NOT NULL;

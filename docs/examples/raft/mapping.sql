-- trace
-- With terms, a record is named by its term and its index.
SELECT true AS terms, 'wall' AS clock, 2000 AS error;

-- group
SELECT 'p0' AS pg, 'n1,n2,n3' AS members, '2/all' AS write, '2/all' AS read;

-- initial
SELECT 0 AS lsn;

-- write
SELECT file, row, node AS by, ts AS t,
  index AS lsn, term, index - 1 AS prev, prev_term AS pterm,
  'p0' AS pg, req AS txn, true AS cpl, true AS commit
FROM log WHERE msg = 'append';

-- store
SELECT file, row, node AS by, ts AS t,
  node AS seg, index AS lsn, term
FROM log WHERE msg = 'fsynced';

-- ack
SELECT file, row, node AS by, ts AS t,
  peer AS seg, index AS lsn, index AS scl, term
FROM log WHERE msg = 'replicated';

-- commit-acked
SELECT file, row, node AS by, ts AS t,
  req AS txn, index AS scn, term
FROM log WHERE msg = 'commit';

-- recovery
SELECT file, row, node AS by, ts AS t,
  log.term AS vepoch, votes AS responders, last.index AS "from", last.term AS term
FROM log WHERE msg = 'became leader';

-- commit-unknown
SELECT file, row, 'client' AS by, "end" AS t, req AS txn
FROM log WHERE status = 'timeout';

-- ignore
-- The leader's log has the votes, the end of the log that is kept, and the answers to the client.
SELECT file, row FROM log WHERE msg IN ('started', 'voted', 'truncated') OR status = 'ok';

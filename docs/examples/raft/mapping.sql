-- A record is named by its term and its index, both hexadecimal.
CREATE MACRO lsn_of(term, index) AS printf('%X/%X', term, index);

-- trace
SELECT true AS terms, 'wall' AS clock, 2000 AS error;

-- group
SELECT 'p0' AS pg, 'n1,n2,n3' AS members, '2/all' AS write, '2/all' AS read;

-- write
SELECT file, row, node AS by, ts AS t,
  lsn_of(term, index) AS lsn, lsn_of(prev_term, index - 1) AS prev,
  'p0' AS pg, req AS txn, true AS cpl, true AS commit
FROM log WHERE msg = 'append';

-- store
SELECT file, row, node AS by, ts AS t,
  node AS seg, lsn_of(term, index) AS lsn
FROM log WHERE msg = 'fsynced';

-- ack
SELECT file, row, node AS by, ts AS t,
  peer AS seg, lsn_of(term, index) AS lsn, lsn AS scl
FROM log WHERE msg = 'replicated';

-- commit-acked
SELECT file, row, node AS by, ts AS t,
  req AS txn, lsn_of(term, index) AS scn
FROM log WHERE msg = 'commit';

-- recovery
SELECT file, row, node AS by, ts AS t,
  term AS vepoch, votes AS responders, lsn_of(last.term, last.index) AS vcl,
  vcl AS vdl, vcl AS "from", lsn_of(term, 0) AS "to"
FROM log WHERE msg = 'became leader';

-- commit-unknown
SELECT file, row, 'client' AS by, "end" AS t, req AS txn
FROM log WHERE status = 'timeout';

-- ignore
-- The leader's log has the votes, the end of the log that is kept, and the answers to the client.
SELECT file, row FROM log WHERE msg IN ('started', 'voted', 'truncated') OR status = 'ok';

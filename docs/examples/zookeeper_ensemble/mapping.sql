-- trace
-- A zxid contains its epoch and is never reused, so the trace needs no terms.
SELECT 'order' AS clock, 'ZooKeeper' AS system;

-- declares
-- A dump shows what is left on a disk. A server may have stored more, and lost it since.
SELECT 'store' AS polled;

-- group
SELECT 'zk' AS pg, 'zk1,zk2,zk3' AS members, '2/all' AS write, '2/all' AS read;

-- initial
-- The ensemble has begun empty, so an acknowledged zxid before the first one in the logs is lost.
SELECT 0 AS lsn;

-- 2/3 for the zxid 0x200000003: the epoch of the leader, and its counter.
CREATE MACRO lsn_of(zxid) AS format('{:x}/{:x}', zxid >> 32, zxid & 4294967295);

CREATE MACRO server_of(file) AS regexp_extract(file, '(zk\d)[^/]*$', 1);

-- Each server has a line for each transaction: "... zxid 0x100000003 create /order2,..."
CREATE VIEW stored AS
SELECT server_of(file) AS server, id,
  lag(id, 1, 0) OVER (PARTITION BY file ORDER BY row) AS before,
  nullif(regexp_extract(text, ' create ([^,]+)', 1), '') AS created
FROM (
  SELECT *, regexp_extract(text, 'zxid (0x\w+)', 1)::BIGINT AS id
  FROM log WHERE text LIKE '% zxid %'
  -- A server that catches up may log transactions again that it already has.
  QUALIFY row = min(row) OVER (PARTITION BY file, id)
);

-- Each snapshot has a line, named by its last zxid: "zk1/version-2/snapshot.100000004"
CREATE VIEW snapshots AS
SELECT server_of(file) AS server, ('0x' || regexp_extract(text, '\w+$'))::BIGINT AS id
FROM log WHERE text LIKE '%/snapshot.%';

-- A server that is far behind is sent a snapshot, and its log has a gap. The snapshot contains
-- what a peer logged before a zxid that both servers have.
CREATE VIEW copied AS
SELECT shared.server, old.id
FROM (
  SELECT own.server, peer.server AS peer, max(id) AS id
  FROM (SELECT server, id FROM stored UNION FROM snapshots) own JOIN stored peer USING (id)
  GROUP BY ALL
) shared JOIN stored old ON old.server = shared.peer AND old.id <= shared.id
WHERE old.id <= (SELECT max(id) FROM snapshots WHERE server = shared.server);

-- The logs have no common clock, so all events are placed in zxid order, as if in one log.

-- write
SELECT 'zk' AS file, id AS row, lsn_of(id) AS lsn, 'zk' AS pg, lsn_of(max(before)) AS prev,
  created AS txn, true AS cpl, created IS NOT NULL AS commit, id >> 32 AS vepoch
FROM stored GROUP BY id, created;

-- store
SELECT 'zk' AS file, id AS row, server AS seg, lsn_of(id) AS lsn
FROM (SELECT server, id FROM stored UNION FROM copied) ORDER BY id, server;

-- commit-acked
SELECT 'zk' AS file, zxid AS row, path AS txn, lsn_of(zxid) AS scn FROM log WHERE path IS NOT NULL;

-- ignore
-- All rows are ignored, because the queries above place events by zxid, not by row.
SELECT file, row FROM log WHERE text IS NOT NULL OR path IS NOT NULL;

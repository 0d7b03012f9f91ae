-- trace
SELECT 'order' AS clock, 'ZooKeeper' AS system, true AS terms;

-- group
SELECT 'zk' AS pg, 'zk1,zk2,zk3' AS members, '2/all' AS write, '2/all' AS read;

-- 2/3 for the zxid 0x200000003: the epoch of the leader, and its counter.
CREATE MACRO lsn_of(zxid) AS format('{:x}/{:x}', zxid >> 32, zxid & 4294967295);

-- Each server has a line for each transaction: "... zxid 0x100000003 create /order2,..."
CREATE VIEW stored AS
SELECT regexp_extract(file, 'zk\d') AS server, id,
  lag(id, 1, 0) OVER (PARTITION BY file ORDER BY row) AS before,
  nullif(regexp_extract(text, ' create ([^,]+)', 1), '') AS created
FROM (
  SELECT *, regexp_extract(text, 'zxid (0x\w+)', 1)::BIGINT AS id
  FROM log WHERE text LIKE '% zxid %'
);

-- No log tells when something happened to the others: all stands in the order of zxids, as if in one.

-- write
SELECT 'zk' AS file, id AS row, lsn_of(id) AS lsn, 'zk' AS pg, lsn_of(max(before)) AS prev,
  created AS txn, true AS cpl, created IS NOT NULL AS commit
FROM stored GROUP BY id, created;

-- store
SELECT 'zk' AS file, id AS row, server AS seg, lsn_of(id) AS lsn FROM stored;

-- commit-acked
SELECT 'zk' AS file, zxid AS row, path AS txn, lsn_of(zxid) AS scn FROM log WHERE path IS NOT NULL;

-- ignore
-- No event stands at its own row here: the queries above place them by zxid.
SELECT file, row FROM log WHERE text IS NOT NULL OR path IS NOT NULL;

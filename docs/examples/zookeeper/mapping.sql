-- trace
SELECT 'order' AS clock, 'ZooKeeper 3.9' AS system;

-- group
SELECT 'zk' AS pg, 'zk1,zk2,zk3' AS members, '2/all' AS write, '2/all' AS read;

-- Each server has a line for each transaction: "... zxid 0x100000003 create '/orders/1,..."
CREATE VIEW stored AS
SELECT file, row, regexp_extract(file, 'zk\d') AS server,
  regexp_extract(text, 'zxid (0x\w+)', 1)::BIGINT AS zxid,
  nullif(regexp_extract(text, 'create ''([^,]+)', 1), '') AS path
FROM log WHERE text LIKE '% zxid %';

-- 1/3 for the zxid 0x100000003: the epoch of the leader, and its counter.
CREATE MACRO lsn_of(zxid) AS format('{:x}/{:x}', zxid >> 32, zxid & 4294967295);

-- write
-- No log records the leader's writes, so they are placed first, in zxid order.
SELECT 'leader' AS file, 0 AS row, lsn_of(zxid) AS lsn, 'zk' AS pg,
  lsn_of(lag(zxid, 1, 0) OVER (ORDER BY zxid)) AS prev,
  path AS txn, true AS cpl, path IS NOT NULL AS commit, zxid >> 32 AS vepoch
FROM (SELECT DISTINCT zxid, path FROM stored) ORDER BY zxid;

-- store
SELECT file, row, server AS seg, lsn_of(zxid) AS lsn FROM stored;

-- commit-acked
SELECT file, row, path AS txn, lsn_of(czxid) AS scn FROM log WHERE result = 'ok';

-- commit-unknown
SELECT file, row, path AS txn, result AS why FROM log WHERE result = 'ConnectionLoss';

-- ignore
SELECT file, row FROM log WHERE text LIKE 'ZooKeeper Transactional Log%' OR text LIKE 'EOF reached%';

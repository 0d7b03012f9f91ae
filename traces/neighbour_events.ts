/**
 * The part of the vocabulary for the designs that Aurora's is compared with, and for the services
 * around it. Only a trace with `profile=neighbours` may have these kinds.
 *
 * @module
 */

const TRANSACTION = ["name", "The transaction."] as const;
const PAGE = ["name", "The page or row."] as const;
const FOLLOWER = ["name", "The replica, subscriber or Region."] as const;
const SESSION = ["name", "The session of a client."] as const;

/** Each kind: its meaning, and its fields in the order in which they are printed. */
export const NEIGHBOUR_EVENTS = {
  // A log and its pages on disks.
  disks: ["The disks that keep a classic log, and how many of them a commit waits for.", {
    nodes: ["names", "The disks, each once."],
    quorum: ["number", "How many: from one to all."],
    binlog: ["flag", "A commit waits for its binlog, too."],
    doublewrite: ["flag", "A page goes to a double-write buffer before it is written in place."],
  }],
  "log-append": ["A classic log got a record, in memory: a change, a commit, or both.", {
    node: [
      "name",
      "The node that owns the log. Only the primary's is checked: the first, until a `takeover`.",
    ],
    lsn: ["lsn", "Its LSN. Unless the first is 1, the trace begins in the middle of the log."],
    txn: ["name", "The transaction. Its name may come again once it has ended."],
    page: ["name?", "The page or row that it changes."],
    session: ["name?", "The session that forwarded the transaction."],
    image: ["flag", "It holds the whole page."],
    commit: ["flag", "It commits `txn`."],
  }],
  "disk-write": ["A disk got a log up to an LSN, or a page with that page LSN.", {
    node: ["name", "The disk."],
    what: [["redo", "binlog", "double-write", "page", "metadata"], "The kind of write."],
    lsn: ["lsn", "The end of the log, or the page LSN."],
    page: ["name?", "The page."],
  }],
  "page-torn": ["A crash left a page half written.", { page: PAGE }],
  checkpoint: [
    "A checkpoint ended: the pages on disk have every change up to its redo point.",
    { redo: ["lsn", "Redo after a crash begins above this LSN."] },
  ],
  "crash-redo": ["After a crash the records above `from` up to `to` were redone.", {
    node: ["name", "The node that owns the log."],
    from: ["lsn", "The redo point. It is checked only by the pages that `page-redone` shows."],
    to: ["lsn", "The end of the log that was found."],
  }],
  "page-redone": ["What a page holds after that redo.", {
    page: PAGE,
    lsn: ["lsn", "Its page LSN."],
    damaged: ["flag", "The page differs from the result of its records."],
  }],

  // Snapshots, and commits on several shards.
  "txn-snapshot": [
    "A transaction took the snapshot that it reads and bases its changes on.",
    { txn: TRANSACTION, at: ["lsn", "It sees the commits up to this LSN."] },
  ],
  "row-read": ["A transaction read a row in its snapshot.", {
    txn: TRANSACTION,
    page: PAGE,
    lsn: ["lsn?", "The commit that made the version which it found; absent if it found none."],
  }],
  vacuum: [
    "An old version of a row was removed.",
    { page: PAGE, lsn: ["lsn", "The commit that made it."] },
  ],
  vote: ["A shard is prepared to commit a transaction. A trace records all its votes, or none.", {
    node: ["name", "The shard."],
    txn: ["name", "The transaction. Its name comes again only after `commit-failed`."],
    of: ["names", "All shards of the transaction."],
  }],
  decide: ["A coordinator or a shard committed a transaction of several shards, or aborted it.", {
    node: ["name", "The coordinator or shard."],
    txn: TRANSACTION,
    abort: ["flag", "It aborted."],
  }],

  // Followers of a log.
  "txn-replay": ["A follower applied a transaction, or executed it again.", {
    node: FOLLOWER,
    txn: [
      "name",
      "The transaction. A follower made from a snapshot first names the last one in it, or the next.",
    ],
    changes: ["number?", "How many changes of it."],
  }],
  takeover: ["A follower became the primary: the log goes on from what it has.", {
    node: FOLLOWER,
    planned: ["flag", "It is a switchover; otherwise a failover."],
  }],
  rebuild: [
    "A follower dropped commits that it had; its next `txn-replay` says where it goes on.",
    { node: FOLLOWER },
  ],
  "lag-limit": ["Commits go on only while one of these followers lags by less than the limit.", {
    nodes: [
      "names",
      "The followers. A `takeover` ends the limit, until a line names the new ones.",
    ],
    commits: ["number", "The limit, in commits."],
  }],
  "commit-held": ["A commit was held back because of that limit.", { txn: TRANSACTION }],
  query: ["A session that forwards its writes began a query.", {
    session: SESSION,
    consistency: [
      ["eventual", "session", "global"],
      "What it must see: anything, the commits of its session, or all commits so far.",
    ],
  }],
  "query-answered": ["A follower answered that query.", { node: FOLLOWER, session: SESSION }],

  // Serverless instances.
  "capacity-range": ["The capacity that serverless instances may have, in half ACUs.", {
    min: ["number", "The least; with 0 they may pause."],
    max: ["number", "The most."],
  }],
  capacity: ["A serverless instance has this capacity from now on.", {
    instance: ["name", "The instance."],
    halves: ["number", "In half ACUs (Aurora capacity units); 0 while it is paused."],
    tier: ["number", "Its promotion tier."],
    writer: ["flag", "The instance is the writer."],
  }],
  connection: ["A client opened or closed a connection to a serverless instance.", {
    instance: ["name", "The instance."],
    closed: ["flag", "It was closed; otherwise opened, after the `capacity` lines of a resume."],
  }],

  // Encryption.
  key: ["An encryption key is in this state from now on.", {
    name: ["name", "The key."],
    region: ["name", "Its Region."],
    state: [["enabled", "disabled", "deleted"], "The state."],
  }],
  encrypt: ["A cluster, replica or snapshot was made or modified, with a key or with none.", {
    name: ["name", "Its name."],
    region: ["name", "Its Region."],
    key: ["name?", "Its key."],
    of: ["name?", "Its source."],
    replica: ["flag", "It is a replica of its source."],
    restored: ["flag", "It is restored from its source, a snapshot."],
  }],
  decrypt: ["Data were decrypted with a key.", { key: ["name", "The key."] }],
} as const;

/**
 * The losses and corruptions that `drive` has found in real stores. One cause in one system is one row,
 * and no row needs a setting that we have made unsafe.
 *
 * @module
 */

/** One loss. Its texts are Markdown, with links from the folder `docs/reference/`. */
export interface Loss {
  readonly system: string;
  readonly version: string;
  /** What is lost, and when. It completes a heading that begins with the system. */
  readonly title: string;
  /** The settings, and what the store says about them. */
  readonly settings: string;
  /** A `promise` is in the store's documentation. An `expectation` is only what its users assume. */
  readonly breaks: "promise" | "expectation";
  readonly cause: string;
  /** The error that the scenario injects, if any. A crash, a power cut and a partition are none. */
  readonly error?: string;
  /** For the README's table: what is lost, in a few words. */
  readonly headline?: string;
  /** Where the loss was known before. Absent if a search has found no report. */
  readonly known?: string;
  /** The name of a store that ships, or the path of an example in this folder. */
  readonly store: string;
  /** The options of `drive`. */
  readonly options: string;
  /** The rules of which the failure violates one. */
  readonly rules: readonly string[];
  /** The file of `findings/` that shows the loss without Redoubt, without its extension. */
  readonly script?: string;
}

/** A bug that others have found and fixed, and that the suite finds too. */
export interface PublicBug
  extends Pick<Loss, "system" | "version" | "title" | "store" | "options" | "rules"> {
  /** A later version that passes the same command. */
  readonly fixedIn: string;
  /** The public report. */
  readonly known: string;
}

/** The known public bugs that the suite finds. They do not count among the {@link LOSSES}. */
export const PUBLIC_BUGS: readonly PublicBug[] = [
  {
    system: "etcd",
    version: "3.4.23",
    fixedIn: "3.5.30",
    title: "a watch that starts at the compacted revision lacks its deletes",
    known: "[18089](https://github.com/etcd-io/etcd/issues/18089)",
    store: "etcd",
    options: "--only readers-resume",
    rules: ["feed-skips-nothing"],
  },
  {
    system: "etcd",
    version: "3.4.23",
    fixedIn: "3.5.30",
    title: "an open watch repeats events after its member's snapshot",
    known: "by its symptom, [15271](https://github.com/etcd-io/etcd/issues/15271)",
    store: "etcd",
    options: "--only readers-on-a-replaced-writer",
    rules: ["feed-repeats-nothing"],
  },
  {
    system: "PostgreSQL",
    version: "15.7",
    fixedIn: "15.18",
    title: "a restarted standby lacks the rows that a prepared transaction wrote after a savepoint",
    known: "[its fix](https://postgr.es/c/b5b418b68)",
    store: "postgresql_standbys.ts",
    options: "--only prepared-transaction-across-restarts",
    rules: ["replica-shows-a-prefix", "commit-is-never-lost"],
  },
];

const LOST = ["commit-is-never-lost"];
const UNREADABLE = ["store-makes-progress"];
const WRONG_BACKUP = ["backtrack-restores-mark", "clone-keeps-fork-state"];

const FULL_DISK = "ENOSPC";
const FAILED_SYNC = "EIO from the device";
const LOST_ANSWER = "500 from S3, after the write";

/** What the losses after a failed sync have in common. */
const AFTER_A_FAILED_SYNC = {
  title: "commits after a failed sync are lost in a power cut",
  breaks: "expectation",
  cause:
    "A new process recovers its log from pages that [never reach the disk](../real_bugs.md#failed-syncs), " +
    "and appends after them.",
  error: FAILED_SYNC,
  options: "--only sync-fails-then-restart-and-power-cut",
  rules: LOST,
} as const;

/** What the losses of Litestream have in common. */
const OF_LITESTREAM = {
  system: "Litestream",
  version: "0.5.10",
  settings: "the defaults, with a folder as the replica",
  breaks: "expectation",
  store: "litestream.ts",
} as const;

/** What the losses after a failed call in a recovery have in common. */
const AFTER_A_FAILED_CALL = {
  breaks: "expectation",
  error: "EIO from one call",
  options: "--only failed-calls-sample",
  rules: LOST,
} as const;

/** What the losses after a forced recovery with HashiCorp's Raft library have in common. */
const AFTER_PEERS_JSON = {
  title: "members differ after a recovery with `peers.json`",
  settings: "the same `peers.json` on every server, which may commit what was pending",
  breaks: "expectation",
  cause: "Each server turns its own log into a snapshot. The former leader returns late, follows " +
    "the others, and keeps its longer snapshot. It loads that snapshot at its next restart.",
  options: "--only forced-recovery",
  rules: [...LOST, "replica-shows-a-prefix"],
} as const;

/** What the losses of PySyncObj have in common. */
const OF_PYSYNCOBJ = {
  system: "PySyncObj",
  version: "0.3.11",
  settings: "three members, each with a journal and a dump",
  breaks: "expectation",
  store: "pysyncobj/mod.ts",
  rules: LOST,
} as const;

/** All losses, by system. */
export const LOSSES: readonly Loss[] = [
  {
    system: "Barman",
    version: "3.4.0",
    title: "a restore after a failover lacks the commits of the new primary",
    settings: "`barman recover` of the latest backup, without a target",
    breaks: "expectation",
    cause: "Without a target, Barman writes no `recovery.signal`. PostgreSQL then does a crash " +
      "recovery, which stays on the timeline of the backup, and opens for writes.",
    store: "barman.ts",
    options: "--only clone-after-a-failover",
    rules: WRONG_BACKUP,
  },
  {
    system: "Ceph RBD",
    version: "16.2.15",
    title: "a repeated rollback keeps undone data",
    settings: "`snap rollback` takes an image back to a snapshot",
    breaks: "expectation",
    cause:
      "The writer dies during a rollback. The rollback is run again and reports success, but " +
      "the image keeps data from after the snapshot.",
    store: "ceph/mod.ts",
    options: "--only crash-during-backtrack",
    rules: WRONG_BACKUP,
  },
  {
    system: "Ceph RBD",
    version: "16.2.15",
    title: "a flushed write is lost in a failover",
    headline: "a flushed write, in a failover",
    settings: "a flush writes all cached data to the cluster, with the default cache",
    breaks: "promise",
    cause: "The cluster rejects the write of a fenced client. The cache keeps that error for a " +
      "flush, but a flush that finds no write in flight ignores it. Few runs show this, " +
      "and `rbd_cache_policy = writethrough` prevents it.",
    store: "ceph/mod.ts",
    options: "--only healthy-writer-replaced,failovers-overtake-each-other",
    rules: LOST,
    script: "ceph_rbd_flush_succeeds_after_a_rejected_write",
  },
  {
    ...AFTER_PEERS_JSON,
    system: "Consul",
    version: "1.7.3",
    store: "consul.ts",
  },
  {
    system: "DoltLite",
    version: "0.50.12",
    title: "an idle connection erases the commits of another",
    settings: "SQLite's transactions, with `synchronous = FULL`",
    breaks: "promise",
    cause: "A connection that sat idle runs `dolt_gc()`, and then writes from the state that it " +
      "last saw. `dolt_commit` and `dolt_checkout` do the same. The report is about a race in " +
      "`dolt_commit`, but here no calls overlap.",
    known: "[reported](https://github.com/dolthub/doltlite/issues/3164)",
    store: "doltlite.ts",
    options: "--only stale-maintenance-after-commits",
    rules: LOST,
    script: "doltlite_idle_connection_erases_rows_that_another_committed",
  },
  {
    system: "DoltLite",
    version: "0.50.12",
    title: "the database is malformed after a full disk",
    error: FULL_DISK,
    settings: "SQLite's transactions, with `synchronous = FULL`",
    breaks: "promise",
    cause: "A commit that fails leaves a part of its record in the file, and the next commit is " +
      "appended after that part. No crash is needed.",
    store: "doltlite.ts",
    options: "--only disk-full-for-moments,random-disk-faults",
    rules: UNREADABLE,
    script: "doltlite_database_is_malformed_after_one_insert_has_met_a_full_disk",
  },
  {
    system: "DoltLite",
    version: "0.50.12",
    title: "a rollback undoes the reset before it",
    settings: "SQLite's transactions, in which a rollback undoes only its own transaction",
    breaks: "promise",
    cause:
      "If the first write after a hard reset fails or is rolled back, the state before the reset " +
      "returns. If garbage was collected in between, that state lacks its chunks, " +
      "and the table is unreadable. No fault is needed.",
    store: "doltlite.ts",
    options: "--only maintenance-right-after-a-backtrack",
    rules: WRONG_BACKUP,
    script: "doltlite_rollback_undoes_the_hard_reset_before_it",
  },
  {
    system: "DuckDB",
    version: "1.5.6",
    title: "an index lacks committed rows",
    settings: "ACID transactions, with the defaults",
    breaks: "promise",
    cause: "Recovery replays rows into a table whose index is not loaded yet. A clean close that " +
      "comes before any use of the table then saves the index without them.",
    known: "[reported](https://github.com/duckdb/duckdb/pull/25771)",
    store: "duckdb.ts",
    options: "--only close-after-recovery",
    rules: LOST,
  },
  {
    system: "DuckDB",
    version: "1.5.6",
    title: "a torn checkpoint leaves a database that does not open",
    settings: "ACID transactions, with the defaults",
    breaks: "promise",
    cause: "A checkpoint rewrites a block of 256 KiB in place, although the header on the disk " +
      "still needs that block. Version 2.0.0 does the same.",
    store: "duckdb.ts",
    options: "--only crash-states-of-maintenance",
    rules: UNREADABLE,
    script: "duckdb_checkpoint_overwrites_a_block_that_the_old_header_needs",
  },
  {
    system: "DuckDB",
    version: "1.5.6",
    title: "a torn commit leaves a log that recovery refuses",
    settings: "the defaults; recovery drops a last entry that is only cut short",
    breaks: "expectation",
    cause: "A last entry that ends in zeros fails its checksum, and the database does not open. " +
      "The acknowledged commits are still in the log. Version 2.0.0 does the same.",
    store: "duckdb.ts",
    options: "--only crash-states-of-commits",
    rules: UNREADABLE,
    script: "duckdb_does_not_open_after_a_torn_append_to_its_log",
  },
  {
    system: "DuckDB",
    version: "1.5.6",
    title: "new rows are invisible after a failed commit and a restart",
    headline: "committed rows, after an earlier commit has failed",
    error: FULL_DISK,
    settings: "ACID transactions, with the defaults",
    breaks: "promise",
    cause:
      "A commit of N rows fails in a table that has a deleted row. After a restart, the next " +
      "N rows are invisible, so a checkpoint has probably saved their row ids as deleted. A full " +
      "disk can make the commit fail, and so can a conflict, without any fault.",
    known: "fixed by 2.0.0",
    store: "duckdb.ts",
    options: "--only disk-full-then-close --variant layout=rows",
    rules: LOST,
    script: "duckdb_hides_rows_inserted_after_a_failed_commit_and_a_restart",
  },
  {
    ...AFTER_A_FAILED_CALL,
    system: "DuckDB",
    version: "1.5.6",
    title: "a failed `access` empties the database",
    settings: "the defaults",
    cause: "DuckDB takes EIO for a missing file, and writes a new database over the old one.",
    known: "[in part](https://github.com/duckdb/duckdb/issues/3438)",
    store: "duckdb.ts",
  },
  {
    ...AFTER_A_FAILED_SYNC,
    system: "etcd",
    version: "3.4.23",
    settings: "durable writes, with the defaults",
    store: "etcd",
    options: "--only sync-fails-in-an-az,sync-fails-then-restart-and-power-cut --value-size 20000",
    rules: [...LOST, "replica-shows-a-prefix"],
    script: "etcd_loses_writes_acknowledged_after_a_failed_sync",
  },
  {
    ...AFTER_A_FAILED_CALL,
    system: "etcd",
    version: "3.4.23",
    title: "a failed `stat` deletes a member's database",
    settings: "the defaults, once a member has taken a snapshot",
    cause: "A member takes EIO for a missing file `db`, opens that file all the same, and then " +
      "deletes it as one that it has just created. The other members keep their data.",
    store: "etcd",
    options: "--only failed-calls-sample --states 60",
    rules: UNREADABLE,
    script: "etcd_deletes_its_database_after_one_failed_stat",
  },
  {
    ...AFTER_A_FAILED_CALL,
    system: "etcd",
    version: "3.4.23",
    title: "a member never starts again after one failed read of a snapshot",
    settings: "the defaults, once a member has caught up by a snapshot",
    cause:
      "A member renames the intact snapshot to `.broken`, and starts from an older one, from " +
      "which its log does not continue. Renaming the file back repairs it.",
    store: "etcd",
    options: "--only failed-calls-sample --states 60",
    rules: UNREADABLE,
    script: "etcd_sets_a_snapshot_aside_after_one_failed_read",
  },
  {
    system: "etcd",
    version: "3.4.23",
    title: "new members lack the last write before a forced recovery",
    settings: "the defaults; `--force-new-cluster` on the leader, and then `member add`",
    breaks: "expectation",
    cause: "The leader cuts its log at the saved commit index, which lacks the last write, and " +
      "keeps that write in its backend. New members are built from the log, so the members " +
      "differ for good. A further write before the outage would have saved the index.",
    store: "etcd_recovery.ts",
    options: "--only random-forced-recoveries",
    rules: [...LOST, "writer-is-strictly-serializable"],
    script: "etcd_members_differ_after_force_new_cluster",
  },
  {
    system: "Galera",
    version: "for MariaDB 10.11.19",
    title: "the other nodes apply a statement that has failed",
    headline: "consistency: other nodes apply a failed statement",
    settings: "atomic statements and equal nodes, without a binary log, which is the default",
    breaks: "promise",
    cause: "A large statement fails inside a transaction, which is then committed. Only its own " +
      "node undoes all of the statement. No fault is needed, and `log_bin` prevents it.",
    store: "galera.ts",
    options: "--only maintenance-of-much-data --variant binlog=off",
    rules: ["values-appear-once"],
    script: "galera_replicates_the_rows_of_a_failed_statement",
  },
  {
    system: "Galera",
    version: "for MariaDB 10.11.19",
    title: "a node is corrupt after a state transfer and a power cut",
    settings: "the log is synced at each commit, and `rsync` is the default transfer",
    breaks: "expectation",
    cause: "A node reports that it is synced before its new files are on disk. The other nodes " +
      "keep their data. Few runs show this, because few need a state transfer after their first cut.",
    store: "galera.ts",
    options: "--only power-cut-under-load --variant binlog=off",
    rules: UNREADABLE,
    script: "galera_node_does_not_start_after_a_state_transfer_and_a_power_cut",
  },
  {
    system: "Garage",
    version: "2.2.0",
    title: "writes are lost in a power cut of all nodes",
    settings: "`metadata_fsync` and `data_fsync` on SQLite, which promise an intact database",
    breaks: "expectation",
    cause: "`metadata_fsync` means `synchronous = NORMAL`, with which a commit does not sync the " +
      "log. The manual names that setting.",
    known: "documented",
    store: "garage.ts",
    options: "--only power-cut-under-load",
    rules: LOST,
    script: "garage_loses_acknowledged_writes_in_a_power_cut_despite_fsync",
  },
  {
    ...AFTER_A_FAILED_CALL,
    system: "Garage",
    version: "2.2.0",
    title: "a failed `stat` destroys a node's identity",
    settings: "`metadata_fsync` and `data_fsync` on SQLite",
    cause:
      "Garage takes EIO for a missing `node_key`, and writes a new key over it. The node then " +
      "has no role, and serves none of its data until an operator changes the layout. The " +
      "other nodes keep their data.",
    store: "garage.ts",
    options: "--only failed-calls-sample --states 60",
    rules: UNREADABLE,
    script: "garage_replaces_its_node_key_after_one_failed_stat",
  },
  {
    system: "Garage",
    version: "2.2.0",
    title: "a copy is lost after a clock has gone back",
    settings: "the defaults; a read sees every acknowledged write",
    breaks: "expectation",
    cause: "A put and a delete get a later timestamp than the object has, but a copy gets the " +
      "node's clock. If that clock is behind the object's timestamp, the copy is acknowledged " +
      "and never shows.",
    store: "garage.ts#withCopies",
    options: "--only clocks-step-back-and-forward",
    rules: LOST,
  },
  {
    system: "Icechunk",
    version: "2.2.2",
    title: "a reset on S3 is applied twice, and drops a commit",
    error: LOST_ANSWER,
    settings: "`resetBranch` without its optional condition, `fromSnapshotId`",
    breaks: "expectation",
    cause:
      "After a lost answer, the retry meets a conflict and resets the branch again. A commit " +
      "that another client has built on the first reset is then no longer on the branch.",
    store: "icechunk_s3.ts",
    options: "--only requests-of-backtracks",
    rules: LOST,
    script: "icechunk_repeats_a_reset_after_a_lost_answer_and_drops_a_commit",
  },
  {
    system: "LadybugDB",
    version: "0.22.0",
    title: "a power cut in a checkpoint leaves wrong values",
    settings: "ACID transactions, with the defaults",
    breaks: "promise",
    cause: "A checkpoint syncs the record that calls it complete before it syncs its new pages. " +
      "Recovery trusts that record, and reads pages that were never written.",
    store: "ladybug.ts",
    options: "--only crash-states-of-maintenance",
    rules: [...LOST, "values-appear-once"],
    script: "ladybug_checkpoint_is_recorded_before_its_pages_are_synced",
  },
  {
    system: "LadybugDB",
    version: "0.22.0",
    title: "a kill during a large commit leaves a log that recovery refuses",
    settings: "the defaults, with which any error in the log ends a recovery",
    breaks: "expectation",
    cause: "A commit takes several writes, and an unfinished last record fails its checksum. " +
      "The option `throwOnWalReplayFailure` can turn that error off.",
    known: "[reported](https://github.com/LadybugDB/ladybug/issues/714)",
    store: "ladybug.ts",
    options: "--only crash-states-of-commits",
    rules: UNREADABLE,
  },
  {
    system: "LadybugDB",
    version: "0.22.0",
    title: "commits after a full disk are unreadable",
    error: FULL_DISK,
    settings: "ACID transactions, with the defaults",
    breaks: "promise",
    cause: "A commit that fails leaves a part of its record in the log, and later commits are " +
      "appended after that part. Recovery refuses the log, or with `throwOnWalReplayFailure` off " +
      "drops those commits.",
    store: "ladybug.ts",
    options: "--only disk-full-then-power-cut",
    rules: UNREADABLE,
  },
  {
    system: "LanceDB",
    version: "0.40.0",
    title: "a failed write is committed, and the table is unreadable",
    headline: "a table, on a full disk",
    error: FULL_DISK,
    settings: "atomic commits",
    breaks: "promise",
    cause: "The error of the last write to a data file is ignored, and the commit refers to the " +
      "incomplete file.",
    store: "lancedb/mod.ts",
    options: "--only disk-full-for-moments",
    rules: UNREADABLE,
    script: "lancedb_commits_a_data_file_whose_write_failed",
  },
  {
    system: "LanceDB",
    version: "0.40.0",
    title: "pruning a table breaks its shallow clone",
    settings: "a clone evolves independently of its source",
    breaks: "expectation",
    cause: "Pruning the old versions of the source deletes files that the clone needs, and so " +
      "does dropping the source.",
    known: "[reported](https://github.com/lance-format/lance/issues/7514)",
    store: "lancedb/mod.ts",
    options: "--only maintenance-of-a-source",
    rules: UNREADABLE,
    script: "lancedb_pruning_a_table_deletes_the_files_of_its_shallow_clone",
  },
  {
    system: "LanceDB",
    version: "0.40.0",
    title: "a stale handle corrupts a branch that took its name",
    settings: "`readConsistencyInterval`, which is left at its default, affects only reads",
    breaks: "promise",
    cause: "A write on a handle of a deleted branch succeeds, and leaves the new branch of that " +
      "name unreadable.",
    store: "lancedb/branches.ts",
    options: "--only stale-commit-after-a-name-is-reused",
    rules: UNREADABLE,
    script: "lancedb_stale_handle_corrupts_a_branch_that_took_its_name",
  },
  {
    system: "LanceDB",
    version: "0.40.0",
    title: "an upsert on a stale handle doubles its key",
    settings: "`mergeInsert` updates the row that matches, and inserts one only if none does",
    breaks: "expectation",
    cause: "The match is made in the version that the handle last saw, and the commit does not " +
      "conflict with a later insert of the same key.",
    known: "[reported](https://github.com/lancedb/lancedb/issues/3377)",
    store: "lancedb/upserts.ts",
    options: "--only stale-commit-after-commits",
    rules: ["values-appear-once"],
  },
  {
    system: "LanceDB",
    version: "0.40.0",
    title: "commits are lost in a power cut",
    settings: "we found no promise about power cuts, and no setting",
    breaks: "expectation",
    cause: "On a local disk, LanceDB makes no `fsync`.",
    known: "[by its users](https://github.com/tenequm/pond/issues/110)",
    store: "lancedb/mod.ts",
    options: "--only power-cut-under-load",
    rules: [...LOST, ...UNREADABLE],
  },
  {
    system: "LanceDB",
    version: "0.37.1",
    title: "a commit on S3 is applied twice",
    error: LOST_ANSWER,
    settings: "atomic commits on S3",
    breaks: "promise",
    cause:
      "After a lost answer, the commit takes its own version for that of another writer, and " +
      "is made again.",
    known: "fixed by 0.40.0",
    store: "lancedb/s3_0_37.ts",
    options: "--only requests-of-commits",
    rules: ["values-appear-once"],
    script: "lancedb_appends_twice_after_a_lost_answer_from_s3",
  },
  {
    system: "LanceDB",
    version: "0.26.2",
    title: "an older client deletes the files of a branch",
    settings: "0.40.0 makes the branch, and 0.26.2 prunes all old versions of the table",
    breaks: "expectation",
    cause:
      "A branch does not lock out the clients that know no branches. Such a client takes the " +
      "files that only the branch still needs for garbage. Version 0.27.2 keeps them.",
    store: "lancedb/two_versions.ts",
    options: "--only rolling-upgrade-and-rollback",
    rules: UNREADABLE,
  },
  {
    system: "LevelDB",
    version: "1.20",
    title: "synced writes after a full disk are lost",
    error: FULL_DISK,
    settings: "a write with `sync: true` is on disk when it returns",
    breaks: "promise",
    cause:
      "LevelDB goes on appending to its log after a partly written record, and recovery drops " +
      "all that follows. Version 1.23 does the same.",
    known: "[reported](https://github.com/google/leveldb/pull/578)",
    store: "leveldb.ts",
    options: "--only disk-full-then-power-cut",
    rules: LOST,
    script: "leveldb_loses_synced_writes_made_after_a_full_disk",
  },
  {
    system: "LevelDB",
    version: "1.20",
    title: "a new database does not open after a power cut",
    settings: "the defaults",
    breaks: "expectation",
    cause:
      "`CURRENT` names a manifest that was never synced. No commit is lost, and version 1.23 " +
      "opens such a database.",
    known: "[reported](https://github.com/google/leveldb/issues/189)",
    store: "leveldb.ts",
    options: "--only power-cut-after-creation",
    rules: UNREADABLE,
    script: "leveldb_new_database_does_not_open_after_a_power_cut",
  },
  {
    ...AFTER_A_FAILED_CALL,
    system: "LevelDB",
    version: "1.20",
    title: "a failed `access` deletes all tables",
    settings: "the defaults of classic-level, which create a missing database",
    cause:
      "LevelDB takes EIO for a missing `CURRENT`. It creates a new database, and removes the old tables as garbage.",
    store: "leveldb.ts",
  },
  {
    ...OF_LITESTREAM,
    title: "the commits from a stop are missing from every later restore",
    cause:
      "SQLite has checkpointed during the stop, and its new log is shorter than the old one. " +
      "Litestream finds its last frame in place, and goes on with the new log. The restored " +
      "file has pages of different times.",
    options: "--only restore-after-the-archiver-was-stopped",
    rules: [...WRONG_BACKUP, ...UNREADABLE, "values-appear-once"],
    known: "[752](https://github.com/benbjohnson/litestream/issues/752) is closed, with cases left",
  },
  {
    ...OF_LITESTREAM,
    title: "a restore to a time stops at a missing file, and succeeds",
    cause: "A restore to the latest state fails at the same gap.",
    options: "--only restore-without-an-object",
    rules: WRONG_BACKUP,
  },
  {
    ...OF_LITESTREAM,
    title: "a restore to a time at which it was stopped gives an older state",
    cause:
      "A commit gets the time at which Litestream copies it, and the backup does not record the" +
      " stop.",
    options: "--only restore-to-a-time-without-an-archiver",
    rules: WRONG_BACKUP,
    script: "litestream_restores_an_old_state_for_a_time_at_which_it_was_stopped",
  },
  {
    system: "LMDB",
    version: "0.9.35 (lmdb-js 3.5.9)",
    title: "a finished backup is lost in a power cut",
    settings: "we found no promise that a copy is synced",
    breaks: "expectation",
    cause:
      "`backup()` and `mdb_copy` do not sync the copy, and an empty file later opens as a new " +
      "database. The source keeps its data.",
    store: "lmdb.ts",
    options: "--only power-cut-after-clone",
    rules: WRONG_BACKUP,
    script: "lmdb_finished_backup_is_lost_in_a_power_cut",
  },
  {
    system: "MariaDB",
    version: "10.11.19",
    title: "commits to an imported table are lost in a crash",
    headline: "commits to an imported table, in a crash",
    settings: "durable commits, with `innodb_flush_log_at_trx_commit=1`",
    breaks: "promise",
    cause:
      "After `IMPORT TABLESPACE`, a kill drops the later commits to that table, and keeps the " +
      "rest of their transactions. A backup that is taken then lacks the table. A clean restart " +
      "prevents both, so the redo log probably still says that the table's file is deleted.",
    store: "mariadb.ts",
    options: "--only commits-after-a-backtrack-crash",
    rules: LOST,
    script: "mariadb_loses_commits_to_an_imported_table",
  },
  {
    system: "MariaDB",
    version: "10.11.19",
    title: "an incremental backup after a restore mixes two histories",
    settings: "`mariadb-backup` accepts a base from before the restore",
    breaks: "expectation",
    cause:
      "Pages are selected by their log sequence number alone, and the restored server uses the " +
      "same numbers again. Every step can succeed, and `CHECK TABLE` too.",
    store: "mariadb.ts#incremental",
    options: "--only flushed-marks-across-a-backtrack",
    rules: WRONG_BACKUP,
    script: "mariadb_incremental_backup_after_a_restore_mixes_two_histories",
  },
  {
    system: "MariaDB",
    version: "10.11.19",
    title: "a table from a backup has the rows of a transaction that was only prepared",
    settings: "`mariadb-backup --prepare --export` and `IMPORT TABLESPACE`, as in the manual",
    breaks: "expectation",
    cause: "The backup keeps an XA transaction prepared, and the export neither ends nor refuses " +
      "it. The import shows its rows as committed, even if it was rolled back. No fault is needed.",
    store: "mariadb.ts#table",
    options: "--only prepared-transaction-across-marks",
    rules: [...WRONG_BACKUP, "failed-never-appears"],
    script: "mariadb_exports_the_rows_of_a_prepared_transaction",
  },
  {
    system: "MariaDB",
    version: "10.11.19",
    title: "a finished backup or restore is lost in a power cut",
    settings: "we found no promise that the tools sync",
    breaks: "expectation",
    cause: "`mariadb-backup` and `mariadb-dump` do not sync what they write. A restored server " +
      "acknowledges commits while its own files are not on the disk.",
    store: "mariadb.ts#full",
    options: "--only power-cut-after-mark",
    rules: UNREADABLE,
    script: "mariadb_finished_backup_is_lost_in_a_power_cut",
  },
  {
    system: "MariaDB",
    version: "10.11.19",
    title: "a table is unreadable after a change of its schema and a power cut",
    settings:
      "[a crash-safe `ALTER TABLE`](https://jira.mariadb.org/browse/MDEV-25180), with InnoDB",
    breaks: "promise",
    cause:
      "The rename of the table's new `.frm` file is not synced, so the old file returns, and " +
      "disagrees with InnoDB. The new file is still there under its temporary name.",
    store: "mariadb.ts",
    options: "--only power-cut-after-maintenance",
    rules: UNREADABLE,
    script: "mariadb_table_is_unreadable_after_an_alter_and_a_power_cut",
  },
  {
    system: "MariaDB",
    version: "10.11.19",
    title: "the server does not start after a power cut during the rebuild of a table",
    settings:
      "[a crash-safe `ALTER TABLE`](https://jira.mariadb.org/browse/MDEV-25180), which `OPTIMIZE TABLE` runs",
    breaks: "promise",
    cause: "InnoDB logs the renames of the old and the new `.ibd` file, and does not sync their " +
      "folder. If the disk has neither rename, recovery rejects the log. Both files are still there.",
    store: "mariadb.ts",
    options: "--only crash-states-of-clients --states 150",
    rules: UNREADABLE,
    script: "mariadb_does_not_start_after_a_power_cut_during_a_rebuild",
  },
  {
    system: "MinIO",
    version: "2025-01-20",
    title: "a write that is rejected or abandoned destroys the old object",
    headline: "an existing object, when an overwrite is rejected",
    error: FAILED_SYNC,
    settings: "strict read-after-write consistency, on six drives with XFS",
    breaks: "promise",
    cause:
      "A write that misses its quorum is undone. The drives of other nodes ignore the option " +
      "for that, and delete the object. A client that disconnects has the same effect, without " +
      "any fault.",
    store: "minio.ts",
    options: "--only quorum-is-lost-to-failed-sync --disk xfs",
    rules: LOST,
    script: "minio_destroys_an_object_when_a_client_abandons_its_overwrite",
  },
  {
    system: "MinIO",
    version: "2025-01-20",
    title: "an acknowledged object is reported as missing after an outage",
    settings: "strict read-after-write consistency, on six drives with XFS",
    breaks: "promise",
    cause: "Metadata without a quorum is answered with 404 on purpose, although the other drives " +
      "are only away. A conditional write believes that answer, and replaces the object. A " +
      "delete succeeds without an effect. This also happens in the first seconds after all " +
      "nodes restart, so most scenarios can fail in this way.",
    known: "[reported](https://github.com/minio/minio/pull/20522)",
    store: "minio.ts",
    options: "--only node-is-used-right-after-crash --disk xfs",
    rules: ["writer-is-strictly-serializable"],
    script: "minio_reports_an_existing_object_as_missing_after_an_outage_moves",
  },
  {
    system: "MinIO",
    version: "2025-01-20",
    title: "writes are lost in a power cut",
    settings: "the defaults; we found no promise about power cuts",
    breaks: "expectation",
    cause: "No sync follows the rename of a new version into its place.",
    known: "[reported](https://github.com/minio/minio/issues/18304)",
    store: "minio.ts",
    options: "--only power-cut-under-load --disk xfs",
    rules: LOST,
    script: "minio_loses_acknowledged_writes_in_a_power_cut",
  },
  {
    system: "MongoDB",
    version: "8.3.7",
    title: "a majority write is rolled back after one disk is lost",
    settings: "`w: majority` with the journal; the manual warns that a resync can lose data",
    breaks: "expectation",
    cause:
      "A member that restarts with an empty folder votes before it has copied any data. While " +
      "the primary is down, it elects the member that lacks the write.",
    known: "[documented](https://www.mongodb.com/docs/manual/tutorial/resync-replica-set-member/)",
    store: "mongodb.ts",
    options: "--only recovered-tail-is-wiped",
    rules: LOST,
    script: "mongodb_emptied_member_votes_and_a_majority_write_is_rolled_back",
  },
  {
    ...AFTER_A_FAILED_SYNC,
    system: "MySQL",
    version: "9.6.0",
    settings: "the defaults, which sync InnoDB's redo log and the binary log at each commit",
    cause: `${AFTER_A_FAILED_SYNC.cause} About one run in three shows this.`,
    store: "mysql.ts",
  },
  {
    ...AFTER_A_FAILED_SYNC,
    system: "NATS",
    version: "2.15.1",
    settings: "`sync_interval: always`",
    store: "nats",
    options: "--only sync-fails-in-an-az",
    script: "nats_loses_messages_acknowledged_after_a_failed_sync",
  },
  {
    system: "NATS",
    version: "2.15.1",
    title: "a follower discards its log after a full disk",
    error: FULL_DISK,
    settings: "a message is acknowledged once a quorum has it, with `sync_interval: always`",
    breaks: "promise",
    cause:
      "A server that cannot store a message goes on acknowledging for two seconds, if it leads " +
      "the metadata group. It then finds a gap in its stream and deletes its Raft log, and can " +
      "elect a leader that lacks those messages. Fewer than half of the runs show this.",
    store: "nats",
    options: "--only disk-full-for-moments",
    rules: LOST,
    script: "nats_follower_discards_acknowledged_messages_after_a_full_disk",
  },
  {
    ...AFTER_A_FAILED_CALL,
    system: "NATS",
    version: "2.15.1",
    title: "a failed `stat` deletes a stream",
    settings: "one server, with `sync_interval: always`",
    cause:
      "After EIO, the server cannot recreate the stream at its start. It logs one warning, and removes the stream's folder.",
    store: "nats_alone.ts",
    rules: UNREADABLE,
  },
  {
    system: "NATS",
    version: "2.15.1",
    title: "a source copies a restored stream again and again",
    settings: "a stream with one entry in `sources`, and the origin's own backup and restore",
    breaks: "expectation",
    cause:
      "A restored origin counts as a new stream, so all its messages are copied again. That can " +
      "recur whenever another replica leads the origin. Only the server's log has a warning.",
    store: "nats_copy.ts",
    options: "--only readers-at-a-mark --variant copy=source",
    rules: ["feed-repeats-nothing"],
  },
  {
    system: "NATS",
    version: "2.15.1",
    title: "a mirror skips the first messages after its origin is restored",
    settings: "a stream with a `mirror`, and the origin's own backup and restore",
    breaks: "expectation",
    cause: "The mirror keeps the undone messages, and goes on at its own sequence number. It " +
      "reports no error and no lag.",
    store: "nats_copy.ts",
    options: "--only readers-ahead-of-a-mark --variant copy=mirror",
    rules: ["feed-skips-nothing"],
  },
  {
    system: "NeDB",
    version: "0.8.9",
    title: "a kill during loading empties the file",
    settings: "data is kept when the process ends",
    breaks: "expectation",
    cause: "Loading rewrites the file in place. Version 1.1.2 passes.",
    known: "[reported](https://github.com/louischatriot/nedb/issues/92)",
    store: "nedb.ts",
    options: "--only crash-states-of-commits",
    rules: LOST,
  },
  {
    system: "NeDB",
    version: "0.8.9",
    title: "the insert after a full disk is lost",
    error: FULL_DISK,
    settings: "data is kept when the process ends",
    breaks: "expectation",
    cause:
      "A failed insert leaves a line without an end, and the next insert continues it. Loading " +
      "skips that line without an error. The maintained fork, `@seald-io/nedb` 4.1.2, does the same.",
    store: "nedb.ts",
    options: "--only disk-full-for-moments",
    rules: LOST,
    script: "nedb_shows_a_refused_insert_and_loses_the_acknowledged_one_after_it",
  },
  {
    ...AFTER_A_FAILED_CALL,
    system: "NeDB",
    version: "0.8.9",
    title: "a failed `access` empties the file",
    settings: "data is kept when the process ends",
    cause: "Loading takes EIO for a missing file, and goes on with an empty one.",
    store: "nedb.ts",
  },
  {
    ...AFTER_PEERS_JSON,
    system: "Nomad",
    version: "1.11.3",
    store: "nomad.ts",
  },
  {
    ...AFTER_A_FAILED_SYNC,
    system: "OVSDB",
    version: "3.1.0",
    settings: "a cluster of three servers, with the defaults",
    store: "ovsdb/mod.ts",
  },
  {
    system: "Patroni",
    version: "3.0.2",
    title: "a paused primary takes the lead back, and its successor's commits are rewound",
    settings:
      "`synchronous_mode_strict` on etcd's third API, in which no acknowledged commit is lost",
    breaks: "promise",
    cause:
      "The old primary wakes up, still leads by its cache of etcd, and writes the leader key " +
      "without a condition. The new primary then follows it. Some runs show this.",
    known: "[fixed](https://github.com/patroni/patroni/pull/2689)",
    store: "patroni.ts",
    options: "--only storm-of-elections",
    rules: LOST,
    script: "patroni_paused_primary_takes_the_leader_key_back",
  },
  {
    system: "PGlite",
    version: "0.6.4",
    title: "commits are lost in a power cut",
    settings: "the defaults",
    breaks: "expectation",
    cause: "PGlite makes no `fsync`.",
    known: "[reported](https://github.com/electric-sql/pglite/issues/1107)",
    store: "pglite.ts",
    options: "--only power-cut-after-first-commit",
    rules: [...LOST, ...UNREADABLE],
  },
  {
    system: "PostgreSQL",
    version: "15.18",
    title: "after a failover, commits are acknowledged that no standby has",
    headline: "the standby's copy of new commits, after a failover",
    settings: "a synchronous commit waits for its standby",
    breaks: "promise",
    cause: "A standby that is ahead on the old timeline calls the new primary once. Its position " +
      "counts on the new timeline, so the commits below that position wait for nobody.",
    store: "postgresql_standbys.ts",
    options: "--only lagging-node2-is-promoted",
    rules: ["commit-needs-quorum"],
  },
  {
    system: "PyIceberg",
    version: "0.11.1",
    title: "expiry on a stale handle removes a branch",
    headline: "a table, when an outdated client deletes snapshots",
    settings: "expiry keeps the head of every branch",
    breaks: "promise",
    cause: "Expiry protects only the heads that its own handle knows, and its commit does not " +
      "require them to be unchanged. It removes the branch with its head, also if that is `main`.",
    store: "iceberg/mod.ts",
    options: "--only stale-maintenance-after-a-restore",
    rules: [...LOST, ...UNREADABLE, ...WRONG_BACKUP],
    script: "pyiceberg_expiry_on_a_stale_handle_empties_the_table",
  },
  {
    ...OF_PYSYNCOBJ,
    title: "a member that returns late erases commits",
    cause: "A member does not store its term, and starts again at 0. After a restart of the " +
      "cluster, a member with only older entries therefore looks more up to date, and is elected.",
    known: "[reported](https://github.com/bakwc/PySyncObj/issues/201)",
    options: "--only storm",
  },
  {
    ...OF_PYSYNCOBJ,
    title: "a replaced leader acknowledges a write that only it has",
    cause:
      "The former leader catches up by a snapshot, and takes the new commit index before the " +
      "snapshot is whole. It applies its own uncommitted entries and reports success, and the " +
      "snapshot then replaces them. No process restarts.",
    options: "--only random-catch-up",
  },
  {
    system: "Restate",
    version: "1.7.12",
    title: "a snapshot brings back what a restore has undone",
    settings: "one node with snapshots in S3, which is restored from a copy of its folder",
    breaks: "expectation",
    cause: "The bucket knows a snapshot by its log position alone, and keeps that of the undone " +
      "history. Once the new log has passed that position, state that is derived anew has the " +
      "undone writes, and lacks the first new ones.",
    store: "restate.ts#alone",
    options: "--only maintenance-after-an-overtake",
    rules: [...WRONG_BACKUP, ...LOST],
  },
  {
    system: "SlateDB",
    version: "0.12.1",
    title: "a database never opens again after one conflict from S3",
    error: "409 from S3, without the write",
    settings: "durable writes in S3, with the defaults",
    breaks: "expectation",
    cause: "A writer that opens takes a 409 for its fence to mean that this number of the log is " +
      "in use, and writes the next. Every replay then stops at the missing object.",
    store: "slatedb_s3.ts",
    options: "--only requests-of-opening",
    rules: UNREADABLE,
    script: "slatedb_leaves_a_hole_in_its_log_after_a_conflict_from_s3",
  },
  {
    ...AFTER_A_FAILED_SYNC,
    system: "SQLite",
    version: "3.53.2",
    settings: "WAL mode with `synchronous = EXTRA`",
    known: "[in part](../real_bugs.md#failed-syncs)",
    store: "sqlite",
    script: "sqlite_loses_commits_made_after_a_failed_sync_and_a_restart",
  },
  {
    system: "SQLite",
    version: "3.53.2",
    title: "a finished backup is emptied after a power cut",
    settings: "`VACUUM INTO` syncs its output, with `synchronous = FULL`, which is the default",
    breaks: "expectation",
    cause:
      "The deletion of the backup's journal is not synced. The journal returns, and the first " +
      "reader rolls the backup back. For commits, the documentation says so, and advises `EXTRA`.",
    known: "[documented](https://sqlite.org/pragma.html#pragma_synchronous)",
    store: "sqlite",
    options: "--misconfig synchronous-full --only power-cut-after-clone",
    rules: WRONG_BACKUP,
  },
  {
    system: "SurrealDB",
    version: "3.0.2",
    title: "an upsert overwrites the commits before it",
    settings: "`UPSERT` updates a record that exists",
    breaks: "promise",
    cause: "The values of a `SET` clause are computed from an empty record. No fault is needed.",
    known: "[reported](https://github.com/surrealdb/surrealdb/issues/7036)",
    store: "surrealdb.ts",
    options: "--only concurrent-commits --variant append=expression",
    rules: LOST,
    script: "surrealdb_upsert_computes_its_values_from_an_empty_record",
  },
  {
    ...AFTER_A_FAILED_CALL,
    system: "SurrealDB",
    version: "3.0.2 (SurrealKV 0.20.2)",
    title: "commits after a repair of the log go to a deleted file",
    error: "a short read",
    settings: "`sync=every`, which syncs each commit",
    breaks: "promise",
    cause: "Recovery replaces a log that seems cut short by a repaired copy, while the writer " +
      "keeps the old file open. A torn write does the same as a short read.",
    store: "surrealdb.ts",
    options: "--only failed-calls-sample --variant append=operator",
    script: "surrealdb_commits_to_a_deleted_log_after_a_repair",
  },
  {
    system: "SurrealDB",
    version: "3.0.2 (SurrealKV 0.20.2)",
    title: "commits after a log that ends in zeros are lost",
    settings: "`sync=every`, which syncs each commit",
    breaks: "promise",
    cause: "Recovery leaves the zeros of a torn write in the log, and new commits follow them. " +
      "The next recovery drops those commits.",
    store: "surrealdb.ts",
    options: "--only crash-states-sample --variant append=operator",
    rules: LOST,
  },
  {
    system: "Turso",
    version: "0.8.4",
    title: "a backup by an idle connection lacks commits",
    settings: "`VACUUM INTO` copies the database, as in SQLite",
    breaks: "promise",
    cause: "The copy has the rows that its connection last saw, although no transaction is open. " +
      "The source keeps its data.",
    store: "turso.ts",
    options: "--only short-sequences",
    rules: WRONG_BACKUP,
    script: "turso_vacuum_into_omits_the_commits_of_other_connections",
  },
  {
    ...AFTER_A_FAILED_SYNC,
    system: "Turso",
    version: "0.8.4",
    settings: "`synchronous = FULL`",
    store: "turso.ts",
  },
  {
    ...AFTER_A_FAILED_CALL,
    system: "Turso",
    version: "0.8.4",
    title: "a short read drops the end of the log",
    error: "a short read",
    settings: "`synchronous = FULL`",
    cause:
      "Recovery takes a read that returns only some pages for the end of the log, and the next commit overwrites the rest.",
    store: "turso.ts",
    script: "turso_drops_the_end_of_its_log_after_a_short_read",
  },
  {
    ...AFTER_A_FAILED_CALL,
    system: "Turso",
    version: "0.8.4",
    title: "a checkpoint whose sync has failed gives up the log",
    settings: "`synchronous = FULL`",
    cause:
      "The checkpoint answers that it is busy, but counts its pages as copied. The next commit " +
      "truncates the log, although the database is not synced. A power cut then loses the " +
      "earlier commits. No restart of the process is needed.",
    store: "turso.ts",
    options: "--only failed-calls-of-maintenance",
    script: "turso_checkpoint_hides_a_failed_sync_and_drops_its_log",
  },
  {
    system: "Valkey",
    version: "9.1.0",
    title: "writes after a torn transaction are lost at the next restart",
    settings: "`appendfsync always`",
    breaks: "promise",
    cause:
      "Recovery leaves the beginning of a torn `MULTI` in the log, and appends after it. The " +
      "next recovery takes the later writes for a part of that unfinished transaction.",
    known: "[reported](https://github.com/valkey-io/valkey/pull/4342)",
    store: "valkey/mod.ts",
    options: "--only crash-states-of-commits",
    rules: LOST,
  },
  {
    ...AFTER_A_FAILED_SYNC,
    system: "Valkey",
    version: "9.1.0",
    title: "the log is corrupt after a failed sync and a power cut",
    settings: "`appendfsync always`",
    store: "valkey/mod.ts",
    rules: [...LOST, ...UNREADABLE],
    script: "valkey_log_is_corrupt_after_a_failed_sync_and_a_power_cut",
  },
  {
    ...AFTER_A_FAILED_CALL,
    system: "Valkey",
    version: "9.1.0",
    title: "a failed `stat` starts the server without its keys",
    settings: "`appendfsync always`",
    cause: "Valkey takes EIO for a missing `appendonlydir`, and replaces the manifest of its log.",
    store: "valkey/mod.ts",
    script: "valkey_starts_empty_after_one_failed_stat",
  },
  {
    system: "Valkey",
    version: "9.1.0",
    title: "the migration of a slot puts writes into another database",
    headline: "writes, while a slot migrates",
    settings: "a cluster with two databases; `CLUSTER MIGRATESLOTS` moves a slot atomically",
    breaks: "promise",
    cause:
      "On the new primary, the writes to database 0 that arrive during the migration land in " +
      "the last other database that has keys in the slot. No fault is needed.",
    store: "valkey/cluster.ts",
    options: "--only maintenance-under-load",
    rules: ["clones-are-isolated", ...LOST],
  },
  {
    system: "Valkey",
    version: "9.1.0",
    title: "a replica on Redis 7.0 drops all its data when its primary is upgraded",
    settings: "the defaults of replication; the primary is upgraded before its replica",
    breaks: "expectation",
    cause: "The primary sends a snapshot in a format that the replica cannot read. The replica " +
      "has already dropped its data when it finds that out, and answers reads from an empty database.",
    known: "[reported](https://github.com/valkey-io/valkey/issues/2588)",
    store: "valkey/from_redis.ts",
    options: "--only rolling-upgrade-and-rollback",
    rules: ["replica-never-goes-back"],
  },
  {
    system: "ZooKeeper",
    version: "3.8.0",
    title: "a server that has missed a restore splices two histories",
    settings: "three servers, of which two are restored from a backup while the third is down",
    breaks: "expectation",
    cause: "The restored servers use the undone transaction ids again. Once they have passed the " +
      "last of those, the third returns as if it only lagged. It serves the undone writes, and " +
      "lacks the first new ones.",
    store: "zookeeper/mod.ts#withBackups",
    options: "--only member-returns-after-a-term-is-reused",
    rules: WRONG_BACKUP,
  },
  {
    system: "ZooKeeper",
    version: "3.8.0",
    title: "a new ensemble does not start after a power cut",
    settings: "the default `forceSync`, which syncs each transaction",
    breaks: "expectation",
    cause: "A server does not sync its first snapshot. A power cut before the kernel has written " +
      "that leaves it empty, and the server refuses to start beside its intact log.",
    known: "[in part](https://github.com/apache/zookeeper/pull/1548)",
    store: "zookeeper/mod.ts#justFormed",
    options: "--only power-cut-after-first-commit",
    rules: UNREADABLE,
    script: "zookeeper_does_not_start_after_an_early_power_cut",
  },
  {
    ...AFTER_A_FAILED_SYNC,
    system: "ZooKeeper",
    version: "3.8.0",
    title: "a server lacks a transaction for good after a failed sync and a power cut",
    settings: "the default `forceSync`, which syncs each transaction",
    cause:
      `${AFTER_A_FAILED_SYNC.cause} Recovery replays the later logs across the hole, and only ` +
      "logs that its digest is wrong. Fewer than half of the runs show this.",
    store: "zookeeper/mod.ts",
    options: "--only sync-fails-in-an-az,sync-fails-then-restart-and-power-cut",
    rules: [
      ...LOST,
      "replica-never-goes-back",
      "replica-shows-a-prefix",
      "transaction-commits-once",
    ],
    script: "zookeeper_replays_its_logs_across_a_hole",
  },
  {
    system: "ZooKeeper",
    version: "3.8.0",
    title: "a follower lacks transactions for good after one slow sync",
    settings: "the default `forceSync`; all servers apply the same transactions",
    breaks: "promise",
    cause: "The leader drops the follower, whose thread for the log then ends with transactions " +
      "in its queue. The follower has them in memory and fetches only later ones, so its next " +
      "restart loses them. A pause of the follower or late messages can do the same.",
    known: "[in part](https://github.com/apache/zookeeper/pull/2163)",
    store: "zookeeper/mod.ts",
    options: "--only slow-disk-is-hidden",
    rules: [...LOST, "replica-never-goes-back", "replica-shows-a-prefix"],
    script: "zookeeper_skips_transactions_after_one_slow_sync",
  },
  {
    system: "Zvec",
    version: "0.7.0",
    title: "a collection is lost in a power cut",
    settings: "the defaults; its README says that no data is lost in a power failure",
    breaks: "promise",
    cause:
      "Zvec syncs neither its log nor the manifest of a new collection. Its binding for Node.js " +
      "has no option and no call for that.",
    store: "zvec.ts",
    options: "--only power-cut-under-load",
    rules: [...LOST, ...UNREADABLE],
  },
  {
    system: "Zvec",
    version: "0.7.0",
    title: "a kill during `optimize` loses the documents in the log",
    settings: "the defaults; its README says that no data is lost in a crash",
    breaks: "promise",
    cause:
      "The process dies shortly before `optimize` writes its first manifest. The log is still " +
      "there, but recovery gives none of its documents, and not their older versions either. " +
      "Few runs show this.",
    store: "zvec.ts",
    options: "--only crash-during-maintenance",
    rules: LOST,
    script: "zvec_kill_during_optimize_loses_the_documents_in_the_log",
  },
  {
    system: "Zvec",
    version: "0.7.0",
    title: "writes after a full disk are lost",
    error: FULL_DISK,
    settings: "the defaults; its README says that no data is lost in a crash",
    breaks: "promise",
    cause: "Zvec goes on appending to its log after a partly written record, and recovery drops " +
      "all that follows.",
    store: "zvec.ts",
    options: "--only disk-full",
    rules: LOST,
  },
  {
    ...AFTER_A_FAILED_CALL,
    system: "Zvec",
    version: "0.7.0",
    title: "a failed `stat` hides the log",
    settings: "the defaults",
    cause: "Recovery takes EIO for a missing log, and opens the collection without its documents.",
    store: "zvec.ts",
    rules: [...LOST, "writer-is-strictly-serializable"],
  },
];

/** The arguments of `drive` that find a loss, from the top of the repository. */
export function argumentsOf({ store, options }: Loss | PublicBug): string[] {
  return [
    store.includes(".ts") ? `conformance/drive/stores/${store}` : store,
    ...options.split(" "),
  ];
}

/** The heading of a loss, which no other has. */
export function headingOf({ system, title }: Loss | PublicBug): string {
  return `${system}: ${title}`;
}

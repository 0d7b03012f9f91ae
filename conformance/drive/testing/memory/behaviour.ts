/**
 * The bugs and the habits that the store in memory can have. Without any, it is correct and strictly
 * serializable, and it answers each request at once.
 *
 * @module
 */

/** The bugs that real stores have had. */
export type Bug =
  /** After a failed write, the next process trusts the page cache, so the log has a hole. */
  | "builds-on-failed-write"
  /** A node with a damaged file starts, and the other nodes copy its damage. */
  | "spreads-damage"
  /** A node that returns with an older disk votes as if it had lost nothing. */
  | "trusts-older-disk"
  /** A new member counts as up to date, but has only later commits. */
  | "joins-without-data"
  /** Half of the members may commit, which is right only for an odd number. */
  | "half-is-a-quorum"
  /** A commit waits for the sync of every member that is up. */
  | "waits-for-all"
  /** A snapshot has the position of its source, and the data of the source's last trim. */
  | "snapshot-is-old"
  /** A source that has itself caught up by a snapshot sends only its log. */
  | "relays-no-snapshot"
  /** A source removes its snapshot after one transfer, and then sends only its log. */
  | "sends-snapshot-once"
  /** A node checks only its log for damage, and serves what is left of its older data. */
  | "trusts-old-data"
  /** After late messages, the last node takes no commit until it is restarted. */
  | "stops-following"
  /** A member whose log is not longer than the source's is assumed only to lag. */
  | "compares-positions"
  /** A backtrack also takes the term back, by which histories are told apart. */
  | "reuses-terms"
  /** A backtrack leaves the archived snapshot of the undone history. */
  | "keeps-undone-archive"
  /** The recovery from a crash brings the deleted keys back. */
  | "deleted-keys-return"
  /** A write without a quorum removes its key's old value. */
  | "rejected-write-destroys"
  /** A close directly after a recovery drops a key. */
  | "close-drops-recovered"
  /** A close that directly follows a failed write loses the next commit. */
  | "close-saves-failed-commit"
  /** An incremental mark takes each list of unchanged length from the last mark. */
  | "increment-goes-by-size"
  /** The expiry of a mark empties the next mark. */
  | "expiry-takes-later-marks"
  /** The maintenance `gc` drops the versions that only a mark refers to. */
  | "collects-marks"
  /** The maintenance `gc` keeps the version that its connection last saw, and not the latest. */
  | "collects-from-its-cache"
  /** A transaction builds on the version that its connection last saw. */
  | "writes-from-its-cache"
  /** A connection that has not seen a key adds a second row for it. */
  | "stale-upsert-doubles"
  /** Positions count from the start of the present term. */
  | "positions-restart-with-a-term"
  /** After the maintenance `gc`, a reader that resumes gets no deletes. */
  | "feed-loses-collected-deletes"
  /** A reader's stream starts again when its node has been out of service. */
  | "feed-restarts-after-a-fault"
  /** A reader's position is only a number, which a backtrack uses again. */
  | "feed-reuses-positions"
  /** The changes of one answer come in reverse order. */
  | "feed-reverses-changes"
  /** A reader also gets the writes that found no quorum. */
  | "feed-shows-rejected-writes"
  /** An archived state gets a time just after that of the state before it. */
  | "archive-stamps-early"
  /** The archive lags by more than the store declares. */
  | "archive-lags-more"
  /** The commits from a time at which the archiver was stopped never reach the archive. */
  | "archiver-skips-its-stop"
  /** A restore ends at a gap in the archive, and succeeds. */
  | "restore-stops-at-a-gap"
  /** Any maintenance commits the held transaction. */
  | "maintenance-commits-held"
  /** After a clean restart, a prepared transaction has only its first write. */
  | "restart-forgets-savepoints"
  /** A failover drops a prepared transaction. */
  | "failover-drops-prepared"
  /** A write is acknowledged and dropped while the writer's clock is behind. */
  | "last-stamp-wins"
  /** The older version drops a key of the data that the newer has opened. */
  | "older-version-drops-a-key"
  /** After a forced recovery, the last writer lacks a key from its second restart on. */
  | "recovered-writer-diverges";

/** What a correct store may do. The last two habits need a weaker consistency level. */
export type Habit =
  /** After a disk fault, the store rejects all requests until that node restarts. */
  | "gives-up-after-disk-fault"
  /** A node with a damaged file does not start. */
  | "damaged-node-refuses"
  /** A node with a damaged file makes the store reject all requests until the node is wiped. */
  | "damaged-node-blocks"
  /** A former writer that returns does not become the writer again. */
  | "keeps-its-new-writer"
  /** A first removal is answered `unknown`, and happens with the next transaction. */
  | "removes-late"
  /** A removed node does not start with its old data. */
  | "removed-node-refuses"
  /** The store rejects all requests while a clock is wrong. */
  | "rejects-wrong-clocks"
  /** The older version does not start on data that the newer has opened. */
  | "older-version-refuses"
  /** The answer to a reader has all its commits in one change, the newest first. It needs `mergesCommits`. */
  | "feed-merges-commits"
  /** A connection that has missed a commit rejects all requests. */
  | "rejects-when-stale"
  /** The reply to a transaction has its position in the log. */
  | "gives-positions"
  /** The reply to a transaction names the node that has answered. */
  | "names-its-node"
  /** A transaction takes effect at the next tick. A kill before its answer leaves it unknown. */
  | "commits-at-next-tick"
  /** Snapshot isolation: a transaction reads the state at its beginning, and the first committer wins. */
  | "reads-from-snapshot"
  /** Read committed: the reads before a transaction's first write see the state at its beginning. */
  | "reads-early";

/** A bug or a habit. */
export type Quirk = Bug | Habit;

/**
 * The operations that end with a sync. `first-commit` and `restart` are the first commit after the
 * creation and after a restart, and `restore` is a clone of a mark.
 */
export const SYNCING = [
  "creation",
  "first-commit",
  "restart",
  "commit",
  "mark",
  "backtrack",
  "clone",
  "restore",
  "delete",
] as const;

/** One of {@link SYNCING}. */
export type Syncing = typeof SYNCING[number];

/** The operations that can take time. */
export const SLOW_OPERATIONS = [
  "maintenance",
  "mark",
  "backtrack",
  "clone",
  "failover",
  "repair",
  "recovery",
] as const;

/** One of {@link SLOW_OPERATIONS}. */
export type SlowOperation = typeof SLOW_OPERATIONS[number];

/** What the reads that name the last node see. Commits are counted from 1 in each run. */
export interface Follower {
  /** A bug: the number of the commit that the follower never shows. */
  readonly skips?: number;
  /** Called when the follower is in service while a volume has the commit that it skips. */
  readonly onSkip?: () => void;
  /** True if a commit replaces whole lists, so that a later append to a key repairs a skip. */
  readonly copiesLists?: boolean;
  /** How many of the latest commits the follower has not applied yet. */
  readonly lags?: number;
  /** How long after a commit the follower applies it. Unit: milliseconds. */
  readonly delay?: number;
  /** How many of its first reads the follower rejects. */
  readonly rejects?: number;
}

/** How the store in memory behaves. All times are in milliseconds. */
export interface Behaviour {
  readonly quirks?: readonly Quirk[];
  /** A bug: the operations that omit their sync. */
  readonly unsynced?: readonly Syncing[];
  /** A bug: the number of the commit that is acknowledged, but not stored. */
  readonly drops?: number | undefined;
  /** A bug: all data is lost after the requests of one of these sequences, such as `failover wipe`. */
  readonly losesAfter?: readonly string[];
  /** A bug: all data is lost if a node dies in the middle third of this operation. */
  readonly unsafe?: SlowOperation | undefined;
  /** How long each of the {@link SLOW_OPERATIONS} takes. It takes effect in the middle. Default: 0. */
  readonly duration?: number;
  /** How old a state the writer shows to a transaction that only reads. Default: 0. */
  readonly staleness?: number;
  /** How old a state every replica shows. Default: 0. */
  readonly replicaLag?: number;
  readonly follower?: Follower;
  /** How many transactions still fit into the last block of the log on a full disk. Default: 0. */
  readonly roomInLastBlock?: number;
}

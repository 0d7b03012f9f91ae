/**
 * The claims of five documents, each with its readings and, if needed, a correction.
 *
 * @module
 */
import { meets } from "../../model/basics.ts";
import { BYTES } from "../comparison/meter.ts";
import { claimsOf, on, that } from "./claim.ts";
import * as shared from "./readings.ts";

const TALK_ONLY = "a figure of the talk, which neither paper has";

const onRedoOnlyWrites = claimsOf("a note on redo-only writes", {
  "0-1 PostgreSQL writes both its WAL and data pages.": [
    that("A page goes to the disk.")
      .sometimes("postgres", on("disk-write", (_, { what }) => what === "page")),
    that("The WAL of its changes is there before it.").holds("X3", "postgres"),
  ],
  "0-2 A checkpoint flushes all dirty pages, in a spike of I/O.": [
    that("After a checkpoint, redo needs no record from before it.").holds("X1", "postgres"),
    that("Its writes come all at once.").bySource(
      false,
      "checkpoint_completion_target spreads them over 0.9 of the interval (PostgreSQL: WAL Configuration)",
    ),
    "It writes what was dirty when it began, and takes its time (PostgreSQL: WAL Configuration).",
  ],
  "0-3 In PostgreSQL every change takes two writes.": [
    that("A change goes into the log, and its page to the disk.").measured((of) => {
      const { writes, pageWrites } = of("PostgreSQL").alone;
      return [
        pageWrites > 0 && writes > pageWrites,
        `${writes - pageWrites} writes of the log and ${pageWrites} of pages for each transaction`,
      ];
    }),
    that("There are two writes for each change.").measured((of) => {
      const { alone, together } = of("PostgreSQL");
      const found = `${alone.writes} with one client, ${together.writes} with eight`;
      return [alone.writes === 2 && together.writes === 2, found];
    }),
    "A page is written once for each checkpoint, and commits share flushes; but the first change of a page logs all of it (S17 §3.1).",
  ],
  "0-4 Aurora records a redo log in place of modifying the page.": [
    shared.NO_PAGES_SENT,
    that("The writer has no changed page in its cache.").never(
      "reads-narrow",
      "dirty-page-stays",
      "the cached page x has a change that is not durable yet",
    ),
    "The cached page is changed; only the log crosses the network (S17 §3.2, S18 §2.2).",
  ],
  "0-5 A redo record holds the change, and not the page.": [
    that("It is the difference between the page before and after.").bySource(true, "S17 §3.1"),
    shared.PAGES_FROM_THE_LOG,
  ],
  "0-6 There are copies on six nodes in three AZs.": [
    shared.TWO_IN_EACH_AZ,
    shared.AZ_LOSS_IS_SURVIVED,
  ],
  "0-7 A transaction commits once four of the six copies confirm it.": [
    shared.WAITS_FOR_A_QUORUM,
    shared.FOUR_ARE_ENOUGH,
    shared.ORDERED_COMMIT,
  ],
  "0-8 Pages are built again when they are asked for.": [
    shared.ON_DEMAND,
    that("They are built at no other time.").never(
      "background",
      on("coalesce"),
      "a1 builds a page in the background, with no read",
    ),
    "Copies also apply their log all the time, in the background (S17 §3.2).",
  ],
  "0-9 A cache miss gets the latest version of the page, by replaying the redo log.": [
    shared.PAGES_FROM_THE_LOG,
    that("No copy answers with an older version than it has.")
      .never(
        "reads-narrow",
        "older-version-read-from-a-copy",
        "a1 has record 1, and answers with x as it was before",
      ),
    that("No page is read whose log is gone.").never(
      "reads-background",
      "collected-and-read",
      "a1 has collected record 1, and answers from its block",
    ),
    "One copy answers as of the read point, and applies only what its block lacks (S17 §4.2.3).",
  ],
  "0-10 Aurora needs no checkpoints.": [shared.RECOVERY_KEEPS_COMMITS, shared.NO_REDO],
  "0-11 Aurora needs less I/O than PostgreSQL.": [
    that("It sends fewer bytes for each transaction.")
      .less("Aurora", "PostgreSQL", ({ together }) => together.bytes),
    that("It sends fewer writes, even if eight commits share each batch.")
      .less("Aurora", "PostgreSQL", ({ together }) => together.writes),
    "Its six copies take more writes than one disk does; the published figure is against mirrored MySQL (S17 Table 1). And a page that changes very often between two checkpoints costs PostgreSQL fewer bytes, too.",
  ],
  "0-12 Reads can be slower than from a classic database.": [
    that("A page that is made on demand takes longer than one from a disk.")
      .bySource(null, "neither paper measures it, and the model has no time"),
    "Background work keeps the chain of records for a page short (S17 §3.2).",
  ],
  "0-13 Synchronous commit can be turned off for what is not critical.": [
    that("Without it, a crash of PostgreSQL still leaves a consistent database.")
      .holds("X1", "postgres-async"),
    that("What is at stake is commits that were acknowledged.")
      .sometimes("postgres-async", "asynchronous-commit-lost"),
    that("Every Aurora engine allows it.").bySource(false, "Aurora MySQL 3 does not (User Guide)"),
    "The User Guide advises to leave it on.",
  ],
  "0-14 Log writes and data reads are charged for.": [
    that("So it is with Aurora Standard.").bySource(true, "User Guide (Storage configurations)"),
    that("So it is with I/O-Optimized.")
      .bySource(false, "it has no charge for I/O (User Guide: Storage configurations)"),
  ],
  "0-15 Aurora reduces write amplification.": [
    that(
      "Where a page changes twice between checkpoints, it sends fewer bytes than PostgreSQL, six copies included.",
    ).less("Aurora", "PostgreSQL", ({ together }) => together.bytes),
    "The reverse is true for a few pages that change very often.",
  ],
  "0-16 Aurora has no spikes of I/O from checkpoints.": [
    shared.NO_PAGES_SENT,
    shared.RECOVERY_KEEPS_COMMITS,
  ],
});

const onTheLogAsDatabase = claimsOf("a course lesson on Aurora PostgreSQL storage", {
  "1-1 The database tier never writes data pages.": [
    shared.NO_PAGES_SENT,
    shared.PAGES_FROM_THE_LOG,
  ],
  "1-2 It writes only redo log records.": [
    shared.NO_PAGES_SENT,
    shared.PAGES_FROM_THE_LOG,
    "Replicas also get notes of VDL and of commits (S17 §3.2).",
  ],
  "1-3 The volume is cut into pieces of 10 GB, each kept six times.": [
    that("All records of a page go to one protection group.").holds("N3", "growth"),
    shared.TWO_IN_EACH_AZ,
    that("A piece has 10 GB.")
      .bySource(true, "S17 §2.2, where six segments make a protection group"),
  ],
  "1-4 There are two copies in each of three AZs.": [
    shared.TWO_IN_EACH_AZ,
    shared.AZ_LOSS_IS_SURVIVED,
  ],
  "1-5 The write quorum is four of six.": [
    that("Every set of four copies is a write quorum, and no set of three.").counted(() => {
      const { members, write } = shared.groupOfSix();
      const names = members.map(({ segment }) => segment);
      const [four, three] = [4, 3]
        .map((size) =>
          shared.setsOf(size, names).filter((set) => meets(write, set, members)).length
        );
      const found = `${four} of the 15 sets of four, ${three} of the 20 sets of three`;
      return [four === 15 && three === 0, found];
    }),
    that("Four of six overlap any three of six.").counted(() => shared.overlap(6, 4, 3)),
  ],
  "1-6 Reads come from a quorum of three of six.": [
    that("A recovery hears a read quorum.").holds("R7", "recovery-quorums"),
    that("No page is read from a single copy.")
      .never(
        "reads-narrow",
        on("read", (_, { seg, lsn }) => seg !== undefined && lsn! > 0n),
        "a1 alone answers the read of x",
      ),
    "Only recovery and repair ask a quorum; a page is read from one copy (S17 §4.2.3, S18 §3.1).",
  ],
  "1-7 Writes go on when an AZ and one more copy are lost.": [
    shared.AZ_PLUS_ONE_WRITES,
    "The loss of an AZ keeps writes; AZ+1 keeps reads and repair only (S17 §2.1).",
  ],
  "1-8 Reads go on when an AZ is lost.": [
    that("With an AZ down, the copies that are up are a read quorum.")
      .always("one-commit", shared.quorumIsUp("read", 0)),
    shared.AZ_LOSS_IS_SURVIVED,
    "That understates it: writes go on as well (S17 §2.1).",
  ],
  "1-9 Storage makes pages in the background.": [
    shared.BACKGROUND_APPLY,
    shared.PAGES_FROM_THE_LOG,
  ],
  "1-10 Storage heals itself by comparing its copies.": [
    that("A copy gets from a peer what it lacks.").sometimes("tiny", "hole-closed-by-gossip"),
    that("No damage is found without a look at another copy.")
      .never(
        "scrub-tails",
        on("scrub", (_, { result }) => result === "bad"),
        "a1 finds the damage to x by itself",
      ),
    "Copies fetch the records that they lack, and check their own blocks by checksum (S17 §3.3, S18 §2.1).",
  ],
  "1-11 There are neither checkpoints nor full-page writes.": [
    shared.NO_PAGES_SENT,
    shared.RECOVERY_KEEPS_COMMITS,
  ],
  "1-12 Full-page writes are the biggest source of write amplification in PostgreSQL.": [
    that("Images take more bytes than all the rest of the WAL.").measured((of) => {
      const { bytes, images, pageWrites } = of("PostgreSQL").together;
      const ofImages = images * BYTES.page;
      const rest = bytes - (images + pageWrites) * BYTES.page;
      return [ofImages > rest, `${ofImages} bytes against ${rest} for each transaction`];
    }),
    that("They are a bigger source than the writes of the pages themselves.").measured((of) => {
      const { images, pageWrites } = of("PostgreSQL").together;
      return [images > pageWrites, `${images} images and ${pageWrites} pages for each transaction`];
    }),
    "They dominate the log; but each page that gets an image is also written by the next checkpoint, so they are at most half of all.",
  ],
  "1-13 This design explains every feature of Aurora.": [
    that("Every feature follows from it.")
      .bySource(null, "a figure of speech, which no source can settle"),
  ],
});

const onTwoTalks = claimsOf("notes on two talks at re:Invent 2018", {
  "2-1 RDS PostgreSQL is the engine on EBS, and Aurora the engine on storage of its own.": [
    that("So the two are built.").bySource(true, "S17 Figures 2 and 3"),
  ],
  "2-2 Both have the same extensions, restores, access control, replicas and snapshots.": [
    that("So it was in 2018.").bySource(true, "User Guide"),
  ],
  "2-3 PostgreSQL gathers commits in its log buffer, where they wait for the flush.": [
    that("One flush serves two commits.").sometimes("postgres", "one-flush-for-two-commits"),
    that("No commit is acknowledged before its flush.").holds("X2", "postgres"),
  ],
  "2-4 With commit_delay a leader waits before it flushes, and followers queue behind it.": [
    that("A commit that comes before the leader begins shares its flush.")
      .sometimes("postgres", "one-flush-for-two-commits"),
    that("commit_delay makes the leader wait.").bySource(
      true,
      "if commit_siblings other transactions are open (PostgreSQL: WAL Configuration)",
    ),
  ],
  "2-5 Aurora has no log buffer.": [
    that("A record reaches a copy without waiting for the one before.")
      .sometimes("tiny", "later-record-durable-first"),
    shared.NO_LOG_BUFFER,
    "There is a buffer; nobody waits for it to be flushed (S18 §2.2).",
  ],
  "2-6 The client is answered after four of six acknowledgements.": [
    shared.WAITS_FOR_A_QUORUM,
    shared.FOUR_ARE_ENOUGH,
    shared.ORDERED_COMMIT,
  ],
  "2-7 A later transaction with four acknowledgements waits for an earlier one.": [
    that("A record is durable before a lower one.")
      .sometimes("two-groups", "later-record-durable-first"),
    that("Its commit waits until the lower one is durable.").holds("C2", "two-groups"),
  ],
  "2-8 A page of 8 KiB can tear over blocks of 4 KiB, which is why whole pages are logged.": [
    that("A crash tears a page.").sometimes("postgres", "page-torn"),
    that("With full-page images, redo leaves every page whole.").holds("X1", "postgres"),
    that("Without them it does not.").breaks("X1", "postgres", "no-full-page-writes"),
  ],
  "2-9 A record goes from a queue in memory to one on disk, and is acknowledged then.": [
    that("A crash loses what was only in memory.")
      .sometimes("recovery-queues", "incoming-queue-lost"),
    that("A copy acknowledges only what is on its disk.").holds("L9", "recovery-queues"),
  ],
  "2-10 Afterwards records are sorted into the hot log, gossiped, and applied.": [
    that("A copy sorts a record that it has stored.").sometimes("recovery-queues", "record-sorted"),
    that("A copy gets from a peer what it lacks.").sometimes("tiny", "hole-closed-by-gossip"),
    shared.BACKGROUND_APPLY,
  ],
  "2-11 Readers read the block to which the records were applied.": [
    that("A page is read from its block alone.")
      .sometimes("reads-background", "collected-and-read"),
    that("No read needs a record that is not applied yet.")
      .never(
        "reads-background",
        on("read", shared.isOnDemand),
        "a1 answers with record 1, which it has not applied yet",
      ),
    "Newer records are applied on demand, up to the read point (S17 §3.2).",
  ],
  "2-12 Without checkpoints and full-page writes there is no long crash recovery.": [
    shared.NO_PAGES_SENT,
    shared.NO_REDO,
  ],
  "2-13 At 25,000 inserts a second PostgreSQL slows down, and Aurora does not.": [
    that("The benchmark shows that.").bySource(null, TALK_ONLY),
  ],
  "2-14 Vacuum in Aurora fetches the blocks that it needs in batches.": [
    that("The engine does so.").bySource(null, "only the talk says so"),
  ],
  "2-15 The cache takes 75 % of the memory, and outlives the database process.": [
    that("A changed page stays in the cache through a crash.")
      .sometimes("undo-reads", "cached-page-outlives-a-crash"),
    that("It takes 75 %.").bySource(null, TALK_ONLY),
  ],
  "2-16 An RDS replica writes everything again to its own disk.": [
    that("A replica that executes the binlog writes a page of its own.")
      .sometimes("mysql-binlog", "replica-writes-its-own-pages"),
  ],
  "2-17 An Aurora replica updates only the pages that it has cached.": [
    that("It applies a record to a cached page.")
      .sometimes("replica-narrow", "record-applied-to-a-cached-page"),
    that("It applies records to no other page, and misses none.").holds("V3", "replica-narrow"),
  ],
  "2-18 Cluster cache management keeps the replica of the highest priority warm.": [
    that("The replica of tier 0 takes over with a page in its cache.")
      .sometimes("failover-narrow", "promoted-with-a-warm-cache"),
    that("What it keeps has nothing that the recovery annulled.").holds("E4", "failover-narrow"),
  ],
  "2-19 A failover takes a few seconds, DNS included.": [
    that("It is over in less than a minute.").bySource(true, "User Guide (High availability)"),
    that("A few seconds are usual.")
      .bySource(null, "the User Guide says only: often under 30 s"),
  ],
  "2-20 Later updates of a volume appear in its clone, and additions do not.": [
    that("A clone shows what its source has updated since.")
      .always(
        "clone-of-clone",
        "updates-of-the-source-appear-in-the-clone",
        "v1 has updated page p1, and its clone v2 still has the old version",
      ),
    "Neither does: whichever side writes gets a page of its own (User Guide: Cloning a volume).",
  ],
  "2-21 Changes of a clone do not appear in its source.": [shared.CLONES_ARE_APART],
  "2-22 A clone can be used for tests.": [
    shared.CLONES_ARE_APART,
    that("Deleting it takes nothing from its source.").holds("K3a and P1a", "clone-of-clone"),
  ],
  "2-23 There is logical replication, by publishing and subscribing.": [
    that("A subscriber gets whole transactions, once, in commit order.").holds("F1", "logical"),
    that("Aurora PostgreSQL has it since version 10.")
      .bySource(true, "User Guide (Logical replication)"),
  ],
  "2-24 Four of six and local bookkeeping are enough: copies accept, and do not vote.": [
    that("What the writer counts by itself is on a write quorum.").holds("L3", "one-commit"),
    that("A commit takes fewer rounds than one in two phases.")
      .less("Aurora", "Two-phase", ({ wait }) => wait.rounds),
  ],
  "2-25 The storage tolerates the loss of an AZ and one more copy.": [
    that("Every acknowledged commit survives that.").holds("D1", "one-commit"),
    shared.AZ_PLUS_ONE_READS,
    "That is true of the data. Writes stop until the group is repaired.",
  ],
  "2-26 After a crash the database opens without waiting for redo.": [
    shared.NO_REDO,
    shared.RECOVERY_KEEPS_COMMITS,
  ],
  "2-27 The writer sends its log to six nodes, and to readers asynchronously.": [
    that("A record reaches the sixth copy.")
      .sometimes(
        "one-commit",
        on(
          "store",
          ({ durability, line }) =>
            durability.holders({ record: line.position!, pg: "p1" }).length === 5,
        ),
      ),
    that("A commit is acknowledged of which a replica knows nothing.")
      .sometimes("replica-narrow", "commit-acknowledged-before-a-replica-has-it"),
  ],
  "2-28 A MySQL replica writes a volume of its own, and an Aurora reader does not.": [
    that("The reader makes fewer writes for each transaction.")
      .less("Aurora", "MySQL, binlog", ({ readerWrites }) => readerWrites),
    shared.REPLICAS_SHARE_THE_VOLUME,
  ],
  "2-29 Records may arrive out of order, and no heavy consensus is needed.": [
    that("A record is durable before a lower one.").sometimes("tiny", "later-record-durable-first"),
    that("VCL leaves no record behind all the same.").holds("L4", "tiny"),
  ],
  "2-30 The thread pool, the queue and the lock manager of the engine were rewritten.": [
    that("The engine has these new parts.")
      .bySource(null, "S18 §2.3 confirms only a common queue of tasks"),
  ],
  "2-31 Several writers need locks, two-phase commit or a global order, and pay for them.": [
    ...["Lock manager", "Two-phase", "Global order"].map((design) =>
      that(`One writer waits fewer rounds than "${design}".`)
        .less("Aurora", design, ({ wait }) => wait.rounds)
    ),
  ],
});

const onTheService = claimsOf("an overview of the service", {
  "3-1 Storage and compute are apart, with one writer and many readers.": [
    shared.ONE_WRITER,
    that("Fifteen replicas open one volume.").sometimes("replica-sixteen", "fifteen-replicas"),
  ],
  "3-2 There are six copies across three AZs.": [shared.TWO_IN_EACH_AZ, shared.AZ_LOSS_IS_SURVIVED],
  "3-3 RDS has a single primary instance.": [
    that("One instance takes the writes.").bySource(true, "S17 §3.1"),
    that("No second instance has the data.")
      .never(
        "mysql-mirrored",
        on("disk-write", (_, { node }) => node === "ebs2"),
        "the standby has written the change to its own disk, ebs2",
      ),
    "With Multi-AZ a standby gets every write (S17 §3.1).",
  ],
  "3-4 Serverless v2 scales compute.": [
    that("The writer grows to the top of its range.")
      .sometimes("serverless", "reader-grows-with-the-writer"),
    that("No instance leaves the range.").holds("A1", "serverless"),
  ],
  "3-5 A global database spans Regions.": [
    that("Each secondary Region has a prefix of the commits.").holds("F1", "global"),
    that("A switchover loses nothing.").holds("W1", "global"),
    "Commits wait for no other Region, so a failover may lose some (User Guide: Aurora Global Database).",
  ],
  "3-6 DSQL adds distributed query execution to Aurora.": [
    that("Transactions on different processors commit side by side.")
      .sometimes("dsql", "two-commits-from-one-snapshot"),
    that("It is Aurora with something added.")
      .bySource(false, "it has none of Aurora's storage (AWS blog: DSQL, parts 3 and 4)"),
    "It is another engine: a journal, an adjudicator, and optimistic concurrency.",
  ],
  "3-7 All variants are backed up to S3 all the time.": [
    that("An Aurora copy collects no log that is not in the backup.").holds("G2", "background"),
    that("DSQL does the same.").bySource(false, "its backups work differently (DSQL User Guide)"),
  ],
  "3-8 All variants are encrypted at rest with KMS keys.": [
    that("What is made with a key never loses it.").holds("H1", "keys"),
    that("Each variant offers that.").bySource(
      true,
      "User Guide (Encrypting Aurora resources); for Aurora it is the default since February 2026",
    ),
  ],
  "3-9 Failover is faster than with RDS.": [
    shared.NO_REDO,
    that("It takes less time.").bySource(true, "User Guide (High availability)"),
  ],
  "3-10 There is an endpoint for the writer, and one for readers.": [shared.ENDPOINTS_FOLLOW],
});

const onTheUserGuide = claimsOf("notes from the User Guide", {
  "4-1 The volume spans AZs, and each has a copy.": [
    shared.TWO_IN_EACH_AZ,
    that("Whichever AZ is lost with one more copy, the others have every commit.")
      .holds("D1", "one-commit"),
  ],
  "4-2 One primary writes, and replicas read the same volume.": [
    shared.ONE_WRITER,
    shared.REPLICAS_SHARE_THE_VOLUME,
  ],
  "4-3 An endpoint hides which instance a client reaches.": [shared.ENDPOINTS_FOLLOW],
  "4-4 The copies are on SSDs in several AZs.": [
    shared.TWO_IN_EACH_AZ,
    that("They are on SSDs.").bySource(true, "S17 §2.2"),
  ],
  "4-5 A volume grows to 64 TB at most.": [
    that("The limit is 64 TB.").bySource(
      false,
      "it was so in 2017 (S17 §2.2), and is 128 or 256 TiB now (User Guide: Size limits)",
    ),
  ],
  "4-6 An instance is added without copying data, and removed without losing any.": [
    that("A new instance takes over the log that is there.")
      .sometimes("life-instances", "new-instance-finds-the-log"),
    that("No commit is lost while instances come and go.").holds("D1", "life-instances"),
  ],
  "4-7 Only deleting the cluster removes its data.": [
    that("No commit is lost while instances come and go, down to none.")
      .holds("D1", "life-instances"),
    "So it is by API; the console deletes the cluster with its last instance (User Guide: Deleting clusters).",
  ],
  "4-8 One instance cannot be stopped alone.": [
    that("Instances stop only with their cluster.").holds("E7", "life-stops"),
  ],
  "4-9 A stopped cluster cannot be modified.": [
    that("It accepts no request but to start or to delete it.").holds("E3", "life-stops"),
  ],
  "4-10 A clone copies a page when either side changes it.": [
    that("A volume gets a page of its own where it shared one.")
      .sometimes("clone-of-clone", "page-copied-on-write"),
    shared.CLONES_ARE_APART,
  ],
  "4-11 A volume can have several clones.": [
    that("A volume that has a clone gets another.")
      .sometimes("clone-limit", "volume-cloned-twice"),
  ],
  "4-12 A new clone takes no storage.": [
    that("A family is charged once for a page that its volumes share.")
      .holds("K3", "clone-of-clone"),
    "So it is for the first 15; the next is a full copy (User Guide: Cloning a volume).",
  ],
  "4-13 Backups are kept for 1 to 35 days, and snapshots for longer.": [
    that("A snapshot is restored that is older than any backup.")
      .sometimes("backup-retention", "snapshot-outlives-the-retention"),
    that("The retention is 1 to 35 days.").bySource(true, "User Guide (Backups)"),
  ],
  "4-14 A backtrack rewinds a volume without a backup.": [
    that("The log ends at its target, and the copies can still build that state.")
      .holds("B1 and K2b", "backtrack-collected"),
  ],
  "4-15 A restore makes a new cluster.": [
    that("It makes a new volume, and changes nothing in its source.").holds("T2 and P1a", "backup"),
  ],
  "4-16 A restore is possible between the earliest and the latest restorable time.": [
    shared.RESTORE_HAS_ITS_COMMITS,
  ],
});

export const claimsOfDocuments = [
  onRedoOnlyWrites,
  onTheLogAsDatabase,
  onTwoTalks,
  onTheService,
  onTheUserGuide,
].flat();

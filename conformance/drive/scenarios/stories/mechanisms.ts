/**
 * The stories of the five mechanisms. Many reproduce a mutant of the model using only client and
 * operator actions. Every run ends by healing all nodes and reading all keys, so schedules omit
 * those steps.
 *
 * @module
 */
import { aDelayedSync, commitsBesideSlowNode, triggering } from "../../schedule/evidence.ts";
import { MECHANISMS } from "../../schedule/mechanisms.ts";
import { type Scenario, story, times } from "../scenario.ts";

const [QUORUM, ORDER, FAILOVER, BACKTRACK, CLONES] = MECHANISMS;

/** The number of seeds for a scenario that needs a rare race. */
const RACE = 16;
/** The number of seeds for a scenario that needs a common race. */
const FEW = 6;

/** The scenarios with a fixed schedule: each mechanism, each pair, and partitions. */
export const OF_MECHANISMS: readonly Scenario[] = [
  story(
    "node-down",
    [QUORUM],
    "Commits continue while a node is down: the second, the third, and then the first.",
    "commit 5; crash node2; commit 10; heal all; commit 5; crash node3; commit 10; " +
      "heal all; commit 5; crash node1; commit 5",
    { down: "node" },
  ),
  story(
    "az-down",
    [QUORUM],
    "Commits continue while an availability zone (AZ) is down.",
    "commit 5; crash az2; commit 20",
    { down: "az" },
  ),
  story(
    "no-commit-without-quorum",
    [QUORUM],
    "No commit is acknowledged while the store could lose all running nodes: for Aurora, with AZ+1 down.",
    "commit 5; crash all-but-losable1; outlast",
    { seeds: RACE },
  ),
  story(
    "cut-off-minority-is-wiped",
    [QUORUM],
    "The writer's side of a partition times out on its peers, and is then wiped. Nothing is lost.",
    "commit 5; isolate all-but-losable1; outlast; crash losable1; wipe losable1",
  ),
  story(
    "disks-wiped",
    [QUORUM],
    "Every commit survives when as many disks are wiped as the store tolerates: for Aurora, AZ+1.",
    "commit 20; wipe losable2",
  ),
  story(
    "disks-wiped-in-turn",
    [QUORUM],
    "A repaired node is a complete copy: commits survive when all disks are wiped, one set at a time.",
    "commit 20; clients 0; wipe losable2; heal all; wipe losable3; heal all; wipe losable1",
  ),
  story(
    "concurrent-commits",
    [ORDER],
    "Concurrent transactions are atomic, and keep the consistency level of the store.",
    "commit 100; cross-reads; commit 20",
    { needs: [triggering("consistency")] },
  ),
  story(
    "replica-reads",
    [ORDER],
    "A replica shows a prefix of the commit order.",
    "commit 60; wait 20",
    { declares: "replicas", needs: [triggering("replica-shows-a-prefix")] },
  ),
  story(
    "all-nodes-crash",
    [ORDER],
    "When all nodes crash at once, each transaction survives whole or not at all.",
    times(2, "commit 5; crash all; heal all"),
    { seeds: FEW },
  ),
  story(
    "writer-crashes",
    [FAILOVER],
    "A new writer takes over with every acknowledged commit.",
    "commit 20; crash writer; commit 10; heal all; commit 5; crash writer; commit 10",
    { down: "node" },
  ),
  story(
    "replaced-writer-is-read",
    [FAILOVER],
    "A writer that is cut off and replaced answers no read, even if no failed write alerts it.",
    "commit 10; clients 0; wait 20; stay-reading; isolate writer; failover; commit 1; clients 4; commit 20",
    { seeds: FEW, down: "node" },
  ),
  story(
    "healthy-writer-replaced",
    [FAILOVER],
    "A failover fences a writer that is alive and busy.",
    times(6, "commit 1; failover"),
    { seeds: RACE },
  ),
  story(
    "writers-crash-in-turn",
    [FAILOVER],
    "Each writer dies after its first commit, and its successor keeps what it had recovered.",
    times(6, "crash writer; commit 1; heal all"),
    { seeds: RACE, down: "node" },
  ),
  story(
    "failovers-overtake-each-other",
    [FAILOVER],
    "A writer dies during its recovery or just after it, and its successor must agree with it.",
    times(8, "crash writer; failover; wait 35; heal all"),
    { seeds: RACE, down: "node" },
  ),
  story(
    "failovers-in-a-row",
    [FAILOVER],
    "Consecutive failovers with no commit between them lose nothing.",
    "commit 10; failover; commit 3; clients 0; failover; wait 30; failover; wait 30; failover; wait 30",
  ),
  story(
    "backtrack-to-a-mark",
    [BACKTRACK],
    "After a backtrack the volume has exactly the state of the mark.",
    "commit 10; mark v1 m1; commit 10; backtrack v1 m1; commit 10",
  ),
  story(
    "backtrack-to-a-quiet-mark",
    [BACKTRACK],
    "A mark that is set while no transaction runs has exactly the commits before it.",
    "clients 0; commit 5; wait 20; mark v1 m1; commit 3; backtrack v1 m1",
  ),
  story(
    "backtrack-twice",
    [BACKTRACK],
    "A second backtrack goes to a mark on the new branch, and a third to a mark before that branch.",
    "commit 5; mark v1 m1; commit 5; mark v1 m2; commit 5; backtrack v1 m2; commit 5; mark v1 m3; " +
      "commit 5; backtrack v1 m3; commit 5; backtrack v1 m1; commit 5",
  ),
  story(
    "backtrack-forward",
    [BACKTRACK],
    "A backtrack reaches a mark on a branch that an earlier backtrack has abandoned.",
    "commit 5; mark v1 m1; commit 10; mark v1 m2; commit 5; backtrack v1 m1; commit 10; " +
      "backtrack v1 m2; commit 5",
  ),
  story(
    "clone-diverges",
    [CLONES],
    "A clone and its source both commit, and neither sees the other.",
    "commit 10; clone v1 v2; commit 15",
  ),
  story(
    "idle-clones",
    [CLONES],
    "A source and a clone commit, and the clones that share their pages do not change.",
    "commit 10; clients 0; clone v1 v2; idle v2; clone v1 v3; commit 3; clone v3 v4; idle v4; commit 5",
    { seeds: FEW },
  ),
  story(
    "idle-source",
    [CLONES],
    "A clone commits, and the source that shares its pages does not change.",
    "commit 10; idle v1; clone v1 v2; commit 10",
    { seeds: FEW },
  ),
  story(
    "clone-of-a-clone",
    [CLONES],
    "A clone of a clone inherits from both, and all three stay independent.",
    "commit 10; clone v1 v2; commit 5; clone v2 v3; commit 10",
    { seeds: FEW },
  ),
  story(
    "clone-outlives-source",
    [CLONES],
    "A clone keeps its data when its source is deleted.",
    "commit 40; clone v1 v2; commit 5; delete v1; commit 10",
    { seeds: FEW },
  ),
  story(
    "source-outlives-clone",
    [CLONES],
    "A source and a second clone keep their data when the first clone is deleted.",
    "commit 40; clone v1 v2; clone v1 v3; commit 5; delete v2; commit 10",
  ),
  story(
    "slow-disk-is-hidden",
    [QUORUM],
    "Commits continue while the syncs of one node are slow, if that node is not the writer.",
    "commit 30; slow-sync node2; commit 30; wait 400; commit 30; heal all; commit 5",
    { down: "node", needs: [aDelayedSync, commitsBesideSlowNode] },
  ),
  story(
    "slow-disk-of-the-writer",
    [QUORUM],
    "The writer's syncs are slow. The store may stall, and loses nothing.",
    "commit 30; slow-sync writer; wait 400; heal all; commit 5",
    { down: "node", needs: [aDelayedSync] },
  ),
  story(
    "writer-az-down",
    [QUORUM, FAILOVER],
    "The AZ of the writer goes down, and another writer takes over.",
    "commit 10; crash writer; crash az1; commit 10",
    { down: "az" },
  ),
  story(
    "lagging-node-at-failover",
    [QUORUM, FAILOVER],
    "A node misses commits, and returns just as the writer dies.",
    "commit 5; crash node2; commit 20; crash writer; heal node2; commit 10",
    { down: "node" },
  ),
  story(
    "lagging-node-returns-alone",
    [QUORUM, FAILOVER],
    "A node misses commits, and is the first to return after all have crashed. It must not take over.",
    "commit 5; crash node2; commit 20; crash all; heal node2; commit 5",
    { down: "node" },
  ),
  story(
    "writer-wiped-with-its-quorum",
    [QUORUM, FAILOVER],
    "The writer runs with a minority, whose disks are then wiped: what it acknowledged survives.",
    "commit 10; crash all-but-losable1; wait 100; crash writer; wipe losable1",
  ),
  story(
    "failover-during-repair",
    [QUORUM, FAILOVER],
    "A new writer takes over while a wiped node is being replaced.",
    "commit 10; wipe node2; wait 5; failover; commit 5; heal all; failover; commit 5",
    { down: "node" },
  ),
  story(
    "empty-disks-return-at-a-failover",
    [QUORUM, FAILOVER],
    "Empty disks and a lagging AZ return as the writer dies. Together they must not form a read quorum.",
    "commit 5; crash az3; commit 10; wipe losable1; crash writer; heal all; commit 5",
    { seeds: FEW, down: "az" },
  ),
  story(
    "writer-dies-with-commits-in-flight",
    [ORDER, FAILOVER],
    "Transactions that have reached only some nodes are kept whole and in order, or dropped.",
    times(3, "commit 2; crash writer; crash all; heal all"),
    { seeds: RACE },
  ),
  story(
    "commit-behind-a-gap",
    [ORDER, FAILOVER],
    "The network loses one transaction and delivers the later transactions, which must wait for it.",
    times(
      2,
      "commit 1; clients 0; wait 20; isolate all; clients 1; wait 5; heal all; clients 4; wait 15; crash writer",
    ),
    { seeds: RACE, down: "node" },
  ),
  story(
    "dropped-tail-returns",
    [QUORUM, FAILOVER],
    "Records on one AZ are dropped by a failover without that AZ. They stay dropped when the AZ is back.",
    "commit 2; isolate all-but-az1; wait 25; crash writer; crash az1; heal all-but-az1; commit 1; " +
      "crash writer; heal all; commit 1; crash az2; crash writer; commit 1",
    { seeds: RACE, down: "az" },
  ),
  story(
    "recovered-tail-is-wiped",
    [QUORUM, FAILOVER],
    "Records on one AZ are kept by a failover. Later commits survive when that AZ is wiped.",
    "commit 2; isolate all-but-az1; wait 25; crash writer; heal az2; heal writer; commit 1; " +
      "crash writer; wipe losable1",
    { seeds: RACE, down: "az" },
  ),
  story(
    "overruled-failover-returns",
    [QUORUM, FAILOVER],
    "A failover drops records and dies, and a second keeps them. A third must agree with the second.",
    "commit 1; isolate all-but-az1; wait 25; crash writer; crash az1; heal all-but-az1; failover; " +
      "wait 25; crash writer; crash az3; heal az1; commit 1; crash writer; crash az1; heal az3; commit 1",
    { seeds: RACE, down: "az" },
  ),
  story(
    "disks-wiped-under-load",
    [QUORUM, ORDER],
    "The writer dies and disks are wiped at the moment of an acknowledgement.",
    "commit 3; crash writer; wipe losable1; heal all; commit 1; crash writer; wipe losable2",
    { seeds: RACE },
  ),
  story(
    "backtrack-with-a-node-down",
    [QUORUM, BACKTRACK],
    "A node that misses a backtrack does not bring the undone commits back.",
    "commit 5; mark v1 m1; commit 10; crash node3; backtrack v1 m1; commit 5; heal all; " +
      "commit 5; crash node2; commit 5",
    { down: "node" },
  ),
  story(
    "backtrack-without-an-az",
    [QUORUM, BACKTRACK],
    "An AZ misses a backtrack, and serves no undone commit in the many reads after its return.",
    "commit 5; mark v1 m1; commit 10; crash az3; backtrack v1 m1; heal all; commit 60",
    { down: "az" },
  ),
  story(
    "replica-misses-a-backtrack",
    [QUORUM, BACKTRACK],
    "A replica and its AZ are cut off during a backtrack. The replica then serves no undone commit.",
    "commit 5; mark v1 m1; commit 10; partition az2; backtrack v1 m1; commit 30",
    { seeds: FEW, down: "az", declares: "replicas" },
  ),
  story(
    "clone-then-disks-wiped",
    [QUORUM, CLONES],
    "A clone and its source both survive wiped disks.",
    "commit 10; clone v1 v2; commit 5; wipe losable2",
  ),
  story(
    "marks-under-load",
    [ORDER, BACKTRACK],
    "A mark that is set under load has a state between two transactions.",
    "commit 10; mark v1 m1; mark v1 m2; mark v1 m3; commit 5; backtrack v1 m3; commit 3; " +
      "backtrack v1 m2; commit 3; backtrack v1 m1",
  ),
  story(
    "clones-under-load",
    [ORDER, CLONES],
    "A clone that is made under load starts with a state between two transactions.",
    "commit 3; clone v1 v2; clone v1 v3",
  ),
  story(
    "backtrack-across-a-failover",
    [FAILOVER, BACKTRACK],
    "A backtrack undoes the commits of two writers, and the next failover does not repeat it.",
    "commit 5; mark v1 m1; commit 5; crash writer; commit 5; heal all; backtrack v1 m1; commit 5; " +
      "crash writer; commit 5",
    { down: "node" },
  ),
  story(
    "failovers-after-a-forward-backtrack",
    [FAILOVER, BACKTRACK],
    "Two failovers keep the branch of a forward backtrack, even if the first reads from an AZ that missed it.",
    "commit 3; mark v1 m1; commit 5; mark v1 m2; commit 5; backtrack v1 m1; commit 3; crash az3; " +
      "backtrack v1 m2; commit 3; crash az2; heal az3; failover; commit 3; heal all; failover; commit 3",
    { seeds: FEW, down: "az" },
  ),
  story(
    "clone-across-a-failover",
    [FAILOVER, CLONES],
    "Clones that are made before and after a failover keep what they inherit.",
    "commit 5; clone v1 v2; crash writer; commit 5; heal all; clone v1 v3; commit 5",
    { down: "node" },
  ),
  story(
    "source-backtracks",
    [BACKTRACK, CLONES],
    "A source backtracks to before its clone was made, and the clone is unchanged.",
    "commit 5; mark v1 m1; commit 10; clone v1 v2; commit 5; backtrack v1 m1; commit 10",
    { seeds: FEW },
  ),
  story(
    "source-backtracks-under-idle-clones",
    [BACKTRACK, CLONES],
    "A source backtracks while only a clone of its deleted clone shares its pages.",
    "commit 3; mark v1 m1; commit 10; clients 0; clone v1 v2; clone v2 v3; delete v2; idle v3; " +
      "backtrack v1 m1",
    { seeds: FEW },
  ),
  story(
    "window-passes-under-idle-clones",
    [BACKTRACK, CLONES],
    "A source and a clone free their old versions, and their idle clones keep what they share.",
    "clients 0; commit 10; maintain v1 all; clone v1 v2; idle v2; commit 3; clone v1 v3; commit 3; " +
      "clone v3 v4; idle v4; commit 3; maintain v1 all; maintain v3 all",
    { seeds: FEW },
  ),
  story(
    "window-passes-after-a-backtrack",
    [BACKTRACK, CLONES],
    "A source frees the commits that it has undone, and an idle clone of its deleted clone keeps them.",
    "clients 0; commit 3; mark v1 m1; commit 10; clone v1 v2; clone v2 v3; delete v2; idle v3; " +
      "backtrack v1 m1; commit 3; expire v1 m1; maintain v1 all",
  ),
  story(
    "clone-backtracks",
    [BACKTRACK, CLONES],
    "A clone backtracks to a mark of its own after its source is deleted.",
    "commit 40; clone v1 v2; commit 5; mark v2 m1; commit 5; delete v1; commit 5; " +
      "backtrack v2 m1; commit 5",
  ),
  story(
    "backtrack-to-an-inherited-mark",
    [BACKTRACK, CLONES],
    "A clone backtracks to a mark of its source, and to an older mark after the source is deleted.",
    "commit 5; mark v1 m1; commit 5; mark v1 m2; commit 5; clone v1 v2; commit 5; " +
      "backtrack v2 m2; commit 5; delete v1; commit 2; backtrack v2 m1; commit 5",
    { declares: "inheritsMarks" },
  ),
  story(
    "name-of-a-deleted-volume",
    [CLONES],
    "A clone that takes the name of a deleted volume has none of that volume's data.",
    "commit 5; clone v1 v2; commit 10; delete v2; commit 2; clone v1 v2; commit 10; delete v1; " +
      "commit 2; clone v2 v1; commit 5",
    { declares: "reusesNames" },
  ),
  story(
    "restore-from-a-mark",
    [BACKTRACK, CLONES],
    "A new volume starts with exactly the state of a mark.",
    "commit 10; mark v1 m1; commit 10; clone v1 v2 m1; commit 10",
  ),
  story(
    "restores-of-a-source-and-its-clone",
    [BACKTRACK, CLONES],
    "A source and its clone have marks of one time. Each mark gives the state of its own volume.",
    "clients 0; commit 3; clone v1 v2; commit 3; mark v1 m1; mark v2 m2; commit 3; wait 400; " +
      "clone v1 v3 m1; clone v2 v4 m2; commit 1",
    { seeds: 6 },
  ),
  story(
    "writer-in-the-minority",
    [QUORUM, FAILOVER],
    "A complete partition cuts off the first writer's AZ, and the other side keeps committing.",
    "commit 10; partition az1; commit 10; heal all; commit 5",
    { down: "az" },
  ),
  story(
    "writer-loses-the-storage",
    [FAILOVER],
    "The writer reaches every role but the storage. Another takes over, and then gets the same fault.",
    times(3, "commit 10; cut-from-storage writer; commit 10; heal all"),
    { down: "node" },
  ),
  story(
    "partial-partition",
    [QUORUM, FAILOVER],
    "The writer reaches only one node, which still reaches all others.",
    "commit 10; bridge writer; commit 10; wait 50; heal all; commit 5",
    { down: "node" },
  ),
];

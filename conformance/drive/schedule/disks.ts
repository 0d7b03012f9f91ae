/**
 * The scenarios with power cuts and disk faults. Two rules make most of them, because each has shown
 * real losses: a cut directly after an operation, and a disk fault some time before a cut.
 *
 * @module
 */
import { type Mechanism, MECHANISMS, type Scenario, scenario, times } from "./scenario.ts";

const [QUORUM, ORDER, FAILOVER, BACKTRACK, CLONES] = MECHANISMS;

/** An operation whose success must survive a power cut. */
interface Operation {
  readonly name: string;
  readonly mechanism: Mechanism;
  /** The steps up to and including the operation. */
  readonly steps: string;
  /** The steps that show whether the operation has survived. Every run also reads all keys. */
  readonly proof?: string;
}

const OPERATIONS: readonly Operation[] = [
  { name: "creation", mechanism: ORDER, steps: "" },
  { name: "first-commit", mechanism: ORDER, steps: "commit 1" },
  { name: "restart", mechanism: ORDER, steps: "commit 3; crash all; heal all; commit 1" },
  { name: "mark", mechanism: BACKTRACK, steps: "commit 3; mark v1 m1", proof: "backtrack v1 m1" },
  {
    name: "backtrack",
    mechanism: BACKTRACK,
    steps: "commit 3; mark v1 m1; commit 3; backtrack v1 m1",
  },
  { name: "clone", mechanism: CLONES, steps: "commit 3; clone v1 v2" },
  { name: "restore", mechanism: CLONES, steps: "commit 3; mark v1 m1; commit 3; clone v1 v2 m1" },
  { name: "delete", mechanism: CLONES, steps: "commit 3; clone v1 v2; commit 2; delete v1" },
  {
    name: "repair",
    mechanism: QUORUM,
    steps: "commit 5; wipe losable2; heal all",
    proof: "wipe losable1",
  },
  { name: "failover", mechanism: FAILOVER, steps: "commit 3; failover" },
  { name: "maintenance", mechanism: ORDER, steps: "commit 10; maintain v1 all" },
  {
    name: "commit-after-maintenance",
    mechanism: ORDER,
    steps: "commit 10; maintain v1 all; commit 1",
  },
];

/** One more commit or sync often hides a loss, so no client runs between operation and cut. */
function cutAfter({ name, mechanism, steps, proof }: Operation): Scenario {
  return scenario(
    `power-cut-after-${name}`,
    [mechanism],
    `All nodes lose power as soon as the ${
      name.replaceAll("-", " ")
    } has succeeded, and nothing is lost.`,
    ["clients 0", steps, "cut-power all; heal all; commit 2", proof].filter(Boolean).join("; "),
  );
}

/**
 * After a failed write, the kernel's cache may hold bytes that never reach the disk. A restarted
 * process reads them and builds on them, and only a later cut shows the loss.
 *
 * The fault lasts until commits stop, or for 100 of them. On a full disk, dozens of small commits
 * still fit into the last block of a log.
 */
function chains(name: string, fault: string, what: string): Scenario[] {
  const begin = `commit 5; ${fault} all; commit 100; heal all`;
  const end = "commit 10; cut-power all";
  return [
    scenario(name, [ORDER], `No commit is lost when ${what} for a while.`, `${begin}; commit 10`),
    scenario(
      `${name}-then-power-cut`,
      [ORDER],
      `The commits made after ${what} survive a power cut.`,
      `${begin}; ${end}`,
    ),
    scenario(
      `${name}-then-restart-and-power-cut`,
      [ORDER],
      `The commits of processes that restart after ${what} survive a power cut.`,
      // The fault begins between commits. If it hits the file system's journal in the middle of
      // one, the machine must restart, and that empties the cache.
      `clients 0; commit 5; ${fault} all; clients 4; commit 100; crash all; heal all; ${end}`,
    ),
  ];
}

/** The scenarios with a fixed schedule that need real disks. */
export const ON_DISKS: readonly Scenario[] = [
  scenario(
    "power-cut-under-load",
    [ORDER],
    "Every acknowledged commit survives when all nodes lose power among transactions.",
    times(2, "commit 10; cut-power all; heal all"),
  ),
  scenario(
    "power-cut-of-the-writer",
    [FAILOVER],
    "The writer loses power, and so does the next one just after its first commit.",
    "commit 10; clients 0; cut-power writer; commit 1; cut-power writer; heal all; commit 5",
    { down: "node" },
  ),
  scenario(
    "power-cut-of-an-az",
    [QUORUM, FAILOVER],
    "An AZ loses power while another lags. The two go on without the writer, and lose nothing.",
    "commit 5; crash az3; commit 10; cut-power az2; crash writer; heal az2; heal az3; commit 5",
    { down: "az" },
  ),
  ...OPERATIONS.map(cutAfter),
  ...chains("disk-full", "fill-disk", "all disks are full"),
  scenario(
    "disk-full-for-moments",
    [ORDER],
    "A commit does not succeed if one of its writes finds the disk full, and the next finds space.",
    `commit 5; ${times(80, "fill-disk all; heal all; commit 1")}`,
  ),
  ...chains("sync-fails", "fail-sync", "all syncs fail"),
  scenario(
    "sync-fails-in-an-az",
    [QUORUM, ORDER],
    "After failed syncs and a restart, an AZ is in the quorum. Its commits survive a power cut.",
    "commit 5; fail-sync az1; commit 5; crash az1; heal az1; crash az2; commit 10; " +
      "cut-power all; heal az1; heal az2; commit 5",
    { down: "az" },
  ),
  scenario(
    "damaged-follower",
    [QUORUM],
    "Nodes with a damaged file serve no wrong data, and do not spread it when the writer dies.",
    "commit 20; damage losable2; heal all; commit 10; crash writer; commit 5",
  ),
  scenario(
    "damaged-node-returns-first",
    [QUORUM, FAILOVER],
    "All nodes crash, and the first to return have a damaged file. They must not prevail.",
    "commit 20; crash all; damage losable1; heal losable1; heal all; commit 10",
  ),
];

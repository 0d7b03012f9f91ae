/**
 * The stories with power cuts, disk faults, damaged files and older disks.
 *
 * @module
 */
import { MECHANISMS } from "../../schedule/mechanisms.ts";
import { type Scenario, story, times } from "../scenario.ts";

const [QUORUM, ORDER, FAILOVER] = MECHANISMS;

/**
 * After a failed write, the kernel's cache may hold bytes that never reach the disk. A restarted
 * process reads them and builds on them, and only a later cut shows the loss.
 *
 * The fault lasts until commits stop, or for 100 commits. On a full disk, dozens of small commits
 * still fit into the last block of a log.
 */
function afterFailedWrites(name: string, fault: string, what: string): Scenario[] {
  const begin = `commit 5; ${fault} all; commit 100; heal all`;
  const end = "commit 10; cut-power all";
  return [
    story(name, [ORDER], `No commit is lost when ${what} for a while.`, `${begin}; commit 10`),
    story(
      `${name}-then-power-cut`,
      [ORDER],
      `The commits made after ${what} survive a power cut.`,
      `${begin}; ${end}`,
    ),
    story(
      `${name}-through-a-restart`,
      [ORDER],
      `A store that starts while ${what} loses none of its commits.`,
      `commit 20; ${fault} all; relaunch all; commit 5; heal all; commit 5`,
    ),
    story(
      `${name}-then-restart-and-power-cut`,
      [ORDER],
      `The commits of processes that restart after ${what} survive a power cut.`,
      // The fault begins between commits. If it hits the file system's journal during a commit, the
      // machine must restart, which empties the cache.
      `clients 0; commit 5; ${fault} all; clients 4; commit 100; crash all; heal all; ${end}`,
    ),
  ];
}

/**
 * A clean close that directly follows failed commits. The clients stop before the disks have space
 * again, because a successful commit may overwrite what a failed commit has left behind.
 */
const CLOSE_AFTER_FULL_DISK = "fill-disk all; commit 100; clients 0; heal all; close all; heal all";

/** The scenarios with a fixed schedule that need real disks. */
export const ON_DISKS: readonly Scenario[] = [
  story(
    "power-cut-under-load",
    [ORDER],
    "Every acknowledged commit survives when all nodes lose power under load.",
    times(2, "commit 10; cut-power all; heal all"),
  ),
  story(
    "power-cut-of-an-az",
    [QUORUM, FAILOVER],
    "An AZ loses power while another lags. Both continue without the writer, and lose nothing.",
    "commit 5; crash az3; commit 10; cut-power az2; crash writer; heal az2; heal az3; commit 5",
    { down: "az" },
  ),
  ...afterFailedWrites("disk-full", "fill-disk", "all disks are full"),
  story(
    "disk-full-then-close",
    [ORDER],
    "A store is closed directly after commits have failed. No later commit is lost.",
    `${times(2, `commit 20; ${CLOSE_AFTER_FULL_DISK}; clients 4`)}; commit 10`,
  ),
  story(
    "disk-full-for-moments",
    [ORDER],
    "A commit must fail if one of its writes finds the disk full, even if the next write succeeds.",
    `commit 5; ${times(80, "fill-disk all; heal all; commit 1")}`,
  ),
  ...afterFailedWrites("sync-fails", "fail-sync", "all syncs fail"),
  story(
    "sync-fails-in-an-az",
    [QUORUM, ORDER],
    "After failed syncs and a restart, an AZ is in the quorum. Its commits survive a power cut.",
    "commit 5; fail-sync az1; commit 5; crash az1; heal az1; crash az2; commit 10; " +
      "cut-power all; heal az1; heal az2; commit 5",
    { down: "az" },
  ),
  story(
    "damaged-follower",
    [QUORUM],
    "Nodes with a damaged file serve no wrong data, and do not spread it when the writer dies.",
    "commit 20; damage losable2; heal all; commit 10; crash writer; commit 5",
    { seeds: 6 },
  ),
  story(
    "damaged-member-leads",
    [QUORUM, FAILOVER],
    "A member with old data in its snapshots and tables gets a damaged file, and then has to lead.",
    "bulk-insert 40; outgrow-log?; maintain v1 all?; commit 5; damage losable2; heal all; commit 5; " +
      "crash node3; outlast; crash node1; heal node3; outlast",
    { runs: 4, down: "node" },
  ),
  story(
    "damaged-node-returns-first",
    [QUORUM, FAILOVER],
    "All nodes crash, and the first to return have a damaged file. Their data must not win.",
    "commit 20; crash all; damage losable1; heal losable1; heal all; commit 10",
  ),
  story(
    "older-disk-returns-at-once",
    [QUORUM],
    "Nodes return with slightly older disks before the writer notices, and nothing is lost.",
    "commit 5; snapshot-disk revertible2; commit 5; revert-disk revertible2; heal all; commit 5; crash writer; commit 5",
  ),
  story(
    "older-disk-meets-a-lagging-node",
    [QUORUM, FAILOVER],
    "Nodes with older disks return together with a node that lags. Their data must not win.",
    "commit 5; snapshot-disk revertible1; crash az2; commit 10; crash all; revert-disk revertible1; " +
      "heal revertible1; heal az2; outlast; heal all; commit 5",
    { down: "az" },
  ),
];

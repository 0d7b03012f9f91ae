/**
 * A disk that returns with older contents, as after the restore of a machine from a snapshot.
 *
 * @module
 */
import type { Fault, FaultTarget } from "./fault.ts";

const whyUnclaimed: NonNullable<Fault["whyUnclaimed"]> = ({ tolerates: { reverted = "none" } }) =>
  reverted === "none"
    ? "the store does not claim to survive a disk with older contents"
    : undefined;

const SNAPSHOT = "snapshot";

/** Saves the files as a crash would leave them. Nothing is synced, so a later power cut loses as much. */
async function takeSnapshot({ machine: { processes, disk } }: FaultTarget): Promise<void> {
  await processes.pause();
  try {
    await disk.save(SNAPSHOT);
  } finally {
    await processes.resume();
  }
}

export const snapshotDisk: Fault = {
  name: "snapshot-disk",
  title: "disk snapshot",
  summary: "The contents of its disk are saved. It stays in service.",
  group: "older-disks",
  effect: "none",
  whyUnclaimed,
  inject: takeSnapshot,
};

export const revertDisk: Fault = {
  name: "revert-disk",
  title: "older disk",
  summary: "It is killed, and its disk returns to its last snapshot.",
  group: "older-disks",
  effect: "rollback",
  follows: ["death"],
  precededBy: snapshotDisk,
  isOnDisk: true,
  whyUnclaimed,
  prepare: takeSnapshot,
  inject: ({ machine }) => machine.replaceDisk(SNAPSHOT),
};

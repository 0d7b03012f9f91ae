/**
 * A disk that returns with older contents, as after the restore of a machine from a snapshot.
 *
 * @module
 */
import type { Fault } from "./fault.ts";

const whyUnclaimed: NonNullable<Fault["whyUnclaimed"]> = ({ tolerates: { reverted = "none" } }) =>
  reverted === "none"
    ? "the store does not claim to survive a disk with older contents"
    : undefined;

export const snapshotDisk: Fault = {
  name: "snapshot-disk",
  title: "disk snapshot",
  summary: "The contents of its disk are saved. It stays in service.",
  group: "older-disks",
  effect: "none",
  whyUnclaimed,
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
};

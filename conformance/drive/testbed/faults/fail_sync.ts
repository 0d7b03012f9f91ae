/**
 * A disk whose writes fail.
 *
 * @module
 */
import { cutPower } from "./cut_power.ts";
import type { Fault } from "./fault.ts";

export const failSync: Fault = {
  name: "fail-sync",
  title: "failed sync",
  summary: "Every write to its device fails, and so does a sync.",
  group: "disk-faults",
  effect: "disk",
  isOnDisk: true,
  // A failed sync loses unsynced writes as a power cut does, and only a store that syncs can notice.
  whyUnclaimed: (store) => cutPower.whyUnclaimed!(store),
  // A file system may stop after the error, and its machine then restarts.
  mayEndIn: cutPower,
  needs: "strict",
  inject: ({ machine }) => machine.disk.fileSystem!.strictDevice!.setFailing(true),
  heal: ({ machine }) => machine.disk.fileSystem!.strictDevice!.setFailing(false),
};

/**
 * A disk whose writes fail.
 *
 * @module
 */
import { rmSync, writeFileSync } from "node:fs";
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
  mayEndIn: cutPower,
  needs: "strict",
  inject: ({ machine }) => machine.disk.fileSystem!.strictDevice!.setFailing(true),
  async heal({ machine, kill, note }) {
    machine.disk.fileSystem!.strictDevice!.setFailing(false);
    if (isWritable(machine.disk.root)) return;
    note("the file system has stopped after an error, so the machine restarts");
    await kill();
    await machine.cutPower();
  },
};

/** A file system stops after an error in its journal, and works again only after a new mount. */
function isWritable(folder: string): boolean {
  try {
    writeFileSync(`${folder}/probe`, "");
    rmSync(`${folder}/probe`);
    return true;
  } catch {
    return false;
  }
}

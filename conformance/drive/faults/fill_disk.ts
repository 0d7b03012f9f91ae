/**
 * A full disk.
 *
 * @module
 */
import { rmSync, statfsSync } from "node:fs";
import { shell } from "../testbed/system.ts";
import type { Fault } from "./fault.ts";

/**
 * Takes all free space. The last of it goes block by block, because a larger write that fails leaves
 * room for dozens of commits.
 */
const FILL = '{ fallocate -l "$2" "$1"; dd if=/dev/zero bs="$3" >>"$1"; } || true';

export const fillDisk: Fault = {
  name: "fill-disk",
  title: "full disk",
  summary: "Its disk has no free space.",
  group: "disk-faults",
  effect: "disk",
  isOnDisk: true,
  needs: "loop",
  async inject({ machine: { disk } }) {
    disk.wasFilled = true;
    const { bavail, bsize } = statfsSync(disk.root);
    const most = Math.max(1, bavail * bsize - 2 ** 20);
    await shell(FILL, `${disk.root}/ballast`, `${most}`, `${bsize}`);
  },
  heal: ({ machine: { disk } }) => rmSync(`${disk.root}/ballast`, { force: true }),
};

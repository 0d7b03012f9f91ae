/**
 * A full disk.
 *
 * @module
 */
import type { Fault } from "./fault.ts";

export const fillDisk: Fault = {
  name: "fill-disk",
  title: "full disk",
  summary: "Its disk has no free space.",
  group: "disk-faults",
  effect: "disk",
  isOnDisk: true,
  needs: "loop",
  inject: ({ machine }) => machine.disk.fill(),
  heal: ({ machine }) => machine.disk.free(),
};

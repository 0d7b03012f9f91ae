/**
 * The list of faults.
 *
 * @module
 */
import { close } from "./close.ts";
import { crash } from "./crash.ts";
import { cutPower } from "./cut_power.ts";
import { damage } from "./damage.ts";
import { failSync } from "./fail_sync.ts";
import type { Fault } from "./fault.ts";
import { fillDisk } from "./fill_disk.ts";
import { isolate } from "./isolate.ts";
import { blockIn, blockOut, bridge, partition } from "./partition.ts";
import { pause } from "./pause.ts";
import { relaunch } from "./relaunch.ts";
import { revertDisk, snapshotDisk } from "./revert_disk.ts";
import { slowSync } from "./slow_sync.ts";
import { wipe } from "./wipe.ts";

export type { Fault };

/** All faults, in the order of the report. */
export const FAULTS: readonly Fault[] = [
  crash,
  close,
  wipe,
  pause,
  isolate,
  partition,
  bridge,
  blockIn,
  blockOut,
  cutPower,
  fillDisk,
  failSync,
  relaunch,
  damage,
  snapshotDisk,
  revertDisk,
  slowSync,
];

/** The faults of generated schedules. The gate would slow all their calls, and some machines refuse it. */
export const DRAWN_FAULTS: readonly Fault[] = FAULTS.filter(({ needs }) => needs !== "gate");

/** The fault of this name, if there is one. */
export function faultNamed(name: string): Fault | undefined {
  return FAULTS.find((fault) => fault.name === name);
}

/** The request that injects a fault. */
export function requestOf({ name, request = name }: Fault): string {
  return request;
}

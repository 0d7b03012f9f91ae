/**
 * A restart that a fault of the disk outlasts.
 *
 * @module
 */
import { crash } from "./crash.ts";
import type { Fault } from "./fault.ts";

export const relaunch: Fault = {
  name: "relaunch",
  title: "restart on a faulty disk",
  summary: "Its processes are killed and started again. Its disk stays full, or failing.",
  group: "disk-faults",
  // The node keeps the fault that it has, until that is healed.
  effect: "none",
  follows: ["disk"],
  isOnDisk: true,
  mayEndIn: crash,
  needs: "loop",
  async inject({ kill, start, note }) {
    await kill();
    await start().catch(() => note("the store has not started"));
  },
};

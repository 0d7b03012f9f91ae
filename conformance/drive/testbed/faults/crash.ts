/**
 * The crash of a node's processes.
 *
 * @module
 */
import type { Fault } from "./fault.ts";

export const crash: Fault = {
  name: "crash",
  title: "crash",
  summary: "Its processes are killed. The kernel keeps what they wrote, synced or not.",
  group: "node-faults",
  effect: "death",
  follows: ["disk"],
  inject() {
    // The kill is the whole fault.
  },
};

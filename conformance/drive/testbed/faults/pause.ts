/**
 * A node that freezes, as in a long garbage collection.
 *
 * @module
 */
import type { Fault } from "./fault.ts";

export const pause: Fault = {
  name: "pause",
  title: "pause",
  summary: "Its processes are frozen.",
  group: "node-faults",
  effect: "absence",
  inject: ({ machine }) => machine.processes.pause(),
  heal: ({ machine }) => machine.processes.resume(),
};

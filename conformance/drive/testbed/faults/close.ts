/**
 * A clean close. It is no fault of the machine, but a store does much of its rarest work in it.
 *
 * @module
 */
import type { Fault } from "./fault.ts";

export const close: Fault = {
  name: "close",
  title: "clean close",
  summary: "The store is asked to close, and its processes are killed only when it has.",
  group: "node-faults",
  effect: "death",
  // An adapter object already has a method `close`.
  request: "shut-down",
  isClean: true,
  inject() {
    // The close is the whole fault.
  },
};

/**
 * The loss of a node's disk.
 *
 * @module
 */
import { TEMPLATE } from "../machine.ts";
import type { Fault } from "./fault.ts";

export const wipe: Fault = {
  name: "wipe",
  title: "wiped disk",
  summary: "It is killed, and its disk is replaced by an empty one.",
  group: "node-faults",
  effect: "erasure",
  follows: ["death", "damage", "rollback"],
  inject: ({ machine }) => machine.replaceDisk(TEMPLATE),
};

/**
 * Mutants of the making of a clone: bugs in the pin, and in the fork of a segment.
 *
 * @module
 */
import { assign } from "xstate";
import type { StorageMutant } from "./mutant.ts";

export const forkMutants: readonly StorageMutant[] = [
  {
    name: "fork-without-the-log",
    summary: "A segment is cloned although it lacks records up to the fork point.",
    scope: "fork",
    caughtBy: "K6",
    rule: "segment.isCompleteToFork",
    replacement: () => true,
  },
  {
    name: "fork-taken-twice",
    summary: "A fork that arrives again resets a running segment of the clone to the fork point.",
    scope: "fork",
    caughtBy: "D1a",
    rule: "segment.repeatForked",
    replacement: assign(({ event }) => event.type === "inherit" ? event.contents : {}),
  },
];

/**
 * Mutants of the making of a clone: bugs in the pin, and in the fork of a segment.
 *
 * @module
 */
import { assign } from "xstate";
import { fullMembers, meets, type MessageOf, pgmrplOf } from "../../model/basics.ts";
import { type CloneContext, emit } from "../../model/mod.ts";
import { configOf, type StorageMutant } from "./mutant.ts";

export const forkMutants: readonly StorageMutant[] = [
  {
    name: "fork-point-is-collected",
    summary:
      "The writer leaves the pin of a clone out of PGMRPL, so segments collect the fork point.",
    scope: "fork",
    caughtBy: "K2b",
    rule: "writer.sendPgmrpl",
    replacementFor: (bounds) =>
      emit(({ context, event }) => {
        const { pg, readPoint } = event as MessageOf<"tellPgmrpl">;
        const start = { ...context.start, pins: {} };
        const pgmrpl = pgmrplOf({ ...context, start }, pg, readPoint);
        const address = fullMembers(context, configOf(bounds), pg);
        return { type: "collect", pgmrpl, epoch: start.epoch, address };
      }),
  },
  {
    name: "fork-without-the-log",
    summary: "A segment is cloned although it lacks records up to the fork point.",
    scope: "fork",
    caughtBy: "K6",
    rule: "segment.isCompleteToFork",
    replacement: () => true,
  },
  {
    name: "clone-without-its-data",
    summary: "Any write quorum of segments makes a clone, whether or not they have the log.",
    scope: "fork",
    caughtBy: "K6",
    rule: "segment.isCompleteToFork",
    replacement: () => true,
    also: {
      rule: "clone.isForked",
      replacement: ({ context: { point, forked } }: { context: CloneContext }) =>
        Object.values(point!.groups).every(({ write, members }) =>
          meets(write, Object.keys(forked), members)
        ),
    },
  },
  {
    name: "fork-of-the-blocks-alone",
    summary:
      "A segment of a clone shares the blocks of its source, but not the log above the GC point.",
    scope: "fork",
    caughtBy: "K6",
    rule: "segment.takeShared",
    replacement: assign(({ event }) => {
      if (event.type !== "inherit") return {};
      const scl = event.contents.collected;
      return { ...event.contents, updateQueue: [], hotLog: [], coldLog: [], applied: [], scl };
    }),
  },
  {
    name: "fork-of-a-collected-log",
    summary: "A segment forks although it has collected the fork point since the pin has ended.",
    scope: "fork",
    caughtBy: "K2b",
    rule: "segment.hasForkPoint",
    replacement: () => true,
  },
  {
    name: "fork-taken-twice",
    summary: "A fork that arrives again resets a running segment of the clone to the fork point.",
    scope: "fork",
    caughtBy: "K7",
    rule: "segment.repeatForked",
    replacement: assign(({ event }) => event.type === "inherit" ? event.contents : {}),
  },
];

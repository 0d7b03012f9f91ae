/**
 * Mutants of quorums: bugs in segment placement and in quorum rules.
 *
 * @module
 */
import { assign } from "xstate";
import { type GroupLayout, layoutOf, mapGroups } from "../../model/mod.ts";
import type { Replacement, StorageMutant } from "./mutant.ts";
import { writerMutants } from "./writer.ts";

type Members = GroupLayout["members"];

/** Builds a layout rule that uses the published layout, with some fields changed. */
const layOutWith = (
  change: (group: GroupLayout) => Partial<GroupLayout>,
): Replacement<StorageMutant, "volume.placeGroups"> =>
  assign(({ event }) =>
    event.type !== "create" ? {} : {
      groups: mapGroups(event.plan, (shape, nth) => {
        const group = layoutOf(shape, nth);
        return { ...group, ...change(group) };
      }),
    }
  );

const placeWith = (changes: Readonly<Record<string, Partial<Members[string]>>>) =>
  layOutWith(({ members }) => ({
    members: Object.fromEntries(
      Object.entries(members).map(([id, member]) => [id, { ...member, ...changes[id] }]),
    ),
  }));

export const quorumMutants: readonly StorageMutant[] = [
  {
    name: "three-copies-in-one-az",
    summary: "Three segments of a group stand in one AZ.",
    scope: "small",
    caughtBy: "Q5",
    namesCopies: true,
    rule: "volume.placeGroups",
    replacement: placeWith({ b1: { az: "A" } }),
  },
  {
    name: "two-fulls-in-one-az",
    summary: "Two full segments stand in one AZ.",
    scope: "full-tail",
    caughtBy: "Q6",
    namesCopies: true,
    rule: "volume.placeGroups",
    replacement: placeWith({ a2: { kind: "full" }, b1: { kind: "tail" } }),
  },
  {
    name: "read-quorum-without-a-full",
    summary: "Three segments of any kind are taken for a read quorum.",
    scope: "full-tail",
    caughtBy: "Q1",
    rule: "volume.placeGroups",
    replacement: layOutWith(() => ({ read: { count: 3, of: "all" } })),
  },
  {
    name: "write-quorum-of-tails",
    summary: "The three tail segments are taken for a write quorum.",
    scope: "full-tail",
    caughtBy: "Q1",
    rule: "volume.placeGroups",
    replacement: layOutWith(({ write }) => ({
      write: { or: [write, { count: 3, of: "tail" }] },
    })),
  },
  {
    name: "write-quorum-of-half",
    summary:
      "Three of six segments are a write quorum, which can miss a read quorum or another write quorum.",
    scope: "small",
    caughtBy: "Q2",
    rule: "volume.placeGroups",
    replacement: layOutWith(() => ({ write: { count: 3, of: "all" } })),
    also: writerMutants.find(({ name }) => name === "ack-at-three")!,
  },
  {
    name: "three-members-of-one-az",
    summary: "An AZ holds three members of a group of six.",
    scope: "small",
    caughtBy: "Q4b",
    namesCopies: true,
    rule: "volume.placeGroups",
    replacement: placeWith({ c1: { az: "B" } }),
  },
];

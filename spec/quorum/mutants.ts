/**
 * Mutants of the volume: where segments are placed, and what a quorum is.
 *
 * @module
 */
import { assign } from "xstate";
import {
  type GroupLayout,
  layoutIn,
  mapGroups,
  placeCopies,
  QUORUM_RULES,
} from "../../model/mod.ts";
import type { Replacement, StorageMutant } from "../mutant.ts";

type Members = GroupLayout["members"];

type QuorumRules = Pick<GroupLayout, "write" | "read">;

/** Places the segments as published, but for some of them. */
const placeWith = (
  changes: Readonly<Record<string, Partial<Members[string]>>>,
): Replacement<StorageMutant, "volume.placeCopies"> =>
  assign(({ context, event }) => ({
    groups: mapGroups(layoutIn(event), (shape, nth, pg) => {
      const members = Object.entries(placeCopies(shape, nth))
        .map(([segment, member]) => [segment, { ...member, ...changes[segment] }]);
      return {
        ...context.groups[pg],
        ...QUORUM_RULES[shape],
        members: Object.fromEntries(members),
      };
    }),
  }));

/** Gives every group the published quorum rules, but for some of them. */
const setQuorumsWith = (
  change: (rules: QuorumRules) => Partial<QuorumRules>,
): Replacement<StorageMutant, "volume.setQuorums"> =>
  assign(({ context, event }) => ({
    groups: mapGroups(layoutIn(event), (shape, _, pg) => {
      const rules = QUORUM_RULES[shape];
      return { ...context.groups[pg]!, ...rules, ...change(rules) };
    }),
  }));

export const quorumMutants: readonly StorageMutant[] = [
  {
    name: "three-copies-in-one-az",
    number: 57,
    summary: "Three segments of a group stand in one AZ.",
    scope: "small",
    caughtBy: "Q5",
    namesCopies: true,
    rule: "volume.placeCopies",
    replacement: placeWith({ b1: { az: "A" } }),
  },
  {
    name: "two-fulls-in-one-az",
    number: 58,
    summary: "Two full segments stand in one AZ.",
    scope: "full-tail",
    caughtBy: "Q6",
    namesCopies: true,
    rule: "volume.placeCopies",
    replacement: placeWith({ a2: { kind: "full" }, b1: { kind: "tail" } }),
  },
  {
    name: "read-quorum-without-a-full",
    number: 59,
    summary: "Three segments of any kind are taken for a read quorum.",
    scope: "full-tail",
    caughtBy: "Q1",
    rule: "volume.setQuorums",
    replacement: setQuorumsWith(() => ({ read: { count: 3, of: "all" } })),
  },
  {
    name: "write-quorum-of-tails",
    number: 60,
    summary: "The three tail segments are taken for a write quorum.",
    scope: "full-tail",
    caughtBy: "Q1",
    rule: "volume.setQuorums",
    replacement: setQuorumsWith(({ write }) => ({
      write: { or: [write, { count: 3, of: "tail" }] },
    })),
  },
  {
    name: "write-quorum-of-half",
    summary:
      "Three of six segments are a write quorum, so two write quorums need not share a segment.",
    scope: "small",
    caughtBy: "Q2",
    rule: "volume.setQuorums",
    replacement: setQuorumsWith(() => ({ write: { count: 3, of: "all" } })),
  },
  {
    name: "three-members-of-one-az",
    summary: "An AZ holds three members of a group of six.",
    scope: "small",
    caughtBy: "Q4",
    namesCopies: true,
    rule: "volume.placeCopies",
    replacement: placeWith({ c1: { az: "B" } }),
  },
];

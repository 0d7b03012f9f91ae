/**
 * Witnesses of the making of a clone.
 *
 * @module
 */
import { and, given, not } from "../monitor/mod.ts";
import type { WitnessDefinition } from "./witness.ts";

export const forkWitnesses: readonly WitnessDefinition[] = [
  {
    id: "collected-log-is-inherited",
    summary: "A segment of a clone inherits blocks whose log the source has collected.",
    scopes: ["fork", "cold-fork"],
    on: "inherit",
    seen: (_, { collected = 0n }) => collected > 0n,
  },
  {
    id: "fork-arrives-after-the-opening",
    summary: "A segment of a clone inherits its contents after the clone has opened.",
    scopes: ["fork"],
    on: "inherit",
    seen: ({ promises }) => not(promises.isForking),
  },
  {
    id: "source-collects-past-a-fork-point",
    summary: "The pin of a clone has ended, and the source collects a record above the fork point.",
    scopes: ["fork"],
    on: "collect",
    seen: ({ catalog }, { upto }) =>
      and(upto > 1n, given(catalog.current.family.clones.get(), (count) => count > 0)),
  },
  {
    id: "clone-commits",
    summary: "The writer of a clone acknowledges a commit.",
    scopes: ["fork", "cold-fork"],
    on: "commit-acked",
    seen: ({ log }) => log.origin !== undefined,
  },
];

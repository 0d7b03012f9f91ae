/**
 * Mutants of volume growth: bugs in when a group is added, and in which pages the group holds.
 *
 * @module
 */
import { assign } from "xstate";
import { groupName, type GrowthBounds, type GrowthMachines } from "../../model/service/mod.ts";
import type { MutantOf } from "./mutant.ts";

type GrowthMutant = MutantOf<GrowthMachines, GrowthBounds>;

export const growthMutants: readonly GrowthMutant[] = [
  {
    name: "group-used-before-its-epoch",
    summary: "A group is written to before it stands in the geometry of the volume.",
    scope: "growth",
    caughtBy: "N1",
    rule: "engine.isPlaced",
    replacement: () => true,
  },
  {
    name: "geometry-epoch-not-raised",
    summary: "A group is added, and the geometry epoch stays.",
    scope: "growth",
    caughtBy: "N2",
    rule: "geometry.raiseEpoch",
    replacement: () => {},
  },
  {
    name: "growth-from-a-stale-geometry",
    summary: "A request to grow that comes late, or twice, adds another group.",
    scope: "growth-twice",
    caughtBy: "N2",
    rule: "geometry.isCurrentEpoch",
    replacement: () => true,
  },
  {
    name: "pages-placed-by-the-size-of-now",
    summary:
      "The group of a page follows from how many groups there are, so that it moves with growth.",
    scope: "growth",
    caughtBy: "N3",
    rule: "engine.placePage",
    replacement: assign(({ context, event }) =>
      event.type === "write" ? { found: groupName(event.nth % context.groups) } : {}
    ),
  },
  {
    name: "size-limit-ignored",
    summary: "A volume grows beyond its limit.",
    scope: "growth",
    caughtBy: "N4",
    rule: "geometry.isFull",
    replacement: () => false,
  },
  {
    name: "full-one-group-too-early",
    summary: "A volume with room for one group more is out of space.",
    scope: "growth",
    caughtBy: "N4",
    rule: "geometry.isFull",
    replacementFor: (bounds) => ({ context }) => context.groups >= bounds.limit - 1,
  },
  {
    name: "unknown-group-read-as-empty",
    summary: "An instance reads a page as empty because it does not know its group yet.",
    scope: "growth",
    caughtBy: "P1a",
    rule: "engine.isFound",
    replacement: () => true,
  },
];

/**
 * Witnesses of growth.
 *
 * @module
 */
import { all, type Facts, given, not, type Truth } from "../monitor/mod.ts";
import type { RefutedClaim, WitnessDefinition } from "./witness.ts";

/** Has an instance opened the volume, and missed its latest geometry epoch? */
function isBehind({ layout }: Facts, instance: string): Truth {
  return given(
    layout.geometryEpoch(instance),
    (known) => known > 0 && given(layout.geometryEpoch(), (latest) => known < latest),
  );
}

export const growthWitnesses: readonly WitnessDefinition[] = [
  {
    id: "added-group-written",
    summary: "A mini-transaction ends with a page of a group that was added.",
    scopes: ["growth", "growth-twice"],
    on: "write",
    seen: (_, event) => event.pg !== "p1" && event.cpl === true,
  },
  {
    id: "refused-when-full",
    summary: "A writer asks for more room than the volume may have, and is refused.",
    scopes: ["growth", "growth-twice"],
    on: "out-of-space",
    seen: () => true,
  },
  {
    id: "page-read-by-an-older-geometry",
    summary: "An instance that has not heard of the last group reads a page of another.",
    scopes: ["growth", "growth-twice"],
    on: "read",
    seen: (facts, { lsn, instance }) => lsn !== 0n && isBehind(facts, instance!),
  },
  {
    id: "replica-learns-of-a-group",
    summary: "A replica that has the volume open learns of a group that was added since.",
    scopes: ["growth", "growth-twice"],
    on: "geometry-epoch",
    seen: ({ layout }, { instance, gepoch }) =>
      instance === "replica" &&
      given(layout.geometryEpoch(instance), (known) => known > 0 && gepoch > known),
  },
];

export const refutedAboutGrowth: readonly RefutedClaim[] = [
  {
    id: "every-instance-knows-every-group",
    summary: "An instance that has the volume open knows every group of it.",
    claimedBy: "what a list of groups that is read at the start suggests",
    instead:
      "A group is added while instances are at work: one that finds no group for a page asks again, and " +
      "does not take the page for one that is not there (derived from S18 §4.1).",
    scope: "growth",
    path: ["volume.creates", "writer.opens", "volume.grows.at.epoch.1"],
    holds: (facts) => all(["writer", "replica"], (instance) => not(isBehind(facts, instance))),
  },
];

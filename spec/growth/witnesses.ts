/**
 * Witnesses of growth.
 *
 * @module
 */
import type { RefutedClaim, WitnessDefinition } from "../witness.ts";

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
    seen: ({ points }, event) =>
      event.lsn !== 0n &&
      points.epoch(`geometry on ${event.instance}`) < points.epoch("geometry"),
  },
  {
    id: "replica-learns-of-a-group",
    summary: "A replica that has the volume open learns of a group that was added since.",
    scopes: ["growth", "growth-twice"],
    on: "geometry-epoch",
    seen: ({ points }, { instance, gepoch }) => {
      const known = points.epoch("geometry on replica");
      return instance === "replica" && known > 0 && gepoch > known;
    },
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
    holds: ({ points }) =>
      ["writer", "replica"].map((instance) => points.epoch(`geometry on ${instance}`))
        .every((epoch) => epoch === 0 || epoch === points.epoch("geometry")),
  },
];

/**
 * Clones, and the deletion of volumes.
 *
 * @module
 */
import { DrawnVolumes, mayDiscard, ON_A_VOLUME, whyNoKind } from "./drawn_volumes.ts";
import type { Draft } from "./draft.ts";
import { type Subject, verb } from "./subject.ts";
import type { StepArguments } from "../schedule/step.ts";
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { impossible } from "../schedule/miss.ts";

/** The most volumes that a drawn run has at once. */
const MOST_VOLUMES = 6;

function drawClone(draft: Draft): StepArguments | undefined {
  const volumes = DrawnVolumes.of(draft);
  if (volumes.all.length >= MOST_VOLUMES) return undefined;
  const source = draft.chance(0.5) && volumes.pickMark() || { volume: volumes.pick().name };
  return { ...source, as: volumes.newVolume };
}

/** Draws any volume but the first, whose writer, feed and archive the other subjects need. */
function drawOther(draft: Draft): StepArguments | undefined {
  const volume = DrawnVolumes.of(draft).pick().name;
  return volume === FIRST_VOLUME ? undefined : { volume };
}

const verbs = [
  verb({
    ...ON_A_VOLUME,
    name: "clone",
    takes: ["volume", "as", "mark?", "kind?"],
    example: "clone v1 v2 m1",
    meaning: "clones a volume as of a mark, or without a mark as it is",
    mechanism: "clones",
    group: "clones",
    request: "clone",
    move: { kind: "operation", weight: 2, draw: drawClone },
    whyUnsupported: whyNoKind,
    asCause: () => "copy",
    inWords: ({ volume, as, mark }) => `Make the database ${as} as a copy of ${mark ?? volume}.`,
  }),
  verb({
    ...ON_A_VOLUME,
    name: "delete",
    takes: ["volume"],
    example: "delete v1",
    meaning: "deletes a volume",
    mechanism: "clones",
    group: "clones",
    request: "delete",
    move: { kind: "operation", draw: (draft) => mayDiscard(draft) ? drawOther(draft) : undefined },
  }),
  verb({
    name: "idle",
    takes: ["volume"],
    example: "idle v2",
    meaning: "stops transactions on a volume, so that its pages stay shared",
    move: { kind: "load", weight: 2, draw: drawOther },
    take({ volume }, { session: { clients } }) {
      if (!clients.volumes.includes(volume)) return impossible(`there is no ${volume}`);
      return clients.leaveIdle(volume);
    },
  }),
];

export const CLONES_AND_DELETIONS: Subject = {
  name: "clones",
  summary: "clones and deletions of volumes",
  mechanism: "clones",
  about: ["clone"],
  verbs,
};

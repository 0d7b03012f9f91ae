/**
 * Mutants of clones: bugs in where a clone begins, and in what the layers of a node share and free.
 *
 * @module
 */
import { assign, enqueueActions } from "xstate";
import {
  type Address,
  type Annulment,
  CLIENT,
  type Layer,
  type MessageOf,
  NO_LSN,
  omit,
  type StoredLayers,
} from "../../model/basics.ts";
import {
  type CloneBounds,
  type CloneMachines,
  emit,
  type LayersStep,
  usersOf,
  volume,
  withClone,
  withCopy,
  withVersionChanged,
} from "../../model/mod.ts";
import type { MutantOf } from "./mutant.ts";

type CloneMutant = MutantOf<CloneMachines, CloneBounds>;

/** The segment from which a segment was cloned, if it was. */
const sourceOf = ({ segments }: StoredLayers, segment: Address) => segments[segment]!.layers[1]?.of;

/** Has a segment made a version? A version is named after that segment. */
const hasMade = (segment: Address, version: string) =>
  version.startsWith(`${segment.replace("/", ".")}.`);

const usesOwnVersion = ({ context, event: { from } }: LayersStep) =>
  hasMade(from, context.segments[from]!.version);

function mapSegments(
  context: StoredLayers,
  change: (own: StoredLayers["segments"][string], segment: Address) => Partial<typeof own> | false,
): StoredLayers {
  const changed = Object.entries(context.segments)
    .map(([segment, own]) => [segment, { ...own, ...change(own, segment) }]);
  return { ...context, segments: Object.fromEntries(changed) };
}

/** A rewound segment drops its undone records from its layer, unless `spares` names their reader. */
function withoutUndone(step: LayersStep, spares: (segment: Address) => boolean): StoredLayers {
  const { from, annulled } = step.event as MessageOf<"advance">;
  const cut = (layer: Layer): Layer => {
    const hasEnd = (range: Annulment) => range.from < layer.upto && layer.upto <= range.to;
    return {
      ...layer,
      upto: (layer.of === from ? annulled.find(hasEnd) : undefined)?.from ?? layer.upto,
    };
  };
  return mapSegments(
    withVersionChanged(step),
    ({ layers }, segment) => !spares(segment) && { layers: layers.map(cut) },
  );
}

export const cloneMutants: readonly CloneMutant[] = [
  {
    name: "clone-writes-in-place",
    summary: "A clone writes to the version that it has inherited, and its source sees it.",
    scope: "clone",
    caughtBy: "K1b",
    rule: "layers.copyVersion",
    replacement: assign((step) => usesOwnVersion(step) ? withCopy(step) : {}),
  },
  {
    name: "source-writes-in-place",
    summary: "A volume writes to the version that it has made, though a clone uses it.",
    scope: "clone",
    caughtBy: "K1b",
    rule: "layers.copyVersion",
    replacement: assign((step) => usesOwnVersion(step) ? {} : withCopy(step)),
  },
  {
    name: "clone-of-clone-by-reference",
    summary: "A clone of a clone has no version of its own, but follows that of its source.",
    scope: "clone-of-clone",
    caughtBy: "K1a",
    rule: "layers.copyVersion",
    replacement: assign((step) => {
      const { from } = step.event;
      const now = withCopy(step);
      const { version } = now.segments[from]!;
      if (sourceOf(now, from) === undefined) return now;
      const moved = mapSegments(now, (_, one) => sourceOf(now, one) === from && { version });
      const unused = Object.keys(now.versions).filter((one) => usersOf(moved, one).length === 0);
      return { ...moved, versions: unused.reduce(omit, now.versions) };
    }),
  },
  {
    name: "clone-at-vcl",
    summary: "A clone begins at the VCL of its source, inside a mini-transaction.",
    scope: "clone",
    caughtBy: "K2a",
    rule: "writer.pinForkPoint",
    replacement: assign(({ context: { start, vcl }, event }) => {
      const { clone, at = vcl } = event as MessageOf<"hold">;
      return { start: { ...start, pins: { [clone]: at, ...start.pins } } };
    }),
  },
  {
    name: "clone-of-what-the-source-wrote",
    summary:
      "A clone gets the layer that its source wrote itself, and not those that it inherited.",
    scope: "clone-of-clone",
    caughtBy: "P1a",
    rule: "layers.shareVersion",
    replacement: assign((step) =>
      mapSegments(
        withClone(step),
        ({ layers }, segment) => segment === step.event.from && { layers: layers.slice(0, 2) },
      )
    ),
  },
  {
    name: "free-though-a-clone-points-at-it",
    summary: "A version is freed once the volume that made it uses another one.",
    scope: "clone",
    caughtBy: "K3a",
    rule: "layers.copyVersion",
    replacement: assign((step) => {
      const { version } = step.context.segments[step.event.from]!;
      const now = withCopy(step);
      return usesOwnVersion(step) ? { ...now, versions: omit(now.versions, version) } : now;
    }),
  },
  {
    name: "pages-of-the-deleted-stay",
    summary: "What a deleted volume wrote is never freed.",
    scope: "clone",
    caughtBy: "K3c",
    rule: "layers.freeUnused",
    replacement: assign(({ context, event }) => ({
      versions: Object.keys(context.versions)
        .filter((one) => usersOf(context, one).length === 0 && !hasMade(event.from, one))
        .reduce(omit, context.versions),
    })),
  },
  {
    name: "shared-pages-charged-to-each",
    summary: "A version that several volumes share is charged once for each of them.",
    scope: "clone",
    caughtBy: "K3b",
    rule: "layers.reportUsage",
    replacement: emit(({ context }) => (
      { type: "usage", versions: Object.keys(context.segments).length, address: [CLIENT] }
    )),
  },
  {
    name: "deletion-frees-what-is-shared",
    summary: "A deleted volume takes along the versions that have its records, whoever uses them.",
    scope: "clone",
    caughtBy: "K3a",
    rule: "layers.dropSegment",
    replacement: assign(({ context: { segments, versions }, event: { from } }) => ({
      segments: omit(segments, from),
      versions: Object.keys(versions)
        .filter((one) => versions[one]!.layers.some(({ of }) => of === from)).reduce(
          omit,
          versions,
        ),
    })),
  },
  {
    name: "clone-limit-ignored",
    summary: "A clone shares pages though the limit of copy-on-write clones is reached.",
    scope: "clone-limit",
    caughtBy: "K5",
    rule: "clone.isWithinLimit",
    replacement: () => true,
  },
  {
    name: "clone-rewound-with-its-source",
    summary: "A rewound volume frees its undone records when it collects, whoever shares them.",
    scope: "clone-rewound",
    caughtBy: "P1a",
    rule: "layers.changeVersion",
    replacement: assign((step) => withoutUndone(step, () => false)),
  },
  {
    name: "rewind-overlooks-clones-of-clones",
    summary: "A rewound volume keeps its undone records for its own clones, but not for theirs.",
    scope: "clone-of-clone-rewound",
    caughtBy: "P1a",
    rule: "layers.changeVersion",
    replacement: assign((step) =>
      withoutUndone(step, (one) => sourceOf(step.context, one) === step.event.from)
    ),
  },
  {
    name: "clone-rewound-to-before-its-birth",
    summary: "The window of a clone begins before its fork point, so it is rewound to there.",
    scope: "clone-rewound",
    caughtBy: "B6",
    rule: "volume.takeForkPoint",
    replacement: enqueueActions(({ enqueue }) => {
      enqueue(volume.implementations.actions["takeForkPoint"] as never);
      enqueue.assign(({ context }) => context.keepFrom === undefined ? {} : { keepFrom: NO_LSN });
    }),
  },
];

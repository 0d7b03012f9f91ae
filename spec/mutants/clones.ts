/**
 * Mutants of clones: bugs in the initial state of a clone, and in page sharing.
 *
 * @module
 */
import { assign } from "xstate";
import { omit, type VolumeId } from "../../model/basics.ts";
import {
  type CloneBounds,
  type CloneMachines,
  forked,
  type PagesContext,
  type PagesEvent,
  pagesInUse,
  physicalName,
  rewoundPages,
  rootOf,
  volumesPointingAt,
} from "../../model/mod.ts";
import type { MutantOf } from "./mutant.ts";

type CloneMutant = MutantOf<CloneMachines, CloneBounds>;

/**
 * Builds a guard that is true if the written page is shared, unless `excepts` exempts the volume.
 */
const isSharedUnless =
  (excepts: (context: PagesContext, volume: VolumeId) => boolean) =>
  ({ context, event }: { readonly context: PagesContext; readonly event: PagesEvent }) => {
    if (event.type !== "apply" || excepts(context, event.from)) return false;
    return volumesPointingAt(context, context.pointers[event.from]![event.page]!).length > 1;
  };

export const cloneMutants: readonly CloneMutant[] = [
  {
    name: "clone-writes-in-place",
    number: 94,
    summary: "A clone writes to the page that it shares, and its source sees it.",
    scope: "clone",
    caughtBy: "K1b",
    rule: "pages.isShared",
    replacement: isSharedUnless(({ sources }, volume) => sources[volume] !== undefined),
  },
  {
    name: "source-writes-in-place",
    number: 95,
    summary: "The first volume writes to its own page, though a clone points at it.",
    scope: "clone",
    caughtBy: "K1b",
    rule: "pages.isShared",
    replacement: isSharedUnless(({ sources }, volume) => sources[volume] === undefined),
  },
  {
    name: "clone-of-clone-by-reference",
    number: 97,
    summary: "A clone of a clone has no pointers of its own, but looks at those of its source.",
    scope: "clone-of-clone",
    caughtBy: "K1a",
    rule: "pages.point",
    replacement: assign(({ context: { pointers, sources }, event }) => {
      if (event.type !== "apply") return {};
      const { from: volume, page, lsn } = event;
      const looks = (other: VolumeId) =>
        other === volume || sources[other] === volume && sources[volume] !== undefined;
      const moved = Object.entries(pointers).map(([other, own]) =>
        [
          other,
          looks(other) ? { ...own, [page]: physicalName(volume, page, lsn) } : own,
        ] as const
      );
      return { pointers: Object.fromEntries(moved) };
    }),
  },
  {
    name: "clone-at-vcl",
    number: 96,
    summary: "A clone begins at the VCL of its source, inside a mini-transaction.",
    scope: "clone",
    caughtBy: "K2a",
    rule: "branch.forkAtVdl",
    replacement: assign(({ event }) =>
      event.type === "fork" ? forked(event.from, event.source, event.source.vcl) : {}
    ),
  },
  {
    name: "clone-of-what-the-source-wrote",
    summary:
      "A clone gets the pages that its source wrote itself, and not those that it inherited.",
    scope: "clone-of-clone",
    caughtBy: "P1a",
    rule: "pages.sharePointers",
    replacement: assign(({ context: { pointers }, event }) => {
      if (event.type !== "clone") return {};
      const own = Object.entries(pointers[event.of] ?? {})
        .filter(([page, physical]) => physical.startsWith(`${event.of}.${page}.`));
      return { pointers: { ...pointers, [event.from]: Object.fromEntries(own) } };
    }),
  },
  {
    name: "free-though-a-clone-points-at-it",
    number: 53,
    summary: "A page is freed once the volume that wrote it first points at another one.",
    scope: "clone",
    caughtBy: "K3a",
    rule: "pages.isUnreferenced",
    replacement: ({ context, event }) =>
      event.type === "free" && context.contents[event.physical] !== undefined &&
      !volumesPointingAt(context, event.physical).some((volume) =>
        event.physical.startsWith(`${volume}.`)
      ),
  },
  {
    name: "pages-of-the-deleted-stay",
    summary: "What a deleted volume wrote is never freed.",
    scope: "clone",
    caughtBy: "K3c",
    rule: "pages.isUnreferenced",
    replacement: ({ context, event }) =>
      event.type === "free" && context.contents[event.physical] !== undefined &&
      volumesPointingAt(context, event.physical).length === 0 &&
      Object.keys(context.pointers).some((volume) => event.physical.startsWith(`${volume}.`)),
  },
  {
    name: "shared-pages-charged-to-each",
    number: 100,
    summary: "A page that several volumes share is charged once for each of them.",
    scope: "clone",
    caughtBy: "K3b",
    rule: "pages.charge",
    replacement: assign(({ context }) => {
      const charged = pagesInUse({ ...context, pointers: {} });
      for (const [volume, own] of Object.entries(context.pointers)) {
        const root = rootOf(context, volume);
        charged[root] = (charged[root] ?? 0) + Object.keys(own).length;
      }
      return { charged };
    }),
  },
  {
    name: "deletion-frees-what-is-shared",
    number: 98,
    summary: "A volume that is deleted takes its pages along, whoever else points at them.",
    scope: "clone",
    caughtBy: "K3a",
    rule: "pages.dropPointers",
    replacement: assign(({ context: { pointers, contents }, event }) => {
      if (event.type !== "delete") return {};
      const own = Object.values(pointers[event.from] ?? {});
      return {
        pointers: omit(pointers, event.from),
        contents: own.reduce(omit<readonly bigint[]>, contents),
      };
    }),
  },
  {
    name: "clone-limit-ignored",
    number: 99,
    summary: "A clone shares pages though the limit of copy-on-write clones is reached.",
    scope: "clone",
    caughtBy: "K5",
    rule: "pages.mayShare",
    replacement: () => true,
  },
  {
    name: "clone-rewound-with-its-source",
    number: 93,
    summary: "A volume that is rewound changes its pages in place, whoever shares them.",
    scope: "clone-rewound",
    caughtBy: "K1b",
    rule: "pages.rewindPages",
    replacement: assign(({ context, event }) =>
      event.type === "rewind" ? rewoundPages(context, event.from, event.to, () => true) : {}
    ),
  },
  {
    name: "rewind-overlooks-clones-of-clones",
    summary:
      "A volume that is rewound asks only its source and its own clones whether they share a page.",
    scope: "clone-of-clone-rewound",
    caughtBy: "K1b",
    rule: "pages.rewindPages",
    replacement: assign(({ context, event }) => {
      if (event.type !== "rewind") return {};
      const { sources } = context;
      const isNear = (other: string) =>
        sources[other] === event.from || sources[event.from] === other;
      const isOwn = (physical: string) => !volumesPointingAt(context, physical).some(isNear);
      return rewoundPages(context, event.from, event.to, isOwn);
    }),
  },
  {
    name: "clone-rewound-to-before-its-birth",
    summary: "A clone is rewound to what its source was before it was cloned.",
    scope: "clone-rewound",
    caughtBy: "B6",
    rule: "branch.isAfterFork",
    replacement: () => true,
  },
];

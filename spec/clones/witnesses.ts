/**
 * Witnesses of families of volumes.
 *
 * @module
 */
import { NO_LSN, type PageId, type VolumeId } from "../../model/basics.ts";
import type { EventKind, EventOf } from "../../traces/mod.ts";
import type { RefutedClaim, Witness } from "../witness.ts";
import type { CloneFamilies } from "./view.ts";

/** A witness that only volumes with clones can show: `seen` gets what is known of all of them. */
function cloneWitness<Kind extends EventKind>(
  { on, seen, ...said }: Omit<Witness, "on" | "seen"> & {
    readonly on: Kind;
    seen(families: CloneFamilies, event: EventOf<Kind>): boolean;
  },
): Witness {
  return {
    ...said,
    on,
    seen: ({ clones }, event) => clones !== undefined && seen(clones, event as EventOf<Kind>),
  };
}

export const cloneWitnesses: readonly Witness[] = [
  cloneWitness({
    id: "page-copied-on-write",
    summary: "A volume gets a page of its own where it shared one.",
    scopes: ["clone", "clone-of-clone"],
    on: "page",
    seen: (families, { volume, page, physical }) =>
      isPageShared(families, volume!, page) && families.referrers(physical).length === 0,
  }),
  cloneWitness({
    id: "source-goes-on-with-a-long-mini-transaction",
    summary: "A volume that was cloned begins a mini-transaction of several records.",
    scopes: ["clone"],
    on: "write",
    seen: (families, { volume, cpl }) =>
      !cpl && [...families.volumes.values()].some(({ fork }) => fork?.of === volume),
  }),
  cloneWitness({
    id: "last-sharer-writes-in-place",
    summary: "A clone changes an inherited page in place, since no other volume points at it.",
    scopes: ["clone-of-clone"],
    on: "page",
    seen(families, { volume, page, physical, lsn }) {
      const { fork, pointers } = families.of(volume!);
      const old = pointers.get(page);
      return old?.physical === physical && fork !== undefined && old.lsn! <= fork.at &&
        lsn! > fork.at;
    },
  }),
  cloneWitness({
    id: "clone-reads-what-a-deleted-source-wrote",
    summary: "A clone reads what its source wrote, after that was deleted.",
    scopes: ["clone", "clone-of-clone"],
    on: "read",
    seen(families, { volume, lsn }) {
      const { fork } = families.of(volume!);
      return fork !== undefined && families.of(fork.of).isDeleted && lsn! > NO_LSN &&
        lsn! <= fork.at;
    },
  }),
  cloneWitness({
    id: "full-copy-beyond-the-limit",
    summary: "A clone is a full copy, since the limit of copy-on-write clones is reached.",
    scopes: ["clone"],
    on: "clone",
    seen: (_, { full }) => full === true,
  }),
  cloneWitness({
    id: "same-lsn-in-two-volumes",
    summary: "Two volumes of a family use the same LSN for different records of one page.",
    scopes: ["clone-of-clone"],
    on: "write",
    seen: (families, { volume, page, lsn }) =>
      families.relatives(volume!).some((other) => families.of(other).wrote(page!, lsn)),
  }),
  cloneWitness({
    id: "page-freed-with-the-last-of-two-volumes",
    summary: "A page is freed when two volumes are deleted, and no sooner.",
    scopes: ["clone", "clone-of-clone"],
    on: "free",
    seen: (families) =>
      [...families.volumes.values()].filter(({ isDeleted }) => isDeleted).length > 1,
  }),
  cloneWitness({
    id: "source-rewound-behind-its-clone",
    summary: "A volume goes back to before another was cloned from it.",
    scopes: ["clone-rewound"],
    on: "backtrack",
    seen: (families, { volume, actual }) =>
      [...families.volumes.values()].some(({ fork }) => fork?.of === volume && actual < fork!.at),
  }),
  cloneWitness({
    id: "clone-rewound-to-its-fork",
    summary: "A clone that is no full copy goes back to the point at which it was made.",
    scopes: ["clone-rewound"],
    on: "backtrack",
    seen: (families, { volume, actual }) => {
      const { fork } = families.of(volume!);
      return fork?.at === actual && !fork.full;
    },
  }),
  cloneWitness({
    id: "own-page-rewound-in-place",
    summary: "A volume with a relative rewinds a page that it does not share, without a copy.",
    scopes: ["clone-rewound"],
    on: "page",
    seen: (families, { volume, page, physical }) => {
      const { isRewound, pointers } = families.of(volume!);
      return isRewound && pointers.get(page)?.physical === physical &&
        families.relatives(volume!).some((other) => !families.of(other).isDeleted);
    },
  }),
  cloneWitness({
    id: "family-charged-for-a-copied-page",
    summary: "A family is charged for more pages than its first volume has.",
    scopes: ["clone-of-clone"],
    on: "usage",
    seen: (families, { of, pages }) => pages > families.of(of).pointers.entries().length,
  }),
];

function isPageShared(families: CloneFamilies, volume: VolumeId, page: PageId): boolean {
  const old = families.of(volume).pointers.get(page);
  return old !== undefined && families.referrers(old.physical).length > 1;
}

export const refutedAboutClones: readonly RefutedClaim[] = [
  {
    id: "updates-of-the-source-appear-in-the-clone",
    summary: "What is updated in a volume later appears in its clone, too; what is added does not.",
    claimedBy: "notes on two talks about Aurora",
    instead:
      "Neither does: each side gets a page of its own where it writes (User Guide, Cloning).",
    scope: "clone-of-clone",
    path: [
      "v1.is.created",
      "v1.allocates",
      "v1.completes",
      "v1.applies",
      "v1.allocates",
      "v2.clones.v1",
      "v1.completes",
      "v1.applies",
    ],
    holds: ({ clones }) => clones === undefined || doSourceUpdatesAppear(clones),
  },
];

/** Has each page that a clone has not written itself the version that its source has now? */
function doSourceUpdatesAppear(families: CloneFamilies): boolean {
  return [...families.volumes.values()].every(({ fork, pointers }) =>
    fork === undefined || fork.full ||
    pointers.entries().every(([page, { lsn = NO_LSN }]) => {
      const now = families.of(fork.of).pointers.get(page)?.lsn;
      return now === undefined || lsn > fork.at || lsn === now;
    })
  );
}

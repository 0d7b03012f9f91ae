/**
 * What volumes that were cloned from each other share, and what they do not: K1 to K5, B6.
 *
 * @module
 */
import { NO_LSN, type VolumeId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { CLONED_PAGE, CLONED_VOLUME } from "../example_traces.ts";
import { defineInvariant, type Finding, listNames, noCpl, violation } from "../invariant.ts";
import type { View } from "../view.ts";
import type { CloneFamilies } from "./view.ts";

/** A clone is worth nothing if it changes, or is changed by, what it was cloned from. */
export const volumesOfAFamilyAreApart = defineInvariant({
  id: "volumes-of-a-family-are-apart",
  code: "K1",
  statement:
    "What is written to a volume after a clone was made never shows in the other volume, neither " +
    "in a read nor in a page that both share.",
  source: "User Guide (Cloning a volume)",
  needs: [["write"], ["clone"], ["page", "read"]],
  example: `
    declares kinds=write,vdl,clone,read
    ${CLONED_VOLUME}
    write lsn=2 pg=p0 prev=1 page=7 cpl volume=v1
    ✓ read page=7 at=2 lsn=2 volume=v1
    ✓ read page=7 at=1 lsn=1 volume=v2
    ✗ read page=7 at=2 lsn=2 volume=v2
  `,
}, {
  page(view, event) {
    const { page, physical, lsn = NO_LSN, volume = "" } = event;
    const { clones } = view;
    const found = checkOwnRecord(view, event);
    // The pointers of a volume whose deletion was not recorded are stale.
    if (typeof found !== "number" || clones === undefined || !view.isVisible("delete-volume")) {
      return found ?? 0;
    }
    // Once two volumes have parted, the same LSN names another record in each of them.
    const other = clones.referrers(physical).find((other) =>
      lsn > (clones.partedAt(volume, other) ?? lsn) || clones.of(other).has(page, lsn) === false
    );
    if (other === undefined) return found;
    return violation("physical")`
      ${volume} changes physical page ${physical} in place, at which ${other} points, too
      given: a page of ${other} points at ${physical}
      given: ${physical} now holds LSN ${lsn} of ${volume}, which ${other} does not have
      so: a page that two volumes point at is copied before one of them changes it
      so: that page of ${other} shows what was written to ${volume}`;
  },
  read: (view, event) => checkOwnRecord(view, event) ?? 0,
});

/** Is the last record of a page one of its volume? Undefined where that is not about clones. */
function checkOwnRecord(
  { clones, log }: View,
  { kind, page, lsn, volume }: EventOf<"page"> | EventOf<"read">,
): Finding | undefined {
  if (clones === undefined || volume === undefined || lsn === undefined) return undefined;
  if (!clones.hasRelatives(volume)) return undefined;
  const isOwn = clones.of(volume).has(page, lsn);
  if (isOwn === undefined) return clones.of(volume).hasForgotten(page, lsn) ? log.miss() : 0;
  if (isOwn) return 1;
  const relatives = clones.relatives(volume);
  const author = relatives.find((other) => clones.of(other).wrote(page, lsn));
  if (author === undefined) {
    if (relatives.some((other) => clones.of(other).hasForgotten(page, lsn))) log.miss();
    return undefined;
  }
  return violation("lsn")`
    Page ${page} of ${volume} ${kind === "read" ? "is read with" : "holds"} LSN ${lsn}, which was
      written to ${author}
    given: LSN ${lsn} of page ${page} was written to ${author}
    given: ${volume} has no record ${lsn} of page ${page}, of its own or from before it was cloned
    so: what is written to ${author} after they parted is not in ${volume}
    so: page ${page} of ${volume} shows it`;
}

/** A volume is consistent at a CPL up to VDL, and a clone has no other history. */
export const cloneBeginsAsItsSourceWas = defineInvariant({
  id: "clone-begins-as-its-source-was",
  code: "K2",
  statement:
    "A clone is made at a CPL up to the VDL of its source, and shows each page as the source had " +
    "it there until it writes to the page itself.",
  source: "User Guide (Cloning a volume), S17 §4.1 (that it is at VDL is derived)",
  needs: [["write"], ["clone"], ["vdl", "page", "read"]],
  example: `
    ✓ declares kinds=write,vdl,clone,read
    ✗ declares kinds=write,vdl,clone
    write lsn=1 pg=p0 prev=0 page=7 cpl volume=v1
    ✗ write lsn=2 pg=p0 prev=1 page=7 volume=v1
    vdl lsn=1 volume=v1
    ✓ clone of=v1 as=v2 at=1
    ✓ read page=7 at=1 lsn=1 volume=v2
    ✗ clone of=v1 as=v2 at=2
  `,
}, {
  clone(view, { of, as, at }) {
    if (view.clones === undefined || !view.isVisible("vdl")) return 0;
    const source = view.clones.of(of);
    const { vdl, isWhole } = source;
    // A point that was announced before the trace began is not known.
    if (vdl === NO_LSN && !isWhole) return 0;
    if (at === vdl) return 1;
    const what = `${as} is cloned from ${of} at LSN ${at}`;
    if (at < vdl) {
      const endsMtr = source.endsMtr(at);
      if (source.isTooOld(at)) view.log.miss();
      return endsMtr === false ? noCpl(what, at, "at") : endsMtr ? 1 : 0;
    }
    return violation("at")`
      ${what}, above its VDL ${vdl}
      given: VDL of ${of} is ${vdl}
      given: ${as} holds what ${of} holds up to LSN ${at}
      so: what lies above ${vdl} is not durable, or is a part of a mini-transaction
      so: ${as} begins with it`;
  },
  page(view, event) {
    const { lsn, volume } = event;
    const fork = volume === undefined ? undefined : view.clones?.of(volume).fork;
    return fork === undefined || lsn === undefined || lsn > fork.at
      ? 0
      : checkInherited(view, event);
  },
  read(view, event) {
    const { page, at, volume } = event;
    const clone = volume === undefined ? undefined : view.clones?.of(volume);
    const isUnwritten = clone?.fork !== undefined && at >= clone.fork.at &&
      !clone.hasWritten(page, at);
    return isUnwritten ? checkInherited(view, event) : 0;
  },
});

/** Is a page that a clone has not written to what it was in the source? */
function checkInherited(
  { clones, log }: View,
  { kind, page, lsn, volume }: EventOf<"page"> | EventOf<"read">,
): Finding {
  const clone = clones!.of(volume!);
  const was = clone.inheritedOf(page);
  if (was === undefined) return clone.hasForgotten(page, clone.fork!.at) ? log.miss() : 0;
  if (lsn === undefined) return 0;
  // What is applied to a physical page may be behind what was written.
  if (lsn === was || kind === "page" && lsn < was) return 1;
  const { of, at } = clone.fork!;
  const had = was === NO_LSN ? "had never been written" : `was as of LSN ${was}`;
  return violation("lsn")`
    Page ${page} of ${volume} is as of LSN ${lsn}, but in ${of} it ${had} at LSN ${at}
    given: ${volume} was cloned from ${of} at LSN ${at}
    given: page ${page} of ${of} ${had} there, and ${volume} has not written to it since
    so: page ${page} of ${volume} is what page ${page} of ${of} was at LSN ${at}
    so: LSN ${lsn} is not that`;
}

/** Shared storage is there as long as any volume needs it, and is paid for once. */
export const pageIsFreedWhenNobodyPointsAtIt = defineInvariant({
  id: "page-is-freed-when-nobody-points-at-it",
  code: "K3",
  statement:
    "A physical page is freed when no volume points at it any more, and not before, and a family " +
    "of clones is charged for it once.",
  source: "User Guide (Cloning a volume; the sets of those who point at a page are derived)",
  needs: [["page"], ["free", "usage"], ["delete-volume"]],
  example: `
    ✓ declares kinds=write,clone,page,free,usage,delete-volume
    ✗ declares kinds=write,clone,page,free,delete-volume
    ${CLONED_PAGE}
    ✓ usage of=v1 pages=1
    page page=7 physical=B volume=v1
    ✓ usage of=v1 pages=2
    ✓ delete-volume name=v2
    free physical=A
  `,
}, {
  free({ clones }, { physical }) {
    const [volume] = clones?.referrers(physical) ?? [];
    if (volume === undefined) return 1;
    return violation("physical")`
      Physical page ${physical} is freed, but ${volume} points at it
      given: a page of ${volume} points at ${physical}
      so: ${physical} is what ${volume} has of that page
      so: once it is free it holds nothing`;
  },
  usage(view, { of, pages }) {
    const { clones } = view;
    if (clones === undefined) return 0;
    const family = clones.familyOf(of);
    const used = family.pointers.size;
    // Pages not yet freed may be charged, too, and so may pages from before the trace began.
    const most = used + family.unfreed;
    const isKnown = view.isVisible("free") && family.isWhole();
    if (pages >= used && (pages <= most || !isKnown)) return isKnown ? 1 : 0;
    const due = pages < used ? used : most;
    return violation("pages")`
      The family of ${of} is charged for ${pages} physical pages, but has ${due}
      given: the volumes of the family of ${of} point at ${used} physical pages
      given: ${pages > most && `${most - used} more are not free yet`}
      so: a page that several volumes share is charged once
      so: that makes ${due} pages, and ${pages} are charged`;
  },
  end(view) {
    const { clones } = view;
    // Each view of a trace of several volumes gets the end.
    if (clones === undefined || view.isOneOfSeveral || !view.isVisible("free")) return 0;
    // A volume that was cloned before the trace began may still point at it.
    const left = clones.garbage.entries().find(([, family]) => family.isWhole());
    if (left === undefined) return 0;
    const [physical] = left;
    return violation()`
      Physical page ${physical} is not free at the end, though no volume points at it
      given: no page of any volume points at ${physical}
      given: nothing is in flight any more
      so: nobody is left to free ${physical}`;
  },
});

/** A clone outlives what it was cloned from, and the other way round. */
export const deletionTakesNothingFromOthers = defineInvariant({
  id: "deletion-takes-nothing-from-others",
  code: "K4",
  statement:
    "Deleting a volume takes no page, and no record in a page, from the other volumes of its " +
    "family.",
  source: "User Guide (Cloning a volume)",
  needs: [["clone"], ["page"], ["delete-volume"], ["free", "read"]],
  example: `
    ✓ declares kinds=write,clone,page,read,free,delete-volume
    ✗ declares kinds=write,clone,page,free,delete-volume
    ${CLONED_PAGE}
    ✓ page page=7 physical=B lsn=2 volume=v1
    delete-volume name=v1
    ✓ free physical=B
    ✓ read page=7 at=1 lsn=1 volume=v2
    ✗ free physical=A
  `,
}, {
  free({ clones }, { physical }) {
    if (clones === undefined) return 0;
    const [volume] = clones.referrers(physical);
    if (volume === undefined) {
      return clones.hasDeleted ? 1 : 0;
    }
    const deleted = deletedRelative(clones, volume);
    if (deleted === undefined) return 0;
    return violation("physical")`
      ${deleted} is deleted, and physical page ${physical} is freed, at which ${volume} points
      given: ${deleted} was deleted
      given: a page of ${volume} points at ${physical}
      so: ${volume} keeps all its pages when ${deleted} is deleted
      so: ${physical} is one of them, and is gone`;
  },
  read({ clones }, { volume, page, at, lsn }) {
    if (clones === undefined || volume === undefined || lsn === undefined) return 0;
    const held = clones.of(volume).pointers.get(page)?.lsn;
    const deleted = held === undefined || at < held ? undefined : deletedRelative(clones, volume);
    if (deleted === undefined) return 0;
    if (lsn >= held!) return 1;
    return violation("lsn")`
      Page ${page} of ${volume} is read as of LSN ${lsn}, but was as of LSN ${held} before ${deleted}
        was deleted
      given: page ${page} of ${volume} points at a physical page that holds LSN ${held}
      given: ${deleted} was deleted
      so: ${volume} keeps what its pages hold when ${deleted} is deleted
      so: at read point ${at} it lacks LSN ${held}`;
  },
});

/** A deleted volume of the same family. */
function deletedRelative(clones: CloneFamilies, volume: VolumeId): VolumeId | undefined {
  return clones.familyOf(volume).deleted.values().find((other) => other !== volume);
}

/** A full copy takes storage and time of its own. */
export const clonesBeyondTheLimitAreFull = defineInvariant({
  id: "clones-beyond-the-limit-are-full",
  code: "K5",
  statement:
    "Only as many clones of a family as its limit allows share pages at once; the next one is a " +
    "full copy.",
  source: "User Guide (Cloning a volume: 15 clones)",
  needs: [["clone-limit"], ["clone"], ["delete-volume"]],
  example: `
    declares kinds=clone,delete-volume
    clone-limit clones=1
    clone of=v1 as=v2 at=5
    ✓ clone of=v2 as=v3 at=7 full
    ✓ delete-volume name=v2
    ✓ clone of=v1 as=v4 at=9
    ✗ clone of=v2 as=v3 at=7
  `,
}, {
  clone({ clones }, { of, as, full = false }) {
    const limit = clones?.limit;
    if (clones === undefined || limit === undefined) return 0;
    const sharers = clones.sharers(of);
    if (full) return sharers.length >= limit ? 1 : 0;
    // Below the limit nothing could be wrong.
    if (sharers.length < limit) return sharers.length === limit - 1 ? 1 : 0;
    return violation("as")`
      ${as} shares the pages of ${of}, as ${listNames(sharers)} already do
      given: the limit of clones that share pages is ${limit}
      given: ${listNames(sharers)} share them, and were not deleted
      so: the next clone of the family is a full copy
      so: ${as} is the next one, and is none`;
  },
});

/** Volumes that share pages do not share their history. */
export const clonesAreNotRewound = defineInvariant({
  id: "clones-are-not-rewound",
  code: "B6",
  statement:
    "Rewinding a volume takes nothing from its clones nor from its source, and no clone is " +
    "rewound to before it was made.",
  source: "User Guide (Backtracking an Aurora DB cluster: Limitations of backtracking)",
  needs: [["clone"], ["backtrack"]],
  example: `
    ✓ declares kinds=write,vdl,clone,backtrack,read
    ✗ declares kinds=write,vdl,clone,backtrack
    ${CLONED_VOLUME}
    ✓ backtrack target=0 actual=0 volume=v1
    ✓ read page=7 at=1 lsn=1 volume=v2
    ✗ backtrack target=0 actual=0 volume=v2
  `,
}, {
  backtrack({ clones }, { actual, volume }) {
    const fork = volume === undefined ? undefined : clones?.of(volume).fork;
    if (fork === undefined) return 0;
    if (actual >= fork.at) return 1;
    return violation("actual")`
      ${volume} is rewound to LSN ${actual}, to before it was cloned at LSN ${fork.at}
      given: ${volume} was cloned from ${fork.of} at LSN ${fork.at}
      so: below LSN ${fork.at} there was no ${volume}, only ${fork.of}
      so: ${volume} is said to be as it was then`;
  },
  read({ clones, log }, { volume, page, at, lsn }) {
    if (clones === undefined || volume === undefined || lsn === undefined) return 0;
    const rewound = clones.rewoundRelative(volume);
    const last = rewound && clones.of(volume).lastAt(page, at);
    if (rewound && clones.of(volume).hasForgotten(page, at)) log.miss();
    if (!last || lsn > last) return 0;
    if (lsn === last) return 1;
    return violation("lsn")`
      Page ${page} of ${volume} is read without LSN ${last}, since ${rewound} was rewound
      given: LSN ${last} is the last record of page ${page} of ${volume} at or below ${at}
      given: ${rewound} was rewound, and ${volume} was not
      so: a backtrack undoes what one volume has
      so: LSN ${last} is missing in another`;
  },
});

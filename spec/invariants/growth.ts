/**
 * Invariants about how a volume grows by protection groups. The invariants about geometry apply to
 * stores that declare `geometry-epoch`.
 *
 * @module
 */
import type { EventOf } from "../../traces/mod.ts";
import {
  and,
  defineInvariant,
  type Facts,
  type Finding,
  given,
  isRecord,
  must,
  not,
  Unknown,
  violation,
  when,
} from "../monitor/mod.ts";
import { checkNextEpoch } from "./shared/quorums_and_epochs.ts";

/** Writes must go to groups in the geometry, because a recovery reads no other groups. */
export const writesGoToExistingGroups = defineInvariant({
  id: "writes-go-to-existing-groups",
  code: "N1",
  statement: "A record is written to a group only once the group is in the geometry of the " +
    "volume, and not after the group is closed.",
  source: "S18 §4.1 (that the epoch is durable first: derived)",
}, {
  write: (facts, event) => and(checkInGeometry(facts, event), checkNotClosed(facts, event)),
});

function checkInGeometry({ groups, layout }: Facts, { lsn, pg }: EventOf<"write">): Finding {
  if (!layout.hasGeometry) return undefined;
  const finding = must(groups.has(pg), () => violation("pg")`
      LSN ${lsn} is written to group ${pg}, which the volume does not have yet
      given: a recovery reads only the groups in the geometry
      so: after a crash now, the recovery does not read ${pg}, and misses the record`);
  return when(given(layout.size(), Boolean), () => finding);
}

/** A replaced writer may not know that its successor has closed a group. */
function checkNotClosed({ groups, line, log }: Facts, { lsn, pg }: EventOf<"write">): Finding {
  const isClosed = groups.isClosed(pg);
  if (isClosed === false) return undefined;
  const isInCharge = given(log.newest(), ({ rank }) => line.writer.rank >= rank);
  return when(and(isClosed, isInCharge), () => violation("pg")`
      LSN ${lsn} is written to group ${pg}, which is closed
      given: a recovery neither reads nor fences a closed group
      so: after a crash now, the recovery misses the record`);
}

/** The initial groups of a volume share one geometry epoch. An instance may skip epochs. */
export const groupsAreAddedInANewEpoch = defineInvariant({
  id: "groups-are-added-in-a-new-epoch",
  code: "N2",
  statement: "Each group that is added to a volume in use gets a higher geometry epoch (in " +
    "Aurora, by one), which instances learn only once it has been raised.",
  source: "S18 §4.1",
}, {
  "geometry-epoch": ({ layout, log }, { gepoch, instance }) =>
    given(layout.geometryEpoch(), (last) => {
      if (last === 0) return undefined;
      if (instance === undefined) return checkNextEpoch("gepoch", last, gepoch, log.isAurora);
      return gepoch <= last || violation("gepoch")`
        ${instance} learns geometry epoch ${gepoch}, but the last one that was raised is ${last}
        so: ${instance} may use groups that a recovery does not find`;
    }),
  group({ groups, layout, log }, { pg }) {
    const isInUse = given(log.tip(), (tip) => isRecord(tip) && tip !== log.origin);
    const isAdded = and(not(groups.has(pg)), given(layout.size(), Boolean), isInUse);
    return when(isAdded, () =>
      must(layout.hasNewEpoch(), () => violation("pg")`
          Group ${pg} is added without a new geometry epoch
          given: an instance learns of new groups by that epoch
          so: an instance that knows the current epoch may not know ${pg}, and cannot notice that`));
  },
});

/** A reader asks one group for a page, so all records of the page must be there. */
export const pagesStayInTheirGroup = defineInvariant({
  id: "pages-stay-in-their-group",
  code: "N3",
  statement: "All records of a page go to one group, however much the volume grows.",
  source: "S17 §2.2, S18 §2.1 (that no page moves: derived)",
}, {
  write: ({ layout, line, log }, { lsn, pg, page }) =>
    page === undefined ? undefined : when(layout.hasGeometry, () => {
      const last = log.versionOf(page, line.written!.parent);
      // The `initial` lines do not say which group a page is in.
      if (last instanceof Unknown) return given(log.start, () => undefined);
      return last && (last.write.pg === pg || violation("pg")`
        LSN ${lsn} changes page ${page} in group ${pg}, but the page is in ${last.write.pg}
        given: ${last} changed page ${page} in ${last.write.pg}
        so: neither group has all the records of the page`);
    }),
});

/** The size limit of a volume comes from the last `size-limit` line. */
export const volumeGrowsUpToItsLimit = defineInvariant({
  id: "volume-grows-up-to-its-limit",
  code: "N4",
  statement: "A volume gains groups only below its size limit, and is out of space only at it.",
  source: "S17 §2.2, User Guide (Size limits; AuroraVolumeBytesLeftTotal)",
}, {
  group: ({ groups, layout }, { pg }) =>
    layout.checkSize((size, limit) =>
      must(size < limit || groups.has(pg), () => violation("pg")`
          Group ${pg} is added to a volume that is full
          given: the volume has ${size} groups, and its limit is ${limit}`)
    ),
  "out-of-space": ({ layout }) =>
    layout.checkSize((size, limit) =>
      size >= limit || violation()`
        The volume is out of space too early
        given: the volume has ${size} groups, and its limit is ${limit}
        so: a request is rejected although there is room for another group`
    ),
});

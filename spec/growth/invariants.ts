/**
 * How a volume grows by protection groups: N1 to N4.
 *
 * @module
 */
import { FIRST_GROUP, SECOND_GROUP, TWO_GROUPS } from "../example_traces.ts";
import { checkEpochRaise, defineInvariant, listNames, violation } from "../invariant.ts";

/** A recovery reads the groups that it finds in the geometry, and no other. */
export const groupsAreUsedOnceTheyStand = defineInvariant({
  id: "groups-are-used-once-they-stand",
  code: "N1",
  statement:
    "A record is written to a protection group only once the group is part of the geometry of " +
    "the volume.",
  source: "S18 §4.1 (that the epoch is durable before: derived)",
  needs: [["group"], ["write"], ["geometry-epoch"]],
  example: `
    declares kinds=write,geometry-epoch
    geometry-epoch gepoch=1
    ${FIRST_GROUP}
    ✓ write lsn=1 pg=p1 prev=0 cpl
    ✓ geometry-epoch gepoch=2
    ✓ ${SECOND_GROUP}
    write lsn=2 pg=p2 prev=0 cpl
  `,
}, {
  write({ config, points }, { lsn, pg }) {
    if (config.size === 0) return 0;
    if (config.group(pg) !== undefined) return 1;
    const names = listNames(config.groups.map((group) => group.pg));
    return violation("pg")`
      LSN ${lsn} is written to group ${pg}, which the volume does not have yet
      given: the groups of the volume in geometry epoch ${points.epoch("geometry")}: ${names}
      so: if the writer crashes now, a recovery reads these groups, and no other
      so: it knows nothing of LSN ${lsn}, which may have been acknowledged`;
  },
});

/** Compare-and-swap on the epoch: of two concurrent changes, one wins and the other retries. */
export const geometryEpochsFollowEachOther = defineInvariant({
  id: "geometry-epochs-follow-each-other",
  code: "N2",
  statement:
    "Each change of the geometry raises its epoch by exactly one and adds at most one group to a " +
    "volume in use, and no instance learns an epoch that was not raised.",
  source: "S18 §4.1",
  needs: [["geometry-epoch"]],
  example: `
    declares kinds=geometry-epoch
    geometry-epoch gepoch=1
    ${FIRST_GROUP}
    ✓ geometry-epoch gepoch=2
    ✓ ${SECOND_GROUP}
    ✗ geometry-epoch gepoch=1
  `,
}, {
  "geometry-epoch"({ points }, { gepoch, instance }) {
    const before = points.epoch("geometry");
    if (before === 0) return 0;
    if (instance === undefined) {
      return checkEpochRaise("the geometry", { field: "gepoch", before, now: gepoch });
    }
    // An instance may have missed some.
    if (gepoch <= before) return 0;
    return violation("gepoch")`
      ${instance} learns geometry epoch ${gepoch}, which nobody raised
      given: the geometry epoch that was raised last is ${before}
      so: ${instance} uses groups that are not in the geometry of the volume
      so: after a crash nobody finds them there`;
  },
  group({ config, log, points, geometry }, { pg }) {
    // The groups that a volume begins with come together.
    if (config.group(pg) !== undefined || !log.isStarted || config.size === 0) return 0;
    const epoch = points.epoch("geometry");
    if (epoch > geometry.since) return 1;
    return violation("pg")`
      Group ${pg} is added in geometry epoch ${epoch}, which others have already
      given: the last group before ${pg} was added in geometry epoch ${epoch}, too
      given: the volume was written to since
      so: an instance that has geometry epoch ${epoch} may not know ${pg}
      so: nothing tells it that it has to ask again`;
  },
});

/** A reader asks one group for a page: all records of the page must be there. */
export const pagesStayInTheirGroup = defineInvariant({
  id: "pages-stay-in-their-group",
  code: "N3",
  statement:
    "All records of a page are written to one protection group, however much the volume grows.",
  source: "S17 §2.2, S18 §2.1 (that no page moves: derived)",
  needs: [["geometry-epoch"], ["write"]],
  example: `
    declares kinds=write,geometry-epoch
    geometry-epoch gepoch=1
    ${TWO_GROUPS}
    write lsn=1 pg=p1 prev=0 page=7 cpl
    ✓ write lsn=2 pg=p2 prev=0 page=8 cpl
    ✓ write lsn=3 pg=p1 prev=1 page=7 cpl
    ✗ write lsn=2 pg=p2 prev=0 page=7 cpl
  `,
}, {
  write({ geometry }, { lsn, pg, page }) {
    const home = page === undefined ? undefined : geometry.pages.get(page);
    if (home === undefined) return 0;
    if (home === pg) return 1;
    return violation("pg")`
      LSN ${lsn} changes page ${page} in group ${pg}, and it lies in ${home}
      given: an earlier record of page ${page} was written to ${home}
      so: each group makes page ${page} of the records that it has
      so: neither ${home} nor ${pg} has all of them`;
  },
});

/** A client that is refused must know that the volume is full, and that nothing else is wrong. */
export const volumeGrowsUpToItsLimit = defineInvariant({
  id: "volume-grows-up-to-its-limit",
  code: "N4",
  statement:
    "A volume has no more protection groups than its limit, and is out of space only when it has " +
    "that many.",
  source: "S17 §2.2, User Guide (Size limits; AuroraVolumeBytesLeftTotal)",
  needs: [["size-limit"], ["group"]],
  example: `
    declares kinds=geometry-epoch,out-of-space
    size-limit groups=2
    ${FIRST_GROUP}
    ✓ ${SECOND_GROUP}
    out-of-space
  `,
}, {
  group({ config }, { pg }) {
    const limit = config.sizeLimit;
    if (limit === undefined || config.group(pg) !== undefined) return 0;
    if (config.size < limit) return 1;
    return violation("pg")`
      Group ${pg} is added to a volume that is full
      given: the volume may have ${limit} groups
      given: it has ${config.size} already
      so: ${pg} is one too many`;
  },
  "out-of-space"({ config }) {
    const limit = config.sizeLimit;
    if (limit === undefined) return 0;
    if (config.size >= limit) return 1;
    return violation()`
      The volume is out of space with ${config.size} of ${limit} groups
      given: the volume may have ${limit} groups
      given: it has ${config.size}
      so: there is room for one more
      so: whoever asks for it is refused`;
  },
});

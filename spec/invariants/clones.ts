/**
 * Invariants about the valid targets of clones, snapshots, restores and backtracks, and about
 * physical pages that volumes share. Reads of these volumes are checked against the log like all
 * others.
 *
 * @module
 */
import {
  and,
  contains,
  defineInvariant,
  describePromise,
  each,
  type Facts,
  type Finding,
  given,
  type GroupConfig,
  listNames,
  must,
  type Need,
  not,
  onEach,
  onlySegments,
  type Operation,
  or,
  type Position,
  type Truth,
  unless,
  violation,
  when,
} from "../monitor/mod.ts";

const OPERATIONS = ["clone", "snapshot", "restore", "backtrack"] as const;

/** The name and value of the field that holds an operation's target LSN. */
function targetOf(event: Operation): [field: string, lsn: bigint] {
  return event.kind === "backtrack" ? ["actual", event.actual] : ["at", event.at];
}

function describeNeed({ kind, name }: Need): string {
  const volume = name === "" ? "the volume" : `volume ${name}`;
  if (kind === "volume") return volume;
  return kind === "snapshot" ? `snapshot ${name}` : `the ${kind} of ${volume}`;
}

/**
 * Whether a needed state can be rebuilt without its physical pages: a backtrack window from the
 * log, and a snapshot or restore window from a backup. A live volume always needs its pages.
 */
function isRebuilt(facts: Facts, { kind, volume, position }: Need): boolean {
  return kind === "backtrack window" ||
    kind !== "volume" && facts.of(volume).past.isBackedUp(position) === true;
}

/**
 * Two volumes may use one LSN for different records, so each page version belongs to one volume.
 */
export const storedPageIsOwnVersion = defineInvariant({
  id: "stored-page-is-own-version",
  code: "K1a",
  statement: "A page of a volume is stored in a version that the volume wrote or inherited.",
  source: "User Guide (Cloning a volume)",
}, {
  page({ log }, { page, physical, lsn }) {
    if (lsn === undefined) return undefined;
    const isInitial = lsn === 0n || given(log.start, (start) => !log.origin && lsn <= start.lsn);
    const isOwn = given(log.record(lsn), (one) => !!one && (one.write.page ?? page) === page);
    return must(isInitial === true || isOwn, () => violation("lsn")`
        Page ${page} is stored with LSN ${lsn}, which is not a record of that page in this volume
        given: the volume has neither written nor inherited a record ${lsn} of page ${page}
        so: physical page ${physical} holds something that was never written to the page`);
  },
});

/**
 * A shared page is copied on write, unless every sharing volume has the applied record in its log.
 */
export const sharedPageIsCopiedOnWrite = defineInvariant({
  id: "shared-page-is-copied-on-write",
  code: "K1b",
  statement:
    "A physical page is not changed in place while another volume, a snapshot or a restore " +
    "window needs what it holds.",
  source: "User Guide (Cloning a volume; Limitations of backtracking)",
}, {
  page(facts, { page, physical }) {
    const content = () => facts.physical.contentOf(physical, page);
    return given(content(), (old) =>
      old && given(facts.after(content), (placement) => {
        const { version } = placement ?? old;
        if (version.branch === old.version.branch && version.lsn === old.version.lsn) return true;
        const isUnharmed = (need: Need): Truth =>
          need.kind === "volume" && need.volume === facts.catalog.current ||
          isRebuilt(facts, need) ||
          and(contains(need.position, version), contains(version, old.version));
        return facts.physical.eachNeed(
          physical,
          (need) =>
            must(isUnharmed(need), () => violation("physical")`
              Physical page ${physical} is changed in place, although ${describeNeed(need)} needs it
              given: ${describeNeed(need)} has page ${page} in ${physical}, with ${old.version}
              given: ${physical} now holds ${version}, which does not follow there
              so: a shared page must be copied before it is changed`),
          page,
        );
      }));
  },
});

/**
 * The target state must be consistent. A backtrack may also go forward, or to an abandoned branch.
 */
export const targetStateIsConsistent = defineInvariant({
  id: "target-state-is-consistent",
  code: "K2a",
  statement: "A clone, a snapshot, a restore or a backtrack goes to the end of a " +
    "mini-transaction that the log has reached.",
  source: "S17 §4.1; User Guide (Cloning a volume; Backtracking; Restoring a DB cluster)",
}, onEach(OPERATIONS, checkConsistent));

function checkConsistent({ log, past, line }: Facts, event: Operation): Finding {
  const [field, lsn] = targetOf(event);
  const position = line.position!;
  const exists = must(past.hasReached(lsn), () => violation(field)`
      The ${event.kind} goes to LSN ${lsn}, which the log has not reached
      given: the last record at or below ${lsn} is ${position}, and no record follows it
      so: the volume has never had a state with LSN ${lsn}`);
  const isWhole = must(log.isCpl(position), () => violation(field)`
      The ${event.kind} ends at ${position}, which is not a CPL
      given: ${position} is not the last record of its mini-transaction
      so: the pages have only a part of that mini-transaction`);
  return and(exists, isWhole);
}

/** A node that lags behind the writer must not decide where the present is. */
export const presentHasAckedCommits = defineInvariant({
  id: "present-has-acked-commits",
  code: "K8",
  statement: "A clone, a snapshot, a restore or a backtrack of the present has every commit that " +
    "was acknowledged before it was asked for.",
  source: "User Guide (Cloning a volume; Creating a snapshot); derived",
}, onEach(OPERATIONS, checkHasPresent));

function checkHasPresent({ line, promises, requests }: Facts, event: Operation): Finding {
  const { kind } = event;
  const position = line.position!;
  return given(requests.ackedBefore(event), (acked) => {
    if (acked === false) return undefined;
    if (acked === undefined) return true;
    const finding = must(contains(position, acked.position), () => violation(targetOf(event)[0])`
        The ${kind} of the present ends at ${position}, although ${describePromise(acked)}
        given: the ${kind} was asked for after that
        so: its user finds an acknowledged commit missing`);
    return unless(() => kind !== "backtrack" && promises.isTakenBack(acked.position), finding);
  });
}

/**
 * Garbage collection merges old versions into newer versions, so old states may be unrecoverable.
 */
export const targetStateCanBeBuilt = defineInvariant({
  id: "target-state-can-be-built",
  code: "K2b",
  statement: "A clone, a snapshot, a restore or a backtrack does not go below what every segment " +
    "of a group has collected, unless a snapshot or a backup has that state, and no segment " +
    "starts from a log that was collected beyond its target.",
  source: "S17 §3.3, §4.2.3; derived",
}, {
  ...onEach(OPERATIONS, checkUncollected),
  inherit: ({ log: { origin } }, { seg, collected }) =>
    origin === undefined || collected === undefined
      ? undefined
      : collected <= origin.lsn || violation("collected")`
        ${seg} starts from a log that was collected up to LSN ${`${collected}`}
        given: its volume begins at ${origin}
        so: its pages have later changes of the source, which no truncation can take out`,
});

function checkUncollected({ catalog, past, line }: Facts, event: Operation): Finding {
  if (event.kind === "restore" && event.snapshot !== undefined) return undefined;
  const [field] = targetOf(event);
  const position = line.position!;
  const finding = each(
    past.groups,
    (pg) =>
      must(not(past.isCollected(pg, position)), () => violation(field)`
        The ${event.kind} goes to ${position}, below what every segment of group ${pg} has collected
        given: every segment of ${pg} has collected a record above ${position}
        given: no snapshot and no staged log has that state
        so: nobody can build the pages as of ${position} any more`),
  );
  const isBackedUp = past.isBackedUp(position);
  // For restores and snapshots, an unknown backup makes the result unknown. Clones and backtracks
  // are excused only by a recorded backup.
  const usesBackups = event.kind === "restore" || event.kind === "snapshot";
  const hasBackup = usesBackups ? isBackedUp : isBackedUp === true;
  return unless(() => or(catalog.hasSnapshotAt(position), hasBackup), finding);
}

/** A needed page must not be freed: a clone or a snapshot may outlive its source volume. */
export const neededPageIsNotFreed = defineInvariant({
  id: "needed-page-is-not-freed",
  code: "K3a",
  statement: "A physical page is not freed while a volume points at it, or while a snapshot or a " +
    "restore window needs it and no backup has that state.",
  source: "User Guide (Cloning a volume); derived",
}, {
  free: (facts, { physical }) =>
    facts.physical.eachNeed(physical, (need) =>
      isRebuilt(facts, need) || violation("physical")`
        Physical page ${physical} is freed, although ${describeNeed(need)} needs it
        given: ${describeNeed(need)} has page ${need.page} in ${physical}
        so: that page is lost`),
});

/** Pages that are no longer needed may be charged until they are freed. */
export const sharedPageIsChargedOnce = defineInvariant({
  id: "shared-page-is-charged-once",
  code: "K3b",
  statement: "A family of clones is charged once for each physical page that it uses.",
  source: "User Guide (Cloning a volume)",
}, {
  usage({ catalog, physical }, { of, pages, seg }) {
    const family = catalog.familyNamed(of);
    return and(
      must(not(physical.usesMoreThan(family, pages, seg)), () => violation("pages")`
            The family of ${of} is charged for ${pages} physical pages, but its volumes point at more`),
      given(
        physical.allocatedBy(family, seg),
        (allocated) =>
          pages <= allocated || violation("pages")`
            The family of ${of} is charged for ${pages} physical pages, but has only ${allocated}
            given: the family has stored pages in ${allocated} physical pages that are not freed
            so: a shared page is charged more than once, or a freed page is still charged`,
      ),
    );
  },
});

/** Applies only to Aurora: other stores free whole files, or never free pages. */
export const unneededPageIsFreed = defineInvariant({
  id: "unneeded-page-is-freed",
  code: "K3c",
  statement:
    "Aurora eventually frees every physical page that no volume, snapshot or window needs.",
  source: "User Guide (Cloning a volume); derived",
}, {
  // Every volume receives the `end` line, so check once, in the unnamed volume that always exists.
  end: ({ log, physical }) =>
    when(log.isAurora && log.volume === "", () =>
      physical.eachUnneeded((name) => violation()`
          Physical page ${name} is not freed at the end, although nothing needs it
          given: no volume, snapshot or window points at ${name}
          given: nothing is in flight any more
          so: ${name} has leaked`)),
});

/** The commits that a clone inherits need as many copies as the commits that it acknowledges. */
export const cloneOpensWithItsData = defineInvariant({
  id: "clone-opens-with-its-data",
  code: "K6",
  statement: "A clone opens only once its own segments have every record up to the fork point, " +
    "with enough copies to survive the losses that its groups must tolerate.",
  source: "User Guide (Cloning a volume); S17 §2.1; derived",
}, {
  open: (facts, { role }) =>
    role === "writer"
      ? given(facts.log.inherited, (origin) => origin && checkInherited(facts, origin))
      : undefined,
});

function checkInherited({ log, groups, durability, line }: Facts, origin: Position): Finding {
  const checkGroup = (group: GroupConfig) =>
    given(durability.lastExposed(group, origin), (exposed) =>
      exposed === undefined || violation()`
        ${log.volume} opens while ${onlySegments(exposed.keepers)} got ${exposed.record}
        given: ${log.volume} was made at ${origin}, so its pages need that record
        so: no copy survives the loss of ${listNames(exposed.loss)}`);
  return when(contains(line.writer.end, origin), () => groups.each(checkGroup));
}

/** A request to fork may arrive twice, or after the segment has begun to serve the clone. */
export const liveSegmentDoesNotInherit = defineInvariant({
  id: "live-segment-does-not-inherit",
  code: "K7",
  statement: "A segment of a clone takes its contents from the source only before it has stored " +
    "a record that the clone has written.",
  source: "User Guide (Cloning a volume); derived",
}, {
  inherit(facts, { seg }) {
    const { origin } = facts.log;
    if (origin === undefined) return undefined;
    return given(facts.disk(seg).lastAbove(origin), (own) =>
      own === undefined || violation("seg")`
        ${seg} starts again from the source, and drops ${own}
        given: ${seg} has stored ${own}, which the source does not have
        so: a write quorum may have counted a copy that is gone`);
  },
});

const AURORA_CLONE_LIMIT = 15;

/** A clone beyond the limit is a full copy, which starts a new family of volumes. */
export const clonesBeyondTheLimitAreFull = defineInvariant({
  id: "clones-beyond-the-limit-are-full",
  code: "K5",
  statement:
    "No more clones of a family share pages at once than its limit allows, which is 15 in Aurora.",
  source: "User Guide (Cloning a volume)",
}, {
  clone({ catalog, log }, { of, as, full }) {
    const limit = catalog.cloneLimit ?? (log.isAurora ? AURORA_CLONE_LIMIT : undefined);
    if (limit === undefined) return undefined;
    return full ||
      must(
        given(catalog.current.family.clones.get(), (count) => count < limit),
        () => violation("as")`
        ${as} shares the pages of ${of}, although no more clones may share them
        given: the family has reached its limit of ${limit} clones
        so: ${as} must be a full copy`,
      );
  },
});

/** Applies only to Aurora: other stores let a clone backtrack into its inherited history. */
export const cloneIsNotRewoundPastItsOrigin = defineInvariant({
  id: "clone-is-not-rewound-past-its-origin",
  code: "B6",
  statement: "Aurora does not rewind a clone or a restored volume to before it was made.",
  source: "User Guide (Backtracking an Aurora DB cluster: Limitations of backtracking)",
}, {
  backtrack({ log: { isAurora, origin, volume } }, { actual }) {
    if (!isAurora || origin === undefined) return undefined;
    return actual >= origin.lsn || violation("actual")`
      ${volume} is rewound to LSN ${actual}, before it was made
      given: ${volume} was made at ${origin}
      so: ${volume} did not exist in that state`;
  },
});

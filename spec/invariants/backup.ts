/**
 * Invariants about what snapshots and restores contain, and what they must not change.
 *
 * @module
 */
import type { EventOf } from "../../traces/mod.ts";
import {
  and,
  contains,
  defineInvariant,
  derive,
  each,
  type Facts,
  type Finding,
  given,
  type LogRecord,
  must,
  text,
  Unknown,
  violation,
} from "../monitor/mod.ts";

/** The guarantee of point-in-time recovery, including commits that the source volume inherited. */
export const restoreHasTheCommitsOfItsTime = defineInvariant({
  id: "restore-has-the-commits-of-its-time",
  code: "T1",
  statement: "A volume that is restored to a time has exactly the commits up to that time, which " +
    "is not before every announced restore window.",
  source: "User Guide (Restoring a DB cluster to a specified time; Backing up), S17 §4.1",
}, {
  restore: (facts, { time, snapshot }) =>
    time === undefined || snapshot !== undefined
      ? undefined
      : and(checkWindow(facts, time), checkCommits(facts, time)),
});

/**
 * Checks that `time` is not before the earliest time ever announced as restorable. A restore is
 * slow, so the window may have moved since the restore began.
 */
function checkWindow({ past }: Facts, time: bigint): Finding {
  return given(past.everRestorable(), (window) => {
    const { isEmpty, earliest = time } = window ?? {};
    return !isEmpty && time >= earliest || violation("time")`
      The volume is restored to time ${`${time}`}, which was never announced as restorable
      given: the earliest time that was restorable is ${isEmpty ? "none" : `${earliest}`}
      so: the backups do not have the volume as of time ${`${time}`}`;
  });
}

function checkCommits({ line, log, past, times }: Facts, time: bigint): Finding {
  const position = line.position!;
  // A restore may choose a branch that the source has abandoned.
  const next = derive(log.tip(), (tip) => {
    const isCurrent = contains(tip, position) === true;
    // At a fork, the trace does not say which branch the volume was on at that time.
    const fork = past.forkAt(position);
    if (fork === "backtrack" || fork === "recovery" && !isCurrent) return undefined;
    return times.nextCommit(position.lsn, isCurrent ? tip : position.branch.end);
  });
  const check = (isIncluded: boolean) => (commit: LogRecord | undefined) =>
    commit === undefined || (commit.write.time! <= time) === isIncluded || violation("at")`
      A restore to time ${`${time}`} ${isIncluded ? "has a later" : "lacks an earlier"} commit
      given: it ends at ${position}, and the commit ${commit} has time ${`${commit.write.time}`}
      so: the new volume must ${isIncluded ? "end before" : "contain"} ${commit}`;
  return and(given(times.latestCommit(position), check(true)), given(next, check(false)));
}

/** A restore must create a new volume, and never overwrite a volume that is in use. */
export const restoreMakesANewVolume = defineInvariant(
  {
    id: "restore-makes-a-new-volume",
    code: "T2",
    statement: "A restore or a clone makes a new volume, and does not replace one that exists.",
    source: "User Guide (Restoring a DB cluster to a specified time; Restoring from a snapshot)",
  },
  { restore: checkNameIsFree, clone: checkNameIsFree },
);

function checkNameIsFree({ catalog }: Facts, { kind, of, as }: EventOf<"restore" | "clone">) {
  const isOwnSource = as === of && catalog.current.deleted === undefined;
  return must(
    !isOwnSource && given(catalog.volumeNamed(as), (other) => !other),
    () => violation("as")`
      A ${kind} of ${of} goes into ${as}, which exists already
      given: ${as} was not deleted
      so: the data of ${as} is overwritten`,
  );
}

/** A backup can contain only the log that was staged to the backup store. */
export const backupsDoNotRunAheadOfStaging = defineInvariant({
  id: "backups-do-not-run-ahead-of-staging",
  code: "T3",
  statement: "Snapshots, restores and the latest restorable time cover only records that a " +
    "segment or an archiver has staged to the backup store.",
  source: "S17 §3.3 (step 6), User Guide (Overview of backing up; LatestRestorableTime)",
}, {
  restorable: (facts, { latest }) =>
    latest === undefined
      ? undefined
      : checkStaged(facts, `The restorable time ${latest}`, "latest", latest),
  snapshot: (facts, { name }) => checkStaged(facts, `Snapshot ${name}`, "at"),
  restore: (facts, { snapshot }) =>
    snapshot === undefined ? checkStaged(facts, "The restore", "at") : undefined,
});

/** Checks that the log is staged up to `time` or, by default, up to the current line's position. */
function checkStaged(facts: Facts, what: string, field: string, time?: bigint): Finding {
  const { line, log, past, times } = facts;
  const upto = time === undefined
    ? line.position!
    : derive(log.tip(), (tip) => times.positionAt(time, tip));
  return each(past.groups, (pg) =>
    must(past.isStaged(pg, upto), () => violation(field)`
        ${what} covers records of group ${pg} that nobody has staged
        given: ${upto instanceof Unknown ? "" : text`it covers the log up to ${upto}`}
        so: the backup store lacks a part of that log`));
}

/** A snapshot must stay restorable after the restore window has passed or its volume is deleted. */
export const restoreMatchesItsSnapshot = defineInvariant({
  id: "restore-matches-its-snapshot",
  code: "T4",
  statement: "A restore from a snapshot goes to the position of a snapshot that exists.",
  source: "User Guide (Overview of backing up; Restoring from a snapshot)",
}, {
  restore({ catalog, line }, { of, snapshot: name }) {
    if (name === undefined) return undefined;
    const position = line.position!;
    return given(catalog.snapshotNamed(name), (snapshot) => {
      const taken = snapshot?.position;
      return must(
        !!taken && and(contains(taken, position), contains(position, taken)),
        () => violation(taken ? "at" : "snapshot")`
          Snapshot ${name} of ${of} is restored up to ${position}, but has no such state
          given: ${name} ${taken ? text`was taken at ${taken}` : "was never taken, or is deleted"}
          so: the new volume is not made from that snapshot`,
      );
    });
  },
});

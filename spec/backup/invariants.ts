/**
 * What snapshots and restores hold, and what they leave alone: T1 to T4.
 *
 * @module
 */
import { type Lsn, NO_LSN } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { THREE_TIMED_COMMITS, TWO_GROUPS } from "../example_traces.ts";
import { defineInvariant, type Finding, noCpl, type Violation, violation } from "../invariant.ts";
import { lsnText } from "../lsn_text.ts";
import type { View } from "../view.ts";

/** The promise of point-in-time recovery. */
export const restoreHasTheCommitsOfItsTime = defineInvariant({
  id: "restore-has-the-commits-of-its-time",
  code: "T1",
  statement:
    "A volume that is restored to a time ends at a CPL and has exactly the commits up to that " +
    "time, and the time is one that could be restored.",
  source:
    "User Guide (Restoring a DB cluster to a specified time; Overview of backing up), S17 §4.1",
  needs: [["write"], ["restore"]],
  example: `
    declares kinds=write,restore
    ${THREE_TIMED_COMMITS}
    ✓ restore of=db as=r1 at=2 time=25
    ✗ restore of=db as=r1 at=3 time=25
  `,
}, {
  restore(view, { at, time, snapshot }) {
    if (snapshot !== undefined) return 0;
    const cut = checkEndsAtCpl(view, at, "The restore");
    if (typeof cut !== "number" || time === undefined) return cut;
    const early = restoreTooEarly(view, time);
    if (early !== undefined) return early;
    const { last, next } = view.backups.commitsAround(time);
    if (next !== undefined && at >= next.lsn) {
      return violation("at")`
        A restore to time ${time} goes up to LSN ${at} and has the commit of time ${next.time}
        given: the commit record with LSN ${next.lsn} is of time ${next.time}
        so: the volume of time ${time} has no commit of time ${next.time}
        so: LSN ${next.lsn} <= ${at} is in the new volume`;
    }
    if (last !== undefined && at < last.lsn) {
      return violation("at")`
        A restore to time ${time} ends at LSN ${at} and lacks the commit of time ${last.time}
        given: the commit record with LSN ${last.lsn} is of time ${last.time}
        so: the volume of time ${time} has the commit of time ${last.time}
        so: LSN ${last.lsn} > ${at} is not in the new volume`;
    }
    return last === undefined && next === undefined ? cut : 1;
  },
  read: (view, event) => isFromSnapshot(view, event) ? 0 : checkRestoredBlock(view, event),
});

/** Any time that could once be restored will do: the restore may have been requested then. */
function restoreTooEarly({ backups }: View, time: bigint): Violation | undefined {
  const { window, earliest } = backups;
  // A window without `earliest` and with `latest` sets no lower bound.
  if (window === undefined || window.earliest === undefined && window.latest !== undefined) {
    return undefined;
  }
  if (earliest !== undefined && time >= earliest) return undefined;
  const what = earliest === undefined
    ? "though no time can be restored"
    : `before the earliest restorable time ${earliest}`;
  return violation("time")`
    The volume is restored to time ${time}, ${what}
    given: the volume was never announced as restorable to an earlier time
    so: the backups do not tell what the volume was at time ${time}
    so: the new volume is taken for that`;
}

/** A restore must not overwrite the live volume. */
export const restoreMakesANewVolume = defineInvariant({
  id: "restore-makes-a-new-volume",
  code: "T2",
  statement: "A restore makes a new volume and changes nothing in its source.",
  source: "User Guide (Restoring a DB cluster to a specified time; Restoring from a snapshot)",
  needs: [["write"], ["restore"]],
  example: `
    ✓ declares kinds=write,restore,read
    ✗ declares kinds=write,restore
    ${THREE_TIMED_COMMITS}
    ✓ restore of=db as=r1 at=2 time=25
    ✓ read page=x at=3 lsn=3
    ✗ restore of=db as=db at=2 time=25
  `,
}, {
  restore(view, { of, as }) {
    const { volumes } = view;
    if (as !== of && !volumes.has(as)) return 1;
    // Where no deletion can be seen, the volume that had the name may be gone.
    if (as !== of && !view.isVisible("delete-volume")) return 0;
    const fact = as === of
      ? "is the volume that is restored"
      : `was ${volumes.restored(as) === undefined ? "written to" : "restored"} before`;
    return violation("as")`
      A restore of ${of} goes into ${as}, which is there already
      given: ${as} ${fact}
      so: a restore makes a new volume and changes no other
      so: what ${as} held is overwritten`;
  },
  read({ backups }, { page, at, lsn }) {
    const { restoredAt } = backups;
    if (lsn === undefined || restoredAt === NO_LSN) return 0;
    const due = backups.blockAt(page, at < restoredAt ? at : restoredAt);
    if (due === undefined) return 0;
    if (lsn >= due) return 1;
    return violation("lsn")`
      Block ${page} is as of LSN ${lsn} after a restore of the volume, and not of ${due}
      given: LSN ${due} changed block ${page} before another volume was restored from this one
      given: the block is read at read point ${at}
      so: a restore changes nothing in its source, which still has LSN ${due}
      so: what is read is as of LSN ${lsn}`;
  },
});

/** The backup store has what was staged to it, and nothing else. */
export const backupsDoNotRunAheadOfStaging = defineInvariant({
  id: "backups-do-not-run-ahead-of-staging",
  code: "T3",
  statement:
    "Snapshots, restores and the latest restorable time cover only records that a segment has " +
    "staged to the backup store, and that time is not before the earliest restorable one.",
  source: "S17 §3.3 (step 6), User Guide (Overview of backing up; LatestRestorableTime)",
  needs: [["group"], ["write"], ["stage"], ["restorable", "snapshot", "restore"]],
  example: `
    declares kinds=write,stage,restorable
    ${TWO_GROUPS}
    write lsn=1 pg=p1 prev=0 txn=t1 cpl commit time=10
    write lsn=2 pg=p2 prev=0 txn=t2 cpl commit time=20
    stage seg=a1 upto=1
    ✓ restorable earliest=10 latest=15
    ✗ restorable earliest=10 latest=25
  `,
}, {
  restorable(view, { earliest, latest }) {
    if (latest === undefined) return 0;
    if (earliest !== undefined && latest < earliest) {
      return violation("latest")`
        The latest restorable time ${latest} is before the earliest one, ${earliest}
        given: the volume is announced as restorable from ${earliest} to ${latest}
        so: no time is in between`;
    }
    const { last } = view.backups.commitsAround(latest);
    if (last === undefined) return 0;
    return checkStaged(view, last.lsn, `The latest restorable time ${latest}`, "latest");
  },
  snapshot: (view, { at, name }) => checkStaged(view, at, `Snapshot ${name}`),
  restore: (view, { at, snapshot }) =>
    snapshot === undefined ? checkStaged(view, at, "The restore") : 0,
});

function checkStaged({ backups }: View, upto: Lsn, what: string, field = "at"): Finding {
  const first = backups.firstUnstaged;
  if (first === undefined || first.lsn > upto) return 1;
  const { lsn, pg } = first;
  return violation(field)`
    ${what} covers LSN ${lsn}, which no segment has staged
    given: ${what} covers every record up to LSN ${upto}
    given: no segment of group ${pg} has staged its log up to LSN ${lsn}
    so: a volume is restored from what the backup store has
    so: it does not have LSN ${lsn} <= ${lsnText(upto)}`;
}

/** A snapshot is kept for longer than the retention of backups. */
export const snapshotStaysWhatItWas = defineInvariant({
  id: "snapshot-stays-what-it-was",
  code: "T4",
  statement:
    "A snapshot is the volume as of a CPL, and restoring it yields exactly that, however old it " +
    "is.",
  source: "User Guide (Overview of backing up; Restoring from a snapshot)",
  needs: [["write"], ["snapshot"]],
  example: `
    declares kinds=write,snapshot,restore
    ${THREE_TIMED_COMMITS}
    snapshot name=s1 at=1
    ✓ restore of=db as=r1 at=1 snapshot=s1
    ✗ restore of=db as=r1 at=3 snapshot=s1
  `,
}, {
  snapshot: (view, { at, name }) => checkEndsAtCpl(view, at, `Snapshot ${name}`),
  restore({ backups }, { at, snapshot }) {
    const taken = snapshot === undefined ? undefined : backups.snapshots.get(snapshot)?.at;
    if (taken === undefined) return 0;
    if (at === taken) return 1;
    return violation("at")`
      Snapshot ${snapshot} is restored up to LSN ${at}, but was taken at LSN ${taken}
      given: snapshot ${snapshot} is the volume up to LSN ${taken}
      so: what is restored from a snapshot is what it holds
      so: the new volume ends at LSN ${at}`;
  },
  read: (view, event) => isFromSnapshot(view, event) ? checkRestoredBlock(view, event) : 0,
});

/** Is a page read of a volume that was restored from a snapshot? */
function isFromSnapshot({ volumes }: View, { volume }: EventOf<"read">): boolean {
  return volume !== undefined && volumes.restored(volume)?.snapshot !== undefined;
}

/** Does a mini-transaction end there, as far as can be determined? */
function checkEndsAtCpl({ backups, log }: View, at: Lsn, what: string): Finding {
  if (!log.knowsCpls || at <= backups.start || log.mayPrecede(at)) return 0;
  return backups.isCpl(at) === false ? noCpl(`${what} ends at LSN ${at}`, at, "at") : 1;
}

/** Is a block of a restored volume, to which nobody wrote since, what it was in the source? */
function checkRestoredBlock(view: View, { volume, page, at, lsn }: EventOf<"read">): Finding {
  const restored = volume === undefined ? undefined : view.volumes.restored(volume);
  // A lower read point is in a numbering of the new volume's own.
  if (restored === undefined || lsn === undefined || at < restored.at) return 0;
  // A higher LSN may be its own, once a write or a read point shows that it has moved on.
  if (lsn > restored.at && (view.log.isStarted || at > restored.at)) return 0;
  const { blocks, isWhole } = restored;
  const due = blocks.get(page) ?? (isWhole ? NO_LSN : undefined);
  if (due === undefined || lsn > due && !isWhole) return 0;
  if (lsn === due) return 1;
  return violation("lsn")`
    Block ${page} of the restored volume ${volume} is as of LSN ${lsn}, not of ${due}
    given: ${volume} was restored up to LSN ${restored.at}
    given: the last record that changes block ${page} up to there: ${due || "none"}
    so: the block has that record and none after it
    so: what is read is as of LSN ${lsn}`;
}

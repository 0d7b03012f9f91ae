/**
 * What a volume is after it was rewound in place, and how far it can be: B1 to B5.
 *
 * @module
 */
import { type Lsn, NO_LSN, type TxnId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { THREE_COMMITS } from "../example_traces.ts";
import { isLateRead, undoneRangeAt } from "../history.ts";
import { defineInvariant, type Finding, noCpl, type Violation, violation } from "../invariant.ts";
import { lsnText } from "../lsn_text.ts";
import type { View } from "../view.ts";
import type { LogRecord } from "../writer/log.ts";
import type { BacktrackOutcome } from "./view.ts";

/** A backtrack keeps every record up to its target, and no later one. */
export const backtrackEndsAtThePointAskedFor = defineInvariant({
  id: "backtrack-ends-at-the-point-asked-for",
  code: "B1",
  statement:
    "A backtrack ends at a CPL, skips no point nearer to its target at which no transaction was " +
    "open, and reads show exactly the records up to there.",
  source: "User Guide (Backtracking an Aurora DB cluster); that the target counts is derived",
  needs: [["write"], ["backtrack"]],
  seesLateEvents: true,
  example: `
    ✓ declares kinds=write,backtrack,read
    ✗ declares kinds=write,backtrack
    ${THREE_COMMITS}
    ✓ backtrack target=2 actual=2
    ✓ read page=x at=2 lsn=1
    ✓ read page=y at=2 lsn=2
    ✗ backtrack target=2 actual=1
  `,
}, {
  backtrack(view, { actual, target = actual }) {
    const { isStarted, highest, knowsCpls } = view.log;
    if (isStarted && actual > highest) {
      return violation("actual")`
        The volume is rewound to LSN ${actual}, which was never allocated
        given: the highest LSN so far is ${highest}
        so: a volume can be rewound only to what it was
        so: it never was as of LSN ${actual}`;
    }
    const last = lastRecordAt(view, actual);
    if (last === undefined && !isForgottenPoint(view, actual)) return 0;
    if (knowsCpls && last?.cpl === false) {
      return noCpl(`The volume is rewound to LSN ${actual}`, last.lsn, "actual");
    }
    return checkNearestPoint(view, target, actual);
  },
  read: (view, event) => checkReadAfterBacktrack(view, event, "back"),
});

/** The last record at or below a point of the reachable history; undefined where it is not known. */
function lastRecordAt({ log, branches }: View, lsn: Lsn): LogRecord | undefined {
  return branches.discardedAt(lsn) === undefined ? log.lastWrittenUpto(lsn) : undefined;
}

/** The commits of the reachable history are remembered for longer than their records. */
function isForgottenPoint({ log, branches }: View, lsn: Lsn): boolean {
  return branches.discardedAt(lsn) === undefined && log.isForgotten(lsn);
}

/** Was there no nearer point, between the requested and the actual one, without open transactions? */
function checkNearestPoint({ branches }: View, target: Lsn, actual: Lsn): Finding {
  const between = target < actual
    ? branches.settledIn(target, actual - 1n)
    : branches.settledIn(actual + 1n, target);
  const point = between.find((lsn) => lsn >= (branches.window?.at ?? NO_LSN));
  if (point === undefined) return 1;
  const fault = actual < target
    ? `the commit of LSN ${point} was to be kept, and is lost`
    : `what lies above LSN ${point} was not to be kept`;
  return violation("actual")`
    The volume is rewound to LSN ${actual}, past LSN ${point}, which is nearer to the requested ${target}
    given: LSN ${point} is the commit record of a transaction, and no other was under way there
    so: ${fault}
    so: the volume could be as of LSN ${point}`;
}

/** Three days: no window is longer. Unit: microseconds. */
const LONGEST_WINDOW = 72n * 3600n * 1_000_000n;

/** The changes that a backtrack needs are kept for a while only. */
export const backtrackStaysInTheWindow = defineInvariant({
  id: "backtrack-stays-in-the-window",
  code: "B2",
  statement:
    "A volume is rewound no further than changes are kept: as long as its backtrack window says, " +
    "at most 72 hours, and never to a target in the future; what is dropped does not come back.",
  source: "User Guide (Backtracking an Aurora DB cluster: Backtrack window)",
  needs: [["rewindable"]],
  example: `
    declares kinds=write,backtrack,rewindable
    ✓ backtrack-window keeps=259200000000
    ${THREE_COMMITS}
    ✓ rewindable earliest=10 latest=259200000010 at=2
    ✓ backtrack target=2 actual=2 time=10
    ✗ rewindable at=2
    ✗ backtrack target=1 actual=1
  `,
}, {
  backtrack({ log, branches: { window } }, { target = NO_LSN, actual, time }) {
    if (window === undefined) return 0;
    if (log.isStarted && target > log.highest) {
      return violation("target")`
        A backtrack to LSN ${target} is accepted, which lies in the future
        given: the highest LSN so far is ${log.highest}
        so: the window ends there, and a request beyond it is refused`;
    }
    const { at, earliest } = window;
    if (earliest === undefined && at === undefined) {
      return violation("actual")`
        The volume is rewound to LSN ${actual}, though nothing is kept to go back with
        given: the volume was announced as one that cannot be rewound
        so: what the volume was is not known any more
        so: it is rewound`;
    }
    if (at !== undefined && actual < at) {
      return rewoundBeforeWindow(`LSN ${actual}`, `LSN ${at}`, "actual");
    }
    if (time !== undefined && earliest !== undefined && time < earliest) {
      return rewoundBeforeWindow(`time ${time}`, `time ${earliest}`, "time");
    }
    return at === undefined && time === undefined ? 0 : 1;
  },
  rewindable: checkWindow,
});

function rewoundBeforeWindow(point: string, earliest: string, field: string): Violation {
  return violation(field)`
    The volume is rewound to ${point}, before ${earliest}, the earliest that is kept
    given: the earliest state to which the volume can be rewound is that of ${earliest}
    so: changes before it are not kept any more
    so: nobody can undo them`;
}

/** Is no more kept than the window says, and nothing that was dropped before? */
function checkWindow({ branches }: View, event: EventOf<"rewindable">): Finding {
  const { earliest, latest, at } = event;
  const { keeps = LONGEST_WINDOW, window } = branches;
  if (window !== undefined && window.earliest === undefined && window.at === undefined) {
    if (earliest === undefined && at === undefined) return 1;
    return violation(earliest === undefined ? "at" : "earliest")`
      The volume can be rewound, and before it could not
      given: an earlier line says that nothing is kept to go back with
      so: a backtrack window that was given up does not come back`;
  }
  if (earliest === undefined) return 0;
  if (window?.earliest !== undefined && earliest < window.earliest) {
    return violation("earliest")`
      The volume can be rewound to time ${earliest}, and before only to time ${window.earliest}
      given: the earliest time that was announced before is ${window.earliest}
      so: the changes between ${earliest} and ${window.earliest} were dropped
      so: they are needed to go there`;
  }
  if (latest === undefined) return window?.earliest === undefined ? 0 : 1;
  if (earliest > latest) {
    return violation("earliest")`
      The backtrack window begins at time ${earliest}, after its end at time ${latest}
      given: time ${latest} is the latest to which the volume can be rewound
      so: changes are dropped that were not made yet`;
  }
  const most = keeps < LONGEST_WINDOW ? keeps : LONGEST_WINDOW;
  const kept = latest - earliest;
  if (kept <= most) return 1;
  return violation("earliest")`
    Changes of ${kept} microseconds are kept, more than the window of ${most}
    given: the volume can be rewound from time ${latest} to time ${earliest}
    so: changes are kept for ${most} microseconds at most
    so: ${latest} - ${earliest} = ${kept} is more`;
}

/**
 * A transaction that goes on would commit what it read in a history that is gone. If its name is used
 * again, it is a new one. What is left of it in the volume is undone: see U1.
 */
export const backtrackCutsEverybodyOff = defineInvariant({
  id: "backtrack-cuts-everybody-off",
  code: "B3",
  statement:
    "A backtrack closes every connection: no transaction that began before it commits after it.",
  source: "User Guide (Backtracking an Aurora DB cluster)",
  needs: [["begin"], ["backtrack"], ["write", "commit-acked"]],
  example: `
    declares kinds=begin,write,backtrack
    begin txn=t1
    ✓ write lsn=1 pg=p0 prev=0 txn=t1 cpl
    ✓ backtrack target=1 actual=0
    ✓ begin txn=t1  # the counter of names was rewound, too
    ✓ write lsn=2 pg=p0 prev=0 txn=t1 cpl commit
    ✗ backtrack target=0 actual=0
    ✗ write lsn=1 pg=p0 prev=0 txn=t1 cpl commit
  `,
}, {
  write: (view, { lsn, txn, commit }) => checkNotCutOff(view, txn, commit ? lsn : undefined),
  "commit-acked": (view, { txn, scn = view.commits.scnOf(txn) }) => checkNotCutOff(view, txn, scn),
});

function checkNotCutOff(
  { lastBacktrack, branches }: View,
  txn: TxnId | undefined,
  scn: Lsn | undefined,
): Finding {
  if (lastBacktrack === undefined || txn === undefined || scn === undefined) return 0;
  if (scn <= lastBacktrack.highest) return 0;
  if (!branches.isCutOff(txn)) return 1;
  return violation("txn")`
    ${txn} commits with SCN ${scn}, though it began before the backtrack to LSN ${lastBacktrack.to}
    given: ${txn} began before the last backtrack, and did not begin again
    given: SCN ${scn} was allocated after it
    so: the client of ${txn} was cut off, and what ${txn} had done was dropped
    so: nobody is left who could commit it`;
}

/** Records that were undone keep their LSNs, for they may come back. */
export const lsnsAfterABacktrackAreNew = defineInvariant({
  id: "lsns-after-a-backtrack-are-new",
  code: "B4",
  statement:
    "A record that is written after a backtrack has an LSN above all that were allocated before " +
    "it, those of undone records included.",
  source: "S18 §6 (the log is never run backwards); that it holds here is derived",
  needs: [["write"], ["backtrack"]],
  example: `
    declares kinds=write,backtrack
    ${THREE_COMMITS}
    backtrack target=1 actual=1
    ✓ write lsn=4 pg=p0 prev=1 cpl
    ✗ write lsn=2 pg=p0 prev=1 cpl
  `,
}, {
  write({ lastBacktrack }, { lsn }) {
    if (lastBacktrack === undefined) return 0;
    const { to, highest } = lastBacktrack;
    if (lsn > highest) return 1;
    return violation("lsn")`
      LSN ${lsn} is allocated after a backtrack, and was allocated before it
      given: the last backtrack led to LSN ${to}
      given: the highest LSN that was allocated before it is ${highest}
      so: the segments may still have the record that LSN ${lsn} named
      so: nothing tells it from the new one`;
  },
});

/** A backtrack hides records; it does not delete them. */
export const forwardAgainIsAsItWas = defineInvariant({
  id: "forward-again-is-as-it-was",
  code: "B5",
  statement:
    "When a volume goes forward again after a backtrack, reads show the undone records up to the " +
    "new point again, and none above it.",
  source: "User Guide (Backtracking an Aurora DB cluster)",
  needs: [["write"], ["backtrack"], ["read"]],
  seesLateEvents: true,
  example: `
    declares kinds=write,backtrack,read
    ${THREE_COMMITS}
    backtrack target=1 actual=1
    backtrack target=2 actual=2
    ✓ read page=y at=2 lsn=2
    ✗ read page=y at=2 lsn=0
  `,
}, {
  read: (view, event) => checkReadAfterBacktrack(view, event, "forward"),
});

/** After a backtrack in this direction, does a read show the page as of the point that it led to? */
function checkReadAfterBacktrack(
  view: View,
  event: EventOf<"read">,
  direction: BacktrackOutcome["direction"],
): Finding {
  const { page, at, lsn } = event;
  const { lastBacktrack } = view;
  if (lastBacktrack?.direction !== direction || lsn === undefined || isLateRead(view, event)) {
    return 0;
  }
  const undone = undoneRangeAt(view, lsn);
  if (undone !== undefined) {
    return violation("lsn")`
      Page ${page} is read with LSN ${lsn}, which was undone
      given: a backtrack undid the LSNs above ${undone.from} up to ${undone.to}
      so: reads show the volume as if they had never been written
      so: LSN ${lsn} is shown all the same`;
  }
  if (undoneRangeAt(view, at) !== undefined) return 0;
  const last = view.log.lastOfBlockAt(page, at);
  if (last === undefined || lsn > last) return 0;
  if (lsn === last) return 1;
  const { to } = lastBacktrack;
  return violation("lsn")`
    Page ${page} is read as of ${at} without LSN ${last}, though the volume went ${direction} to ${to}
    given: the last backtrack went ${direction} to LSN ${to}
    given: LSN ${last} is the last record of page ${page} at or below ${at} in this history
    given: what was read holds ${
    lsn === NO_LSN ? "no record at all" : `no record above ${lsnText(lsn)}`
  }
    so: the volume is exactly what it was at LSN ${to}, and what was written since
    so: LSN ${last} is part of that, and is missing`;
}

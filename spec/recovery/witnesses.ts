/**
 * Witnesses of recoveries.
 *
 * @module
 */
import { meets, NO_LSN } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import type { View } from "../view.ts";
import type { RefutedClaim, WitnessDefinition } from "../witness.ts";
import type { LogRecord } from "../writer/log.ts";

export const recoveryWitnesses: readonly WitnessDefinition[] = [
  {
    id: "record-annulled",
    summary: "A segment drops a record that a recovery annuls.",
    scopes: [
      "recovery",
      "recovery-mtr",
      "recovery-gaps",
      "recovery-twice",
      "recovery-of-two",
      "recovery-quorums",
      "recovery-queues",
    ],
    on: "truncate",
    seen: (view, event) =>
      [...view.log.records()].some(({ lsn }) =>
        lsn > event.from && lsn <= event.to && view.segment(event.seg).holds(lsn)
      ),
  },
  {
    id: "half-an-mtr-annulled",
    summary: "A recovery finds a record that is complete, and annuls it with its MTR.",
    scopes: ["recovery-mtr", "recovery-across-groups"],
    on: "recovery",
    seen: (_, event) => event.vdl < event.vcl,
  },
  {
    id: "unacknowledged-commit-survives",
    summary: "A recovery keeps a commit of which its client was never told.",
    scopes: [
      "recovery",
      "recovery-mtr",
      "recovery-gaps",
      "recovery-twice",
      "recovery-of-two",
      "recovery-quorums",
      "recovery-across-groups",
    ],
    on: "recovery",
    seen: (view, event) =>
      [...view.commits.open.values()].some(({ scn }) => scn !== undefined && scn <= event.vdl),
  },
  {
    id: "old-writer-acknowledges-while-the-next-one-recovers",
    summary: "The old writer acknowledges a commit after the next epoch was raised.",
    scopes: ["recovery", "recovery-twice", "recovery-queues"],
    on: "commit-acked",
    seen: (view) => view.points.epoch("volume") > 0 && view.recoveries.vepoch === 0,
  },
  {
    id: "ack-from-before-the-fence",
    summary:
      "The old writer gets an ack from a segment that is fenced, and has a higher SCL by now.",
    scopes: ["recovery-queues"],
    on: "ack",
    seen: (view, { seg, scl, vepoch = 1 }) =>
      view.points.epoch(`volume on ${seg}`) > vepoch && view.segment(seg).scl > scl,
  },
  {
    id: "commit-after-a-recovery",
    summary: "A commit of the next writer is acknowledged.",
    scopes: ["recovery", "recovery-thrice", "recovery-replacement"],
    on: "commit-acked",
    seen: (view) => view.recoveries.vepoch > 0,
  },
  {
    id: "recovered-without-a-copy-that-is-down",
    summary: "A recovery opens the volume while a segment is down.",
    scopes: ["recovery-outage"],
    on: "recovery",
    seen: ({ faults }) => [...faults.crashed].some((node) => node !== "writer"),
  },
  {
    id: "idle-group-asked",
    summary: "A recovery opens a volume of which one group has no record at all.",
    scopes: ["recovery-of-two"],
    on: "recovery",
    seen: ({ config, log }, event) =>
      event.vdl > 0n &&
      config.groups.some(({ pg }) => log.chain(pg) === undefined),
  },
  {
    id: "packet-of-the-dead-arrives-while-the-next-one-recovers",
    summary: "A record of a writer that crashed is stored after the next epoch was raised.",
    scopes: ["recovery-of-the-next"],
    on: "store",
    seen: (view) =>
      view.recoveries.vepoch > 0 &&
      view.points.epoch("volume") > view.recoveries.vepoch,
  },
  {
    id: "packet-of-the-dead-arrives-after-its-restart",
    summary: "A record that an instance sent before it crashed is stored after it has recovered.",
    scopes: ["recovery-of-the-next"],
    on: "store",
    seen: ({ recoveries }, { lsn, vepoch = 1 }) =>
      vepoch > 1 && recoveries.annulling(lsn) !== undefined,
  },
  {
    id: "second-commit-outlives-a-second-crash",
    summary: "A recovery finds a commit of the writer after an earlier recovery.",
    scopes: ["recovery-of-the-next"],
    on: "recovery",
    seen: (view) =>
      view.recoveries.vepoch > 0 &&
      (view.commits.lastAcked?.scn ?? 0n) > view.recoveries.vdl,
  },
  {
    id: "annulled-on-a-copy-and-alive-after-all",
    summary: "A recovery keeps a record that an interrupted one annulled on some segment.",
    scopes: ["recovery-of-five-twice"],
    on: "recovery",
    seen: (view, event) =>
      segmentNames(view).some((copy) =>
        [...view.log.records()].some(({ lsn }) =>
          lsn <= event.vdl && view.segment(copy).lostRecords?.has(lsn)
        )
      ),
  },
  {
    id: "record-written-back",
    summary: "A recovery writes a record back to a segment that lacks it.",
    scopes: ["recovery-quorums", "recovery-across-groups"],
    on: "store",
    seen: (view, { vepoch = 1 }) => vepoch > 1 && vepoch > view.recoveries.vepoch,
  },
  {
    id: "record-of-the-next-writer-written-back",
    summary: "A second recovery writes back a record of the writer after the first.",
    scopes: ["recovery-collected-twice"],
    on: "store",
    seen: ({ recoveries }, { vepoch = 1 }) => recoveries.vepoch > 0 && vepoch > recoveries.vepoch,
  },
  {
    id: "record-above-two-annulled-ranges",
    summary: "A segment stores a record of the writer after two recoveries that both annulled.",
    scopes: ["recovery-collected-twice"],
    on: "store",
    seen: ({ recoveries }, { lsn }) =>
      recoveries.facts().annulled.length > 1 && lsn > recoveries.end,
  },
  {
    id: "third-recovery-keeps-a-commit",
    summary: "A third recovery keeps a record that was written after the second.",
    scopes: ["recovery-thrice"],
    on: "recovery",
    seen: ({ recoveries }, event) => recoveries.vepoch > 2 && event.vdl > recoveries.end,
  },
  {
    id: "late-fence",
    summary: "A segment is fenced after a write quorum was, and still answers the recovery.",
    scopes: ["failover-twice"],
    on: "recovery",
    seen: (view, { responders }) => segmentNames(view).every((copy) => responders.includes(copy)),
  },
  {
    id: "truncation-repeated",
    summary: "A recovery that still waits tells a segment again what is annulled.",
    scopes: ["recovery-quorums"],
    on: "truncate",
    seen: (view, { seg, vepoch }) =>
      view.recoveries.vepoch < vepoch && view.segment(seg).knownAnnulments?.vepoch === vepoch,
  },
  {
    id: "late-truncation",
    summary: "A segment learns what is annulled after the volume was opened.",
    scopes: ["failover-twice"],
    on: "truncate",
    seen: ({ recoveries }, event) => event.vepoch === recoveries.vepoch,
  },
];

function segmentNames({ config }: View): string[] {
  return config.groups.flatMap(({ members }) => members.map(({ segment }) => segment));
}

export const collectedLogWitnesses: readonly WitnessDefinition[] = [
  {
    id: "commit-behind-a-recovered-one",
    summary: "The next writer commits behind a recovered record that no segment has collected.",
    scopes: ["recovery-missed"],
    on: "write",
    seen: (view, { pg, prev = NO_LSN, commit }) =>
      view.recoveries.vepoch > 0 && commit === true && prev > NO_LSN &&
      view.config.group(pg)!.members.every(({ segment }) => view.segment(segment).collected < prev),
  },
  {
    id: "whole-log-collected",
    summary: "Every segment that answers a recovery has garbage-collected its whole log.",
    scopes: ["recovery-background", "recovery-collected", "recovery-collected-twice"],
    on: "recovery",
    seen: (view, event) =>
      event.vdl > NO_LSN &&
      event.responders.every((copy) => view.segment(copy).collected >= event.vdl),
  },
  {
    id: "one-answers-who-collected-more",
    summary:
      "A segment that has collected a record answers a recovery beside one that still has it.",
    scopes: ["recovery-background", "recovery-collected", "undo-collected"],
    on: "recovery",
    seen: (view, event) =>
      recordsStillLogged(view, event).some(({ lsn }) =>
        event.responders.some((copy) => view.segment(copy).collected >= lsn)
      ),
  },
  {
    id: "one-answers-who-never-had-what-is-collected",
    summary:
      "Of the segments that answer a recovery, one lacks a record that another has collected.",
    scopes: ["recovery-background", "recovery-across-groups"],
    on: "recovery",
    seen: (view, event) =>
      recordsKept(view, event).some(({ lsn }) =>
        event.responders.some((copy) => view.segment(copy).collected >= lsn) &&
        event.responders.some((copy) => !view.segment(copy).everHeld(lsn))
      ),
  },
  {
    id: "blocks-above-what-was-annulled",
    summary: "A record of the next writer, above the annulled range, is garbage-collected.",
    scopes: ["recovery-collected", "recovery-collected-twice", "undo-collected"],
    on: "collect",
    seen: ({ recoveries }, event) => recoveries.vepoch > 0 && event.upto > recoveries.end,
  },
  {
    id: "collected-change-taken-back",
    summary: "A change is undone whose record every answering segment had garbage-collected.",
    scopes: ["undo-collected"],
    on: "write",
    seen: (view, event) =>
      event.undoes !== undefined &&
      ["a1", "b1"].every((copy) => view.segment(copy).collected >= event.undoes!),
  },
];

/** The records that a recovery leaves. */
function recordsKept({ log }: View, { vdl }: EventOf<"recovery">): LogRecord[] {
  return [...log.records()].filter(({ lsn }) => lsn <= vdl);
}

/** Those of them that a copy which answered has not collected. */
function recordsStillLogged(view: View, event: EventOf<"recovery">): LogRecord[] {
  return recordsKept(view, event).filter(({ lsn }) =>
    event.responders.some((id) => view.segment(id).collected < lsn && view.segment(id).holds(lsn))
  );
}

/** Plausible claims about recoveries that are false. */
export const refutedAboutRecoveries: readonly RefutedClaim[] = [
  {
    id: "highest-scl-of-a-read-quorum-is-enough",
    summary: "The highest SCL of any read quorum reaches every record that is on a write quorum.",
    claimedBy: "S18 §2.4, which describes a recovery by the SCLs of a read quorum",
    instead: "Each of them may have its own gap: only the union of their records has no hole.",
    scope: "tiny",
    path: [
      "volume.creates",
      "writer.allocates",
      "writer.allocates",
      "a1.stores.1",
      "b1.stores.1",
      "a1.stores.2",
      "c1.stores.2",
    ],
    holds: (view) =>
      view.config.groups.every(({ pg, segments, members, read }) => {
        const point = view.durablePointOf(pg) ?? NO_LSN;
        return !meets(read, segments.filter((copy) => view.segment(copy).scl < point), members);
      }),
  },
  {
    id: "vcl-is-a-place-to-cut",
    summary: "A recovery can cut the log above VCL.",
    claimedBy: "S18 §2.4 and its Figure 4",
    instead: "VCL may stand inside an MTR; the last CPL at or below it is VDL (S17 §4.1, §4.3).",
    scope: "mtr",
    path: ["volume.creates", "writer.allocates", "a1.stores.1", "b1.stores.1"],
    holds: (view) => (view.durablePoint() ?? 0n) === (view.durableCpl() ?? 0n),
  },
];

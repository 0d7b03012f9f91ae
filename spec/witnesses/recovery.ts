/**
 * Witnesses of recoveries.
 *
 * @module
 */
import { type Lsn, NO_LSN } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { and, type Facts, type LogRecord, not, some } from "../monitor/mod.ts";
import { gcLsn, known, recordsOf, segmentsOf } from "./queries.ts";
import type { RefutedClaim, WitnessDefinition } from "./witness.ts";

const lastRecovery = ({ recoveries }: Facts) => known(recoveries.last());
const recoveredEpoch = (facts: Facts) => lastRecovery(facts)?.vepoch ?? 0;
const raisedEpoch = (facts: Facts) => known(facts.epochs().current());
const lastAcked = ({ promises }: Facts) => known(promises.acked.get())?.position.lsn ?? NO_LSN;
const recordsUpTo = (facts: Facts, upto: Lsn) => recordsOf(facts).filter(({ lsn }) => lsn <= upto);

export const recoveryWitnesses: readonly WitnessDefinition[] = [
  {
    id: "record-annulled",
    summary: "A segment drops a record that a recovery annuls.",
    scopes: [
      "recovery",
      "recovery-mtr",
      "recovery-gaps",
      "recovery-twice",
      "recovery-quorums",
      "recovery-apart",
    ],
    on: "truncate",
    seen: (facts, { seg, from, to }) =>
      some(
        recordsOf(facts),
        (record) => record.lsn > from && record.lsn <= to && facts.disk(seg).holds(record),
      ),
  },
  {
    id: "half-an-mtr-annulled",
    summary: "A recovery finds a record that is complete, and annuls it with its MTR.",
    scopes: ["recovery-mtr", "recovery-across-groups"],
    on: "recovery",
    seen: (_, { vdl, vcl }) => vdl! < vcl!,
  },
  {
    id: "unacknowledged-commit-survives",
    summary: "A recovery keeps a commit of which its client was never told.",
    scopes: [
      "recovery",
      "recovery-mtr",
      "recovery-gaps",
      "recovery-twice",
      "recovery-quorums",
      "recovery-across-groups",
    ],
    on: "recovery",
    seen: (facts, { from }) =>
      recordsOf(facts).some(({ lsn, write }) =>
        write.commit && lsn <= from && lsn > lastAcked(facts)
      ),
  },
  {
    id: "old-writer-acknowledges-while-the-next-one-recovers",
    summary: "The old writer acknowledges a commit after the next epoch was raised.",
    scopes: ["recovery", "recovery-twice", "recovery-queues"],
    on: "commit-acked",
    seen: (facts) => raisedEpoch(facts) > 0 && recoveredEpoch(facts) === 0,
  },
  {
    id: "ack-from-before-the-fence",
    summary:
      "The old writer gets an ack from a segment that is fenced, and has a higher SCL by now.",
    scopes: ["recovery-queues"],
    on: "ack",
    seen: (facts, { seg, scl, vepoch = 1 }) =>
      known(facts.epochs(seg).current()) > vepoch && known(facts.scl(seg).recorded())?.lsn! > scl,
  },
  {
    id: "commit-after-a-recovery",
    summary: "A commit of the next writer is acknowledged.",
    scopes: ["recovery", "recovery-replacement"],
    on: "commit-acked",
    seen: (facts) => recoveredEpoch(facts) > 0,
  },
  {
    id: "recovered-without-a-copy-that-is-down",
    summary: "A recovery opens the volume while a segment is down.",
    scopes: ["recovery-outage"],
    on: "recovery",
    seen: (facts) => some(segmentsOf(facts), (seg) => facts.faults.isCrashed(seg)),
  },
  {
    id: "idle-group-asked",
    summary: "A recovery opens a volume of which one group has no record at all.",
    scopes: ["reads-absent"],
    on: "recovery",
    seen: (facts, { from }) =>
      from > NO_LSN &&
      facts.groups.names().some((pg) => recordsOf(facts).every(({ write }) => write.pg !== pg)),
  },
  {
    id: "packet-of-the-dead-arrives-while-the-next-one-recovers",
    summary: "A record of a writer that crashed is stored after the next epoch was raised.",
    scopes: ["recovery-of-the-next"],
    on: "store",
    seen: (facts) => recoveredEpoch(facts) > 0 && raisedEpoch(facts) > recoveredEpoch(facts),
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
    seen: (facts) => recoveredEpoch(facts) > 0 && lastAcked(facts) > lastRecovery(facts)!.from,
  },
  {
    id: "annulled-on-a-copy-and-alive-after-all",
    summary: "A recovery keeps a record that an interrupted one annulled on some segment.",
    scopes: ["recovery-of-five-twice"],
    on: "recovery",
    seen: (facts, { from }) =>
      some(
        segmentsOf(facts),
        (seg) =>
          some(
            recordsUpTo(facts, from),
            (record) => and(facts.disk(seg).held(record), not(facts.disk(seg).holds(record))),
          ),
      ),
  },
  {
    id: "record-written-back",
    summary: "A recovery writes a record back to a segment that lacks it.",
    scopes: ["recovery-quorums", "recovery-across-groups"],
    on: "store",
    seen: (facts, { vepoch = 1 }) => vepoch > 1 && vepoch > recoveredEpoch(facts),
  },
  {
    id: "record-of-the-next-writer-written-back",
    summary: "A second recovery writes back a record of the writer after the first.",
    scopes: ["recovery-collected-twice"],
    on: "store",
    seen: (facts, { vepoch = 1 }) => recoveredEpoch(facts) > 0 && vepoch > recoveredEpoch(facts),
  },
  {
    id: "record-above-two-annulled-ranges",
    summary: "A segment stores a record of the writer after two recoveries that both annulled.",
    scopes: ["recovery-collected-twice"],
    on: "store",
    seen: (facts, { lsn }) => {
      const last = lastRecovery(facts);
      return last !== undefined && lsn > last.to &&
        facts.recoveries.earlierUse("recovery", last.vepoch - 1) !== undefined;
    },
  },
  {
    id: "third-recovery-keeps-a-commit",
    summary: "A third recovery keeps a record that was written after the second.",
    scopes: ["recovery-four-times"],
    on: "recovery",
    seen: (facts, { from }) => recoveredEpoch(facts) > 2 && from > lastRecovery(facts)!.to,
  },
  {
    id: "late-fence",
    summary: "A segment is fenced after a write quorum was, and still answers the recovery.",
    scopes: ["failover-twice"],
    on: "recovery",
    seen: (facts, { responders }) => segmentsOf(facts).every((seg) => responders!.includes(seg)),
  },
  {
    id: "late-truncation",
    summary: "A segment learns what is annulled after the volume was opened.",
    scopes: ["failover-twice"],
    on: "truncate",
    seen: (facts, { vepoch }) => vepoch === recoveredEpoch(facts),
  },
];

export const collectedLogWitnesses: readonly WitnessDefinition[] = [
  {
    id: "commit-behind-a-recovered-one",
    summary: "The next writer commits behind a recovered record that no segment has collected.",
    scopes: ["recovery-missed"],
    on: "write",
    seen: (facts, { pg, prev, commit }) =>
      recoveredEpoch(facts) > 0 && commit === true && prev > NO_LSN &&
      known(facts.groups.get(pg)).segments.every((seg) => gcLsn(facts, seg) < prev),
  },
  {
    id: "whole-log-collected",
    summary: "Every segment that answers a recovery has garbage-collected its whole log.",
    scopes: ["recovery-background", "recovery-collected", "recovery-collected-twice"],
    on: "recovery",
    seen: (facts, { from, responders }) =>
      from > NO_LSN && responders!.every((seg) => gcLsn(facts, seg) >= from),
  },
  {
    id: "one-answers-who-collected-more",
    summary:
      "A segment that has collected a record answers a recovery beside one that still has it.",
    scopes: ["recovery-background", "recovery-collected", "undo-collected"],
    on: "recovery",
    seen: (facts, event) =>
      some(
        collectedByAResponder(facts, event),
        (record) =>
          some(
            event.responders!,
            (seg) => gcLsn(facts, seg) < record.lsn && facts.disk(seg).holds(record),
          ),
      ),
  },
  {
    id: "one-answers-who-never-had-what-is-collected",
    summary:
      "Of the segments that answer a recovery, one lacks a record that another has collected.",
    scopes: ["recovery-background", "recovery-across-groups"],
    on: "recovery",
    seen: (facts, event) =>
      some(
        collectedByAResponder(facts, event),
        (record) => some(event.responders!, (seg) => not(facts.disk(seg).held(record))),
      ),
  },
  {
    id: "blocks-above-what-was-annulled",
    summary: "A record of the next writer, above the annulled range, is garbage-collected.",
    scopes: ["recovery-collected", "recovery-collected-twice", "undo-collected"],
    on: "collect",
    seen: (facts, { upto }) => upto > lastRecovery(facts)?.to!,
  },
  {
    id: "collected-change-taken-back",
    summary: "A change is undone whose record every answering segment had garbage-collected.",
    scopes: ["undo-collected"],
    on: "write",
    seen: (facts, { undoes }) =>
      undoes !== undefined && ["a1", "b1"].every((seg) => gcLsn(facts, seg) >= undoes),
  },
];

/** The records that a recovery keeps and that one of its responders has garbage-collected. */
function collectedByAResponder(
  facts: Facts,
  { from, responders }: EventOf<"recovery">,
): LogRecord[] {
  return recordsUpTo(facts, from).filter(({ lsn }) =>
    responders!.some((seg) => gcLsn(facts, seg) >= lsn)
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
    holds: (facts) =>
      facts.groups.each((group) => {
        const point = durableRecords(facts, group.pg).at(-1);
        const isBehind = (seg: string) =>
          facts.durability.lastMissing([seg], group.pg, point!, "holds") !== undefined;
        return point === undefined || !group.isReadQuorum(isBehind);
      }),
  },
  {
    id: "vcl-is-a-place-to-cut",
    summary: "A recovery can cut the log above VCL.",
    claimedBy: "S18 §2.4 and its Figure 4",
    instead: "VCL may stand inside an MTR; the last CPL at or below it is VDL (S17 §4.1, §4.3).",
    scope: "mtr",
    path: ["volume.creates", "writer.allocates", "a1.stores.1", "b1.stores.1"],
    holds(facts) {
      const vcl = durableRecords(facts).at(-1);
      return vcl === undefined || facts.log.isCpl(vcl);
    },
  },
];

/** The records of one group, or of all groups, before the first record that is not durable. */
function durableRecords(facts: Facts, pg?: string): LogRecord[] {
  const missing = known(facts.durability.firstNotDurable(known(facts.log.tip()), pg));
  return recordsOf(facts).filter(({ lsn, write }) =>
    !(lsn >= missing?.record.lsn!) && write.pg === (pg ?? write.pg)
  );
}

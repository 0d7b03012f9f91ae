/**
 * Mutants of a segment: bugs in storing and acknowledging records, in fencing, and in block
 * handling.
 *
 * @module
 */
import { assign, enqueueActions } from "xstate";
import {
  ackMessage,
  blockAt,
  blockReply,
  durableRecords,
  FIRST_EPOCH,
  holds,
  lastApplied,
  logReply,
  minLsn,
  nextToApply,
  NO_LSN,
  replyTo,
  type SegmentContext,
  type SegmentEvent,
  sortedByLsn,
  withGcPoint,
  withGossiped,
  withLatestAcks,
  withoutAnnulled,
  withoutCollected,
} from "../../model/basics.ts";
import { emit } from "../../model/mod.ts";
import type { Replacement, StorageMutant } from "./mutant.ts";

/**
 * Like `assign`, for a change that puts acks of missing records in a segment's outbox. A search
 * takes acks from the outbox, but the simulator carries only messages, so the acks are emitted too.
 */
function withFalseAcks(
  change: (step: { context: SegmentContext; event: SegmentEvent }) => Partial<SegmentContext>,
): Replacement<StorageMutant, "segment.sendAcks"> {
  return enqueueActions(({ context, event, enqueue }) => {
    const changed = { ...context, ...change({ context, event }) };
    enqueue.assign(changed);
    for (const ack of changed.sentAcks) {
      const isFalse = !context.sentAcks.includes(ack) && !holds(changed, ack.lsn);
      if (isFalse) enqueue.emit(ackMessage(changed, ack));
    }
  });
}

const keepsQueuedWrites: StorageMutant = {
  name: "fence-keeps-queued-writes",
  summary: "A fenced segment still persists and acknowledges what an older writer has queued.",
  scope: "recovery-apart",
  caughtBy: "D1a",
  rule: "segment.dropOlderWrites",
  replacement: () => {},
};

/**
 * Exported because a recovery mutant with outdated members needs this mutant too: otherwise the
 * segments reject that recovery, and it only stalls.
 */
export const servesOutdatedRecovery: StorageMutant = {
  name: "recovery-ignores-membership",
  summary: "A segment serves a recovery that counts the quorums of an older membership.",
  scope: "recovery-joint-apart",
  caughtBy: "D1a",
  rule: "segment.recoveryKnowsMembers",
  replacement: () => true,
};

export const segmentMutants: readonly StorageMutant[] = [
  {
    name: "empty-disk-counts",
    summary:
      "A node that returns with an empty disk is a full member again, and answers recoveries.",
    scope: "empty-disk",
    caughtBy: "D1a",
    rule: "segment.isOnPlacedDisk",
    replacement: () => true,
  },
  // Records, acknowledgements and SCL.
  {
    name: "ack-from-the-incoming-queue",
    summary: "A record is acknowledged while it is in memory only.",
    scope: "pipeline",
    caughtBy: "L3",
    rule: "segment.enqueue",
    replacement: withFalseAcks(({ context, event }) => {
      if (event.type !== "receive" && event.type !== "store") return {};
      const incoming = sortedByLsn([...context.incoming, event.record]);
      const queued = { incoming, sender: event.epoch };
      const updateQueue = [...context.updateQueue, ...incoming];
      return { ...queued, ...withLatestAcks({ ...context, ...queued, updateQueue }) };
    }),
  },
  {
    name: "record-filed-one-too-high",
    summary: "A segment files each record under the next LSN.",
    scope: "tiny",
    caughtBy: "L11",
    rule: "segment.enqueue",
    replacement: assign(({ context, event }) => {
      if (event.type !== "receive" && event.type !== "store") return {};
      const record = { ...event.record, lsn: event.record.lsn + 1n };
      return { incoming: sortedByLsn([...context.incoming, record]), sender: event.epoch };
    }),
  },
  {
    name: "ack-of-what-never-came",
    summary: "A segment that stores a record acknowledges the one before it, too.",
    scope: "tiny",
    caughtBy: "L9",
    rule: "segment.sendAcks",
    replacement: withFalseAcks(({ context }) => {
      const { sentAcks, sender } = withLatestAcks(context);
      const before = durableRecords(context).filter(({ prev }) =>
        prev > NO_LSN && !sentAcks.some(({ lsn }) => lsn === prev)
      );
      return {
        sentAcks: [...before.map(({ prev: lsn }) => ({ ...sentAcks[0]!, lsn })), ...sentAcks],
        sender,
      };
    }),
  },
  {
    name: "scl-is-the-highest-lsn",
    summary: "SCL is the highest LSN received, gaps or not.",
    scope: "tiny",
    caughtBy: "L2a",
    rule: "segment.advanceScl",
    replacement: assign(({ context }) => ({ scl: context.hotLog.at(-1)?.lsn ?? NO_LSN })),
  },
  {
    name: "scl-is-exclusive",
    summary: "SCL stops short of the last record of the unbroken chain.",
    scope: "tiny",
    caughtBy: "L2b",
    rule: "segment.advanceScl",
    replacement: assign(({ context }) => {
      const chain = context.hotLog.filter(({ prev }, i, log) =>
        prev === (log[i - 1]?.lsn ?? NO_LSN)
      );
      return { scl: chain.at(-2)?.lsn ?? NO_LSN };
    }),
  },
  {
    name: "gossip-takes-the-scl",
    summary: "A segment that learns a record from a peer counts all below it as learned, too.",
    scope: "tiny",
    caughtBy: "L2a",
    rule: "segment.keepGossiped",
    replacement: assign(({ context, event }) =>
      event.type === "gossip"
        ? { ...withGossiped(context, event.record), scl: event.record.lsn }
        : {}
    ),
  },
  {
    name: "gossip-with-one-peer",
    summary: "Every segment asks a1 alone for what it lacks, and a1 has nobody to ask.",
    scope: "tiny",
    caughtBy: "L12",
    liveness: true,
    namesCopies: true,
    rule: "segment.isMissing",
    replacement: ({ context, event }) =>
      event.type === "gossip" && event.from === "a1" && !holds(context, event.record.lsn),
  },

  // Epochs: rejecting old requests, and dropping annulled records.
  {
    name: "old-writer-not-fenced",
    summary: "A segment confirms a fence, and goes on storing the records of the old writer.",
    scope: "recovery",
    caughtBy: "R3",
    rule: "segment.isNewerEpoch",
    replacement: () => false,
  },
  keepsQueuedWrites,
  servesOutdatedRecovery,
  {
    name: "older-fence-lowers-the-epoch",
    summary: "A segment enters the epoch of any fence, even a late one of an older recovery.",
    scope: "recovery-twice",
    caughtBy: "L8",
    rule: "segment.isNoOlderEpoch",
    replacement: () => true,
  },
  {
    name: "older-truncation-lowers-the-epoch",
    summary: "A segment takes the late truncation of an older recovery, and its epoch with it.",
    scope: "recovery-twice",
    caughtBy: "L8",
    rule: "segment.isNoOlderTruncation",
    replacement: () => true,
  },
  {
    name: "volume-epoch-in-memory-only",
    summary: "A segment that crashes forgets its volume epoch.",
    scope: "recovery-outage",
    caughtBy: "L8",
    rule: "segment.loseIncoming",
    replacement: assign({ incoming: [], sender: null, epoch: FIRST_EPOCH }),
  },
  {
    name: "membership-epoch-in-memory-only",
    summary: "A segment that crashes forgets its membership epoch.",
    scope: "replacement-outage",
    caughtBy: "L8",
    rule: "segment.loseIncoming",
    replacement: assign({ incoming: [], sender: null, membership: FIRST_EPOCH }),
  },
  {
    name: "unsorted-records-not-reported",
    summary: "A segment tells a recovery of its hot log, and not of its update queue.",
    scope: "recovery-queues",
    caughtBy: "D1a",
    rule: "segment.sendLog",
    replacement: emit(({ context, event }) =>
      replyTo(event, logReply({ ...context, updateQueue: [] }, event))
    ),
  },
  {
    name: "annulled-record-left-in-memory",
    summary: "A truncation spares the incoming queue, which is written to disk later.",
    scope: "recovery-queues",
    caughtBy: "R1",
    rule: "segment.dropAnnulled",
    replacement: assign(({ context, event }) =>
      event.type === "truncate"
        ? { ...withoutAnnulled(context, event), incoming: context.incoming }
        : {}
    ),
    also: keepsQueuedWrites,
  },
  {
    name: "annulled-record-left-unsorted",
    summary: "A segment drops annulled records from its log, and not from its update queue.",
    scope: "recovery-apart",
    caughtBy: "R1",
    rule: "segment.dropAnnulled",
    replacement: assign(({ context, event }) =>
      event.type === "truncate"
        ? { ...withoutAnnulled(context, event), updateQueue: context.updateQueue }
        : {}
    ),
  },
  {
    name: "dead-branch-kept",
    summary: "A segment notes an annulled range, keeps its records, and adds the new writer's.",
    scope: "recovery",
    caughtBy: "L12",
    rule: "segment.dropAnnulled",
    replacement: assign(({ context, event }) =>
      event.type === "truncate"
        ? { ...withoutAnnulled(context, event), hotLog: context.hotLog }
        : {}
    ),
  },
  {
    name: "fence-after-reading",
    summary: "A segment answers a recovery before it is fenced against the old writer.",
    scope: "recovery",
    caughtBy: "D1a",
    rule: "segment.isOfThisEpoch",
    replacement: () => true,
  },
  {
    name: "blocks-before-the-ranges",
    summary:
      "A segment that has entered an epoch applies a record before it knows what is annulled.",
    scope: "recovery-background",
    caughtBy: "R1",
    rule: "segment.knowsItsEpoch",
    replacement: () => true,
  },
  {
    name: "gossip-before-the-ranges",
    summary:
      "A segment that has entered an epoch learns from its peers before it knows what is annulled.",
    scope: "recovery-overruled",
    caughtBy: "R1",
    rule: "segment.knowsItsEpoch",
    replacement: () => true,
  },
  {
    name: "gossip-of-the-dead",
    summary: "A segment takes an annulled record from a peer that was absent.",
    scope: "recovery",
    caughtBy: "R1",
    rule: "segment.isNotAnnulled",
    replacement: () => true,
  },
  {
    name: "all-that-is-old-dropped",
    summary: "A segment that enters an epoch drops every older record, those below VDL included.",
    scope: "recovery",
    caughtBy: "D1e",
    rule: "segment.dropAnnulled",
    replacement: assign(({ context, event }) =>
      event.type === "truncate"
        ? withoutAnnulled(context, {
          ranges: [{ from: NO_LSN, to: event.ranges.at(-1)!.to }],
        })
        : {}
    ),
  },
  {
    name: "older-members-not-refused",
    summary: "A segment accepts requests of a membership epoch that it has left.",
    scope: "replacement",
    caughtBy: "M7",
    rule: "segment.isOfThisMembership",
    replacement: () => true,
  },
  {
    name: "read-of-older-members",
    summary: "A segment serves reads of a membership epoch that it has left.",
    scope: "reads-replacement",
    caughtBy: "M7",
    rule: "segment.readerKnowsMembers",
    replacement: () => true,
  },

  // Blocks, and garbage collection of the applied log.
  {
    name: "redo-applied-twice",
    summary: "Coalescing applies the last record again before it goes on.",
    scope: "background",
    caughtBy: "G5",
    rule: "segment.applyNext",
    replacement: assign(({ context }) => ({
      applied: [...context.applied, context.applied.at(-1) ?? nextToApply(context)!],
    })),
  },
  {
    name: "coalesce-skips-a-record",
    summary: "Coalescing goes straight to the last record it has.",
    scope: "background",
    caughtBy: "G5",
    rule: "segment.applyNext",
    replacement: assign(({ context }) => ({ applied: [...context.applied, context.scl] })),
  },
  {
    name: "collect-above-pgmrpl",
    summary: "The log is collected above the lowest read point in use.",
    scope: "background",
    caughtBy: "G1",
    rule: "segment.advanceGcPoint",
    replacement: assign(({ context }) =>
      withGcPoint(context, minLsn(lastApplied(context), context.staged))
    ),
  },
  {
    name: "collect-before-coalescing",
    summary: "The log is collected before it was applied to blocks.",
    scope: "background",
    caughtBy: "G2",
    rule: "segment.advanceGcPoint",
    replacement: assign(({ context, event }) =>
      event.type === "collect" ? withGcPoint(context, minLsn(context.staged, event.pgmrpl)) : {}
    ),
  },
  {
    name: "collect-before-staging",
    summary: "The log is collected before it was staged to the backup store.",
    scope: "background",
    caughtBy: "G2",
    rule: "segment.advanceGcPoint",
    replacement: assign(({ context, event }) =>
      event.type === "collect"
        ? withGcPoint(context, minLsn(lastApplied(context), event.pgmrpl))
        : {}
    ),
  },
  {
    name: "pgmrpl-of-another-epoch",
    summary: "A segment that was away collects up to the PGMRPL of a newer epoch.",
    scope: "recovery-collected",
    caughtBy: "R1",
    rule: "segment.isCurrentPgmrpl",
    replacement: () => true,
  },
  {
    name: "annulled-below-the-gc-point",
    summary: "A segment acknowledges every LSN up to its GC point, annulled or not.",
    scope: "recovery-collected",
    caughtBy: "R1",
    rule: "segment.dropCollected",
    replacement: withFalseAcks(({ context }) => {
      const upto = Array.from({ length: Number(context.collected) }, (_, n) => BigInt(n + 1));
      const all = upto.flatMap((collected) => withLatestAcks({ ...context, collected }).sentAcks);
      const acks = [...context.sentAcks, ...all];
      const distinct = new Map(acks.map((ack) => [`${ack.epoch} ${ack.lsn}`, ack]));
      return { ...withoutCollected(context), sentAcks: [...distinct.values()] };
    }),
  },
  {
    name: "baseline-of-an-incomplete-copy",
    summary: "A segment takes a baseline from a peer that lacks records below the point asked for.",
    scope: "hydration",
    caughtBy: "G4a",
    rule: "segment.isPeerComplete",
    replacement: () => true,
  },
  {
    name: "baseline-above-the-read-points",
    summary: "A segment takes a baseline with records that may not be durable.",
    scope: "hydration",
    caughtBy: "G4b",
    rule: "segment.isBelowReadPoints",
    replacement: () => true,
  },
  {
    name: "baseline-with-the-scl-of-its-source",
    summary: "A segment that takes a baseline takes the SCL of its source, too.",
    scope: "hydration-above",
    caughtBy: "L2a",
    rule: "segment.startAtBaseline",
    replacement: assign(({ event }) => event.type === "hydrate" ? { scl: event.peer.scl } : {}),
  },

  // Reads and scrubs.
  {
    name: "epoch-not-checked-on-reads",
    summary: "A segment answers the reads of a writer whatever its epoch.",
    scope: "reads-takeover",
    caughtBy: "R3",
    rule: "segment.isCurrentRead",
    replacement: () => true,
  },
  {
    name: "absent-copy-answers",
    summary: "A segment that was away during a recovery answers reads of the newer epoch.",
    scope: "reads-absent",
    caughtBy: "P1a",
    rule: "segment.isCurrentRead",
    replacement: ({ context, event }) => event.type === "serve" && event.epoch >= context.epoch,
  },
  {
    name: "incomplete-copy-answers",
    summary: "A segment answers a read though it lacks records below the read point.",
    scope: "reads-twice",
    caughtBy: "P3a",
    rule: "segment.isComplete",
    replacement: () => true,
  },
  {
    name: "scl-against-the-volume-point",
    summary: "A segment answers only if its SCL has reached the read point, an LSN of the volume.",
    scope: "reads-two-groups",
    caughtBy: "P5",
    liveness: true,
    rule: "segment.isComplete",
    replacement: ({ context, event }) => event.type === "serve" && context.scl >= event.at,
  },
  {
    name: "newest-version-served",
    summary: "A segment answers with the newest version of a page, whatever the read point is.",
    scope: "reads-twice",
    caughtBy: "P1a",
    rule: "segment.sendBlock",
    replacement: emit(({ context, event }) => {
      const answer = blockReply(context, event);
      return replyTo(event, { ...answer, block: blockAt(context, answer.page, context.scl) });
    }),
  },
  {
    name: "damaged-block-served",
    summary: "A segment answers a read without looking at the checksum of the block.",
    scope: "scrub",
    caughtBy: "S1",
    rule: "segment.isIntact",
    replacement: () => true,
  },
  {
    name: "bad-block-repairs",
    summary: "A block is repaired from a peer on which it is damaged, too.",
    scope: "scrub",
    caughtBy: "S1",
    rule: "segment.isGoodSource",
    replacement: () => true,
  },
  {
    name: "checksum-ignored",
    summary: "A scrub finds every block intact.",
    scope: "scrub",
    caughtBy: "S1",
    rule: "segment.checkBlock",
    replacement: () => {},
  },
];

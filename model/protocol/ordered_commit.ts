/**
 * The ordered commit: a region of the writer, about the oldest commit that waits. A client hears of
 * its commit only when VDL has reached the commit record, that is, when every record before it is on
 * a write quorum too. Source: S17 §4.2.2, S18 §2.3.
 *
 * @module
 */
import { not } from "xstate";
import { ORDERED_COMMIT as meta } from "./chart.ts";
import { CLIENT } from "./messages.ts";
import { send, update, type WriterStep } from "./writer_events.ts";
import { hasQuorum, type WriterConfig } from "./writer_state.ts";

const DURABLE = {
  description: "every record up to it has four acks",
  guard: "isAtOrBelowVdl",
  target: "durable",
  meta,
} as const;

/** The region `orderedCommit` of an open writer. */
export const orderedCommit = {
  initial: "idle",
  states: {
    idle: {
      description: "No commit waits.",
      always: {
        description: "take the oldest commit",
        guard: "hasWaitingCommit",
        target: "lackingQuorum",
        meta,
      },
    },
    lackingQuorum: {
      description: "The commit record has fewer than four acks.",
      always: [DURABLE, {
        description: "its own record has four acks",
        guard: "isOnWriteQuorum",
        target: "behindEarlier",
        meta,
      }],
    },
    behindEarlier: {
      description:
        "It has four acks, but an earlier record has not. A recovery would cut the log at that gap, so the commit waits.",
      // A writer that learns new members forgets its acknowledgements.
      always: [DURABLE, {
        description: "new members: the acks no longer count",
        guard: not("isOnWriteQuorum"),
        target: "lackingQuorum",
        meta,
      }],
    },
    durable: {
      description: "The volume durable LSN (VDL) has reached the commit record.",
      always: {
        description: "tell the client that its commit is durable",
        target: "idle",
        actions: ["tellClient", "acknowledgeCommit"],
        meta,
      },
    },
  },
} as const;

/** The rule behind each guard of the region `orderedCommit`. */
export const ORDERED_COMMIT_GUARDS = {
  hasWaitingCommit: "Commits wait in a queue, in the order of their LSNs (S17 §4.2.2).",
  isOnWriteQuorum:
    "Four of six segments have the commit record, which says nothing of earlier records (S18 §2.3).",
  isAtOrBelowVdl: "A commit is acknowledged only once VDL has reached its record (S17 §4.2.2).",
};

/** The guards of the region `orderedCommit`. */
export const orderedCommitGuards = (config: WriterConfig) => ({
  hasWaitingCommit: ({ context }: WriterStep) => context.commitQueue.length > 0,
  isOnWriteQuorum: ({ context, context: { log, pgcl, commitQueue: [oldest] } }: WriterStep) => {
    const record = log.findLast(({ lsn }) => lsn === oldest!.scn);
    // Only a durable record has left the log.
    return record === undefined || record.lsn <= pgcl[record.pg]! ||
      hasQuorum(context, config, record);
  },
  isAtOrBelowVdl: ({ context: { commitQueue: [oldest], vdl } }: WriterStep) => oldest!.scn <= vdl,
});

/** The actions of the region `orderedCommit`. */
export const orderedCommitActions = {
  queueCommits: update(({ context: { commitQueue, batch } }) => ({
    commitQueue: [
      ...commitQueue,
      ...batch.flatMap(({ lsn, commits }) => commits ? [{ txn: commits, scn: lsn }] : []),
    ],
  })),
  tellClient: send(({ context: { commitQueue: [oldest] } }) => [
    { type: "committed", ...oldest!, address: [CLIENT] },
  ]),
  acknowledgeCommit: update(({ context: { commitQueue: [oldest, ...later], acknowledged } }) => ({
    commitQueue: later,
    acknowledged: [...acknowledged, oldest!.txn],
  })),
};

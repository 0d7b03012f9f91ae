/**
 * The reads on a writer: a region of the writer. The engine fetches the pages that it lacks, each
 * from one segment (S17 §4.2.3). A writer does not know when it is replaced, and a segment that has
 * missed the fence still serves it. So a client hears of a read only once a write quorum has
 * vouched for the writer's epoch. That check is derived from S18 §2.4.
 *
 * @module
 */
import { knownEpoch, knownGroup } from "./configuration.ts";
import { type BlockReply, CLIENT, type Emitted, type ReadRequest } from "./messages.ts";
import { isMetBy } from "./quorum.ts";
import { FIRST_EPOCH, maxLsn, membershipStamp, NO_LSN, type PgId } from "./terms.ts";
import { send, update, type WriterEventOf, type WriterStep } from "./writer_events.ts";
import {
  fullMembers,
  groupEndsAt,
  type PendingFetch,
  type WriterConfig,
  type WriterContext,
} from "./writer_state.ts";

/** The region `reads` of an open writer. One check of the epoch serves all reads that wait. */
export const writerReads = {
  initial: "idle",
  on: {
    tellRead: { actions: "noteFetch" },
    answer: { guard: "isFreshAnswer", actions: ["sendFetched", "endFetches"] },
    confirm: { actions: "queueRead" },
  },
  always: { guard: "hasDueFetch", actions: ["sendFetches", "noteFetchesSent"] },
  states: {
    idle: {
      always: {
        guard: "hasWaitingRead",
        target: "checkingEpoch",
        actions: ["beginRound", "sendEpochCheck"],
      },
    },
    checkingEpoch: {
      tags: "resend",
      on: {
        epochChecked: { guard: "isOfThisRound", actions: "noteVoucher" },
        resend: { actions: "sendEpochCheck" },
      },
      always: { guard: "isStillWriter", target: "awaitingDurability" },
    },
    awaitingDurability: {
      always: {
        guard: "hasReadOnlyDurable",
        target: "idle",
        actions: ["confirmReads", "endRound"],
      },
    },
  },
} as const;

/** The rule behind each guard of the region `reads`. */
export const READ_GUARDS = {
  hasDueFetch:
    "Storage has a page as of VDL, so the page is asked for once its last change is durable (S17 §4.2.3).",
  isFreshAnswer:
    "A late answer to an earlier request may lack later changes of the page (derived from S18 §3.1).",
  hasWaitingRead: "A read waits for a check that begins after it (derived from S18 §2.4).",
  isOfThisRound: "An answer to an earlier check may predate a fence (derived from S18 §2.4).",
  isStillWriter:
    "A new writer first fences a write quorum of every group, so it has not opened while a write quorum of one group vouches for the old writer (derived from S18 §2.4).",
  hasReadOnlyDurable:
    "The cache has changes that a recovery may still annul, so a read waits for all that it may have seen (derived from S17 §4.2.2).",
};

/** The group that vouches for a writer. */
const vouchingGroup = ({ groups }: WriterConfig): PgId => Object.keys(groups)[0]!;

const isDue = ({ vdl }: WriterContext, { since, isSent }: PendingFetch) => !isSent && since <= vdl;

/** Is an answer the one that a fetch waits for? */
function isAnswerTo({ page, segment, since }: PendingFetch, reply: WriterEventOf<"answer">) {
  const { from } = reply as { readonly from?: string };
  return reply.page === page && reply.at >= since && (segment ?? from) === from;
}

/** The guards of the region `reads`. */
export const readGuards = (config: WriterConfig) => ({
  hasDueFetch: ({ context }: WriterStep) => context.fetches.some((one) => isDue(context, one)),
  isFreshAnswer: ({ context, event }: WriterStep) =>
    event.type === "answer" && context.fetches.some((one) => isAnswerTo(one, event)),
  hasWaitingRead: ({ context }: WriterStep) => context.waitingReads.length > 0,
  isOfThisRound: ({ context, event }: WriterStep) =>
    event.type === "epochChecked" && event.round === context.check.round,
  isStillWriter: ({ context: { members: known, check } }: WriterStep) => {
    const pg = vouchingGroup(config);
    const { write, members } = knownGroup(config, known, pg);
    return isMetBy(write, members, (one) => check.vouchers[one] === knownEpoch(known, pg));
  },
  hasReadOnlyDurable: ({ context: { check, vdl } }: WriterStep) =>
    check.reads.every(({ seen }) => seen <= vdl),
});

/** The actions of the region `reads`. */
export const readActions = (config: WriterConfig) => ({
  noteFetch: update(({ context: { fetches, log, vdl }, event }) => {
    const { type: _, isRepeated, segment, ...request } = event as ReadRequest;
    const { page, pg } = request;
    const change = log.findLast((one) => one.pg === pg && (one.page ?? page) === page);
    const since = maxLsn(vdl, change?.lsn ?? NO_LSN);
    const whom = isRepeated ? { isRepeated } : segment && { segment };
    const isReplaced = (one: PendingFetch) =>
      one.page === page && (isRepeated || one.segment === segment);
    // The engine takes any version of the page that it gets, so none may predate the last request.
    const others = fetches.filter((one) => !isReplaced(one)).map((one) =>
      one.page === page && one.since < since ? { ...one, since, isSent: false } : one
    );
    return { fetches: [...others, { ...request, ...whom, since, isSent: false }] };
  }),
  sendFetches: send(({ context }) =>
    context.fetches.filter((one) => isDue(context, one))
      .map((one) => pageRequest(context, config, one))
  ),
  noteFetchesSent: update(({ context }) => ({
    fetches: context.fetches.map((one) => isDue(context, one) ? { ...one, isSent: true } : one),
  })),
  sendFetched: send(({ context, event }) =>
    context.fetches.filter((one) => isAnswerTo(one, event as BlockReply)).map(({ txn }) => (
      { ...event as BlockReply, type: "fetched", ...txn && { txn }, address: [CLIENT] }
    ))
  ),
  endFetches: update(({ context, event }) => ({
    fetches: context.fetches.filter((one) => !isAnswerTo(one, event as BlockReply)),
  })),
  queueRead: update(({ context, context: { waitingReads, log, vdl }, event }) => {
    const { txn, read } = event as WriterEventOf<"confirm">;
    const seen = maxLsn(vdl, log.at(-1)?.lsn ?? NO_LSN);
    const groupEnds = groupEndsAt(context, seen);
    return { waitingReads: [...waitingReads, { txn, seen, groupEnds, ...read && { read } }] };
  }),
  beginRound: update(({ context: { check, waitingReads } }) => ({
    check: { round: check.round + 1, reads: waitingReads, vouchers: {} },
    waitingReads: [],
  })),
  sendEpochCheck: send(({ context: { members, start: { epoch }, check: { round, vouchers } } }) => {
    const pg = vouchingGroup(config);
    const membership = knownEpoch(members, pg);
    const address = knownGroup(config, members, pg).members.map(({ segment }) => segment)
      .filter((one) => vouchers[one] !== membership);
    return [{ type: "checkEpoch", epoch, round, ...membershipStamp(membership), address }];
  }),
  noteVoucher: update(({ context: { check }, event }) => {
    const { from, membership = FIRST_EPOCH } = event as WriterEventOf<"epochChecked">;
    return { check: { ...check, vouchers: { ...check.vouchers, [from]: membership } } };
  }),
  confirmReads: send(({ context }) =>
    context.check.reads.map(({ txn, seen, groupEnds, read }): Emitted =>
      read
        ? { ...read, type: "page", txn, address: [CLIENT] }
        : { type: "confirmed", txn, at: seen, groupEnds, address: [CLIENT] }
    )
  ),
  endRound: update(({ context: { check } }) => ({ check: { ...check, reads: [], vouchers: {} } })),
});

/** A read goes to one full segment that is known to be complete, or else to all. S17 §4.2.3. */
function pageRequest(
  context: WriterContext,
  config: WriterConfig,
  { page, pg, segment, isRepeated }: PendingFetch,
): Emitted {
  const { vdl: at, start: { epoch }, members, acks } = context;
  const needs = groupEndsAt(context, at)[pg] ?? NO_LSN;
  const needed = context.log.filter((record) => record.pg === pg && record.lsn <= at);
  const full = fullMembers(context, config, pg);
  const chosen = segment ??
    full.find((one) => one in acks && needed.every(({ lsn }) => acks[one]!.includes(lsn)));
  const stamp = membershipStamp(knownEpoch(members, pg));
  const address = chosen && !isRepeated ? [chosen] : full;
  return { type: "serve", page, at, needs, epoch, ...stamp, address };
}

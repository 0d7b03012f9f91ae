/**
 * Crash recovery, which an instance must complete before writing to a volume. A backtrack is a
 * recovery to a chosen LSN. Source: S17 §4.3, S18 §2.4. The order of the steps is derived from the
 * failures that other orders allow.
 *
 * @module
 */
import { and, assign, setup } from "xstate";
import { emit, emitAll, FAILOVER as meta, guardsSay, ignoring } from "./chart.ts";
import { knownEpoch, knownGroup, oldGroup } from "./configuration.ts";
import {
  type Emitted,
  FAILOVER_MONITOR,
  HOST,
  membersRequests,
  type RecoveryEvent,
  toSelf,
  VOLUME,
  writerAddress,
} from "./messages.ts";
import { isMetBy, meets } from "./quorum.ts";
import {
  AFTER_CRASH,
  annulmentsAfter,
  hasMinRecoveryPoint,
  hasSentTruncation,
  newWriterStart,
  recordsHeldBySegment,
  recoveredBefore,
  recoverFrom,
  type RecoveryContext,
  restarted,
  rewound,
  withLsn,
  withOldRangesErased,
} from "./recovery_state.ts";
import { sortedByLsn } from "./segment_state.ts";
import { FIRST_EPOCH, membershipStamp, type PgId, withEntry, withNames } from "./terms.ts";
import { inFlightTransactions, withoutChange, type WriterConfig } from "./writer_state.ts";

const WORKING = ["resend", "probe"];

/** What a recovery does in every state until the volume is open. */
const UNTIL_OPEN = {
  // After a change of members, the recovery starts again, so as to include the new members.
  learn: { guard: "isNewMembership", target: "fencing", actions: ["learnMembers", "startFencing"] },
  rejected: [
    { guard: "isOfNewerEpoch", target: "closed", actions: ["forget", "exit"] },
    { actions: "requestMembers" },
  ],
  probe: { actions: ["sendHeartbeat", "requestMembers"] },
  crash: { target: "closed", actions: "forget" },
} as const;

/** The recovery machine of a volume. */
export const recovery = (config: RecoveryConfig) =>
  rules(config).createMachine({
    id: "recovery",
    initial: "closed",
    context: {
      ...AFTER_CRASH,
      members: {},
      lastEpochAsked: FIRST_EPOCH,
      sentTruncations: [],
      finished: [],
    },
    on: {
      ...ignoring("start learn fenced answer compute writtenBack truncated undone open crash"),
      ...ignoring("askForLog tellRecord rejected resend probe timeout"),
      // These requests may arrive long after the recovery that sent them has ended or crashed.
      tellFence: { guard: and(["hasBegun", "isNotUnderRepair"]), actions: "sendFence" },
      tellTruncation: { guard: "isDecided", actions: "sendTruncation" },
    },
    states: {
      closed: {
        on: {
          start: {
            description: "with the new epoch",
            target: "fencing",
            actions: ["enterEpoch", "requestMembers", "startFencing"],
            meta,
          },
        },
      },
      fencing: {
        description: "Tells segments the new epoch.",
        tags: WORKING,
        on: {
          ...UNTIL_OPEN,
          fenced: { guard: and(["isOfThisEpoch", "isOfThisMembership"]), actions: "noteFenced" },
          resend: { actions: "startFencing" },
        },
        always: {
          description: "four reject the old writer: it gets no quorum",
          guard: "isFenced",
          target: "collecting",
          actions: "startCollecting",
          meta,
        },
      },
      collecting: {
        description: "Reads their logs.",
        tags: WORKING,
        on: {
          ...UNTIL_OPEN,
          askForLog: { actions: "requestLog" },
          answer: {
            guard: and(["isOfThisEpoch", "isOfThisMembership", "isUnanswered"]),
            actions: ["noteAnswer", "startComputing"],
          },
          // The fenced quorum may have gone down, and only a fenced segment answers.
          resend: { actions: ["startFencing", "startCollecting"] },
          compute: {
            description: "three have answered; find the durable end",
            guard: "hasReadQuorum",
            target: "repairing",
            actions: [
              "computePoints",
              "cutAtTarget",
              "eraseOldRanges",
              "listInFlight",
              "noteHolders",
              "startWritingBack",
            ],
            meta,
          },
        },
      },
      repairing: {
        description: "Copies the records that it keeps.",
        tags: [...WORKING, "timeout"],
        on: {
          ...UNTIL_OPEN,
          tellRecord: { guard: "isLacking", actions: "sendRecord" },
          writtenBack: {
            guard: and(["isOfThisEpoch", "isOfThisMembership"]),
            actions: ["noteWrittenBack", "noteProgress"],
          },
          timeout: [
            { guard: "isStuck", target: "closed", actions: ["forget", "exit"] },
            { actions: "expectProgress" },
          ],
          resend: { actions: ["startFencing", "startWritingBack"] },
        },
        always: [
          { guard: "lacksLastMark", target: "closed", actions: ["reportMissingLog", "forget"] },
          {
            description: "four have them",
            guard: "isWrittenBack",
            target: "truncating",
            actions: ["decideTruncation", "forgetFenced", "startTruncating"],
            meta,
          },
        ],
      },
      truncating: {
        description: "Segments drop the rest.",
        tags: WORKING,
        on: {
          ...UNTIL_OPEN,
          truncated: {
            guard: and(["isOfThisEpoch", "isOfThisMembership"]),
            actions: ["noteTruncated", "startOpening"],
          },
          resend: { actions: "startTruncating" },
          open: {
            description: "four are done; start the writer, send promote",
            guard: "isTruncated",
            target: "open",
            actions: ["noteFinished", "openWriter", "promote", "sendOpened", "forgetReplies"],
            meta,
          },
        },
      },
      open: {
        on: {
          // The metadata service repeats `start` until it hears that the volume is open.
          start: { guard: "isOfThisEpoch", actions: ["openWriter", "sendOpened"] },
          crash: { target: "closed", actions: "forget" },
        },
        initial: "undoing",
        states: {
          // Clients are served while transactions are undone.
          undoing: {
            on: { undone: { actions: "noteUndone" } },
            always: { guard: "isClean", target: "clean" },
          },
          clean: {},
        },
      },
    },
    meta: guardsSay({
      isFenced:
        "First a write quorum is fenced, so that no older writer can complete a write (derived from S18 §2.4).",
      isOfThisEpoch: "An answer to a recovery that crashed does not count (a choice of the model).",
      isOfNewerEpoch:
        "A segment in a newer epoch shows that a later recovery has begun (S18 §2.4).",
      isUnanswered: "Each segment answers once (a choice of the model).",
      hasReadQuorum:
        "A read quorum of every group must have answered (S18 §2.4): during a change, of its old members (derived from S18 §4.1).",
      isNewMembership: "Only a newer membership replaces the known one (a choice of the model).",
      isOfThisMembership:
        "A newcomer may have replied to an earlier request before it had caught up (derived from S18 §4.1).",
      isNotUnderRepair:
        "A group without a write quorum is repaired before it is recovered (S18 §2.4).",
      lacksLastMark:
        "Disks that lack the last mark are of another age than the metadata. A new writer would reuse the LSNs of marks and backups (a choice of the model).",
      isWrittenBack:
        "Each recovered record must be on a write quorum, or the next recovery could miss the record (derived from S18 §2.4).",
      isStuck:
        "The bytes of a record stay on the segments that have it. If those are gone, only a new recovery can go on without it (a choice of the model).",
      hasBegun:
        "A segment learns an epoch only after the epoch's recovery has begun (a choice of the model).",
      isLacking:
        "Only a recovered record is written back, to a segment that may lack it (a choice of the model).",
      isDecided:
        "A segment learns a truncation only after the recovery has computed it (a choice of the model).",
      isClean: "Unfinished transactions are undone after the volume opens (S17 §4.3).",
      isTruncated:
        "The volume opens once a write quorum knows the truncation (derived from S17 §4.3).",
    }),
  });

/** The volume configuration that a recovery needs. */
export type RecoveryConfig = Pick<WriterConfig, "groups" | "lal" | "placement" | "hasColdLog">;

type GroupRequest = Extract<RecoveryEvent, { readonly pg: PgId; readonly epoch: number }>;

function rules(config: RecoveryConfig) {
  const pgs = Object.keys(config.groups);
  const areWriteQuorums = (segments: object, { members: known }: RecoveryContext) =>
    pgs.every((pg) => {
      const { write, members } = knownGroup(config, known, pg);
      return meets(write, Object.keys(segments), members);
    });
  /** The members of a group that are not among some segments. */
  const othersThan = (segments: object, { members }: RecoveryContext, { pg }: { pg: PgId }) =>
    knownGroup(config, members, pg).members.map(({ segment }) => segment)
      .filter((segment) => !(segment in segments));
  const forEachGroup = (type: "tellFence" | "askForLog" | "tellTruncation") =>
    emitAll<RecoveryContext, RecoveryEvent, Emitted>(({ context: { epoch } }) =>
      pgs.map((pg) => toSelf({ type, epoch, pg }))
    );
  return setup({
    types: { context: {} as RecoveryContext, events: {} as RecoveryEvent, emitted: {} as Emitted },
    guards: {
      isFenced: ({ context }) => areWriteQuorums(context.fenced, context),
      isOfThisEpoch: ({ context, event }) => "epoch" in event && event.epoch === context.epoch,
      isOfNewerEpoch: ({ context, event }) =>
        event.type === "rejected" && event.epoch > context.epoch,
      isUnanswered: ({ context, event }) =>
        event.type === "answer" && context.answers[event.from] === undefined,
      hasReadQuorum: ({ context }) =>
        pgs.every((pg) => {
          const { read, members } = oldGroup(config, context.members, pg);
          return meets(read, Object.keys(context.answers), members);
        }),
      isNewMembership: ({ context, event }) =>
        event.type === "learn" && event.membership > knownEpoch(context.members, event.pg),
      isOfThisMembership: ({ context, event }) =>
        "from" in event &&
        pgs.some((pg) =>
          (event.membership ?? FIRST_EPOCH) === knownEpoch(context.members, pg) &&
          knownGroup(config, context.members, pg).members.some((one) => one.segment === event.from)
        ),
      isNotUnderRepair: ({ context, event }) =>
        "pg" in event && !context.members[event.pg]?.configuration.isUnderRepair,
      isWrittenBack: ({ context: { recovered, recordsBySegment, members: known } }) =>
        recovered.records.every(({ lsn, pg }) => {
          const { write, members } = knownGroup(config, known, pg);
          return meets(
            write,
            Object.keys(recordsBySegment).filter((id) => recordsBySegment[id]!.includes(lsn)),
            members,
          );
        }),
      lacksLastMark: ({ context }) => !hasMinRecoveryPoint(context),
      isStuck: ({ context }) => !context.hasProgressed,
      hasBegun: ({ context, event }) => "epoch" in event && event.epoch <= context.lastEpochAsked,
      isLacking: ({ context, event }) => lackingRecord(context, event) !== undefined,
      isDecided: ({ context, event }) => truncationOf(context, event) !== undefined,
      isClean: ({ context }) => context.inFlight.length === 0,
      isTruncated: ({ context }) => areWriteQuorums(context.truncatedSegments, context),
    },
    actions: {
      enterEpoch: assign(({ event }) => {
        if (event.type !== "start") return {};
        const { epoch, rewind, replica, keepFrom, pins, windowEnds, pinEnds } = event;
        const window = keepFrom !== undefined && { keepFrom };
        const ends = config.hasColdLog &&
          { ...windowEnds && { windowEnds }, ...pinEnds && { pinEnds } };
        const retained = { ...window, ...pins && { pins }, ...ends };
        const marked = event.minRecoveryPoint && { minRecoveryPoint: event.minRecoveryPoint };
        const order = {
          ...rewind && { rewind },
          ...replica && { replica },
          ...marked,
          ...retained,
        };
        return { epoch, lastEpochAsked: epoch, order };
      }),
      learnMembers: assign(({ context, event }) => {
        if (event.type !== "learn") return {};
        const { pg, membership, configuration } = event;
        const members = { ...context.members, [pg]: { membership, configuration } };
        return { ...restarted(context), members };
      }),
      noteFenced: assign(({ context, event }) =>
        event.type === "fenced" ? { fenced: withNames(context.fenced, event.from) } : {}
      ),
      noteAnswer: assign(({ context, event }) =>
        event.type === "answer"
          ? { answers: withEntry(context.answers, event.from, event.answer) }
          : {}
      ),
      computePoints: assign(({ context }) => ({
        recovered: hasSentTruncation(context)
          ? recoveredBefore(context)
          : recoverFrom(context.answers),
      })),
      cutAtTarget: assign(({ context }) => ({ recovered: rewound(context) })),
      eraseOldRanges: assign(({ context }) => ({ recovered: withOldRangesErased(context) })),
      listInFlight: assign(({ context: { recovered } }) => ({
        inFlight: inFlightTransactions(sortedByLsn([...recovered.inBlocks, ...recovered.records])),
      })),
      noteUndone: assign(({ context: { inFlight }, event }) =>
        event.type === "undone" ? { inFlight: withoutChange(inFlight, event.lsn) } : {}
      ),
      noteHolders: assign(({ context: { answers, recovered } }) => ({
        recordsBySegment: recordsHeldBySegment(answers, recovered.records),
        answers: {},
      })),
      noteWrittenBack: assign(({ context: { recordsBySegment }, event }) =>
        event.type === "writtenBack"
          ? {
            recordsBySegment: withEntry(
              recordsBySegment,
              event.from,
              withLsn(recordsBySegment[event.from] ?? [], event.lsn),
            ),
          }
          : {}
      ),
      noteProgress: assign({ hasProgressed: true }),
      expectProgress: assign({ hasProgressed: false }),
      decideTruncation: assign(({ context }) => {
        const { sentTruncations, epoch, recovered } = context;
        if (hasSentTruncation(context)) return {};
        return {
          sentTruncations: [...sentTruncations, {
            epoch,
            ranges: annulmentsAfter(recovered, config.lal),
          }],
        };
      }),
      noteTruncated: assign(({ context, event }) =>
        event.type === "truncated"
          ? { truncatedSegments: withNames(context.truncatedSegments, event.from) }
          : {}
      ),
      noteFinished: assign(({ context: { finished, sentTruncations, recovered: { vdl } } }) => ({
        finished: [...finished, { ...sentTruncations.at(-1)!, vdl }],
      })),
      requestMembers: emitAll(() => membersRequests(config.groups)),
      sendHeartbeat: emit(({ context: { epoch } }) => (
        { type: "heartbeat", epoch, isOpen: false, address: [FAILOVER_MONITOR] }
      )),
      startFencing: forEachGroup("tellFence"),
      startCollecting: forEachGroup("askForLog"),
      startComputing: emit(toSelf({ type: "compute" })),
      startWritingBack: emitAll(({ context, context: { recovered, recordsBySegment } }) =>
        recovered.records.flatMap((record) => {
          const { write, members } = knownGroup(config, context.members, record.pg);
          const lacks = (one: string) => !recordsBySegment[one]?.includes(record.lsn);
          if (isMetBy(write, members, (one) => !lacks(one))) return [];
          return members.filter(({ segment }) => lacks(segment))
            .map(({ segment }) => toSelf({ type: "tellRecord", lsn: record.lsn, segment }));
        })
      ),
      startTruncating: forEachGroup("tellTruncation"),
      startOpening: emit(toSelf({ type: "open" })),
      sendFence: emit(({ context, event }) => ({
        type: "fence",
        epoch: (event as GroupRequest).epoch,
        ...stampFor(context, event as GroupRequest),
        address: othersThan(context.fenced, context, event as GroupRequest),
      })),
      requestLog: emit(({ context, event }) => ({
        type: "report",
        pg: (event as GroupRequest).pg,
        epoch: context.epoch,
        ...stampFor(context, event as GroupRequest),
        address: othersThan(context.answers, context, event as GroupRequest),
      })),
      sendRecord: emit(({ context, context: { epoch }, event }) => {
        const record = lackingRecord(context, event)!;
        const address = "segment" in event ? [event.segment] : [];
        return { type: "writeBack", record, epoch, ...stampFor(context, record), address };
      }),
      sendTruncation: emit(({ context, event }) => ({
        type: "truncate",
        ...truncationOf(context, event)!,
        ...stampFor(context, event as GroupRequest),
        address: othersThan(context.truncatedSegments, context, event as GroupRequest),
      })),
      openWriter: emit(({ context }) => (
        { type: "open", start: newWriterStart(context), address: [writerAddress(context.epoch)] }
      )),
      promote: emit(({ context: { epoch, order, recovered: { vdl, records, collected } } }) => {
        const address = [FAILOVER_MONITOR, ...order.replica ? [order.replica] : []];
        return { type: "promote", epoch, vdl, records, collected, address };
      }),
      sendOpened: emit(({ context: { epoch } }) => ({ type: "opened", epoch, address: [VOLUME] })),
      reportMissingLog: emit(({ context: { order } }) => (
        { type: "logIsMissing", mark: order.minRecoveryPoint!, address: [HOST] }
      )),
      exit: emit({ type: "exit", address: [HOST] }),
      // States that differ only in who replied in an earlier phase are then one state in a search.
      forgetFenced: assign({ fenced: {} }),
      forgetReplies: assign(({ context: { recovered } }) => (
        { recovered: { ...recovered, responders: {} }, recordsBySegment: {}, truncatedSegments: {} }
      )),
      forget: assign(() => AFTER_CRASH),
    },
  });
}

/** The recovered record that an event names, unless the segment is known to hold that record. */
function lackingRecord({ recovered, recordsBySegment }: RecoveryContext, event: RecoveryEvent) {
  return event.type === "tellRecord" && !recordsBySegment[event.segment]?.includes(event.lsn)
    ? recovered.records.find(({ lsn }) => lsn === event.lsn)
    : undefined;
}

const truncationOf = ({ sentTruncations }: RecoveryContext, event: RecoveryEvent) =>
  sentTruncations.find(({ epoch }) => "epoch" in event && epoch === event.epoch);

/** The membership epoch that a request to a group carries. Source: S18 §4.1. */
const stampFor = ({ members }: RecoveryContext, { pg }: { readonly pg: PgId }) =>
  membershipStamp(knownEpoch(members, pg));

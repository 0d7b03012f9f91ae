/**
 * A segment: one copy of a protection group on one storage node, with the pipeline that processes
 * each record. Source: S17 §3.3 and Figure 4, S18 §2.1 and Figure 2.
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { guardsSay } from "./chart.ts";
import { completeUpto } from "./log_points.ts";
import { FIRST_EPOCH, isAnnulled, isHidden, membershipStamp, minLsn } from "./terms.ts";
import {
  baselineReply,
  blockReply,
  enteredReply,
  logReply,
  repairReply,
  reportOf,
  type SegmentReply,
  stampOf,
  withLatestAcks,
  withLatestOffers,
  withoutOldMessages,
  writtenBackReply,
} from "./segment_messages.ts";
import {
  canServeBaseline,
  holds,
  IGNORED_EVENTS,
  keptRecords,
  lastApplied,
  NEW_SEGMENT,
  nextToApply,
  type SegmentContext,
  type SegmentEvent,
  sharedUpTo,
  sortedByLsn,
  withBaseline,
  withGcPoint,
  withGossiped,
  withHiddenReleased,
  withMembership,
  withoutAnnulled,
  withoutCollected,
  withoutContents,
  withRecordInBlock,
  withUndoneHidden,
} from "./segment_state.ts";

/** The segment machine. `store` is `receive`, `persist` and `sort` in one step. */
export const segment = rules().createMachine({
  id: "segment",
  initial: "online",
  context: NEW_SEGMENT,
  states: {
    online: {
      on: {
        receive: {
          guard: and(["isCurrent", "isOfThisMembership", "isNotAnnulled", "isNew"]),
          actions: ["enterMembership", "enqueue"],
        },
        persist: { guard: "hasIncoming", actions: ["persistIncoming", "sendAcks"] },
        sort: {
          guard: "hasUnsorted",
          actions: ["sortIntoHotLog", "advanceScl", "sendAcks", "offerToPeers"],
        },
        store: {
          guard: and(["isCurrent", "isOfThisMembership", "isNotAnnulled", "isNew"]),
          actions: [
            "enterMembership",
            "enqueue",
            "persistIncoming",
            "sortIntoHotLog",
            "advanceScl",
            "sendAcks",
            "offerToPeers",
          ],
        },
        gossip: {
          guard: and([
            "knowsItsEpoch",
            "knowsPeerTruncation",
            "isOfThisMembership",
            "isNotAnnulled",
            "isMissing",
          ]),
          actions: ["enterMembership", "keepGossiped", "advanceScl", "sendAcks", "offerToPeers"],
        },
        askForBaseline: { guard: "isBehind", actions: "requestPgmrpl" },
        pgmrpl: { actions: "requestBaseline" },
        askForBlock: { guard: "isSuspected", actions: "requestBlock" },
        fetchBaseline: { actions: "sendBaseline" },
        fetchBlock: { guard: "isCompleteUpToBlock", actions: "sendGoodBlock" },
        hydrate: {
          guard: and([
            "knowsItsEpoch",
            "knowsPeerTruncation",
            "isOfThisMembership",
            "isBehind",
            "isPeerComplete",
            "isBelowReadPoints",
          ]),
          actions: [
            "enterMembership",
            "takeBaseline",
            "startAtBaseline",
            "sendAcks",
            "offerToPeers",
          ],
        },
        writeBack: [
          {
            guard: and(["isOfThisRecovery", "recoveryKnowsMembers", "isMissing"]),
            actions: ["enterMembership", "keepWrittenBack", "advanceScl", "sendWrittenBack"],
          },
          {
            guard: and(["isOfThisRecovery", "recoveryKnowsMembers"]),
            actions: ["enterMembership", "sendWrittenBack"],
          },
        ],
        report: {
          guard: and(["isOfThisEpoch", "recoveryKnowsMembers"]),
          actions: ["enterMembership", "sendLog"],
        },
        fence: {
          guard: and(["isNoOlderEpoch", "recoveryKnowsMembers"]),
          actions: ["enterMembership", "enterEpoch", "dropOlderWrites", "sendFenced"],
        },
        truncate: {
          guard: and(["isNoOlderTruncation", "recoveryKnowsMembers"]),
          actions: [
            "enterMembership",
            "enterEpoch",
            "dropOlderWrites",
            "learnTruncation",
            "hideUndone",
            "dropAnnulled",
            "releaseHidden",
            "sendTruncated",
            "offerToPeers",
          ],
        },
        tellTruncation: { actions: "sendTruncation" },
        tellBaseline: { actions: "sendBaseline" },
        tellUndone: { guard: "keepsRecord", actions: "sendUndone" },
        hide: { guard: "lacksHidden", actions: "keepHidden" },
        fork: { guard: "hasForkPoint", actions: "sendShared" },
        inherit: { actions: ["takeShared", "offerToPeers"] },
        expire: { actions: "loseOldMessages" },
        coalesce: {
          guard: and(["knowsItsEpoch", "hasUnapplied"]),
          actions: ["applyNext", "writeBlock"],
        },
        stage: { guard: and(["knowsItsEpoch", "hasUnstaged"]), actions: "stageHotLog" },
        collect: {
          guard: and(["knowsItsEpoch", "isCurrentPgmrpl"]),
          actions: ["advanceGcPoint", "dropCollected"],
        },
        serve: {
          guard: and(["isCurrentRead", "readerKnowsMembers", "isComplete", "isKept", "isIntact"]),
          actions: ["enterMembership", "sendBlock"],
        },
        damage: { guard: and(["hasBlock", "isUndamaged"]), actions: "damageBlock" },
        scrub: { guard: and(["hasBlock", "isUnsuspected"]), actions: "checkBlock" },
        repair: { guard: and(["isSuspected", "isGoodSource"]), actions: "repairBlock" },
        // A segment that has learned the epoch from another request answers too.
        enter: { actions: ["enterMembership", "sendAcks", "offerToPeers", "sendEntered"] },
        describe: { actions: "sendReport" },
        discard: { target: "retired", actions: "dropAll" },
        destroy: { target: "destroyed", actions: "dropAll" },
        crash: { target: "crashed", actions: "loseIncoming" },
        restart: {},
      },
    },
    crashed: {
      on: {
        ...IGNORED_EVENTS,
        restart: "online",
        destroy: { target: "destroyed", actions: "dropAll" },
      },
    },
    // The segment's disk is permanently lost.
    destroyed: { on: { ...IGNORED_EVENTS, restart: {} } },
    // Another segment has replaced this segment.
    retired: { on: { ...IGNORED_EVENTS, restart: {} } },
  },
  meta: guardsSay({
    isCurrent:
      "A segment accepts only writes of its own epoch, once it knows that epoch's truncation (derived from S18 §2.4).",
    isOfThisEpoch:
      "A segment answers a recovery only after the recovery has fenced the segment (derived from S18 §2.4).",
    isOfThisRecovery:
      "A segment accepts written-back records only from the recovery of its epoch (derived from S18 §2.4).",
    isNoOlderEpoch: "A segment never goes back to an older epoch (S18 §2.4).",
    isNoOlderTruncation: "The truncation of an older epoch is rejected (derived from S17 §4.3).",
    knowsItsEpoch:
      "A segment must know its epoch's truncation, or it could use an annulled record (derived from S18 §2.4).",
    knowsPeerTruncation:
      "Gossip from a peer with a later truncation is rejected: the records could link across the annulled range (a choice of the model).",
    isOfThisMembership:
      "A request may bring a newer membership epoch, but no older one (derived from S18 §4.1).",
    recoveryKnowsMembers:
      "A recovery that counts quorums of older members is rejected, like a writer (S18 §4.1).",
    readerKnowsMembers: "A read of an older membership epoch is rejected, like a write (S18 §4.1).",
    hasForkPoint:
      "A segment is cloned only if the fork point is neither garbage-collected nor rewound (derived from S18 §3.4).",
    keepsRecord: "Only a record in the log, or a hidden one, is sent (a choice of the model).",
    lacksHidden:
      "A segment fetches the undone records that a forward backtrack may need (a choice of the model).",
    isNotAnnulled: "An annulled record is ignored, whenever it arrives (S18 §2.4).",
    isNew: "A duplicate record is stored once (a choice of the model).",
    isCompleteUpToBlock:
      "A block is repaired from a peer that has all records of the block (a choice of the model).",
    isMissing: "A segment fetches only missing records (a choice of the model).",
    isPeerComplete:
      "The peer must have all records up to the baseline, and blocks as of that LSN (a choice of the model).",
    isBelowReadPoints:
      "A baseline has no older versions of blocks, so no read point may be below the baseline (derived from S18 §3.4).",
    isBehind: "A segment accepts only a baseline above its SCL (a choice of the model).",
    hasIncoming: "A record is received before it is written to disk (S17 §3.3).",
    hasUnsorted: "A record is on disk before it is sorted into the log (S17 §3.3).",
    hasUnapplied: "Records are applied in order, once each, up to SCL (a choice of the model).",
    hasUnstaged: "The log is staged once, up to SCL (a choice of the model).",
    isCurrentPgmrpl:
      "The PGMRPL of another epoch is rejected: annulled records may lie below that LSN (a choice of the model).",
    isCurrentRead:
      "A segment serves only reads of its own epoch, once it knows that epoch's truncation (derived from S18 §2.4).",
    isComplete:
      "A segment serves a read only if it lacks no record up to the read point (S17 §4.2.3).",
    isKept: "No read is served below the GC point (S18 §3.4).",
    isIntact: "A block with a wrong checksum is not served (derived from S17 §3.3).",
    hasBlock: "The block must exist on this segment (a choice of the model).",
    isUndamaged: "A damaged block is not damaged again (a bound of the model).",
    isUnsuspected: "A block that waits for repair is not scrubbed again (a choice of the model).",
    isSuspected: "A block is repaired after a scrub has found it damaged (derived from S17 §3.3).",
    isGoodSource: "A block is repaired only from an intact block (derived from S17 §3.3).",
  }),
});

function rules() {
  return setup({
    types: {
      context: {} as SegmentContext,
      events: {} as SegmentEvent,
      emitted: {} as
        | SegmentReply
        | Extract<SegmentEvent, { readonly type: "truncate" | "inherit" | "hide" }>
        | { readonly type: "fetchPgmrpl" | "fetchBaseline" | "fetchBlock" },
    },
    guards: {
      isCurrent: ({ context, event }) =>
        "epoch" in event && event.epoch === context.epoch &&
        context.truncationEpoch === context.epoch,
      isOfThisEpoch: ({ context, event }) =>
        event.type === "report" && event.epoch === context.epoch,
      isOfThisRecovery: ({ context, event }) =>
        event.type === "writeBack" && event.epoch === context.epoch,
      isNoOlderEpoch: ({ context, event }) =>
        event.type === "fence" && event.epoch >= context.epoch,
      isNoOlderTruncation: ({ context, event }) =>
        event.type === "truncate" && event.epoch >= context.epoch,
      knowsItsEpoch: ({ context }) => context.truncationEpoch === context.epoch,
      knowsPeerTruncation: ({ context, event }) =>
        "truncationEpoch" in event && event.truncationEpoch <= context.truncationEpoch,
      isOfThisMembership: isOfNoOlderMembership,
      recoveryKnowsMembers: isOfNoOlderMembership,
      readerKnowsMembers: isOfNoOlderMembership,
      hasForkPoint: ({ context: { collected, truncationEpoch, annulled }, event }) =>
        event.type === "fork" && collected <= event.at &&
        (truncationEpoch <= event.epoch || !isAnnulled(annulled, event.at)),
      keepsRecord: ({ context, event }) => requestedRecord(context, event) !== undefined,
      lacksHidden: ({ context: { annulled, hidden }, event }) =>
        event.type === "hide" && isHidden(annulled, event.record.lsn) &&
        !hidden.some(({ lsn }) => lsn === event.record.lsn),
      // Compares LSNs, not epochs, because records written before a crash may still be needed.
      isNotAnnulled: ({ context, event }) =>
        "record" in event && !isAnnulled(context.annulled, event.record.lsn),
      isNew: ({ context, event }) =>
        "record" in event && !holds(context, event.record.lsn) &&
        !context.incoming.some(({ lsn }) => lsn === event.record.lsn),
      isCompleteUpToBlock: ({ context, event }) =>
        event.type === "fetchBlock" && context.scl >= event.at,
      isMissing: ({ context, event }) => "record" in event && !holds(context, event.record.lsn),
      isPeerComplete: ({ event }) => event.type === "hydrate" && canServeBaseline(event),
      isBelowReadPoints: ({ event }) => event.type === "hydrate" && event.upto <= event.pgmrpl,
      isBehind: ({ context, event }) => "upto" in event && context.scl < event.upto,
      hasIncoming: ({ context }) => context.incoming.length > 0,
      hasUnsorted: ({ context }) => context.updateQueue.length > 0,
      hasUnapplied: ({ context }) => nextToApply(context) !== undefined,
      hasUnstaged: ({ context }) => context.staged < context.scl,
      isCurrentPgmrpl: ({ context, event }) =>
        event.type === "collect" && (event.epoch ?? FIRST_EPOCH) === context.epoch,
      isCurrentRead: ({ context, event }) =>
        event.type === "serve" && event.epoch === context.epoch &&
        context.truncationEpoch === event.epoch,
      // A read point may be an LSN of another group, so SCL is compared with this group's last record
      // up to the read point.
      isComplete: ({ context, event }) => event.type === "serve" && context.scl >= event.needs,
      isKept: ({ context, event }) => event.type === "serve" && event.at >= context.collected,
      isIntact: ({ context, event }) =>
        event.type === "serve" && !context.damaged.includes(event.page),
      hasBlock: ({ context, event }) =>
        "page" in event && (context.blocks[event.page] ?? []).length > 0,
      isUndamaged: ({ context, event }) => "page" in event && !context.damaged.includes(event.page),
      isUnsuspected: ({ context, event }) =>
        "page" in event && !context.suspected.includes(event.page),
      isSuspected: ({ context, event }) =>
        "page" in event && context.suspected.includes(event.page),
      isGoodSource: ({ event }) => event.type === "repair" && event.isGood,
    },
    actions: {
      enqueue: assign(({ context, event }) =>
        event.type === "receive" || event.type === "store"
          ? { incoming: sortedByLsn([...context.incoming, event.record]), sender: event.epoch }
          : {}
      ),
      persistIncoming: assign(({ context }) => ({
        incoming: [],
        updateQueue: sortedByLsn([...context.updateQueue, ...context.incoming]),
      })),
      sortIntoHotLog: assign(({ context }) => ({
        updateQueue: [],
        hotLog: sortedByLsn([...context.hotLog, ...context.updateQueue]),
      })),
      keepGossiped: assign(({ context, event }) =>
        event.type === "gossip" ? withGossiped(context, event.record) : {}
      ),
      takeBaseline: assign(({ context, event }) =>
        event.type === "hydrate" ? withBaseline(context, event) : {}
      ),
      // Records above the baseline arrive by gossip.
      startAtBaseline: assign(({ context, event }) =>
        event.type === "hydrate" ? { scl: completeUpto(event.upto, context.hotLog) } : {}
      ),
      // SCL follows back-links, because the LSNs of one group are not consecutive.
      advanceScl: assign(({ context }) => ({ scl: completeUpto(context.scl, context.hotLog) })),
      sendAcks: assign(({ context }) => withLatestAcks(context)),
      offerToPeers: assign(({ context }) => withLatestOffers(context)),
      requestPgmrpl: emit(({ event }) => ({ ...event, type: "fetchPgmrpl" }) as const),
      requestBaseline: emit(({ event }) => ({ ...event, type: "fetchBaseline" }) as const),
      requestBlock: emit(({ context, event }) =>
        ({ ...event, type: "fetchBlock", at: lastApplied(context) }) as const
      ),
      sendBaseline: emit(({ context, event }) => baselineReply(context, event)),
      sendGoodBlock: emit(({ context, event }) => repairReply(context, event)),
      sendFenced: emit(({ context: { epoch }, event }) =>
        ({ type: "fenced", epoch, ...stampOf(event) }) as const
      ),
      sendLog: emit(({ context, event }) => logReply(context, event)),
      sendWrittenBack: emit(({ context, event }) => writtenBackReply(context, event)),
      sendEntered: emit(({ context, event }) => enteredReply(context, event)),
      sendReport: emit(({ context }) => ({ type: "reported", report: reportOf(context) }) as const),
      sendTruncated: emit(({ context: { epoch }, event }) =>
        ({ type: "truncated", epoch, ...stampOf(event) }) as const
      ),
      applyNext: assign(({ context }) => {
        const next = nextToApply(context);
        return next === undefined ? {} : { applied: [...context.applied, next] };
      }),
      writeBlock: assign(({ context }) => withRecordInBlock(context)),
      sendBlock: emit(({ context, event }) => blockReply(context, event)),
      damageBlock: assign(({ context: { damaged }, event }) =>
        "page" in event ? { damaged: [...damaged, event.page].sort() } : {}
      ),
      checkBlock: assign(({ context: { damaged, suspected }, event }) =>
        "page" in event && damaged.includes(event.page)
          ? { suspected: [...suspected, event.page].sort() }
          : {}
      ),
      repairBlock: assign(({ context: { blocks, damaged, suspected }, event }) => {
        if (event.type !== "repair") return {};
        const { page, block } = event;
        return {
          blocks: { ...blocks, [page]: block },
          damaged: damaged.filter((name) => name !== page),
          suspected: suspected.filter((name) => name !== page),
        };
      }),
      stageHotLog: assign(({ context }) => ({ staged: context.scl })),
      // Records that are applied, staged, and below every read point may be garbage-collected.
      advanceGcPoint: assign(({ context, event }) => {
        if (event.type !== "collect") return {};
        return withGcPoint(context, minLsn(lastApplied(context), context.staged, event.pgmrpl));
      }),
      dropCollected: assign(({ context }) => withoutCollected(context)),
      loseIncoming: assign({ incoming: [], sender: null }),
      // Drops queued writes of an older epoch. Otherwise they could be persisted and acknowledged
      // after the segment has reported its log to the recovery.
      dropOlderWrites: assign(({ context: { sender, epoch } }) =>
        sender !== null && sender < epoch ? { incoming: [], sender: null } : {}
      ),
      sendTruncation: emit((
        { context: { truncationEpoch: epoch, annulled: ranges, membership } },
      ) => ({ type: "truncate", epoch, ranges, ...membershipStamp(membership) }) as const),
      sendShared: emit(({ context, event }) => {
        const contents = sharedUpTo(context, event as Extract<SegmentEvent, { type: "fork" }>);
        return { type: "inherit", contents } as const;
      }),
      takeShared: assign(({ event }) => event.type === "inherit" ? event.contents : {}),
      loseOldMessages: assign(({ context }) => withoutOldMessages(context)),
      keepWrittenBack: assign(({ context, event }) =>
        event.type === "writeBack" ? withGossiped(context, event.record) : {}
      ),
      enterEpoch: assign(({ event }) => "epoch" in event ? { epoch: event.epoch } : {}),
      learnTruncation: assign(({ event }) =>
        event.type === "truncate" ? { truncationEpoch: event.epoch, annulled: event.ranges } : {}
      ),
      dropAnnulled: assign(({ context, event }) =>
        event.type === "truncate" ? withoutAnnulled(context, event) : {}
      ),
      hideUndone: assign(({ context }) => withUndoneHidden(context)),
      releaseHidden: assign(({ context }) => withHiddenReleased(context)),
      sendUndone: emit(({ context, event }) =>
        ({ type: "hide", record: requestedRecord(context, event)! }) as const
      ),
      keepHidden: assign(({ context: { hidden }, event }) =>
        event.type === "hide" ? { hidden: sortedByLsn([...hidden, event.record]) } : {}
      ),
      enterMembership: assign(({ context, event }) => withMembership(context, event)),
      dropAll: assign(({ context }) => withoutContents(context)),
    },
  });
}

const requestedRecord = (context: SegmentContext, event: SegmentEvent) =>
  keptRecords(context).find(({ lsn }) => event.type === "tellUndone" && lsn === event.lsn);

function isOfNoOlderMembership(args: { context: SegmentContext; event: SegmentEvent }): boolean {
  const { context, event } = args;
  return ("membership" in event ? event.membership : FIRST_EPOCH) >= context.membership;
}

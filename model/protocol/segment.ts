/**
 * A segment: one copy of a protection group on one storage node, with the pipeline that processes
 * each record. Source: S17 §3.3 and Figure 4, S18 §2.1 and Figure 2.
 *
 * @module
 */
import { and, assign, setup } from "xstate";
import {
  boundSource,
  isNextChunk,
  peerToAskAgain,
  withAnswerOf,
  withHold,
  withHoldsAged,
  withPeerAsked,
} from "./catch_up.ts";
import { CLONE, emit, emitAll, guardsSay, ignoring } from "./chart.ts";
import {
  coldReportOf,
  cooledUpTo,
  runsLackedBy,
  sclOf,
  visibleUpTo,
  withPeerRun,
} from "./cold_log.ts";
import {
  CLONER,
  controlPlaneAddress,
  DISK,
  type Emitted,
  HOST,
  inVolume,
  layersAddress,
  type MessageOf,
  type MessageTo,
  type PartRequest,
  type SegmentEvent,
  senderOf,
  toSelf,
  writerAddress,
} from "./messages.ts";
import { isInRuns } from "./runs.ts";
import { ENTER_EPOCH, REJECT, segmentFencing, TRUNCATE } from "./quorum_write.ts";
import {
  acksFor,
  baselineReply,
  blockReply,
  enteredReply,
  logReply,
  missingIn,
  partReply,
  repairReply,
  replyTo,
  reportOf,
  runsOfPart,
  stampOf,
  withLatestAcks,
  withLatestOffers,
  withoutOldMessages,
  writtenBackReply,
} from "./segment_messages.ts";
import {
  canServeBaseline,
  type ForkRequest,
  holds,
  lastApplied,
  lastRecordOf,
  NEW_SEGMENT,
  nextToApply,
  peersOf,
  type Roster,
  type SegmentContext,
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
import { FIRST_EPOCH, isAnnulled, isHidden, type Lsn, membershipStamp, minLsn } from "./terms.ts";

const USABLE_BASELINE = [
  "knowsItsEpoch",
  "knowsPeerTruncation",
  "isOfThisMembership",
  "isBehind",
  "isPeerComplete",
  "isBelowReadPoints",
  "isOfItsSource",
  "isNextChunk",
] as const;

/** A segment's exchange with its peers: it says what it has, and a peer sends the rest. */
const GOSSIP = {
  poll: [
    { guard: "isSourceAnswering", actions: "countSilence" },
    { guard: "hasPeers", actions: ["choosePeer", "countSilence", "sendDigest"] },
  ],
  digest: [
    { guard: "isOfNewerMembership", actions: "enterMembership" },
    { guard: "peerLacksTruncation", actions: "sendTruncation" },
    { guard: and(["isFull", "peerLacksCollected"]), actions: ["holdGc", "sendBaseline"] },
    { actions: ["renewHold", "sendMissing"] },
  ],
  tellTruncation: { actions: "sendTruncation" },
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
  gossipRun: {
    guard: and(["knowsItsEpoch", "knowsPeerTruncation", "isOfThisMembership", "lacksRun"]),
    actions: [
      "enterMembership",
      "noteSource",
      "keepRun",
      "advanceScl",
      "sendAcks",
      "offerToPeers",
      "pollAgain",
    ],
  },
  hide: { guard: "lacksHidden", actions: "keepHidden" },
  askForBaseline: { guard: "isBehind", actions: "requestPgmrpl" },
  pgmrpl: { actions: "requestBaseline" },
  fetchBaseline: { guard: "isFull", actions: "sendBaseline" },
  hydrate: [{
    guard: and([...USABLE_BASELINE, "isLastChunk"]),
    actions: [
      "enterMembership",
      "noteSource",
      "noteChunk",
      "takeBaseline",
      "startAtBaseline",
      "advanceVersion",
      "sendAcks",
      "offerToPeers",
      "pollAgain",
    ],
  }, {
    guard: and([...USABLE_BASELINE]),
    actions: ["noteSource", "noteChunk", "pollAgain"],
  }],
} as const;

/** A segment's part in a recovery. */
const RECOVERY = {
  fence: [
    {
      guard: and(["isNoOlderEpoch", "recoveryKnowsMembers"]),
      actions: [...ENTER_EPOCH, "sendFenced"],
    },
    REJECT,
  ],
  report: [
    {
      guard: and(["isOfThisEpoch", "recoveryKnowsMembers"]),
      actions: ["enterMembership", "sendLog"],
    },
    REJECT,
  ],
  writeBack: [
    {
      guard: and(["isOfThisRecovery", "recoveryKnowsMembers", "isMissing"]),
      actions: ["enterMembership", "keepWrittenBack", "advanceScl", "sendWrittenBack"],
    },
    {
      guard: and(["isOfThisRecovery", "recoveryKnowsMembers"]),
      actions: ["enterMembership", "sendWrittenBack"],
    },
    REJECT,
  ],
  truncate: [TRUNCATE, REJECT],
} as const;

/** The blocks of a segment: how they are built, read, and repaired. */
const BLOCKS = {
  compact: [
    {
      guard: and(["hasColdLog", "knowsItsEpoch", "hasUnbuilt"]),
      actions: ["startBuilding", "loseOldMessages"],
    },
    { guard: and(["isFull", "knowsItsEpoch", "hasUnapplied"]), actions: "startCoalescing" },
  ],
  build: { guard: and(["knowsItsEpoch", "isInLog"]), actions: ["noteBuilt", "stageHotLog"] },
  coalesce: { guard: and(["knowsItsEpoch", "hasUnapplied"]), actions: ["applyNext", "writeBlock"] },
  stage: { guard: and(["knowsItsEpoch", "hasUnstaged"]), actions: "stageHotLog" },
  collect: [
    { guard: "isGcHeld", actions: "ageHolds" },
    {
      guard: and(["knowsItsEpoch", "isCurrentPgmrpl"]),
      actions: ["advanceGcPoint", "dropCollected", "advanceVersion"],
    },
  ],
  expire: { actions: "loseOldMessages" },
  serve: [
    {
      guard: and([
        "isFull",
        "isCurrentRead",
        "readerKnowsMembers",
        "isComplete",
        "isKept",
        "isIntact",
      ]),
      actions: ["enterMembership", "sendBlock"],
    },
    REJECT,
  ],
  checkEpoch: [
    {
      guard: and(["isOfCurrentWriter", "isOfThisMembership"]),
      actions: ["enterMembership", "sendEpochChecked"],
    },
    REJECT,
  ],
  damage: { guard: and(["hasBlock", "isUndamaged"]), actions: "damageBlock" },
  scrub: { guard: and(["hasBlock", "isUnsuspected"]), actions: "checkBlock" },
  askForBlock: { guard: "isSuspected", actions: "requestBlock" },
  fetchBlock: { guard: "isCompleteUpToBlock", actions: "sendGoodBlock" },
  repair: { guard: and(["isSuspected", "isGoodSource"]), actions: "repairBlock" },
} as const;

const DESTROY = { target: "destroyed", actions: "dropAll" } as const;

/** The segment machine. `quorum_write.ts` has the states `current` and `fenced`. */
export const segment = rules().createMachine({
  id: "segment",
  initial: "empty",
  context: NEW_SEGMENT,
  on: ignoring(
    "receive persist sort store gossip askForBaseline fetchBaseline askForBlock fetchBlock hydrate",
    "pgmrpl coalesce stage collect serve damage scrub repair gossipRun build checkEpoch mount",
    "writeBack report fence truncate enter describe discard crash destroy",
    "tellTruncation hide fork inherit expire probe poll compact digest restart truncated rejected",
    "ping tellRun tellChunk",
  ),
  states: {
    empty: {
      on: {
        mount: { actions: "startOnDisk" },
        probe: [
          {
            guard: "isOnPlacedDisk",
            target: "online",
            actions: ["takeHome", "occupyLayer", "learnRoster", "sendHeartbeat"],
          },
          { actions: "sendDiskLost" },
        ],
        inherit: {
          description: "the clone's segment shares the offered log",
          guard: "isOnSourceDisk",
          target: "online",
          actions: ["takeShared", "shareLayers", "offerToPeers", "sendForked"],
          meta: CLONE,
        },
        destroy: DESTROY,
      },
    },
    online: {
      initial: "current",
      tags: ["poll", "compact"],
      states: segmentFencing,
      on: {
        ...GOSSIP,
        ...RECOVERY,
        ...BLOCKS,
        persist: {
          guard: "hasIncoming",
          actions: ["persistIncoming", "sendAcks", "transmitAcks", "startDiskWork"],
        },
        sort: {
          guard: "hasUnsorted",
          actions: ["sortIntoHotLog", "advanceScl", "sendAcks", "offerToPeers"],
        },
        fork: {
          description: "the source's segment offers its log up to the fork point",
          guard: and(["hasForkPoint", "isCompleteToFork"]),
          actions: "sendShared",
          meta: CLONE,
        },
        inherit: { actions: "repeatForked" },
        probe: { actions: ["learnRoster", "sendHeartbeat", "startDiskWork"] },
        ping: { actions: "sendPong" },
        tellRun: { guard: "hasPart", actions: "sendPart" },
        tellChunk: { guard: "hasPart", actions: "sendPart" },
        // A segment that has learned the epoch from another request answers too.
        enter: { actions: ["enterMembership", "sendAcks", "offerToPeers", "sendEntered"] },
        describe: { actions: ["learnRoster", "sendReport", "startPoll"] },
        discard: { guard: "isCurrentDiscard", target: "retired", actions: ["dropAll", "exit"] },
        destroy: DESTROY,
        crash: { target: "crashed", actions: "loseIncoming" },
      },
    },
    crashed: {
      on: {
        restart: [
          { guard: "knowsItsEpoch", target: "online.current" },
          { target: "online.fenced" },
        ],
        destroy: DESTROY,
      },
    },
    // The segment's disk is permanently lost. Its node may return with another disk.
    destroyed: { on: { mount: { target: "empty", actions: "startOnDisk" } } },
    // Another segment has replaced this segment.
    retired: {},
  },
  meta: guardsSay({
    isCurrent:
      "A segment accepts only the writes of the epoch whose truncation it knows (derived from S18 §2.4).",
    isNewerEpoch: "The fence of a newer epoch stops all older writers (S18 §2.4).",
    isOutdated:
      "A request of an older volume epoch or membership epoch is rejected (S18 §2.4, §4.1).",
    isDuplicate: "A record that arrives again is acknowledged again (a choice of the model).",
    isOnPlacedDisk:
      "An empty disk is not its predecessor: it lacks what the segment has acknowledged, so it must not count in a quorum (derived from S17 §2.1).",
    isOnSourceDisk:
      "A clone shares stored data, so its segment starts only on the disk of its source's (User Guide: Cloning a volume).",
    isOfCurrentWriter:
      "A segment vouches only for the writer whose records it would take (derived from S18 §2.4).",
    isFull: "Only a full segment has blocks (S18 §4.2).",
    hasPeers: "Only a member asks its peers for records (a choice of the model).",
    isOfNewerMembership:
      "A segment learns a membership epoch from its peers too (derived from S18 §4.1).",
    peerLacksTruncation:
      "A peer must know what is annulled before it takes records (derived from S18 §2.4).",
    peerLacksCollected:
      "A peer that lacks collected records needs a baseline (derived from S17 §2.2).",
    isCompleteToFork:
      "A segment is cloned only if it lacks no record up to the fork point (derived from S17 §4.2.3).",
    isCurrentDiscard:
      "A segment that knows a later membership epoch may be a member again (derived from S18 §4.1).",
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
    hasPart:
      "A backup has every record that a mark descends from, and no other (derived from S17 §3.3).",
    lacksHidden:
      "A segment fetches the undone records that a forward backtrack may need (a choice of the model).",
    lacksRun: "A segment takes a run only if it lacks a part of it (a choice of the model).",
    hasColdLog: "The disk of a segment with a cold log builds the blocks (a choice of the model).",
    isInLog:
      "Blocks do not count if a truncation has annulled their records meanwhile (a choice of the model).",
    hasUnbuilt: "Blocks are built once, up to SCL (a choice of the model).",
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
    isOfItsSource:
      "A segment copies a baseline from one peer at a time, and another may have collected further (a choice of the model).",
    isNextChunk:
      "The chunks of a baseline are as of one LSN, and leave out no page (derived from S17 §2.2).",
    isLastChunk: "A baseline counts only once all its pages are stored (derived from S17 §2.2).",
    isSourceAnswering:
      "A segment has one request under way, so that a copy is not sent twice (a choice of the model).",
    isGcHeld:
      "A peer that copies a baseline needs the log above it, however long the copy takes (derived from S18 §3.4).",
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
      emitted: {} as Emitted,
    },
    guards: {
      isCurrent: ({ context, event }) =>
        "epoch" in event && event.epoch === context.truncationEpoch,
      isNewerEpoch: ({ context, event }) => event.type === "fence" && event.epoch > context.epoch,
      isOutdated: ({ context, event }) =>
        "epoch" in event && event.epoch < context.epoch ||
        !isOfNoOlderMembership({ context, event }),
      isDuplicate: ({ context, event }) =>
        "record" in event && hasReceived(context, event.record.lsn),
      isFull: ({ context }) => context.home.kind === "full",
      isOnPlacedDisk: ({ context, event }) => event.type === "probe" && event.disk === context.disk,
      isOnSourceDisk: ({ context, event }) =>
        event.type === "inherit" && event.contents.disk === context.disk,
      isOfCurrentWriter: ({ context, event }) =>
        event.type === "checkEpoch" && event.epoch === context.epoch &&
        context.truncationEpoch === event.epoch,
      hasPeers: ({ context }) => peersOf(context).length > 0,
      isOfNewerMembership: ({ context, event }) =>
        event.type === "digest" && (event.membership ?? FIRST_EPOCH) > context.membership,
      peerLacksTruncation: ({ context, event }) =>
        event.type === "digest" && event.report.truncationEpoch < context.truncationEpoch,
      peerLacksCollected: ({ context, event }) =>
        event.type === "digest" && event.report.scl < context.collected,
      // An SCL counts only once the segment knows what the fork point's epoch has annulled.
      isCompleteToFork: ({ context, event }) =>
        event.type === "fork" && context.truncationEpoch >= event.epoch &&
        context.scl >= event.needs,
      isCurrentDiscard: isOfNoOlderMembership,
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
      hasPart: ({ context, event }) => runsOfPart(context, event as PartRequest) !== undefined,
      lacksHidden: ({ context: { annulled, hidden, coldLog }, event }) =>
        event.type === "hide" && isHidden(annulled, event.record.lsn) &&
        !hidden.some(({ lsn }) => lsn === event.record.lsn) && !isInRuns(coldLog, event.record.lsn),
      lacksRun: ({ context, event }) =>
        event.type === "gossipRun" &&
        runsLackedBy({ ...context, ...coldReportOf(context) }, [event.run]).length > 0,
      hasColdLog: ({ context }) => context.home.hasColdLog === true,
      isInLog: ({ context, event }) =>
        event.type === "build" && event.upto <= context.scl &&
        !isAnnulled(context.annulled, event.upto),
      hasUnbuilt: ({ context }) => lastApplied(context) < context.scl,
      // Compares LSNs, not epochs, because records written before a crash may still be needed.
      isNotAnnulled: ({ context, event }) =>
        "record" in event && !isAnnulled(context.annulled, event.record.lsn),
      isNew: ({ context, event }) => "record" in event && !hasReceived(context, event.record.lsn),
      isCompleteUpToBlock: ({ context, event }) =>
        event.type === "fetchBlock" && context.scl >= event.at,
      isMissing: ({ context, event }) => "record" in event && !holds(context, event.record.lsn),
      isPeerComplete: ({ event }) => event.type === "hydrate" && canServeBaseline(event),
      isBelowReadPoints: ({ event }) => event.type === "hydrate" && event.upto <= event.pgmrpl,
      isBehind: ({ context, event }) => "upto" in event && context.scl < event.upto,
      isOfItsSource: ({ context, event }) =>
        event.type === "hydrate" && (boundSource(context)?.peer ?? event.from) === event.from,
      isNextChunk: ({ context, event }) => event.type === "hydrate" && isNextChunk(context, event),
      isLastChunk: ({ event }) => event.type === "hydrate" && event.chunk?.end === undefined,
      isSourceAnswering: ({ context: { source }, event }) =>
        isTick(event) && source?.silentPolls === 0 && source.askedAt !== undefined,
      isGcHeld: ({ context: { gcHolds = {} } }) => Object.keys(gcHolds).length > 0,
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
      coolDurable: assign(({ context, event }) =>
        "durable" in event ? cooledUpTo(context, event.durable) : {}
      ),
      keepRun: assign(({ context, event }) =>
        event.type === "gossipRun" ? withPeerRun(context, event.run) : {}
      ),
      noteSource: assign(({ context, event }) => {
        if (!context.home.hasColdLog) return {};
        const goal = event.type === "hydrate" ? event.peer.scl : undefined;
        return { source: withAnswerOf(context, senderOf(event)[0]!, goal) };
      }),
      noteChunk: assign(({ event }) => {
        const { chunk, upto } = event as MessageOf<"hydrate">;
        if (chunk === undefined) return {};
        return { copied: chunk.end === undefined ? undefined : { upto, next: chunk.end } };
      }),
      countSilence: assign(({ context: { source }, event }) =>
        source && isTick(event)
          ? { source: { ...source, silentPolls: source.silentPolls + 1 } }
          : {}
      ),
      pollAgain: emitAll(({ context: { source }, event }) =>
        source?.askedAt !== undefined && source.peer === senderOf(event)[0]
          ? [toSelf({ type: "poll", peer: source.peer })]
          : []
      ),
      // Commits go first: while records arrive, the segment takes one between two parts of a copy.
      resumeCopy: emitAll(({ context: { source } }) =>
        source && source.askedAt === undefined ? [toSelf({ type: "poll", peer: source.peer })] : []
      ),
      holdGc: assign(({ context, event }) => {
        const { from, report: { scl } } = event as MessageOf<"digest">;
        return context.home.hasColdLog ? withHold(context, from!, { scl, goal: context.scl }) : {};
      }),
      renewHold: assign(({ context, event }) => {
        const { from, report: { scl } } = event as MessageOf<"digest">;
        return withHold(context, from!, { scl });
      }),
      ageHolds: assign(({ context }) => withHoldsAged(context)),
      startBuilding: emit(({ context }) => (
        {
          type: "build",
          upto: context.scl,
          spans: visibleUpTo(context, context.scl),
          address: [DISK],
        }
      )),
      noteBuilt: assign(({ event }) => event.type === "build" ? { applied: [event.upto] } : {}),
      takeBaseline: assign(({ context, event }) =>
        event.type === "hydrate" ? withBaseline(context, event) : {}
      ),
      // Records above the baseline arrive by gossip.
      startAtBaseline: assign(({ context, event }) =>
        event.type === "hydrate" ? { scl: sclOf(context, event.upto) } : {}
      ),
      // SCL follows back-links, because the LSNs of one group are not consecutive.
      advanceScl: assign(({ context }) => ({ scl: sclOf(context, context.scl) })),
      sendAcks: assign(({ context }) => withLatestAcks(context)),
      offerToPeers: assign(({ context }) => withLatestOffers(context)),
      transmitAcks: emitAll(({ context, event }) => acksFor(context, event)),
      // Other events may come between the steps of the pipeline.
      startDiskWork: emitAll(({ context: { incoming, updateQueue } }) => {
        const work: Emitted[] = [];
        if (incoming.length > 0) work.push({ type: "persist", address: [DISK] });
        if (updateQueue.length > 0) work.push({ type: "sort", address: [DISK] });
        return work;
      }),
      sendRejection: emit(({ context: { home: { pg }, epoch, membership }, event }) => (
        { type: "rejected", pg, epoch, membership, address: senderOf(event) }
      )),
      // What the segment has sent from its earlier disk may still arrive.
      startOnDisk: assign(({ context: { sentAcks }, event }) =>
        event.type === "mount" ? { ...NEW_SEGMENT, disk: event.disk, sentAcks } : {}
      ),
      sendDiskLost: emit(({ event }) => replyTo(event, { type: "diskLost" })),
      sendEpochChecked: emit(({ event }) => {
        const { epoch, round } = event as MessageOf<"checkEpoch">;
        return replyTo(event, { type: "epochChecked", epoch, round, ...stampOf(event) });
      }),
      takeHome: assign(({ event }) => event.type === "probe" ? { home: event.home } : {}),
      learnRoster: assign(({ context: { roster }, event }) => {
        const { since = FIRST_EPOCH, members } = event as Partial<Roster>;
        return members && since >= roster.since ? { roster: { since, members } } : {};
      }),
      sendHeartbeat: emit(({ event }) => replyTo(event, { type: "heartbeat" })),
      sendPong: emit(({ event }) => replyTo(event, { type: "pong" })),
      startPoll: emitAll(({ context }) => context.source ? [] : [toSelf({ type: "poll" })]),
      choosePeer: assign(({ context, event }) => {
        const peers = peersOf(context);
        const next = peers.find((one) => one > (context.polled || context.home.name)) ?? peers[0]!;
        const named = event.type === "poll" && event.peer;
        return withPeerAsked(context, named || peerToAskAgain(context) || next);
      }),
      sendDigest: emit(({ context }) => ({
        type: "digest",
        report: reportOf(context),
        ...context.copied && { copied: context.copied },
        ...membershipStamp(context.membership),
        address: [context.polled],
      })),
      sendMissing: emitAll(({ context, event }) =>
        event.type === "digest"
          ? missingIn(context, event.report).map((reply) => replyTo(event, reply))
          : []
      ),
      requestPgmrpl: emit(({ context, event }) => {
        const request = event as MessageOf<"askForBaseline">;
        return { ...request, type: "fetchPgmrpl", address: [writerAddress(context.epoch)] };
      }),
      requestBaseline: emit(({ context, event }) => (
        { ...event as MessageOf<"pgmrpl">, type: "fetchBaseline", address: peersOf(context) }
      )),
      requestBlock: emit(({ context, event }) => {
        const { page } = event as MessageOf<"askForBlock">;
        return { type: "fetchBlock", page, at: lastApplied(context), address: peersOf(context) };
      }),
      sendBaseline: emit(({ context, event }) => replyTo(event, baselineReply(context, event))),
      sendPart: emit(({ context, event }) =>
        replyTo(event, partReply(context, event as PartRequest))
      ),
      sendGoodBlock: emit(({ context, event }) => replyTo(event, repairReply(context, event))),
      sendFenced: emit(({ context: { epoch }, event }) => (
        { type: "fenced", epoch, ...stampOf(event), address: senderOf(event) }
      )),
      sendLog: emit(({ context, event }) => replyTo(event, logReply(context, event))),
      sendWrittenBack: emit(({ context, event }) =>
        replyTo(event, writtenBackReply(context, event))
      ),
      sendEntered: emit(({ context, event }) => replyTo(event, enteredReply(context, event))),
      sendReport: emit(({ context, event }) => ({
        type: "reported",
        membership: context.membership,
        report: reportOf(context),
        address: senderOf(event),
      })),
      sendTruncated: emit(({ context: { epoch }, event }) => (
        { type: "truncated", epoch, ...stampOf(event), address: senderOf(event) }
      )),
      startCoalescing: emitAll(({ context }) => {
        const last = lastApplied(context);
        const unapplied = context.hotLog.filter(({ lsn }) => lsn > last && lsn <= context.scl);
        return [
          ...unapplied.map(() => toSelf({ type: "coalesce" })),
          toSelf({ type: "stage" }),
          toSelf({ type: "expire" }),
        ];
      }),
      applyNext: assign(({ context }) => {
        const next = nextToApply(context);
        return next === undefined ? {} : { applied: [...context.applied, next] };
      }),
      writeBlock: assign(({ context }) => withRecordInBlock(context)),
      sendBlock: emit(({ context, event }) => replyTo(event, blockReply(context, event))),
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
      sendTruncation: emit(({ context, event }) => {
        const { truncationEpoch: epoch, annulled: ranges, membership } = context;
        const address = event.type === "digest" ? senderOf(event) : peersOf(context);
        return { type: "truncate", epoch, ranges, ...membershipStamp(membership), address };
      }),
      sendShared: emit(({ context, event }) => {
        const request = event as ForkRequest;
        const address = [inVolume(request.clone, context.home.name)];
        return { type: "inherit", contents: sharedUpTo(context, request), address };
      }),
      sendForked: emit({ type: "forked", address: [CLONER] }),
      // The segment may have changed since it was forked, so it keeps its contents.
      repeatForked: emit({ type: "forked", address: [CLONER] }),
      takeShared: assign(({ event }) => event.type === "inherit" ? event.contents : {}),
      occupyLayer: emitAll(({ context }) => toLayers(context, { type: "occupy" })),
      shareLayers: emitAll(({ context, event }) =>
        toLayers(context, {
          type: "share",
          source: senderOf(event)[0]!,
          upto: lastRecordOf(context),
        })
      ),
      advanceVersion: emitAll(({ context, context: { collected, annulled } }) =>
        toLayers(context, { type: "advance", at: collected, annulled })
      ),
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
      keepHidden: assign(({ context: { hidden }, event }) =>
        event.type === "hide" ? { hidden: sortedByLsn([...hidden, event.record]) } : {}
      ),
      enterMembership: assign(({ context, event }) => withMembership(context, stampOf(event))),
      dropAll: assign(({ context }) => withoutContents(context)),
      exit: emit(({ context: { home } }) => (
        { type: "exit", address: [controlPlaneAddress(home.pg), HOST] }
      )),
    },
  });
}

/** A message to the layers of the segment's node. A tail segment has no pages, and so no layers. */
function toLayers({ home }: SegmentContext, message: MessageTo<"layers">): Emitted[] {
  return home.kind === "full" ? [{ ...message, address: [layersAddress(home.name)] }] : [];
}

/** Is an event the timer `poll`, and no request to ask one peer? */
function isTick(event: SegmentEvent): boolean {
  return event.type === "poll" && event.peer === undefined;
}

function hasReceived(context: SegmentContext, lsn: Lsn): boolean {
  return holds(context, lsn) || context.incoming.some((record) => record.lsn === lsn);
}

function isOfNoOlderMembership(args: { context: SegmentContext; event: SegmentEvent }): boolean {
  const { context, event } = args;
  return ("membership" in event ? event.membership : FIRST_EPOCH) >= context.membership;
}

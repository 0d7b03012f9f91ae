/**
 * The writer: the one instance that allocates LSNs, learns what is durable, and acknowledges
 * commits. Source: S17 §4.1-4.2, S18 §2.2-2.3.
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "./chart.ts";
import { vclOf, vdlOf } from "./log_points.ts";
import { knownEpoch, type MembersReply } from "./configuration.ts";
import type { VolumeEvent } from "./volume.ts";
import type { JoinRequest, ReadPointReport, ReplicaEvent } from "./replica.ts";
import type { SegmentEvent } from "./segment_state.ts";
import {
  FIRST_EPOCH,
  type InstanceId,
  type Lsn,
  MAX_REPLICAS,
  type MembershipStamp,
  membershipStamp,
  NO_LSN,
  omit,
  type PageId,
  type PgId,
} from "./terms.ts";
import {
  acknowledgeCommitsWhere,
  type Acknowledgement,
  allocationLimit,
  chunkAfter,
  groupEndsAt,
  hasQuorum,
  knownAfterAck,
  mtrAfter,
  NEW_VOLUME,
  nextAcknowledged,
  nextCompensation,
  nextMtr,
  openedFrom,
  pgclOfEachGroup,
  pgmrplOf,
  type RecordRequest,
  recordRequest,
  trimmed,
  withLsns,
  withoutAcksOf,
  type WorkloadRecord,
  type WriterConfig,
  type WriterContext,
  type WriterStart,
} from "./writer_state.ts";

/** Events that a writer ignores while not open. */
const IGNORED_EVENTS = ignoring(
  "open allocate undo ack learn depose join hear miss submit keep trim",
);

/** Recomputes the log points and acknowledges commits after an update from the segments. */
const ADVANCE_POINTS = ["advancePgcl", "advanceVcl", "advanceVdl", "acknowledgeCommits"] as const;

/** The writer machine of a volume and a workload. */
export const writer = (config: WriterConfig) =>
  rules(config).createMachine({
    id: "writer",
    initial: "closed",
    context: {
      start: NEW_VOLUME,
      batch: [],
      log: [],
      acks: {},
      pgcl: Object.fromEntries(Object.keys(config.groups).map((pg) => [pg, NO_LSN])),
      vcl: NO_LSN,
      vdl: NO_LSN,
      commitQueue: [],
      acknowledged: [],
      replicaReadPoints: {},
      members: {},
      previousIncarnations: [],
    },
    // Messages may arrive long after they were sent, even when another writer is open.
    on: {
      tellRecord: { guard: "hasRecord", actions: "sendRecord" },
      tellPgmrpl: { actions: "sendPgmrpl" },
      fetchPgmrpl: { actions: "answerPgmrpl" },
      tellMtr: { guard: "hasMtr", actions: "sendMtr" },
      tellVdl: { guard: "hasReached", actions: "sendVdl" },
      tellRead: { actions: "sendRead" },
      tellWindow: { guard: "hasReached", actions: "sendWindow" },
      tellFork: { guard: "hasReached", actions: "sendFork" },
      tellCommit: { guard: "hasCommit", actions: "sendCommit" },
    },
    states: {
      closed: {
        on: {
          ...IGNORED_EVENTS,
          open: { target: "open", actions: ["startFrom", "cutBatch"] },
        },
      },
      open: {
        on: {
          // The instance crashed and recovered the volume again.
          open: { guard: "isRecovered", actions: ["startFrom", "cutBatch"] },
          allocate: {
            guard: and(["hasBatch", "isWithinLal"]),
            actions: ["allocateBatch", "queueCommits", "cutBatch"],
          },
          undo: {
            guard: and(["hasCompensation", "isUndoWithinLal"]),
            actions: ["allocateCompensation", "sendUndone", "cutBatch"],
          },
          ack: {
            guard: "isOfThisMembership",
            actions: ["countAck", ...ADVANCE_POINTS],
          },
          learn: { guard: "isNewMembership", actions: ["learnMembership", "forgetAcks"] },
          submit: { actions: "takeBatch" },
          keep: { actions: "moveWindow" },
          trim: { actions: "trimLog" },
          join: { guard: "hasRoom", actions: ["gatherReadPoint", "sendStart"] },
          hear: { guard: "isNewReadPoint", actions: "gatherReadPoint" },
          miss: { actions: "forgetReader" },
          depose: { target: "deposed", actions: "loseAcks" },
        },
      },
      // The writer has died, or another writer has opened the volume.
      deposed: { on: IGNORED_EVENTS },
    },
    meta: guardsSay({
      isOfThisMembership:
        "Only acks of this membership epoch count: a segment may have been replaced (derived from S18 §4.1).",
      isNewMembership: "Only a newer membership replaces the known one (a choice of the model).",
      isRecovered: "The volume is opened by a recovery (a choice of the model).",
      hasBatch: "The writer writes only the changes of the scope (a bound of the model).",
      isWithinLal: "No LSN is allocated more than LAL above VDL (S17 §4.2.1).",
      hasCompensation: "There must be a change left to undo (a choice of the model).",
      isUndoWithinLal:
        "No undo record is allocated more than LAL above VDL (derived from S17 §4.2.1).",
      hasRoom: "A volume has at most 15 replicas (S17 §4.2.4).",
      isNewReadPoint: "A read point is noted only if it has changed (a choice of the model).",
      hasRecord: "Only a record that was written can arrive (a choice of the model).",
      hasMtr: "Only an MTR that was written reaches a replica (a choice of the model).",
      hasReached: "The writer announces only a VDL that it has reached (S18 §3.4).",
      hasCommit:
        "A replica learns of acknowledged commits in commit order (a choice of the model).",
    }),
  });

/** The events of a writer. */
export type WriterEvent =
  | { readonly type: "open"; readonly start?: WriterStart }
  | { readonly type: "allocate" | "undo" | "depose" | "trim" }
  /** A client has a mini-transaction that is not in the workload of the writer. */
  | { readonly type: "submit"; readonly mtr: readonly WorkloadRecord[] }
  /** The metadata service has moved the start of the backtrack window. */
  | { readonly type: "keep"; readonly point: Lsn }
  | MembersReply
  | ({ readonly type: "ack" } & Acknowledgement & MembershipStamp)
  /** A replica opens the volume, reports its read point, or is gone. */
  | JoinRequest & { readonly from: InstanceId }
  | ReadPointReport & { readonly from: InstanceId }
  | { readonly type: "miss"; readonly replica: InstanceId }
  | PgmrplRequest
  | SendEvent;

/** A segment that wants a baseline as of `upto` asks for the lowest read point of its group. */
type PgmrplRequest = { readonly type: "fetchPgmrpl"; readonly pg: PgId; readonly upto: Lsn };

/**
 * Sends or resends a message, with delivery in the same step. A delay is modelled as a late send.
 */
type SendEvent =
  | {
    readonly type: "tellRecord";
    readonly lsn: Lsn;
    readonly pg: PgId;
    /** Whether the segment also persists the record in the same step. */
    readonly as: "receive" | "store";
  }
  | {
    readonly type: "tellPgmrpl";
    readonly pg: PgId;
    /** The lowest read point of this instance. Default: VDL. */
    readonly readPoint?: Lsn;
  }
  /** Asks a segment for a page as of VDL. */
  | { readonly type: "tellRead"; readonly page: PageId; readonly pg: PgId }
  /** Asks the metadata service to let the backtrack window start at a durable point. */
  | { readonly type: "tellWindow"; readonly vdl: Lsn }
  /** Asks segments to create the segments of a clone at a durable LSN. */
  | { readonly type: "tellFork"; readonly vdl: Lsn }
  /** Sends a replica the first MTR after the replica's last LSN. */
  | { readonly type: "tellMtr"; readonly after: Lsn }
  | { readonly type: "tellVdl"; readonly vdl: Lsn }
  /** Sends a replica the first acknowledged commit after the replica's last visible commit. */
  | { readonly type: "tellCommit"; readonly after: Lsn };

/** What a writer sends to segments, replicas and its recovery. */
type WriterMessage =
  | { readonly type: "undone"; readonly lsn: Lsn }
  | RecordRequest & { readonly type: "receive" | "store" }
  | Extract<SegmentEvent, { readonly type: "collect" | "pgmrpl" | "serve" | "fork" }>
  | Extract<VolumeEvent, { readonly type: "narrowWindow" }>
  | Extract<ReplicaEvent, { readonly type: "attach" | "stream" | "learn" | "note" }>;

/** The payload of an event that makes the writer send a message. */
type Asked<Type extends SendEvent["type"]> = Extract<SendEvent, { readonly type: Type }>;

function rules(config: WriterConfig) {
  return setup({
    types: {
      context: {} as WriterContext,
      events: {} as WriterEvent,
      emitted: {} as WriterMessage,
    },
    guards: {
      isOfThisMembership: ({ context, event }) =>
        event.type === "ack" &&
        (event.membership ?? FIRST_EPOCH) === knownEpoch(context.members, event.pg),
      isNewMembership: ({ context, event }) =>
        event.type === "learn" && event.membership > knownEpoch(context.members, event.pg),
      isRecovered: ({ event }) => event.type === "open" && event.start !== undefined,
      hasBatch: ({ context }) => context.batch.length > 0,
      // A mini-transaction is allocated as a whole, because a partial allocation could never reach
      // its CPL.
      isWithinLal: ({ context }) =>
        (context.batch.at(-1)?.lsn ?? NO_LSN) <= allocationLimit(context, config),
      hasCompensation: ({ context }) => nextCompensation(context).length > 0,
      isUndoWithinLal: ({ context }) =>
        (nextCompensation(context).at(-1)?.lsn ?? NO_LSN) <= allocationLimit(context, config),
      hasRoom: ({ context }) => Object.keys(context.replicaReadPoints).length < MAX_REPLICAS,
      isNewReadPoint: ({ context, event }) =>
        event.type === "hear" && context.replicaReadPoints[event.from] !== event.readPoint,
      hasRecord: ({ context, event }) =>
        event.type === "tellRecord" && recordRequest(context, event) !== undefined,
      hasMtr: ({ context, event }) =>
        event.type === "tellMtr" && mtrAfter(context, event.after).length > 0,
      hasReached: ({ context, event }) => "vdl" in event && event.vdl <= context.vdl,
      hasCommit: ({ context, event }) =>
        event.type === "tellCommit" && nextAcknowledged(context, event.after) !== undefined,
    },
    actions: {
      allocateBatch: assign(({ context }) => ({ log: [...context.log, ...context.batch] })),
      queueCommits: assign(({ context }) => ({
        commitQueue: [
          ...context.commitQueue,
          ...context.batch.flatMap(({ lsn, commits }) =>
            commits ? [{ txn: commits, scn: lsn }] : []
          ),
        ],
      })),
      startFrom: assign(({ context, event }) =>
        event.type === "open" && event.start !== undefined ? openedFrom(context, event.start) : {}
      ),
      learnMembership: assign(({ context: { members }, event }) => {
        const { pg, membership, configuration } = event as MembersReply;
        return { members: { ...members, [pg]: { membership, configuration } } };
      }),
      // Acks from the old membership epoch are dropped: they could form a quorum of the new members
      // for a record that a recovery has since annulled.
      forgetAcks: assign(({ context, event }) => ({
        acks: withoutAcksOf(context, config, (event as MembersReply).pg),
      })),
      takeBatch: assign(({ context, event }) =>
        event.type === "submit" ? { batch: withLsns(context, event.mtr) } : {}
      ),
      moveWindow: assign(({ context: { start }, event }) =>
        event.type === "keep" ? { start: { ...start, keepFrom: event.point } } : {}
      ),
      trimLog: assign(({ context }) => trimmed(context)),
      loseAcks: assign({ acks: {} }),
      cutBatch: assign(({ context }) => ({ batch: nextMtr(context, config) })),
      allocateCompensation: assign(({ context }) => ({
        log: [...context.log, ...nextCompensation(context)],
      })),
      sendUndone: emit(({ context: { log } }) =>
        ({ type: "undone", lsn: log.at(-1)!.undoes! }) as const
      ),
      countAck: assign(({ context, event }) => {
        if (event.type !== "ack") return {};
        return { acks: { ...context.acks, [event.segment]: knownAfterAck(context, event) } };
      }),
      advancePgcl: assign(({ context }) => ({
        pgcl: pgclOfEachGroup(context, config, (record) => hasQuorum(context, config, record)),
      })),
      advanceVcl: assign(({ context }) => ({
        vcl: vclOf(context.log, (pg) => context.pgcl[pg]!, context.start.vdl),
      })),
      advanceVdl: assign(({ context }) => ({
        vdl: vdlOf(context.log, context.vcl, context.start.vdl),
      })),
      acknowledgeCommits: assign(({ context }) =>
        acknowledgeCommitsWhere(context, ({ scn }) => scn <= context.vdl)
      ),
      // A replica that opens the volume reads as of VDL.
      gatherReadPoint: assign(({ context: { replicaReadPoints, vdl }, event }) => {
        if (event.type !== "join" && event.type !== "hear") return {};
        const readPoint = event.type === "hear" ? event.readPoint : vdl;
        return { replicaReadPoints: { ...replicaReadPoints, [event.from]: readPoint } };
      }),
      sendStart: emit(({ context, context: { vdl, members }, event }) => {
        const chunk = chunkAfter(context, (event as JoinRequest).after ?? vdl, vdl);
        const groupEnds = groupEndsAt(context, vdl);
        return { type: "attach", vdl, groupEnds, members, ...chunk } as const;
      }),
      sendRead: emit(({ context, context: { vdl: at, start: { epoch }, members }, event }) => {
        const { page, pg } = event as Asked<"tellRead">;
        const needs = groupEndsAt(context, at)[pg] ?? NO_LSN;
        const stamp = membershipStamp(knownEpoch(members, pg));
        return { type: "serve", page, at, needs, epoch, ...stamp } as const;
      }),
      sendWindow: emit(({ context: { start: { epoch } }, event }) =>
        ({ type: "narrowWindow", point: (event as Asked<"tellWindow">).vdl, epoch }) as const
      ),
      sendFork: emit(({ context: { start: { epoch, annulled: ranges } }, event }) =>
        ({ type: "fork", at: (event as Asked<"tellFork">).vdl, epoch, ranges }) as const
      ),
      forgetReader: assign(({ context: { replicaReadPoints }, event }) =>
        event.type === "miss" ? { replicaReadPoints: omit(replicaReadPoints, event.replica) } : {}
      ),
      sendRecord: emit(({ context, event }) => {
        const asked = event as Asked<"tellRecord">;
        return { type: asked.as, ...recordRequest(context, asked)! };
      }),
      sendPgmrpl: emit(({ context, event }) => {
        const { pg, readPoint } = event as Asked<"tellPgmrpl">;
        const pgmrpl = pgmrplOf(context, pg, readPoint);
        return { type: "collect", pgmrpl, epoch: context.start.epoch } as const;
      }),
      answerPgmrpl: emit(({ context, event }) => {
        const { pg, upto } = event as PgmrplRequest;
        return { type: "pgmrpl", upto, pgmrpl: pgmrplOf(context, pg) } as const;
      }),
      sendMtr: emit(({ context, event }) => {
        const { after } = event as Asked<"tellMtr">;
        const cpl = mtrAfter(context, after).at(-1)!.lsn;
        return { type: "stream", ...chunkAfter(context, after, cpl) } as const;
      }),
      sendVdl: emit(({ context: { start: { epoch } }, event }) => {
        const { vdl } = event as Asked<"tellVdl">;
        return { type: "learn", vdl, epoch } as const;
      }),
      sendCommit: emit(({ context, event }) => {
        const { after } = event as Asked<"tellCommit">;
        const scn = nextAcknowledged(context, after)!;
        return { type: "note", scn, epoch: context.start.epoch } as const;
      }),
    },
  });
}

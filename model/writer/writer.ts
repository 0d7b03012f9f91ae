/**
 * The writer: the one instance that allocates LSNs, learns what is durable, and acknowledges
 * commits. Source: S17 §4.1-4.2, S18 §2.2-2.3.
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { ignoring } from "../bounded_system.ts";
import { vclOf, vdlOf } from "../log_points.ts";
import type { MembersReply } from "../membership/membership_state.ts";
import { groupEndsOf, type ReadPointReport, type ReplicaEvent } from "../replica/replica.ts";
import type { SegmentEvent } from "../segment/segment_state.ts";
import {
  FIRST_EPOCH,
  type InstanceId,
  type Lsn,
  MAX_REPLICAS,
  type MembershipStamp,
  NO_LSN,
  omit,
  type PgId,
} from "../terms.ts";
import {
  acknowledgeCommitsWhere,
  type Acknowledgement,
  allocationLimit,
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
  type WriterConfig,
  type WriterContext,
  type WriterStart,
} from "./writer_state.ts";

/** What happens to a writer. */
export type WriterEvent =
  | { readonly type: "open"; readonly start?: WriterStart }
  | { readonly type: "allocate" | "undo" | "depose" }
  | MembersReply
  | ({ readonly type: "ack" } & Acknowledgement & MembershipStamp)
  /** A replica opens the volume, reports its read point, or is gone. */
  | { readonly type: "join"; readonly from: InstanceId }
  | ReadPointReport & { readonly from: InstanceId }
  | { readonly type: "miss"; readonly replica: InstanceId }
  | PgmrplRequest
  | SendEvent;

/** A segment that wants a baseline as of `upto` asks for the lowest read point of its group. */
type PgmrplRequest = { readonly type: "fetchPgmrpl"; readonly pg: PgId; readonly upto: Lsn };

/** Sends or resends a message and delivers it in one step: a delay is modelled as a late send. */
type SendEvent =
  | {
    readonly type: "tellRecord";
    readonly lsn: Lsn;
    readonly pg: PgId;
    /** Whether the segment stores it in the same step. */
    readonly as: "receive" | "store";
  }
  | {
    readonly type: "tellPgmrpl";
    readonly pg: PgId;
    /** The lowest read point of this instance; absent: VDL. */
    readonly readPoint?: Lsn;
  }
  /** Sends a replica the next MTR after the last LSN that it has. */
  | { readonly type: "tellMtr"; readonly after: Lsn }
  | { readonly type: "tellVdl"; readonly vdl: Lsn }
  /** Sends a replica the next acknowledged commit after the last one that it shows. */
  | { readonly type: "tellCommit"; readonly after: Lsn };

/** What a writer sends to segments, replicas and its recovery. */
type WriterMessage =
  | { readonly type: "undone"; readonly lsn: Lsn }
  | RecordRequest & { readonly type: "receive" | "store" }
  | Extract<SegmentEvent, { readonly type: "collect" | "pgmrpl" }>
  | Extract<ReplicaEvent, { readonly type: "attach" | "stream" | "learn" | "note" }>;

/** The data of an event that has the writer send something. */
type Asked<Type extends SendEvent["type"]> = Extract<SendEvent, { readonly type: Type }>;

/** Events that a writer ignores unless it is open. */
const IGNORED_EVENTS = ignoring("open allocate undo ack learn depose join hear miss");

/** Recomputes the points and acknowledges commits, after news of the segments. */
const ADVANCE_POINTS = ["advancePgcl", "advanceVcl", "advanceVdl", "acknowledgeCommits"] as const;

/** The writer machine of a volume and a workload. */
export const writer = (config: WriterConfig) =>
  setup({
    types: {
      context: {} as WriterContext,
      events: {} as WriterEvent,
      emitted: {} as WriterMessage,
    },
    guards: {
      isOfThisMembership: ({ context, event }) =>
        event.type === "ack" && (event.membership ?? FIRST_EPOCH) === context.membership,
      isNewMembership: ({ context, event }) =>
        event.type === "learn" && event.quorumConfig.membership > context.membership,
      isRecovered: ({ event }) => event.type === "open" && event.start !== undefined,
      hasBatch: ({ context }) => context.batch.length > 0,
      // A mini-transaction is allocated as a whole: half of one could never reach its CPL.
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
      hasReached: ({ context, event }) => event.type === "tellVdl" && event.vdl <= context.vdl,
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
      learnMembership: assign(({ event }) => event.type === "learn" ? event.quorumConfig : {}),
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
      sendStart: emit(({ context: { vdl, log } }) => {
        const groupEnds = groupEndsOf(log.filter(({ lsn }) => lsn <= vdl));
        return { type: "attach", vdl, groupEnds } as const;
      }),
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
        return { type: "stream", records: mtrAfter(context, after) } as const;
      }),
      sendVdl: emit(({ event }) => {
        const { vdl } = event as Asked<"tellVdl">;
        return { type: "learn", vdl } as const;
      }),
      sendCommit: emit(({ context, event }) => {
        const { after } = event as Asked<"tellCommit">;
        return { type: "note", scn: nextAcknowledged(context, after)! } as const;
      }),
    },
  }).createMachine({
    id: "writer",
    meta: {
      guards: {
        isOfThisMembership:
          "Only acks of this membership epoch count: a copy may have been replaced (derived from S18 §4.1).",
        isNewMembership: "Only a newer membership replaces the known one (a choice of the model).",
        isRecovered: "The volume is opened by a recovery (a choice of the model).",
        hasBatch: "The writer writes only the changes of the scope (a bound of the model).",
        isWithinLal: "No LSN is given more than LAL above VDL (S17 §4.2.1).",
        hasCompensation: "There must be a change left to undo (a choice of the model).",
        isUndoWithinLal:
          "Undo, too, gets no LSN more than LAL above VDL (derived from S17 §4.2.1).",
        hasRoom: "A volume has at most 15 replicas (S17 §4.2.4).",
        isNewReadPoint: "A read point is noted only if it has changed (a choice of the model).",
        hasRecord: "Only a record that was written can arrive (a choice of the model).",
        hasMtr: "Only an MTR that was written reaches a replica (a choice of the model).",
        hasReached: "A replica hears only of a VDL that the writer has reached (S18 §3.4).",
        hasCommit:
          "A replica hears of acknowledged commits, in their order (a choice of the model).",
      },
    },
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
      membership: FIRST_EPOCH,
      configuration: null,
      previousIncarnations: [],
    },
    // Messages may arrive long after they were sent, even when another writer is open.
    on: {
      tellRecord: { guard: "hasRecord", actions: "sendRecord" },
      tellPgmrpl: { actions: "sendPgmrpl" },
      fetchPgmrpl: { actions: "answerPgmrpl" },
      tellMtr: { guard: "hasMtr", actions: "sendMtr" },
      tellVdl: { guard: "hasReached", actions: "sendVdl" },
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
          learn: {
            guard: "isNewMembership",
            actions: ["learnMembership", ...ADVANCE_POINTS],
          },
          join: { guard: "hasRoom", actions: ["gatherReadPoint", "sendStart"] },
          hear: { guard: "isNewReadPoint", actions: "gatherReadPoint" },
          miss: { actions: "forgetReader" },
          depose: "deposed",
        },
      },
      // Another writer is open.
      deposed: { on: IGNORED_EVENTS },
    },
  });

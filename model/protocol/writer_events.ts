/**
 * The events of a writer, and the typed helpers with which its regions write their rules.
 *
 * @module
 */
import { assign } from "xstate";
import type { MembersReply } from "./configuration.ts";
import { emitAll } from "./chart.ts";
import { type TimerEvent } from "./messages.ts";
import type { JoinRequest, PollRequest, ReadPointReport } from "./replica.ts";
import type { BlockReply, Rejection } from "./segment_messages.ts";
import type {
  GroupEnds,
  InstanceId,
  Lsn,
  MembershipStamp,
  PageId,
  PgId,
  SegmentId,
  VolumeId,
} from "./terms.ts";
import type {
  Acknowledgement,
  WorkloadRecord,
  WriterContext,
  WriterStart,
} from "./writer_state.ts";

/** The events of a writer. */
export type WriterEvent =
  | { readonly type: "open"; readonly start?: WriterStart }
  | { readonly type: "allocate" | "undo" | "depose" | "trim" }
  /** A client has a mini-transaction that is not in the workload of the writer. */
  | { readonly type: "submit"; readonly mtr: readonly WorkloadRecord[] }
  /** The metadata service has moved the start of the backtrack window. */
  | { readonly type: "keep"; readonly point: Lsn; readonly groupEnds?: GroupEnds }
  /** The metadata service asks for the fork point of a clone: `at`, or else VDL. */
  | {
    readonly type: "hold";
    readonly clone: VolumeId;
    readonly at?: Lsn;
    readonly groupEnds?: GroupEnds;
  }
  /** A clone no longer needs its fork point. */
  | { readonly type: "release"; readonly clone: VolumeId }
  | MembersReply
  | ({ readonly type: "ack" } & Acknowledgement & MembershipStamp)
  | Rejection
  | BlockReply
  /** A replica opens the volume, asks for the log, reports its read point, or is gone. */
  | (JoinRequest | PollRequest | ReadPointReport) & { readonly from: InstanceId }
  | { readonly type: "miss"; readonly replica: InstanceId }
  /** A segment that wants a baseline as of `upto` asks for the lowest read point of its group. */
  | { readonly type: "fetchPgmrpl"; readonly pg: PgId; readonly upto: Lsn }
  | TimerEvent<"resend" | "compact" | "probe" | "timeout">
  | SendEvent;

/** An event that only makes the writer send. A search models a late message as a late send. */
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
  /** Asks for a page as of VDL. Without `segment`, the writer chooses whom to ask. */
  | {
    readonly type: "tellRead";
    readonly page: PageId;
    readonly pg: PgId;
    readonly segment?: SegmentId;
    /** True if an earlier request got no answer. All full members are then asked. */
    readonly isRepeated?: boolean;
  }
  /** Asks the metadata service to let the backtrack window start at a durable point. */
  | { readonly type: "tellWindow"; readonly vdl: Lsn }
  /** Asks the metadata service to note a target for backtracks: `at`, or else VDL. */
  | { readonly type: "tellMark"; readonly at?: Lsn }
  /** Sends a replica the first MTR after the replica's last LSN. */
  | { readonly type: "tellMtr"; readonly after: Lsn }
  | { readonly type: "tellVdl"; readonly vdl: Lsn }
  /** Sends a replica the first acknowledged commit after the replica's last visible commit. */
  | { readonly type: "tellCommit"; readonly after: Lsn };

/** The writer's event of one type. */
export type WriterEventOf<Type extends string> = Extract<WriterEvent, { readonly type: Type }>;

/** The argument of a writer's guard. */
export interface WriterStep {
  readonly context: WriterContext;
  readonly event: WriterEvent;
}

/** XState's `assign`, for a writer. */
export const update = assign<WriterContext, WriterEvent, undefined, WriterEvent, never>;

/** {@link emitAll}, for a writer. */
export const send = emitAll<WriterContext, WriterEvent>;

/**
 * Move labels. A label describes a move as data, from which `spec/` derives the observable events.
 *
 * @module
 */
import type { LabelledMove } from "./bounded_system.ts";
import type { AzId, Epoch, InstanceId, Lsn, PageId, PgId, SegmentId } from "../protocol/terms.ts";

export type ActionLabel =
  | { readonly action: "create"; readonly lal: Lsn }
  | { readonly action: "allocate" | "undo" | "trim" | "narrowWindow" | "watch" }
  | {
    readonly action: "receive" | "store" | "writeBack";
    readonly segment: SegmentId;
    readonly lsn: Lsn;
  }
  | {
    readonly action: "gossip";
    readonly segment: SegmentId;
    readonly lsn: Lsn;
    /** The peer that has the record. */
    readonly from: SegmentId;
  }
  | {
    readonly action: "ack";
    readonly segment: SegmentId;
    readonly pg: PgId;
    readonly lsn: Lsn;
  }
  | {
    readonly action: "persist" | "sort" | "coalesce" | "stage" | "crash" | "restart" | "probe";
    readonly segment: SegmentId;
  }
  | { readonly action: "collect"; readonly segment: SegmentId; readonly pg: PgId }
  | { readonly action: "fence" | "truncate"; readonly segment: SegmentId; readonly epoch?: Epoch }
  | {
    readonly action: "recover";
    readonly step: "start" | "answer" | "compute" | "open" | "crash";
  }
  | { readonly action: "loseAz" | "regainAz"; readonly az: AzId }
  | { readonly action: "destroy"; readonly segments: readonly SegmentId[] }
  | { readonly action: "view" | "announce" }
  | { readonly action: "ask" | "look" | "evict"; readonly page: PageId }
  | { readonly action: "serve"; readonly segment: SegmentId; readonly page: PageId }
  | BlockActionLabel
  | ClusterActionLabel
  | ReplicaActionLabel
  | { readonly action: "propose" | "learn" }
  | { readonly action: "enter" | "discard" | "gossipRun"; readonly segment: SegmentId }
  | { readonly action: "hydrate"; readonly segment: SegmentId; readonly from: SegmentId };

export interface ClusterActionLabel {
  /** Marks a move that concerns the instances of a cluster. */
  readonly action: "cluster";
  /** The kind of cluster step. */
  readonly step:
    | "lose"
    | "attach"
    | "retier"
    | "choose"
    | "recreate"
    | "promote"
    | "pointWriter"
    | "pointReader"
    | "pointCustom";
  /** The instance that the step concerns. */
  readonly instance?: InstanceId;
}

/** The label of a move about one block of a segment. */
export type BlockActionLabel =
  | { readonly action: "damage" | "scrub"; readonly segment: SegmentId; readonly page: PageId }
  | {
    readonly action: "repair";
    readonly segment: SegmentId;
    readonly page: PageId;
    /** The peer that supplies the block for the repair. */
    readonly from: SegmentId;
  };

export type ReplicaActionLabel =
  & { readonly action: "replica"; readonly replica: InstanceId }
  & ReplicaAction;

export type ReplicaAction =
  | { readonly step: "attach" | "stream" | "learn" | "note" | "hear" | "crash" }
  | { readonly step: "fetch" | "evict"; readonly page: PageId }
  | { readonly step: "arrive"; readonly page: PageId; readonly segment: SegmentId }
  | { readonly step: "openView" | "closeView"; readonly view: string }
  | { readonly step: "read"; readonly view: string; readonly page: PageId };

export type StorageMove = LabelledMove<ActionLabel>;

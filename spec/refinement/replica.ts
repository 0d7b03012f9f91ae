/**
 * The refinement mapping of the model's replicas: the events of their states and steps.
 *
 * @module
 */
import type { GlobalState, LocalState } from "../../checker/mod.ts";
import {
  type InstanceId,
  lastLsnOf,
  type Lsn,
  NO_LSN,
  type PageId,
  pageOfRecord,
  type PgId,
  type ReplicaActionLabel,
} from "../../model/basics.ts";
import {
  isAttached,
  readPointOf,
  replicaIn,
  replicasOf,
  type StorageSystem,
  type VolumeContext,
} from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { pageAnswerOf, type StorageStep } from "./observable_system.ts";
import { writerLog } from "./finished_recoveries.ts";

/** The replicas that have opened the volume. */
export function attachedReplicas({ bounds }: StorageSystem, state: GlobalState): InstanceId[] {
  return replicasOf(bounds).filter((id) => isAttached(state, id));
}

/** The replicas that have crashed. */
export function crashedReplicas({ bounds }: StorageSystem, state: GlobalState): InstanceId[] {
  return replicasOf(bounds).filter((id) => state.part(id, isCrashed));
}

/** The events that describe a replica's VDL, its cache and its visible commits. */
export function replicaSummary(
  { bounds }: StorageSystem,
  state: GlobalState,
  instance: InstanceId,
): TraceEvent[] {
  const open = { kind: "open", instance, role: "replica" } as const;
  if (!replicasOf(bounds).includes(instance) || !isAttached(state, instance)) return [open];
  const { vdl, applied, noted, pages } = replicaIn(state, instance);
  const log = state.part("writer", writerLog);
  const txn = log.find(({ lsn }) => lsn === noted)?.commits;
  const last = log.find(({ lsn }) => lsn === applied);
  const applies: TraceEvent[] = last === undefined ? [] : [
    { kind: "apply", instance, lsn: applied },
    { kind: "cache", instance, page: pageOfRecord(last), lsn: applied, result: "dropped" },
  ];
  return [
    open,
    { kind: "replica-vdl", instance, lsn: noted },
    { kind: "replica-vdl", instance, lsn: vdl },
    ...txn === undefined ? [] : [{ kind: "commit-noted", instance, txn, scn: noted } as const],
    ...applies,
    // A trace shows only that a page was fetched, so the summary claims no more than that.
    ...Object.entries(pages).map(([page, at]) =>
      ({ kind: "read", instance, page, at, seg: "" }) as const
    ),
  ];
}

/**
 * The PGMRPL of each replica: the last record of group `pg` at or below the replica's read point.
 */
export function replicaReadPoints(
  system: StorageSystem,
  state: GlobalState,
  pg: PgId,
): Record<string, Lsn> {
  return Object.fromEntries(
    attachedReplicas(system, state).map((id) => [id, pgmrplOfReplica(state, id, pg)]),
  );
}

function pgmrplOfReplica(state: GlobalState, id: InstanceId, pg: PgId): Lsn {
  const readPoint = readPointOf(replicaIn(state, id));
  return lastLsnOf(state.part("writer", writerLog), pg, {}, readPoint);
}

const isCrashed = (replica: LocalState): boolean => replica.matches("crashed");

/** The events of a step that involves a replica. */
export function replicaEvents(step: StorageStep, label: ReplicaActionLabel): TraceEvent[] {
  const { replica } = label;
  switch (label.step) {
    case "attach":
      return replicaAttachEvents(step, replica);
    case "crash":
      return [{ kind: "crash", node: replica }];
    case "hear":
      return [];
    case "read":
      return [replicaReadEvent(step, label)];
    case "evict": {
      if (label.page in replicaIn(step.after, replica).pages) return [];
      const lsn = replicaIn(step.before, replica).pages[label.page]!;
      return [{ kind: "cache", instance: replica, page: label.page, lsn, result: "dropped" }];
    }
    default:
      return [...replicaStateEvents(step, label), ...replicaReadPointEvents(step, replica)];
  }
}

/** The events of a replica opening the volume and learning VDL. */
export function replicaAttachEvents(step: StorageStep, instance: InstanceId): TraceEvent[] {
  return [
    { kind: "open", instance, role: "replica" },
    { kind: "replica-vdl", instance, lsn: replicaIn(step.after, instance).vdl },
    ...replicaReadPointEvents(step, instance, true),
  ];
}

/** The events for the cache of a replica that is promoted to writer. */
export function cacheAfterPromotionEvents(step: StorageStep, instance: InstanceId): TraceEvent[] {
  if (!replicasOf(step.system.bounds).includes(instance)) return [];
  const old = replicaIn(step.before, instance).pages;
  const now = replicaIn(step.after, instance).pages;
  return Object.entries(old).map(([page, upto]): TraceEvent => {
    const result = page in now ? "kept" : "dropped";
    return {
      kind: "cache",
      instance,
      page,
      lsn: lastRecordOfPage(step, page, now[page] ?? upto),
      result,
    };
  });
}

function replicaStateEvents(step: StorageStep, label: ReplicaActionLabel): TraceEvent[] {
  const { replica: instance } = label;
  const old = replicaIn(step.before, instance);
  const now = replicaIn(step.after, instance);
  switch (label.step) {
    case "openView":
      return [{ kind: "read-view", instance, view: label.view, at: now.views[label.view]! }];
    case "closeView":
      if (label.view in now.views) return [];
      return [{
        kind: "read-view",
        instance,
        view: label.view,
        at: old.views[label.view]!,
        closed: true,
      }];
    case "note":
      return [commitNotedEvent(step, instance)];
    case "arrive": {
      const { page, segment: seg } = label;
      const { at, held } = old.fetching[page]!;
      const applied = held.filter((lsn) => lsn <= (now.pages[page] ?? NO_LSN));
      const lsn = lastRecordOfPage(step, page, at);
      return [
        { kind: "read", page, at, seg, instance, lsn },
        ...applied.map((lsn) => ({ kind: "apply", instance, lsn }) as const),
      ];
    }
    default:
      return [
        ...now.vdl === old.vdl ? [] : [{ kind: "replica-vdl", instance, lsn: now.vdl } as const],
        ...applyEvents(step, instance),
      ];
  }
}

/** The events for the records that a step applied to cached pages, in log order. */
function applyEvents({ before, after }: StorageStep, instance: InstanceId): TraceEvent[] {
  const old = replicaIn(before, instance);
  const now = replicaIn(after, instance);
  const hadUpto = (page: PageId) => old.pages[page] ?? old.vdl;
  return after.part("writer", writerLog).filter((record) => {
    const page = pageOfRecord(record);
    const upto = now.pages[page];
    return upto !== undefined && record.lsn > hadUpto(page) && record.lsn <= upto;
  }).map(({ lsn }) => ({ kind: "apply", instance, lsn }));
}

function commitNotedEvent({ after }: StorageStep, instance: InstanceId): TraceEvent {
  const { noted } = replicaIn(after, instance);
  const txn = after.part("writer", writerLog).find(({ lsn }) => lsn === noted)!.commits!;
  return { kind: "commit-noted", instance, txn };
}

type ReplicaReadAction = Extract<ReplicaActionLabel, { readonly step: "read" }>;

/** The event of a read on a replica. Changes newer than the view are undone in the result. */
function replicaReadEvent(
  step: StorageStep,
  { replica: instance, view, page }: ReplicaReadAction,
): TraceEvent {
  const at = replicaIn(step.before, instance).views[view]!;
  const upto = pageAnswerOf(step).lsn;
  const lsn = lastRecordOfPage(step, page, at < upto ? at : upto);
  return { kind: "read", page, at, instance, view, lsn };
}

/** The last record of a page up to a point. */
function lastRecordOfPage({ before }: StorageStep, page: PageId, upto: Lsn): Lsn {
  return before.part("writer", writerLog)
    .findLast((record) => pageOfRecord(record) === page && record.lsn <= upto)?.lsn ?? NO_LSN;
}

/** The events for a replica's PGMRPL, if the step moved it. */
function replicaReadPointEvents(
  { before, after }: StorageStep,
  instance: InstanceId,
  isNew = false,
): TraceEvent[] {
  const { groups }: VolumeContext = after.local("volume").context;
  return Object.keys(groups).flatMap((pg): TraceEvent[] => {
    const lsn = pgmrplOfReplica(after, instance, pg);
    const isMoved = isNew || lsn !== pgmrplOfReplica(before, instance, pg);
    return isMoved ? [{ kind: "pgmrpl", pg, lsn, instance }] : [];
  });
}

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
  pageLsn,
  pageOfRecord,
  type PgId,
  type ProtocolStep,
} from "../../model/basics.ts";
import {
  followedWriter,
  isAttached,
  readPointOf,
  replicaIn,
  replicasOf,
  type StorageSystem,
} from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { type StorageStep } from "./observable_system.ts";
import { writerLog } from "./finished_recoveries.ts";

/** The replicas that have opened the volume. */
export function attachedReplicas({ bounds }: StorageSystem, state: GlobalState): InstanceId[] {
  return replicasOf(bounds).filter((id) => isAttached(state, id));
}

/** The replicas that have crashed. */
export function crashedReplicas({ bounds }: StorageSystem, state: GlobalState): InstanceId[] {
  return replicasOf(bounds).filter((id) => state.part(id, isCrashed));
}

/** The log of the writer that a replica follows. */
const followedLog = (state: GlobalState, id: InstanceId) =>
  state.part(followedWriter(state, id), writerLog);

/** The events that describe a replica's VDL, its cache and its visible commits. */
export function replicaSummary(
  { bounds }: StorageSystem,
  state: GlobalState,
  instance: InstanceId,
): TraceEvent[] {
  const open = { kind: "open", instance, role: "replica" } as const;
  if (!replicasOf(bounds).includes(instance) || !isAttached(state, instance)) return [open];
  const { vdl, applied, noted, pages } = replicaIn(state, instance);
  const log = followedLog(state, instance);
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
    ...Object.entries(pages).map(([page, block]) =>
      ({ kind: "read", instance, page, at: pageLsn(block), seg: "" }) as const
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
  return lastLsnOf(followedLog(state, id), pg, {}, readPoint);
}

const isCrashed = (replica: LocalState): boolean => replica.matches("crashed");

/** The events of a replica's step that take the writer's log: a visible commit, and its PGMRPLs. */
export function replicaEvents(
  { system, before, after }: StorageStep,
  { actor: instance, event: { type } }: ProtocolStep,
): TraceEvent[] {
  if (!isAttached(after, instance)) return [];
  const { noted } = replicaIn(after, instance);
  if (type === "note") {
    const txn = followedLog(after, instance).find(({ lsn }) => lsn === noted)!.commits!;
    return [{ kind: "commit-noted", instance, txn }];
  }
  return Object.keys(system.bounds.volume.groups).flatMap((pg): TraceEvent[] => {
    const lsn = pgmrplOfReplica(after, instance, pg);
    const isMoved = type === "attach" || lsn !== pgmrplOfReplica(before, instance, pg);
    return isMoved ? [{ kind: "pgmrpl", pg, lsn, instance }] : [];
  });
}

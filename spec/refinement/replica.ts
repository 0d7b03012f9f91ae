/**
 * The refinement mapping of the model's replicas: the events of their states and steps.
 *
 * @module
 */
import type { GlobalState } from "../../checker/mod.ts";
import {
  type InstanceId,
  lastLsnOf,
  type Lsn,
  type PgId,
  type ProtocolStep,
} from "../../model/basics.ts";
import { followedWriter, isAttached, readPointOf, replicaIn } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { type StorageStep } from "./observable_system.ts";
import { writerLog } from "./finished_recoveries.ts";

/** The log of the writer that a replica follows. */
const followedLog = (state: GlobalState, id: InstanceId) =>
  state.part(followedWriter(state, id), writerLog);

function pgmrplOfReplica(state: GlobalState, id: InstanceId, pg: PgId): Lsn {
  const readPoint = readPointOf(replicaIn(state, id));
  return lastLsnOf(followedLog(state, id), pg, {}, readPoint);
}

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

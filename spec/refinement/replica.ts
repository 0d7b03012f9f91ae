/**
 * The events of a replica's steps that depend on the writer's log.
 *
 * @module
 */
import type { GlobalState, LocalState } from "../../model/checker/mod.ts";
import { type InstanceId, lastLsnOf, type ProtocolStep } from "../../model/basics.ts";
import { followedWriter, readPointOf } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { type StorageStep } from "./observable_system.ts";
import { writerLog } from "./finished_recoveries.ts";

/** The log of the writer that a replica follows. */
const followedLog = (state: GlobalState, id: InstanceId) =>
  state.part(followedWriter(state, id), writerLog);

/**
 * The events of a replica's step that take the writer's log: a visible commit, and its PGMRPLs. One
 * move may hold several steps of a replica, such as a request and its answer, so each step is compared
 * with the one before it.
 */
export function replicaEvents(
  { system, after }: StorageStep,
  { actor: instance, event: { type }, before: old, after: now }: ProtocolStep,
): TraceEvent[] {
  if (!now.matches("attached")) return [];
  const log = followedLog(after, instance);
  if (type === "note") {
    const txn = log.find(({ lsn }) => lsn === now.context.noted)!.commits!;
    return [{ kind: "commit-noted", instance, txn }];
  }
  return Object.keys(system.bounds.volume.groups).flatMap((pg): TraceEvent[] => {
    const pgmrplIn = ({ context }: LocalState) => lastLsnOf(log, pg, {}, readPointOf(context));
    const lsn = pgmrplIn(now);
    const isMoved = type === "attach" || lsn !== pgmrplIn(old);
    return isMoved ? [{ kind: "pgmrpl", pg, lsn, instance }] : [];
  });
}

/**
 * A cluster in virtual time for tests, with an operator and a client.
 *
 * @module
 */
import { assert } from "@std/assert";
import type { ClusterStatus, VolumeStatus } from "../../control/status.ts";
import { CLUSTER_LIMITS, CONTROL, FIRST_NODES } from "../../directory.ts";
import { CORRECT_RULES } from "../../host/host.ts";
import type { SqliteSession } from "../../sql/session.ts";
import { splitStatements } from "../../sql/statements.ts";
import { VIRTUAL_CONTROL, VirtualCluster, type VirtualOptions } from "../cluster.ts";

export const OPTIONS: VirtualOptions = {
  ...CORRECT_RULES,
  seed: 1,
  firstVolume: "main",
  prices: { latency: 1, sync: 1, byte: 0 },
  limits: CLUSTER_LIMITS,
  window: 3600,
  retention: 3600,
  bucketFailures: 0,
};

export const PROCESSES: readonly string[] = [CONTROL, ...FIRST_NODES, "i1", "i2"];

/** Runs a test as the operator of a cluster whose writer is open. No process may end by an error. */
export async function withCluster(
  test: (cluster: VirtualCluster, writer: string) => Promise<void>,
  options: Partial<VirtualOptions> = {},
): Promise<void> {
  using cluster = await VirtualCluster.create({ ...OPTIONS, ...options });
  for (const name of PROCESSES) cluster.start(name);
  await cluster.time.advance(500);
  await cluster.run(async () => await test(cluster, (await writerOf(cluster))!));
  assert(cluster.errors.length === 0, `${cluster.errors}`);
}

export async function statusOfVolume({ peers }: VirtualCluster): Promise<VolumeStatus> {
  return (await peers.call<ClusterStatus>(VIRTUAL_CONTROL, "status", {})).volumes[0]!;
}

export async function writerOf(cluster: VirtualCluster): Promise<string | undefined> {
  return (await statusOfVolume(cluster)).writer?.instance;
}

/** Runs statements on a session, and returns the first value of the last. */
export async function valueOn(session: SqliteSession, sql: string): Promise<unknown> {
  let value: unknown;
  for (const statement of splitStatements(sql)) value = (await session.run(statement)).rows[0]?.[0];
  return value;
}

/** Runs statements on an instance, and returns the first value of the last. */
export function runOn(cluster: VirtualCluster, instance: string, sql: string, patience = 60_000) {
  return cluster.sql(instance, { volume: "main", patience, work: (one) => valueOn(one, sql) });
}

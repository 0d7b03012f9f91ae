/**
 * The baseline of `soak_bench.ts`: etcd on the testbed, with bare client loops as its only
 * maintenance. A loop runs in the testbed's process, without faults, history or checks.
 *
 * @module
 */
import { leaderOf, transactOnMember } from "../conformance/drive/stores/etcd/client.ts";
import etcd from "../conformance/drive/stores/etcd/mod.ts";
import { MAX_VALUE_SIZE } from "../conformance/drive/schedule/plan.ts";
import { Workload } from "../conformance/drive/run/workload/workload.ts";
import type { Cluster } from "../conformance/drive/api/define_store.ts";

/** The lengths of the runs. Unit: seconds. */
export const LENGTHS = { short: 40, long: 200 };
export const CLIENTS = 16;
export const KEYS = 256;

/** Sends the transactions of a soak for some seconds, and prints the number of commits. */
async function loop(cluster: Cluster, seconds: number): Promise<void> {
  const leader = await leaderOf(cluster);
  const followers = cluster.nodes.filter((node) => node !== leader);
  const abilities = { transactionSize: 4, deletes: false, overwrites: false };
  const workload = new Workload(1, abilities, { keys: KEYS, maxValueSize: MAX_VALUE_SIZE });
  const end = performance.now() + seconds * 1000;
  let commits = 0;
  await Promise.all(Array.from({ length: CLIENTS }, async (_, client) => {
    while (performance.now() < end) {
      const isOnReplica = workload.drawsReplica("v1");
      const operations = isOnReplica ? workload.reads("v1") : workload.mixed("v1");
      const begun = workload.begin("v1", operations);
      const node = isOnReplica ? followers[client % followers.length]! : leader;
      await transactOnMember(node, operations, isOnReplica, new AbortController().signal);
      begun.end("ok");
      if (operations.some(([kind]) => kind === "append")) commits++;
    }
  }));
  console.error(`${commits} commits`);
}

export default {
  ...etcd,
  recoverySeconds: 2 * LENGTHS.long,
  maintenance: {
    short: (cluster: Cluster) => loop(cluster, LENGTHS.short),
    long: (cluster: Cluster) => loop(cluster, LENGTHS.long),
  },
};

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { instance, lifecycle } from "../../../model/service/mod.ts";
import { CLUSTER_STATUSES, INSTANCE_STATUSES } from "../../../traces/mod.ts";
import { type ClusterStatus, mayStatusFollow } from "../../monitor/facts/lifecycle.ts";
import { testCases } from "../../testing/case_table.ts";

const KINDS = "cluster-status,instance-status,admin,snapshot,delete-volume,write,commit-acked";

const is = (status: string) => `cluster-status status=${status}`;
const turns = (instance: string, status: string) =>
  `instance-status instance=${instance} status=${status}`;
const asks = (request: string) => `admin request=${request}`;
const on = (day: number, status: string, by = "m") =>
  `${is(status)} by=${by} t=${day * 24 * 3600e6}`;
const TWO = [turns("w", "available writer"), turns("r1", "available")];
const GONE = [turns("w", "deleting"), turns("r1", "deleted")];
const DELETE = asks("delete-cluster snapshot=s");
const MODIFY = asks("modify-cluster");
const COMMIT = ["write lsn=1 pg=p0 prev=0 txn=t cpl commit", "commit-acked txn=t scn=1"];

// deno-fmt-ignore
testCases(`${KINDS}; profile=aurora`, ["initial lsn=0", ...TWO], [
  ["E3a", "violated", "a stopped cluster is modified", is("stopped"), MODIFY],
  ["E3a", "holds", "a cluster is modified while it is still stopping", is("stopping"), MODIFY],
  ["E3a", "not-applicable", "a request to modify a stopped cluster is rejected",
    is("stopped"), `${MODIFY} refused`],
  ["E3a", "not-applicable", "a stopped cluster is deleted", is("stopped"), DELETE],
  ["E9", "violated", "a stopped cluster is deleted with its stopped instances",
    is("stopping"), turns("r1", "stopped"), turns("w", "stopped"), is("stopped"), DELETE],
  ["E3b", "violated",
    "a cluster is still stopped eight days after it was first reported as stopped",
    on(1, "stopped"), on(5, "stopped"), on(9, "stopped")],
  ["E3b", "holds", "a cluster stops twice, for at most seven days each time",
    on(1, "stopped"), on(2, "available"), on(3, "stopped"), on(10, "stopped")],
  ["E3b", "not-applicable", "two nodes with different clocks report the cluster as stopped",
    on(1, "stopped"), on(9, "stopped", "n")],
  ["E3b", "not-applicable", "the start of a stopped cluster is recorded after eight days",
    on(1, "stopped"), on(9, "starting")],
  ["E7", "holds", "a reader repeats its `stopped` status while the cluster starts",
    is("stopping"), turns("r1", "stopped"), is("starting"), turns("r1", "stopped")],
  ["E7", "violated", "the writer stops while a reader is still stopping",
    turns("r1", "stopping"), turns("w", "stopped")],
  ["E7", "holds", "the writer stops while a reader is in a failed status",
    turns("r1", "incompatible-network"), turns("w", "stopped")],
  ["E7", "not-applicable", "a former writer stops after another instance has become the writer",
    turns("r1", "available writer"), turns("w", "stopping")],
  ["E7", "holds", "the cluster stops while a reader is being deleted",
    turns("r1", "deleting"), turns("w", "stopped"), is("stopped")],
  ["E7", "violated", "the cluster becomes available while a reader is stopped",
    is("starting"), turns("r1", "stopped"), is("available")],
  ["E8", "not-applicable", "a stop is requested before any status is recorded",
    asks("stop-cluster")],
  ["E7", "violated", "one instance stops while the cluster is available",
    is("available"), turns("r1", "stopping")],
  ["E7", "violated", "the cluster is stopped while its instances run",
    is("stopping"), is("stopped")],
  ["E8", "violated", "a cluster is stopped during a backup",
    is("backing-up"), asks("stop-cluster")],
  ["E8", "violated", "a member of a global database is stopped",
    "cluster global", asks("stop-cluster")],
  ["E8", "violated", "a serverless cluster is stopped", "cluster serverless", asks("stop-cluster")],
  ["E8", "holds", "a cluster with deletion protection is stopped",
    "cluster protected", asks("stop-cluster")],
  ["E9", "violated", "the name of the final snapshot is already taken",
    ...GONE, "snapshot name=s at=0", DELETE],
  ["E9", "violated", "a cluster is deleted while it still has a reader",
    turns("w", "deleting"), DELETE],
  ["E9", "holds", "the final snapshot reuses the name of a deleted snapshot",
    ...GONE, "snapshot name=s at=0", "delete-volume name=s", DELETE],
  ["E10", "violated", "the final snapshot lacks an acknowledged commit",
    ...COMMIT, DELETE, "snapshot name=s at=0"],
  ["E10", "not-applicable", "a snapshot other than the final one lacks a commit",
    ...COMMIT, DELETE, "snapshot name=x at=0"],
  ["E10", "violated", "a cluster is deleted with only a snapshot of another name",
    DELETE, "snapshot name=x at=0", is("deleted")],
  ["E10", "not-applicable", "the request for deletion with a final snapshot was rejected",
    `${DELETE} refused`, is("deleted")],
  ["E11", "violated", "an available cluster goes back to `creating`",
    is("available"), is("creating")],
]);

// deno-fmt-ignore
testCases("cluster-status,admin polled=cluster-status; profile=aurora", [], [
  ["E3a", "unknown", "a cluster is modified whose polled status was `stopped`",
    is("stopped"), MODIFY],
  ["E3b", "unknown", "two polls eight days apart both find the cluster stopped",
    on(1, "stopped"), on(9, "stopped")],
  ["E10", "not-applicable", "a cluster is deleted, and snapshots are not recorded",
    DELETE, is("deleted")],
  ["E11", "holds", "polling misses intermediate statuses",
    is("creating"), is("stopped"), is("deleted")],
  ["E11", "violated", "polling finds a cluster available after it was being deleted",
    is("deleting"), is("available")],
]);

testCases(
  KINDS,
  [],
  [[
    "E3a",
    "not-applicable",
    "a store other than Aurora modifies a stopped cluster",
    is("stopped"),
    MODIFY,
  ]],
);

const chart = lifecycle({ relations: [], protection: false });
const statuses = Object.keys(chart.states).filter((name) => name !== "absent");

/** The fields of a chart's state node that this test reads. */
interface Node {
  readonly on: Readonly<
    Record<string, readonly { readonly target?: readonly { key: string }[]; guard?: unknown }[]>
  >;
}

/** The statuses that are reachable from a status in the chart. */
function reachedFrom(status: string, reached: readonly string[] = [status]): readonly string[] {
  const { on } = (chart.states as unknown as Readonly<Record<string, Node>>)[status]!;
  const next = Object.values(on).flat()
    .filter(({ guard }) => !NEVER.includes(`${guard}`))
    .flatMap(({ target = [] }) => target.map(({ key }) => key))
    .filter((key) => !reached.includes(key));
  const all: readonly string[] = [...new Set([...reached, ...next])];
  return next.reduce((found, key) => [...new Set([...found, ...reachedFrom(key, found)])], all);
}

/** Guards that are always false, and exist only for mutants to replace. */
const NEVER = ["mayBeChanged", "mayBeDecrypted"];

describe("the modelled database cluster has the statuses and status changes that the trace format allows", () => {
  it("the modelled database cluster has exactly the lifecycle statuses that the trace format defines", () => {
    assertEquals(statuses.toSorted(), CLUSTER_STATUSES.toSorted());
  });

  it("the modelled database cluster reaches exactly the statuses that the status-change invariant allows", () => {
    for (const before of statuses as ClusterStatus[]) {
      const told = statuses.filter((after) => mayStatusFollow(before, after as ClusterStatus));
      assertEquals(reachedFrom(before).toSorted(), told.toSorted(), before);
    }
  });
});

it("a modelled database instance has only lifecycle statuses that the trace format defines", () => {
  const words: readonly string[] = INSTANCE_STATUSES;
  const own = Object.keys(instance.states).filter((name) => name !== "absent");
  assertEquals(own.filter((name) => !words.includes(name)), []);
});

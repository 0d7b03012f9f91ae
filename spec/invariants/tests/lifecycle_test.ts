import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { instance, lifecycle } from "../../../model/mod.ts";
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
const COMMIT = ["write lsn=1 pg=p0 prev=0 txn=t cpl commit", "commit-acked txn=t scn=1"];

testCases(`${KINDS}; profile=aurora`, ["initial lsn=0", ...TWO], [
  ["E3a", "violated", "deleted while stopped", is("stopped"), DELETE],
  ["E3a", "holds", "still stopping", is("stopping"), DELETE],
  ["E3a", "not-applicable", "rejected", is("stopped"), `${DELETE} refused`],
  [
    "E3b",
    "violated",
    "counted from the first line",
    on(1, "stopped"),
    on(5, "stopped"),
    on(9, "stopped"),
  ],
  [
    "E3b",
    "holds",
    "stopped twice",
    on(1, "stopped"),
    on(2, "available"),
    on(3, "stopped"),
    on(10, "stopped"),
  ],
  ["E3b", "not-applicable", "two clocks", on(1, "stopped"), on(9, "stopped", "n")],
  ["E3b", "not-applicable", "the start is recorded late", on(1, "stopped"), on(9, "starting")],
  [
    "E7",
    "holds",
    "a repeated status",
    is("stopping"),
    turns("r1", "stopped"),
    is("starting"),
    turns("r1", "stopped"),
  ],
  ["E7", "violated", "a reader is still stopping", turns("r1", "stopping"), turns("w", "stopped")],
  ["E7", "holds", "a failed reader", turns("r1", "incompatible-network"), turns("w", "stopped")],
  [
    "E7",
    "not-applicable",
    "a former writer",
    turns("r1", "available writer"),
    turns("w", "stopping"),
  ],
  [
    "E7",
    "holds",
    "a reader is being deleted",
    turns("r1", "deleting"),
    turns("w", "stopped"),
    is("stopped"),
  ],
  [
    "E7",
    "violated",
    "a reader is stopped",
    is("starting"),
    turns("r1", "stopped"),
    is("available"),
  ],
  ["E8", "not-applicable", "no status yet", asks("stop-cluster")],
  ["E7", "violated", "a single instance", is("available"), turns("r1", "stopping")],
  ["E7", "violated", "stopped while they run", is("stopping"), is("stopped")],
  ["E8", "violated", "busy", is("backing-up"), asks("stop-cluster")],
  ["E8", "violated", "global", "cluster global", asks("stop-cluster")],
  ["E8", "violated", "serverless", "cluster serverless", asks("stop-cluster")],
  ["E8", "holds", "protected", "cluster protected", asks("stop-cluster")],
  ["E9", "violated", "the name is taken", ...GONE, "snapshot name=s at=0", DELETE],
  ["E9", "violated", "a reader is left", turns("w", "deleting"), DELETE],
  [
    "E9",
    "holds",
    "the name is free again",
    ...GONE,
    "snapshot name=s at=0",
    "delete-volume name=s",
    DELETE,
  ],
  ["E10", "violated", "a commit is missing", ...COMMIT, DELETE, "snapshot name=s at=0"],
  ["E10", "not-applicable", "another snapshot", ...COMMIT, DELETE, "snapshot name=x at=0"],
  ["E10", "violated", "another snapshot", DELETE, "snapshot name=x at=0", is("deleted")],
  ["E10", "not-applicable", "a rejected request", `${DELETE} refused`, is("deleted")],
  ["E11", "violated", "created again", is("available"), is("creating")],
]);

testCases("cluster-status,admin polled=cluster-status; profile=aurora", [], [
  ["E3a", "unknown", "a polled status may be out of date", is("stopped"), DELETE],
  ["E3b", "unknown", "it may have run between two polls", on(1, "stopped"), on(9, "stopped")],
  ["E10", "not-applicable", "snapshots are not declared", DELETE, is("deleted")],
  ["E11", "holds", "polling misses statuses", is("creating"), is("stopped"), is("deleted")],
  ["E11", "violated", "no status leads back", is("deleting"), is("available")],
]);

testCases(KINDS, [], [["E3a", "not-applicable", "the policy is Aurora's", is("stopped"), DELETE]]);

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

describe("the chart of a cluster", () => {
  it("has the statuses that a trace can tell, and one before there is any", () => {
    assertEquals(statuses.toSorted(), CLUSTER_STATUSES.toSorted());
  });

  it("leads where an invariant says that statuses may lead", () => {
    for (const before of statuses as ClusterStatus[]) {
      const told = statuses.filter((after) => mayStatusFollow(before, after as ClusterStatus));
      assertEquals(reachedFrom(before).toSorted(), told.toSorted(), before);
    }
  });
});

describe("the chart of an instance", () => {
  it("has statuses that a trace can tell, and one before there is any", () => {
    const words: readonly string[] = INSTANCE_STATUSES;
    const own = Object.keys(instance.states).filter((name) => name !== "absent");
    assertEquals(own.filter((name) => !words.includes(name)), []);
  });
});

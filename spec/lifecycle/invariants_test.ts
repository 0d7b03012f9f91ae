import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { instance, lifecycle } from "../../model/mod.ts";
import { CLUSTER_STATUSES, INSTANCE_STATUSES } from "../../traces/mod.ts";
import { assertVerdict, expectVerdict, type Verdict } from "../testing/verdicts.ts";
import { type ClusterStatus, mayStatusFollow } from "./view.ts";

const KINDS = "cluster-status,instance-status,admin,snapshot,vdl,open,endpoint,crash";

const is = (status: string, more = "") => `cluster-status status=${status}${more}`;
const turns = (instance: string, status: string, more = "") =>
  `instance-status instance=${instance} status=${status}${more}`;
const asks = (request: string, more = "") => `admin request=${request}${more}`;
const two = [turns("w", "available", " writer"), turns("r1", "available")];

describe("a cluster that is stopped", () => {
  const expect = expectVerdict("E3", KINDS);

  it("is started, and nothing else is done to it", () => {
    expect("holds 1", is("stopped"), asks("start-cluster"), is("starting"));
    for (const request of ["modify-cluster", "create-instance", "delete-cluster"]) {
      const rest = request.endsWith("instance") ? " instance=r1" : "";
      expect("is accepted while the cluster is stopped", is("stopped"), asks(request, rest));
      expect("holds 1", is("stopped"), asks(request, `${rest} refused`));
      expect("unjudged", is("stopping"), asks(request, rest));
      expect("unjudged", is("stopped"), is("starting"), asks(request, rest));
    }
  });

  const at = (days: number, by = "m") => ` by=${by} t=${BigInt(days * 24 * 3600) * 1_000_000n}`;

  it("is started after seven days, by the clock of the recorder", () => {
    expect("holds 1", is("stopped", at(1)), is("stopped", at(8)));
    expect("more than seven days", is("stopped", at(1)), is("stopped", at(8.01)));
    expect("unjudged", is("stopped", at(1)), is("stopped", at(9, "n")));
    expect("unjudged", is("stopped"), is("stopped", at(9)));
  });

  it("may have been started and stopped again meanwhile, or be seen late", () => {
    const again = [is("stopped", at(1)), is("available", at(2)), is("stopped", at(3))];
    expect("holds 1", ...again, is("stopped", at(10)));
    expect("more than seven days", ...again, is("stopped", at(10.5)));
    expect("unjudged", is("stopped", at(1)), is("starting", at(9)));
  });
});

describe("instances", () => {
  const expect = expectVerdict("E7", KINDS, ...two);

  it("stop with their cluster, the writer last", () => {
    const readers = [turns("r1", "stopping"), turns("r1", "stopped")];
    const stopped = [is("stopping"), ...readers, turns("w", "stopping", " writer")];
    expect("holds 3", ...stopped);
    expect("r1 is stopped, and its cluster", is("available"), turns("r1", "stopped"));
    expect("w, which writes, is stopping befor", is("stopping"), turns("w", "stopping"));
    expect("before r1 stopped", is("stopping"), readers[0]!, turns("w", "stopped"));
    expect("unjudged", turns("r1", "stopped"));
    // The writer is known from its current status, or from its `open`.
    const now = turns("r1", "stopping", " writer");
    expect("r1, which writes, is stopping before w stopped", is("stopping"), now);
    const opened = ["open instance=r1 role=writer", is("stopping"), turns("r1", "stopping")];
    expect("r1, which writes, is stopping before w stopped", ...opened);
  });

  it("may be looked at now and then, and again when nothing has changed", () => {
    const all = ["r1", "w"].map((name) => turns(name, "stopped"));
    const stopped = [is("available"), is("stopping"), ...all, is("stopped")];
    expect("holds 4", ...stopped);
    expect("holds 4", ...stopped, ...all, is("starting"), ...all);
    expect("r1 is stopped, and its cluster", is("available"), ...all, is("stopping"));
  });

  it("are stopped when their cluster is, and none is when it is available", () => {
    const readers = [is("stopping"), turns("r1", "stopped")];
    expect("cluster is stopped, and its instance w is avail", ...readers, is("stopped"));
    const all = [...readers, turns("w", "stopped")];
    expect("holds 3", ...all, is("stopped"));
    expect("available, and its instance w is stopped", ...all, is("available"));
    expect("holds 1", is("starting"), is("available"));
  });

  it("that are out of order, or being deleted, are not waited for", () => {
    for (const status of ["failed", "incompatible-network", "deleting", "deleted"]) {
      const gone = [is("stopping"), turns("r1", status), turns("w", "stopped")];
      expect("holds 2", ...gone, is("stopped"));
    }
  });

  it("pass the role of the writer on", () => {
    const other = [turns("r1", "available", " writer"), is("stopping")];
    expect("holds 1", ...other, turns("w", "stopping"));
    expect(/r1, which writes, .* before w stopped/, ...other, turns("r1", "stopping"));
  });
});

describe("to stop a cluster", () => {
  const expect = expectVerdict("E8", KINDS);

  it("takes one that is available, and bound to no other", () => {
    expect("holds 1", "cluster protected", asks("stop-cluster"));
    expect("holds 1", is("available"), asks("stop-cluster"));
    expect("cluster is backing-up", is("backing-up"), asks("stop-cluster"));
    for (const relation of ["global", "replicates", "serverless"]) {
      expect("and is to be stopped", `cluster ${relation}`, asks("stop-cluster"));
      expect("holds 1", `cluster ${relation}`, asks("stop-cluster", " refused"));
      expect("holds 1", `cluster ${relation}`, "cluster", asks("stop-cluster"));
    }
  });

  it("is not judged where nothing is known of it, or for other reasons refused", () => {
    expect("unjudged", asks("stop-cluster"));
    expect("unjudged", is("available"), asks("stop-cluster", " refused"));
  });
});

describe("to delete a cluster", () => {
  const expect = expectVerdict("E9", KINDS);
  const deletes = asks("delete-cluster", " snapshot=s1");

  it("takes one without instances and protection", () => {
    expect("it is protected", "cluster protected", deletes);
    expect("and it has r1", ...two, turns("w", "deleting"), deletes);
    const going = [...two, turns("w", "deleting"), turns("r1", "deleted")];
    expect("holds 1", ...going, deletes);
    expect("holds 1", ...two, asks("delete-cluster", " refused"));
    expect("unjudged", deletes);
  });

  it("takes a name that is free for the final snapshot", () => {
    const taken = ["cluster", "snapshot name=s1 at=0", deletes];
    expect("there is a snapshot s1 already", ...taken);
    expect("holds 1", ...taken.slice(0, 2), asks("delete-cluster", " snapshot=s2"));
    expect("holds 1", ...taken.slice(0, 2), asks("delete-cluster"));
  });
});

describe("the final snapshot", () => {
  const expect = expectVerdict("E10", KINDS, "vdl lsn=7", asks("delete-cluster", " snapshot=s1"));

  it("has all, before the cluster is gone", () => {
    expect("holds 1", "snapshot name=s1 at=7", is("deleted"));
    expect("ends at LSN 6, and LSN 7 is durable", "snapshot name=s1 at=6");
    expect("there is no snapshot s1", "snapshot name=s2 at=7", is("deleted"));
    expect("unjudged", is("deleting"));
  });

  it("may be another than was asked for and refused", () => {
    const again = [asks("delete-cluster", " snapshot=s2"), "snapshot name=s2 at=7", is("deleted")];
    expect("holds 1", ...again);
    assertVerdict("unjudged", "E10", KINDS, asks("delete-cluster", " snapshot=s1 refused"));
  });
});

describe("the status of a cluster", () => {
  const expect = (expected: Verdict, ...statuses: readonly string[]) =>
    assertVerdict(expected, "E11", KINDS, ...statuses.map((status) => is(status)));

  it("leads where it may, whatever was missed between", () => {
    expect("holds 3", "creating", "stopped", "available", "deleted");
    expect("holds 2", "migrating", "migration-failed", "deleted");
    expect("holds 3", "creating", "creating", "cloning-failed", "deleting");
    const key = "inaccessible-encryption-credentials";
    expect("holds 2", "available", `${key}-recoverable`, "starting");
    expect("starting after it was inaccessible", `${key}-recoverable`, key, "starting");
  });

  it("does not begin again, and does not come back", () => {
    expect("is creating after it was available", "available", "creating");
    expect("is migrating after it was creating", "creating", "migrating");
    expect("migration-failed after it was available", "available", "migration-failed");
    expect("is available after it was deleting", "deleting", "available");
    expect("is modifying after it was cloning-failed", "cloning-failed", "modifying");
  });
});

describe("an instance that is stopped or gone", () => {
  it("is not where an endpoint should lead to, nor one that should follow a writer", () => {
    const opened = ["open instance=w role=writer", "open instance=r1 role=replica"];
    const to = (name: string, role: string) => `endpoint name=e role=${role} instances=${name}`;
    const expect = (expected: Verdict, ...lines: readonly string[]) =>
      assertVerdict(expected, "E1", KINDS, ...opened, ...lines, "end");
    expect("though r1 can read", to("w", "reader"));
    expect("unjudged", to("w", "reader"), turns("r1", "deleted"));
    expect("leads nowhere, but w writes", "endpoint name=e role=writer");
    expect("unjudged", turns("w", "deleted"), "endpoint name=e role=writer");
    expect("unjudged", turns("w", "stopped"), "endpoint name=e role=writer");
  });
});

const chart = lifecycle({ relations: [], protection: false });
const statuses = Object.keys(chart.states).filter((name) => name !== "absent");

/** A state of a chart, as far as it is looked at here. */
interface Node {
  readonly on: Readonly<
    Record<string, readonly { readonly target?: readonly { key: string }[]; guard?: unknown }[]>
  >;
}

/** What a status leads to in the chart, at once or later. */
function reachedFrom(status: string, reached: readonly string[] = [status]): readonly string[] {
  const { on } = (chart.states as unknown as Readonly<Record<string, Node>>)[status]!;
  const next = Object.values(on).flat()
    .filter(({ guard }) => !NEVER.includes(`${guard}`))
    .flatMap(({ target = [] }) => target.map(({ key }) => key))
    .filter((key) => !reached.includes(key));
  const all: readonly string[] = [...new Set([...reached, ...next])];
  return next.reduce((found, key) => [...new Set([...found, ...reachedFrom(key, found)])], all);
}

/** Rules that are there to be broken. */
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

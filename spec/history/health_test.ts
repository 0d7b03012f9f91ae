import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Tolerance } from "../../conformance/drive/protocol/protocol.ts";
import { type Fault, FAULTS } from "../schedule/faults.ts";
import { Layout } from "../../conformance/drive/schedule/node_sets.ts";
import { Health } from "../../conformance/drive/run/health.ts";

/** The health of three nodes in three AZs after some faults. */
function healthAfter(faults: Record<string, Fault>, down: Tolerance = "node"): Health {
  const layout = new Layout(["a", "b", "c"].map((name) => ({ name, az: name })));
  const health = new Health(layout, { down, wiped: "node" });
  for (const [node, fault] of Object.entries(faults)) health.harm(node, fault);
  return health;
}

describe("the fault injector tracks which faults each node can still get, and which the database must survive", () => {
  it("only compatible faults can be added to a faulty node, such as a power cut after a crash", () => {
    const after = (present: Fault) =>
      (Object.keys(FAULTS) as Fault[]).filter((next) =>
        healthAfter({ a: present }).admits("a", next)
      );
    assertEquals(after("crash"), ["cut-power", "wipe", "damage"]);
    assertEquals(after("fail-sync"), ["crash", "cut-power"]);
    assertEquals(after("partition"), ["cut-power"]);
    assertEquals(after("damage"), ["wipe"]);
    assertEquals(after("wipe"), []);
  });

  it("a database is required to commit only while no more nodes are unreachable than it claims to tolerate", () => {
    assertEquals(healthAfter({ a: "partition" }).isTolerated, true);
    assertEquals(healthAfter({ a: "cut-power", b: "pause" }).isTolerated, false);
  });

  it("a database is not required to commit during a disk fault, or a partial or one-way partition", () => {
    for (const fault of ["fill-disk", "fail-sync", "bridge", "block-in", "block-out"] as const) {
      assertEquals(healthAfter({ a: fault }).isTolerated, false, fault);
    }
  });

  it("a crashed writer that stores no data counts as a node against the tolerated outages", () => {
    assertEquals(healthAfter({ w1: "crash" }, "none").isTolerated, false);
    assertEquals(healthAfter({ w1: "crash" }).isTolerated, true);
    assertEquals(healthAfter({ w1: "crash", a: "crash" }).isTolerated, false);
    assertEquals(healthAfter({ w1: "crash", a: "crash" }, "az").isTolerated, true);
    assertEquals(healthAfter({ w1: "crash", w2: "crash" }, "az").isTolerated, false);
    assertEquals(healthAfter({ w1: "crash", w2: "crash", w3: "pause" }, "az+1").isTolerated, false);
  });

  it("a running node with a corrupted file counts against both the tolerated outages and data losses", () => {
    const health = healthAfter({ a: "damage", b: "crash" });
    health.faulty.delete("a");
    assertEquals(health.isTolerated, false);
    assertEquals([health.canLose(["a"]), health.canLose(["b"])], [true, false]);
  });
});

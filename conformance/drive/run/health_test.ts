import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Tolerance } from "../protocol/protocol.ts";
import { type Fault, FAULTS } from "../scenarios/faults.ts";
import { Layout } from "../scenarios/node_sets.ts";
import { Health } from "./health.ts";

/** The health of three nodes in three AZs after some faults. */
function healthAfter(faults: Record<string, Fault>, down: Tolerance = "node"): Health {
  const layout = new Layout(["a", "b", "c"].map((name) => ({ name, az: name })));
  const health = new Health(layout, { down, wiped: "node" });
  for (const [node, fault] of Object.entries(faults)) health.harm(node, fault);
  return health;
}

describe("the operator knows which faults a node can get, and which the store must tolerate", () => {
  it("a faulty node admits only the faults that may follow its present one", () => {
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

  it("a store must commit with as many nodes down or partitioned as it claims, and no more", () => {
    assertEquals(healthAfter({ a: "partition" }).isTolerated, true);
    assertEquals(healthAfter({ a: "cut-power", b: "pause" }).isTolerated, false);
  });

  it("no store must commit during a disk fault, or a partial or one-way partition", () => {
    for (const fault of ["fill-disk", "fail-sync", "bridge", "block-in", "block-out"] as const) {
      assertEquals(healthAfter({ a: fault }).isTolerated, false, fault);
    }
  });

  it("a writer that is no storage node counts as down only if the store tolerates no fault", () => {
    assertEquals(healthAfter({ writer: "crash", a: "crash" }).isTolerated, true);
    assertEquals(healthAfter({ writer: "crash" }, "none").isTolerated, false);
  });

  it("a node that runs with a damaged file counts both as down and as lost", () => {
    const health = healthAfter({ a: "damage", b: "crash" });
    health.faulty.delete("a");
    assertEquals(health.isTolerated, false);
    assertEquals([health.canLose(["a"]), health.canLose(["b"])], [true, false]);
  });
});

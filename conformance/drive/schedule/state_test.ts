import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { Health } from "../../../spec/history/mod.ts";
import { declarationsOf, diskStore } from "../testing/stores.ts";
import { faultNamed, FAULTS } from "../faults/of_nodes.ts";
import { stepText } from "./step.ts";
import { parseSchedule } from "./step_grammar.ts";
import { admits, ScheduleState } from "./state.ts";

const store = await declarationsOf(diskStore());

/** The steps that a generator may not add to a schedule, when it offers all of them in order. */
function rejectedOf(schedule: string): string[] {
  const state = new ScheduleState(store);
  return parseSchedule(schedule).filter((step) => !state.offer(step)).map(stepText);
}

describe("a generator of schedules takes only the steps that a store can carry out after the earlier ones", () => {
  it("only compatible faults can be added to a faulty node, such as a power cut after a crash", () => {
    const after = (f: string) => {
      const health = new Health(store);
      health.begin({ type: "invoke", f, node: "a", effect: faultNamed(f)!.effect })("ok", 1);
      return FAULTS.filter((next) => admits(health, "a", next)).map(({ name }) => name);
    };
    assertEquals(after("crash"), ["wipe", "cut-power", "damage", "revert-disk"]);
    assertEquals(after("fail-sync"), ["crash", "cut-power", "relaunch"]);
    assertEquals(after("partition"), ["cut-power"]);
    assertEquals(after("damage"), ["wipe"]);
    assertEquals(after("wipe"), []);
  });

  it("a schedule wipes no more disks at once than the store tolerates", () => {
    assertEquals(rejectedOf("wipe node1; wipe node2; heal all; wipe node3"), ["wipe node2"]);
  });

  it("a schedule names no mark and no volume that does not exist", () => {
    const steps = "backtrack v1 m1; mark v1 m2; clone v1 v2; backtrack v2 m2; delete v1; delete v2";
    assertEquals(rejectedOf(steps), ["backtrack v1 m1", "backtrack v2 m2", "delete v2"]);
  });

  it("a schedule asks for no operation while the store has no quorum", () => {
    assertEquals(rejectedOf("crash all-but-node1; mark v1 m1; heal all; mark v1 m2"), [
      "mark v1 m1",
    ]);
  });
});

import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type Claims, covers, type Tolerance } from "../../../spec/history/mod.ts";
import { diskStore, majorityStore, resultOf, runOf } from "../testing/stores.ts";
import { NodeLayout, type NumberedSet } from "./node_sets.ts";
import type { Injection } from "./step.ts";
import { parseStep } from "../steps/mod.ts";

/** Nodes whose availability zone (AZ) is the first letter of their name. */
const placed = (names: string) => names.split(" ").map((name) => ({ name, az: name[0]! }));
const SIX = placed("a1 a2 b1 b2 c1 c2");

function layoutOf(declared: Partial<Claims>, writer?: string): NodeLayout {
  const tolerates = { down: "az", wiped: "az+1" } as const;
  const defaults = { consistency: "serializable", instances: 1, recoverySeconds: 1 } as const;
  return new NodeLayout({ ...defaults, nodes: SIX, tolerates, ...declared }, writer);
}

const setNamed = (text: string) => (parseStep(`crash ${text}`) as Injection).on as NumberedSet;

describe("symbolic node names in a schedule resolve to the right nodes and AZs", () => {
  it("a schedule numbers nodes and AZs starting from the writer's node and AZ", () => {
    const layout = layoutOf({}, "b2");
    assertEquals(layout.select(setNamed("az1+1")), ["b2", "b1", "a1"]);
    assertEquals(layout.select(setNamed("all-but-az4")), ["a1", "a2", "c1", "c2"]);
  });

  it("tolerating 'AZ' means the loss of one AZ's nodes, and 'AZ+1' of one more node", () => {
    assert(covers("az", SIX, ["a1", "a2", "w1"]) && !covers("az", SIX, ["a1", "b1"]));
    assert(covers("az+1", SIX, ["a1", "b1"]) && !covers("az+1", SIX, ["a1", "b1", "c1"]));
  });

  it("every set of nodes that a tolerance covers lies within a set that a schedule can name, and no other", () => {
    for (const nodes of [SIX, placed("a1 b1 c1"), placed("a1 a2 a3 b1 c1 c2")]) {
      const layout = layoutOf({ nodes }, "b1");
      for (const tolerance of ["node", "az", "az+1"] as const) {
        const named = layout.setsOf(tolerance).map((set) => layout.select(set));
        for (let bits = 1; bits < 2 ** nodes.length; bits++) {
          const lost = layout.storage.filter((_, i) => bits >> i & 1);
          const isNamed = named.some((set) => lost.every((node) => set.includes(node)));
          assertEquals(isNamed, covers(tolerance, nodes, lost), `${tolerance}: ${lost}`);
        }
      }
    }
  });

  it("a fault of an AZ hits its named instances too, and a wipe of that AZ does not", () => {
    const tolerates = { down: "az", wiped: "az" } as const;
    const layout = layoutOf({ instances: placed("a-writer b-writer"), tolerates }, "b-writer");
    assertEquals(layout.select(setNamed("az1")), ["b1", "b2", "b-writer"]);
    assertEquals(layout.select(setNamed("losable1")), ["b1", "b2"]);
  });
});

describe("scenarios apply to a store by the sets of nodes that it tolerates being down", () => {
  const tolerating = (down: Tolerance) => ({ tolerates: { down, wiped: "node" } }) as const;

  it("to tolerate a node is to tolerate an AZ, if each AZ has one node", async () => {
    assertEquals((await resultOf(majorityStore(tolerating("node")), "az-down")).verdict, "passed");
    const six = majorityStore({ ...tolerating("node"), nodes: SIX });
    assertEquals((await resultOf(six, "az-down")).verdict, "skipped");
  });

  it("a store with a fixed leader passes without its followers, and skips the crash of its writer", async () => {
    const { failover: _, ...store } = diskStore({}, { fixedLeader: "a" });
    assertEquals((await resultOf(store, "node-down")).verdict, "passed");
    const { verdict, reason } = await resultOf(store, "writer-crashes");
    assertEquals([verdict, reason], ["skipped", "the store has no failover"]);
  });

  it("a fixed leader is the first node of a schedule, even if the adapter cannot name its writer", async () => {
    const { history } = await runOf(majorityStore({ fixedLeader: "c" }), "crash node1");
    assertEquals(history.actions[0]!.node, "c");
  });
});

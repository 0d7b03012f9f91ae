import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { diskStore, runOf } from "../../testing/stores.ts";
import type { Adapter, Requests } from "../protocol/protocol.ts";
import type { Run } from "./run.ts";

const rulesOf = ({ violated }: Run) => violated.map(({ id }) => id);
const reasonsOf = ({ misses }: Run) => misses.map(({ reason }) => reason);

/** The operator's requests for a node, such as `crash a`, in order. */
function requestsOf({ history }: Run): string[] {
  const invoked = history.filter(({ type, f, node }) => type === "invoke" && f !== "txn" && node);
  return invoked.map(({ f, node }) => `${f} ${node}`);
}

describe("the operator turns a partition step into requests with peers and a direction", () => {
  const nodes = ["a", "b", "c", "d"].map((name) => ({ name, az: name < "c" ? "x" : name }));
  const cases = [
    ["partition az1", ["a both c,d", "b both c,d"]],
    ["bridge writer", ["a both c,d"]],
    ["block-in node3", ["c in a,b,d"]],
    ["block-out node3", ["c out a,b,d"]],
  ] as const;
  for (const [step, expected] of cases) {
    it(`the step "${step}" separates the right nodes in the right direction`, async () => {
      const requests: string[] = [];
      const partition = ({ node, direction, peers }: Requests["partition"]) => {
        requests.push(`${node} ${direction} ${peers}`);
        return { outcome: "ok" } as const;
      };
      await runOf({ ...diskStore({}, { nodes }), partition }, step);
      assertEquals(requests, [...expected]);
    });
  }

  it("a partition that would separate no nodes does not count as a fault that happened", async () => {
    const run = await runOf(diskStore(), "partition all; bridge all-but-node1");
    assertEquals(reasonsOf(run), Array(2).fill("the store has too few nodes"));
    assertEquals(run.faults.size, 0);
  });
});

describe("the operator damages no more nodes than the store claims it can lose", () => {
  it("a damaged node counts as lost even while it runs, until it is wiped", async () => {
    const steps =
      "damage node1; heal all; damage node2; wipe node3; wipe node1; heal all; damage node2";
    const run = await runOf(diskStore(), steps);
    assertEquals(run.misses.map(({ step }) => step), ["damage node2", "wipe node3"]);
    assertEquals([...run.faults], [["damage", 2], ["wipe", 1]]);
  });

  it("a damaged node that refuses to start is wiped and started again", async () => {
    const run = await runOf(diskStore({ onDamage: "refuses" }), "damage node2; heal all");
    assertEquals(requestsOf(run), ["damage b", "restart b", "wipe b", "restart b"]);
  });
});

describe("the operator restarts a store that gives up after a disk fault, before it reports a stall", () => {
  const fault = "commit 1; mark v1 m1; fail-sync node1; heal all";
  for (const step of ["commit 1", "backtrack v1 m1", "clone v1 v2 m1", "wipe node2; heal all"]) {
    it(`a store that has given up after a disk fault is restarted for "${step}"`, async () => {
      const run = await runOf(diskStore({ onDiskFault: "gives-up" }), `${fault}; ${step}`);
      assertEquals([rulesOf(run), reasonsOf(run)], [[], []]);
      assertEquals(requestsOf(run).filter((one) => one.startsWith("crash")), ["crash a"]);
    });
  }

  it("a store that has given up is restarted even if its time to recover is one timeout", async () => {
    const store = diskStore({ onDiskFault: "gives-up" }, { recoverySeconds: 1 });
    assertEquals(rulesOf(await runOf(store, fault)), []);
  });

  it("a store that goes on by itself after a disk fault is not restarted", async () => {
    assertEquals(requestsOf(await runOf(diskStore(), fault)), ["fail-sync a", "heal a"]);
  });

  it("a store that has given up stalls if its adapter cannot crash a node", async () => {
    const { crash: _, ...store } = diskStore({ onDiskFault: "gives-up" });
    assertEquals(rulesOf(await runOf(store, fault)), ["store-makes-progress"]);
  });
});

describe("the operator reports a stall only under faults that the store claims to tolerate", () => {
  const refusing = (): Adapter => ({ ...diskStore(), backtrack: () => ({ outcome: "failed" }) });

  it("a mark that cannot be restored is a stall only while every node is in service", async () => {
    const lost = await runOf(refusing(), "mark v1 m1; backtrack v1 m1");
    assertStringIncludes(lost.violated[0]!.violation!.why, "the mark m1 could not be restored");
    assertEquals(rulesOf(await runOf(refusing(), "mark v1 m1; crash node2; backtrack v1 m1")), []);
  });

  it("a node that does not start again after a power cut is a stall", async () => {
    const store: Adapter = { ...diskStore(), restart: () => ({ outcome: "failed" }) };
    const { violated } = await runOf(store, "cut-power node2");
    assertStringIncludes(violated[0]!.violation!.why, "b did not return");
  });
});

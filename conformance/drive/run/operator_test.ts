import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { diskStore, rulesOf, runOf, scheduledActions } from "../testing/stores.ts";
import type { Adapter, Requests } from "../api/adapter.ts";
import { stepText } from "../schedule/step.ts";
import type { Run } from "./run.ts";

const reasonsOf = ({ misses }: Run) => misses.map(({ reason }) => reason);

/** The operator's requests for a node before the closing restart, such as `crash a`, in order. */
function requestsOf(run: Run): string[] {
  const invoked = scheduledActions(run).filter(({ type, node }) => type === "invoke" && node);
  return invoked.map(({ f, node }) => `${f} ${node}`);
}

describe("`drive` tells the adapter which nodes to partition, and in which direction", () => {
  const nodes = ["a", "b", "c", "d"].map((name) => ({ name, az: name < "c" ? "x" : name }));
  const cases = [
    ["partition az1", ["a both c,d", "b both c,d"]],
    ["bridge writer", ["a both c,d"]],
    ["block-in node3", ["c in a,b,d"]],
    ["block-out node3", ["c out a,b,d"]],
  ] as const;
  for (const [step, expected] of cases) {
    it(`the network partition "${step}" separates the right nodes in the right direction`, async () => {
      const requests: string[] = [];
      const partition = ({ node, direction, peers }: Requests["partition"]) => {
        requests.push(`${node} ${direction} ${peers}`);
        return { outcome: "ok" } as const;
      };
      await runOf({ ...diskStore({}, { nodes }), partition }, step);
      assertEquals(requests, [...expected]);
    });
  }

  it("a network partition that would separate no nodes is not counted as an injected fault", async () => {
    const run = await runOf(diskStore(), "partition all; bridge all-but-node1");
    assertEquals(reasonsOf(run), Array(2).fill("the store has too few nodes"));
    assertEquals(run.happened.size, 0);
  });
});

describe("`drive` corrupts files on no more nodes than the store declares it can lose", () => {
  it("a node with a corrupted file counts as having lost its data, even while it runs, until it is wiped", async () => {
    const steps =
      "damage node1; heal all; damage node2; wipe node3; wipe node1; heal all; damage node2";
    const run = await runOf(diskStore(), steps);
    assertEquals(run.misses.map(({ step }) => stepText(step)), ["damage node2", "wipe node3"]);
    assertEquals([...run.happened], [["damage", 2], ["wipe", 1]]);
  });

  it("`drive` wipes and restarts a node that refuses to start after a file was corrupted", async () => {
    const run = await runOf(
      diskStore({ quirks: ["damaged-node-refuses"] }),
      "damage node2; heal all",
    );
    assertEquals(requestsOf(run), ["damage b", "restart b", "wipe b", "restart b"]);
  });
});

describe("a node that runs, and is not ready yet, has not refused to start", () => {
  /** A store whose nodes answer their first 20 restarts with `isStarting`, which takes longer than a timeout. */
  function slowlyReady(): Adapter {
    const store = diskStore({}, { recoverySeconds: 20 });
    let asked = 0;
    return {
      ...store,
      restart: (request) =>
        asked++ < 20 ? { outcome: "failed", isStarting: true } : store.restart!(request),
    };
  }

  it("the heal of one of two nodes happens, although that node is not ready in time", async () => {
    const run = await runOf(
      slowlyReady(),
      "commit 2; crash node2; crash node3; heal node2; heal all",
    );
    assertEquals([reasonsOf(run), rulesOf(run)], [[], []]);
  });

  it("a node with a corrupted file is not wiped while it is starting", async () => {
    const run = await runOf(slowlyReady(), "commit 2; crash node2; damage node2; heal all");
    assertEquals(requestsOf(run).slice(0, 4), ["crash b", "damage b", "restart b", "restart b"]);
  });
});

describe("`drive` restarts a store that stops after a disk fault, before it reports a stall", () => {
  const fault = "commit 1; mark v1 m1; fail-sync node1; heal all";
  for (const step of ["commit 1", "backtrack v1 m1", "clone v1 v2 m1", "wipe node2; heal all"]) {
    it(`a store that stopped committing after a disk fault is restarted for the step "${step}"`, async () => {
      const run = await runOf(
        diskStore({ quirks: ["gives-up-after-disk-fault"] }),
        `${fault}; ${step}`,
      );
      assertEquals([rulesOf(run), reasonsOf(run)], [[], []]);
      const requests = requestsOf(run);
      const crash = requests.findIndex((one) => one.startsWith("crash"));
      assertEquals(requests[crash], "crash a");
      assert(requests[crash + 1]!.startsWith("restart"), "another node was killed too");
    });
  }

  it("a store stuck after a disk fault is restarted even if its recovery time limit is very short", async () => {
    const store = diskStore({ quirks: ["gives-up-after-disk-fault"] }, { recoverySeconds: 1 });
    assertEquals(rulesOf(await runOf(store, fault)), []);
  });

  it("a store that commits once more after a disk fault, and then stops, is restarted for the last reads", async () => {
    const store = diskStore();
    let state: "running" | "stopping" | "stopped" = "running";
    const stopsLate: Adapter = {
      ...store,
      heal(request) {
        state = "stopping";
        return store.heal!(request);
      },
      transact(request) {
        if (state === "stopped") return { outcome: "failed", error: "stopped" };
        const isAppend = request.operations.some(([kind]) => kind === "append");
        if (state === "stopping" && isAppend) state = "stopped";
        return store.transact(request);
      },
      restart(request) {
        state = "running";
        return store.restart!(request);
      },
    };
    const run = await runOf(stopsLate, "clients 0; commit 1; fail-sync node1; heal all");
    assertEquals(rulesOf(run), []);
    assertEquals(requestsOf(run), ["fail-sync a", "heal a", "crash a", "restart a"]);
  });

  it("`drive` does not restart a store that recovers from a disk fault by itself", async () => {
    assertEquals(requestsOf(await runOf(diskStore(), fault)), ["fail-sync a", "heal a"]);
  });

  it("a node with an older disk that may not be wiped is restarted after a disk fault", async () => {
    const tolerates = { down: "node", wiped: "none", reverted: "node" } as const;
    const quirks = ["gives-up-after-disk-fault"] as const;
    const store = diskStore({ quirks }, { tolerates }, ["snapshot-disk", "revert-disk"]);
    const older = "snapshot-disk node1; commit 1; revert-disk node1; heal all";
    assertEquals(rulesOf(await runOf(store, `${older}; ${fault}`)), []);
  });

  it("a store stuck after a disk fault is reported as stalled if the test has no way to restart it", async () => {
    const { crash: _, ...store } = diskStore({ quirks: ["gives-up-after-disk-fault"] });
    assertEquals(rulesOf(await runOf(store, fault)), ["store-makes-progress"]);
  });
});

describe("every run of `drive` ends with a restart of all nodes, and reads again", () => {
  it("a loss that only a restart shows is found in a run without faults", async () => {
    const store = diskStore();
    const restart: Adapter["restart"] = () =>
      store.reset({ volume: "v1", seed: 1, logs: "", events: false, faults: [] });
    assert(
      rulesOf(await runOf({ ...store, restart }, "commit 5")).includes("commit-is-never-lost"),
    );
  });

  it("the closing restart is evidence of no fault and no mechanism, even if the writer changes", async () => {
    let node = "a";
    const store = diskStore();
    const restart: Adapter["restart"] = (request) => {
      node = "b";
      return store.restart!(request);
    };
    const run = await runOf(
      { ...store, restart, writer: () => ({ outcome: "ok", node }) },
      "commit 5",
    );
    assertEquals([node, run.happened.size, run.exercised], ["b", 0, ["ordered commit"]]);
  });

  it("a run cannot pass if the crash of its closing restart fails", async () => {
    const crash = () => ({ outcome: "failed", error: "no such process" } as const);
    const { doubt } = await runOf({ ...diskStore(), crash }, "commit 5");
    assertEquals(
      doubt,
      'the closing restart did not happen: the store answered "failed": no such process',
    );
  });
});

describe("`drive` reports a stall only under faults that the store tolerates", () => {
  const refusing = (): Adapter => ({ ...diskStore(), backtrack: () => ({ outcome: "failed" }) });

  it("a failed backtrack to a mark is reported as a stall only if all nodes are up", async () => {
    const lost = await runOf(refusing(), "mark v1 m1; backtrack v1 m1");
    assertStringIncludes(lost.violated[0]!.violation!.why, "the mark m1 could not be restored");
    const { history } = await runOf(refusing(), "mark v1 m1; crash node2; backtrack v1 m1");
    const verbs = [...history].map(({ type, f }) => f ?? type);
    assert(verbs.indexOf("timeout") > verbs.lastIndexOf("restart"));
  });

  it("a stall points at the last commit before it", async () => {
    const store = diskStore();
    let left = 20;
    const transact: Adapter["transact"] = (request) => {
      left--;
      return left < 0 ? { outcome: "failed" } : store.transact(request);
    };
    const { violated, history } = await runOf({ ...store, transact }, "commit 50");
    const last = [...history].findLastIndex(({ type, value }) =>
      type === "ok" && value!.some(([kind]) => kind === "append")
    );
    assertEquals(violated[0]!.violation!.line, last + 1);
  });

  it("`drive` repeats a failover that times out, as it may during an election", async () => {
    const outcomes = (["unknown", "ok"] as const).values();
    const failover = () => ({ outcome: outcomes.next().value! });
    assertEquals(reasonsOf(await runOf({ ...diskStore(), failover }, "failover")), []);
  });

  it("`drive` reports a stall if a node does not start again after a power cut", async () => {
    const store: Adapter = { ...diskStore(), restart: () => ({ outcome: "failed" }) };
    const { violated } = await runOf(store, "cut-power node2");
    assertStringIncludes(violated[0]!.violation!.why, "b did not return");
  });

  it("a stall of several nodes shows the error of each, because the others may only wait for one", async () => {
    const restart: Adapter["restart"] = ({ node }) => ({
      outcome: "failed",
      error: node === "b" ? "corrupt log" : "no quorum",
    });
    const { violated } = await runOf({ ...diskStore(), restart }, "cut-power all");
    const given = JSON.stringify(violated[0]!.violation);
    assertMatch(given, /a, c: the store answered [^,]*no quorum/);
    assertMatch(given, /b: the store answered [^,]*corrupt log/);
  });
});

describe("the operator restarts a node that keeps running after a disk fault, but does not rejoin", () => {
  const SCHEDULE = "commit 1; fill-disk node2; heal all; commit 1";
  const reject = () => ({ outcome: "failed" } as const);

  it("a store passes if a node rejoins after a full disk only once it is restarted", async () => {
    const run = await runOf({ ...diskStore(), heal: reject }, SCHEDULE);
    assertEquals([rulesOf(run), run.misses], [[], []]);
    assertEquals(requestsOf(run).slice(-2), ["crash b", "restart b"]);
  });

  for (const request of ["crash", "restart"]) {
    it(`a store has stalled if a node does not rejoin after a full disk, and its ${request} fails`, async () => {
      const run = await runOf({ ...diskStore(), heal: reject, [request]: reject }, SCHEDULE);
      assertEquals(rulesOf(run), ["store-makes-progress"]);
    });
  }
});

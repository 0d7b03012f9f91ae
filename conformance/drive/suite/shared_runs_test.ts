import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Adapter, FileCall, Reply } from "../api/adapter.ts";
import { logStore, resultOf } from "../testing/stores.ts";
import { siteOfFailure } from "./same_cause.ts";

const FILES = [..."abcdefghijkl"];

const callOn = (path: string): FileCall => ({
  ...{ name: "write", path, number: 1, file: path },
  changes: true,
  needsRoom: false,
  spansPages: false,
});

/** What a kill at the write of a file does to a {@link clusterWithCalls}. */
type Harm = (file: string, kills: number) => "loses" | "misses" | undefined;

/** A cluster whose member writes each of the {@link FILES} when it catches up. Counts its runs. */
function clusterWithCalls(harmOf: Harm = () => undefined) {
  const store = logStore(undefined, { replicas: true, readsOnEveryNode: true });
  const counts = { runs: 0, kills: 0 };
  let hasLost = false;
  const adapter: Adapter = {
    ...store,
    reset(request) {
      counts.runs++;
      counts.kills = 0;
      hasLost = false;
      return store.reset(request);
    },
    "intercept-call"({ call }): Reply {
      const harm = call ? harmOf(call.path, counts.kills) : "misses";
      if (harm === "misses") return { outcome: "failed" };
      counts.kills++;
      hasLost ||= harm === "loses";
      return { outcome: "ok", calls: [callOn(call!.path)] };
    },
    release: () => ({ outcome: "ok", calls: FILES.map(callOn) }),
    async transact(request) {
      const reply = await store.transact(request);
      return hasLost && reply.reads ? { ...reply, reads: reply.reads.map(() => []) } : reply;
    },
  };
  return { adapter, counts };
}

const sweepOn = (adapter: Adapter) =>
  resultOf(adapter, "catch-up-sample", { states: FILES.length });

describe("the trials of a sweep on a cluster share runs", () => {
  it("twelve trials take one run after the watch, and each is counted", async () => {
    const { adapter, counts } = clusterWithCalls();
    const { verdict, trials, faults } = await sweepOn(adapter);
    assertEquals([verdict, counts.runs, faults["interrupt"]], ["passed", 2, 12]);
    assertEquals(trials, { possible: 12, tried: 12, happened: 12 });
  });

  it("two nodes take turns as the member and the source, if a source keeps its log until a restart", async () => {
    const { adapter } = clusterWithCalls();
    const hello = await adapter.hello();
    const asked: string[] = [];
    const keepingLog: Adapter = {
      ...adapter,
      hello: () => ({ ...hello, trimsLogAfter: { ...hello.trimsLogAfter, restart: true } }),
      failover(request) {
        asked.push(`source ${request.to}`);
        return adapter.failover!(request);
      },
      "intercept-call"(request) {
        if (request.call) asked.push(`member ${request.node}`);
        return adapter["intercept-call"]!(request);
      },
    };
    const { verdict } = await resultOf(keepingLog, "catch-up-sample", { states: 3 });
    assertEquals(verdict, "passed");
    assertEquals(asked, ["member b", "source b", "member c", "source c", "member b"]);
  });

  it("a trial that misses its point is not counted, and the other trials of its run are", async () => {
    const { adapter } = clusterWithCalls((file) => file === "c" ? "misses" : undefined);
    const { verdict, trials } = await sweepOn(adapter);
    assertEquals([verdict, trials], ["passed", { possible: 12, tried: 12, happened: 11 }]);
  });

  it("each loss is reported from a run of its own trial, and hides no later trial", async () => {
    const { adapter } = clusterWithCalls((file) => "cj".includes(file) ? "loses" : undefined);
    const { failure, otherFailures = [], trials } = await sweepOn(adapter);
    const failures = [failure!, ...otherFailures.map((one) => one.failure)];
    assertEquals(failures.map(siteOfFailure).sort(), ["crash at c", "crash at j"]);
    for (const { steps } of failures) {
      assertEquals(steps.filter((step) => step.startsWith("during")).length, 1);
    }
    assertEquals(trials!.tried, 12);
  });

  it("a trial with the steps of a known failure runs alone, and so excuses no other trial", async () => {
    const { adapter, counts } = clusterWithCalls();
    const expected = [{
      kind: "loss",
      after: ["outgrow-log", "crash"],
      atMost: "all",
      cause: "",
    }] as const;
    await resultOf(adapter, "catch-up-sample", { states: 3, expected });
    assertEquals(counts.runs, 4);
  });

  it("a loss in a shared run is reported if its trial alone only stalls", async () => {
    const { adapter, counts } = clusterWithCalls((_, kills) => kills === 0 ? "loses" : undefined);
    const stallsAlone: Adapter = {
      ...adapter,
      transact: (request) =>
        counts.runs === 3 && counts.kills > 0 ? { outcome: "failed" } : adapter.transact(request),
    };
    const { failure } = await resultOf(stallsAlone, "catch-up-sample", {
      states: 2,
      failFast: true,
    });
    assertEquals(failure!.rules[0], "commit-is-never-lost");
  });

  it("a loss that needs an earlier trial is reported from the shared run", async () => {
    const { adapter } = clusterWithCalls((_, kills) => kills === 2 ? "loses" : undefined);
    const { verdict, failure } = await sweepOn(adapter);
    const begun = failure!.steps.slice(0, failure!.stepsBefore);
    assertEquals(
      [verdict, begun.filter((step) => step.startsWith("during")).length],
      ["failed", 3],
    );
    assert(failure!.steps.length > begun.length);
  });
});

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { temporaryFolder } from "../../cli/file_system.ts";
import { PLAIN_PAGE } from "../../cli/terminal.ts";
import { applied } from "../testing/memory/files.ts";
import { majorityStore, resultOfSchedule } from "../testing/stores.ts";
import type { Adapter, Reply } from "../api/adapter.ts";
import { driveReport } from "../suite/report/report.ts";
import { driveReportText, omissionsText } from "../suite/report/text.ts";
import type { ScenarioResult } from "../suite/result.ts";
import { AdapterConnection } from "../protocol/connection.ts";
import { tryPadding } from "./padding.ts";

/** A store in real time, which keeps the padding, unless it answers a large value with `onLarge`. */
function storeWithBytes(onLarge?: Reply): Adapter {
  const lists = new Map<number, number[]>();
  const texts = new Map<number | string, string | undefined>();
  return {
    hello: majorityStore({ recoverySeconds: 0.2 }).hello,
    reset() {
      lists.clear();
      return { outcome: "ok" };
    },
    transact({ operations }) {
      for (const [kind, , value, padded] of operations) {
        if (kind === "append") texts.set(value, padded);
        if (onLarge && padded && padded.length > 10_000) return onLarge;
      }
      const { reads, ...reply } = applied(operations, lists);
      return { ...reply, reads: reads!.map((list) => list.map((one) => texts.get(one) ?? one)) };
    },
  };
}

const resultOn = (store: Adapter) => resultOfSchedule(store, "clients 0; commit 40");
const omissionsIn = (result: ScenarioResult) =>
  omissionsText({ ...driveReport([], { results: [] }, ""), scenarios: [result] }).join();

describe("a separate run finds out whether a store takes large values", () => {
  it("a store that keeps large values passes, and its report omits nothing", async () => {
    const result = await resultOn(storeWithBytes());
    assertEquals([result.verdict, omissionsIn(result)], ["passed", ""]);
  });

  it("a store that declares `padding` gets large values without a trial run", async () => {
    const store = storeWithBytes();
    let resets = 0;
    const result = await resultOn({
      ...store,
      hello: majorityStore({ recoverySeconds: 0.2, padding: true }).hello,
      reset(request) {
        resets++;
        return store.reset(request);
      },
    });
    assertEquals([result.verdict, omissionsIn(result), resets], ["passed", "", 1]);
  });

  it("a store that rejects large values gets small ones, and its report says so", async () => {
    const result = await resultOn(storeWithBytes({ outcome: "failed", error: "too large" }));
    assertEquals(result.verdict, "passed");
    assertStringIncludes(omissionsIn(result), "large values");
    const report = { ...driveReport([], { results: [] }, ""), scenarios: [result] };
    assertMatch(driveReportText(report, PLAIN_PAGE, { isBrief: true }), /Left out +large values/);
  });

  it("a malformed reply to a large value counts as a rejection of padding", async () => {
    const store = storeWithBytes({ outcome: "too large" } as unknown as Reply);
    await using connection = await AdapterConnection.open(store);
    await using logs = await temporaryFolder();
    assertEquals(await tryPadding(connection, logs.path), "rejected");
  });

  for (const failures of [2, 5, 10]) {
    it(`a store that fails its first ${failures} writes of any size gets large values`, async () => {
      const store = storeWithBytes();
      let calls = 0;
      const transact: Adapter["transact"] = (request) => {
        calls++;
        return calls <= failures ? { outcome: "unknown", error: "slow" } : store.transact(request);
      };
      const result = await resultOn({ ...store, transact });
      assertEquals([result.verdict, omissionsIn(result)], ["passed", ""]);
    });
  }

  it("a store whose first large write fails gets large values", async () => {
    const store = storeWithBytes();
    let hasFailed = false;
    const transact: Adapter["transact"] = (request) => {
      if (hasFailed || JSON.stringify(request).length < 10_000) return store.transact(request);
      hasFailed = true;
      return { outcome: "unknown", error: "slow" };
    };
    const result = await resultOn({ ...store, transact });
    assertEquals([result.verdict, omissionsIn(result)], ["passed", ""]);
  });

  it("a store that cuts large values short fails", async () => {
    const store = storeWithBytes();
    const transact: Adapter["transact"] = async (request) => {
      const { reads = [], ...reply } = await store.transact(request);
      return { ...reply, reads: reads.map((list) => list.map((one) => `${one}`.slice(0, 8192))) };
    };
    const { failure } = await resultOfSchedule({ ...store, transact }, "clients 0; bulk-insert 8");
    assertEquals(failure?.rules[0], "values-appear-once");
  });

  it("a store that acknowledges large values and drops them fails", async () => {
    const dropping = storeWithBytes({ outcome: "ok", reads: [] });
    const { failure } = await resultOfSchedule(dropping, "clients 0; bulk-insert 8");
    assertEquals(failure?.rules[0], "commit-is-never-lost");
  });
});

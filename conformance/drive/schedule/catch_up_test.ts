import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Adapter } from "../api/adapter.ts";
import { runScenarios } from "../suite/jobs.ts";
import { driveReport } from "../suite/report/report.ts";
import { type LogBug, logStore } from "../testing/log_stores.ts";
import { resultOf, resultOfSchedule, runOf } from "../testing/stores.ts";
import { selectScenarios } from "./select.ts";

/** For each story, the bug that it catches. */
const CATCHES: Readonly<Record<string, LogBug>> = {
  "catch-up-by-a-snapshot": "snapshot-is-old",
  "catch-up-from-a-member-that-caught-up": "relays-no-snapshot",
  "member-returns-after-an-overtake": "compares-positions",
  "member-returns-after-a-term-is-reused": "reuses-terms",
  "member-is-repaired-after-an-overtake": "keeps-undone-archive",
  "member-is-added-after-an-overtake": "keeps-undone-archive",
  "maintenance-after-an-overtake": "keeps-undone-archive",
  "slow-disk-is-hidden": "waits-for-all",
};

async function reportOn(store: Adapter, ...only: string[]) {
  const scenarios = selectScenarios(only);
  return driveReport(scenarios, await runScenarios(store, scenarios, { seed: 1 }), "drive");
}

describe("the stories of members with a history", () => {
  for (const [story, bug] of Object.entries(CATCHES)) {
    it(`${story} passes a correct log, and fails one with the bug ${bug}`, async () => {
      const [correct, buggy] = [
        await resultOf(logStore(), story),
        await resultOf(logStore(bug), story),
      ];
      assertEquals([correct.verdict, correct.reason, buggy.verdict], [
        "passed",
        undefined,
        "failed",
      ]);
    });
  }

  it("only a failover between two marks shows that a term is reused", async () => {
    const { verdict } = await resultOf(
      logStore("reuses-terms"),
      "member-returns-after-an-overtake",
    );
    assertEquals(verdict, "passed");
  });
});

describe("the step outgrow-log", () => {
  it("outgrow-log commits as many transactions as the store declares", async () => {
    const run = await runOf(logStore(undefined, { trimsLogAfter: { commits: 90 } }), "outgrow-log");
    assert(run.commits >= 90 && run.commits < 100, `${run.commits} commits`);
  });

  it("outgrow-log writes as many bytes as the store declares", async () => {
    const store = logStore(undefined, { trimsLogAfter: { bytes: 500 } });
    const { history } = await runOf(store, "outgrow-log");
    const written = [...history].filter(({ type }) => type === "ok").flatMap(({ value = [] }) =>
      value.filter(([kind]) => kind === "append").map(([, , one]) => one)
    );
    assert(written.join("").length >= 500);
  });

  it("the report says that no run has crossed the threshold, and why", async () => {
    const whyNotTrimmed = async (store: Adapter) =>
      (await reportOn(store, "node-down")).faults.find(({ name }) => name === "trimmed log")!
        .untested;
    assertEquals(await whyNotTrimmed(logStore()), "in no scenario that ran");
    const silent = logStore(undefined, { trimsLogAfter: {} });
    assertEquals(await whyNotTrimmed(silent), "the store has no `trimsLogAfter`");
  });
});

describe("a slow disk", () => {
  it("the report compares the commits beside a slow node with those before", async () => {
    const { notes: [note] } = await reportOn(logStore(), "slow-disk-is-hidden");
    assertMatch(
      note!,
      /on b, which is not the writer, the median of 3\d commits took .*; before, /,
    );
  });

  it("a stall behind a slow writer is a note, and no failure", async () => {
    const store = { ...logStore(), failover: undefined } as unknown as Adapter;
    const { verdict, slowdown } = await resultOfSchedule(
      store,
      "commit 3; slow-sync writer; commit 3",
    );
    assertEquals([verdict, slowdown!.mayBeWriter, slowdown!.during], ["passed", true, {
      commits: 0,
    }]);
  });
});

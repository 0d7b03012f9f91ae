import { assert, assertEquals, assertGreater, assertLess, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { sleep } from "../../../cli/processes.ts";
import type { Adapter, Store } from "../../api/adapter.ts";
import { runScenarios } from "../../suite/jobs.ts";
import { driveReport } from "../../suite/report/report.ts";
import { verdictOf } from "../../suite/verdict.ts";
import { SYNC_DELAY } from "../../faults/of_nodes.ts";
import type { Bug } from "../../testing/memory/behaviour.ts";
import {
  declarationsOf,
  logStore,
  resultOf,
  resultOfSchedule,
  runOf,
  runOfPlan,
} from "../../testing/stores.ts";
import { NO_KNOWN_WRITER, NOT_READ } from "../../schedule/evidence.ts";
import { selectScenarios } from "../select.ts";
import { beginsIntercepted } from "../../schedule/step.ts";
import { parseSchedule, whyUnsupported } from "../../steps/mod.ts";
import { AFTER_OVERTAKES } from "../stories/overtakes.ts";

/** For each story, the bug that it catches. */
const CATCHES: Readonly<Record<string, Bug>> = {
  "catch-up-by-a-snapshot": "snapshot-is-old",
  "member-returns-after-a-term-is-reused": "reuses-terms",
  "maintenance-after-an-overtake": "keeps-undone-archive",
  "slow-disk-is-hidden": "waits-for-all",
};

const AWAY = "commit 5; crash node2; outgrow-log; maintain v1 all";
const UNDONE = "clients 0; commit 5; maintain v1 all; mark v1 m1; bulk-insert 4; commit 10; " +
  "maintain v1 all; mark v1 m2";
const OVERTAKE = "backtrack v1 m1; bulk-insert 4; commit 40";

/** A member misses a backtrack, and returns when the new history is longer than its own. */
const RETURN_AFTER_OVERTAKE =
  `${UNDONE}; crash node3; ${OVERTAKE}; heal all; commit 3; failover node3; commit 3`;

/** The schedules that are no stories, each with the bug that it catches. */
const SCHEDULES: Readonly<Record<string, readonly [Bug, steps: string]>> = {
  "a catch-up from a member that has caught up": [
    "relays-no-snapshot",
    `${AWAY}; heal all; commit 5; failover node2; commit 5; crash node3; outgrow-log; ` +
    "maintain v1 all; crash node1; heal node3; commit 5; heal all; commit 1; failover node3; commit 5",
  ],
  "a return after an overtake": ["compares-positions", RETURN_AFTER_OVERTAKE],
  "a repair after an overtake": [
    "keeps-undone-archive",
    `${UNDONE}; ${OVERTAKE}; wipe node2; heal all; commit 3; failover node2; commit 3`,
  ],
  "a new member after an overtake": [
    "keeps-undone-archive",
    `${UNDONE}; ${OVERTAKE}; remove-member node2; add-member node2; commit 3; failover node2; commit 3`,
  ],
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
      assertEquals(
        [correct.verdict, correct.reason, buggy.verdict],
        ["passed", undefined, "failed"],
      );
    });
  }

  for (const [title, [bug, steps]] of Object.entries(SCHEDULES)) {
    it(`${title} passes a correct log, and fails one with the bug ${bug}`, async () => {
      assertEquals((await resultOfSchedule(logStore(), steps)).verdict, "passed");
      assertEquals((await resultOfSchedule(logStore(bug), steps)).verdict, "failed");
    });
  }

  it("a source that sends its snapshot once fails only if two members are away together", async () => {
    const nodes = ["a", "a", "b", "b", "c"].map((az, i) => ({ name: `n${i + 1}`, az }));
    const storeWith = (bug?: Bug) =>
      logStore(bug, { nodes, tolerates: { down: "az", wiped: "none" } });
    const steps = "commit 5; crash az2; outgrow-log; maintain v1 all; heal all; commit 5; " +
      "failover node3; commit 5; failover node4; commit 5; crash node1; commit 5";
    const results = [
      await resultOfSchedule(storeWith(), steps),
      await resultOfSchedule(storeWith("sends-snapshot-once"), steps),
      await resultOf(storeWith("sends-snapshot-once"), "catch-up-by-a-snapshot"),
    ];
    assertEquals(results.map(({ verdict }) => verdict), ["passed", "failed", "passed"]);
  });

  it("damage to a member's old data shows when that member leads", async () => {
    const steps =
      "bulk-insert 40; outgrow-log; maintain v1 all; commit 5; damage losable2; heal all; " +
      "commit 5; crash node3; outlast; crash node1; heal node3; outlast";
    const verdictOn = async (bug?: Bug) =>
      (await resultOfSchedule(logStore(bug, {}, ["damage"]), steps, { damageFiles: true })).verdict;
    assertEquals([await verdictOn(), await verdictOn("trusts-old-data")], ["passed", "failed"]);
  });

  it("an undone archive shows on every seed, even in a store that logs whole values", async () => {
    const verdictOn = async (seed: number, bug?: Bug) => {
      const store = logStore(bug, { overwrites: true, transactionSize: 1 });
      return (await resultOf(store, "maintenance-after-an-overtake", { seed })).verdict;
    };
    assertEquals(await verdictOn(1), "passed");
    for (let seed = 1; seed <= 12; seed++) {
      assertEquals(await verdictOn(seed, "keeps-undone-archive"), "failed", `seed ${seed}`);
    }
  });

  it("the word overtakes selects the stories in which a new history overtakes an undone one", () => {
    assertEquals(selectScenarios(["overtakes"]), AFTER_OVERTAKES);
  });

  it("a story of failovers is skipped for a store with a fixed leader", async () => {
    const store = logStore(undefined, { fixedLeader: "a" });
    const { verdict, reason } = await resultOf(store, "writer-crashes");
    assertEquals([verdict, reason], ["skipped", "the store has no failover"]);
  });

  it("a story finds its member if the first writer is not the store's first node", async () => {
    const store = logStore();
    const withOtherWriter: Adapter = {
      ...store,
      async reset(request) {
        await store.reset(request);
        return await store.failover!({ volume: request.volume, to: "b" });
      },
    };
    assertEquals((await resultOf(withOtherWriter, "catch-up-by-a-snapshot")).verdict, "passed");
  });

  it("a story is skipped if the member that has returned is never read", async () => {
    const { failover: _, ...store } = logStore("snapshot-is-old");
    const { verdict, reason } = await resultOf(store, "catch-up-by-a-snapshot");
    assertEquals([verdict, reason], ["skipped", NOT_READ]);
  });

  it("a run of requests-of-repairs is skipped if the repaired member is never read", async () => {
    const run = await runOf(logStore(), "commit 3; wipe losable2; heal all; commit 3");
    const [scenario] = selectScenarios(["requests-of-repairs"]);
    assertEquals(verdictOf(scenario!, run).reason, NOT_READ);
  });

  it("a scenario at calls does not pass if the maintenance that trims the log is refused", async () => {
    const store: Adapter = { ...logStore(), maintain: () => ({ outcome: "unsupported" }) };
    const run = await runOf(
      store,
      "crash node2; maintain v1 all; heal all; failover node2; commit 9",
    );
    const [scenario] = selectScenarios(["catch-up-at-calls-of-the-member"]);
    assertMatch(
      verdictOf(scenario!, run).reason!,
      /"maintain v1 archive" did not/,
    );
  });

  it("the calls of a source are not watched if the writer is unknown, or holds no data", async () => {
    const store = await declarationsOf(logStore());
    const watch = parseSchedule("watch heal node2 on writer");
    const whyNot = (fields: Partial<Store>) => whyUnsupported(watch, { ...store, ...fields })!;
    assertMatch(whyNot({ capabilities: ["intercept-call"] }), /has no `writer`/);
    const instances = [{ name: "i1", az: "a" }];
    assertMatch(whyNot({ capabilities: ["intercept-call", "writer"], instances }), /holds no data/);
  });

  it("a run begins without the interceptor only if its held call is of a node that is killed by then", () => {
    const held = (node: string) => `during heal node2 at write(log) 1 slow-sync ${node}`;
    const wanted = {
      [`crash node2; outgrow-log; ${held("node2")}`]: false,
      [`crash node2; ${held("writer")}`]: true,
      [`crash writer; ${held("writer")}`]: true,
      [`crash node2; ${held("node3")}`]: true,
      [`isolate node2; ${held("node2")}`]: true,
      [`crash node2; heal all; ${held("node2")}`]: true,
      "crash node2; during heal node2 at read(log) 1 on node2 error-once": false,
      "crash all; during heal all at read(log) 1 error-once": false,
      "crash node2; watch heal node2 on node2": true,
    };
    for (const [schedule, isIntercepted] of Object.entries(wanted)) {
      assertEquals(beginsIntercepted(parseSchedule(schedule)), isIntercepted, schedule);
    }
  });

  it("a member that returns is watched for longer if the commits are slow", async () => {
    const { tick: _, ...store } = logStore();
    const slow: Adapter = {
      ...store,
      transact: (request) => sleep(30).then(() => store.transact(request)),
      "intercept-call": () => ({ outcome: "failed" }),
      release: () => ({ outcome: "ok", calls: [] }),
    };
    const { commits } = await runOf(slow, "clients 1; crash node2; watch heal node2 on node2");
    assertGreater(commits, 29);
  });

  it("only a failover between two marks shows that a term is reused", async () => {
    const { verdict } = await resultOfSchedule(logStore("reuses-terms"), RETURN_AFTER_OVERTAKE);
    assertEquals(verdict, "passed");
  });
});

describe("the step outgrow-log", () => {
  it("outgrow-log commits as many transactions as the store declares", async () => {
    const run = await runOf(logStore(undefined, { trimsLogAfter: { commits: 90 } }), "outgrow-log");
    assert(run.commits >= 90 && run.commits < 100, `${run.commits} commits`);
  });

  it("outgrow-log writes as many bytes as the store declares", async () => {
    const store = logStore(undefined, { trimsLogAfter: { bytes: 20_000 } });
    const plan = { seed: 1, steps: parseSchedule("outgrow-log"), workload: { maxValueSize: 100 } };
    const { history } = await runOfPlan(store, plan);
    const appends = [...history].filter(({ type }) => type === "ok")
      .flatMap(({ value = [] }) => value.filter(([kind]) => kind === "append"));
    assert(appends.length >= 200 && appends.length < 2000, `${appends.length} appends`);
  });

  it("outgrow-log writes no bytes to a store that takes no padding, and says what to declare", async () => {
    const store = logStore(undefined, { trimsLogAfter: { bytes: 2 ** 20 } });
    const { verdict, reason } = await resultOf(store, "catch-up-by-a-snapshot");
    assertEquals(verdict, "skipped");
    assertMatch(reason!, /declare `trimsLogAfter` in commits/);
  });

  it("the report says that no run has crossed the threshold, and why", async () => {
    const whyNotTrimmed = async (store: Adapter) =>
      (await reportOn(store, "node-down")).faults.find(({ name }) => name === "outgrown log")!
        .untested;
    assertEquals(await whyNotTrimmed(logStore()), "not in any scenario that ran");
    const silent = logStore(undefined, { trimsLogAfter: {} });
    assertEquals(await whyNotTrimmed(silent), "the store does not declare `trimsLogAfter`");
  });
});

describe("a slow disk", () => {
  it("a run counts the commits that begin and end beside a slow node", async () => {
    const { facts } = await runOf(
      logStore(),
      "commit 9; slow-sync node2; commit 5; heal all; commit 9",
    );
    assertGreater(facts.commitsBesideSlowNode!, 3);
    assertLess(facts.commitsBesideSlowNode!, facts.commits - 18);
  });

  it("a disk stays slow until a delayed sync has completed, however fast the commits are", async () => {
    const [story] = selectScenarios(["slow-disk-is-hidden"]);
    const { history } = await runOfPlan(logStore(), { seed: 1, steps: story!.script! });
    const { timeoutSeconds } = await declarationsOf(logStore());
    const secondsAt = (action: string) =>
      history.actions.find(({ f }) => f === action)!.time! / 1e9;
    assertGreater(secondsAt("heal") - secondsAt("slow-sync"), SYNC_DELAY * timeoutSeconds);
  });

  it("a stall behind a slow writer is no failure", async () => {
    const store = { ...logStore(), failover: undefined } as unknown as Adapter;
    const { violated, facts } = await runOf(store, "commit 3; slow-sync writer; commit 3");
    assertEquals([violated, facts.commitsBesideSlowNode], [[], 0]);
  });

  it("a stall is neither a failure nor a pass if the store has made the slow node its writer", async () => {
    const { failover, ...store } = logStore();
    const electingTheSlowNode: Adapter = {
      ...store,
      async "slow-sync"(request) {
        await failover!({ volume: "v1", to: request.node });
        return await store["slow-sync"]!(request);
      },
    };
    const { verdict, reason } = await resultOf(electingTheSlowNode, "slow-disk-is-hidden");
    assertEquals([verdict, reason], ["skipped", NO_KNOWN_WRITER]);
  });

  it("a stall is neither a failure nor a pass if `writer` gets no answer beside the slow node", async () => {
    const store = logStore("waits-for-all");
    let isSlow = false;
    const silentWhileSlow: Adapter = {
      ...store,
      "slow-sync"(request) {
        isSlow = true;
        return store["slow-sync"]!(request);
      },
      writer: (request) => isSlow ? { outcome: "unknown" } : store.writer!(request),
    };
    const { verdict, reason } = await resultOf(silentWhileSlow, "slow-disk-is-hidden");
    assertEquals([verdict, reason], ["skipped", NO_KNOWN_WRITER]);
  });

  it("a stall beside a slow node is no pass if the store does not say which node is the writer", async () => {
    const { writer: _writer, failover: _failover, ...store } = logStore("waits-for-all");
    const { verdict, reason } = await resultOf(store, "slow-disk-is-hidden");
    assertEquals([verdict, reason], ["skipped", NO_KNOWN_WRITER]);
  });
});

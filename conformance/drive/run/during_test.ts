import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { SLOW_OPERATIONS, type SlowOperation } from "../testing/memory/behaviour.ts";
import {
  diskStore,
  DURATION,
  resultOf,
  rulesOf,
  runOf,
  slowStore,
  withOneRun,
} from "../testing/stores.ts";
import { type Adapter, HELLO_DEFAULTS } from "../api/adapter.ts";
import { selectScenarios } from "../scenarios/select.ts";
import { Suite } from "../suite/suite.ts";
import type { Run } from "./run.ts";
import { needingOneOf } from "../schedule/evidence.ts";
import { story } from "../scenarios/scenario.ts";

/** The result of the first run of a scenario, which is all that a real store gets. */
async function firstResultOf(adapter: Adapter, name: string, seed = 1) {
  await using suite = await Suite.open(adapter, { seed });
  return await suite.test(withOneRun(selectScenarios([name])[0]!));
}

/** The steps of a round for each operation without a story. `hit` adds the crash to a step. */
const ROUNDS: Partial<
  Record<SlowOperation, (hit: (step: string) => string, nth: number) => string>
> = {
  mark: (hit, nth) => `commit 3; ${hit(`mark v1 m${nth}`)}; commit 2; backtrack v1 m${nth}`,
  clone: (hit, nth) => `commit 3; ${hit(`clone v1 v${nth + 1}`)}; commit 1; idle v${nth + 1}`,
  failover: (hit) => `commit 2; ${hit("failover")}`,
  repair: (hit, nth) => `commit 5; wipe losable${nth + 1}; ${hit("heal all")}`,
  recovery: (hit) => `commit 5; crash all; ${hit("heal all")}`,
};

/** The result of crashes inside an operation. A first round shows how long the operation takes. */
async function resultOfCrashesIn(operation: SlowOperation, adapter: Adapter) {
  const round = ROUNDS[operation];
  if (round === undefined) return await firstResultOf(adapter, `crash-during-${operation}`);
  const interrupted = [0, 10, 30, 50, 70, 90].map((percent, i) =>
    round((step) => `during ${step} at ${percent}% crash all`, i + 2)
  );
  const steps = [round((step) => step, 1), ...interrupted].join("; ");
  await using suite = await Suite.open(adapter, { seed: 1 });
  return await suite.test({ ...story("own", [], "", steps), lacks: needingOneOf(["interrupt"]) });
}

const eventsOf = ({ history }: Run, verb: string) => history.actions.filter(({ f }) => f === verb);

describe("a fault inside an operation finds the bugs that a fault between operations cannot", () => {
  for (const operation of SLOW_OPERATIONS) {
    it(`a store that loses data if it dies inside a ${operation} fails, and a correct store passes`, async () => {
      const { failure } = await resultOfCrashesIn(operation, slowStore(operation));
      assert(failure!.values.lost! > 0);
      const { verdict, reason, faults } = await resultOfCrashesIn(operation, slowStore());
      assertEquals(verdict, "passed", reason);
      assert(faults.interrupt! >= 5, `${faults.interrupt} interruptions`);
    });
  }

  it("maintenance that is unsafe for a third of its time fails with ten seeds, but only if interrupted", async () => {
    const store = slowStore("maintenance");
    for (let seed = 1; seed <= 10; seed++) {
      const { verdict } = await firstResultOf(store, "crash-during-maintenance", seed);
      assertEquals(verdict, "failed", `seed ${seed}`);
    }
    assertEquals((await resultOf(store, "power-cut-after-maintenance")).verdict, "passed");
  });

  it("a correct store passes random schedules with faults inside its operations", async () => {
    const { verdict, reason, failure } = await resultOf(slowStore(), "random-interruptions", {
      runs: 6,
    });
    assertEquals(verdict, "passed", reason ?? failure?.steps.join("; "));
  });

  it("a store whose marks or clones never work again after a crash does not pass", async () => {
    for (const operation of ["mark", "clone"] as const) {
      const store = diskStore();
      let hasCrashed = false;
      const broken: Adapter = {
        ...store,
        reset(request) {
          hasCrashed = false;
          return store.reset(request);
        },
        crash(request) {
          hasCrashed = true;
          return store.crash!(request);
        },
        [operation]: (request: never) =>
          hasCrashed ? { outcome: "unknown", error: "a stale lock" } : store[operation]!(request),
      };
      const { verdict, reason } = await resultOfCrashesIn(operation, broken);
      assertEquals([verdict, reason?.includes("a stale lock")], ["unknown", true]);
    }
  });

  it("a fault begins at its share of the time that the operation took before", async () => {
    const run = await runOf(slowStore(), "mark v1 m1; during mark v1 m2 at 40% crash node2");
    const delay = eventsOf(run, "crash")[0]!.time! - eventsOf(run, "mark")[2]!.time!;
    assertEquals(delay / 1e6, 0.4 * DURATION);
  });

  for (const operation of ["maintain v1 nothing", "mark v1 m2", "backtrack v1 m1", "clone v1 v2"]) {
    it(`an interrupted "${operation}" is repeated once its fault has ended`, async () => {
      const run = await runOf(
        slowStore(),
        `commit 1; mark v1 m1; during ${operation} at 50% crash all`,
      );
      const ends = eventsOf(run, operation.split(" ")[0]!).filter(({ type }) => type !== "invoke");
      const outcomes = ends.map(({ type }) => type);
      assertEquals(outcomes.slice(outcomes.indexOf("unknown")).slice(0, 2), ["unknown", "ok"]);
      assertEquals([rulesOf(run), run.misses], [[], []]);
    });
  }

  it("a store has stalled if an interrupted backtrack can never be repeated", async () => {
    const store = slowStore();
    let attempts = 0;
    const backtrack: Adapter["backtrack"] = (request) => {
      attempts++;
      return attempts === 1 ? store.backtrack!(request) : { outcome: "failed" };
    };
    const steps = "commit 1; mark v1 m1; during backtrack v1 m1 at 50% crash all";
    assertEquals(rulesOf(await runOf({ ...store, backtrack }, steps)), ["store-makes-progress"]);
  });

  /**
   * A store whose nodes do not start after its first backtrack. It rejects some repetitions of that
   * backtrack, and the next one needs no node.
   */
  function restoredOffline({ startsAgain = true, rejections = 0 }): Adapter {
    const store = slowStore();
    const finishing = 2 + rejections;
    let backtracks = 0;
    return {
      ...store,
      backtrack(request) {
        backtracks++;
        if (backtracks === 1 || backtracks > finishing) return store.backtrack!(request);
        return { outcome: backtracks === finishing ? "ok" : "failed" };
      },
      restart: (request) =>
        backtracks >= finishing && startsAgain ? store.restart!(request) : { outcome: "failed" },
    };
  }
  const HALF_DONE = "commit 1; mark v1 m1; commit 1; during backtrack v1 m1 at 50% crash all";

  it("a store passes if its nodes start only once an interrupted backtrack is repeated", async () => {
    const run = await runOf(restoredOffline({}), HALF_DONE);
    assertEquals([rulesOf(run), run.misses], [[], []]);
  });

  it("a store passes if its nodes start only once a backtrack that died at a request is repeated", async () => {
    const store = restoredOffline({});
    const onBucket: Adapter = {
      ...store,
      hello: async () => ({ ...await store.hello(), bucket: true }),
      intercept: () => ({ outcome: "ok" }),
      release: () => ({ outcome: "ok" }),
    };
    const steps = "commit 1; mark v1 m1; commit 1; during backtrack v1 m1 at write 1 die";
    const run = await runOf(onBucket, steps);
    assertEquals([rulesOf(run), run.misses], [[], []]);
  });

  it("an interrupted backtrack is repeated again after the store has rejected it", async () => {
    const run = await runOf(restoredOffline({ rejections: 1 }), HALF_DONE);
    assertEquals([rulesOf(run), run.misses], [[], []]);
  });

  it("a slow node is started again after a repeated backtrack has used up its time", async () => {
    const store = slowStore();
    const { recoverySeconds } = { ...HELLO_DEFAULTS, ...await store.hello() };
    const clock = { now: 0, alarm: Infinity, ring: () => {} };
    let backtracks = 0;
    const adapter: Adapter = {
      ...store,
      tick(request) {
        clock.now += request.ms;
        if (clock.now >= clock.alarm) clock.ring();
        return store.tick!(request);
      },
      backtrack(request) {
        backtracks++;
        if (backtracks !== 2) return store.backtrack!(request);
        clock.alarm = clock.now + 1000 * recoverySeconds;
        return new Promise((resolve) => clock.ring = () => resolve({ outcome: "unknown" }));
      },
      restart: (request) => backtracks > 1 ? store.restart!(request) : { outcome: "failed" },
    };
    assertEquals(rulesOf(await runOf(adapter, HALF_DONE)), []);
  });

  it("a store has stalled if its nodes do not start even after a repeated backtrack", async () => {
    const run = await runOf(restoredOffline({ startsAgain: false }), HALF_DONE);
    assertEquals(rulesOf(run), ["store-makes-progress"]);
  });

  it("a fault that comes after its operation has ended counts as no interruption", async () => {
    const { happened } = await runOf(
      diskStore(),
      "mark v1 m1; during mark v1 m2 at 300% crash all",
    );
    assertEquals([happened.get("crash"), happened.get("interrupt")], [1, undefined]);
  });
});

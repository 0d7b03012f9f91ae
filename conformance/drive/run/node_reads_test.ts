import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { Random } from "../../../model/checker/mod.ts";
import {
  declarationsOf,
  diskStore,
  followerStore,
  resultOf,
  runOf,
  runOfPlan,
} from "../testing/stores.ts";
import { type Adapter, type Hello, HELLO_DEFAULTS, type Requests } from "../api/adapter.ts";
import { SCENARIOS } from "../scenarios/select.ts";
import type { Plan } from "../schedule/plan.ts";
import { stepText } from "../schedule/step.ts";
import { parseSchedule } from "../steps/mod.ts";

const EVERY_FEATURE = { connections: true, inheritsMarks: true, reusesNames: true };
const LEVELS = [HELLO_DEFAULTS.consistency, "read-committed"] as const;

/** What a plan shows of a follower that skips the commit with the number `skips`. */
async function outcomeOf(plan: Plan, skips: number, hello: Partial<Hello>) {
  let hasSkipped = false;
  const onSkip = () => hasSkipped = true;
  const { violated } = await runOfPlan(followerStore({ skips, onSkip }, hello), plan);
  if (violated.length > 0) return "caught";
  return hasSkipped ? "missed" : "never received";
}

/** A plan of each named and each random scenario. */
async function plansOf(seed: number): Promise<Plan[]> {
  const store = await declarationsOf(followerStore({}, EVERY_FEATURE));
  return SCENARIOS.flatMap((scenario) => {
    const plans = scenario.plans(store, { seed, runs: 1 });
    return typeof plans === "string" ? [] : plans.slice(0, 1);
  });
}

describe("reads on every node tell a follower that has skipped a commit from one that lags", () => {
  it("a skipped commit is caught in every named and random scenario, with three seeds", async () => {
    for (const seed of [1, 2, 3]) {
      const random = new Random(seed);
      for (const plan of await plansOf(seed)) {
        const { commits } = await runOfPlan(followerStore({}, EVERY_FEATURE), plan);
        const skips = seed === 1 ? commits : Math.ceil(random.fraction() * commits);
        const run = await runOfPlan(followerStore({ skips }, EVERY_FEATURE), plan);
        const where = `commit ${skips} of ${commits}, seed ${seed}: ${
          plan.steps.map(stepText).join("; ")
        }`;
        assert(run.violated.length > 0, where);
      }
    }
  });

  for (const consistency of LEVELS) {
    it(`at ${consistency}, a follower is caught whichever commit it skips, even if it also lags`, async () => {
      const steps = "commit 5; mark v1 m1; commit 5; clone v1 v2; commit 3; backtrack v1 m1";
      const { commits } = await runOf(followerStore({}, { consistency }), steps);
      for (let skips = 1; skips <= commits; skips++) {
        for (const lags of [0, 1]) {
          const { violated } = await runOf(followerStore({ skips, lags }, { consistency }), steps);
          assert(violated.length > 0, `commit ${skips}, lag ${lags}`);
        }
      }
    });
  }

  it("a slow follower is caught whichever commit it skips, including the probes", async () => {
    const { commits } = await runOf(followerStore({ delay: 700 }), "commit 2");
    assert(commits > (await runOf(followerStore({}), "commit 2")).commits, "no probe was sent");
    for (let skips = 1; skips <= commits; skips++) {
      const { violated } = await runOf(followerStore({ skips, delay: 700 }), "commit 2");
      assert(violated.length > 0, `commit ${skips} of ${commits}`);
    }
  });

  it("a skipped last commit is caught if the follower copies whole lists, or is slow to answer", async () => {
    const { commits: skips } = await runOf(followerStore({}), "commit 10");
    for (const quirk of [{ copiesLists: true }, { rejects: 20 }]) {
      const { violated } = await runOf(followerStore({ skips, ...quirk }), "commit 10");
      assert(violated.length > 0, JSON.stringify(quirk));
    }
  });

  it("a follower that never catches up, or never answers, leaves the verdict unknown", async () => {
    const cases = [
      [{ lags: Infinity }, ""],
      [{ rejects: Infinity }, "; the last error: not ready"],
    ] as const;
    for (const [quirk, error] of cases) {
      const { verdict, reason } = await resultOf(followerStore(quirk), "replica-reads");
      assertEquals(
        [verdict, reason],
        ["unknown", `reads on c did not show all commits of v1 in 4 s${error}`],
      );
    }
  });

  const nodes = [{ name: "c", hasWritten: true, exit: "exit code 1" }];
  const withEndedFollower = (): Adapter => ({
    ...followerStore({ rejects: Infinity }),
    inspect: () => ({ outcome: "ok", nodes }),
  });

  it("a follower whose server has ended by itself has not returned, which is a stall", async () => {
    const { failure } = await resultOf(withEndedFollower(), "replica-reads");
    assertEquals(failure?.rules, ["store-makes-progress"]);
  });

  it("a follower that has ended after a disk fault is not accused before it was restarted", async () => {
    const schedule = "commit 3; mark v1 m1; fail-sync node3; heal all; backtrack v1 m1";
    const { history } = await runOf(withEndedFollower(), schedule);
    assertEquals([...history].find(({ type }) => type === "timeout")!.awaited, "catch-up");
  });

  it("a lagging node is read again if one round of reads outlasts the time to recover", async () => {
    const hello = {
      replicas: true,
      readsOnEveryNode: true,
      transactionSize: 1,
      recoverySeconds: 2,
    };
    const store = diskStore({ replicaLag: 1500 }, hello);
    const { history } = await runOf(store, "clients 0; bulk-insert 90; clients 2; commit 9");
    assertEquals([...history].filter(({ type }) => type === "timeout"), []);
  });

  it("a node does not lag if it shows a write of unknown outcome that the writer shows later", async () => {
    const store = diskStore({}, { replicas: true, readsOnEveryNode: true });
    let reads = 0;
    // The first bulk insert takes effect between the final reads on the writer and those on the nodes.
    const late: Requests["transact"][] = [];
    const transact: Adapter["transact"] = (request) => {
      const isInsert = request.operations.filter(([kind]) => kind === "append").length > 4;
      if (isInsert && late.length === 0) {
        late.push(request);
        return { outcome: "unknown" };
      }
      if (request.replica && request.node !== undefined) reads++;
      if (reads === 1) store.transact(late[0]!);
      return store.transact(request);
    };
    const { history } = await runOf({ ...store, transact }, "clients 0; bulk-insert 8");
    assertEquals([...history].filter(({ type }) => type === "timeout"), []);
  });

  it("a follower that only lags by some commits passes", async () => {
    for (const lags of [1, 5]) {
      for (const name of ["replica-reads", "backtrack-forward", "clone-outlives-source"]) {
        assertEquals((await resultOf(followerStore({ lags }), name)).verdict, "passed", name);
      }
    }
  });
});

describe("a follower is read before a fault that lasts until its commits are discarded", () => {
  const start = "commit 2; mark v1 m1; clone v1 v2; commit 2";

  for (
    const steps of [
      "crash node3; backtrack v1 m1",
      "partition node3; commit 2; delete v2; backtrack v1 m1",
      "bridge node2; commit 2; backtrack v1 m1",
      "wipe node3; heal node2; delete v2",
      "remove-member node3; heal all; delete v2",
      "crash node3; remove-member node3; heal all; delete v2",
      "crash node1; heal all; crash node3; delete v2; heal all; commit 2; crash node3; delete v1",
    ]
  ) {
    it(`a follower is caught whichever commit it skips in: ${steps}`, async () => {
      const plan = { seed: 1, steps: parseSchedule(`${start}; ${steps}`) };
      for (const consistency of LEVELS) {
        const hello = { ...EVERY_FEATURE, consistency };
        const { commits, violated } = await runOfPlan(followerStore({}, hello), plan);
        assertEquals(violated, []);
        const outcomes = new Set<string>();
        for (let skips = 1; skips <= commits; skips++) {
          outcomes.add(await outcomeOf(plan, skips, hello));
        }
        assert(outcomes.has("caught") && !outcomes.has("missed"), consistency);
      }
    });
  }

  it("the clients of a volume go on after the reads and the fault", async () => {
    const steps = `${start}; crash node3; commit 100; backtrack v1 m1`;
    const { commits } = await runOf(followerStore({}), steps);
    assert(commits > 100, `${commits} commits`);
  });

  /** Does a run read every key, on a new connection, before its first crash? */
  async function readsBeforeCrash(steps: string, hello: Partial<Hello> = {}): Promise<boolean> {
    const run = await runOf(
      followerStore({}, { ...EVERY_FEATURE, ...hello }),
      `${start}; ${steps}`,
    );
    const crash = run.history.actions.find(({ f }) => f === "crash")!;
    return [...run.history.entries()].some(([line, { f, connection }]) =>
      line < crash.line && f === "txn" && connection !== "c1"
    );
  }

  it("no reads interrupt the load before a fault that ends first, or if nodes cannot be read", async () => {
    assert(await readsBeforeCrash("crash node3; delete v2"));
    assert(!await readsBeforeCrash("crash node3; heal all; delete v2"));
    assert(!await readsBeforeCrash("crash node3; delete v2", { readsOnEveryNode: false }));
  });
});

it("a follower that gives up after a disk fault is restarted, and does not count as lagging", async () => {
  const store = followerStore({});
  let hasGivenUp = false;
  const adapter: Adapter = {
    ...store,
    "fill-disk": () => ({ outcome: "ok" }),
    heal() {
      hasGivenUp = true;
      return { outcome: "ok" };
    },
    restart(request) {
      hasGivenUp = false;
      return store.restart!(request);
    },
    transact: (request) =>
      hasGivenUp && request.node === "c" ? { outcome: "failed" } : store.transact(request),
  };
  const { history } = await runOf(adapter, "commit 2; fill-disk node3; heal all");
  assertEquals([...history].filter(({ type }) => type === "timeout"), []);
});

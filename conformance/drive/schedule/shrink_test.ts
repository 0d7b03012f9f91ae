import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { setTimeout as sleep } from "node:timers/promises";
import { Random } from "../../../model/checker/mod.ts";
import { losingStore, resultOfSchedule } from "../testing/stores.ts";
import { windowsIn } from "./episodes.ts";
import { folded, type Plan } from "./plan.ts";
import { runsNeededFor } from "./rate.ts";
import { type ShrinkLimits, shrunk } from "./shrink.ts";
import { type Schedule, stepText } from "./step.ts";
import { parseSchedule } from "../steps/mod.ts";

const SCHEDULE = "commit 5; crash all; clients 2; wait 9; cut-power all";

const textOf = (steps: Schedule) => steps.map(stepText).join("; ");

/** Shrinks a schedule as on real servers, one run at a time. `fails` gets the text of each schedule. */
async function shrunkBy(
  fails: (schedule: string) => boolean,
  limits: Partial<ShrinkLimits> = {},
  schedule = SCHEDULE,
) {
  let plan: Plan = { seed: 1, steps: parseSchedule(schedule) };
  const outcome = await shrunk(plan, (run) => {
    if (run.isWanted() && run.onEnd(fails(textOf(run.plan.steps)))) plan = run.plan;
    return Promise.resolve();
  }, { isVirtual: false, seconds: 60, ...limits });
  const { opening, block, times } = folded(plan);
  const shortest = textOf(opening) + (plan.repeat ? `; ${times} times (${textOf(block)})` : "");
  return { shortest, ...outcome };
}

const hasCause = (schedule: string) => /commit.*cut-power/.test(schedule);

/** The windows of a schedule whose steps take 0.25 s each. The first citation comes before step `cited`. */
function windowsOf(schedule: string, cited: number) {
  return windowsIn(
    parseSchedule(schedule).map((step, i) => (
      { step, byRole: step, seconds: 0.25, isAfterCitation: i >= cited }
    )),
  );
}

describe("the shrinker finds the shortest schedule that still fails", () => {
  it("a failure that needs no clients is shrunk without them", async () => {
    assertEquals(await shrunkBy(hasCause), {
      shortest: "clients 0; commit 5; cut-power all",
      from: 5,
      isMinimal: true,
      again: { runs: 5, failures: 5 },
    });
  });

  it("a failure that needs clients keeps them", async () => {
    const { shortest } = await shrunkBy((one) => hasCause(one) && !one.includes("clients 0"));
    assertEquals(shortest, "commit 5; cut-power all");
  });

  it("a failure that shows in every third run is shrunk as far, and gets that rate", async () => {
    let runs = 0;
    const { shortest, again } = await shrunkBy((schedule) => {
      runs++;
      return hasCause(schedule) && runs % 3 === 0;
    });
    assertEquals([shortest, again.runs], ["clients 0; commit 5; cut-power all", 20]);
    assert([6, 7].includes(again.failures));
  });

  it("a schedule is not called minimal if the time for shrinking has run out", async () => {
    assertEquals((await shrunkBy(hasCause, { seconds: 0 })).isMinimal, false);
  });

  it("the rate is measured even if a run of the search has outlasted the time", async () => {
    let runs = 0;
    const { again } = await shrunk({ seed: 1, steps: parseSchedule(SCHEDULE) }, async (run) => {
      if (!run.isWanted()) return;
      runs++;
      if (runs === 1) await sleep(1100);
      run.onEnd(true);
    }, { isVirtual: false, seconds: 1 });
    assertEquals(again, { runs: 5, failures: 5 });
  });

  it("a measuring run that outlasts the time is cut, and counts as no failure", async () => {
    const { again } = await shrunk({ seed: 1, steps: parseSchedule(SCHEDULE) }, async (run) => {
      if (!run.isWanted()) return;
      while (!run.isCut!()) await sleep(10);
      run.onEnd(false);
    }, { isVirtual: false, seconds: 0.5 });
    assertEquals(again, { runs: 20, failures: 0 });
  });

  it("variants are reported in the order of the store's file, whichever run ends first", async () => {
    const variants = [["layout", ["rows"]], ["cache", ["small"]]] as const;
    const { needsVariant } = await shrunk({ seed: 1, steps: [] }, async (run) => {
      if (run.plan.variant?.["layout"]) await sleep(20);
      if (run.isWanted()) run.onEnd(true);
    }, { isVirtual: false, seconds: 60, variants });
    assertEquals(Object.keys(needsVariant!), ["layout", "cache"]);
  });

  it("an episode that fails only if it is repeated is saved as a repeated block", async () => {
    const schedule = `roam; heal all; ${"pause writer; linger 9; heal all; ".repeat(9)}` +
      "commit 1; crash writer; linger 5; heal all";
    const fails = (one: string) => /^roam(.*crash writer; .*heal all){3}/.test(one);
    const { shortest } = await shrunkBy(fails, { windows: windowsOf(schedule, 30) }, schedule);
    assertEquals(shortest, "roam; 6 times (crash writer; heal all)");
  });

  it("a shorter schedule is accepted if it shows the loss by another rule", async () => {
    const steps = "clients 0; commit 2; clone v1 v2; delete v1; cut-power all; heal all; idle v2";
    const failureOf = async (shrinkSeconds?: number) =>
      (await resultOfSchedule(losingStore(["cut-power"]), steps, { shrinkSeconds })).failure!;
    assertEquals((await failureOf()).rules[0], "clone-keeps-fork-state");
    const { rules, actions } = await failureOf(60);
    assertEquals([rules[0], actions], ["commit-is-never-lost", ["cut-power"]]);
  });
});

describe("the windows of a failure follow its evidence", () => {
  const episodes = [1, 2, 3, 4, 5, 6, 7, 8].map((nth) => `crash node${nth}; heal all`).join("; ");

  it("the windows are the last episodes, and those around the first cited transaction", () => {
    const nodes = windowsOf(`roam; heal all; ${episodes}; linger 5`, 7)
      .map(({ block }) => textOf(block).match(/(?<=node)\d/g)!.join(""));
    assertEquals(nodes, ["8", "78", "234", "5678"]);
  });

  it("a window that gives a name to a mark is not repeated", () => {
    const [last] = windowsOf("heal all; mark v1 m1; crash all; heal all", 0);
    assertEquals(last!.times, 1);
  });
});

describe("a replay of a bug that is not fixed passes in at most 1% of all cases", () => {
  const TRIALS = 1500;

  for (const rate of [0.03, 0.1, 0.3, 0.6, 0.8, 0.95]) {
    it(`a bug that shows in ${100 * rate}% of the runs is measured, and then replayed`, async () => {
      const random = new Random(1000 * rate);
      const fails = () => random.fraction() < rate;
      let passes = 0;
      let measured = 0;
      for (let trial = 0; trial < TRIALS; trial++) {
        const needed = runsNeededFor((await shrunkBy(fails, {}, "")).again);
        if (needed === undefined) continue;
        measured++;
        // The exact chance of a pass varies far less than the outcome of one simulated replay.
        passes += (1 - rate) ** needed;
      }
      assert(measured > TRIALS / 4, `only ${measured} failures have recurred`);
      assert(passes / measured <= 0.01, `${passes / measured} of the replays pass`);
    });
  }

  it("the number of runs allows for the uncertainty of the measured rate", () => {
    const needed = [[5, 5], [10, 20], [2, 20], [0, 20]]
      .map(([failures, runs]) => runsNeededFor({ failures: failures!, runs: runs! }));
    assertEquals(needed, [4, 9, 176, undefined]);
  });
});

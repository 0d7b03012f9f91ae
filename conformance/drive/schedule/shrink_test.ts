import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { losingStore, resultOfSchedule } from "../testing/stores.ts";
import { shrunk } from "./shrink.ts";
import { stepText } from "./step.ts";
import { parseSchedule } from "../steps/mod.ts";

const PLAN = {
  seed: 1,
  steps: parseSchedule("commit 5; crash all; clients 2; wait 9; cut-power all"),
};

/** Shrinks a plan as on real servers. `fails` gets the text of each schedule that is run. */
async function shrunkBy(fails: (schedule: string) => boolean, seconds = 60) {
  let shortest = "";
  const outcome = await shrunk(PLAN, ({ steps }, isKept) => {
    const schedule = steps.map(stepText).join("; ");
    const hasFailed = fails(schedule);
    if (hasFailed && isKept) shortest = schedule;
    return Promise.resolve(hasFailed);
  }, { isVirtual: false, seconds });
  return { shortest, ...outcome };
}

const hasCause = (schedule: string) => /commit.*cut-power/.test(schedule);

describe("the shrinker finds the shortest schedule that still fails", () => {
  it("a failure that needs no clients is shrunk without them", async () => {
    assertEquals(await shrunkBy(hasCause), {
      shortest: "clients 0; commit 5; cut-power all",
      from: 5,
      isMinimal: true,
      again: { runs: 3, failures: 3 },
    });
  });

  it("a failure that needs clients keeps them", async () => {
    const { shortest } = await shrunkBy((one) => hasCause(one) && !one.includes("clients 0"));
    assertEquals(shortest, "commit 5; cut-power all");
  });

  it("a failure that shows in every third run is shrunk as far, and is said to be flaky", async () => {
    let runs = 0;
    const { shortest, again } = await shrunkBy((schedule) => {
      runs++;
      return hasCause(schedule) && runs % 3 === 0;
    });
    assertEquals([shortest, again], ["clients 0; commit 5; cut-power all", {
      runs: 3,
      failures: 1,
    }]);
  });

  it("a schedule is not called minimal if the time for shrinking has run out", async () => {
    assertEquals((await shrunkBy(hasCause, 0)).isMinimal, false);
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

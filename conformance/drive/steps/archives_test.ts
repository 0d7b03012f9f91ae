import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { LEVELS } from "../../../spec/history/mod.ts";
import { PLAIN_PAGE } from "../../cli/terminal.ts";
import type { Hello } from "../api/adapter.ts";
import { selectScenarios } from "../scenarios/select.ts";
import { failureLines } from "../suite/report/failure.ts";
import { Suite } from "../suite/suite.ts";
import type { Bug } from "../testing/memory/behaviour.ts";
import { diskStore, resultOf, rulesOf, runOf } from "../testing/stores.ts";

function archivingStore(bug?: Bug, hello: Partial<Hello> = {}) {
  const quirks = ["commits-at-next-tick" as const, ...bug ? [bug] : []];
  const requests = ["restore", "archiver", "hide-object", "slow-sync"] as const;
  return diskStore({ quirks }, { archive: { lagSeconds: 0.1 }, ...hello }, requests);
}

describe("the stories of a restore to a time", () => {
  for (const lagSeconds of [0, 0.5]) {
    it(`a correct archive with a lag of ${lagSeconds} s passes every story`, async () => {
      const store = archivingStore(undefined, { archive: { lagSeconds } });
      await using suite = await Suite.open(store, { seed: 1 });
      for (const story of selectScenarios(["archives"])) {
        const { verdict, reason } = await suite.test(story);
        assertEquals(verdict, "passed", `${story.name}: ${reason}`);
      }
    });
  }

  const bugs = [
    ["archive-lags-more", "restore-to-a-time"],
    ["archive-stamps-early", "restore-to-a-time"],
    ["archiver-skips-its-stop", "restore-after-the-archiver-was-stopped"],
    ["restore-stops-at-a-gap", "restore-without-an-object"],
    ["restore-stops-at-a-gap", "restore-to-a-time-without-an-archiver"],
  ] as const;
  for (const [bug, story] of bugs) {
    for (const consistency of LEVELS.slice(0, 2)) {
      it(`the story ${story} finds the bug ${bug} in a store that is ${consistency}`, async () => {
        const { failure } = await resultOf(archivingStore(bug, { consistency }), story);
        assertEquals(failure?.rules[0], "backtrack-restores-mark");
      });
    }
  }

  it("the report of a restore at a gap does not say that no fault came before", async () => {
    const store = {
      ...archivingStore("restore-stops-at-a-gap"),
      inspect: () => ({ outcome: "ok", nodes: [{ name: "a", hasWritten: true }] }) as const,
    };
    const text = failureLines(await resultOf(store, "restore-without-an-object"), PLAIN_PAGE)
      .join();
    assert(!text.includes("No fault came before"), text);
  });

  it("the report of a commit from after a moment does not call it undone by the restore", async () => {
    const { failure } = await resultOf(archivingStore("archive-stamps-early"), "restore-to-a-time");
    assertMatch(JSON.stringify(failure!.values), /which lies beyond the target of the restore/);
  });

  it("a store hears of a moment only by its restore", async () => {
    const store = archivingStore();
    const run = await runOf(
      { ...store, mark: () => assert(false) as never },
      "commit 5; moment t1",
    );
    assertEquals([rulesOf(run), run.happened.get("restore")], [[], 1]);
  });

  it("a refused restore is a stall, unless the archiver was stopped or an object is missing", async () => {
    const store = { ...archivingStore(), restore: () => ({ outcome: "failed" }) as const };
    assertEquals(rulesOf(await runOf(store, "commit 5; moment t1")), ["store-makes-progress"]);
    assertEquals(rulesOf(await runOf(store, "moment t1; stop-archiver; commit 5")), []);
    const { verdict, reason } = await resultOf(store, "restore-to-a-time-without-an-archiver");
    assertEquals(verdict, "unknown");
    assertMatch(reason!, /no restore has succeeded/);
  });

  it("a store without a continuous backup skips the stories", async () => {
    const { reason } = await resultOf(diskStore(), "restore-without-an-object");
    assertEquals(reason, "the store has no restore");
  });
});

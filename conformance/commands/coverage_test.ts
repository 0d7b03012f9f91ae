import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { CoverageReport } from "../../spec/verification.ts";
import { inTempFolder, runCli } from "../testing/commands.ts";

describe("coverage", () => {
  it("counts a guard where it rejects, and an action where it changes something", async () => {
    const { out } = await runCli("coverage", "mtr", "outage", "recovery-queues", "--all");
    assertMatch(out, /^writer\.isWithinLal: mtr$/m);
    // A crash runs this action in `outage`, too, but the queue is always empty there.
    assertMatch(out, /^segment\.loseIncoming: recovery-queues$/m);
    assertMatch(out, /^copy down \+ two commits: outage$/m);
    assertMatch(out, /^copy down \+ MTR of two records: no scope$/m);
  });

  it("goes by what happens, not by bounds: an empty volume has nothing to write back", async () => {
    assertMatch(
      (await runCli("coverage", "recovery", "failover-in-place")).out,
      /write-back \w +- /,
    );
    assertMatch((await runCli("coverage", "recovery-quorums")).out, /write-back \w +1 /);
  });

  it("finds each feature in some scope", async () => {
    const { features }: CoverageReport = JSON.parse((await runCli("coverage", "--json")).out);
    assertEquals(Object.keys(features).filter((name) => features[name]!.length === 0), []);
  });

  it("records a scope again, and keeps the others", () =>
    inTempFolder(async (folder) => {
      const file = `${folder}/coverage.json`;
      const recorded = await Deno.readTextFile("spec/search/coverage.json");
      await Deno.writeTextFile(file, recorded.slice(0, 100));
      assertEquals((await runCli("coverage", "long-mtr", "--ledger", file)).code, 0);
      assertEquals(await Deno.readTextFile(file), recorded);
    }));
});

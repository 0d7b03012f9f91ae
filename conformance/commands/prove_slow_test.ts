import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { inTempFolder, runCli } from "../testing/commands.ts";

const run = (line: string) => runCli(...line.split(" "));

describe("prove", () => {
  it("proves every obligation, and writes each as a file", () =>
    inTempFolder(async (folder) => {
      const { code, out } = await run(`prove --json --out ${folder}`);
      const { verdict, obligations, theorems, notProved } = JSON.parse(out);
      assertEquals([code, verdict, theorems[0].name], [0, "proved", "commit-survives-recovery"]);
      assertEquals([...Deno.readDirSync(folder)].length, obligations.length);
      assert(notProved.length > 0);
    }));

  it("claims no theorem where the solver gives up", async () => {
    const { code, out } = await run("prove --seconds 0.001");
    assertEquals([code, out.includes("Theorems")], [2, false]);
    assertMatch(out, /unknown +step[^]*Nothing is proved/);
  });

  it("shows how a commit is lost without the quorum axiom", async () => {
    const { code, out } = await run("prove --without quorums-meet");
    assertEquals(code, 1);
    assertMatch(
      out,
      /Step 1[^]*NOT INDUCTIVE[^]*epoch +stage[^]*FALSE {2}commit-survives-recovery/,
    );
  });

  it("rejects an unknown rule, and keeps a file that is not its own", () =>
    inTempFolder(async (folder) => {
      assertStringIncludes((await run("prove --without quorum-meet")).err, "quorums-meet");
      await Deno.writeTextFile(`${folder}/full-and-tail.quorums.smt2`, "mine");
      const { code, err } = await run(`prove --out ${folder}`);
      assertEquals([code, err.includes("is not replaced")], [3, true]);
    }));
});

describe("--rules", () => {
  it("counts the steps of a search", async () => {
    assertMatch((await run("verify tiny --rules")).out, /obeys +tiny +1,438 steps/);
  });

  it("reports a broken rule with a path", async () => {
    const { code, out } = await run("verify --rules --mutant own-record-only");
    assertEquals(code, 1);
    assertMatch(out, /BROKEN {2}rule ack-at-or-below-vdl[^]*Path +7 steps: volume.creates/);
  });

  it("exits with 2 after a search that stops early or misses its mutant", async () => {
    assertEquals((await run("verify tiny --rules --max-states 5")).code, 2);
    assertEquals((await run("verify --rules --mutant strictly-below-vdl")).code, 2);
  });

  it("rejects a scope without storage", async () => {
    assertStringIncludes((await run("verify clone --rules")).err, "scope clone has none");
  });

  it("saves a failure of the swarm, whose replay breaks the same rule", () =>
    inTempFolder(async (folder) => {
      const file = `${folder}/failed.json`;
      const found = await run(`simulate --swarm --rules --mutant fire-and-forget --out ${file}`);
      for (const { code, out } of [found, await run(`simulate --replay ${file}`)]) {
        assertEquals([code, out.includes("BROKEN  rule ack-at-or-below-vdl")], [1, true]);
      }
    }));
});

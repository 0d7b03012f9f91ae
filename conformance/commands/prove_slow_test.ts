import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { inTempFolder, runCli } from "../testing/commands.ts";

const run = (line: string) => runCli(...line.split(" "));

describe("`prove` proves durability, and shows a lost commit if a protocol rule is left out", () => {
  it("`prove --out` proves every obligation, and writes each as an SMT-LIB file", () =>
    inTempFolder(async (folder) => {
      const { code, out } = await run(`prove --json --out ${folder}`);
      const { verdict, obligations, theorems, notProved } = JSON.parse(out);
      assertEquals([code, verdict, theorems[0].name], [0, "proved", "commit-survives-recovery"]);
      assertEquals([...Deno.readDirSync(folder)].length, obligations.length);
      assert(notProved.length > 0);
    }));

  it("`prove` shows a lost commit, and exits with 1, if quorums are not assumed to intersect", async () => {
    const { code, out } = await run("prove --without quorums-meet");
    assertEquals(code, 1);
    assertMatch(
      out,
      /Step 1[^]*NOT INDUCTIVE[^]*epoch +stage[^]*FALSE {2}commit-survives-recovery/,
    );
  });

  it("`prove` rejects an unknown rule, and does not overwrite a file that it did not write", () =>
    inTempFolder(async (folder) => {
      assertStringIncludes((await run("prove --without quorum-meet")).err, "quorums-meet");
      await Deno.writeTextFile(`${folder}/full-and-tail.quorums.smt2`, "mine");
      const { code, err } = await run(`prove --out ${folder}`);
      assertEquals([code, err.includes("is not replaced")], [3, true]);
    }));
});

describe("`--rules` reports whether the model obeys the protocol rules that the proof assumes", () => {
  it("`verify --rules` reports how many steps of a scope obey the rules of the proof", async () => {
    assertMatch((await run("verify tiny --rules")).out, /obeys +tiny +1,438 steps/);
  });

  it("`verify --rules` reports the rule that a mutant violates, with a path", async () => {
    const { code, out } = await run("verify --rules --mutant own-record-only");
    assertEquals(code, 1);
    assertMatch(out, /VIOLATED {2}ack-at-or-below-vdl[^]*Path +7 steps: volume.creates/);
  });

  it("`verify --rules` exits with 2 if the search stops early or does not catch its mutant", async () => {
    assertEquals((await run("verify tiny --rules --max-states 5")).code, 2);
    assertEquals((await run("verify --rules --mutant strictly-below-vdl")).code, 2);
  });

  it("`verify --rules` rejects a scope that does not model the storage", async () => {
    assertStringIncludes((await run("verify clone --rules")).err, "scope clone has none");
  });

  it("`simulate --swarm --rules` saves a failed run whose replay violates the same rule", () =>
    inTempFolder(async (folder) => {
      const file = `${folder}/failed.json`;
      const found = await run(`simulate --swarm --rules --mutant fire-and-forget --out ${file}`);
      for (const { code, out } of [found, await run(`simulate --replay ${file}`)]) {
        assertEquals([code, out.includes("VIOLATED  ack-at-or-below-vdl")], [1, true]);
      }
    }));
});

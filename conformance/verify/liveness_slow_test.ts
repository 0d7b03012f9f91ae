import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { runCli } from "../cli/testing/commands.ts";

/** Runs a command line and returns its output with wrapped lines joined. */
async function runJoined(...args: string[]) {
  const { code, out, err } = await runCli(...args);
  return { code, out: out.replaceAll(/\n {3,}/g, " "), err };
}

describe("`verify --liveness` reports whether the model makes progress, with a path if it does not", () => {
  it("`verify --liveness` lists each liveness requirement with its check count and fairness assumptions", async () => {
    const { code, out, err } = await runJoined("verify", "tiny", "--liveness");
    assertEquals([code, err], [0, ""]);
    assertMatch(out, /States +898, 7,634 steps; no symmetry reduction/);
    assertMatch(out, /holds +hole-is-closed-by-gossip \(L12\) +1,371 checks if a copy fetches/);
    assertMatch(
      out,
      /holds +durable-commit-is-acknowledged-at-last \(C4\) +806 checks if acknowledgements/,
    );
    assertStringIncludes(out, "in any fair behaviour within these bounds.\n");
  });

  it("`verify --liveness` checks a liveness requirement on all its scopes if none is given", async () => {
    const args = ["--only", "L12", "--max-states", "20", "--json"];
    const { code, out } = await runJoined("verify", "--liveness", ...args);
    assertEquals(code, 2);
    const runs = JSON.parse(out);
    assertEquals(runs.map(({ scope }: { scope: string }) => scope), [
      "tiny",
      "mtr",
      "full-tail",
      "outage",
      "background",
    ]);
    assertEquals(runs[0].liveness.map(({ code }: { code: string }) => code), ["L12"]);
    assertEquals(runs[0].liveness[0].assumptions.length, 12);
  });

  it("`verify --liveness` shows a replayable path on which a commit is never acknowledged", async () => {
    const { code, out } = await runJoined("verify", "--liveness", "--mutant", "strictly-below-vdl");
    assertEquals(code, 1);
    assertMatch(out, /VIOLATED {2}durable-commit-is-acknowledged-at-last \(C4\)\n/);
    assertMatch(out, /Why +a goal is never reached: the acknowledgement of T1, and 1 more\n/);
    assertMatch(out, /Path +6 steps: volume.creates writer.allocates .* b1.acks.1\n/);
    assertMatch(out, /Cycle +none: the state never changes again\n/);
    assertMatch(out, /Fair +never enabled on the cycle: weak fairness of a1.acks.1, .*more\n/);
    const [, replay] = /^ {2}Replay +deno task (.*)$/m.exec(out)!;
    assertEquals((await runJoined(...replay!.split(" "))).code, 0);
  });

  it("`verify --liveness --json` gives the cycle, fairness and replay command of a violation", async () => {
    const args = ["--mutant", "gossip-with-one-peer", "--only", "hole-is-closed-by-gossip"];
    const { code, out } = await runJoined("verify", "--liveness", ...args, "--json");
    assertEquals(code, 1);
    const [{ scope, mutant, liveness: [{ code: requirement, verdict, goals }] }] = JSON.parse(out);
    assertEquals([scope, mutant, requirement, verdict], ["tiny", args[1], "L12", "violated"]);
    const { of, lasso } = goals.find((goal: { lasso?: object }) => goal.lasso);
    assertEquals([of, lasso.cycle, lasso.fair.length], ["record 1 on a1", [], 12]);
    assertStringIncludes(lasso.replay, `deno task verify --replay tiny/${args[1]}/volume.creates,`);
  });

  it("`verify --liveness` exits with 2 (inconclusive) if it stops early or misses the mutant", async () => {
    const cut = await runJoined("verify", "tiny", "--liveness", "--max-states", "20");
    assertEquals(cut.code, 2);
    assertStringIncludes(cut.out, "Stopped at the limit: not every state was reached.");
    const args = ["--liveness", "--only", "L12", "--mutant", "strictly-below-vdl"];
    const harmless = await runJoined("verify", ...args);
    assertEquals(harmless.code, 2);
    assertStringIncludes(harmless.out, "Not caught: every liveness requirement holds.");
  });

  it("`verify` suggests `--liveness` for a mutant that only stops progress", async () => {
    const { code, out } = await runJoined("verify", "--mutant", "gossip-with-one-peer");
    assertEquals(code, 2);
    assertStringIncludes(
      out.replaceAll("\n", " "),
      "no invariant there; it is made for --liveness.",
    );
  });

  it("`verify --liveness` exits with 3 for a scope in which nothing ever has to progress", async () => {
    const { code, out, err } = await runJoined("verify", "long-mtr", "--liveness");
    assertEquals(code, 3);
    assertMatch(out, /unknown +\S+ \(C4\) +no goal is pending in this scope/);
    assertStringIncludes(
      err,
      "nothing in long-mtr triggers a goal that M6, M8, L2, L12, C4, C5",
    );
  });

  it("`verify --liveness` exits with 3 for a scope to which no liveness requirement applies", async () => {
    const { code, out, err } = await runJoined("verify", "failover-in-place", "--liveness");
    assertEquals(code, 3);
    assertStringIncludes(out, "No goal is pending within these bounds.");
    assertStringIncludes(err, "nothing in failover-in-place triggers a goal that");
  });

  for (
    const [mistake, args, message] of [
      [
        "the code of a safety invariant",
        ["--only", "C1"],
        "there is no liveness requirement C1; there are M6, M8, L2, L12, C4, C5, R8",
      ],
      [
        "an unknown requirement",
        ["--only", "hole-is-closed"],
        "there is no liveness requirement hole-is-closed",
      ],
      ["an unknown option", ["--reduction"], "there is no option --reduction"],
      ["the option --out", ["--out", "x.trace"], "--liveness and --out cannot be given together"],
      [
        "the option --replay",
        ["--replay", "tiny/volume.creates"],
        "--liveness and --replay cannot be given together",
      ],
      [
        "a scope without storage",
        ["clone"],
        "--liveness checks the storage, and scope clone has none",
      ],
      [
        "a mutant outside the storage",
        ["--mutant", "clone-at-vcl"],
        "checks the storage, and scope clone has none",
      ],
      ["a misspelled scope", ["tin"], "there is no scope tin; did you mean tiny?"],
    ] as const
  ) {
    it(`\`verify --liveness\` rejects ${mistake} with exit code 3`, async () => {
      const { code, out, err } = await runJoined("verify", "--liveness", ...args);
      assertEquals([code, out], [3, ""]);
      assert(err.includes(message), err);
    });
  }
});

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { inTempFolder, runCli } from "../testing/commands.ts";

/** Runs a command line with `--json`, and returns the result without timings. */
async function timeless(...args: string[]) {
  const { out } = await runCli(...args, "--json");
  return JSON.parse(out, (key, value) => key === "seconds" ? undefined : value);
}

describe("simulate", () => {
  it("tells walks, states, moves, charts and checks, and exits with 0", async () => {
    const { code, out, err } = await runCli("simulate", "tiny", "--steps", "2000", "--all");
    assertEquals([code, err], [0, ""]);
    assertMatch(out, /Bounds +group p1 \(3 copies, 2\/3\); 2 records/);
    assertMatch(out, /Walks +\d+ walks from seed 1, 2,000 steps, \d+ at most/);
    assertMatch(
      out,
      /States +1\d\d met, \d+ times in a terminal state; there are about\s+\d+,\s+estimated\s+from\s+below/,
    );
    assertMatch(out, /Moves +26 of 26 taken/);
    assertMatch(out, /writer 2\/3 states, 4\/22 transitions/);
    assertMatch(out, /unbroken +ack-leaves-no-lower-record-behind \(C2\) +\d+ checks/);
    assertMatch(out, /n\/a +\S+ \(G1\) +not triggered/);
    assertStringIncludes(out, "No invariant was violated on these walks");
  });

  it("is no success where nothing was asked, or a mutant was not caught", async () => {
    const blind = await runCli("simulate", "tiny", "--steps", "200", "--only", "G1");
    assertEquals(blind.code, 3);
    assertStringIncludes(blind.err, "error: nothing on these walks triggers G1");
    const missed = await runCli("simulate", "tiny", "--steps", "200", "--mutant", "lal-ignored");
    assertEquals(missed.code, 2);
  });

  it("says the same for the same seed, and something else for another", async () => {
    const walks = (seed: string) => timeless("simulate", "mtr", "--steps", "500", "--seed", seed);
    const one = await walks("7");
    const again = await walks("7");
    const other = await walks("8");
    assertEquals(one, again);
    assertEquals([one[0].seed, other[0].seed, one[0].steps], [7, 8, 500]);
    assert(one[0].states !== other[0].states || one[0].terminalStates !== other[0].terminalStates);
  });

  it("writes a counterexample that check finds to violate the same invariant", async () => {
    await inTempFolder(async (folder) => {
      const file = `${folder}/counterexample.trace`;
      const { code, out } = await runCli("simulate", "--mutant", "own-record-only", "--out", file);
      assertEquals(code, 1);
      const property = /^VIOLATED +\S+ \((\w+)\)$/m.exec(out)?.[1];
      const checked = await runCli("check", file, "--only", property!, "--quiet");
      assertEquals([checked.code, property], [1, "C1"]);
      const path = /--replay (\S+)/.exec(out)?.[1];
      assertStringIncludes(
        (await runCli("verify", "--replay", path!)).out,
        "VIOLATED  ack-waits-for-vdl",
      );
    });
  });

  it("asks only the invariants that are named, and ends walks at a depth", async () => {
    const [found] = await timeless("simulate", "tiny", "--only", "C1,L2", "--depth", "9");
    assertEquals(Object.keys(found.checks), ["L2a", "L2b", "C1"]);
    assertEquals([found.longest, found.ended, found.steps], [9, "steps", 100_000]);
  });

  it("guesses how many states a search would find", async () => {
    const { code, out } = await runCli("simulate", "tiny", "background", "pipeline", "--size");
    assertEquals(code, 0);
    const [tiny, background, pipeline] = out.split("\n");
    assertEquals(tiny, "tiny  177 states, all of them");
    assertMatch(background!, /^background {2}more than 2\d,\d{3} states; about 3\d,000, give or/);
    assertMatch(pipeline!, /the growth has not slowed yet, so no estimate is possible$/);
    const [{ scope, exact, seen }] = await timeless("simulate", "tiny", "--size");
    assertEquals([scope, exact, seen], ["tiny", true, 177]);
  });

  it("ends after some seconds", async () => {
    const [found] = await timeless("simulate", "small", "--seconds", "1");
    assertEquals(found.ended, "told");
  });

  for (
    const [args, message] of [
      [["tinny"], "there is no scope tinny; did you mean tiny?"],
      [["--seed", "-1"], "option '--seed' argument is ambiguous"],
      [["--seed", "1.5"], "--seed takes a whole number from 0 up, not 1.5"],
      [["--steps", "0"], "--steps takes a whole number from 1 up, not 0"],
      [["--seconds", "soon"], "--seconds takes a whole number from 1 up, not soon"],
      [["--mutant", "ack-at-thre"], "there is no mutant ack-at-thre; did you mean ack-at-three?"],
      [["--step", "5"], "there is no option --step; did you mean --steps?"],
    ] as const
  ) {
    it(`rejects ${args.join(" ")}`, async () => {
      const { code, out, err } = await runCli("simulate", ...args);
      assertEquals([code, out], [3, ""]);
      assertStringIncludes(err, message);
    });
  }
});

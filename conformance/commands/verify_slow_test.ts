import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { unexercised } from "../../model/basics.ts";
import { counterexampleLengths, recordedRuns, verify } from "../../spec/verification.ts";
import { PLAIN } from "../cli/terminal.ts";
import { inTempFolder, runCli } from "../testing/commands.ts";
import { chartRows, combinedChartsText } from "./search.ts";
import { ledgerText } from "./verify.ts";

const inTempFile = (use: (file: string) => Promise<void>) =>
  inTempFolder((folder) => use(`${folder}/counterexample.trace`));

interface Found {
  readonly property: string;
  readonly path: readonly string[];
}

function withoutReplay({ replay: _, ...found }: Found & { readonly replay: string }): Found {
  return found;
}

describe("verify", () => {
  it("sums up a clean scope in a few lines, and exits with 0", async () => {
    const { code, out, err } = await runCli("verify", "tiny");
    assertEquals([code, err], [0, ""]);
    assertMatch(out, /holds +\d+ invariants, [\d,]+ checks\n/);
    assertMatch(out, /Every state within these bounds was reached, and no invariant is violated/);
    assert(out.split("\n").length <= 15, out);
    const { out: both } = await runCli("verify", "tiny", "mtr");
    assertMatch(both, /^holds +tiny +177 states +1,438 steps\nholds +mtr +429 states/);
  });

  it("tells bounds, states, checks and witnesses with --all", async () => {
    const { code, out, err } = await runCli("verify", "tiny", "--all");
    assertEquals([code, err], [0, ""]);
    assertMatch(out, /Bounds +group p1 \(3 copies, 2\/3\); 2 records/);
    assertMatch(out, /States +177 that stand for 758, up to 6 renamings/);
    assertMatch(out, /holds +ack-leaves-no-lower-record-behind \(C2\) +190 checks/);
    assertMatch(out, /seen +hole-closed-by-gossip, after 6 steps/);
    assertStringIncludes(out, "Every state within these bounds was reached");
  });

  it("counts more states with --no-symmetry, and finds the same", async () => {
    const [apart, alike] = await Promise.all(
      [["--no-symmetry"], []].map((args) => runCli("verify", "tiny", "--json", ...args)),
    ).then((told) => told.map(({ out }) => JSON.parse(out)[0]));
    assertEquals([apart.states, apart.symmetry], [758, 1]);
    assertEquals([alike.states, alike.symmetry], [177, 6]);
    assertEquals([apart.violations, apart.missing], [alike.violations, alike.missing]);
  });

  it("writes a counterexample that check finds to violate the same invariant", async () => {
    await inTempFile(async (file) => {
      const verified = await runCli("verify", "--mutant", "own-record-only", "--out", file);
      assertEquals(verified.code, 1);
      assertMatch(verified.out, /Also +--only C2 shows ack-leaves-no-lower-record-behind/);
      const told = /^VIOLATED {2}\S+ \((\w+)\)$/m;
      const property = told.exec(verified.out)?.[1];
      const checked = await runCli("check", file, "--json");
      assertEquals(checked.code, 1);
      const { invariants } = JSON.parse(checked.out).files[0];
      const violated = invariants.filter(({ verdict }: { verdict: string }) =>
        verdict === "violated"
      );
      assert(violated.some(({ code }: { code: string }) => code === property));
    });
  });

  it("writes it with --json too, and asks only the invariants that are named", async () => {
    await inTempFile(async (file) => {
      const args = ["--mutant", "own-record-only", "--only", "C2", "--json", "--out", file];
      const { code, out } = await runCli("verify", ...args);
      assertEquals(code, 1);
      assertEquals(JSON.parse(out)[0].violation.property, "C2");
      assertEquals((await runCli("check", file, "--only", "C2", "--quiet")).code, 1);
    });
  });

  it("writes one counterexample for every invariant that breaks, each checked by it, with --all", async () => {
    await inTempFile(async (file) => {
      const args = ["--mutant", "own-record-only", "--all", "--out", file];
      const { code, out } = await runCli("verify", ...args);
      assertEquals(code, 1);
      const codes = [...out.matchAll(/^ {2}\S+ \((\w+)\), after \d+ steps?$/gm)].map((row) =>
        row[1]!
      );
      assertMatch(
        out,
        new RegExp(`VIOLATED  ${codes.length} invariants, each by a shortest path:`),
      );
      assert(codes.length > 1);
      for (const property of codes) {
        const written = file.replace(".trace", `.${property}.trace`);
        assertStringIncludes(out, `deno task check ${written} --only ${property}`);
        assertEquals((await runCli("check", written, "--only", property, "--quiet")).code, 1);
      }
    });
  });

  it("finds with --all what each invariant finds alone, by paths as short", async () => {
    await inTempFile(async (file) => {
      const args = ["tiny", "--mutant", "own-record-only", "--json", "--out", file];
      const [all] = JSON.parse((await runCli("verify", ...args, "--all")).out);
      assertEquals([all.complete, all.violation], [true, withoutReplay(all.violations[0])]);
      const lengths = Object.fromEntries(
        all.violations.map(({ property, path }: Found) => [property, path.length]),
      );
      for (const property of ["L4", "C1", "C2", "C4", "D1b"]) {
        const [alone] = JSON.parse((await runCli("verify", ...args, "--only", property)).out);
        assertEquals([property, alone.violation?.path.length], [property, lengths[property]]);
      }
    });
  });

  it("writes a diagram where the name of the file asks for one, and a trace beside it", async () => {
    await inTempFile(async (file) => {
      const diagram = file.replace(".trace", ".mmd");
      const args = ["--mutant", "own-record-only", "--only", "C2", "--out", diagram, "--out", file];
      const { code, out, err } = await runCli("verify", ...args);
      assertEquals([code, err], [1, `Wrote ${file}, ${diagram}\n`]);
      const [, replay] = /^ {2}Replay +deno task (.*)$/m.exec(out)!;
      assertEquals((await runCli(...replay!.split(" "))).code, 1);
      const text = await Deno.readTextFile(diagram);
      assertStringIncludes(text, 'title: "scope tiny, mutant own-record-only"');
      assertMatch(text, /^ {4}Note over client,\w+: C2 is violated: /m);
      assertEquals((await runCli("check", file, "--only", "C2", "--quiet")).code, 1);
    });
  });

  it("rejects a file that cannot be written", async () => {
    const { code, err } = await runCli(
      "verify",
      "--mutant",
      "own-record-only",
      "--out",
      "/dev/null/x",
    );
    assertEquals(code, 3);
    assertStringIncludes(err, "error: cannot write /dev/null/x: ");
  });

  it("says so when a mutant is shown outside the scope it is made for", async () => {
    await inTempFile(async (file) => {
      const args = ["two-groups", "--mutant", "three-copies-in-one-az", "--out", file];
      const { code, out } = await runCli("verify", ...args);
      assertEquals(code, 1);
      assertStringIncludes(out, "the mutant is made for scope small");
    });
  });

  it("says when it stopped before the end, and exits with 2", async () => {
    const { code, out } = await runCli("verify", "tiny", "--max-states", "20");
    assertEquals(code, 2);
    assertStringIncludes(out, "Stopped early: not every state was reached.");
  });

  it("is plain data with --json", async () => {
    const { code, out } = await runCli("verify", "tiny", "mtr", "--json");
    assertEquals(code, 0);
    const runs = JSON.parse(out);
    assertEquals(runs.map(({ states }: { states: number }) => states), [177, 429]);
    assertEquals(runs[0].checks.C2, 190);
  });

  for (
    const [args, message] of [
      [["small1"], "there is no scope small1; did you mean small?"],
      [["--mutant", "ack-at-thre"], "there is no mutant ack-at-thre; did you mean ack-at-three?"],
      [
        ["tiny", "--mutant", "clone-at-vcl"],
        "clone-at-vcl is a mutant of scopes such as clone, and tiny has other machines",
      ],
      [["--max-states", "many"], "--max-states takes a whole number from 1 up, not many"],
      [["--no-symmetry", "--ledger", "x"], "--ledger and --no-symmetry cannot be given together"],
      [
        ["--replay", "tiny/volume.creates", "--no-symmetry"],
        "--replay and --no-symmetry cannot be given together",
      ],
      [["tiny", "--large"], "--large is for all large scopes: name none, and no mutant"],
      [["--mutants"], "there is no option --mutants; did you mean --mutant?"],
    ] as const
  ) {
    it(`rejects ${args.join(" ")} with what was probably meant`, async () => {
      const { code, out, err } = await runCli("verify", ...args);
      assertEquals([code, out], [3, ""]);
      assertStringIncludes(err, message);
    });
  }
});

describe("a scope that does not exist", () => {
  it("is answered by the one that was meant, or else by all, on lines that fit", async () => {
    const { err } = await runCli("verify", "smal");
    assertEquals(err.split("\n")[0], "error: there is no scope smal; did you mean small?");
    assertEquals(err.includes("tiny"), false);
    const lines = (await runCli("verify", "nowhere-near")).err.split("\n");
    assertEquals(lines[0], "error: there is no scope nowhere-near; the scopes are");
    assertStringIncludes(lines[1]!, "    tiny, ");
    assertEquals(lines.filter((line) => line.length > 80), []);
  });
});

describe("what a search does not prove", () => {
  it("is that a mutant which it does not catch is harmless: that is no success", async () => {
    const { code, out } = await runCli("verify", "long-mtr", "--mutant", "own-record-only");
    assertEquals(code, 2);
    const told = out.replaceAll("\n", " ");
    assertStringIncludes(told, "Not caught: every state within these bounds was reached, and");
    assertStringIncludes(
      told,
      "the mutant violates no invariant there; it is made for scope tiny.",
    );
  });

  it("is an invariant that nothing asks", async () => {
    const { code, out, err } = await runCli("verify", "tiny", "mtr", "--only", "G1");
    assertEquals(code, 3);
    assertStringIncludes(
      err,
      "error: nothing in tiny, mtr triggers G1; these scopes do: replica-pair,",
    );
    assertStringIncludes(out.replaceAll("\n", " "), "but nothing there triggers G1.");
    assertEquals((await runCli("verify", "tiny", "background", "--only", "G1")).code, 0);
  });

  it("is an invariant that was not asked", async () => {
    const { out } = await runCli("verify", "full-tail", "--only", "Q4a,L1");
    assertEquals(out.match(/(?<=^ {2}(holds|n\/a) .*\()\w+/gm), ["Q4a", "L1"]);
    assertMatch(out, /lsns-increase \(L1\) +1 check\n/);
  });

  it("stands in no ledger", async () => {
    const { code, err } = await runCli(
      "verify",
      "tiny",
      "--only",
      "C1",
      "--ledger",
      "no/such/file",
    );
    assertEquals(code, 3);
    assertStringIncludes(err, "--ledger and --only cannot be given together");
  });
});

describe("help", () => {
  it("names what can be named: scopes, mutants, machines", async () => {
    for (
      const [command, name] of [["verify", "two-groups"], ["mutants", "lal-ignored"], [
        "chart",
        "segment",
      ]] as const
    ) {
      const { code, out } = await runCli(command, "--help");
      assertEquals(code, 0);
      assertMatch(out, new RegExp(`^  ${name}  +\\w`, "m"));
      assertEquals(out.split("\n").filter((line) => line.length > 80), []);
    }
  });
});

describe("mutants", () => {
  it("explores only those that are named, and rejects other names", async () => {
    assertStringIncludes((await runCli("mutants", "lal-ignored")).out, "1 mutant, all caught");
    const { code, err } = await runCli("mutants", "lal-ignore");
    assertEquals(code, 3);
    assertStringIncludes(err, "there is no mutant lal-ignore; did you mean lal-ignored?");
  });
});

const scopesIn = (text: string) =>
  JSON.parse(text).map(({ scope, states }: { scope: string; states: number }) => [scope, states]);

describe("the ledger", () => {
  const [tiny, longMtr, mtr] = recordedRuns;

  it("keeps what is known of scopes that were not explored now, in the order of the scopes", () => {
    const text = ledgerText([mtr!, tiny!], [{ ...longMtr!, states: 7 }, { ...mtr!, states: 8 }]);
    assertEquals(scopesIn(text), [["tiny", 177], ["long-mtr", 7], ["mtr", 8]]);
  });

  it("forgets scopes that are no more", () => {
    assertEquals(scopesIn(ledgerText([{ ...tiny!, scope: "gone" }], [])), []);
  });

  it("is written with the revision of what was explored", async () => {
    const file = await Deno.makeTempFile();
    try {
      assertEquals((await runCli("verify", "tiny", "--ledger", file)).code, 0);
      const entries = JSON.parse(await Deno.readTextFile(file));
      assertEquals(entries.length, recordedRuns.length);
      assertMatch(entries[0].revision, /^[0-9a-f]{12}$/);
    } finally {
      await Deno.remove(file);
    }
  });
});

describe("charts in words", () => {
  it("give the size of each, and what was never done by its event", () => {
    assertEquals(
      chartRows([
        { machine: "lamp", reached: ["off"], unreached: [], taken: ["off --go--> off"], never: [] },
        {
          machine: "door",
          reached: ["shut"],
          unreached: ["open"],
          taken: [],
          never: ["shut --turn [isFree]--> open", "open --turn--> shut", "open --always--> shut"],
        },
      ], { style: PLAIN, width: 80 }),
      [
        "  Charts    lamp 1/1 states, 1/1 transitions",
        "            door 1/2 states, 0/3 transitions; never open, turn, always",
      ],
    );
  });

  it("of several scopes name in full what none of them did, with the reason where there is one", () => {
    const runs = [verify("tiny"), verify("long-mtr")];
    const lines = combinedChartsText(runs, PLAIN).split("\n");
    assertEquals(lines.slice(0, 4), [
      "Charts, these scopes together",
      "  volume 2/2 states, 1/4 transitions",
      "    never  available --raiseEpoch--> available",
      "    never  available --backtrack [isInWindow]--> available",
    ]);
    const life = combinedChartsText([verify("life-stops"), verify("life-deletion")], PLAIN);
    const { part, why } = unexercised.find(({ machine }) => machine === "lifecycle")!;
    assertStringIncludes(life.replaceAll(/\s+/g, " "), `never ${part}: ${why}`);
  });

  it("say nothing of one scope, of a mutant, or of a search that was stopped", () => {
    const tiny = verify("tiny");
    const stopped = verify("tiny", { maxStates: 20 });
    assertEquals(combinedChartsText([tiny], PLAIN), "");
    assertEquals(combinedChartsText([tiny, stopped], PLAIN), "");
  });
});

describe("mutants", () => {
  it("tells of each that is named who caught it, where, and in how many steps", async () => {
    const { code, out } = await runCli(
      "mutants",
      "lal-ignored",
      "gossip-with-one-peer",
      "--json",
    );
    assertEquals(code, 0);
    const hunts = JSON.parse(out) as { name: string; caughtBy: string; path: string[] }[];
    assertEquals(hunts.map(({ name, caughtBy, path }) => [name, caughtBy, path.length]), [
      ["lal-ignored", "L6", counterexampleLengths["lal-ignored"]],
      ["gossip-with-one-peer", "L12", counterexampleLengths["gossip-with-one-peer"]],
    ]);
  });

  it("records one of them, and keeps the others", async () => {
    const { out } = await runCli("mutants", "lal-ignored", "--ledger", "-");
    assertEquals(JSON.parse(out), counterexampleLengths);
  });
});

Deno.test("verify --speed adds the time of each search to the report", async () => {
  for (const line of ["verify tiny", "verify tiny --liveness"]) {
    const args = [...line.split(" "), "--max-states", "9", "--speed"];
    assertMatch((await runCli(...args)).out, /\d\.\d\d s/);
    assertMatch((await runCli(...args, "--json")).out, /"seconds": \d/);
  }
});

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { unexercised } from "../../model/basics.ts";
import { recordedRuns, verify } from "../../spec/verification.ts";
import { PLAIN } from "../cli/terminal.ts";
import { chartRows, combinedChartsText } from "./report/safety.ts";
import { ledgerText } from "./search/ledger.ts";
import { inTempFolder, runCli } from "../cli/testing/commands.ts";

const inTempFile = (use: (file: string) => Promise<void>) =>
  inTempFolder((folder) => use(`${folder}/counterexample.trace`));

interface Found {
  readonly property: string;
  readonly path: readonly string[];
}

function withoutReplay({ replay: _, ...found }: Found & { readonly replay: string }): Found {
  return found;
}

describe("`verify` reports what it searched, and writes a counterexample for a violation", () => {
  it("`verify --all` lists a scope's bounds, state counts, invariant checks and witnesses", async () => {
    const { code, out, err } = await runCli("verify", "tiny", "--all");
    assertEquals([code, err], [0, ""]);
    assertMatch(out, /Bounds +group p1 \(3 copies, 2\/3\); 2 records/);
    assertMatch(out, /States +210 that stand for 898, up to 6 renamings/);
    assertMatch(out, /holds +ack-leaves-no-lower-record-behind \(C2\) +222 checks/);
    assertMatch(out, /seen +hole-closed-by-gossip, after 6 steps/);
    assertStringIncludes(out, "Every state within these bounds was reached");
  });

  it("`verify` writes a counterexample trace in which `check` finds the same violation", async () => {
    await inTempFile(async (file) => {
      const verified = await runCli("verify", "--mutant", "own-record-only", "--out", file);
      assertEquals(verified.code, 1);
      assertMatch(verified.out, /Also +--only C2 shows ack-leaves-no-lower-record-behind/);
      const heading = /^VIOLATED {2}\S+ \((\w+)\)$/m;
      const property = heading.exec(verified.out)?.[1];
      const checked = await runCli("check", file, "--json");
      assertEquals(checked.code, 1);
      const { invariants } = JSON.parse(checked.out).files[0];
      const violated = invariants.filter(({ verdict }: { verdict: string }) =>
        verdict === "violated"
      );
      assert(violated.some(({ code }: { code: string }) => code === property));
    });
  });

  it("`verify --only --json` checks only the named invariant, and still writes its counterexample", async () => {
    await inTempFile(async (file) => {
      const args = ["--mutant", "own-record-only", "--only", "C2", "--json", "--out", file];
      const { code, out } = await runCli("verify", ...args);
      assertEquals(code, 1);
      assertEquals(JSON.parse(out)[0].violation.property, "C2");
      assertEquals((await runCli("check", file, "--only", "C2")).code, 1);
    });
  });

  it("`verify --all` writes one counterexample trace for each violated invariant", async () => {
    await inTempFile(async (file) => {
      const args = ["--mutant", "own-record-only", "--all", "--out", file];
      const { code, out } = await runCli("verify", ...args);
      assertEquals(code, 1);
      const codes = [...out.matchAll(/^VIOLATED {2}\S+ \((\w+)\)$/gm)].map((row) => row[1]!);
      assert(codes.length > 1);
      for (const property of codes) {
        const written = file.replace(".trace", `.${property}.trace`);
        assertStringIncludes(out, `\n  ${written}:`);
        assertEquals((await runCli("check", written, "--only", property)).code, 1);
      }
    });
  });

  it("`verify --all` finds counterexamples as short as a separate search for each invariant does", async () => {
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

  it("`verify --out FILE.mmd` writes the counterexample as a sequence diagram", async () => {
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
      assertEquals((await runCli("check", file, "--only", "C2")).code, 1);
    });
  });

  it("`verify --out` exits with 3 if the file cannot be written", async () => {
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

  it("`verify` says which scope a mutant is meant for if it is run in another one", async () => {
    await inTempFile(async (file) => {
      const args = ["two-groups", "--mutant", "three-copies-in-one-az", "--out", file];
      const { code, out } = await runCli("verify", ...args);
      assertEquals(code, 1);
      assertStringIncludes(out, "the mutant is made for scope small");
    });
  });

  it("`verify --max-states` reports that the search stopped early, and exits with 2", async () => {
    const { code, out } = await runCli("verify", "tiny", "--max-states", "20");
    assertEquals(code, 2);
    assertStringIncludes(out, "Stopped early: not every state was reached.");
  });

  it("`verify --json` prints the state counts and invariant checks of each scope", async () => {
    const { code, out } = await runCli("verify", "tiny", "mtr", "--json");
    assertEquals(code, 0);
    const runs = JSON.parse(out);
    assertEquals(runs.map(({ states }: { states: number }) => states), [210, 429]);
    assertEquals(runs[0].checks.C2, 222);
  });

  for (
    const [mistake, args, message] of [
      [
        "an unknown scope",
        ["small1"],
        "there is no scope small1; did you mean small?",
      ],
      [
        "a misspelled mutant",
        ["--mutant", "ack-at-thre"],
        "there is no mutant ack-at-thre; did you mean ack-at-three?",
      ],
      [
        "a mutant that does not fit the scope",
        ["tiny", "--mutant", "clone-writes-in-place"],
        "clone-writes-in-place is a mutant of scopes such as clone, and tiny has other machines",
      ],
      [
        "a state limit that is not a number",
        ["--max-states", "many"],
        "--max-states takes a whole number from 1 up, not many",
      ],
      [
        "a misspelled option",
        ["--mutants"],
        "there is no option --mutants; did you mean --mutant?",
      ],
    ] as const
  ) {
    it(`\`verify\` rejects ${mistake} with exit code 3 and an explanation`, async () => {
      const { code, out, err } = await runCli("verify", ...args);
      assertEquals([code, out], [3, ""]);
      assertStringIncludes(err, message);
    });
  }
});

it("`verify` suggests the nearest name for an unknown scope, or else lists them all", async () => {
  const { err } = await runCli("verify", "smal");
  assertEquals(err.split("\n")[0], "error: there is no scope smal; did you mean small?");
  assertEquals(err.includes("tiny"), false);
  const lines = (await runCli("verify", "nowhere-near")).err.split("\n");
  assertEquals(lines[0], "error: there is no scope nowhere-near; the scopes are");
  assertStringIncludes(lines[1]!, "    tiny, ");
  assertEquals(lines.filter((line) => line.length > 80), []);
});

describe("`verify` claims no success for an invariant or a mutant that it did not exercise", () => {
  it("`verify` exits with 2 if no invariant catches the mutant", async () => {
    const { code, out } = await runCli("verify", "long-mtr", "--mutant", "own-record-only");
    assertEquals(code, 2);
    const text = out.replaceAll("\n", " ");
    assertStringIncludes(text, "Not caught: every state within these bounds was reached, and");
    assertStringIncludes(
      text,
      "the mutant violates no invariant there; it is made for scope tiny.",
    );
  });

  it("`verify --only` exits with 3 if the invariant is never triggered, and names scopes that trigger it", async () => {
    const { code, out, err } = await runCli("verify", "tiny", "mtr", "--only", "G1");
    assertEquals(code, 3);
    assertStringIncludes(
      err,
      "error: nothing in tiny, mtr triggers G1; these scopes do: replica-pair,",
    );
    assertStringIncludes(out.replaceAll("\n", " "), "but nothing there triggers G1.");
    assertEquals((await runCli("verify", "tiny", "background", "--only", "G1")).code, 0);
  });

  it("`verify --only` reports a verdict only for the named invariants", async () => {
    const { out } = await runCli("verify", "full-tail", "--only", "Q4a,L1");
    assertEquals(out.match(/(?<=^ {2}(holds|n\/a) .*\()\w+/gm), ["Q4a", "L1"]);
    assertMatch(out, /lsns-increase \(L1\) +1 check\n/);
  });

  it("`verify` refuses to update the ledger if only some invariants are checked", async () => {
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

it("`--help` of the commands `verify`, `mutants` and `chart` lists the names they accept, in 80 columns", async () => {
  for (
    const [command, name] of [
      ["verify", "two-groups"],
      ["mutants", "lal-ignored"],
      ["chart", "quorum-write"],
    ] as const
  ) {
    const { code, out } = await runCli(command, "--help");
    assertEquals(code, 0);
    assertMatch(out, new RegExp(`^  ${name}  +\\w`, "m"));
    assertEquals(out.split("\n").filter((line) => line.length > 80), []);
  }
});

const scopesIn = (text: string) =>
  JSON.parse(text).map(({ scope, states }: { scope: string; states: number }) => [scope, states]);

describe("the ledger stays in step with the scopes", () => {
  const [tiny, longMtr, mtr] = recordedRuns;

  it("saving the state count of one scope keeps the entries of the others, in order", () => {
    const text = ledgerText([mtr!, tiny!], [{ ...longMtr!, states: 7 }, { ...mtr!, states: 8 }]);
    assertEquals(scopesIn(text), [["tiny", 210], ["long-mtr", 7], ["mtr", 8]]);
  });

  it("updating the ledger drops scopes that no longer exist", () => {
    assertEquals(scopesIn(ledgerText([{ ...tiny!, scope: "gone" }], [])), []);
  });

  it("the model checker saves the source revision together with a scope's state counts", async () => {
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

describe("the model checker's coverage report shows which states and transitions its search has exercised", () => {
  it("the coverage report counts the states and transitions of each state machine, and names unused events", () => {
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

  it("the coverage report over several scopes lists unused transitions, with known reasons", () => {
    const runs = [verify("tiny"), verify("long-mtr")];
    const lines = combinedChartsText(runs, PLAIN).split("\n");
    assertEquals(lines[0], "Charts, these scopes together");
    assertMatch(lines[1]!, /^ {2}volume 3\/\d+ states, 1\/\d+ transitions$/);
    assert(lines.includes("    never  available.rewinding"));
    assert(lines.includes("    never  available.rewound: the simulator takes it"));
    const life = combinedChartsText([verify("life-stops"), verify("life-deletion")], PLAIN);
    const { part, why } = unexercised.find(({ machine }) => machine === "lifecycle")!;
    assertStringIncludes(life.replaceAll(/\s+/g, " "), `never ${part}: ${why}`);
  });

  it("the combined coverage report is empty for a single scope or an incomplete search", () => {
    const tiny = verify("tiny");
    const stopped = verify("tiny", { maxStates: 20 });
    assertEquals(combinedChartsText([tiny], PLAIN), "");
    assertEquals(combinedChartsText([tiny, stopped], PLAIN), "");
  });
});

import {
  assert,
  assertEquals,
  assertNotEquals,
  assertRejects,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import * as neighbours from "../../model/neighbours/mod.ts";
import { EXIT, UsageError } from "../cli/command.ts";
import { temporaryFolder } from "../runtime/file_system.ts";
import { ROOT } from "../cli/installation.ts";
import { capturedIo } from "../cli/terminal.ts";
import { runCli } from "../testing/commands.ts";
import { ALLOWED } from "./allowed.ts";
import { report, sampleOf, within } from "./command.ts";
import { sourcesLike } from "./instrument.ts";
import { type MutantRunner, outcomesOf } from "./journal.ts";
import { mayReach } from "./model_mutants.ts";
import { parseTable, printTable, readTable, rowsOf, unusedAllowances } from "./outcome_table.ts";

const mutants = Array.from({ length: 40 }, (_, number) => ({
  ...{ number, name: `model/a.ts:f:${number}`, file: "model/a.ts", line: 7 },
  ...{ original: "a < b", replacement: "a <= b" },
}));
const names = mutants.map(({ name }) => name);

describe("generated mutants", () => {
  it("are chosen by whole parts of their names", () => {
    assertEquals(within(["model/a.ts:f:1"], names), ["model/a.ts:f:1"]);
    assertEquals(within(["model"], [...names, "models/a.ts:f:1"]), names);
  });

  it("are not in every file, and a file without any is not taken for a misspelled one", () => {
    assertThrows(() => within(["model/mod.ts"], ["model/mad.ts"]), UsageError, "only the rules");
  });

  it("are sampled by the seed, whichever others there are", () => {
    const sample = sampleOf(names, 5, 1);
    assertNotEquals(sampleOf(names, 5, 2), sample);
    assertEquals(sampleOf(names.filter((name) => name !== sample[0]), 4, 1), sample.slice(1));
  });

  it("are not made for wrong arguments", async () => {
    assertStringIncludes((await runCli("mutants", "model/cloc.ts")).err, "mean model/clock.ts?");
    assertStringIncludes((await runCli("mutants", "--seed", "1")).err, "needs --sample");
    assertStringIncludes((await runCli("mutants", "--sample=1", "--shard=1/2")).err, "one --seed");
    assertStringIncludes((await runCli("mutants", "model", "--ledger=x")).err, "take --record");
  });

  it("go on where a run was killed, even within a line of its journal", async () => {
    await using folder = await temporaryFolder();
    const journal = pathToFileURL(`${folder.path}/journal`);
    const asked: number[] = [];
    const runner: MutantRunner = async function* (numbers) {
      for (const number of numbers) {
        if (asked.push(number) === 3) throw new Error("killed");
        yield [number, { kind: "killed", by: `C${number}`, scope: "tiny" }];
      }
    };
    const run = () => outcomesOf(mutants.slice(0, 4), { runner, journal }, capturedIo().io);
    await assertRejects(run, Error, "killed");
    await Deno.truncate(`${folder.path}/journal`, (await Deno.stat(journal)).size - 5);
    assertEquals(await run(), await run());
    assertEquals(asked, [0, 1, 2, 1, 2, 3]);
  });

  it("fail unless they end as recorded, and a survivor is shown either way", () => {
    const outcome = { kind: "survived", scope: "tiny", difference: "one more ack" } as const;
    for (const recorded of ["survived", "killed", undefined] as const) {
      const { io, written } = capturedIo();
      const code = report([{ ...mutants[0]!, outcome, recorded }], readTable(), {}, io);
      assertEquals(code, recorded === "survived" ? EXIT.holds : EXIT.unknown);
      assertStringIncludes(
        written.out,
        "line 7: a < b → a <= b\n    survived in tiny: one more ack",
      );
    }
  });
});

describe("a scope is skipped", () => {
  it("only for a mutant of the neighbours, and only if it is none of theirs", () => {
    assert(!mayReach("tiny", "model/neighbours/journal.ts"));
    assert(mayReach("keys", "model/neighbours/journal.ts") && mayReach("keys", "model/terms.ts"));
  });

  it("rightly, for nothing that other scopes are made of imports the neighbours", () => {
    const usesThem = (file: string) =>
      [
        ...readFileSync(new URL(file, ROOT), "utf8").matchAll(
          /^(?:import|export) (?!type )([^;]*) from "(.*)";/gm,
        ),
      ]
        .map(([, names, from]) => [names!, new URL(from!, new URL(file, ROOT)).href] as const)
        .some(([names, from]) =>
          from.includes("/model/neighbours/") ||
          from.endsWith("/model/mod.ts") &&
            names.split(/[\s{},]+/).some((name) => name === "*" || name in neighbours)
        );
    const others = sourcesLike("{model,spec}/**/*.ts")
      .filter((file) => !/^(model\/neighbours|spec\/comparison)\/|_test\.ts$/.test(file));
    assertEquals(others.filter(usesThem), [
      "model/mod.ts",
      "spec/mutants/neighbours.ts",
      "spec/search/neighbour_scopes.ts",
    ]);
  });
});

describe("the table of outcomes", () => {
  it("is read as it is written, or rejected with its line", () => {
    const text = "model/a.ts\t12ab\nf:1\tkilled\tC1 in tiny\nmodel/b.ts\t34cd\n";
    assertEquals(printTable(parseTable("t.tsv", text)), text);
    assertThrows(() => parseTable("t.tsv", `${text}=======\n`), UsageError, "t.tsv:4: expected");
  });

  it("has a survivor for each of at most 20 allowances", () => {
    const idle = { reason: "none", pattern: /^no such file/ };
    assertEquals(unusedAllowances(rowsOf(readTable()), [...ALLOWED, idle]), [idle]);
    assert(ALLOWED.length <= 20);
  });
});

import { assert, assertEquals } from "@std/assert";
import { EXIT } from "../cli/command.ts";
import { sampleOf } from "../mutation/command.ts";
import { modelFiles } from "../mutation/instrument.ts";
import { mutationScopes } from "../mutation/model_mutants.ts";
import { readTable, rowsOf } from "../mutation/outcome_table.ts";
import { runCli } from "../testing/commands.ts";

/** The seed of the sample. It is fixed, so that one revision always gets the same verdict. */
const SEED = 1;

async function assertAsRecorded(...args: string[]): Promise<void> {
  const { code, out, err } = await runCli("mutants", ...args);
  assert(code === EXIT.holds, `deno task mutants ${args.join(" ")}\n${err}${out}`);
}

Deno.test("the generated mutants of files that changed end as recorded", async () => {
  const table = readTable();
  const missing = modelFiles().filter((file) => !table.has(file));
  assertEquals(missing, [], "run deno task mutants --changed --record");
  await assertAsRecorded("--changed");
});

// Sample only killed mutants: a surviving mutant is searched in every scope, which is too slow.
Deno.test(`a sample of the mutants that small scopes kill is killed (seed ${SEED})`, async () => {
  const small = mutationScopes.slice(0, 25).map(({ scope }) => ` in ${scope}`);
  const killed = rowsOf(readTable()).filter(({ kind, detail }) =>
    kind === "killed" && small.some((end) => detail.endsWith(end))
  );
  assert(killed.length > 0);
  await assertAsRecorded(...sampleOf(killed.map(({ name }) => name), 50, SEED));
});

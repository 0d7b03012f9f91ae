/**
 * Measures the shared search of all generated mutants against running `verify` for each mutant, in
 * each scope that reaches it, until it is killed. The second would take a day, so it is estimated
 * from every Nth mutant. The outcomes of the shared search are kept for `mutants --record`.
 *
 * deno run -A --v8-flags=--max-old-space-size=8192 bench/mutants_bench.ts [N]
 *
 * @module
 */
import { rmSync } from "node:fs";
import process from "node:process";
import { instrument, modelFiles } from "../conformance/mutation/instrument.ts";
import { currentJournal, outcomesOf, runnerIn } from "../conformance/mutation/journal.ts";
import { formatCount, realIo } from "../conformance/cli/terminal.ts";

/** Returns the result of `run` and its CPU time in seconds. */
async function measure<T>(run: () => T | Promise<T>): Promise<[T, number]> {
  const start = process.cpuUsage();
  const result = await run();
  const { user, system } = process.cpuUsage(start);
  return [result, (user + system) / 1e6];
}

const seconds = (count: number) => `${formatCount(Math.round(count))} s`;

await using copy = await instrument(modelFiles());
const journal = await currentJournal();
rmSync(journal, { force: true });
const [outcomes, shared] = await measure(() =>
  outcomesOf(copy.mutants, { runner: runnerIn(copy), journal }, realIo())
);
const reached = copy.mutants.filter((_, nth) => outcomes[nth]!.kind !== "unreached");
console.log(`shared: ${formatCount(reached.length)} mutants that are reached, ${seconds(shared)}`);

const searches: typeof import("../conformance/mutation/testing/plain_search.ts") = await import(
  `file://${copy.path}/conformance/mutation/testing/plain_search.ts`
);
const scopes = searches.mutationScopes.map((run) => ({ run, mutants: searches.reachedIn(run) }));
const sample = reached.filter((_, nth) => nth % Number(Deno.args[0] ?? 50) === 0);
const [disputed, alone] = await measure(() =>
  sample.filter(({ number }) =>
    (outcomes[number]!.kind === "killed") !==
      scopes.some(({ run, mutants }) =>
        mutants.has(number) && searches.plainOutcome(number, run) === "killed"
      )
  )
);
const estimate = alone * reached.length / sample.length;
console.log(
  `a search each: ${sample.length} mutants, ${seconds(alone)}; all, ${seconds(estimate)}`,
);
console.log(`1/${(estimate / shared).toFixed(0)} of the time`);
for (const { name } of disputed) console.log(`only one of the two kills ${name}`);

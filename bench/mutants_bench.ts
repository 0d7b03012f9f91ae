/**
 * Every nth generated mutant of the model in the shared search, beside `verify` for each mutant in
 * each scope that reaches it, up to the first that kills it. Few mutants share less than all do.
 *
 *     deno run -A bench/mutants_bench.ts [N]
 *
 * @module
 */
import process from "node:process";
import { instrument, modelFiles } from "../conformance/mutation/instrument.ts";

/** Prints and gives the processor time of a run that counts the mutants that it kills. */
function measure(name: string, run: () => number): number {
  const start = process.cpuUsage();
  const killed = run();
  const { user, system } = process.cpuUsage(start);
  console.log(`${name}: ${killed} killed, ${((user + system) / 1e6).toFixed(0)} s`);
  return user + system;
}

await using copy = await instrument(modelFiles());
const searches: typeof import("../conformance/mutation/testing/plain_search.ts") = await import(
  `file://${copy.path}/conformance/mutation/testing/plain_search.ts`
);
const scopes = searches.mutationScopes.map((run) => ({ run, reached: searches.reachedIn(run) }));
const all = [...copy.mutants.keys()].filter((one) =>
  scopes.some(({ reached }) => reached.has(one))
);
const mutants = all.filter((_, nth) => nth % Number(Deno.args[0] ?? 10) === 0);
console.log(`${mutants.length} of ${all.length} mutants that ${scopes.length} scopes reach`);
const dies = (one: number) =>
  scopes.some(({ run, reached }) =>
    reached.has(one) && searches.plainOutcome(one, run) === "killed"
  );
const alone = measure("a search each", () => mutants.filter(dies).length);
const shared = measure(
  "shared",
  () => [...searches.judgeModelMutants(mutants)].filter(([, { kind }]) => kind === "killed").length,
);
console.log(`1/${(alone / shared).toFixed(1)} of the time`);

/**
 * Counts the bugs of replicated stores that `drive` finds, and the processor time for that. Each case runs
 * with each set of options in turn, until its first failure. Needs Linux and root.
 *
 *     deno run -A bench/replicated_bench.ts --side=--quick --side="--time 3m" CASE...
 *
 * A side is some options of `drive`. A case is `STORE[,bug=NAME][,rule=RULE]`. STORE
 * is a file, as `drive` takes it, that imports `@redoubt/redoubt/drive`. It gets NAME in the variable `BUG`.
 * With RULE, only a violation of that rule counts.
 *
 * @module
 */
import { basename } from "node:path";
import { parseArgs } from "node:util";
import { temporaryFolder } from "../conformance/cli/file_system.ts";
import { caseIn, runDrive } from "./drive_cases.ts";
import { childSeconds } from "./processes.ts";

const { values: { side: sides = [] }, positionals: cases } = parseArgs({
  options: { side: { type: "string", multiple: true } },
  allowPositionals: true,
});
if (sides.length === 0 || cases.length === 0) {
  throw new Error('Expected: --side="OPTION..."... CASE...');
}

/** Runs a case on a side until a failure counts. Returns the scenario and the rule, if one does. */
async function findOn(side: string, text: string): Promise<string | undefined> {
  const { store, bug, rule = "" } = caseIn(text);
  const ending = ["--shrink", "0", ...rule ? [] : ["--fail-fast"]];
  const stop = new AbortController();
  let find: string | undefined;
  const onFailure = (scenario: string, violated: string) => {
    if (find || !violated.startsWith(rule)) return;
    find = `${scenario}: ${violated}`;
    if (rule) stop.abort();
  };
  await using out = await temporaryFolder();
  const args = [store, ...side.split(" "), ...ending, "--out", out.path];
  await runDrive(args, bug, { onFailure, signal: stop.signal });
  return find;
}

const totals = sides.map((side) => ({ side, found: 0, seconds: 0 }));
for (const text of cases) {
  console.log(basename(text));
  for (const total of totals) {
    const [before, began] = [childSeconds(), performance.now()];
    const find = await findOn(total.side, text);
    const [seconds, wall] = [childSeconds() - before, (performance.now() - began) / 1000];
    const times = `${seconds.toFixed(1).padStart(6)} CPU s in ${wall.toFixed(0).padStart(3)} s`;
    console.log(`  ${times}  ${total.side}  ${find ?? "not found"}`);
    total.seconds += seconds;
    if (find !== undefined) total.found++;
  }
}
for (const { side, found, seconds } of totals) {
  const minutes = seconds / 60;
  const rate = `${(found / minutes).toFixed(2)} a minute`;
  console.log(
    `${side}: ${found} of ${cases.length} bugs in ${minutes.toFixed(1)} CPU minutes: ${rate}`,
  );
}

/**
 * Counts the bugs of replicated stores that `drive` finds, and the processor time for that. Each case runs
 * on each side in turn, until its first failure. Needs Linux and root.
 *
 *     deno run -A bench/replicated_bench.ts --side ". --time 1m" --side "BASE --time 3m" CASE...
 *
 * A side is the folder of a revision, and options of `drive`. A case is `STORE[,bug=NAME][,rule=RULE]`. STORE
 * is a file, as `drive` takes it, that imports `@redoubt/redoubt/drive`. It gets NAME in the variable `BUG`.
 * With RULE, only a violation of that rule counts.
 *
 * @module
 */
import { cp } from "node:fs/promises";
import { basename, dirname, resolve } from "node:path";
import { createInterface } from "node:readline";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { parseArgs } from "node:util";
import { childSeconds } from "./revisions.ts";

const { values: { side: sides = [] }, positionals: cases } = parseArgs({
  options: { side: { type: "string", multiple: true } },
  allowPositionals: true,
});
if (sides.length === 0 || cases.length === 0) {
  throw new Error('Expected: --side "FOLDER OPTION..."... CASE...');
}

/** Runs `drive` until it reports a failure that counts. Returns the scenario and the rule, if it does. */
async function findIn(folder: string, args: readonly string[], bug: string, rule = "") {
  const options = ["--shrink", "0", "--json", ...rule ? [] : ["--fail-fast"]];
  const drive = spawn(Deno.execPath(), ["task", "-q", "drive", ...args, ...options], {
    cwd: folder,
    env: { ...Deno.env.toObject(), BUG: bug, NO_COLOR: "1" },
    detached: true,
    stdio: ["ignore", "ignore", "pipe"],
  });
  const ended = once(drive, "close");
  let find: string | undefined;
  for await (const line of createInterface(drive.stderr)) {
    if (line.startsWith("error")) console.log(line);
    const [, scenario, violated] = /^ +FAILED +(\S+) +([\w-]+)/.exec(line) ?? [];
    if (find || !violated?.startsWith(rule)) continue;
    find = `${scenario}: ${violated}`;
    if (rule) Deno.kill(-drive.pid!, "SIGINT");
  }
  await ended;
  return find;
}

/** Runs a case on a side. Inside the revision, the store's import of Redoubt is resolved to that revision. */
async function findOn(side: string, text: string): Promise<string | undefined> {
  const [folder = "", ...options] = side.split(" ");
  const [store = "", ...settings] = text.split(",");
  const { bug = "", rule } = Object.fromEntries(settings.map((one) => one.split("=")));
  const scratch = await Deno.makeTempDir({ dir: resolve(folder) });
  try {
    await cp(dirname(store), scratch, { recursive: true });
    await Deno.chmod(scratch, 0o755);
    const args = [`${scratch}/${basename(store)}`, ...options, "--out", `${scratch}/out`];
    return await findIn(folder, args, bug, rule);
  } finally {
    await Deno.remove(scratch, { recursive: true });
  }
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

/**
 * Counts the planted bugs of a replicated store that `drive` fails, and the processor time for that. STORE is
 * a store's file that turns on the bug in the variable `BUG`, and that imports `@redoubt/redoubt/drive`.
 * FOLDER is a revision, and the options after `--` are those of `drive`. Needs Linux and root.
 *
 *     deno run -A bench/replicated_bench.ts FOLDER STORE BUG... -- --quick --seed 1
 *
 * @module
 */
import { basename, resolve } from "node:path";
import type { DriveReport } from "../conformance/drive/suite/report/report.ts";
import { childSeconds } from "./revisions.ts";

const dashes = Deno.args.indexOf("--");
const [folder, store, ...bugs] = Deno.args.slice(0, dashes);
if (dashes < 0 || bugs.length === 0) throw new Error("Expected: FOLDER STORE BUG... -- OPTION...");

/** Runs `drive` on the store with a bug. Returns the scenario that has failed, if one has. */
async function failureWith(bug: string, file: string, out: string): Promise<string | undefined> {
  const options = [...Deno.args.slice(dashes + 1), "--fail-fast", "--shrink", "0", "--out", out];
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "-q", "drive", file, ...options, "--json"],
    cwd: folder!,
    env: { BUG: bug },
    stderr: "null",
  }).output();
  const { scenarios, error }: DriveReport = JSON.parse(new TextDecoder().decode(stdout));
  if (error !== undefined) console.log(`${bug}: ${error.split("\n")[0]}`);
  return scenarios.find(({ verdict }) => verdict === "failed")?.name;
}

// Inside the revision, the store's import of Redoubt is resolved to that revision.
const scratch = await Deno.makeTempDir({ dir: resolve(folder!) });
try {
  const file = `${scratch}/${basename(store!)}`;
  await Deno.copyFile(store!, file);
  await Deno.chmod(scratch, 0o755);
  let found = 0;
  for (const bug of bugs) {
    const before = childSeconds();
    const scenario = await failureWith(bug, file, `${scratch}/out`);
    const seconds = (childSeconds() - before).toFixed(1);
    console.log(`${bug.padEnd(26)} ${seconds.padStart(6)} s  ${scenario ?? "not found"}`);
    if (scenario !== undefined) found++;
  }
  const minutes = childSeconds() / 60;
  const rate = (found / minutes).toFixed(2);
  console.log(
    `${found} of ${bugs.length} bugs in ${minutes.toFixed(1)} CPU minutes: ${rate} a minute`,
  );
} finally {
  await Deno.remove(scratch, { recursive: true });
}

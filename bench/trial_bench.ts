/**
 * Measures the processor time of one trial at the calls of an etcd member, beside the revision that is
 * checked out in FOLDER. That is the time of a sweep of 17 trials, less that of a sweep of one, divided by
 * the further trials. Needs Linux, root and etcd.
 *
 *     deno run -A bench/trial_bench.ts FOLDER
 *
 * @module
 */
import { childSeconds, HERE } from "./revisions.ts";

const SCENARIO = "catch-up-at-calls-of-the-member";
const TRIALS = { few: 1, many: 17 };

/** The processor time of a sweep. Throws unless the sweep passes. Unit: seconds. */
async function secondsOf(folder: string, trials: number): Promise<number> {
  const before = childSeconds();
  const { code, stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "-q", "drive", "etcd", "--only", SCENARIO, "--states", `${trials}`],
    cwd: folder,
  }).output();
  if (code === 0) return childSeconds() - before;
  throw new Error(`drive exits with ${code} in ${folder}:\n${new TextDecoder().decode(stdout)}`);
}

const [other] = Deno.args;
if (other === undefined) throw new Error("Name the folder of the revision to compare with.");

const each: number[] = [];
for (const folder of [other, HERE]) {
  const few = await secondsOf(folder, TRIALS.few);
  const many = await secondsOf(folder, TRIALS.many);
  each.push((many - few) / (TRIALS.many - TRIALS.few));
  const sweeps = `${few.toFixed(1)} s and ${many.toFixed(1)} s`;
  console.log(`${folder}: sweeps of ${sweeps}, ${each.at(-1)!.toFixed(2)} s for a trial`);
}
console.log(`ratio ${(each[1]! / each[0]!).toFixed(2)}`);

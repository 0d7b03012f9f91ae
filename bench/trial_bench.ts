/**
 * Measures the processor time of one trial at the calls of an etcd member, beside the revision that is
 * checked out in FOLDER. That is the time of a sweep of 17 trials, less that of a sweep of one, divided by
 * the further trials. The speed of a shared machine drifts, so the revisions take turns, and the result is
 * the median of three ratios. Needs Linux, root and etcd.
 *
 *     deno run -A bench/trial_bench.ts FOLDER
 *
 * @module
 */
import { childSeconds, HERE } from "./revisions.ts";

const SCENARIO = "catch-up-at-calls-of-the-member";
const TRIALS = { few: 1, many: 17 };
const ROUNDS = 3;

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

/** The processor time of one further trial. Unit: seconds. */
async function secondsOfTrial(folder: string): Promise<number> {
  const few = await secondsOf(folder, TRIALS.few);
  const many = await secondsOf(folder, TRIALS.many);
  const each = (many - few) / (TRIALS.many - TRIALS.few);
  const sweeps = `${few.toFixed(1)} s and ${many.toFixed(1)} s`;
  console.log(`${folder}: sweeps of ${sweeps}, ${each.toFixed(2)} s for a trial`);
  return each;
}

const [other] = Deno.args;
if (other === undefined) throw new Error("Name the folder of the revision to compare with.");

const ratios: number[] = [];
for (let round = 0; round < ROUNDS; round++) {
  const before = await secondsOfTrial(other);
  ratios.push(await secondsOfTrial(HERE) / before);
}
const texts = ratios.sort((a, b) => a - b).map((ratio) => ratio.toFixed(2));
console.log(`ratios ${texts.join(", ")}; median ${texts[Math.floor(ROUNDS / 2)]}`);

/**
 * Follows the first failure of each case through shrinking and replays. Needs Linux and root.
 *
 *     deno run -A bench/replay_bench.ts --seed N CASE...
 *
 * A case is `STORE[,bug=NAME][,correct=EXPORT]`. STORE and NAME are as in `replicated_bench.ts`. The correct
 * store is the same file without NAME, and with EXPORT after its `#`.
 *
 * @module
 */
import { parseArgs } from "node:util";
import { temporaryFolder } from "../conformance/cli/file_system.ts";
import { type Case, caseIn, runDrive } from "./drive_cases.ts";

const { values: { seed }, positionals: cases } = parseArgs({
  options: { seed: { type: "string" } },
  allowPositionals: true,
});
if (seed === undefined || cases.length === 0) {
  throw new Error("Expected: --seed N CASE...");
}

/** The time after which the search for a first failure is given up. Unit: seconds. */
const SEARCH_SECONDS = 300;

/** The time after which a replay counts as a miss. Unit: seconds. */
const MISS_SECONDS = 300;

const secondsSince = (time: number) => (performance.now() - time) / 1000;

/** Runs the suite until it has failed, and has shrunk and saved that failure. */
async function firstFailure({ store, bug }: Case, out: string) {
  const giveUp = new AbortController();
  const timer = setTimeout(() => giveUp.abort(), 1000 * SEARCH_SECONDS);
  let failedAt: number | undefined;
  const onFailure = () => {
    clearTimeout(timer);
    failedAt ??= performance.now();
  };
  const args = [store, "--fail-fast", "--seed", seed!, "--out", out];
  const report = await runDrive(args, bug, { onFailure, signal: giveUp.signal });
  clearTimeout(timer);
  if (giveUp.signal.aborted) return undefined;
  const failed = report?.scenarios.filter(({ verdict }) => verdict === "failed") ?? [];
  const { folder, failure } = failed.find((one) => one.failure?.shrunk) ?? failed[0] ?? {};
  return folder && failure && { folder, failure, shrinkSeconds: secondsSince(failedAt!) };
}

/** Replays a failure until it fails. Returns the first verdict, and the seconds until a run has failed. */
async function replayUntilFailure(args: readonly string[], bug: string) {
  const began = performance.now();
  let seconds: number | undefined;
  let verdict: string | undefined;
  const onFailure = () => {
    seconds ??= secondsSince(began);
  };
  while (seconds === undefined && secondsSince(began) < MISS_SECONDS) {
    const report = await runDrive(args, bug, { onFailure });
    verdict ??= report?.verdict;
  }
  return { verdict, seconds: Math.min(MISS_SECONDS, seconds ?? MISS_SECONDS) };
}

async function measure(one: Case) {
  await using out = await temporaryFolder();
  const found = await firstFailure(one, out.path);
  if (!found) return undefined;
  const { folder, failure: { steps, repeat, rate, rules: [rule] }, shrinkSeconds } = found;
  const replay = ["--replay", folder, "--out", out.path];
  const unfixed = await replayUntilFailure([one.store, ...replay], one.bug);
  const began = performance.now();
  const correctStore = one.correct ? one.store.replace(/#.*/, `#${one.correct}`) : one.store;
  const report = await runDrive([correctStore, ...replay], "");
  const correct = { verdict: report?.verdict, seconds: secondsSince(began) };
  const stepCount = repeat ? repeat.from + repeat.length : steps.length;
  return { rule, shrinkSeconds, stepCount, rate, unfixed, correct };
}

function medianOf(values: readonly number[]): string {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)]! + sorted[Math.ceil(middle)]!) / 2).toFixed(1);
}

const results = [];
for (const text of cases) {
  console.log(text.split("/").at(-1));
  const result = await measure(caseIn(text));
  if (result === undefined) {
    console.log("  not found");
    continue;
  }
  const { rule, shrinkSeconds, stepCount, rate, unfixed, correct } = result;
  results.push(result);
  console.log(
    `  ${rule}: ${stepCount} steps after ${shrinkSeconds.toFixed(0)} s,`,
    `failed in ${rate?.failures} of ${rate?.runs} runs;`,
    `unfixed ${unfixed.verdict} in ${unfixed.seconds.toFixed(1)} s;`,
    `correct ${correct.verdict} in ${correct.seconds.toFixed(0)} s`,
  );
}
if (results.length === 0) throw new Error("No case has failed.");
console.log(`median steps: ${medianOf(results.map(({ stepCount }) => stepCount))}`);
console.log(
  `median seconds until a replay fails: ${medianOf(results.map(({ unfixed }) => unfixed.seconds))}`,
);

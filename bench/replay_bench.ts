/**
 * Follows the first failure of each case through shrinking and replays, beside another revision. Needs
 * Linux and root.
 *
 *     deno run -A bench/replay_bench.ts --seed N [--base FOLDER] CASE...
 *
 * A case is `STORE[,bug=NAME][,correct=EXPORT]`. STORE and NAME are as in `replicated_bench.ts`. The correct
 * store is the same file without NAME, and with EXPORT after its `#`.
 *
 * @module
 */
import { parseArgs } from "node:util";
import { type Case, caseIn, driveIn, withCopyOfStore } from "./drive_cases.ts";
import { HERE } from "./revisions.ts";

const { values: { seed, base }, positionals: cases } = parseArgs({
  options: { seed: { type: "string" }, base: { type: "string" } },
  allowPositionals: true,
});
if (seed === undefined || cases.length === 0) {
  throw new Error("Expected: --seed N [--base FOLDER] CASE...");
}

/** The time after which the search for a first failure is given up. Unit: seconds. */
const SEARCH_SECONDS = 300;

/** The time after which a replay counts as a miss. Unit: seconds. */
const MISS_SECONDS = 300;

const secondsSince = (time: number) => (performance.now() - time) / 1000;

/** Runs the suite until it has failed, and has shrunk and saved that failure. */
async function firstFailure(revision: string, store: string, out: string, { bug }: Case) {
  const giveUp = new AbortController();
  const timer = setTimeout(() => giveUp.abort(), 1000 * SEARCH_SECONDS);
  let failedAt: number | undefined;
  const onFailure = () => {
    clearTimeout(timer);
    failedAt ??= performance.now();
  };
  const args = [store, "--fail-fast", "--seed", seed!, "--out", out];
  const report = await driveIn(revision, args, bug, { onFailure, signal: giveUp.signal });
  clearTimeout(timer);
  if (giveUp.signal.aborted) return undefined;
  const failed = report?.scenarios.filter(({ verdict }) => verdict === "failed") ?? [];
  const { folder, failure } = failed.find((one) => one.failure?.shrunk) ?? failed[0] ?? {};
  return folder && failure && { folder, failure, shrinkSeconds: secondsSince(failedAt!) };
}

/** Replays a failure until it fails. Returns the first verdict, and the seconds until a run has failed. */
async function replayUntilFailure(revision: string, args: readonly string[], bug: string) {
  const began = performance.now();
  let seconds: number | undefined;
  let verdict: string | undefined;
  const onFailure = () => {
    seconds ??= secondsSince(began);
  };
  while (seconds === undefined && secondsSince(began) < MISS_SECONDS) {
    const report = await driveIn(revision, args, bug, { onFailure });
    verdict ??= report?.verdict;
  }
  return { verdict, seconds: Math.min(MISS_SECONDS, seconds ?? MISS_SECONDS) };
}

function measureHere(one: Case) {
  return withCopyOfStore(HERE, one.store, async (store, out) => {
    const found = await firstFailure(HERE, store, out, one);
    if (!found) return undefined;
    const { folder, failure: { steps, repeat, rate, rules: [rule] }, shrinkSeconds } = found;
    const replay = ["--replay", folder, "--out", out];
    const unfixed = await replayUntilFailure(HERE, [store, ...replay], one.bug);
    const began = performance.now();
    const correctStore = one.correct ? store.replace(/#.*/, `#${one.correct}`) : store;
    const report = await driveIn(HERE, [correctStore, ...replay], "");
    const correct = { verdict: report?.verdict, seconds: secondsSince(began) };
    const stepCount = repeat ? repeat.from + repeat.length : steps.length;
    return { rule, shrinkSeconds, stepCount, rate, unfixed, correct };
  });
}

/** The base does not stop a replay at its first failure, so it replays one run at a time. */
function measureBase(revision: string, one: Case) {
  return withCopyOfStore(revision, one.store, async (store, out) => {
    const found = await firstFailure(revision, store, out, one);
    if (!found) return undefined;
    const args = [store, "--replay", found.folder, "--runs", "1", "--out", out];
    return (await replayUntilFailure(revision, args, one.bug)).seconds;
  });
}

function medianOf(values: readonly number[]): string {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)]! + sorted[Math.ceil(middle)]!) / 2).toFixed(1);
}

const results = [];
const baseSeconds = [];
for (const text of cases) {
  console.log(text.split("/").at(-1));
  const result = await measureHere(caseIn(text));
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
  if (base === undefined) continue;
  const seconds = await measureBase(base, caseIn(text));
  console.log(`  base: ${seconds ? `${seconds.toFixed(1)} s until a replay fails` : "not found"}`);
  if (seconds !== undefined) baseSeconds.push(seconds);
}
console.log(`median steps: ${medianOf(results.map(({ stepCount }) => stepCount))}`);
console.log(
  `median seconds until a replay fails: ${medianOf(results.map(({ unfixed }) => unfixed.seconds))}`,
  base ? `(base: ${medianOf(baseSeconds)})` : "",
);

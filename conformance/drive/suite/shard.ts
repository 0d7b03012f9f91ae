/**
 * A shard of `drive`: which scenarios it runs with which seed, and what it reports to `merge`.
 *
 * @module
 */
import { UsageError } from "../../cli/command.ts";
import { type Io, PLAIN_PAGE } from "../../cli/terminal.ts";
import { type JobResult, openShard, shardPlaceOf, type ShardValues } from "../../cli/shards.ts";
import { failureLines } from "./report/failure.ts";
import type { DriveReport } from "./report/report.ts";
import { scenarioLine, unusedText } from "./report/text.ts";
import type { ScenarioResult } from "./result.ts";
import { type Scenario, SEED_STRIDE } from "../scenarios/scenario.ts";
import { STEPS } from "../steps/mod.ts";

/** The part of the work that this process does. Without `--shard`, it is the whole suite. */
export interface Part {
  readonly seed: number;
  readonly scenarios: readonly Scenario[];
  /** Returns a result for each scenario, and saves the results if this part is a shard. */
  finish(report: DriveReport, replayOf: ReplayOf, io: Io): Promise<JobResult[]>;
}

type ReplayOf = (folder: string) => string;

/**
 * Selects the part of `--shard I/N`: every N-th scenario, or with `--campaign` all scenarios and
 * the I-th seed from `--seed`. `args` are the arguments of `drive`.
 *
 * @throws {UsageError} If a shard would have no scenario, or a campaign no shards or too many.
 */
export async function openPart(
  args: readonly string[],
  values: ShardValues & {
    readonly seed?: number;
    readonly campaign?: boolean;
    readonly "allow-unknown"?: boolean;
  },
  scenarios: readonly Scenario[],
): Promise<Part> {
  const { seed: first = 1, campaign } = values;
  const length = campaign ? shardPlaceOf("drive", values)?.of : 1;
  if (length === undefined || length > SEED_STRIDE) {
    throw new UsageError(`--campaign needs --shard I/N with N up to ${SEED_STRIDE}`);
  }
  // Jobs are dealt in turn, so in this order each shard of a campaign gets one seed.
  const all = scenarios.flatMap((scenario) =>
    Array.from({ length }, (_, nth) => ({ scenario, seed: first + nth }))
  );
  const shard = await openShard(["drive", ...args], values, all, ({ scenario }) => scenario.name);
  const jobs = shard?.jobs ?? all;
  const { seed } = jobs[0]!;
  return {
    seed,
    scenarios: jobs.map(({ scenario }) => scenario),
    async finish(report, replayOf, io) {
      const results = [
        ...report.scenarios.map((one) => resultOf(one, replayOf, values["allow-unknown"])),
        ...unfinishedIn(report),
        ...values["allow-unknown"] ? [] : unusedIn(report),
      ].map((one) => ({ ...one, job: `${one.job} (seed ${seed})` }));
      await shard?.save(results, io);
      return results;
    },
  };
}

const JOB_VERDICTS = {
  failed: "violated",
  unknown: "unknown",
  expected: "holds",
  passed: "holds",
  partial: "skipped",
  skipped: "skipped",
} as const;

function resultOf(scenario: ScenarioResult, replayOf: ReplayOf, allowUnknown = false): JobResult {
  const { name, verdict, failure, runs, commits, faults } = scenario;
  const why = failure ? failureLines(scenario, PLAIN_PAGE, replayOf) : [];
  const text = [scenarioLine(scenario, PLAIN_PAGE), ...why].join("\n");
  const counts: Record<string, number> = { runs, commits };
  for (const { name, title } of STEPS.actions) {
    if (name in faults) counts[title] = (counts[title] ?? 0) + faults[name]!;
  }
  const isAllowed = allowUnknown && JOB_VERDICTS[verdict] === "unknown";
  const allowed = runs > 0 ? "holds" : "skipped";
  return {
    job: name,
    verdict: isAllowed ? allowed : JOB_VERDICTS[verdict],
    text,
    counts,
    report: scenario,
  };
}

function unusedIn(report: DriveReport): JobResult[] {
  return unusedText(report).map((text) => ({ job: "declarations", verdict: "unknown", text }));
}

/** The scenarios that were stopped or not run, and the adapter's error if that was the cause. */
function unfinishedIn({ notRun, scenarios, isTimeUp, error }: DriveReport): JobResult[] {
  const stopped = scenarios.filter(({ verdict }) => verdict === "partial").map(({ name }) => name);
  const jobs: JobResult[] = isTimeUp
    ? notRun.map((job) => ({ job, verdict: "skipped", text: "not run: the time was up" }))
    : [...notRun, ...stopped].map((job) => ({ job, verdict: "unknown", text: "" }));
  if (error === undefined) return jobs;
  return [...jobs, { job: "the adapter", verdict: "unreadable", text: `error: ${error}` }];
}

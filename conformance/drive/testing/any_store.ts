/**
 * The property that no correct store makes `drive` crash, blame the adapter, or accuse the store.
 * As a command, it tries new draws for some seconds, or replays one draw that it has printed:
 *
 *     deno run -A conformance/drive/testing/any_store.ts SECONDS
 *     deno run -A conformance/drive/testing/any_store.ts 'DRAW'
 *
 * @module
 */
import fc from "fast-check";
import { toJunit } from "../../check/report/junit.ts";
import { resultsAsJson } from "../../cli/command.ts";
import { PLAIN_PAGE } from "../../cli/terminal.ts";
import { selectScenarios } from "../schedule/select.ts";
import { runScenarios } from "../suite/jobs.ts";
import { type DriveReport, driveReport } from "../suite/report/report.ts";
import { scenarioCasesOf } from "../suite/report/test_cases.ts";
import { driveReportText } from "../suite/report/text.ts";
import { STORE_DRAWS, type StoreDraw } from "./memory/draws.ts";
import { memoryStore } from "./memory/mod.ts";

/** Runs the scenarios of a draw, and writes their report in every format. Throws if one fails. */
export async function reportOfDraw(draw: StoreDraw): Promise<DriveReport> {
  const store = memoryStore(draw.hello, draw.requests, () => draw.behaviour);
  const scenarios = selectScenarios(draw.scenarios);
  const report = driveReport(
    scenarios,
    await runScenarios(store, scenarios, draw.options),
    "drive",
  );
  const text = driveReportText(report, PLAIN_PAGE);
  resultsAsJson(report);
  toJunit([scenarioCasesOf(report, {})]);
  if (report.verdict === "failed") throw new Error(`A correct store is accused.\n${text}`);
  return report;
}

/** Checks the property, and returns the number of draws. Throws the smallest draw that fails. */
export async function checkCorrectStores(
  parameters: fc.Parameters<[StoreDraw]>,
  onReport: (report: DriveReport) => void = () => {},
): Promise<number> {
  const property = fc.asyncProperty(
    STORE_DRAWS,
    async (draw) => onReport(await reportOfDraw(draw)),
  );
  const { counterexample, errorInstance, numRuns } = await fc.check(property, parameters);
  if (counterexample === null) return numRuns;
  const replay = "deno run -A conformance/drive/testing/any_store.ts";
  const message = `A draw fails. To replay it:\n${replay} '${JSON.stringify(counterexample[0])}'`;
  throw new Error(message, { cause: errorInstance });
}

/** Tries new draws for some time, and prints how often each reason has left a scenario unknown. */
async function search(seconds: number): Promise<void> {
  const verdicts = new Map<string, number>();
  const count = ({ scenarios }: DriveReport) => {
    for (const { name, verdict, reason } of scenarios) {
      const key = verdict === "unknown" ? `unknown: ${name}: ${reason}` : verdict;
      verdicts.set(key, (verdicts.get(key) ?? 0) + 1);
    }
  };
  const limits = { numRuns: Infinity, interruptAfterTimeLimit: 1000 * seconds, unbiased: true };
  const draws = await checkCorrectStores(limits, count);
  for (const key of [...verdicts.keys()].sort()) console.log(`${verdicts.get(key)} ${key}`);
  console.log(`None of ${draws} draws has failed.`);
}

if (import.meta.main) {
  const given: number | StoreDraw = JSON.parse(Deno.args[0] ?? "60");
  if (typeof given === "number") await search(given);
  else console.log(driveReportText(await reportOfDraw(given), PLAIN_PAGE));
}

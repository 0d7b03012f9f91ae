/**
 * The property that no correct store makes `drive` crash, blame the adapter, or report a failure. As a
 * command, it tries new draws for some seconds, or replays one draw that it has printed:
 *
 *     deno run -A conformance/drive/testing/any_store.ts SECONDS
 *     deno run -A conformance/drive/testing/any_store.ts 'DRAW'
 *
 * @module
 */
import * as fc from "fast-check";
import { toJunit } from "../../check/report/junit.ts";
import { resultsAsJson } from "../../cli/command.ts";
import { PLAIN_PAGE } from "../../cli/terminal.ts";
import { selectScenarios } from "../scenarios/select.ts";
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

/**
 * Checks the property. Returns how many scenarios have had each verdict, and `unknown` for each reason.
 *
 * @throws {Error} With the smallest draw that fails, and the command that replays it.
 */
export async function checkCorrectStores(
  parameters: fc.Parameters<[StoreDraw]>,
): Promise<Map<string, number>> {
  const verdicts = new Map<string, number>();
  // Shrinking goes on only from a draw that fails, so the last such draw is the smallest.
  let lastFailed: StoreDraw | undefined;
  const property = fc.property(fc.noBias(STORE_DRAWS), async (draw) => {
    const { scenarios } = await reportOfDraw(draw).catch((error) => {
      lastFailed = draw;
      throw error;
    });
    for (const { name, verdict, reason } of scenarios) {
      const key = verdict === "unknown" ? `unknown: ${name}: ${reason}` : verdict;
      verdicts.set(key, (verdicts.get(key) ?? 0) + 1);
    }
  });
  try {
    await fc.assert(property, parameters);
  } catch (cause) {
    const replay = "deno run -A conformance/drive/testing/any_store.ts";
    throw new Error(`A draw fails. To replay it:\n${replay} '${JSON.stringify(lastFailed)}'`, {
      cause,
    });
  }
  return verdicts;
}

if (import.meta.main) {
  const given: number | StoreDraw = JSON.parse(Deno.args[0] ?? "60");
  if (typeof given === "number") {
    const limits = { numRuns: Infinity, plugins: [fc.interruptAfterTimeLimit(1000 * given)] };
    const verdicts = await checkCorrectStores(limits);
    for (const key of [...verdicts.keys()].sort()) console.log(`${verdicts.get(key)} ${key}`);
  } else {
    console.log(driveReportText(await reportOfDraw(given), PLAIN_PAGE));
  }
}

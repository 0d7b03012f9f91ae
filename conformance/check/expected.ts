/**
 * The violations of a saved run that `drive` has traced to known failures. That takes further runs of
 * the store, so `drive` leaves its finding beside the history, and `check` gives the same verdict.
 *
 * @module
 */
import { readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type FileReport, violatedIn } from "./report/report.ts";

/** The name of the file in the folder of a run. */
export const EXPECTED_FILE = "expected.json";

/** Notes in the folder of a run that known failures have caused the violations of some rules. */
export async function saveExpected(
  folder: string,
  rules: readonly string[],
  known: readonly { readonly cause: string }[],
): Promise<void> {
  const causes = [...new Set(known.map(({ cause }) => cause))];
  await writeFile(join(folder, EXPECTED_FILE), `${JSON.stringify({ rules, causes }, null, 2)}\n`);
}

/** Adds the causes to the report on a file, if its folder says that all its violations are expected. */
export async function withExpected(report: FileReport): Promise<FileReport> {
  if (report.verdict !== "violated" || report.error !== undefined) return report;
  const path = join(dirname(report.file), EXPECTED_FILE);
  const { rules, causes } = await readFile(path, "utf8").then(JSON.parse).catch(() => ({})) ?? {};
  const isExpected = Array.isArray(rules) && Array.isArray(causes) &&
    violatedIn(report).every(({ id }) => rules.includes(id));
  return isExpected ? { ...report, expected: causes.map(String) } : report;
}

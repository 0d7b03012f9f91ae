/**
 * Completes the folder of each failure for the maintainers of its store: a report, the store's file,
 * and if possible a script for each cause that runs without Redoubt.
 *
 * @module
 */
import { writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import type { Store } from "../api/adapter.ts";
import type { StoreModule } from "../api/import_store.ts";
import { REPORT_FILE } from "./report/failure.ts";
import { type ReportContext, reportMarkdown } from "./report/markdown.ts";
import type { ScenarioResult } from "./result.ts";
import { byCause } from "./same_cause.ts";
import { mayHaveScript, writeScript } from "./script/mod.ts";
import { copyStore } from "./script/store_files.ts";
import { lackFor } from "../schedule/support.ts";

/** The most failures of one cause whose script is tried. */
const SCRIPTS_TRIED = 3;

/** The folder of the copy of the store's files, in the folder of a failure. */
const STORE_FOLDER = "store";

/** What the folders need besides the results. */
export interface FolderOptions extends Pick<ReportContext, "replayOf" | "setting"> {
  /** The file system of the testbed's disks. */
  readonly fileSystem: string;
  readonly store: Store;
  /** The store's file, if it has one. */
  readonly source: StoreModule | undefined;
  /** After an interrupt, no script is tried. */
  readonly signal: AbortSignal;
}

/** Writes the files, and returns the results with the commands of their scripts. */
export async function completeFolders(
  results: readonly ScenarioResult[],
  { store, source, signal, ...options }: FolderOptions,
): Promise<ScenarioResult[]> {
  const hasOwnDisks = source !== undefined && lackFor("cut-power", store) === undefined;
  const context = { ...options, fileSystem: hasOwnDisks ? options.fileSystem : undefined };
  const saved = results.filter(({ failure, folder }) => failure && folder);
  const singles = saved.filter(({ verdict }) => verdict !== "failed").map((one) => [one]);
  const others = results.flatMap(({ otherFailures = [], ...result }) =>
    otherFailures.filter(({ folder }) => folder).map((other) => [{ ...result, ...other }])
  );
  const completed = new Map<ScenarioResult, ScenarioResult>();
  for (const sameCause of [...byCause(saved), ...singles, ...others]) {
    let trials = SCRIPTS_TRIED;
    for (const result of sameCause) {
      const copy = source && copyStore(source, join(result.folder!, STORE_FOLDER));
      const isTried = copy && trials > 0 && !signal.aborted &&
        mayHaveScript(result.failure!, store);
      const script = isTried ? await writeScript(result, source) : undefined;
      if (isTried) trials = script === undefined ? trials - 1 : 0;
      completed.set(result, { ...result, ...script && { script } });
      const storeFile = copy && relative(result.folder!, copy.main);
      const text = reportMarkdown(completed.get(result)!, { ...context, sameCause, storeFile });
      await writeFile(join(result.folder!, REPORT_FILE), text);
    }
  }
  return results.map((one) => completed.get(one) ?? one);
}

/**
 * Completes the folder of each failure for the maintainers of its store, with a report and the store's file.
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
import { copyStore } from "./store_files.ts";
import { lackFor } from "../schedule/support.ts";

/** The folder of the copy of the store's files, in the folder of a failure. */
const STORE_FOLDER = "store";

/** What the folders need besides the results. */
export interface FolderOptions extends Pick<ReportContext, "replayOf" | "setting"> {
  /** The file system of the testbed's disks. */
  readonly fileSystem: string;
  readonly store: Store;
  /** The store's file, if it has one. */
  readonly source: StoreModule | undefined;
}

/** Writes the files into the folders of some results. */
export async function completeFolders(
  results: readonly ScenarioResult[],
  { store, source, ...options }: FolderOptions,
): Promise<void> {
  const hasOwnDisks = source !== undefined && lackFor("cut-power", store) === undefined;
  const context = { ...options, fileSystem: hasOwnDisks ? options.fileSystem : undefined };
  const saved = results.filter(({ failure, folder }) => failure && folder);
  const singles = saved.filter(({ verdict }) => verdict !== "failed").map((one) => [one]);
  const others = results.flatMap(({ otherFailures = [], ...result }) =>
    otherFailures.filter(({ folder }) => folder).map((other) => [{ ...result, ...other }])
  );
  for (const sameCause of [...byCause(saved), ...singles, ...others]) {
    for (const result of sameCause) {
      const copy = source && copyStore(source, join(result.folder!, STORE_FOLDER));
      const storeFile = copy && relative(result.folder!, copy);
      const text = reportMarkdown(result, { ...context, sameCause, storeFile });
      await writeFile(join(result.folder!, REPORT_FILE), text);
    }
  }
}

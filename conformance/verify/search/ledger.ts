/**
 * The ledger of scopes: the size of every scope that was explored to the end, and the revision of
 * the model.
 *
 * @module
 */
import {
  type RecordedRun,
  recordedRuns,
  scopes,
  type Verification,
} from "../../../spec/verification.ts";
import type { Io } from "../../cli/terminal.ts";
import { reportWritten, writeOutput } from "../../cli/files.ts";
import { modelRevision } from "../../cli/revision.ts";

/** The result of searching one scope, and the duration in seconds. */
export interface TimedRun extends Verification {
  readonly seconds: number;
}

/** Writes the ledger with the sizes of these runs, and with the recorded sizes of other scopes. */
export async function writeLedger(file: string, runs: readonly TimedRun[], io: Io): Promise<void> {
  const revision = await modelRevision();
  const found = runs.map(({ scope, size: bounds, exploration, seconds }): RecordedRun => {
    const { states, statesWithoutSymmetry, transitions: steps, depth, symmetry } = exploration;
    const sizes = { states, statesWithoutSymmetry, steps, depth, symmetry };
    return { scope, bounds, ...sizes, seconds: Number(seconds.toFixed(1)), revision };
  });
  await writeOutput(file, "ledger of scopes", ledgerText(recordedRuns, found), io);
  reportWritten([file], io);
}

/** Formats the ledger as JSON, in scope order. An entry in `found` replaces one in `known`. */
export function ledgerText(known: readonly RecordedRun[], found: readonly RecordedRun[]): string {
  const entries = Object.keys(scopes).flatMap((name) =>
    [...found, ...known].find(({ scope }) => scope === name) ?? []
  );
  return `${JSON.stringify(entries, null, 2)}\n`;
}

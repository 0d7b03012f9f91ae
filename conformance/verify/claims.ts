/**
 * `claims`: lists the claims with their verdicts, or shows the evidence for the named claims.
 *
 * @module
 */
import { allClaims, trial } from "../../spec/trial.ts";
import {
  type CommandModule,
  EXIT,
  type Options,
  readArguments,
  resultsAsJson,
  UsageError,
} from "../cli/command.ts";
import { type Io, pageFor, statusLine } from "../cli/terminal.ts";
import { claimListText, claimText } from "./claims/report.ts";
import { reportingBeside, reportWritten, tryOutput, writeOutput } from "../cli/files.ts";

const options = {
  ledger: { type: "string", value: "FILE", summary: "Records the verdicts of all claims" },
  json: { type: "boolean", summary: "Prints one JSON document" },
} as const satisfies Options;

/** The command `claims`. */
export const claimsCommand: CommandModule = { options, run };

/**
 * Evaluates the claims. A refuted claim is not a violation, so the exit code is 0. Throws a
 * {@link UsageError} for an unknown claim.
 */
async function run(args: string[], terminal: Io): Promise<number> {
  const { values: { json, ledger }, positionals: ids } = readArguments(args, options);
  const io = reportingBeside([ledger], terminal);
  const areIds = ids.length > 0 && ids.every((id) => /^\w-\d+$/.test(id));
  const claims = areIds ? claimsNamed(ids) : claimsAbout(ids);
  if (ledger !== undefined) {
    if (ids.length > 0) throw new UsageError(`--ledger records all claims, not only ${ids[0]}`);
    await tryOutput(ledger, "ledger of claims");
  }
  const status = statusLine(io);
  const results = trial(claims, (doing) => status.show(() => doing));
  status.done();
  const page = pageFor(io);
  if (json) io.out(resultsAsJson(results));
  else if (areIds) io.out(results.map((one) => claimText(one, page)).join("\n"));
  else io.out(claimListText(results, page));
  if (ledger !== undefined) {
    await writeOutput(ledger, "ledger of claims", resultsAsJson(results), io);
    reportWritten([ledger], io);
  }
  return EXIT.holds;
}

function claimsNamed(ids: readonly string[]) {
  return [...new Set(ids.map((id) => id.toLowerCase()))].map((id) => {
    const found = allClaims.find((claim) => claim.id === id);
    if (found !== undefined) return found;
    const ranges = [...Map.groupBy(allClaims, ({ id }) => id[0]).values()]
      .map((same) => `${same[0]!.id} to ${same.at(-1)!.id}`);
    throw new UsageError(`there is no claim ${id}; the claims are\n    ${ranges.join(", ")}`);
  });
}

/** Finds the claims whose text, or interpretations of it (`readings`), contain all the words. */
function claimsAbout(words: readonly string[]) {
  const found = allClaims.filter(({ says, readings }) => {
    const text = [says, ...readings.map((reading) => reading.says)].join(" ").toLowerCase();
    return words.every((word) => text.includes(word.toLowerCase()));
  });
  if (found.length > 0) return found;
  throw new UsageError(`no claim speaks of ${words.join(" and ")}; give words, or ids such as 1-7`);
}

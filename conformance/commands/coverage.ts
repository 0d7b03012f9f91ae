/**
 * `coverage`: the scopes in which each rule makes a difference, and the features that no scope has
 * together.
 *
 * @module
 */
import {
  coverageLedgerText,
  type CoverageReport,
  coverageReport,
  recordedCoverage,
  type ScopeCoverage,
  verifyWithCoverage,
} from "../../spec/verification.ts";
import {
  EXIT,
  type ExitCode,
  type Options,
  readArguments,
  resultsAsJson,
  UsageError,
} from "../cli/command.ts";
import { reportingBeside, reportWritten, tryOutput, writeOutput } from "../runtime/files.ts";
import { redoubt } from "../cli/installation.ts";
import { countOf, type Io, labelled, type Page, pageFor, wrap } from "../cli/terminal.ts";
import { scopesNamed } from "./scopes.ts";
import { searchProgress } from "./search.ts";

export { scopeNames as names } from "./scopes.ts";

export const options = {
  all: {
    type: "boolean",
    summary: "Lists the scopes of every rule, feature and pair, one per line",
  },
  ledger: {
    type: "string",
    value: "FILE",
    summary: "Searches the scopes again, and records their coverage",
  },
  json: { type: "boolean", summary: "Prints one JSON document" },
} as const satisfies Options;

/**
 * Reports the recorded coverage of the named scopes. Searches a scope if it has no record, or if
 * `--ledger` is given. With `full`, runs the simulated cluster instead.
 */
export async function run(args: string[], terminal: Io): Promise<ExitCode> {
  const { values: { all, json, ledger }, positionals } = readArguments(args, options);
  const io = reportingBeside([ledger], terminal);
  if (positionals.includes("full")) {
    if (positionals.length === 1 && ledger === undefined) return await reportFull(json, io);
    throw new UsageError("`full` runs alone, without a scope or a ledger");
  }
  const chosen = scopesNamed(positionals, undefined);
  if (ledger !== undefined) await tryOutput(ledger, "ledger of coverage");
  const coverage: Record<string, ScopeCoverage> = {};
  for (const [at, scope] of chosen.entries()) {
    const seen = ledger === undefined && recordedCoverage[scope] ||
      measure(scope, `${at + 1}/${chosen.length}`, io);
    if (seen === undefined) return EXIT.violated;
    coverage[scope] = seen;
  }
  const report = coverageReport(coverage);
  const page = pageFor(io);
  const next = [redoubt("coverage"), ...positionals, "--all"].join(" ");
  const lines = all
    ? listLines(report)
    : [...summaryLines(report, page), `${page.style.strong("Next")}  ${next}`];
  if (positionals.length === 0 && ledger === undefined && !json && !all) await reportFull(json, io);
  io.out(json ? resultsAsJson(report) : `${lines.join("\n")}\n`);
  if (ledger !== undefined) {
    const text = coverageLedgerText({ ...recordedCoverage, ...coverage });
    await writeOutput(ledger, "ledger of coverage", text, io);
    reportWritten([ledger], io);
  }
  return EXIT.holds;
}

/** Runs the simulated cluster, and shows which mechanisms were active at the same time. */
async function reportFull(json: boolean | undefined, io: Io): Promise<ExitCode> {
  const { describeDraw, overlapsInFullSystem } = await import("../../spec/simulation/mod.ts");
  const overlaps = overlapsInFullSystem();
  const { plan, steps, mechanisms, pairs, violated } = overlaps;
  const page = pageFor(io);
  const met = pairs.filter((pair) => pair.steps > 0);
  const width = Math.max(...mechanisms.map(({ length }) => length));
  const row = (name: string, nth: number) => {
    const cells = pairs.filter(({ mechanisms: [, other] }) => other === name).map((pair) =>
      pair.steps || "-"
    );
    return `${name.padStart(width)} ${page.style.strong(`${nth + 1}`)}${
      cells.map((cell) => `${cell}`.padStart(7)).join("")
    }`;
  };
  io.out(
    json ? resultsAsJson(overlaps) : [
      page.style.strong(`The full system, ${countOf(steps, "step")}`),
      ...labelled("Bounds", describeDraw({ plan }), page),
      ...labelled(
        "Pairs",
        `${met.length} of ${pairs.length} are active on one volume at once`,
        page,
      ),
      "",
      "Steps with both mechanisms (-: none):",
      ...mechanisms.map(row),
      " ".repeat(width + 2) +
      page.style.strong(mechanisms.slice(1).map((_, nth) => `${nth + 1}`.padStart(7)).join("")),
      "\n",
    ].join("\n"),
  );
  if (violated) io.err(`error: a run violates ${violated}; see ${redoubt("simulate full")}\n`);
  return violated ? EXIT.violated : EXIT.holds;
}

/** Measures the coverage of a scope. Returns undefined if a violation ends the search early. */
function measure(scope: string, place: string, io: Io): ScopeCoverage | undefined {
  const { show, done } = searchProgress(io, `${place} ${scope}`);
  const { coverage, exploration: { violation } } = verifyWithCoverage(scope, { onProgress: show });
  done();
  if (violation === undefined) return coverage;
  io.err(`error: ${scope} violates ${violation.property}; see ${redoubt("verify")} ${scope}\n`);
  return undefined;
}

function summaryLines(report: CoverageReport, page: Page): string[] {
  const rules = Object.keys(report.rules);
  const idle = rules.filter((rule) => report.rules[rule]!.length === 0);
  const met = report.pairs.filter(({ scopes }) => scopes.length > 0);
  return [
    page.style.strong(countOf(report.scopes.length, "scope")),
    ...labelled(
      "Rules",
      `${
        rules.length - idle.length
      } of ${rules.length} refuse an event, change a state or send a message`,
      page,
    ),
    ...idle.length > 0 ? labelled("Never", idle.join(", "), page, "unsure") : [],
    ...labelled(
      "Features",
      `${met.length} of ${report.pairs.length} pairs are seen in one scope`,
      page,
    ),
    "",
    ...wrap(
      "Scopes that have both features (-: none); at the end of a row, all that have its own:",
      page.width,
    ),
    ...pairTable(report, page),
    "",
  ];
}

/** Formats the feature pairs as a triangular table, with a letter for each feature. */
function pairTable({ features, pairs }: CoverageReport, { style }: Page): string[] {
  const names = Object.keys(features);
  const letters = names.map((_, at) => (at + 10).toString(36));
  const width = Math.max(...names.map(({ length }) => length));
  const cell = ({ length }: readonly string[]) =>
    length === 0 ? style.unsure("  -") : `${length}`.padStart(3);
  return [
    ...names.map((name, at) => {
      const row = pairs.filter(({ features: [one] }) => one === name).map(({ scopes }) => scopes);
      return `${name.padStart(width)} ${style.strong(letters[at]!)}${
        [...row, features[name]!].map(cell).join("")
      }`;
    }),
    " ".repeat(width + 4) + style.strong(letters.join("  ")),
  ];
}

function listLines({ rules, features, pairs }: CoverageReport): string[] {
  return [
    ...Object.entries({ ...rules, ...features }),
    ...pairs.map(({ features, scopes }) => [features.join(" + "), scopes] as const),
  ].map(([name, scopes]) => `${name}: ${scopes.join(" ") || "no scope"}`);
}

/**
 * `quickstart`: checks each mechanism of the model in its smallest scopes, and one recorded trace.
 *
 * @module
 */
import { describeSize, parseGrown, sizeOfGrown } from "../../spec/verification.ts";
import { checkPath } from "../check/command.ts";
import { validDesign } from "../check/design_file.ts";
import { type CommandModule, EXIT, readArguments, UsageError } from "../cli/command.ts";
import { redoubt, shipped } from "../cli/installation.ts";
import { countOf, type Io, labelledRows, pageFor, textOf, wrap } from "../cli/terminal.ts";
import { boundsLegend, mechanismLine } from "./design/report.ts";
import { searchDesign } from "./design/search.ts";
import type { MechanismResult } from "./design/verdict.ts";

const MECHANISMS = ["quorum-write", "ordered-commit", "failover", "backtrack", "clone"];

const AURORA = {
  name: "aurora",
  copies: [2, 2, 2],
  write: 4,
  read: 3,
  survives: { azs: 1, nodes: 1 },
};

const TRACE = "traces/postgresql/furthest_promoted.trace";

/** What a mechanism's verdict rests on: its states and the size of each scope, or what went wrong. */
function detailsOf({ violations, reason, states, bounds }: MechanismResult): string[] {
  if (violations.length > 0) return violations.map(({ property }) => property);
  const sizes = bounds.map((scope) => {
    const grown = parseGrown(scope);
    return grown ? describeSize(sizeOfGrown(grown)) : "page sharing, on one copy";
  });
  return [reason ?? `${countOf(states, "state")}: ${sizes.toSorted().join("; ")}`];
}

/** The command `quickstart`. */
export const quickstartCommand: CommandModule = { options: {}, run };

/** Exits with 0 only if every mechanism and the trace hold. */
async function run(args: string[], io: Io): Promise<number> {
  const { positionals } = readArguments(args, {});
  if (positionals.length > 0) throw new UsageError(`quickstart takes no ${positionals[0]}`);
  const page = pageFor(io);
  const heading = (text: string) => io.out(textOf(wrap(text, page.width).map(page.style.strong)));

  heading("1. Every state of the model: 6 copies in 3 AZs, write 4, read 3");
  const design = validDesign(AURORA);
  const results = MECHANISMS.map((mechanism) => {
    const result = searchDesign(design, { mechanisms: [mechanism], work: 0 });
    io.out(textOf(result.mechanisms.flatMap((line) => mechanismLine(line, detailsOf(line), page))));
    return result;
  });
  const legend = boundsLegend(results.flatMap(({ mechanisms }) => mechanisms));
  io.out(textOf(["", ...labelledRows([["Bounds", legend]], page), ""]));

  heading("2. A recorded trace: does each commit survive an AZ and one more node?");
  const report = await checkPath(shipped(TRACE), io, ["acked-commit-survives-az-plus-one"]);

  const next = [
    `check ${shipped("docs/examples/first_broken.trace")}`,
    "drive sqlite --quick",
    "explore",
  ];
  io.out(`\nNext  ${next.map(redoubt).join("\n      ")}\n`);
  const verdicts = [...results, report].map(({ verdict }) => verdict);
  if (verdicts.includes("violated")) return EXIT.violated;
  return verdicts.includes("unknown") ? EXIT.unknown : EXIT.holds;
}

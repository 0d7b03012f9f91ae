/**
 * `quickstart`: checks each mechanism of the model in its smallest scopes, and one recorded trace.
 *
 * @module
 */
import { checkPath } from "../check/command.ts";
import { validDesign } from "../check/design_file.ts";
import { type CommandModule, EXIT, readArguments, UsageError } from "../cli/command.ts";
import { redoubt, shipped } from "../cli/installation.ts";
import { countOf, type Io, labelledRows, pageFor, textOf, wrap } from "../cli/terminal.ts";
import { mechanismLine } from "./design/report.ts";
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

/** What happens in the largest scopes that the mechanisms require. */
const BOUNDS: Readonly<Record<string, string>> = {
  "min-quorum-write+outage+reach": "1 commit, while an AZ and one more copy crash and restart",
  "min-ordered-commit+record": "2 commits, of which the first has two log records",
  "min-failover+zombie+later": "1 commit, a recovery beside the old writer, and 1 more commit",
  "min-backtrack+later": "1 commit, a backtrack, and 1 more commit",
  "min-clone": "2 commits, a clone, and 1 commit in the clone",
  "clone": "on one copy, pages that are shared, copied and freed",
};

const REACH = "Except in quorum-write, the first writer and each recovery reach only a quorum of " +
  "the copies, and no copy fails. `verify` has larger scopes.";

/** What a mechanism's verdict rests on, or what went wrong. */
function detailsOf({ violations, reason, states, bounds }: MechanismResult): string[] {
  if (violations.length > 0) return violations.map(({ property }) => property);
  const scopes = bounds.map((scope) => BOUNDS[scope] ?? scope).toSorted();
  return [reason ?? countOf(states, "state"), ...scopes];
}

/** The command `quickstart`. */
export const quickstartCommand: CommandModule = { options: {}, run };

/** Exits with 0 only if every mechanism and the trace hold. */
async function run(args: string[], io: Io): Promise<number> {
  const { positionals } = readArguments(args, {});
  if (positionals.length > 0) throw new UsageError(`quickstart takes no ${positionals[0]}`);
  const page = pageFor(io);
  const heading = (text: string) => io.out(textOf(wrap(text, page.width).map(page.style.strong)));

  heading("1. The invariants, in every state of a small scope: 6 copies in 3 AZs");
  const design = validDesign(AURORA);
  const results = MECHANISMS.map((mechanism) => {
    const result = searchDesign(design, { mechanisms: [mechanism], work: 0 });
    io.out(textOf(result.mechanisms.flatMap((line) => mechanismLine(line, detailsOf(line), page))));
    return result;
  });
  io.out(textOf(["", ...labelledRows([["Bounds", REACH]], page), ""]));

  heading(
    "2. A recording of PostgreSQL with six standbys: would each commit survive the loss of an AZ and one more node?",
  );
  const report = await checkPath(shipped(TRACE), io, {
    only: ["acked-commit-survives-az-plus-one"],
  });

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

/**
 * The reference page of the losses in real stores, and the README's table of some of them.
 *
 * @module
 */
import { anchorOf, page, table } from "./markdown.ts";
import {
  argumentsOf,
  headingOf,
  type Loss,
  LOSSES,
  PUBLIC_BUGS,
  type PublicBug,
} from "../../conformance/drive/stores/losses.ts";

function rowOf(loss: Loss): string[] {
  const { system, version, title, error = "none", breaks, known } = loss;
  const link = `[${title}](#${anchorOf(headingOf(loss))})`;
  return [`${system} ${version}`, link, error, breaks, known ?? "no report found"];
}

function rowOfBug(bug: PublicBug): string[] {
  const { system, version, title, known, fixedIn } = bug;
  const command = `\`deno task drive ${argumentsOf(bug).join(" ")}\``;
  return [`${system} ${version}`, title, known, command, fixedIn];
}

function sectionOf(loss: Loss): string {
  const { system, version, settings, cause, script } = loss;
  return [
    `## ${headingOf(loss)}\n`,
    `${cause}\n`,
    `- ${system} ${version}. Settings and promise: ${settings}`,
    `- \`deno task drive ${argumentsOf(loss).join(" ")}\``,
    ...script ? [`- [Without Redoubt](../../conformance/findings/${script}.sh)`] : [],
  ].join("\n");
}

/** The text of `losses.md`. */
export function lossesPage(): string {
  const systems = new Set(LOSSES.map(({ system }) => system));
  return page(
    `${LOSSES.length} losses in ${systems.size} systems`,
    "[What `drive` has found in real stores](../real_bugs.md) explains what counts as a loss, and " +
      "how to run these commands.",
    table(["Store", "Loss", "Injected error", "Breaks", "Known"], LOSSES.map(rowOf)),
    "## Known public bugs",
    "Others have found and fixed these bugs, which are not counted above. A store that declares one " +
      "reports it as `expected`.",
    table(["Store", "Bug", "Report", "Command", "Passes in"], PUBLIC_BUGS.map(rowOfBug)),
    ...LOSSES.map(sectionOf),
  );
}

/** The README with its table of losses written anew, in the columns that `deno fmt` wants. */
export function withCurrentHeadlines(readme: string): string {
  const head = ["Store", "What is lost"];
  const rows = LOSSES.filter(({ headline }) => headline)
    .map(({ system, version, headline }) => [`${system} ${version}`, headline!]);
  const widths = head.map((_, i) => Math.max(...[head, ...rows].map((row) => row[i]!.length)));
  const lines = [head, widths.map((width) => "-".repeat(width)), ...rows]
    .map((row) => `| ${row.map((cell, i) => cell.padEnd(widths[i]!)).join(" | ")} |\n`);
  return readme.replace(/^\| Store .*\n(\|.*\n)+/m, lines.join(""));
}

/**
 * The reference page of the losses in real stores, and the tables of them in other pages.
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
  const { system, version, title, error = "none", breaks, known, script } = loss;
  const link = `[${title}](#${anchorOf(headingOf(loss))})`;
  const hasScript = script === undefined ? "no" : "yes";
  return [`${system} ${version}`, link, error, breaks, hasScript, known ?? "no report found"];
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
    "[Results on real stores](../real_bugs.md) explains what counts as a loss, and " +
      "how to run these commands.",
    table(
      ["Store", "Loss", "Injected error", "Breaks", "Standalone script", "Upstream status"],
      LOSSES.map(rowOf),
    ),
    "## Known public bugs",
    "Others have found and fixed these bugs, which are not counted above. A store that declares one " +
      "reports it as `expected`.",
    table(["Store", "Bug", "Report", "Command", "Passes in"], PUBLIC_BUGS.map(rowOfBug)),
    ...LOSSES.map(sectionOf),
  );
}

/** A table with padded columns, as `deno fmt` writes it in the pages that it formats. */
function paddedTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const widths = head.map((_, i) => Math.max(...[head, ...rows].map((row) => row[i]!.length)));
  return [head, widths.map((width) => "-".repeat(width)), ...rows]
    .map((row) => `| ${row.map((cell, i) => cell.padEnd(widths[i]!)).join(" | ")} |\n`).join("");
}

/** The README with its table of losses regenerated. */
export function withCurrentHeadlines(readme: string): string {
  const rows = LOSSES.filter(({ headline }) => headline)
    .map(({ system, version, headline }) => [`${system} ${version}`, headline!]);
  return readme.replace(/^\| Store .*\n(\|.*\n)+/m, paddedTable(["Store", "What is lost"], rows));
}

const STATUSES = ["fixed", "reported", "known in part", "documented", "no report found"] as const;

/** What the store's own project knows of a loss, by the first words of its field `known`. */
function statusOf({ known }: Loss): typeof STATUSES[number] {
  if (known === undefined) return "no report found";
  if (/^\[?fixed/.test(known)) return "fixed";
  if (/^\[?documented/.test(known)) return "documented";
  if (/^\[?in part/.test(known)) return "known in part";
  return "reported";
}

function rowOfStatus(status: string): string[] {
  const losses = LOSSES.filter((loss) => statusOf(loss) === status);
  const stores = [...Map.groupBy(losses, ({ system }) => system)]
    .map(([system, { length }]) => length === 1 ? system : `${system} (${length})`);
  return [
    status,
    `${losses.length}`,
    `${losses.filter(({ breaks }) => breaks === "promise").length}`,
    `${losses.filter(({ script }) => script !== undefined).length}`,
    stores.join(", "),
  ];
}

/** The page `real_bugs.md` with its table of statuses regenerated. */
export function withCurrentStatuses(text: string): string {
  const head = ["Upstream status", "Losses", "Break a promise", "Standalone", "Stores"];
  const statuses = paddedTable(head, STATUSES.map(rowOfStatus));
  return text.replace(/^\| Upstream status .*\n(\|.*\n)+/m, statuses);
}

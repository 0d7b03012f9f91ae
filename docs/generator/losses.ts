/**
 * The reference page of the losses in real stores: a table, and a section for each.
 *
 * @module
 */
import { anchorOf, page, table } from "./markdown.ts";
import {
  argumentsOf,
  headingOf,
  type Loss,
  LOSSES,
} from "../../conformance/drive/stores/losses.ts";

function rowOf(loss: Loss): string[] {
  const { system, version, title, breaks, known } = loss;
  const link = `[${title}](#${anchorOf(headingOf(loss))})`;
  return [`${system} ${version}`, link, breaks, known ?? "no report found"];
}

function sectionOf(loss: Loss): string {
  const { system, version, claim, cause, script } = loss;
  return [
    `## ${headingOf(loss)}\n`,
    `${cause}\n`,
    `- ${system} ${version}. Settings and claim: ${claim}`,
    `- \`deno task drive ${argumentsOf(loss).join(" ")}\``,
    ...script ? [`- [Without Redoubt](../../findings/${script}.sh)`] : [],
  ].join("\n");
}

/** The text of `losses.md`. */
export function lossesPage(): string {
  const systems = new Set(LOSSES.map(({ system }) => system));
  return page(
    `${LOSSES.length} losses in ${systems.size} systems`,
    "[What `drive` has found in real stores](../real_bugs.md) explains what counts as a loss, and " +
      "how to run these commands.",
    table(["Store", "Loss", "Breaks", "Known"], LOSSES.map(rowOf)),
    ...LOSSES.map(sectionOf),
  );
}

/**
 * The generated part of `docs/real_bugs.md`: a table of the losses, and a section for each.
 *
 * @module
 */
import { table } from "./markdown.ts";
import {
  argumentsOf,
  headingOf,
  type Loss,
  LOSSES,
} from "../../conformance/drive/stores/losses.ts";

const GENERATED = /<!-- losses -->[^]*<!-- \/losses -->/;

/** The anchor that GitHub gives to a heading. */
function anchorOf(heading: string): string {
  return heading.toLowerCase().replace(/[^\w -]/g, "").replaceAll(" ", "-");
}

function rowOf(loss: Loss): string[] {
  const { system, version, title, breaks, known } = loss;
  const link = `[${title}](#${anchorOf(headingOf(loss))})`;
  return [`${system} ${version}`, link, breaks, known ?? "no report found"];
}

function sectionOf(loss: Loss): string {
  const { system, version, claim, cause, script } = loss;
  return [
    `### ${headingOf(loss)}\n`,
    `${cause}\n`,
    `- ${system} ${version}. Settings and claim: ${claim}`,
    `- \`deno task drive ${argumentsOf(loss).join(" ")}\``,
    ...script ? [`- [Without Redoubt](../findings/${script}.sh)`] : [],
  ].join("\n");
}

/** Writes the losses anew between their two marks in the text of the page. */
export function withCurrentLosses(page: string): string {
  const systems = new Set(LOSSES.map(({ system }) => system));
  const parts = [
    "<!-- losses -->",
    `## ${LOSSES.length} losses in ${systems.size} systems`,
    table(["Store", "Loss", "Breaks", "Known"], LOSSES.map(rowOf)),
    ...LOSSES.map(sectionOf),
    "<!-- /losses -->",
  ];
  return page.replace(GENERATED, () => parts.join("\n\n"));
}

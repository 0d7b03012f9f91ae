/**
 * The `report.md` of a failure, which is written for the issue tracker of its store.
 *
 * @module
 */
import process from "node:process";
import { VERSION } from "../../../cli/installation.ts";
import { countOf, formatCount, PLAIN_PAGE } from "../../../cli/terminal.ts";
import { violationLines } from "../../../check/report/violation.ts";
import { nodeSetText } from "../../schedule/node_sets.ts";
import { type Step, stepText } from "../../schedule/step.ts";
import { parseStep } from "../../schedule/step_grammar.ts";
import { variantText } from "../../schedule/variants.ts";
import type { Failure, ScenarioResult } from "../result.ts";
import { causeText, explanationOf, lossText, recurrenceText } from "./failure.ts";

/** What a report needs besides its failure. */
export interface ReportContext {
  /** All failures that seem to have the same cause. */
  readonly sameCause: readonly ScenarioResult[];
  readonly replayOf: (folder: string) => string;
  /** The file system of the testbed's disks. */
  readonly fileSystem: string;
  /** The path of the copy of the store's file, relative to the report. */
  readonly storeFile: string | undefined;
}

const OF_SAVED_FILES = "It opens the files that the crash has left, so it shows a fix to the " +
  "recovery, and not one to how those files are written.";

/** A step for a reader who does not know Redoubt. */
function stepInWords(step: Step): string {
  switch (step.do) {
    case "commit":
      return `Commit ${countOf(step.count, "transaction")}.`;
    case "clients":
      return step.count === 0
        ? "From now on, one client works, and only when a step commits."
        : `From now on, ${countOf(step.count, "client")} work all the time.`;
    case "bulk-insert":
      return `Write ${countOf(step.count, "new key")}.`;
    case "use":
      return `Use ${
        step.connection === "any" ? "both connections" : `the connection ${step.connection}`
      }.`;
    case "inject":
      return `Fault: ${step.fault.title}, on \`${nodeSetText(step.on)}\`. ${step.fault.summary}`;
    case "heal":
      return `End the faults of \`${nodeSetText(step.on)}\`, and start what is down.`;
    case "mark":
      return `Back up the database ${step.volume} as ${step.mark}.`;
    case "backtrack":
      return `Restore the database ${step.volume} from ${step.mark}.`;
    case "clone":
      return `Make the database ${step.as} as a copy of ${step.mark ?? step.volume}.`;
    case "maintain":
      return `Run the maintenance \`${step.operation}\` on the database ${step.volume}.`;
    default:
      return `\`${stepText(step)}\``;
  }
}

function stepLines({ steps, crash }: Failure): string[] {
  const ending = crash
    ? [
      `Crash ${crash.when}, and start the store on the files that the crash has left.`,
      "Read every key.",
    ]
    : ["Read every key. Kill and restart the store, read again, and restore each backup."];
  return [...steps.map(parseStep).map(stepInWords), ...ending].map((text, i) =>
    `${i + 1}. ${text}`
  );
}

function settingLines({ variant, workload = {}, seed, values }: Failure, fileSystem: string) {
  const size = workload.valueSize ?? workload.maxValueSize;
  return [
    `- Claimed consistency: ${values.consistency?.level}`,
    ...variant ? [`- Variant: ${variantText(variant)}`] : [],
    ...size ? [`- Values: up to ${formatCount(size)} bytes`] : [],
    `- File system: ${fileSystem}`,
    `- Seed: ${seed}`,
  ];
}

function recurrenceLines({ failure, replays }: ScenarioResult, { sameCause }: ReportContext) {
  const again = replays ?? failure!.shrunk?.again;
  const how = again
    ? `Run again, these steps failed ${recurrenceText(again)}.`
    : failure!.crash
    ? "The store failed again when it was started alone on the same files."
    : "These steps failed once, and were not run again.";
  const others = sameCause.length - 1;
  return [others > 0 ? `${how} ${countOf(others, "other scenario")} failed alike.` : how];
}

function reproductionLines(
  { folder, script, failure }: ScenarioResult,
  context: ReportContext,
): string[] {
  const { storeFile, replayOf } = context;
  const file = storeFile ? [`\`${storeFile}\` opens the store, and has all its settings.`] : [];
  const replay = ["With Redoubt:", "", "```sh", replayOf(folder!), "```"];
  if (script === undefined) return [...file, ...replay];
  return [
    ...file,
    "This script needs only the store's packages. It exits with 1 while the bug is there.",
    ...failure!.crash ? [OF_SAVED_FILES] : [],
    ...["", "```sh", script.replace(`${folder}/`, ""), "```", ""],
    ...replay,
  ];
}

/** The text of the report on a failure whose run is saved. */
export function reportMarkdown(result: ScenarioResult, context: ReportContext): string {
  const failure = result.failure!;
  // Without its folder, the explanation has no path of this machine.
  const { lead = [], ...explanation } = explanationOf({ failure });
  const { deno, node } = process.versions;
  const sections: Record<string, readonly string[]> = {
    Summary: lead.flatMap(([label, says]) =>
      [says].flat().map((line) => `- **${label}**: ${line}`)
    ),
    Versions: [
      `- ${result.store}`,
      `- ${deno ? `Deno ${deno}` : `Node.js ${node}`} on ${process.platform} ${process.arch}`,
      `- Found by Redoubt ${VERSION}, in the scenario \`${result.name}\``,
    ],
    Settings: settingLines(failure, context.fileSystem),
    Steps: [
      "Each key holds a list, and each write adds a new number to it.",
      "",
      ...stepLines(failure),
    ],
    Expected: [explanation.invariant.statement],
    Seen: [
      `${
        explanation.at!.why
      }. \`T12\` is the transaction that ends on line 12 of \`history.jsonl\`.`,
      ...["", "```text", ...violationLines(explanation, PLAIN_PAGE), "```"],
    ],
    "How often": recurrenceLines(result, context),
    "To reproduce": reproductionLines(result, context),
  };
  const title = `# ${result.store} loses ${lossText(failure)}: ${causeText(failure)}`;
  const body = Object.entries(sections).flatMap((
    [name, lines],
  ) => ["", `## ${name}`, "", ...lines]);
  return `${[title, ...body].join("\n")}\n`;
}

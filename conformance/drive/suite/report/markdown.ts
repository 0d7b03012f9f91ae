/**
 * The `report.md` of a failure, which is written for the issue tracker of its store.
 *
 * @module
 */
import process from "node:process";
import { VERSION } from "../../../cli/installation.ts";
import { countOf, formatCount, PLAIN_PAGE } from "../../../cli/terminal.ts";
import { type Violation, violationLines } from "../../../check/report/violation.ts";
import { actionSequenceOf } from "../../scenarios/known_failures.ts";
import { nodeSetText } from "../../schedule/node_sets.ts";
import {
  type During,
  faultsInside,
  healsItsFaults,
  innerStepsOf,
  isDuring,
  type OperationPoint,
  type Step,
  stepText,
} from "../../schedule/step.ts";
import { parseStep, STEPS } from "../../steps/mod.ts";
import { variantText } from "../../schedule/variants.ts";
import type { Failure, ScenarioResult } from "../result.ts";
import { causeText, explanationOf, lossText, recurrenceText } from "./failure.ts";
import { type NameOfSet, namesInStep, withNames } from "./node_names.ts";

/** What a report needs besides its failure. */
export interface ReportContext {
  /** All failures that seem to have the same cause. */
  readonly sameCause: readonly ScenarioResult[];
  /** The command that replays a run, with a copy of the store's file if one is given. */
  readonly replayOf: (folder: string, copy?: string) => string;
  /** The unsafe setting, the mutant or the named export that the user has chosen, if any. */
  readonly setting: string | undefined;
  /** The file system of the store's disks, if the testbed has made them. */
  readonly fileSystem: string | undefined;
  /** The path of the copy of the store's file, relative to the report. */
  readonly storeFile: string | undefined;
}

/** The placeholder for the report's own folder in the replay command. */
const FOLDER = "FOLDER";

/** All but the last name of an absolute path. */
const PARENT_FOLDERS = /(?<![\w.:/-])(?:file:\/\/)?(?:\/[\w.@+-]+){2,}(?=\/[\w.@+-])/g;

/** A fault or an operation in the title, for a reader who does not know Redoubt. */
function nameOf(step: Step): string {
  return STEPS.verbOf(step).asCause?.(step) ?? stepText(step);
}

/** A step for a reader who does not know Redoubt. */
function stepInWords(step: Step, nameOfSet: NameOfSet): string {
  if (isDuring(step)) return duringInWords(step, nameOfSet);
  const nodes = step.on ? nameOfSet(nodeSetText(step.on)) : "";
  return STEPS.verbOf(step).inWords?.(step, nodes) ?? `\`${withNames(stepText(step), nameOfSet)}\``;
}

function pointInWords(at: OperationPoint): string {
  if (at.kind === "time") return `After ${at.percent}% of its usual time`;
  if (at.kind === "message") return `At message number ${at.number} on a link that was silent`;
  if (at.kind === "request") return `At its ${at.access} number ${at.number} to the bucket`;
  return `At its \`${at.name}\` number ${at.number} on \`${at.path}\``;
}

function duringInWords(step: During, nameOfSet: NameOfSet): string {
  const { outer: operation, at, error } = step;
  const member = at.kind === "call" && at.on && nameOfSet(nodeSetText(at.on));
  const isHealed = faultsInside(step).length > 0 && healsItsFaults(step);
  return [
    operation.do === "heal" && error && !member
      ? "Start the store, and read every key."
      : stepInWords(operation, nameOfSet),
    `${pointInWords(at)}${member ? `, on ${member}` : ""}:`,
    ...error ? [error.summary] : [],
    ...innerStepsOf(step).map((inner) => stepInWords(inner, nameOfSet)),
    ...isHealed ? ["Then end that fault, and repeat what has failed."] : [],
    ...error && at.kind === "call" && !member ? ["Then try one commit, and read."] : [],
  ].join(" ");
}

const FINAL_READS = "Commit a few more transactions, and read every key.";

const FINAL_RESTART = "Kill and restart the store, and read again.";

const FINAL_RESTORES = "Restore each backup, and read it.";

function stepLines(failure: Failure): string[] {
  const { crash, lacksRestart, takenSteps } = failure;
  const steps = failure.steps.slice(0, takenSteps?.length).map(parseStep);
  const ending = crash
    ? [
      ...crash.after ? [`Start the store again, given that ${crash.after}.`] : [],
      `Crash ${crash.when}, and start the store on the files that the crash has left.`,
      FINAL_READS,
    ]
    : [
      ...failure.nodes.length > 1 ? ["End all faults."] : [],
      FINAL_READS,
      ...lacksRestart ? [] : [FINAL_RESTART],
      ...actionSequenceOf(steps).includes("mark") ? [FINAL_RESTORES] : [],
    ];
  const taken = steps.map((step, i) => {
    const missed = takenSteps?.[i]?.missed?.split("\n")[0];
    const text = stepInWords(step, namesInStep(failure, i));
    return missed ? `${text} (This did not happen: ${missed}.)` : text;
  });
  return [...taken, ...ending].map((text, i) => `${i + 1}. ${text}`);
}

function settingLines(
  { variant, workload = {}, seed, values }: Failure,
  { setting, fileSystem }: ReportContext,
) {
  const size = workload.valueSize ?? workload.maxValueSize;
  return [
    ...setting ? [`- Configuration: \`${setting}\`, as the store's file defines it`] : [],
    `- Checked for the consistency level ${values.consistency?.level}`,
    ...variant ? [`- Variant: ${variantText(variant)}`] : [],
    ...size ? [`- Values: up to ${formatCount(size)} bytes`] : [],
    ...fileSystem ? [`- File system: ${fileSystem}`] : [],
    `- Seed: ${seed}`,
  ];
}

function recurrenceLines(
  { failure, replays, verdict, reason }: ScenarioResult,
  { sameCause }: ReportContext,
) {
  if (verdict === "unknown") return [`The verdict is unknown: ${reason}`];
  const again = replays ?? failure!.shrunk?.again;
  const how = again
    ? `Run again, these steps failed ${recurrenceText(again)}.`
    : failure!.crash
    ? "The store failed again when it was started alone on the same files."
    : "These steps failed once, and were not run again.";
  const others = sameCause.length - 1;
  return [
    others > 0 ? `${how} ${countOf(others, "other scenario")} may have the same cause.` : how,
  ];
}

function reproductionLines({ storeFile, replayOf }: ReportContext): string[] {
  return [
    ...storeFile ? [`\`${storeFile}\` opens the store, and has all its settings.`] : [],
    `With Redoubt, where \`${FOLDER}\` is the folder of this report:`,
    ...codeBlock("sh", [replayOf(FOLDER, storeFile && `${FOLDER}/${storeFile}`)]),
  ];
}

function codeBlock(language: string, lines: readonly string[]): string[] {
  return ["", `\`\`\`${language}`, ...lines, "```"];
}

/** The section "Seen". It omits the rule's source, which is about Aurora and not about this store. */
function seenLines(violation: Violation): string[] {
  const invariant = { ...violation.invariant, source: "" };
  const lines = violationLines({ ...violation, invariant }, PLAIN_PAGE);
  const [name, line] = /\bT(\d+)\b/.exec(lines.join("\n")) ?? [];
  const key = name
    ? ` \`${name}\` is the transaction that ends on line ${line} of \`history.jsonl\`.`
    : "";
  return [`${violation.at!.why}.${key}`, ...codeBlock("text", lines)];
}

/** The text of the report on a failure whose run is saved. It has no path of this machine. */
export function reportMarkdown(result: ScenarioResult, context: ReportContext): string {
  const failure = result.failure!;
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
    Settings: settingLines(failure, context),
    Steps: [
      "Each key holds a list, and each write adds a new number to it.",
      "",
      ...stepLines(failure),
    ],
    Expected: [explanation.invariant.statement],
    Seen: seenLines(explanation),
    "How often": recurrenceLines(result, context),
    "To reproduce": reproductionLines(context),
  };
  const store = context.setting ? `${result.store} (${context.setting})` : result.store;
  const title = `# ${store} loses ${lossText(failure)}: ${causeText(failure, nameOf)}`;
  const body = Object.entries(sections).flatMap((
    [name, lines],
  ) => ["", `## ${name}`, "", ...lines]);
  return `${[title, ...body].join("\n").replace(PARENT_FOLDERS, "...")}\n`;
}

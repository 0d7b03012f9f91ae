/**
 * The explanation of a failed run: what was lost, what caused it, the argument, the state of the nodes,
 * and how to see it again.
 *
 * @module
 */
import { join } from "node:path";
import { FIRST_VOLUME, isOfFeed, STALE_READ } from "../../../../spec/history/mod.ts";
import { type ReportedViolation, violatedIn } from "../../../check/report/report.ts";
import { redoubt } from "../../../cli/installation.ts";
import {
  countOf,
  formatCount,
  type Page,
  printable,
  type Row,
  shellQuoted,
  unwrappedRow,
} from "../../../cli/terminal.ts";
import {
  titleOf,
  type Violation,
  violationInTrace,
  violationLines,
} from "../../../check/report/violation.ts";
import { REQUEST_FAULTS, requestFaultNamed } from "../../faults/of_requests.ts";
import type { ChangedFile, NodeReport } from "../../api/adapter.ts";
import type { Failure, SavedFailure, ScenarioResult } from "../result.ts";
import { hasCauseOf } from "../same_cause.ts";
import { DISKS } from "../../run/folder.ts";
import type { Recurrence, ShrunkSchedule } from "../../schedule/shrink.ts";
import {
  actionSequenceOf,
  kindOf,
  knownFailureText,
  nameOfFailedCall,
} from "../../scenarios/known_failures.ts";
import { actionOf, parseStep } from "../../steps/mod.ts";
import { isDuring, type Step, stepText } from "../../schedule/step.ts";
import { variantText } from "../../schedule/variants.ts";
import { namedSteps, namesInStep, withNames } from "./node_names.ts";
import { firstOf, lastSteps, withRepeatsFolded } from "./lists.ts";
import { causeRows } from "./crash_states.ts";
import { failedCallRows, failedCallText, FIX_OF_RACES, overlapText } from "./during.ts";
import { callFaultNamed } from "../../faults/of_calls.ts";
import { cutPower, faultNamed } from "../../faults/of_nodes.ts";

/** The most steps that a failure shows. Its folder has the whole schedule. */
const STEPS_SHOWN = 40;
/** The most log lines that a failure shows for an exited node and for a running node. */
const LOG_LINES = { exited: 6, running: 4 };
/** How many characters of a log line a failure shows. */
const LOG_COLUMNS = 160;
/** The most changed files that a failure shows. */
const FILES_SHOWN = 8;

/** The most faults and operations that a cause names, and the most scenarios that an entry names. */
const CAUSES_SHOWN = 8;
const SCENARIOS_SHOWN = 6;

/** The name of a failure's report in its folder. */
export const REPORT_FILE = "report.md";

const MISTAKE_IN_FILE = "a mistake in the store's file, which would look the same:";

/** The steps that had begun at a failure's violation, and the number of the others. */
function stepsUpToViolation(failure: Failure): string[] {
  const steps = namedSteps(failure);
  const { stepsBefore = steps.length } = failure;
  const later = steps.length - stepsBefore;
  return later > 0 ? [...steps.slice(0, stepsBefore), `(${countOf(later, "later step")})`] : steps;
}

/** Says how often a schedule has failed: `3 of 5 times`. */
export function recurrenceText({ runs, failures }: Recurrence): string {
  return `${failures} of ${countOf(runs, "time")}`;
}

function shrunkText({ steps }: Failure, { from, isMinimal, again }: ShrunkSchedule): string {
  const size = `from ${from} to ${countOf(steps.length, "step")}`;
  return `${size}${
    isMinimal ? ", none of which can be left out" : "; fewer steps may be enough"
  }. ` +
    `Run again, it failed ${recurrenceText(again)}.`;
}

/** A failure's variant, and which parts of it matter. */
function variantLines({ variant, shrunk }: Failure): string[] {
  const findings = Object.entries(shrunk?.needsVariant ?? {}).map(([name, isNeeded]) =>
    `with another ${name}, it ${isNeeded ? "passed" : "failed too"}`
  );
  return variant ? [[variantText(variant), ...findings].join("; ")] : [];
}

/** The nodes behind the transactions that a violation cites. */
function answeredText({ answeredBy = {} }: Failure, harm: ReportedViolation | undefined): string[] {
  const named = (harm ? [...harm.before, harm] : []).filter(({ line }) => line in answeredBy);
  return named.length === 0
    ? []
    : [named.map(({ line }) => `T${line} by ${printable(answeredBy[line]!)}`).join(", ")];
}

/** Says which members differ: `n2 differs from n1 and n3 at the end: ...`. */
function differenceText({ difference }: Failure): string[] {
  if (difference === undefined) return [];
  const { groups: [first, ...others], example: { volume, key, index, values } } = difference;
  const verb = first!.length === 1 ? "differs" : "differ";
  const groups = others.map((group) => `from ${group.join("+")}`).join(" and ");
  const place = `value ${index + 1} of key ${key}${volume === FIRST_VOLUME ? "" : ` in ${volume}`}`;
  const seen = Object.entries(values).map(([node, value]) => `${value} on ${node}`).join(", and ");
  return [printable(`${first!.join("+")} ${verb} ${groups} at the end: ${place} is ${seen}`)];
}

function nodeLines({ name, exit, log = [], reasonOfExit }: NodeReport): string[] {
  const last = [...new Set(log)].slice(-(exit ? LOG_LINES.exited : LOG_LINES.running));
  const lines =
    (reasonOfExit === undefined || last.includes(reasonOfExit) ? last : [reasonOfExit, ...last])
      .map((line) => `${name}: ${printable(line.slice(0, LOG_COLUMNS))}`);
  return exit ? [`${name} has ended with ${printable(exit)}`, ...lines] : lines;
}

/** The reason why each node has exited, which usually explains why it does not start. */
function errorsOfExited(nodes: readonly NodeReport[]): string[] {
  return nodes.filter(({ reasonOfExit }) => reasonOfExit).slice(0, 1)
    .map(({ name, reasonOfExit }) => `${name}: ${printable(reasonOfExit!.slice(0, LOG_COLUMNS))}`);
}

function changeText({ path, before, after }: ChangedFile): string {
  const size = (bytes: number | undefined) =>
    bytes === undefined ? "absent" : countOf(bytes, "byte");
  return `${printable(path)}: ${size(before)} before, ${size(after)} after`;
}

/** The files that power cuts have changed, the latest cut first. */
function cutLines(nodes: readonly NodeReport[]): string[] {
  const changes = nodes.flatMap(({ name, cuts = [] }) =>
    cuts.flatMap((files, i) => {
      const cut = cuts.length > 1 ? `cut ${i + 1} of ${name}` : name;
      return files.map((file) => ({ age: cuts.length - i, text: `${cut}, ${changeText(file)}` }));
    })
  );
  const lines = changes.sort((a, b) => a.age - b.age).map(({ text }) => text);
  if (lines.length > FILES_SHOWN) {
    return [...lines.slice(0, FILES_SHOWN), `and ${formatCount(lines.length - FILES_SHOWN)} more`];
  }
  const hasCut = nodes.some(({ cuts = [] }) => cuts.length > 0);
  return lines.length === 0 && hasCut ? ["no file was created, removed or resized"] : lines;
}

function evidenceRows(failure: Failure, isHarm: boolean): Row[] {
  const { values, protocol, nodes, bucket } = failure;
  const causes = isHarm && protocol ? violatedIn(protocol).slice(0, 1) : [];
  const broken = causes.map((one) =>
    `${titleOf(one)}: ${printable(one.violation!.why)} (${protocol!.file}:${one.violation!.line})`
  );
  const hints = storeFileHints(failure);
  const hasCut = failure.actions.some((action) => [cutPower.name, "fail-sync"].includes(action));
  return [
    ["Answered", answeredText(failure, harmOf(failure))],
    ["Members", differenceText(failure)],
    ["Protocol", broken],
    ["Clients", values.verdict === "violated" ? [] : "saw nothing wrong in this run"],
    ["Power cut", failure.stepsBefore === undefined || hasCut ? cutLines(nodes) : []],
    ["Requests", bucket?.writes.map(printable) ?? []],
    ["Usual fix", REQUEST_FAULTS.find(({ name }) => failure.actions.includes(name))?.fix ?? []],
    ["Logs", nodes.flatMap(nodeLines)],
    // Only a store on the testbed has a file, and only such a store reports its nodes.
    ["Rule out", hints.length > 0 && nodes.length > 0 ? [MISTAKE_IN_FILE, ...hints] : []],
  ];
}

type Failed = Pick<
  ScenarioResult,
  "failure" | "folder" | "replays" | "otherFailures"
>;

/** The violation of a failure's first rule, if its clients have seen it. */
export function harmOf({ rules: [rule], values }: Failure): ReportedViolation | undefined {
  return values.invariants.find(({ id }) => id === rule)?.violation;
}

/** For the rules whose violation may leave the source intact: where the commits are missing. */
const PLACES_OF_LOSS: Readonly<Record<string, string>> = {
  "backtrack-restores-mark": " in a restored backup",
  "clone-keeps-fork-state": " in a clone",
};

/** What a failure has cost the store's user. */
export function lossText(failure: Failure): string {
  const { rules: [rule], values: { lost }, commits } = failure;
  const harm = harmOf(failure);
  const place = PLACES_OF_LOSS[rule!] ?? "";
  if (lost) return `${formatCount(lost)} of ${countOf(commits, "acknowledged commit")}${place}`;
  if (harm === undefined) return "nothing that clients saw, but the protocol is broken";
  const why = printable(harm.why);
  if (isOfFeed(rule!)) return `a correct change feed (${why})`;
  if (rule !== "store-makes-progress") return `correct answers (${why})`;
  return `access to the data (${why.replace("stall: after this, ", "")})`;
}

/** Was a failure's first rule violated only after the last step of its schedule? */
function isAfterRestart(failure: Failure): boolean {
  return (harmOf(failure)?.line ?? 0) > failure.endOfSchedule;
}

/**
 * The faults and operations that have led to a failure.
 *
 * @param textOf Gives the name of a fault or an operation.
 */
export function causeText(failure: Failure, textOf: (step: Step) => string = stepText): string {
  const { shrunk, crash } = failure;
  const steps = failure.steps.slice(0, failure.stepsBefore);
  if (crash !== undefined) return printable(crash.cause);
  if (failure.failedCall !== undefined) return failedCallText(failure);
  const isUse = (step: string) => parseStep(step).do === "use";
  const causes = withRepeatsFolded(
    steps.map(parseStep).flatMap((step, i) => {
      if (actionSequenceOf([step]).length === 0 || step.do === "use") return [];
      if (failure.takenSteps?.[i]?.missed && !isDuring(step)) return [];
      const text = isDuring(step) && actionOf(step) === "overlap"
        ? overlapText(step)
        : textOf(step);
      return withNames(text, namesInStep(failure, i));
    }),
  );
  const shown = lastSteps(causes, CAUSES_SHOWN);
  const isOfMark = failure.rules[0] === "backtrack-restores-mark";
  const ending = isOfMark ? "the restore of each mark" : "the restart";
  if (isAfterRestart(failure)) shown.push(`${ending} that ends every run`);
  const text = shown.join(", then ") || "no fault and no operation: transactions are enough";
  const connections = steps.some(isUse) ? ", with two connections" : "";
  return text + connections +
    (shrunk?.isMinimal || shown.length <= 1 ? "" : "; fewer steps may be enough");
}

function causeRowsOf(failure: Failure): Row[] {
  if (failure.crash !== undefined) return causeRows(failure.crash);
  if (failure.failedCall !== undefined) return failedCallRows(failure);
  const isRace = failure.actions.includes("overlap") && failure.shrunk?.isMinimal;
  const fix = isRace ? FIX_OF_RACES : fixOfStaleWriter(failure);
  return [["Cause", causeText(failure)], ["Usual fix", fix]];
}

/** The fix for a stale read by a node that has had a fault as the writer, and has not been healed since. */
function fixOfStaleWriter(failure: Failure): string[] {
  const { answeredBy = {}, takenSteps = [], steps, stepsBefore } = failure;
  const harm = harmOf(failure);
  const node = harm?.why.includes(STALE_READ) ? answeredBy[harm.line] : undefined;
  const since = steps.slice(0, stepsBefore).lastIndexOf("heal all") + 1;
  const wasWriter = takenSteps.slice(since, stepsBefore).some(({ nodes }) =>
    nodes["writer"]?.[0] === node
  );
  if (node === undefined || !wasWriter) return [];
  return [
    `${
      printable(node)
    } was the writer when its fault began, and has answered a read after another ` +
    "node had taken over. Before each read, a writer must confirm with a quorum that it still leads, " +
    "or hold a lease that ends before any other node can be elected",
  ];
}

/** A failure in one line: what is lost, its cause, and its folder. */
export function briefText({ failure, folder }: SavedFailure): string {
  const when = failure.crash ? `, ${failure.crash.when}` : "";
  return `${failure.rules[0]}: ${causeText(failure)}${when}${folder ? `; see ${folder}` : ""}`;
}

/** The unexpected failures among some, one line for each cause. */
function othersText(all: readonly SavedFailure[]): string[] {
  const unexpected = all.filter(({ failure }) => failure.unexpected.length > 0);
  return unexpected
    .filter(({ failure }, i) =>
      !unexpected.slice(0, i).some((one) => hasCauseOf(failure, one.failure))
    )
    .map(briefText);
}

/** The declaration that makes a failure known, or how to find out which steps the failure needs. */
function declarationText(
  { rules: [rule], unexpected, actions, shrunk, failedCall, crash }: Failure,
): string[] {
  const after = failedCall
    ? [nameOfFailedCall(callFaultNamed(failedCall.fault)!, failedCall.call)]
    : actions;
  if (after.length === 0 || unexpected.length === 0) return [];
  if (!failedCall && !shrunk?.isMinimal) {
    return crash
      ? []
      : ["only the steps that the failure needs; to find them, replay it with --shrink 300"];
  }
  const steps = after.map((action) => JSON.stringify(action)).join(", ");
  return [`knownFailures: [{ kind: "${kindOf(rule!)}", after: [${steps}], cause: "..." }]`];
}

function rerunText({ rerunOf }: Failure): string[] {
  if (rerunOf === undefined) return [];
  const known = knownFailureText(rerunOf);
  return [
    `the first run looked like the known ${known}. This run lacks one of those steps, and fails too.`,
  ];
}

function seenText(all: readonly ScenarioResult[]): string[] {
  const names = firstOf(all.map(({ name }) => name), SCENARIOS_SHOWN);
  return all.length > 1 ? [`${countOf(all.length, "scenario")}: ${names}`] : [];
}

/**
 * Explains a failure by its first rule.
 *
 * @param sameCause All failures that seem to have this cause.
 */
export function explanationOf(
  { failure, folder, replays, otherFailures = [] }: Failed,
  replayOf?: (folder: string) => string,
  sameCause: readonly ScenarioResult[] = [],
): Violation {
  const { rules: [rule], values, protocol, seed, shrunk, nodes } = failure!;
  const isHarm = violatedIn(values).some(({ id }) => id === rule);
  const { consistency, ...report } = isHarm ? values : protocol!;
  // A stall or a missing quorum does not depend on the consistency level.
  const hasLevels = consistency && !consistency.passesAt.includes(consistency.level);
  const file = {
    ...report,
    ...hasLevels && { consistency },
    file: join(folder ?? "", report.file),
  };
  const all = violatedIn(file);
  const first = all.find(({ id }) => id === rule)!;
  const violation = violationInTrace(file, first, all.filter((one) => one !== first));
  const ending = isAfterRestart(failure!)
    ? ", then the restart and the restores that end every run"
    : "";
  const schedule = lastSteps(stepsUpToViolation(failure!), STEPS_SHOWN).join("; ") || "no step";
  const disks = nodes.some(({ hasWritten }) => hasWritten)
    ? `, with the contents of the disks in ${DISKS}/`
    : "";
  return {
    ...violation,
    lead: [
      ["Lost", lossText(failure!)],
      ["Error", kindOf(rule!) === "stall" ? errorsOfExited(nodes) : []],
      ...causeRowsOf(failure!),
      ["Seen in", seenText(sameCause)],
      [
        "Others",
        othersText([...otherFailures, ...sameCause.flatMap((one) => one.otherFailures ?? [])]),
      ],
    ],
    argument: [...violation.argument, ...evidenceRows(failure!, isHarm)],
    steps: [
      ["Schedule", `${schedule}${ending} (seed ${seed})`],
      ["Rerun", rerunText(failure!)],
      ["Variant", variantLines(failure!)],
      ["Replayed", replays ? `it failed ${recurrenceText(replays)}` : []],
      ["Shrunk", shrunk ? shrunkText(failure!, shrunk) : []],
      ["Kept in", folder ? `${folder}${disks}` : []],
    ],
    replay: folder && replayOf?.(folder),
  };
}

/** Formats a failure. The parameters are those of {@link explanationOf}. */
export function failureLines(
  result: Failed,
  page: Page,
  replayOf?: (folder: string) => string,
  sameCause?: readonly ScenarioResult[],
): string[] {
  const lines = violationLines(explanationOf(result, replayOf, sameCause), page);
  const { folder, failure, otherFailures = [] } = result;
  const failures = [failure!, ...otherFailures.map((one) => one.failure)];
  if (folder === undefined || replayOf === undefined) return lines;
  return [
    ...lines,
    checkRow(folder, page),
    ...[...new Set(failures.flatMap(declarationText))].map((text) =>
      unwrappedRow("Declare", text, page)
    ),
    unwrappedRow("Report", join(folder, REPORT_FILE), page),
  ];
}

/** The command that checks a saved run again. */
export function checkRow(folder: string, page: Page): string {
  return unwrappedRow("Check", redoubt(`check ${shellQuoted(folder)}`), page);
}

/** What the store's file must do for a rule to hold when there is no fault. */
const WITHOUT_FAULTS: Readonly<Record<string, string>> = {
  "answer-fits-transaction":
    "`transact` must return one list for each read, and throw for any error",
  "clones-are-isolated":
    "`transact` must use the `volume` in its third argument, and any `clone` must have ended " +
    "when it returns",
  "backtrack-restores-mark":
    "`mark`, `backtrack` and `restore` must use their `volume` and their `mark` or `time`, and must " +
    "have ended when they return",
};

/** The actions that leave a gap in an archive, and so are faults for a restore. */
const GAPS = ["stop-archiver", "hide-object"];

const OF_LEADERS = "A store that does not elect a new writer by itself needs `failover`, or must " +
  "declare its `fixedLeader`.";

const OF_FEEDS =
  "`changes` must yield each commit after `from` whole, with the position from which " +
  "to resume after it, and throw a `Gone` if the store refuses `from`.";

const OF_TRANSACTIONS =
  "`transact` must run its operations in order as one transaction, wait for the commit, and " +
  "return each list in the order of its appends";

/**
 * The mistakes in a store's file that could explain a failure's first rule. A history cannot tell such
 * a mistake from a bug of the store, so the report asks the user to rule it out.
 */
function storeFileHints(failure: Failure): string[] {
  const { rules: [rule], unprovoked, actions } = failure;
  const steps = failure.steps.slice(0, failure.stepsBefore);
  if (harmOf(failure) === undefined || failure.crash) return [];
  if (kindOf(rule!) === "stall") {
    const hasMembers = failure.nodes.length > 1 && failure.nodes.every(({ exit }) => !exit);
    return hasMembers && actions.some(faultNamed) ? [OF_LEADERS] : [];
  }
  if (failure.failedCall) {
    return ["The failed call may come from your file, and not from the store itself."];
  }
  if (isOfFeed(rule!)) return [OF_FEEDS];
  const hints: string[] = [];
  const hasNoFault = !actions.some((action) =>
    faultNamed(action) ?? requestFaultNamed(action) ?? GAPS.includes(action)
  );
  if ((hasNoFault || unprovoked.includes(rule!)) && !isAfterRestart(failure)) {
    hints.push(`No fault came before the violation. ${WITHOUT_FAULTS[rule!] ?? OF_TRANSACTIONS}.`);
  }
  if (steps.some((step) => actionOf(parseStep(step)) === "interrupt")) {
    hints.push(
      "An interrupted operation is called again, and must cope with what it has left behind.",
    );
  }
  if (actions.includes("overlap") || actions.includes("maintain") && !steps.includes("clients 0")) {
    hints.push(
      "Maintenance overlaps other calls, and so do two connections. If the store forbids " +
        "that, declare `backgroundMaintenance: false`, and no `connections`.",
    );
  }
  if (rule === "failed-never-appears") {
    hints.push("`transact` may throw a `Rejected` only if the transaction can never take effect.");
  }
  return hints;
}

/**
 * What a report says about failed system calls and overlaps: the cause of a failure, and the notes.
 *
 * @module
 */
import { countOf, printable, type Row } from "../../../cli/terminal.ts";
import { type CallHit, callText } from "../../run/failed_calls.ts";
import { type CallingStep, type FailedCall, type Overlap, stepText } from "../../schedule/step.ts";
import { parseStep } from "../../schedule/step_grammar.ts";
import { callFaultNamed } from "../../faults/of_calls.ts";
import type { Failure, ScenarioResult } from "../result.ts";

const REACTIONS: Readonly<Record<CallHit["reaction"], string>> = {
  refused: "returned an error",
  "went on": "went on without an error",
  "ignored a sync": "went on without an error",
  exited: "exited",
  crashed: "crashed",
  hung: "hung",
};

/** What the gate does not see. */
export const UNSEEN =
  "reads and writes of mapped memory are not seen, io_uring is refused with ENOSYS, and calls with several buffers are never short";

/** A call and its answer: `read(db/000003.log) failed with EIO`. */
export function hitText({ call, fault }: CallHit): string {
  const { error, lasts } = callFaultNamed(fault)!;
  if (error === undefined) return `${callText(call)} moved only a part of its bytes`;
  if (lasts === "growing") return `the disk was full from ${callText(call)} on (${error})`;
  return `${callText(call)} ${lasts ? "kept failing" : "failed once"} with ${error}`;
}

/** The cause of a failure with a failed call. */
export function failedCallText({ steps, failedCall }: Failure): string {
  const { operation } = steps.map(parseStep).findLast((step) =>
    step.do === "fail-call"
  ) as FailedCall;
  return printable(`during ${nounFor(operation)}, ${hitText(failedCall!)}`);
}

/** An operation for a reader who does not know the steps. */
function nounFor(operation: CallingStep): string {
  if (operation.do === "maintain") return `the maintenance ${operation.operation}`;
  const nouns: Record<string, string> = { heal: "recovery", read: "a read", commit: "a commit" };
  return nouns[operation.do] ?? stepText(operation);
}

/** An overlap as a cause: `a commit inside the maintenance compact, just before its sync(log.tmp)`. */
export function overlapText({ operation, at, concurrent }: Overlap): string {
  const moment = typeof at === "number" ? "" : `, just before its ${at.name}(${at.path})`;
  return `${nounFor(concurrent)} inside ${nounFor(operation)}${moment}`;
}

/** The usual fix for a failure after an overlap. */
export const FIX_OF_RACES = "an operation has acted on a state that the other has changed " +
  "meanwhile. Hold a lock from the read of that state to the last write, or check it again there";

function fixFor({ call: { name, file, changes }, fault }: CallHit): string {
  if (callFaultNamed(fault)!.error === undefined) {
    return `check how many bytes the ${name} has moved, and repeat it for the rest` +
      (name === "read" ? "; only 0 bytes mean that the file ends" : "");
  }
  if (changes || name === "close") {
    return `check the result of that ${name}. After an error, acknowledge nothing that depends on ` +
      `it, and repair ${file} before using it again`;
  }
  const mistake = name === "read" || name === "list"
    ? `do not take an error for the end of ${file}, or for damage that can be cut off`
    : `only ENOENT means that ${file} is absent; a catch-all or a test for existence hides other errors`;
  return `${mistake}. Pass the error on, and change no file`;
}

/** The cause of a failure with a failed call, whether that needs a bad disk, and how to fix it. */
export function failedCallRows(failure: Failure): Row[] {
  const hit = failure.failedCall!;
  return [
    ["Cause", `${failedCallText(failure)}, and the store ${REACTIONS[hit.reaction]}`],
    ["Needs", callFaultNamed(hit.fault)!.needs],
    ["Fix", printable(fixFor(hit))],
  ];
}

/** One line for each thing that a store has done after failed calls without losing anything by it. */
export function notesOnCalls(scenarios: readonly ScenarioResult[]): string[] {
  const all = scenarios.flatMap(({ notedCalls = [] }) => notedCalls);
  return [...Map.groupBy(all, ({ reaction }) => reaction)].map(([reaction, hits]) => {
    const risk = reaction === "ignored a sync"
      ? "; only a power cut could show a loss by that"
      : "";
    const first = printable(hitText(hits[0]!));
    return `the store ${reaction} in ${countOf(hits.length, "trial")}, first when ${first}${risk}`;
  });
}

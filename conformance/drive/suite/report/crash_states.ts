/**
 * What a report says about crash states: how many were tried, the cause of a failure, and the notes.
 *
 * @module
 */
import { countOf, formatCount, printable } from "../../../cli/terminal.ts";
import { type CrashCause, siteKeyOf } from "../../crash_states/cause.ts";
import { type CrashKind, isBinding } from "../../crash_states/persistence.ts";
import type { CrashStates } from "../result.ts";
import type { Diagnosis } from "./during.ts";
import type { DriveReport } from "./report.ts";

/** The description of each kind of crash. */
const CRASHES: Readonly<Record<CrashKind, string>> = {
  kill: "a kill",
  lost: "a power cut",
  torn: "a power cut that tears a write",
  zeros: "a power cut that leaves zeros inside an append, which is rare on real file systems",
  posix: "a power cut that POSIX allows, but ext4 and XFS do not",
};

/** How much a search has covered: `a sample of 400 of 1,250 states at 96 points`. */
export function extentText({ points, states, checked, isSampled }: CrashStates): string {
  const all = `${countOf(states, "state")} at ${countOf(points, "point")}`;
  if (checked === states) return `all ${all}`;
  const part = `${formatCount(checked)} of ${all}`;
  return isSampled ? `a sample of ${part}` : `${part}; the rest resemble a reported state`;
}

/** The cause of a failure in a crash state, and how to fix it. */
export function diagnosisOfCrash({ kind, cause, when, after, fix }: CrashCause): Diagnosis {
  const earlier = after === undefined ? [] : [`first, ${printable(after)}`];
  return {
    cause: [...earlier, `${CRASHES[kind]}, ${when}`, printable(cause)],
    fix: [printable(fix)],
  };
}

function summaryOf({ rule, cause, when }: CrashCause): string {
  return printable(`${rule} ${when}: ${cause}`);
}

function noteText(note: CrashCause): string {
  const why = isBinding(note.kind)
    ? "nothing was committed yet"
    : `this needs ${CRASHES[note.kind]}`;
  return `${summaryOf(note)}. It is not a failure, because ${why}. Fix: ${printable(note.fix)}.`;
}

/** The methods by which power cuts were tested, and the notes of all scenarios, one for each fix. */
export function crashStateLines({ scenarios, faults }: DriveReport) {
  const searches = scenarios.flatMap(({ crashStates }) => crashStates ?? []);
  if (searches.length === 0) return { methods: [], notes: [] };
  const sum = (field: "folders" | "points" | "checkedInRecovery") =>
    searches.reduce((all, search) => all + search[field], 0);
  const cuts = faults.find(({ name }) => name === "power cut")?.count ?? 0;
  const methods = [
    `crash states from recorded system calls: ${countOf(sum("folders"), "different folder")} at ` +
    `${countOf(sum("points"), "point")}, with ${
      countOf(sum("checkedInRecovery"), "state")
    } in recovery`,
  ];
  if (searches.some(({ isSampled }) => isSampled)) {
    methods.push("only a sample; --states N tries more");
  }
  if (cuts > 0) methods.push(`${countOf(cuts, "power cut")} of a real file system`);
  const notes = Map.groupBy(
    searches.flatMap(({ notes }) => notes),
    (note) => isBinding(note.kind) ? "creation" : siteKeyOf(note),
  );
  return { methods, notes: [...notes.values()].map(([note]) => noteText(note!)) };
}

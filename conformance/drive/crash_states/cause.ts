/**
 * Says in the store's own terms what has gone wrong in a crash state, and what would fix it.
 *
 * @module
 */
import { dirname } from "node:path";
import { patternOf } from "../testbed/path_patterns.ts";
import { actText } from "./interpreter.ts";
import type { CheckedState } from "./tester.ts";
import type { CrashKind } from "./persistence.ts";
import { type CrashState, operationText, type Recording } from "./recording.ts";
import { expectedAfter } from "./expected_state.ts";

/** Why a crash state violates a rule. */
export interface CrashCause {
  readonly kind: CrashKind;
  /** The first rule that the state violates. */
  readonly rule: string;
  /** Such as `write(draft, 0-11506) was not synced before rename(draft, snapshot)`. */
  readonly cause: string;
  /** When the crash came, such as `during recovery`, `during mark v1 m1` or `after a transaction`. */
  readonly when: string;
  /** For a crash in recovery: the crash before it. */
  readonly after?: string;
  /** How a store can prevent this cause. */
  readonly fix: string;
  /** What the fix must change. Crash states with equal sites have the same cause. */
  readonly site: CrashSite;
}

/** What a store must change to survive a crash state, without numbers and random names. */
export interface CrashSite {
  readonly remedy: "atomic change" | "checksum" | "sync";
  /** For a sync: the call that it must follow. */
  readonly verb?: string;
  /** The pattern of the file or the folder. A kill has none. */
  readonly path?: string;
}

/** A key that is equal for crash states with the same cause. */
export function siteKeyOf({ site: { remedy, verb, path } }: CrashCause): string {
  return JSON.stringify([remedy, verb, path]);
}

/** Explains a checked state that violates a rule. */
export function crashCauseOf({ state, rules: [rule] }: CheckedState): CrashCause {
  const { after } = state.point.recording;
  return {
    kind: state.damage.kind,
    rule: rule!,
    cause: causeText(state),
    when: momentOf(state),
    ...after && { after: `${causeText(after, false)}, ${momentOf(after)}` },
    ...remedyFor(state),
  };
}

/**
 * Describes a crash state, as in `write(log, 0-511) was not synced before T5 was acknowledged`.
 *
 * @param isHarmful False for the crash before a crash in recovery, which has broken no rule itself.
 */
function causeText({ point, damage: { kind, act, text } }: CrashState, isHarmful = true): string {
  if (act === undefined) return `the process was killed after ${point.text}`;
  if (kind === "torn" || kind === "zeros" || !isHarmful) return text;
  const since = point.recording.acts.slice(point.recording.acts.indexOf(act) + 1, point.acts);
  // The harm may show only later, but a file must be synced before it gets its final name.
  const naming = since.find(({ inode, verb }) =>
    act.kind === "write" && inode === act.inode && (verb === "rename" || verb === "link")
  );
  const before = naming ? actText(naming) : point.text;
  return before === actText(act) ? `${text}, and is lost` : `${text} before ${before}`;
}

function momentOf({ point: { recording, events, isAcknowledgement } }: CrashState): string {
  const past = recording.events.slice(0, events);
  const sinceStart = past.slice(past.findLastIndex(({ node }) => node !== undefined) + 1);
  // A store may put its recovery off until its first request.
  const hasAnswered = sinceStart.some(({ type }) => type === "ok");
  if (!hasAnswered) return recording.after === undefined ? "during creation" : "during recovery";
  const { interrupted } = expectedAfter(past);
  const last = interrupted ?? past.findLast(({ type }) => type === "invoke")!;
  const isOver = isAcknowledgement && interrupted === undefined;
  return `${isOver ? "after" : "during"} ${last.value ? "a transaction" : operationText(last)}`;
}

function folderText(folder: string): string {
  return `${folder === "." ? "the store's folder" : `the folder ${folder}`}, opened like a file,`;
}

function remedyFor({ damage: { kind, act } }: CrashState): Pick<CrashCause, "fix" | "site"> {
  if (act === undefined) {
    const fix = "no sync can help: a kill can come between any two calls. Make the whole change " +
      "one step, such as one record or a rename over the old file, or let recovery finish or " +
      "undo it, however often it runs";
    return { fix, site: { remedy: "atomic change" } };
  }
  const path = act.kind === "names" ? dirname(act.paths.at(-1)!) : act.paths[0]!;
  if (kind === "torn" || kind === "zeros") {
    const fix = `recovery must detect an incomplete write to ${path}, for example by a checksum, ` +
      "and must undo or truncate it before writing again";
    return { fix, site: { remedy: "checksum", path: patternOf(path) } };
  }
  const subject = act.kind === "names" ? folderText(path) : path;
  const fix = `call fsync on ${subject} after that ${act.verb}, and wait for it before going on`;
  return { fix, site: { remedy: "sync", verb: act.verb, path: patternOf(path) } };
}

/** The calls and acknowledgements of a recording, one in each line, up to a crash. */
export function callsText({ point }: CrashState): string {
  const linesOf = ({ points }: Recording, crash: CrashState["point"]) =>
    points.slice(0, points.indexOf(crash) + 1).map(({ text }) => text);
  const { after } = point.recording;
  const first = after ? [...linesOf(after.point.recording, after.point), "-- crash"] : [];
  return `${[...first, ...linesOf(point.recording, point), "-- crash"].join("\n")}\n`;
}

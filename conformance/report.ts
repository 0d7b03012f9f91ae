/**
 * What a run of the judge found, as one plain object: every format is printed from it, and as JSON
 * it is its own format. Numbers are counts; LSNs stand in texts and in events as decimal strings.
 *
 * @module
 */
import type { Clock } from "../traces/mod.ts";

/** Verdict on one invariant in one trace. */
export type Verdict = "holds" | "violated" | "unjudged";

/** Verdict on a trace or on a run. */
export type Outcome = Verdict | "unreadable";

/** A line of a trace, as it stands in the file. */
export interface TraceLine {
  /** From 1. */
  readonly line: number;
  /** The line itself. */
  readonly text: string;
}

/** One fact about the store that an event changed. */
export interface FactChange {
  /** What it is a fact of, such as `segment a1`. */
  readonly of: string;
  /** The fact, such as `SCL`. */
  readonly fact: string;
  /** Before the event. */
  readonly from: string;
  /** After it. */
  readonly to: string;
}

/** The first violation of an invariant in a trace, with what an argument needs. */
export interface ReportedViolation extends TraceLine {
  /** In merged logs: the file and line that it comes from, such as `logs/a.trace:7`. */
  readonly origin?: string;
  /** The lines just before. */
  readonly before: readonly TraceLine[];
  /** The lines just after. */
  readonly after: readonly TraceLine[];
  /** What is wrong, in one sentence. */
  readonly why: string;
  /** What is given. */
  readonly given: readonly string[];
  /** What follows from it, down to the contradiction. */
  readonly so: readonly string[];
  /** The field of the event that is wrong. */
  readonly field?: string;
  /** What would excuse it: a flag or event that the recorder left out, or clocks that differ more. */
  readonly unless?: string;
  /** What the event changed. */
  readonly changed: readonly FactChange[];
}

/** Verdict on one invariant in one trace, with its size. */
export interface InvariantReport {
  /** Name of the invariant. */
  readonly id: string;
  /** Its letter and number. */
  readonly code: string;
  /** The invariant in one sentence. */
  readonly statement: string;
  /** Paper and section. */
  readonly source: string;
  /** What was found. */
  readonly verdict: Verdict;
  /** How often an event of the trace could have broken the invariant and did not. */
  readonly checks: number;
  /** How many events violate it. */
  readonly violations: number;
  /** Why it is unjudged. */
  readonly unjudged?: string;
  /** Is it unjudged because it may be violated, by something that the trace does not tell? */
  readonly inDoubt?: true;
  /** What the verdict takes for granted, because the trace does not show it; absent if nothing. */
  readonly leansOn?: readonly string[];
  /** Kinds of events it needs, one of each inner list, of which the trace shows none. */
  readonly lacks?: readonly (readonly string[])[];
  /** The kinds that it would judge then, that the trace has, and that no other invariant judged. */
  readonly unread?: readonly string[];
  /** The first of its violations. */
  readonly violation?: ReportedViolation;
}

/** Why a file was not judged. */
export interface FileError {
  /** The whole message, with place and caret where there is one. */
  readonly message: string;
  /** From 1; absent where it is not about a line. */
  readonly line?: number;
  /** From 1. */
  readonly column?: number;
}

/** Commits that are counted apart: clients were promised nothing that could be broken. */
export interface UnpromisedCommits {
  /** Commits of which no client can know what became of them. */
  readonly unknown: number;
  /** Commits that by design waited for no copy. */
  readonly async: number;
}

/** What was found in one trace. */
export interface FileReport {
  /** As the user named it, or `standard input`. */
  readonly file: string;
  /** The worst verdict of its invariants; `unjudged` if none could be judged. */
  readonly verdict: Outcome;
  /** How many events were judged. */
  readonly events: number;
  /** Commits without a promise, where there are any. */
  readonly unpromised?: UnpromisedCommits;
  /** What was recorded, in the words of the header. */
  readonly system?: string;
  /** What the order of lines rests on. */
  readonly clock?: Clock;
  /** Verdicts in reading order; empty if the file cannot be read: nothing is half counted. */
  readonly invariants: readonly InvariantReport[];
  /** Why the file cannot be read. */
  readonly error?: FileError;
}

/** Sizes of a run. */
export interface Totals {
  /** Traces that were named. */
  readonly files: number;
  /** Events that were judged. */
  readonly events: number;
  /** Checks that were passed, of all invariants. */
  readonly checks: number;
  /** Verdicts `holds`, over invariants and traces. */
  readonly holds: number;
  /** Verdicts `violated`. */
  readonly violated: number;
  /** Verdicts `unjudged`. */
  readonly unjudged: number;
  /** Traces that could not be read. */
  readonly unreadable: number;
}

/** What a run of the judge found. */
export interface Report {
  /** Version of this format. */
  readonly version: 2;
  /** The worst outcome of the files. */
  readonly verdict: Outcome;
  /** One for each trace, in the order in which they were judged. */
  readonly files: readonly FileReport[];
  /** Sizes. */
  readonly totals: Totals;
}

/** Sums up these files. */
export function reportOf(
  files: readonly FileReport[],
  { some = false }: {
    /** Were only some invariants asked? A file need not show them then if another does. */
    readonly some?: boolean;
  } = {},
): Report {
  const totals = {
    ...{ files: files.length, events: 0, checks: 0 },
    ...{ holds: 0, violated: 0, unjudged: 0, unreadable: 0 },
  };
  const found = new Set<Outcome>();
  for (const { verdict, events, error, invariants } of files) {
    found.add(verdict);
    totals.events += events;
    if (error !== undefined) totals.unreadable++;
    for (const { verdict, checks } of invariants) {
      totals[verdict]++;
      totals.checks += checks;
    }
  }
  const verdict = found.has("unreadable")
    ? "unreadable"
    : found.has("violated")
    ? "violated"
    : !found.has("holds") || found.has("unjudged") && !some
    ? "unjudged"
    : "holds";
  return { version: 2, verdict, files, totals };
}

/** Can nothing in a trace be judged? An invariant that is in doubt was put to the test. */
export function showsNothing({ verdict, invariants }: FileReport): boolean {
  return verdict === "unjudged" && !invariants.some(({ inDoubt }) => inDoubt);
}

/** The traces that make a run an error, because nothing in them can be judged. */
export function emptyTraces(
  { verdict, files }: Report,
  { some = false }: {
    /** Were only some invariants asked? A file need not show them then if another does. */
    readonly some?: boolean;
  } = {},
): FileReport[] {
  if (verdict !== "unjudged") return [];
  const empty = files.filter(showsNothing);
  return some && empty.length < files.length ? [] : empty;
}

/** The verdict on a trace: violated if one invariant is, unjudged if none could be judged. */
export function traceVerdict(invariants: readonly InvariantReport[]): Verdict {
  const found = new Set(invariants.map(({ verdict }) => verdict));
  return found.has("violated") ? "violated" : found.has("holds") ? "holds" : "unjudged";
}

/**
 * Formats a violation. Every command and every report format prints its violations through
 * {@link violationLines}.
 *
 * @module
 */
import type { InvariantStatement } from "../../../spec/mod.ts";
import { type Consistency, type FileReport, type InvariantReport, MERGED } from "./report.ts";
import {
  indented,
  labelledRows,
  type Page,
  printable,
  type Row,
  unwrappedRow,
} from "../../cli/terminal.ts";
import { excerpt, type MarkedLine } from "./excerpt.ts";

/** A violation that was found in a trace, in the model, or in a store. */
export interface Violation {
  /** The invariant, liveness requirement or rule that is violated. */
  readonly invariant: InvariantStatement;
  /** What a reader wants to know before the argument. */
  readonly lead?: readonly Row[];
  /** The line of a trace that shows the violation, and its place, such as `a.trace:14`. */
  readonly at?: MarkedLine & { readonly place: string };
  /** Why the invariant is violated. */
  readonly argument: readonly Row[];
  /** Formatted lines that follow the argument, such as a timeline. */
  readonly picture?: readonly string[];
  /** How the violation was reached: a path, a seed or a schedule. */
  readonly steps?: readonly Row[];
  /** The command that reproduces the violation. */
  readonly replay?: string | undefined;
}

/** Formats a violation in paragraphs: the invariant, the line, the argument, and the steps. */
export function violationLines(violation: Violation, page: Page): string[] {
  const { invariant, lead = [], at, argument, picture = [], steps = [], replay } = violation;
  const paragraphs = [
    labelledRows(lead, page),
    at ? [`  ${at.place}`, ...excerpt(at, page)] : [],
    labelledRows(argument, page),
    picture,
    [...labelledRows(steps, page), ...replay ? [unwrappedRow("Replay", replay, page)] : []],
  ];
  return [
    `${page.style.bad("VIOLATED")}  ${page.style.strong(titleOf(invariant))}`,
    ...statementLines(invariant, page),
    ...paragraphs.flatMap((lines) => lines.length > 0 ? ["", ...lines] : []),
  ];
}

const WALL_CLOCKS = "violated in every order of events that the clock error allows";

/**
 * Describes the violation of an invariant in a checked trace.
 *
 * @param others Further violated invariants, which are only named.
 */
export function violationInTrace(
  file: FileReport,
  invariant: InvariantReport,
  others: readonly InvariantReport[] = [],
): Violation {
  const found = invariant.violation!;
  const place = found.origin ?? `${printable(file.file)}:${found.line}`;
  return {
    invariant,
    at: { ...found, place, isMerged: file.file === MERGED },
    argument: [
      ["Given", found.given.map(printable)],
      ["Then", found.so.map(printable)],
      ["Clocks", file.clock === "wall" ? WALL_CLOCKS : []],
      ["Levels", file.consistency ? levelsText(file.consistency) : []],
      ["Also", others.map((one) => `${titleOf(one)}, ${linePlaceOf(one.violation!)}`)],
    ],
  };
}

function levelsText({ level, passesAt }: Consistency): Row[1] {
  // A stall breaks no level.
  if (passesAt.includes(level)) return [];
  if (passesAt.length === 0) return "the history passes at no consistency level";
  return `the history breaks ${level}; it would pass at ${passesAt.join(", ")}`;
}

/** Formats a location as `line 7` or, for merged logs, as `logs/a.trace:3`. */
export function linePlaceOf({ line, origin }: { line: number; origin?: string }): string {
  return origin ?? `line ${line}`;
}

/** The name of an invariant, then its code: `acked-commit-survives (D1a)`. */
export function titleOf({ id, code }: Pick<InvariantStatement, "id" | "code">): string {
  return id === code ? id : `${id} (${code})`;
}

/** The statement of an invariant and its source, indented. */
function statementLines({ statement, source }: InvariantStatement, page: Page): string[] {
  return [
    ...indented(statement, page),
    ...source === "" ? [] : indented(`Source: ${source}`, page).map(page.style.faint),
  ];
}

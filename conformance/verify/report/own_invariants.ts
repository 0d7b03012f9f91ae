/**
 * The verdicts on a user's own invariants after a search or a simulation of the model.
 *
 * @module
 */
import type { Invariant } from "../../../spec/mod.ts";
import type { FileReport } from "../../check/report/report.ts";
import { labelled, type Page, shellQuoted } from "../../cli/terminal.ts";
import type { InvariantRow } from "../../check/report/text.ts";

/** A user's own invariants. */
export interface OwnInvariants {
  /** The files that export the invariants, as the command line names them. */
  readonly files: readonly string[];
  readonly invariants: readonly Invariant[];
}

/** For the code of each invariant that had an unknown finding, what the model does not record. */
export type Undecided = ReadonlyMap<string, string>;

/** The verdict on each invariant, given that none was violated. `checks` counts them by code. */
export function ownRows(
  invariants: readonly Invariant[],
  checks: Readonly<Record<string, number>>,
  undecided: Undecided,
): InvariantRow[] {
  return invariants.map(({ id, code }) => {
    const row = { id, code, checks: checks[code] ?? 0, required: true } as const;
    const reason = undecided.get(code);
    if (reason !== undefined) return { ...row, verdict: "unknown", undecided: { line: 0, reason } };
    return { ...row, verdict: row.checks > 0 ? "holds" : "not-applicable" };
  });
}

/** The verdicts on the user's invariants in the report on a trace. */
export function ownRowsIn({ invariants }: FileReport): InvariantRow[] {
  return invariants.filter(({ own }) => own);
}

/** The verdict on one search or run. It is `skipped` unless it triggers every invariant. */
export function ownVerdict(rows: readonly InvariantRow[]): "holds" | "unknown" | "skipped" {
  if (rows.some(({ verdict }) => verdict === "unknown")) return "unknown";
  return rows.every(({ verdict }) => verdict === "holds") ? "holds" : "skipped";
}

/** Says for each invariant that does not hold why nothing is known about it. */
export function unsettledLines(rows: readonly InvariantRow[], page: Page): string[] {
  const sentences = rows.filter(({ verdict }) => verdict !== "holds").map(({ id, undecided }) =>
    undecided
      ? `${id} needs events that the model does not record here (${undecided.reason}).`
      : `${id} was never triggered.`
  );
  return labelled("unknown", sentences, page, "unsure");
}

/** The verdicts in the `--json` format; `undefined` if the user has no invariants. */
export function ownToJson(rows: readonly InvariantRow[]): unknown {
  if (rows.length === 0) return undefined;
  return rows.map(({ id, code, verdict, checks, undecided }) => (
    { id, code, verdict, checks, reason: undecided?.reason }
  ));
}

/** The options that load the same invariants in another command, each with a space before it. */
export function invariantsOptions(own: OwnInvariants | undefined): string {
  return own?.files.map((file) => ` --invariants ${shellQuoted(file)}`).join("") ?? "";
}

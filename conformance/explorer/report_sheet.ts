/**
 * The report of `drive`, as plain data for the page of the explorer.
 *
 * @module
 */

/** A mechanism, a scenario, or a group of scenarios in the report of `drive`. */
export interface VerdictRow {
  readonly name: string;
  readonly verdict: string;
  readonly detail: string;
  /** The folder of the scenario's saved run. */
  readonly folder?: string | undefined;
}

/** A label, and the lines beside it. */
export type LabelledLines = readonly [label: string, lines: readonly string[]];

/** The scenarios that have failed by one cause, or one that has failed as expected. */
export interface FailureSheet extends VerdictRow {
  readonly statement: string;
  /** The anomaly, in one line. */
  readonly why: string;
  /** What was lost, what caused it, and in which scenarios. */
  readonly summary: readonly LabelledLines[];
  readonly evidence: readonly LabelledLines[];
  /** The command that replays the saved run. */
  readonly replay: string | undefined;
}

/** The report of `drive`. */
export interface ReportSheet {
  /** The store, with the verdict and the size of the whole suite. */
  readonly suite: VerdictRow;
  /** Why the suite has stopped early, what it has left untested, and the faults that it has made. */
  readonly notes: readonly LabelledLines[];
  /** The mechanisms that the store has. */
  readonly mechanisms: readonly VerdictRow[];
  readonly failures: readonly FailureSheet[];
  /** The scenarios that have not passed, worst first. Skipped ones are summed up by their reason. */
  readonly notPassed: readonly VerdictRow[];
  readonly passed: readonly VerdictRow[];
}

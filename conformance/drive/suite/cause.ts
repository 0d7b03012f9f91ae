/**
 * Decides whether the violations of a run are known failures, for stories, crash states and trials
 * alike. A known failure excuses a violation only if the run took the steps of its `after`, the
 * violation came after the first of those steps, and it goes away whichever step is left out. If the
 * known failure names a text, a server must also have printed that text.
 *
 * @module
 */
import type { HistoryEvent } from "../../../spec/history/mod.ts";
import { type FileReport, violatedIn } from "../../check/report/report.ts";
import { faultNamed, requestOf } from "../faults/of_nodes.ts";
import type { KnownFailure } from "../api/adapter.ts";
import {
  canCause,
  type FailureKind,
  hasInOrder,
  kindOf,
  knownFailureText,
} from "../scenarios/known_failures.ts";

/** What the decision needs of a checked run. */
export interface CheckedRun {
  /** The operator's requests, each with its line in the history. */
  readonly actions: readonly (Pick<HistoryEvent, "f"> & { readonly line: number })[];
  /** The faults and operations that have happened, each as the names that match it in `after`. */
  readonly stepNames: readonly (readonly string[])[];
  readonly values: FileReport;
  /** The names of the violated rules, those of the protocol included. */
  readonly rules: readonly string[];
  /** Has a server printed a text? */
  hasLogged(text: string): boolean;
}

/** A run without one step of a known failure, or the reason why no such run is conclusive. */
export type Control<Run> = Run | string;

/** How runs of one type are checked, and repeated without a step of a known failure. */
export interface Experiment<Run> {
  checked(run: Run): CheckedRun;
  /** One control for each step of the known failure whose absence needs a run. */
  controlsOf(run: Run, known: KnownFailure): AsyncIterable<Control<Run>>;
}

/** What has caused the violations of a run. */
export interface Cause<Run> {
  /** The run that shows an unexpected failure best, or else the first run. */
  readonly run: Run;
  /** The rules that this run violates and that no known failure excuses. */
  readonly unexpected: readonly string[];
  /** The known failures that have happened. */
  readonly known: readonly KnownFailure[];
  /** Present if `run` is a control: the known failure without one of whose steps it was made. */
  readonly rerunOf?: KnownFailure;
  /** Why it is uncertain whether a known failure is the cause, if it is uncertain. */
  readonly doubt?: string | undefined;
}

/** Does a history show a failure of some kind before the first step of a known failure began? */
function isTooEarly(
  { actions, values }: CheckedRun,
  kind: FailureKind,
  { after: [first = ""] }: KnownFailure,
) {
  const fault = faultNamed(first);
  const request = fault ? requestOf(fault) : first.split(":")[0];
  const begun = actions.find(({ f }) => f === request)?.line ?? 0;
  // A stall cites the last progress, which may lie before its cause.
  return kind !== "stall" &&
    violatedIn(values).some(({ id, violation }) => kindOf(id) === kind && violation!.line < begun);
}

/** The first known failure of a kind that the history of a run allows as the cause. */
export function suspectOf(
  run: CheckedRun,
  kind: FailureKind,
  all: readonly KnownFailure[],
): KnownFailure | undefined {
  return all.find((one) =>
    canCause(one, kind) && hasInOrder(run.stepNames, one.after) && !isTooEarly(run, kind, one) &&
    (one.log === undefined || run.hasLogged(one.log))
  );
}

/** Finds the cause of a run's violations. */
export async function causeOf<Run>(
  first: Run,
  all: readonly KnownFailure[],
  { checked, controlsOf }: Experiment<Run>,
): Promise<Cause<Run>> {
  const known: KnownFailure[] = [];
  let doubt: string | undefined;
  const findUnexpected = async (run: Run): Promise<Cause<Run> | undefined> => {
    const facts = checked(run);
    const unexpected = facts.rules.filter((rule) => !suspectOf(facts, kindOf(rule), all));
    if (unexpected.length > 0) return { run, unexpected, known };
    for (const kind of new Set(facts.rules.map(kindOf))) {
      const suspect = suspectOf(facts, kind, all)!;
      let needsAllSteps = true;
      for await (const control of controlsOf(run, suspect)) {
        if (typeof control === "string") {
          doubt ??= `this may be the known ${knownFailureText(suspect)}, but the run without one ` +
            `of its steps proves nothing: ${control}`;
          needsAllSteps = false;
          continue;
        }
        // A failure without one of the steps has another cause, which may also be known.
        const other = await findUnexpected(control);
        if (other !== undefined) return { rerunOf: suspect, ...other };
        if (checked(control).rules.every((rule) => kindOf(rule) !== kind)) continue;
        needsAllSteps = false;
        break;
      }
      if (needsAllSteps) known.push(suspect);
    }
    return undefined;
  };
  return await findUnexpected(first) ?? { run: first, unexpected: [], known, doubt };
}

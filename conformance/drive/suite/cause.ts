/**
 * Decides whether the violations of a run are known failures. One is excused only if the run has
 * taken its chain, the violation comes after the chain's first link, and it goes away whichever link is taken
 * out.
 *
 * @module
 */
import { faultNamed, requestOf } from "../testbed/faults/mod.ts";
import type { KnownFailure } from "../api/adapter.ts";
import type { Run } from "../run/run.ts";
import { brokenChains, type FailureKind, hasChain, kindOf } from "../schedule/known_failures.ts";
import type { Plan } from "../schedule/plan.ts";

/** What has caused the violations of a run. */
export interface Cause {
  /** The run that shows an unexpected failure best, or else the first run. */
  readonly run: Run;
  /** The rules that this run violates and that no known failure excuses. */
  readonly unexpected: readonly string[];
  /** The known failures that have happened. */
  readonly known: readonly KnownFailure[];
}

/** The rules of one kind that a run violates. */
export function violatedOfKind({ violated }: Run, kind: FailureKind): string[] {
  return violated.map(({ id }) => id).filter((rule) => kindOf(rule) === kind);
}

/** Has a run's history shown a violation of some rules before the first link of a chain began? */
function isTooEarly(
  { history, values }: Run,
  rules: readonly string[],
  [link = ""]: readonly string[],
) {
  const fault = faultNamed(link);
  const request = fault ? requestOf(fault) : link.split(":")[0];
  const begun = history.actions.find(({ f }) => f === request)?.line ?? 0;
  // A stall cites the last progress, which may lie before its cause.
  return values!.invariants.some(({ id, violation }) =>
    rules.includes(id) && kindOf(id) === "loss" && violation!.line < begun
  );
}

/** Finds the cause of a run's violations. `rerun` carries out a plan with a broken chain. */
export async function causeOf(
  first: Run,
  all: readonly KnownFailure[],
  rerun: (plan: Plan) => Promise<Run>,
): Promise<Cause> {
  const known: KnownFailure[] = [];
  const suspectOf = (run: Run, kind: FailureKind) =>
    all.find((one) =>
      one.kind === kind && hasChain(run.taken, one) &&
      !isTooEarly(run, violatedOfKind(run, kind), one.after)
    );
  const findUnexpected = async (run: Run): Promise<Cause | undefined> => {
    const rules = run.violated.map(({ id }) => id);
    const unexpected = rules.filter((rule) => suspectOf(run, kindOf(rule)) === undefined);
    if (unexpected.length > 0) return { run, unexpected, known };
    for (const kind of new Set(rules.map(kindOf))) {
      const suspect = suspectOf(run, kind)!;
      let needsChain = true;
      for (const plan of brokenChains(run.plan, suspect)) {
        const again = await rerun(plan);
        // Whatever fails without the chain has another cause, which may also be known.
        const other = await findUnexpected(again);
        if (other !== undefined) return other;
        needsChain = violatedOfKind(again, kind).length === 0;
        if (!needsChain) break;
      }
      if (needsChain) known.push(suspect);
    }
    return undefined;
  };
  return await findUnexpected(first) ?? { run: first, unexpected: [], known };
}

/**
 * Decides whether the violations of a run are known failures. One is excused only if the schedule has
 * its chain, and the violation goes away whichever link of the chain is taken out.
 *
 * @module
 */
import type { KnownFailure } from "./protocol/protocol.ts";
import type { Run } from "./run/run.ts";
import { brokenChains, type FailureKind, hasChain, kindOf } from "./schedule/known_failures.ts";
import type { Plan } from "./schedule/plan.ts";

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

/** Finds the cause of a run's violations. `rerun` carries out a plan with a broken chain. */
export async function causeOf(
  run: Run,
  all: readonly KnownFailure[],
  rerun: (plan: Plan) => Promise<Run>,
): Promise<Cause> {
  const known: KnownFailure[] = [];
  const suspectOf = ({ plan }: Run, kind: FailureKind) =>
    all.find((one) => one.kind === kind && hasChain(plan.steps, one));
  const explain = async (one: Run, kind: FailureKind): Promise<Run | undefined> => {
    if (violatedOfKind(one, kind).length === 0) return undefined;
    const suspect = suspectOf(one, kind);
    if (suspect === undefined) return one;
    for (const steps of brokenChains(one.plan.steps, suspect)) {
      const again = await rerun({ ...one.plan, steps });
      // The failure needs less than this chain, so it has another cause, which may also be known.
      if (violatedOfKind(again, kind).length > 0) return await explain(again, kind);
    }
    known.push(suspect);
    return undefined;
  };
  for (const kind of ["loss", "stall"] as const) {
    const shown = await explain(run, kind);
    if (shown === undefined) continue;
    const unexpected = shown.violated.map(({ id }) => id)
      .filter((rule) => kindOf(rule) === kind || suspectOf(shown, kindOf(rule)) === undefined);
    return { run: shown, unexpected, known };
  }
  return { run, unexpected: [], known };
}

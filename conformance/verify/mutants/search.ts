/**
 * Searches a mutant in its scope, with the invariant or liveness requirement that must catch it.
 *
 * @module
 */
import { allInvariants, type Mutant } from "../../../spec/mod.ts";
import {
  livenessMutants,
  livenessRequirements,
  verify,
  verifyLiveness,
} from "../../../spec/verification.ts";
import type { Io } from "../../cli/terminal.ts";
import type { MutantSearch } from "./report.ts";
import { withProgress } from "../search/progress.ts";

/** Searches a mutant, and shows the progress. */
export function searchMutant(mutant: Mutant, io: Io): MutantSearch {
  const { name, scope, caughtBy } = mutant;
  if (livenessMutants.includes(mutant)) {
    const requirements = livenessRequirements.filter(({ code }) => code === caughtBy);
    const { states, verdicts } =
      verifyLiveness(scope, { mutant, requirements }).findings[0]!.liveness;
    const lasso = verdicts.find(({ lasso }) => lasso !== undefined)?.lasso;
    return { mutant, states, path: lasso && [...lasso.stem, ...lasso.cycle] };
  }
  const invariants = allInvariants.filter(({ code }) => code === caughtBy);
  const { exploration } = withProgress(
    name,
    io,
    (onProgress) => verify(scope, { mutant, invariants, onProgress }),
  );
  return { mutant, states: exploration.states, path: exploration.violation?.path };
}

/**
 * A user's own invariants on the model, for `verify --invariants` and `simulate --invariants`.
 *
 * @module
 */
import {
  allInvariants,
  type Finding,
  type Invariant,
  invariantsFor,
  Unknown,
} from "../../../spec/mod.ts";
import {
  type Design,
  findChangingResult,
  systemOfScope,
  type Verification,
  verify,
  type VerifyOptions,
  verifyPath,
} from "../../../spec/verification.ts";
import { print } from "../../../traces/mod.ts";
import { loadInvariants } from "../../check/invariant_file.ts";
import { guarded, mapChecks, selectInvariants } from "../../check/selection.ts";
import { UsageError } from "../../cli/command.ts";
import type { OwnInvariants, Undecided } from "../report/own_invariants.ts";

/**
 * Loads the invariants of these files, adds those of a design, and keeps the ones that `only` names.
 *
 * @throws {UsageError} If a file, an invariant or a name is wrong.
 */
export async function loadOwnInvariants(
  files: readonly string[] = [],
  only?: readonly string[],
  design?: Design,
): Promise<OwnInvariants> {
  const all = new Set([...design?.adds ?? [], ...await loadInvariants(files)]);
  return { files, invariants: selectOwn([...all], only) };
}

/**
 * Validates a user's invariants, and keeps the ones that `only` names.
 *
 * @throws {UsageError} If an invariant or a name is wrong.
 */
export function selectOwn(
  invariants: readonly Invariant[],
  only: readonly string[] | undefined,
): readonly Invariant[] {
  const selected = selectInvariants({ invariants, ...only && { only } });
  return invariants.filter(({ id }) => selected.some((one) => one.id === id));
}

/** The built-in invariants that `only` names. Without it, `undefined`: all that apply to a scope. */
export function selectBuiltIn(
  own: readonly Invariant[],
  only: readonly string[] | undefined,
): readonly Invariant[] | undefined {
  return only &&
    selectInvariants({ only, invariants: own }).filter((one) => allInvariants.includes(one));
}

/** Wraps an invariant, so that a mistake in a check is a {@link UsageError} that names the event. */
function guardedOnModel(invariant: Invariant): Invariant {
  return guarded(invariant, (_, event) => `the event "${print(event)}" of the model`);
}

/**
 * Prepares a user's invariants for one search or run. Their checks return no unknown findings, but
 * note the first reason for each invariant in `undecided`.
 */
export function watchInvariants(
  own: readonly Invariant[],
): { readonly invariants: readonly Invariant[]; readonly undecided: Undecided } {
  const undecided = new Map<string, string>();
  const noting = (code: string, finding: Finding) => {
    if (!(finding instanceof Unknown)) return finding;
    undecided.getOrInsert(code, finding.unknown);
    return undefined;
  };
  const invariants = own.map((one): Invariant => {
    const { code, pending } = one;
    return {
      ...mapChecks(
        guardedOnModel(one),
        (check) => (facts, event) => noting(code, check(facts, event)),
      ),
      ...pending && { pending: (facts) => noting(code, pending(facts)) as undefined },
    };
  });
  return { invariants, undecided };
}

function notAboutFacts({ id }: Invariant, evidence: string): UsageError {
  return new UsageError(
    `invariant ${id} cannot be checked by a search: ${evidence}. Its checks must use no variable ` +
      "that changes, no clock and no random number. The facts answer questions about the past",
  );
}

/**
 * Explores a scope, and checks a user's invariants beside the built-in ones.
 *
 * @throws {UsageError} If an invariant throws, or if the facts do not determine its findings.
 */
export function verifyWithOwn(
  scope: string,
  own: readonly Invariant[],
  options: VerifyOptions,
): Verification & { readonly undecided: Undecided } {
  if (own.length === 0) return { ...verify(scope, options), undecided: new Map() };
  const system = systemOfScope(scope, options.design ?? options.mutant);
  for (const one of own) {
    const line = findChangingResult(system, guardedOnModel(one));
    if (line === undefined) continue;
    throw notAboutFacts(
      one,
      `on "${line}" in scope ${scope}, its finding depends on more than the facts`,
    );
  }
  const { invariants, undecided } = watchInvariants(own);
  const builtIn = options.invariants ?? invariantsFor(system);
  const run = verify(scope, {
    ...options,
    invariants: [...builtIn, ...invariants],
    // A user's invariant may name a segment.
    symmetry: false,
  });
  for (const { property, path } of run.exploration.violations) {
    const violated = invariants.find(({ code }) => code === property);
    if (!violated || verifyPath(system, path, [violated]).violations.length > 0) continue;
    throw notAboutFacts(
      violated,
      `a state of scope ${scope} violates it, but the trace that leads there does not`,
    );
  }
  return { ...run, undecided };
}

/**
 * Looks up scopes, mutants and invariants by the names given on the command line.
 *
 * @module
 */
import { encodeTrail } from "../../checker/mod.ts";
import { allInvariants, type Invariant, type Mutant } from "../../spec/mod.ts";
import { livenessMutants, mutants, scopes, smallScopes } from "../../spec/verification.ts";
import { selectInvariants } from "../check/selection.ts";
import { type NamedArguments, suggestion, unknownName, UsageError } from "../cli/command.ts";
import { redoubt, shipped } from "../cli/installation.ts";
import { type Page, wrap } from "../cli/terminal.ts";
import { titleOf } from "../reports/violation.ts";

/** All mutants: first the safety mutants, then the liveness mutants. */
export const allMutants: readonly Mutant[] = [...mutants, ...livenessMutants];

/** A few scopes to start with, for a help text. */
export const scopeNames: NamedArguments = {
  title: "Scopes",
  rows: [
    "tiny",
    "small",
    "two-groups",
    "recovery",
    "failover",
    "az-plus-one",
    "backtrack-recovery",
    "clone",
  ]
    .map((name) => [name, scopes[name]!.summary]),
  more: `All scopes are listed in ${shipped("docs/reference/scopes.md")}.`,
};

/** Looks up a mutant. Throws a {@link UsageError} if the name is unknown. */
export function mutantNamed(name: string): Mutant {
  const found = allMutants.find((mutant) => mutant.name === name);
  if (found) return found;
  const near = suggestion(name, allMutants.map((mutant) => mutant.name));
  throw new UsageError(
    `there is no mutant ${name}${near || `; ${redoubt("mutants")} --help lists them`}`,
  );
}

/** The invariants that `--only` names. Without it, `undefined`: all that apply to a scope. */
export function invariantsAsked(
  { only }: { only?: readonly string[] },
): readonly Invariant[] | undefined {
  return only && selectInvariants({ only });
}

/** The name and code of the invariant with this code. */
export function titleOfCode(code: string): string {
  return titleOf(allInvariants.find((one) => one.code === code) ?? { id: code, code });
}

/** Returns the named scopes. Default: the mutant's scope, or all scopes except the large ones. */
export function scopesNamed(
  names: readonly string[],
  mutant: Mutant | undefined,
): readonly string[] {
  const all = Object.keys(scopes);
  for (const name of names) if (!all.includes(name)) throw unknownName("scope", name, all);
  const other = mutant && names.find((name) => scopes[name]!.kind !== scopes[mutant.scope]!.kind);
  if (other !== undefined) {
    throw new UsageError(
      `${mutant!.name} is a mutant of scopes such as ${
        mutant!.scope
      }, and ${other} has other machines`,
    );
  }
  if (names.length > 0) return names;
  return mutant ? [mutant.scope] : smallScopes;
}

/** A scope, optionally with a mutant applied. */
export interface ScopeVariant {
  readonly scope: string;
  readonly mutant?: Mutant | undefined;
}

/** Formats the name and summary of a scope or mutant. */
export function scopeTitle({ scope, mutant }: ScopeVariant, { style, width }: Page): string[] {
  const name = variantName({ scope, mutant });
  const [first = "", ...more] = wrap(
    `${name}  ${mutant?.summary ?? scopes[scope]!.summary}`,
    width,
  );
  return [style.strong(name) + first.slice(name.length), ...more.map((line) => `  ${line}`)];
}

/** Returns a name such as `tiny` or `tiny, mutant vdl-is-vcl`. */
export function variantName({ scope, mutant }: ScopeVariant): string {
  return mutant ? `${scope}, mutant ${mutant.name}` : scope;
}

/** Returns the command line that replays a path. */
export function replayCommand({ scope, mutant }: ScopeVariant, path: readonly string[]): string {
  const variant = mutant ? { variant: mutant.name } : {};
  return `${redoubt("verify")} --replay ${encodeTrail({ system: scope, ...variant, path })}`;
}

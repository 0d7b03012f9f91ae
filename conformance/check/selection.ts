/**
 * Which invariants are checked: the built-in ones, the user's own, and a selection of both by name.
 *
 * @module
 */
import { RULES } from "../../spec/history/mod.ts";
import {
  allInvariants,
  type Check,
  type Facts,
  type Finding,
  type Invariant,
  invariantsFor,
  isFalse,
  isNamed,
  Unknown,
} from "../../spec/mod.ts";
import { type EventOf, KINDS, print, type TraceEvent } from "../../traces/mod.ts";
import { suggestion, UsageError } from "../cli/command.ts";

/** Selects invariants by name or by code, in upper or lower case. `D1` means D1a, D1b and so on. */
export interface InvariantSelection {
  /**
   * The only invariants to check. They are reported as unknown if their events are not declared.
   */
  readonly only?: readonly string[];
  /** The invariants to skip. */
  readonly except?: readonly string[];
  /**
   * Additional invariants of your own. They are reported as unknown if their events are not
   * declared.
   */
  readonly invariants?: readonly Invariant[];
}

/**
 * The selected invariants for a trace with this header.
 *
 * @throws {UsageError} If a name is unknown or taken twice, or if no invariant is left.
 */
export function selectInvariants(
  { only, except = [], invariants: own = [] }: InvariantSelection,
  header?: EventOf<"trace">,
): readonly Invariant[] {
  if (own.length > 0) validate(own);
  const all = [...allInvariants, ...own];
  const wanted = only === undefined ? [...invariantsFor(header ?? {}), ...own] : namedIn(all, only);
  const unwanted = namedIn(all, except);
  const chosen = new Set(wanted).difference(new Set(unwanted));
  const left = all.filter((one) => chosen.has(one));
  if (left.length === 0) throw new UsageError("--only and --except leave no invariant to check");
  return left.map((one) => own.includes(one) ? guarded(one) : one);
}

/** Does the value have the shape of an invariant from `defineInvariant`? */
export function isInvariant(value: unknown): value is Invariant {
  const { id, code, statement, checks } = Object(value);
  return [id, code, statement].every((text) => typeof text === "string") &&
    checks instanceof Object;
}

function validate(own: readonly Invariant[]): void {
  const namesOf = ({ id, code }: Invariant) => new Set([id.toLowerCase(), code.toLowerCase()]);
  const taken = new Set(allInvariants.flatMap((one) => [...namesOf(one)]));
  for (const one of own) {
    if (!isInvariant(one)) {
      throw new UsageError("expected invariants from defineInvariant({ id, statement }, checks)");
    }
    for (const name of namesOf(one)) {
      if (taken.has(name)) throw new UsageError(`two invariants are named ${name}`);
      taken.add(name);
    }
    const kind = Object.keys(one.checks).find((kind) => !KINDS.some((known) => known === kind));
    if (kind === undefined) continue;
    throw new UsageError(
      `invariant ${one.id} checks ${kind}, which is not a kind of event${suggestion(kind, KINDS)}`,
    );
  }
}

/** Returns the invariant with each of its checks wrapped. */
export function mapChecks(
  invariant: Invariant,
  wrap: (check: Check, invariant: Invariant) => Check,
): Invariant {
  const checks = Object.entries(invariant.checks)
    .map(([kind, check]) => [kind, wrap(check as Check, invariant)]);
  return { ...invariant, checks: Object.fromEntries(checks) };
}

function placeInTrace(facts: Facts, event: TraceEvent): string {
  return `line ${facts.line.at.line} (${print(event)})`;
}

/**
 * Wraps a user's invariant, so that a mistake in it is not reported as a bug in redoubt.
 *
 * @param placeOf Says in the error where the check has failed.
 */
export function guarded(invariant: Invariant, placeOf = placeInTrace): Invariant {
  return mapChecks(invariant, (check) => (facts, event) => {
    try {
      return validFinding(check(facts, event));
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : cause;
      const place = placeOf(facts, event);
      throw new UsageError(`invariant ${invariant.id} failed on ${place}: ${reason}`, { cause });
    }
  });
}

function validFinding(finding: Finding): Finding {
  if (finding === undefined || finding === true || finding instanceof Unknown) return finding;
  if (isFalse(finding)) return finding;
  throw new TypeError(
    `it returned a value of type ${typeof finding}; ` +
      "expected true, false, a violation, an unknown fact or undefined",
  );
}

/**
 * The items that have these names or codes.
 *
 * @throws {UsageError} For a name that matches no item.
 */
export function namedIn<T extends { readonly id: string; readonly code: string }>(
  all: readonly T[],
  names: readonly string[],
  { what = "invariant", hint = "; docs/reference/invariants.md lists them" } = {},
): T[] {
  if (!Array.isArray(names) || names.some((name) => typeof name !== "string")) {
    throw new UsageError(`expected an array of ${what} names, not ${JSON.stringify(names)}`);
  }
  return names.flatMap((name) => {
    const found = all.filter((one) => isNamed(one, name));
    if (found.length > 0) return found;
    if (what === "invariant" && Object.hasOwn(RULES, name)) {
      throw new UsageError(
        `${name} is a rule of client histories, and only invariants of traces can be chosen; ` +
          "choose the rules of a history with --consistency",
      );
    }
    const near = name.length > 3 ? suggestion(name.toLowerCase(), all.map(({ id }) => id)) : "";
    throw new UsageError(`there is no ${what} ${name}${near || hint}`);
  });
}

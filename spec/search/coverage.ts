/**
 * Measures the coverage of a scope: which rules have an effect, and which features occur. The
 * guards and actions are instrumented while a search runs them.
 *
 * @module
 */
import { type AnyStateMachine, assign, emit } from "xstate";
import { keyOf, type Machine } from "../../checker/mod.ts";
import recorded from "./coverage.json" with { type: "json" };
import { features } from "./features.ts";
import { scopes } from "./scopes.ts";
import { type Verification, verify, type VerifyOptions } from "./verify.ts";

/** The coverage of one scope. Each list is sorted. */
export interface ScopeCoverage {
  /**
   * Guards that returned false, and actions that changed a context or sent a message, such as
   * `writer.isWithinLal`. A rule counts even if another actor then rejects the move.
   */
  readonly rules: readonly string[];
  readonly features: readonly string[];
}

/** The coverage of several scopes, by scope name. */
export type Coverage = Readonly<Record<string, ScopeCoverage>>;

const SEPARATOR = ", ";
const namesIn = (text: string) => text === "" ? [] : text.split(SEPARATOR);

/**
 * The coverage recorded by `deno task coverage --ledger spec/search/coverage.json`. Tests measure
 * the coverage again and compare.
 */
export const recordedCoverage: Coverage = Object.fromEntries(
  Object.entries<Record<keyof ScopeCoverage, string>>(recorded).map(([scope, seen]) => [
    scope,
    { rules: namesIn(seen.rules), features: namesIn(seen.features) },
  ]),
);

/** Formats coverage for `coverage.json`: scopes in their usual order, each list on one line. */
export function coverageLedgerText(coverage: Coverage): string {
  const entries = Object.keys(scopes).map((scope) => [scope, coverage[scope]]);
  const joined = (_: string, value: unknown) =>
    Array.isArray(value) ? value.join(SEPARATOR) : value;
  return `${JSON.stringify(Object.fromEntries(entries), joined, 2)}\n`;
}

/** Verifies a scope, and measures its coverage in the same search. */
export function verifyWithCoverage(
  scope: string,
  options: VerifyOptions = {},
): Verification & { readonly coverage: ScopeCoverage } {
  const seen: Seen = { rules: new Set(), features: new Set() };
  const run = verify(scope, {
    ...options,
    instrument(system) {
      // Actors that share a machine must share its instrumented version, or symmetry reduction
      // fails.
      const machines = new Map(
        Object.values(system.actors).map((one) => [one, watched(one, seen)]),
      );
      const actors = Object.entries(system.actors).map(([name, one]) => [name, machines.get(one)]);
      return { ...system, actors: Object.fromEntries(actors) };
    },
  });
  return {
    ...run,
    coverage: { rules: [...seen.rules].sort(), features: [...seen.features].sort() },
  };
}

type Seen = Record<keyof ScopeCoverage, Set<string>>;
type Context = Record<string, unknown>;

/** A guard, or the argument of `assign` or `emit`. */
type Expression<Value> = Value | ((args: { context: Context }, params: unknown) => Value);

function evaluate<Value>(expression: Expression<Value>, args: object, params: unknown): Value {
  return expression instanceof Function ? expression(args as never, params) : expression;
}

/** Instruments a machine so that each rule is added to `seen` when it has an effect. */
function watched(machine: Machine, seen: Seen): Machine {
  const watchAll = (rules: object, watch: (name: string, rule: never, seen: Seen) => unknown) =>
    Object.fromEntries(
      Object.entries(rules).map((
        [name, rule],
      ) => [name, watch(`${machine.id}.${name}`, rule as never, seen) as never]),
    );
  const { guards, actions } = machine.implementations;
  return (machine as AnyStateMachine).provide({
    guards: watchAll(guards, watchedGuard),
    actions: watchAll(actions, watchedAction),
  });
}

function watchedGuard(name: string, guard: Expression<boolean>, seen: Seen): Expression<boolean> {
  return (args, params) => {
    const holds = evaluate(guard, args, params);
    if (!holds) seen.rules.add(name);
    return holds;
  };
}

/** Instruments an action. Every action of the model is an `assign` or an `emit`. */
function watchedAction(
  name: string,
  action: { assignment: Expression<Context> } | { event: Expression<{ type: string }> },
  seen: Seen,
): unknown {
  if ("event" in action) {
    return emit((args, params) => {
      seen.rules.add(name);
      return evaluate(action.event, args, params);
    });
  }
  const shown = Object.entries(features).filter(([, [by]]) => by === name);
  return assign((args, params) => {
    const { context } = args;
    const changes = evaluate(action.assignment, args, params);
    const found = shown.filter(([feature, [, test]]) =>
      !seen.features.has(feature) && (test?.({ ...context, ...changes } as never) ?? true)
    );
    if (seen.rules.has(name) && found.length === 0) return changes;
    if (Object.keys(changes).some((field) => keyOf(changes[field]) !== keyOf(context[field]))) {
      seen.rules.add(name);
      for (const [feature] of found) seen.features.add(feature);
    }
    return changes;
  });
}

/** For each rule, feature and pair of features, the scopes that have it. */
export interface CoverageReport {
  readonly scopes: readonly string[];
  /** For every rule of the machines, the scopes in which the rule has an effect. */
  readonly rules: Readonly<Record<string, readonly string[]>>;
  readonly features: Readonly<Record<string, readonly string[]>>;
  /** For each pair of features, the scopes in which both occur, not necessarily on one path. */
  readonly pairs: readonly {
    readonly features: readonly [string, string];
    readonly scopes: readonly string[];
  }[];
}

/** Inverts the coverage of each scope into lists of scopes by rule and by feature. */
export function coverageReport(coverage: Coverage): CoverageReport {
  const measured = Object.keys(coverage);
  const having = (kind: keyof ScopeCoverage, ...names: string[]) =>
    measured.filter((scope) => names.every((name) => coverage[scope]![kind].includes(name)));
  const rules = measured.flatMap((scope) => Object.values(scopes[scope]!.machines()))
    .flatMap(({ id, implementations: { guards, actions } }) =>
      Object.keys({ ...guards, ...actions }).map((name) => `${id}.${name}`)
    );
  const names = Object.keys(features);
  return {
    scopes: measured,
    rules: Object.fromEntries(
      [...new Set(rules)].sort().map((rule) => [rule, having("rules", rule)]),
    ),
    features: Object.fromEntries(names.map((name) => [name, having("features", name)])),
    pairs: names.flatMap((one, at) =>
      names.slice(0, at).map((other) => ({
        features: [one, other] as const,
        scopes: having("features", one, other),
      }))
    ),
  };
}

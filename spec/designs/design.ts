/**
 * A design: the model with another shape of groups, other rules or other invariants. A user's file
 * defines one, and every mutant is one too.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import type { Bounds, GroupShape } from "../../model/basics.ts";
import { type Invariant, isNamed } from "../monitor/invariant.ts";

/** A rule of a machine, and what replaces it. */
export interface Rule {
  /** The replaced guard or action, prefixed with its machine: `writer.advancePgcl`. */
  readonly rule: string;
  /** The XState guard or action that replaces the rule. */
  readonly replacement?: unknown;
  /** Builds the replacement guard or action, if that depends on the bounds of the scope. */
  replacementFor?(bounds: never): unknown;
  /** Another rule to replace as well. */
  readonly also?: Rule | undefined;
}

/** What a design changes in the model. */
export interface Design extends Partial<Rule> {
  /** The name of the design: a few words joined by hyphens. */
  readonly name: string;
  /** The design, in one sentence. */
  readonly summary: string;
  /** The shape of every group. Default: the shapes of the scope or the plan. */
  readonly shape?: GroupShape;
  /** The names or codes of the built-in invariants that are not checked. */
  readonly givesUp?: readonly string[];
  /** The invariants that are checked too. */
  readonly adds?: readonly Invariant[];
  /** True if a rule or an invariant may name a segment or an AZ, as any that a user has written. */
  readonly namesCopies?: boolean;
}

/** The rules that a design replaces, each alone. */
export function replacedRules({ rule, also, ...replacement }: Partial<Rule>): Rule[] {
  if (rule === undefined) return [];
  return [...replacedRules(also ?? {}), { ...replacement, rule }];
}

/** The name under which a machine keeps a guard or an action that has been replaced. */
export const originalOf = (name: string): string => `${name} (original)`;

/** The most transitions in one step of a machine. A replaced rule can make eventless ones loop. */
const MAX_ITERATIONS = 100_000;

/** Returns the machines with the rules of a design replaced. Rules of other machines are left out. */
export function withRules<Machines extends object>(
  machines: Machines,
  bounds: unknown,
  design: Partial<Rule>,
): Machines {
  const changed = { ...machines } as Record<string, AnyStateMachine>;
  for (const { rule, replacement, replacementFor } of replacedRules(design)) {
    const [machineName, ruleName] = rule.split(".") as [string, string];
    const machine = changed[machineName];
    if (machine === undefined) continue;
    const kind = ruleName in machine.implementations.guards ? "guards" : "actions";
    const provided = replacementFor ? replacementFor(bounds as never) : replacement;
    const rules = machine.implementations[kind];
    const original = rules[originalOf(ruleName)] ?? rules[ruleName];
    changed[machineName] = machine.provide({
      [kind]: { [ruleName]: provided, [originalOf(ruleName)]: original },
    });
    changed[machineName].options = { maxIterations: MAX_ITERATIONS };
  }
  return changed as Machines;
}

/**
 * Returns the bounds with the shape of a design. Their faults become the losses that the shape must
 * survive, if it states them. Bounds without groups stay as they are.
 */
export function withShape<Given>(given: Given, { shape }: Design): Given {
  const { volume, faults } = given as Partial<Bounds>;
  if (shape === undefined || volume === undefined) return given;
  const groups = Object.fromEntries(Object.keys(volume.groups).map((pg) => [pg, shape]));
  const { azloss: azs, nodeloss: copies } = shape;
  const losesAz = faults!.azs > 0 && azs !== undefined;
  return { ...given, volume: { groups }, faults: losesAz ? { azs, copies } : faults };
}

/** The built-in invariants that a design has not given up. */
export function keptBy(design: Design | undefined, builtIn: readonly Invariant[]): Invariant[] {
  return builtIn.filter((one) => !design?.givesUp?.some((name) => isNamed(one, name)));
}

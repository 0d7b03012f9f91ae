/**
 * Mutants: the correct machines with one rule replaced by a bug. An invariant that no mutant
 * breaks might as well check nothing.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import type { Bounds, WriterConfig } from "../../model/basics.ts";
import type * as model from "../../model/mod.ts";
import { writerConfig } from "../../model/mod.ts";
import { placement } from "../../model/simulation/mod.ts";

/** A bug in one rule of one machine, and the invariant that catches it. */
export interface Mutant {
  /** The bug in a few words, with hyphens. */
  readonly name: string;
  /** Its number in the catalogue of mutations; absent for one of our own. */
  readonly number?: number;
  /** The bug, in one sentence. */
  readonly summary: string;
  /** The smallest scope that shows it. */
  readonly scope: string;
  /** Code of the invariant, or of the liveness requirement, that must catch it. */
  readonly caughtBy: string;
  /** True if no single state or transition is wrong: what must eventually happen never does. */
  readonly liveness?: true;
  /** The guard or action that is replaced, behind the name of its machine: `writer.advancePgcl`. */
  readonly rule: string;
  /** The XState guard or action that replaces it. */
  readonly replacement?: unknown;
  /** The same, where it depends on the bounds of the scope. */
  replacementFor?(bounds: never): unknown;
  /** A second mutant that is applied as well, where another rule would hide the bug. */
  readonly also?: Mutant;
  /** True if the bug names a segment or an AZ: symmetry reduction would be unsound. */
  readonly namesCopies?: true;
}

/**
 * A mutant of one of these machines. The type knows the context and the events of the rule that is
 * replaced, and refuses a rule that the machine does not have.
 */
export type MutantOf<Machines, Bounds> =
  & Omit<Mutant, "rule" | "replacement" | "replacementFor">
  & {
    [Name in keyof Machines & keyof CorrectMachines]: ReplacedRule<
      Name,
      RulesOf<CorrectMachines[Name]>,
      Bounds
    >;
  }[keyof Machines & keyof CorrectMachines];

/** A mutant of the storage of one volume. */
export type StorageMutant = MutantOf<model.StorageMachines, Bounds>;

/** What may stand in the place of a rule: the type of a guard or an action that several mutants build. */
export type Replacement<Mutants extends { readonly rule: string }, Rule extends string> =
  & Extract<Mutants, { readonly rule: Rule; readonly replacement?: unknown }>["replacement"]
  & object;

/** The machines by their names in a system, or what makes them. A `newWriter` is a writer, too. */
type CorrectMachines = typeof model & { readonly newWriter: typeof model.writer };

/** The named guards and actions of a machine, as `provide` takes them. */
type RulesOf<Machine> = Machine extends (...bounds: never) => infer Made ? RulesOf<Made>
  : Machine extends { provide(rules: { guards?: infer Guards; actions?: infer Actions }): unknown }
    ? Required<NonNullable<Guards>> & Required<NonNullable<Actions>>
  : never;

type ReplacedRule<Name extends string, Rules, Bounds> = {
  [Rule in keyof Rules & string]: {
    readonly rule: `${Name}.${Rule}`;
    readonly replacement?: Rules[Rule];
    readonly replacementFor?: (bounds: Bounds) => Rules[Rule];
  };
}[keyof Rules & string];

/** The configuration of a writer or a recovery, also where members change beyond the bounds. */
export function configOf(bounds: Bounds): WriterConfig {
  return { placement, ...writerConfig(bounds) };
}

/** The machines of a system, with the rule replaced that a mutant names. */
export function withMutant<Machines extends object>(
  machines: Machines,
  bounds: unknown,
  { rule, replacement, replacementFor, also }: Mutant,
): Machines {
  const [machineName, ruleName] = rule.split(".") as [keyof Machines, string];
  const others = also ? withMutant(machines, bounds, also) : machines;
  const machine = others[machineName] as AnyStateMachine;
  const kind = ruleName in machine.implementations.guards ? "guards" : "actions";
  const mutated = replacementFor ? replacementFor(bounds as never) : replacement;
  return { ...others, [machineName]: machine.provide({ [kind]: { [ruleName]: mutated } }) };
}

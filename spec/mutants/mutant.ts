/**
 * Mutants: the correct machines with one rule replaced by a bug. Mutants show that the invariants
 * can detect real mistakes.
 *
 * @module
 */
import type { Bounds, WriterConfig } from "../../model/basics.ts";
import type * as model from "../../model/mod.ts";
import { writerConfig } from "../../model/mod.ts";
import type * as neighbours from "../../model/neighbours/mod.ts";
import type * as services from "../../model/service/mod.ts";
import { placementFor } from "../../model/hosting/mod.ts";
import { type Design } from "../designs/design.ts";

/** The `scope` of a mutant that only a host of the protocol can run. */
export const SWARM = "swarm";

/** A design with a bug in one rule of one machine, and the invariant that catches the bug. */
export interface Mutant extends Design {
  readonly rule: string;
  /** The smallest scope in which the bug is caught, or `swarm` if only a simulation catches it. */
  readonly scope: string;
  /** The code of the invariant or liveness requirement that must catch the mutant. */
  readonly caughtBy: string;
  /** True if the bug violates only liveness: no single state or transition is wrong. */
  readonly liveness?: true;
}

/**
 * A mutant of one of the given machines. The replacement is typed with the context and events of
 * the replaced rule, and a rule that the machine does not have is a type error.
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

/** The type of a replacement for a rule, for helpers that several mutants share. */
export type Replacement<Mutants extends { readonly rule: string }, Rule extends string> =
  & Extract<Mutants, { readonly rule: Rule; readonly replacement?: unknown }>["replacement"]
  & object;

/** The machines or machine factories, by their names in a system. `newWriter` is also a writer. */
type CorrectMachines = typeof model & typeof neighbours & typeof services & {
  readonly newWriter: typeof model.writer;
};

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

/** The configuration of a writer or a recovery, also for membership changes beyond the bounds. */
export function configOf(bounds: Bounds): WriterConfig {
  return { placement: placementFor(bounds.volume), ...writerConfig(bounds) };
}

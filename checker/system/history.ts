/**
 * History variables: state that records something about the path, for properties to read. No
 * machine and no move reads them, so they change which states are distinct, and never which steps
 * can happen. Source: Abadi and Lamport, "The Existence of Refinement Mappings", 1991, §5.1.
 *
 * @module
 */
import type { Transition } from "./properties.ts";

/** A table of values that can be renamed by id: local states, message sets or histories. */
export interface RenamableValues {
  /** The id of a value whose actor names are replaced. `rename` maps any plain value. */
  renamed(id: number, rename: (value: unknown) => unknown): number;
  /** A string that is equal for two ids exactly when their values are equal. */
  keyOf(id: number): string;
}

/** One history variable. Its values are ids: small numbers, equal for equal values. */
export interface HistoryVariable {
  /** The table of its values. */
  readonly values: RenamableValues;
  /** The id of its value in the initial state. */
  readonly initial: number;
  /**
   * The actor that the variable is about. A renaming of actors exchanges their variables that have
   * the same `values`.
   */
  readonly actor?: string;
}

/** The history variables of a search. A rule reads them with `GlobalState.history`. */
export interface History {
  /** The variables, by index. */
  readonly variables: readonly HistoryVariable[];
  /**
   * The new values that a step gives to variables, by index. The step is the only input. In
   * `step.after`, the variables still have their old values.
   */
  changesOf(step: Transition): ReadonlyMap<number, number>;
  /**
   * Called when a rule has thrown. A history may leave out what it expects no rule to need, and
   * throw if one does. It then keeps more from now on, and returns true: the search starts again.
   */
  refine?(): boolean;
}

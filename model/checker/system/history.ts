/**
 * History variables: state that records something about the path, for properties to read. No
 * machine and no move reads them, so they change which states are distinct, and never which steps
 * can happen. Source: Abadi and Lamport, "The Existence of Refinement Mappings", 1991, §5.1.
 *
 * @module
 */
import { MemoizedRule } from "./memoized_rule.ts";
import type { GlobalState, Transition } from "./system.ts";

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

/** Gives the value of a history variable, by its index. */
export type ReadHistory = (variable: number) => number;

/** Memoizes a function by the history variables that it reads. It must have no other input. */
export function memoizeByHistory<T>(compute: (read: ReadHistory) => T): (read: ReadHistory) => T {
  const rule = new MemoizedRule(compute);
  return (read) => rule.askThrough(read);
}

/** The steps of a path from the initial state, with the history in their states. */
export function withHistory(
  history: History | undefined,
  path: readonly Transition[],
): Transition[] {
  let values = initialValuesOf(history);
  return path.map(({ move, before: old, after }) => {
    const before = inHistory(old, values);
    const changes = history?.changesOf({ move, before, after: inHistory(after, values) });
    values = values.map((value, index) => changes?.get(index) ?? value);
    return { move, before, after: inHistory(after, values) };
  });
}

/** The values of the variables in the initial state. */
export function initialValuesOf(history: History | undefined): readonly number[] {
  return history?.variables.map(({ initial }) => initial) ?? [];
}

/** A state of the actors, together with these values of the history variables. */
export function inHistory(state: GlobalState, values: readonly number[]): GlobalState {
  return {
    local: (actor) => state.local(actor),
    part: (actor, of) => state.part(actor, of),
    history: (variable) => values[variable]!,
  };
}

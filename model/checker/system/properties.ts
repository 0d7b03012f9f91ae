/**
 * Properties of states and transitions: what must always hold, and witnesses, which must hold at
 * least once.
 *
 * @module
 */
import type { History } from "./history.ts";
import type { GlobalState, Transition } from "./system.ts";

/** A property that does not hold, and why. */
export interface PropertyViolation {
  /** Index of the property. */
  readonly property: number;
  /** A one-sentence explanation of the violation. */
  readonly why: string;
}

/** The results of the properties on one transition or state. */
export interface PropertyResults {
  /** How often each property was checked. */
  readonly checks: readonly number[];
  /** Indices of the witnesses that were seen. */
  readonly witnessed: readonly number[];
  /** The violated property, if any. */
  readonly violation?: PropertyViolation;
}

/** Whether the witness with this index is still being looked for. */
export type IsWitnessSought = (witness: number) => boolean;

/**
 * Whether the property with this index is still checked. An implementation of `Properties` must
 * skip the others: a result reports only one violation, so they could hide a new one.
 */
export type IsPropertyChecked = (property: number) => boolean;

/** Properties and witnesses over the steps of a system. */
export interface Properties {
  /** Names of the properties: what must be true of every step. */
  readonly always: readonly string[];
  /**
   * Names of the witnesses: each must be seen at least once, or the properties may hold vacuously.
   */
  readonly sometimes: readonly string[];
  /** What the properties remember of the path to a state. It becomes part of the state. */
  readonly history?: History;
  /** Checks a transition. Witnesses that are no longer sought may be skipped. */
  onTransition(
    transition: Transition,
    isSought: IsWitnessSought,
    isChecked: IsPropertyChecked,
  ): PropertyResults;
  /** Checks the initial state. */
  onInitialState?(state: GlobalState, isChecked: IsPropertyChecked): PropertyResults;
  /** Checks a terminal state: one that only faults can change. */
  onTerminalState?(state: GlobalState, isChecked: IsPropertyChecked): PropertyResults;
}

/** A property or a witness about single states. */
export type StatePredicate = (state: GlobalState) => boolean;

/**
 * Builds properties from state predicates. Each property must hold in every state, and each witness
 * in some state. A property is checked once in the initial state and once after each step.
 */
export function stateProperties(
  always: Readonly<Record<string, StatePredicate>>,
  witnesses: Readonly<Record<string, StatePredicate>> = {},
): Properties {
  const names = Object.keys(always);
  const look = (
    state: GlobalState,
    isSought: IsWitnessSought,
    isChecked: IsPropertyChecked,
  ): PropertyResults => {
    const property = names.findIndex((name, index) => isChecked(index) && !always[name]!(state));
    const witnessed = Object.values(witnesses)
      .flatMap((is, index) => isSought(index) && is(state) ? [index] : []);
    const checks = names.map((_, index) => isChecked(index) ? 1 : 0);
    if (property < 0) return { checks, witnessed };
    return { checks, witnessed, violation: { property, why: `"${names[property]}" is false` } };
  };
  return {
    always: names,
    sometimes: Object.keys(witnesses),
    onInitialState: (state, isChecked) => look(state, () => true, isChecked),
    onTransition: ({ after }, isSought, isChecked) => look(after, isSought, isChecked),
  };
}

/** No properties: states are only counted. */
export const noProperties: Properties = {
  always: [],
  sometimes: [],
  onTransition: () => NO_RESULTS,
};

/** Empty results: no checks, witnesses or violation. */
export const NO_RESULTS: PropertyResults = { checks: [], witnessed: [] };

/** A path to a state or a transition that violates a property. */
export interface Counterexample {
  /** The name of the violated property. */
  readonly property: string;
  /** A one-sentence explanation of the violation. */
  readonly why: string;
  /** Names of the moves from the initial state to the violation. */
  readonly path: readonly string[];
  /** True if the violation is in the terminal state at the end of the path, not in a step. */
  readonly inTerminalState: boolean;
}

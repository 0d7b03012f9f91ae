/**
 * The tables of the checker, for a search that keeps them from one system to the next.
 *
 * @module
 */
export { EMIT, REFUSED } from "./machine_transitions.ts";
export { MemoizedRule, type ReadVariable } from "./memoized_rule.ts";
export { PairTable } from "./state_compression.ts";
export { StateEncoder } from "./state_store.ts";
export { TransitionSystem } from "./transition_system.ts";

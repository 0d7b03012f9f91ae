/**
 * The checker's internal tables, for searches that reuse them across systems.
 *
 * @module
 */
export { EMIT, REFUSED } from "./machine_transitions.ts";
export { MemoizedRule, type ReadVariable } from "./memoized_rule.ts";
export { PairTable } from "./state_compression.ts";
export { StateEncoder } from "./state_store.ts";
export { TransitionSystem } from "./transition_system.ts";

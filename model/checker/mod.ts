/**
 * A model checker for XState machines that are composed into a system: it explores every reachable
 * state and reports whether properties hold, with exact counts and a shortest path to each
 * violation.
 *
 * @example Two traffic lights at a crossing that know nothing of each other
 * ```ts
 * import assert from "node:assert/strict";
 * import { createMachine } from "xstate";
 * import { explore, type Move, stateProperties } from "@redoubt/redoubt/checker";
 *
 * const light = createMachine({
 *   initial: "red",
 *   states: { red: { on: { go: "green", stop: {} } }, green: { on: { stop: "red", go: {} } } },
 * });
 * const turn = (to: string, type: "go" | "stop"): Move => ({
 *   name: `${to}.${type}`,
 *   plan: () => [{ to, event: { type } }],
 * });
 * const system = {
 *   name: "crossing",
 *   actors: { north: light, east: light },
 *   moves: [turn("north", "go"), turn("north", "stop"), turn("east", "go"), turn("east", "stop")],
 * };
 * const properties = stateProperties({
 *   "one light is red": (at) =>
 *     at.local("north").matches("red") || at.local("east").matches("red"),
 * });
 *
 * assert.deepEqual(explore(system).states, 4);
 * assert.deepEqual(explore(system, { properties }).violation?.path, ["north.go", "east.go"]);
 * ```
 *
 * @module
 */

export {
  type Exploration,
  explore,
  type ExploreOptions,
  type Progress,
  type Search,
  startSearch,
} from "./search/breadth_first_search.ts";
export { type ChartCoverage, coverageOfTransitions, mergeCoverage } from "./search/coverage.ts";
export {
  checkLiveness,
  livenessChecker,
  type LivenessOptions,
  type LivenessQuestion,
  type LivenessResult,
  type LivenessVerdict,
} from "./liveness/check_liveness.ts";
export type { FairBecause, Lasso } from "./liveness/fair_cycles.ts";
export type { LivenessBounds, LivenessProgress } from "./liveness/state_graph.ts";
export {
  alwaysEventually,
  eventually,
  eventuallyAlways,
  type FairAction,
  type Fairness,
  leadsTo,
  type LivenessProperty,
  strong,
  strongEach,
  weak,
  weakEach,
} from "./liveness/temporal_properties.ts";
export {
  type History,
  type HistoryVariable,
  memoizeByHistory,
  type ReadHistory,
  type RenamableValues,
  withHistory,
} from "./system/history.ts";
export { ModelError } from "./system/model_error.ts";
export { keyOf, ValueTable } from "./system/plain_values.ts";
export {
  type Counterexample,
  type IsPropertyChecked,
  type IsWitnessSought,
  type Properties,
  type PropertyResults,
  type PropertyViolation,
  type StatePredicate,
  stateProperties,
} from "./system/properties.ts";
export {
  actorStepsOf,
  decodePath,
  decodeTrail,
  emittedBy,
  encodePath,
  encodeTrail,
  type ImpossibleStep,
  memoizedReplay,
  type Refusal,
  type Replay,
  replay,
  type ReplayedTransition,
  statesPassedBy,
  type Trail,
} from "./search/replay.ts";
export {
  type Arrow,
  type DiagramEnding,
  type DiagramRow,
  type Note,
  numbered,
  type Participant,
  type SequenceDiagram,
  toMermaid,
  violationNote,
} from "./search/sequence_diagram.ts";
export type { LocalStep } from "./search/local_steps.ts";
export { SymmetryError } from "./symmetry/symmetry_check.ts";
export { estimateByLevels } from "./search/size_estimate.ts";
export { randomWalk, walkPath } from "./search/walks.ts";
export {
  type Delivery,
  type Event,
  type GlobalState,
  type LocalState,
  type Machine,
  memoizeByName,
  type Message,
  type Move,
  type Renaming,
  routed,
  type System,
  type Transition,
} from "./system/system.ts";
export { memoizeRule, memoizeTransitionRule } from "./system/transition_system.ts";
export { Random } from "./search/random.ts";
export { ActorNetwork, type ActorStep } from "./system/actor_network.ts";

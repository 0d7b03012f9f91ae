/**
 * Liveness: what must happen in every fair behaviour of a system, judged on the graph of all its
 * states.
 *
 * @module
 */
import { refusingImpurity } from "../actors/impurity.ts";
import { ModelError } from "../model_error.ts";
import type { System } from "../system.ts";
import {
  checkLasso,
  type FairBecause,
  fairCycleFrom,
  fairCycles,
  type Lasso,
} from "./fair_cycles.ts";
import {
  ExploredStateGraph,
  type GraphTransition,
  type LivenessBounds,
  type ShortestPaths,
  shortestPaths,
  type StateGraph,
  transitionsAlong,
} from "./state_graph.ts";
import {
  assertHasMoves,
  constraintsOf,
  type Fairness,
  type FairnessConstraint,
  type LivenessProperty,
} from "./temporal_properties.ts";

/** The properties to check, and the fairness that is assumed. */
export interface LivenessQuestion {
  /** What must happen in every fair behaviour. */
  readonly properties: readonly LivenessProperty[];
  /** What is assumed of behaviours. Default: nothing, so that any may stop for ever. */
  readonly fairness?: readonly Fairness[];
}

/** Properties, fairness and limits. */
export interface LivenessOptions extends LivenessQuestion, LivenessBounds {}

/** What a check of liveness found. */
export interface LivenessResult {
  /** How many states were found. */
  readonly states: number;
  /** How many steps were tried, those that change nothing included: as `explore` counts them. */
  readonly transitions: number;
  /** True if every reachable state was reached. */
  readonly complete: boolean;
  /** The fairness that was assumed, in words: one entry for each action. */
  readonly assumptions: readonly string[];
  /** What was found of each property, in the order given. */
  readonly verdicts: readonly LivenessVerdict[];
}

/** What was found of one property. */
export interface LivenessVerdict {
  /** Name of the property. */
  readonly property: string;
  /** Unjudged: nothing breaks it, but the exploration was cut short, or its goal is never pending. */
  readonly verdict: "holds" | "violated" | "unjudged";
  /**
   * The number of states in which the goal is pending: each had to lead to it. For a goal that must
   * stay, those in which it is false: each had to be left for ever.
   */
  readonly pendingStates: number;
  /**
   * The number of strongly connected components among these states; for a goal that must stay,
   * among all.
   */
  readonly components: number;
  /** A fair behaviour that never meets the goal, or that never keeps it. */
  readonly lasso?: Lasso;
}

/**
 * Explores a system, and checks that each goal is met, or kept, in every behaviour that is fair.
 *
 * Behaviours are those of TLA+: infinite, and free to stutter. Where no fair action is enabled a
 * behaviour may stay for ever: at a deadlock, or anywhere if nothing is assumed to be fair. A step
 * that changes nothing takes no action.
 *
 * A stem is as short as can be in what was explored; a cycle is short. Each lasso is played again before it is told.
 *
 * A declared symmetry is not used: up to a renaming, a cycle may come back with its actors
 * exchanged, so that an action looks taken that is another actor's. (TLC tells meaningless
 * counterexamples there. Source: Merz, "The specification language TLA+", 2008, section 2.3.)
 *
 * @throws {ModelError} for a model that cannot be explored, for fairness of an action that has no
 * moves, or where two properties have one name or there is none.
 */
export function checkLiveness(system: System, options: LivenessOptions): LivenessResult {
  const { properties, fairness = [], ...bounds } = options;
  assertUniqueNames(properties);
  return livenessChecker(system, bounds)({ properties, fairness });
}

/**
 * Explores a system once, to be asked as often as wanted: as `checkLiveness`, under whatever
 * assumptions.
 */
export function livenessChecker(
  system: System,
  bounds: LivenessBounds = {},
): (question: LivenessQuestion) => LivenessResult {
  const graph = refusingImpurity(() => new ExploredStateGraph(system, bounds));
  const paths = shortestPaths(graph);
  return (question) => answerQuestion(system, graph, paths, question);
}

function answerQuestion(
  system: System,
  graph: ExploredStateGraph,
  paths: ShortestPaths,
  { properties, fairness = [] }: LivenessQuestion,
): LivenessResult {
  assertUniqueNames(properties);
  const moves = graph.knownMoves();
  if (graph.complete) fairness.forEach((each) => assertHasMoves(each, moves));
  const constraints = fairness.flatMap((each) => constraintsOf(each, moves));
  return {
    states: graph.size,
    transitions: graph.transitions,
    complete: graph.complete,
    assumptions: constraints.map(({ name }) => name),
    verdicts: properties.map((property) => {
      const { path, ...judged } = judgeProperty(graph, paths, property, constraints);
      if (path === undefined) return judged;
      const seen = checkLasso(system, property, fairness, path);
      const fair = constraints.map(({ name: assumption }) =>
        seen.find((each) => each.assumption === assumption) ?? neverEnabled(assumption)
      );
      return { ...judged, lasso: { ...path, fair } };
    }),
  };
}

/** A lasso that never comes near a message does not know its delivery. */
function neverEnabled(assumption: string): FairBecause {
  return { assumption, because: "never enabled" };
}

type LassoPath = Omit<Lasso, "fair">;

type JudgedProperty = Omit<LivenessVerdict, "lasso"> & { readonly path?: LassoPath };

function judgeProperty(
  graph: ExploredStateGraph,
  paths: ShortestPaths,
  { name, from, goal, stays = false }: LivenessProperty,
  constraints: readonly FairnessConstraint[],
): JudgedProperty {
  const { lasso, pending, components } = fairLasso(graph, paths, {
    ...from !== "start" && { starts: graph.statesWhere(from, name) },
    goal: graph.statesWhere(goal, name),
    stays,
  }, constraints);
  const counted = { property: name, pendingStates: pending.length, components };
  if (lasso === undefined) {
    return { ...counted, verdict: graph.complete && pending.length > 0 ? "holds" : "unjudged" };
  }
  const nameOf = ({ move }: GraphTransition) => graph.moveName(move);
  const path = { stem: lasso.stem.map(nameOf), cycle: lasso.cycle.map(nameOf) };
  return { ...counted, verdict: "violated", path };
}

/** A liveness property as a flag for each state. Without `starts`: from the first state. */
interface GoalStates {
  readonly starts?: Uint8Array;
  readonly goal: Uint8Array;
  readonly stays?: boolean;
}

/** The states in which a goal is pending, and a fair behaviour that never leaves them. */
export function fairLasso(
  graph: StateGraph,
  paths: ShortestPaths,
  { starts = Uint8Array.of(1), goal, stays }: GoalStates,
  constraints: readonly FairnessConstraint[],
): {
  pending: Int32Array;
  components: number;
  lasso?: Record<"stem" | "cycle", GraphTransition[]>;
} {
  // A goal that must stay is not met by being true: a cycle may pass through it.
  const region = new PendingStates(graph, paths, starts, stays ? new Uint8Array(graph.size) : goal);
  const cycles = fairCycles(graph, region.states, constraints);
  const pending = region.states.filter((at) => goal[at] === 0);
  // A cycle can visit all of a fair component, so one state without the goal is enough.
  const nearest = pending.find((at) => cycles.isFair[at] === 1);
  const { components } = cycles;
  if (nearest === undefined) return { pending, components };
  const cycle = fairCycleFrom(graph, cycles, nearest, constraints);
  return { pending, components, lasso: { stem: region.pathTo(nearest), cycle } };
}

function assertUniqueNames(properties: readonly LivenessProperty[]): void {
  if (properties.length === 0) throw new ModelError("There is no property to check");
  const names = properties.map(({ name }) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined) throw new ModelError(`Two properties are named "${twice}"`);
}

// A goal is pending from the state that triggers it until it is reached.

const NOT_PENDING = -2;
const BECOMES_PENDING = -1;

/** The states in which a goal is pending, each with a shortest path that leaves it pending. */
class PendingStates {
  /** These states, nearest first. */
  readonly states: Int32Array;
  readonly #graph: StateGraph;
  readonly #paths: ShortestPaths;
  /** The predecessor of each state on such a path, or a mark where the goal is triggered. */
  readonly #before: Int32Array;

  /** @param starts 1 for each state that triggers the goal. */
  constructor(graph: StateGraph, paths: ShortestPaths, starts: Uint8Array, goal: Uint8Array) {
    this.#graph = graph;
    this.#paths = paths;
    this.#before = new Int32Array(graph.size).fill(NOT_PENDING);
    this.states = this.#spread(starts, goal);
  }

  /** A shortest path from the initial state to this one that leaves the goal pending. */
  pathTo(state: number): GraphTransition[] {
    const states = [state];
    for (let at = this.#before[state]!; at >= 0; at = this.#before[at]!) states.push(at);
    states.reverse();
    return [...this.#paths.to(states[0]!), ...transitionsAlong(this.#graph, states)];
  }

  /** Starts join the search when their own distance is reached, so that it stays breadth-first. */
  #spread(starts: Uint8Array, goal: Uint8Array): Int32Array {
    const { size, offsets, targets } = this.#graph;
    const { order, distance } = this.#paths;
    const states = new Int32Array(size);
    const far = new Int32Array(size);
    let [found, next, start] = [0, 0, 0];
    const find = (state: number, before: number, steps: number) => {
      if (goal[state] === 1 || this.#before[state] !== NOT_PENDING) return;
      this.#before[state] = before;
      far[state] = steps;
      states[found++] = state;
    };
    while (start < size || next < found) {
      const isStartNearer = start < size &&
        (next === found || distance[order[start]!]! <= far[states[next]!]!);
      if (isStartNearer) {
        const state = order[start++]!;
        if (starts[state] === 1) find(state, BECOMES_PENDING, distance[state]!);
        continue;
      }
      const at = states[next++]!;
      for (let step = offsets[at]!; step < offsets[at + 1]!; step++) {
        find(targets[step]!, at, far[at]! + 1);
      }
    }
    return states.slice(0, found);
  }
}

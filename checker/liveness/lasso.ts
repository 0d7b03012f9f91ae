/**
 * A fair behaviour that never meets its goal, as a lasso: a stem, and a cycle at its end.
 *
 * @module
 */
import { replay } from "../replay.ts";
import type { GlobalState, System } from "../system.ts";
import { TransitionSystem } from "../transition_system.ts";
import type { FairCycles } from "./fair_cycles.ts";
import {
  type GraphTransition,
  graphTransition,
  type StateGraph,
  transitionsFrom,
} from "./state_graph.ts";
import {
  constraintsOf,
  type Fairness,
  type FairnessConstraint,
  type LivenessProperty,
} from "./temporal_properties.ts";

/**
 * A fair cycle from a state back to it, within its fair component. If it is empty, the behaviour
 * stutters there for ever.
 *
 * The cycle grows until it is fair: by a detour to the nearest step that takes or disables a
 * starved action. A satisfied constraint stays satisfied, so there is at most one detour for each.
 * The cycle need not be the shortest, which is NP-hard to find. Source: Clarke, Grumberg, McMillan
 * and Zhao, "Efficient generation of counterexamples and witnesses in symbolic model checking", DAC
 * 1995.
 */
export function fairCycleFrom(
  graph: StateGraph,
  { part }: FairCycles,
  start: number,
  constraints: readonly FairnessConstraint[],
): GraphTransition[] {
  const within = new PathsWithinPart(graph, part);
  let trail: GraphTransition[] = [];
  while (true) {
    const at = trail.at(-1)?.to ?? start;
    const home = at === start ? [] : within.find(at, ({ to }) => to === start);
    const cycle = [...trail, ...home];
    const putOff = constraints.filter((constraint) => !isFairTo(graph, constraint, cycle, start));
    if (putOff.length === 0) return cycle;
    const isSought = (step: GraphTransition) =>
      putOff.some((constraint) => makesFair(graph, constraint, step));
    trail = [...trail, ...within.find(at, isSought)];
  }
}

/** Whether going round for ever is fair to an action. */
function isFairTo(
  graph: StateGraph,
  constraint: FairnessConstraint,
  cycle: GraphTransition[],
  start: number,
): boolean {
  const { strength, moves } = constraint;
  if (cycle.some(({ move }) => moves.has(move))) return true;
  const states = cycle.length > 0 ? cycle.map(({ to }) => to) : [start];
  const enabled = states.filter((at) => enables(graph, at, moves));
  return strength === "weak" ? enabled.length < states.length : enabled.length === 0;
}

/** Whether a cycle with this step is fair to an action, whatever its other steps are. */
function makesFair(
  graph: StateGraph,
  { strength, moves }: FairnessConstraint,
  { move, to }: GraphTransition,
): boolean {
  return moves.has(move) || strength === "weak" && !enables(graph, to, moves);
}

function enables(graph: StateGraph, at: number, moves: ReadonlySet<number>): boolean {
  return transitionsFrom(graph, at).some(({ move }) => moves.has(move));
}

/** Shortest paths within one part of a graph. */
class PathsWithinPart {
  readonly #graph: StateGraph;
  readonly #part: Int32Array;
  /** The search in which each state was met last. */
  readonly #met: Int32Array;
  /** The step that led to each state then, and where it started. */
  readonly #by: Int32Array;
  readonly #from: Int32Array;
  #searches = 0;

  constructor(graph: StateGraph, part: Int32Array) {
    this.#graph = graph;
    this.#part = part;
    [this.#met, this.#by, this.#from] = [
      new Int32Array(graph.size),
      new Int32Array(graph.size),
      new Int32Array(graph.size),
    ];
  }

  /** The shortest path that ends in a step that is sought: at least one step. */
  find(start: number, isSought: (step: GraphTransition) => boolean): GraphTransition[] {
    const { offsets, targets } = this.#graph;
    this.#searches++;
    this.#met[start] = this.#searches;
    const queue = [start];
    for (const at of queue) {
      for (let number = offsets[at]!; number < offsets[at + 1]!; number++) {
        const to = targets[number]!;
        if (this.#part[to] !== this.#part[start]) continue;
        const step = graphTransition(this.#graph, at, number);
        if (isSought(step)) return [...this.#wayFrom(start, at), step];
        if (this.#met[to] === this.#searches) continue;
        this.#met[to] = this.#searches;
        this.#by[to] = number;
        this.#from[to] = at;
        queue.push(to);
      }
    }
    throw new Error("A fair cycle is not strongly connected");
  }

  #wayFrom(start: number, end: number): GraphTransition[] {
    const way: GraphTransition[] = [];
    for (let at = end; at !== start; at = this.#from[at]!) {
      way.push(graphTransition(this.#graph, this.#from[at]!, this.#by[at]!));
    }
    return way.reverse();
  }
}

// An independent check of a lasso: it is replayed and tested against the definitions, without the
// graph.

/** Why a behaviour is fair to an action. */
export interface FairBecause {
  /** The assumption, such as `weak fairness of p1.enters`. */
  readonly assumption: string;
  /**
   * The action is taken in the cycle; or some state of the cycle does not enable it; or no state
   * of the cycle does.
   */
  readonly because: "taken" | "not always enabled" | "never enabled";
}

/**
 * A fair behaviour that never reaches, or never keeps, its goal: a stem, and a cycle at its end.
 */
export interface Lasso {
  /** Names of the moves that lead to the cycle. */
  readonly stem: readonly string[];
  /** Names of the moves that come again and again. None: all stays as it is, for ever. */
  readonly cycle: readonly string[];
  /** Why it is fair, assumption by assumption. */
  readonly fair: readonly FairBecause[];
}

/**
 * Why a lasso is fair to each action that it meets.
 *
 * @throws {Error} that says what is wrong with it: it cannot be played, its cycle does not close,
 * it is not fair, or the goal is not pending, or met.
 */
export function checkLasso(
  system: System,
  property: LivenessProperty,
  fairness: readonly Fairness[],
  { stem, cycle }: Pick<Lasso, "stem" | "cycle">,
): FairBecause[] {
  const { start, transitions, impossible } = replay(system, [...stem, ...cycle]);
  if (impossible) {
    throw new Error(
      `Step ${impossible.step}, "${impossible.name}", cannot happen: ${impossible.why}`,
    );
  }
  const doubt = whyPropertyHolds(
    property,
    [start, ...transitions.map(({ after }) => after)],
    stem.length,
  );
  if (doubt !== undefined) throw new Error(doubt);
  return whyFair(new TransitionSystem(system), fairness, stem, cycle);
}

/**
 * Why the lasso is no counterexample, if it is none. A pending goal must be false on the whole
 * cycle; one that must stay, in some state of it.
 */
function whyPropertyHolds(
  { name, from, goal, stays = false }: LivenessProperty,
  states: readonly GlobalState[],
  cycleAt: number,
): string | undefined {
  const pending = states.findLastIndex((state, at) => from === "start" ? at === 0 : from(state));
  if (pending < 0) return `The goal of "${name}" is never pending`;
  if (stays) {
    const isKept = states.slice(cycleAt).every((state) => goal(state));
    return isKept ? `The goal of "${name}" is kept: it is true all along the cycle` : undefined;
  }
  const met = states.findLastIndex((state) => goal(state));
  return met < Math.min(pending, cycleAt) ? undefined : `The goal of "${name}" is met: step ${met}`;
}

function whyFair(
  model: TransitionSystem,
  fairness: readonly Fairness[],
  stem: readonly string[],
  cycle: readonly string[],
): FairBecause[] {
  const vectors: Int32Array[] = [model.initial];
  for (const name of [...stem, ...cycle]) {
    const next = changingMoves(model, vectors.at(-1)!).get(name);
    if (next === undefined) throw new Error(`Step ${vectors.length}, "${name}", changes nothing`);
    vectors.push(next);
  }
  const round = vectors.slice(stem.length);
  if (String(round[0]) !== String(round.at(-1))) throw new Error("The cycle does not close");
  const enabled = round.map((vector) => [...changingMoves(model, vector).keys()]);
  const moves = Array.from({ length: model.moves }, (_, move) => model.move(move));
  return fairness.flatMap((each) => constraintsOf(each, moves)).map((constraint) => {
    const names = new Set([...constraint.moves].map((move) => moves[move]!.name));
    const enabling = enabled.filter((state) => state.some((name) => names.has(name)));
    const assumption = constraint.name;
    if (cycle.some((name) => names.has(name))) return { assumption, because: "taken" };
    if (enabling.length === 0) return { assumption, because: "never enabled" };
    if (constraint.strength === "weak" && enabling.length < enabled.length) {
      return { assumption, because: "not always enabled" };
    }
    throw new Error(`The cycle is not fair: it breaks ${assumption}`);
  });
}

/** The moves that change a state, by name, each with the state vector that it leads to. */
function changingMoves(model: TransitionSystem, vector: Int32Array): Map<string, Int32Array> {
  const changed = [...model.successors(vector)].filter(({ after }) => `${after}` !== `${vector}`);
  return new Map(changed.map(({ move, after }) => [model.move(move).name, after]));
}

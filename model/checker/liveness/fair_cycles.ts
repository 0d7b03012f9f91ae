/**
 * Fair cycles in a state graph, and lassos: counterexamples made of a path and a cycle.
 *
 * @module
 */
import { replay } from "../search/replay.ts";
import { type History, inHistory, initialValuesOf, withHistory } from "../system/history.ts";
import type { GlobalState, System } from "../system/system.ts";
import { TransitionSystem } from "../system/transition_system.ts";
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

/** The states that fair behaviours can visit infinitely often. */
export interface FairCycles {
  /** 1 for each state on a fair cycle. */
  readonly isFair: Uint8Array;
  /** The component of each state. Fair states in one component share a fair cycle. */
  readonly part: Int32Array;
  /** The number of strongly connected components before any was split further. */
  readonly components: number;
}

/**
 * Finds every state on a fair cycle within a set of states. An infinite behaviour ends up in one
 * strongly connected component, and can visit all its states and transitions. So a component is
 * fair to an action that is taken in it, and to a weakly fair one that is disabled in some state. A
 * strongly fair action that is not taken must be disabled in all: the states that enable it are
 * dropped, and the rest is decomposed again. Every fair cycle lies in a component found this way.
 *
 * Linear for weak fairness; each strong constraint may split a component once more. Sources:
 * Lichtenstein and Pnueli, "Checking that finite state concurrent programs satisfy their linear
 * specification", POPL 1985; Emerson and Lei, "Modalities for model checking", Science of Computer
 * Programming 8, 1987.
 */
export function fairCycles(
  graph: StateGraph,
  states: Int32Array,
  constraints: readonly FairnessConstraint[],
): FairCycles {
  const cut = new StronglyConnectedComponents(graph);
  const checker = new FairnessChecker(graph, cut.part, constraints);
  const isFair = new Uint8Array(graph.size);
  let components = 0;
  const left: Int32Array[] = [states.filter((at) => at < graph.expanded)];
  for (let states = left.pop(); states !== undefined; states = left.pop()) {
    const isFirst = cut.parts === 0;
    cut.cut(states, (component, part) => {
      if (isFirst) components++;
      const verdict = checker.check(component, part);
      if (verdict === "fair") component.forEach((at) => isFair[at] = 1);
      if (verdict === "cut") left.push(component.filter((at) => !checker.offends(at)));
    });
  }
  return { isFair, part: cut.part, components };
}

/** Decides whether a component is fair, from the actions enabled and taken in it. */
class FairnessChecker {
  readonly #graph: StateGraph;
  readonly #part: Int32Array;
  readonly #constraints: readonly FairnessConstraint[];
  /** For each move, the constraints whose action includes that move. */
  readonly #of: number[][] = [];
  /**
   * For each constraint, how many states of the component enable its action. `#counted` holds the
   * last state counted, and `#taken` whether a step within the component takes the action.
   */
  readonly #enabled: Int32Array;
  readonly #counted: Int32Array;
  readonly #taken: Uint8Array;
  #offended: readonly FairnessConstraint[] = [];

  constructor(graph: StateGraph, part: Int32Array, constraints: readonly FairnessConstraint[]) {
    this.#graph = graph;
    this.#part = part;
    this.#constraints = constraints;
    constraints.forEach(({ moves }, index) => {
      for (const move of moves) {
        this.#of[move] ??= [];
        this.#of[move].push(index);
      }
    });
    this.#enabled = new Int32Array(constraints.length);
    this.#counted = new Int32Array(constraints.length);
    this.#taken = new Uint8Array(constraints.length);
  }

  /**
   * Returns "cut" if the component starves only strongly fair actions, so that a smaller part of it
   * may still be fair.
   */
  check(component: Int32Array, part: number): "fair" | "cut" | "unfair" {
    this.#enabled.fill(0);
    this.#counted.fill(-1);
    this.#taken.fill(0);
    for (let i = 0; i < component.length; i++) this.#count(component[i]!, part);
    const isPutOff = ({ strength }: FairnessConstraint, index: number) => {
      const most = strength === "weak" ? component.length - 1 : 0;
      return this.#taken[index] === 0 && this.#enabled[index]! > most;
    };
    this.#offended = this.#constraints.filter(isPutOff);
    if (this.#offended.length === 0) return "fair";
    return this.#offended.some(({ strength }) => strength === "weak") ? "unfair" : "cut";
  }

  /** Whether a state enables an action that is starved in the component checked last. */
  offends(at: number): boolean {
    const { offsets, moves } = this.#graph;
    for (let step = offsets[at]!; step < offsets[at + 1]!; step++) {
      if (this.#offended.some(({ moves: own }) => own.has(moves[step]!))) return true;
    }
    return false;
  }

  #count(at: number, part: number): void {
    const { offsets, targets, moves } = this.#graph;
    for (let step = offsets[at]!; step < offsets[at + 1]!; step++) {
      for (const constraint of this.#of[moves[step]!] ?? NO_CONSTRAINTS) {
        if (this.#counted[constraint] !== at) this.#enabled[constraint]!++;
        this.#counted[constraint] = at;
        if (this.#part[targets[step]!] === part) this.#taken[constraint] = 1;
      }
    }
  }
}

const NO_CONSTRAINTS: readonly number[] = [];

// Strongly connected components: the sets of states in which a behaviour can loop for ever.

/** Called for each component. The array of its states is reused after the call. */
export type OnComponent = (states: Int32Array, part: number) => void;

/**
 * Splits parts of a graph into strongly connected components. A single state counts as a component,
 * because a behaviour may stutter there. Linear in the states and steps of the part; no recursion,
 * since a path may be as long as there are states. Source: Tarjan, "Depth-first search and linear
 * graph algorithms", SIAM Journal on Computing 1(2), 1972.
 */
export class StronglyConnectedComponents {
  /** The part number of each state, or 0 for none. Each component found becomes a new part. */
  readonly part: Int32Array;
  parts = 0;
  readonly #graph: StateGraph;
  /** Tarjan's index (from 1) and low-link of each state. */
  readonly #met: Int32Array;
  readonly #low: Int32Array;
  /** Visited states that are not yet assigned to a component. */
  readonly #stack: Int32Array;
  /** The path that is being followed, and the next step to follow from each state of it. */
  readonly #path: Int32Array;
  readonly #next: Int32Array;
  #meetings = 0;
  #height = 0;

  constructor(graph: StateGraph) {
    this.#graph = graph;
    this.part = new Int32Array(graph.size);
    this.#met = new Int32Array(graph.size);
    this.#low = new Int32Array(graph.size);
    this.#stack = new Int32Array(graph.size);
    this.#path = new Int32Array(graph.size);
    this.#next = new Int32Array(graph.size);
  }

  /** Makes `states` a new part, and splits it into strongly connected components. */
  cut(states: Int32Array, onComponent: OnComponent): void {
    this.parts++;
    const part = this.parts;
    for (let i = 0; i < states.length; i++) {
      this.part[states[i]!] = part;
      this.#met[states[i]!] = 0;
    }
    this.#meetings = 0;
    for (let i = 0; i < states.length; i++) {
      const root = states[i]!;
      if (this.part[root] === part && this.#met[root] === 0) this.#follow(root, part, onComponent);
    }
  }

  #follow(root: number, part: number, onComponent: OnComponent): void {
    const { offsets, targets } = this.#graph;
    let length = this.#visit(root, 0);
    while (length > 0) {
      const at = this.#path[length - 1]!;
      if (this.#next[at]! < offsets[at + 1]!) {
        const to = targets[this.#next[at]!]!;
        this.#next[at]!++;
        if (this.part[to] !== part) continue;
        if (this.#met[to] === 0) length = this.#visit(to, length);
        else this.#reaches(at, this.#met[to]!);
        continue;
      }
      length--;
      if (length > 0) this.#reaches(this.#path[length - 1]!, this.#low[at]!);
      if (this.#low[at] === this.#met[at]) this.#take(at, onComponent);
    }
  }

  #visit(state: number, length: number): number {
    this.#meetings++;
    this.#met[state] = this.#meetings;
    this.#low[state] = this.#meetings;
    this.#stack[this.#height] = state;
    this.#height++;
    this.#next[state] = this.#graph.offsets[state]!;
    this.#path[length] = state;
    return length + 1;
  }

  #reaches(state: number, met: number): void {
    if (met < this.#low[state]!) this.#low[state] = met;
  }

  /** Pops a component: all states on the stack down to its root. */
  #take(first: number, onComponent: OnComponent): void {
    this.parts++;
    const part = this.parts;
    const top = this.#height;
    do {
      this.#height--;
      this.part[this.#stack[this.#height]!] = part;
    } while (this.#stack[this.#height] !== first);
    onComponent(this.#stack.subarray(this.#height, top), part);
  }
}

// A fair behaviour that never meets its goal, as a lasso: a stem, and a cycle at its end.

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

/** Whether repeating a cycle for ever is fair to an action. */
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
  /** For each state, the number of the last search that visited it. */
  readonly #met: Int32Array;
  /** The step by which the search reached each state, and that step's source state. */
  readonly #by: Int32Array;
  readonly #from: Int32Array;
  #searches = 0;

  constructor(graph: StateGraph, part: Int32Array) {
    this.#graph = graph;
    this.#part = part;
    this.#met = new Int32Array(graph.size);
    this.#by = new Int32Array(graph.size);
    this.#from = new Int32Array(graph.size);
  }

  /** The shortest non-empty path from `start` whose last step satisfies `isSought`. */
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
  /** Names of the moves that repeat for ever. Empty if the behaviour stutters. */
  readonly cycle: readonly string[];
  /** Why the behaviour is fair, for each assumption. */
  readonly fair: readonly FairBecause[];
}

/**
 * Validates a lasso, and returns why it is fair to each action that it involves.
 *
 * @throws {Error} if the lasso cannot be replayed, its cycle does not close, it is unfair, or it
 * does not violate the property.
 */
export function checkLasso(
  system: System,
  property: LivenessProperty,
  fairness: readonly Fairness[],
  { stem, cycle }: Pick<Lasso, "stem" | "cycle">,
  history?: History,
): FairBecause[] {
  const { start, transitions, impossible } = replay(system, [...stem, ...cycle]);
  if (impossible) {
    throw new Error(
      `Step ${impossible.step}, "${impossible.name}", cannot happen: ${impossible.why}`,
    );
  }
  const doubt = whyPropertyHolds(
    property,
    [
      inHistory(start, initialValuesOf(history)),
      ...withHistory(history, transitions).map(({ after }) => after),
    ],
    stem.length,
  );
  if (doubt !== undefined) throw new Error(doubt);
  return whyFair(new TransitionSystem(system), fairness, stem, cycle);
}

/**
 * Why a lasso does not violate a property, or undefined if it does. A pending goal must be false on
 * the whole cycle; a goal that must stay true must be false in some state of the cycle.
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

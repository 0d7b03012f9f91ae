/**
 * Where a behaviour can stay for ever and be fair.
 *
 * @module
 */
import type { StateGraph } from "./state_graph.ts";
import type { FairnessConstraint } from "./temporal_properties.ts";

/** The states that fair behaviours can visit again and again. */
export interface FairCycles {
  /** 1 for each such state. */
  readonly isFair: Uint8Array;
  /** Two such states are on one fair cycle if they have the same number here. */
  readonly part: Int32Array;
  /** Strongly connected components looked at first, before any was cut again. */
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
  const judge = new FairnessJudge(graph, cut.part, constraints);
  const isFair = new Uint8Array(graph.size);
  let components = 0;
  const left: Int32Array[] = [states.filter((at) => at < graph.expanded)];
  for (let states = left.pop(); states !== undefined; states = left.pop()) {
    const isFirst = cut.parts === 0;
    cut.cut(states, (component, part) => {
      if (isFirst) components++;
      const verdict = judge.judge(component, part);
      if (verdict === "fair") component.forEach((at) => isFair[at] = 1);
      if (verdict === "cut") left.push(component.filter((at) => !judge.offends(at)));
    });
  }
  return { isFair, part: cut.part, components };
}

/** Judges components by the actions that are enabled and taken in them. */
class FairnessJudge {
  readonly #graph: StateGraph;
  readonly #part: Int32Array;
  readonly #constraints: readonly FairnessConstraint[];
  /** The constraints that each move is a step of. */
  readonly #of: number[][] = [];
  /** In how many states each action is enabled, the state counted last, and if it is taken. */
  readonly #enabled: Int32Array;
  readonly #counted: Int32Array;
  readonly #taken: Uint8Array;
  #offended: readonly FairnessConstraint[] = [];

  constructor(graph: StateGraph, part: Int32Array, constraints: readonly FairnessConstraint[]) {
    this.#graph = graph;
    this.#part = part;
    this.#constraints = constraints;
    constraints.forEach(({ moves }, index) => {
      for (const move of moves) (this.#of[move] ??= []).push(index);
    });
    this.#enabled = new Int32Array(constraints.length);
    this.#counted = new Int32Array(constraints.length);
    this.#taken = new Uint8Array(constraints.length);
  }

  /** Is the component fair, unfair, or to be split further? */
  judge(component: Int32Array, part: number): "fair" | "cut" | "unfair" {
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

  /** Does the state enable an action that the last judged component starves? */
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

// Strongly connected components: the states that a behaviour can go round in for ever.

/** Called for each component. The array of its states is reused after the call. */
export type OnComponent = (states: Int32Array, part: number) => void;

/**
 * Cuts parts of a graph into their strongly connected components. A state on its own is one too:
 * a behaviour may stutter there. Linear in the states and steps of the part; no recursion, since a
 * path may be as long as there are states. Source: Tarjan, "Depth-first search and linear graph
 * algorithms", SIAM Journal on Computing 1(2), 1972.
 */
export class StronglyConnectedComponents {
  /** The part that each state is in. Each component found becomes a part of its own. 0: nowhere. */
  readonly part: Int32Array;
  parts = 0;
  readonly #graph: StateGraph;
  /** When a state was met, from 1; and the earliest state on the stack that it is known to reach. */
  readonly #met: Int32Array;
  readonly #low: Int32Array;
  /** States met whose component is not known yet. */
  readonly #stack: Int32Array;
  /** The path that is being followed, and the next step to follow from each state of it. */
  readonly #path: Int32Array;
  readonly #next: Int32Array;
  #meetings = 0;
  #height = 0;

  constructor(graph: StateGraph) {
    this.#graph = graph;
    [this.part, this.#met, this.#low, this.#stack, this.#path, this.#next] = [
      new Int32Array(graph.size),
      new Int32Array(graph.size),
      new Int32Array(graph.size),
      new Int32Array(graph.size),
      new Int32Array(graph.size),
      new Int32Array(graph.size),
    ];
  }

  /** Makes these states a part, and cuts it. */
  cut(states: Int32Array, onComponent: OnComponent): void {
    const part = ++this.parts;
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
        const to = targets[this.#next[at]!++]!;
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
    this.#met[state] = this.#low[state] = ++this.#meetings;
    this.#stack[this.#height++] = state;
    this.#next[state] = this.#graph.offsets[state]!;
    this.#path[length] = state;
    return length + 1;
  }

  #reaches(state: number, met: number): void {
    if (met < this.#low[state]!) this.#low[state] = met;
  }

  /** Pops a component: all states on the stack down to its root. */
  #take(first: number, onComponent: OnComponent): void {
    const part = ++this.parts;
    const top = this.#height;
    do this.part[this.#stack[--this.#height]!] = part; while (this.#stack[this.#height] !== first);
    onComponent(this.#stack.subarray(this.#height, top), part);
  }
}

/**
 * Random walks through a system that is too large to explore exhaustively.
 *
 * @module
 */
import { type ChartCoverage, chartCoverageOf } from "./coverage.ts";
import { EMIT, type MachineTransitions, REFUSED } from "../system/machine_transitions.ts";
import type { CoverageMark } from "../system/chart_parts.ts";
import { ModelError } from "../system/model_error.ts";
import {
  type Counterexample,
  noProperties,
  type Properties,
  type Transition,
} from "../system/properties.ts";
import { type ObservedIn, PropertyChecker, PropertyEvaluator } from "../system/property_checker.ts";
import { confirmByReplay } from "./replay.ts";
import { StateStore } from "./state_store.ts";
import { type Event, type Move, routed, type System } from "../system/system.ts";
import { TransitionSystem, type VectorTransition, withPath } from "../system/transition_system.ts";

/** The seed, limits and properties of a simulation. */
export interface SimulateOptions {
  /** The random seed, an integer from 0 to 2^53 - 1. Equal seeds give equal walks. Default: 1. */
  readonly seed?: number;
  /** The properties to check. Default: none. */
  readonly properties?: Properties;
  /** The maximum number of steps in one walk. Default: 200. */
  readonly depth?: number;
  /** The total number of steps in all walks. Default: 100,000. */
  readonly steps?: number;
  /** The relative probability of a move among the enabled ones. Default: uniform. */
  readonly weight?: (move: Move) => number;
  /** Called periodically. Return false to end the simulation, for example at a time limit. */
  readonly keepGoing?: () => boolean;
  /** Called periodically during the simulation. */
  readonly onProgress?: (progress: SimulationProgress) => void;
}

/** The progress of a simulation. */
export interface SimulationProgress {
  /** Walks begun. */
  readonly walks: number;
  /** Steps taken. */
  readonly steps: number;
  /** Distinct states visited, up to symmetry where the system declares one. */
  readonly states: number;
}

/** The result of a simulation. */
export interface Simulation extends SimulationProgress {
  /** The seed that reproduces this simulation. */
  readonly seed: number;
  /**
   * Why the simulation ended. "broken": a violation. "steps": the step limit. "told": `keepGoing`
   * returned false. "nowhere": a walk took no step from the initial state.
   */
  readonly ended: "broken" | "steps" | "told" | "nowhere";
  /** A low estimate of the total number of states: see `estimateByRepeatVisits`. */
  readonly estimatedStates: number;
  /** Steps of the longest walk. */
  readonly longest: number;
  /** How often a walk was in a terminal state: nothing but faults could change anything. */
  readonly terminalStates: number;
  /** How often each move was taken. */
  readonly timesTaken: Readonly<Record<string, number>>;
  /** The number of checks of each property. */
  readonly checks: Readonly<Record<string, number>>;
  /** Witnesses that were not seen. */
  readonly unseen: readonly string[];
  /** Which states and transitions of each chart were exercised, machine by machine. */
  readonly charts: readonly ChartCoverage[];
  /** The violation, with a minimized path from which no single step can be removed. */
  readonly violation?: Counterexample;
  /** The walk that found the violation, counted from 1, and its length in steps. */
  readonly brokenAt?: { readonly walk: number; readonly steps: number };
}

/**
 * Takes random walks from the initial state, until a property is violated or a limit is reached. A
 * walk ends early in a state that nothing can change.
 *
 * @throws {ModelError} for a model that cannot be explored soundly.
 *
 * @throws {RangeError} for an invalid seed or weight.
 */
export function simulate(system: System, options: SimulateOptions = {}): Simulation {
  const found = new RandomWalker(new TransitionSystem(system), options).run();
  if (found.violation) confirmByReplay(system, options.properties ?? noProperties, found.violation);
  return found;
}

const REPORT_EVERY = 256;

class RandomWalker {
  readonly #model: TransitionSystem;
  readonly #options: SimulateOptions;
  readonly #properties: Properties;
  readonly #random: Random;
  readonly #checker: PropertyChecker;
  readonly #statistics: WalkStatistics;
  readonly #vector: Int32Array;
  #walks = 0;
  #steps = 0;
  #longest = 0;
  #terminalStates = 0;
  #path: number[] = [];
  #ended: Simulation["ended"] | undefined;

  constructor(model: TransitionSystem, options: SimulateOptions) {
    this.#model = model;
    this.#options = options;
    this.#properties = options.properties ?? noProperties;
    this.#random = new Random(options.seed ?? 1);
    this.#checker = new PropertyChecker(model, this.#properties, false);
    this.#statistics = new WalkStatistics(model);
    this.#vector = model.initial.slice();
  }

  run(): Simulation {
    this.#checker.start(this.#vector);
    this.#stopIfViolated();
    while (this.#ended === undefined) {
      try {
        this.#walk();
      } catch (error) {
        throw withPath(error, this.#model, this.#vector, this.#names(this.#path));
      }
    }
    return this.#result();
  }

  #walk(): void {
    const { depth = 200 } = this.#options;
    this.#walks++;
    this.#path = [];
    this.#vector.set(this.#model.initial);
    this.#statistics.visit(this.#vector, this.#walks);
    while (this.#path.length < depth && this.#ended === undefined) {
      const enabled = enabledIn(this.#model, this.#vector);
      if (isTerminal(enabled)) this.#checkTerminalState();
      if (this.#ended !== undefined || !enabled.some(({ changes }) => changes)) break;
      this.#take(this.#choose(enabled));
    }
    this.#longest = Math.max(this.#longest, this.#path.length);
    if (this.#path.length === 0) this.#ended ??= "nowhere";
  }

  #checkTerminalState(): void {
    this.#terminalStates++;
    this.#checker.terminal(this.#steps, this.#vector);
    this.#stopIfViolated();
  }

  #take({ transition }: EnabledTransition): void {
    this.#path.push(transition.move);
    this.#checker.refresh();
    this.#checker.check(transition, this.#steps, this.#vector).times++;
    this.#stopIfViolated();
    this.#statistics.step(this.#vector, transition);
    this.#model.step(this.#vector, transition.move, this.#vector);
    this.#statistics.visit(this.#vector, this.#walks);
    this.#steps++;
    if (this.#steps % REPORT_EVERY === 0) this.#report();
    if (this.#steps >= (this.#options.steps ?? 100_000)) this.#ended ??= "steps";
  }

  #report(): void {
    this.#options.onProgress?.(this.#walked);
    if (this.#options.keepGoing?.() === false) this.#ended ??= "told";
  }

  #choose(enabled: readonly EnabledTransition[]): EnabledTransition {
    const { weight } = this.#options;
    if (weight === undefined) return enabled[Math.floor(this.#random.fraction() * enabled.length)]!;
    const weights = enabled.map(({ transition }) =>
      validWeight(weight, this.#model.move(transition.move))
    );
    const sum = weights.reduce((a, b) => a + b, 0);
    let left = this.#random.fraction() * sum;
    return enabled.find((_, i) => (left -= weights[i]!) < 0) ?? enabled.at(-1)!;
  }

  #stopIfViolated(): void {
    if (this.#checker.isOver) this.#ended = "broken";
  }

  get #walked(): SimulationProgress {
    return { walks: this.#walks, steps: this.#steps, states: this.#statistics.states };
  }

  #result(): Simulation {
    return {
      seed: this.#options.seed ?? 1,
      ended: this.#ended!,
      ...this.#walked,
      estimatedStates: this.#statistics.fromBelow(this.#walks),
      longest: this.#longest,
      terminalStates: this.#terminalStates,
      timesTaken: this.#statistics.taken,
      checks: this.#checker.checks(),
      unseen: this.#properties.sometimes.filter((_, witness) => !this.#checker.witnessed[witness]),
      charts: chartCoverageOf(this.#model, (machine) => this.#statistics.marks(machine)),
      ...this.#checker.isOver && this.#violation(),
    };
  }

  #violation(): Pick<Simulation, "violation" | "brokenAt"> {
    const [property, { moment }] = this.#checker.broken.entries().next().value!;
    const evaluator = new PropertyEvaluator(this.#model, this.#properties);
    const attempt = (moves: readonly number[]) => replayMoves(evaluator, moves, property, moment);
    const found = attempt(minimized(this.#path, (moves) => attempt(moves)?.path));
    if (found === undefined) {
      throw new Error(
        "A walk's violation cannot be reproduced: does a rule read anything besides the state?",
      );
    }
    const { path, why } = found;
    return {
      violation: {
        property: this.#properties.always[property]!,
        why,
        path: this.#names(path),
        inTerminalState: moment === "terminal",
      },
      brokenAt: { walk: this.#walks, steps: this.#path.length },
    };
  }

  #names(path: readonly number[]): string[] {
    return path.map((move) => this.#model.move(move).name);
  }
}

function validWeight(weight: (move: Move) => number, move: Move): number {
  const given = weight(move);
  if (given >= 0 && given < Infinity) return given;
  throw new RangeError(`the weight of "${move.name}" is ${given}: give a number from 0 up`);
}

interface EnabledTransition {
  readonly transition: VectorTransition;
  /** Whether the transition changes the state. */
  readonly changes: boolean;
  readonly fault: boolean;
}

/** The enabled transitions of a state, in the order of the moves. */
function enabledIn(model: TransitionSystem, vector: Int32Array): EnabledTransition[] {
  const enabled: EnabledTransition[] = [];
  const sent = vector[model.width - 1]!;
  for (let move = 0; move < model.moves; move++) {
    const transition = model.ruleOf(move).ask(vector);
    if (transition === undefined) continue;
    const changes = transition.variables.length > 0 ||
      model.messageSets.withAll(sent, transition.sends) !== sent;
    enabled.push({ transition, changes, fault: model.move(move).fault ?? false });
  }
  return enabled;
}

function isTerminal(enabled: readonly EnabledTransition[]): boolean {
  return enabled.every(({ changes, fault }) => fault || !changes);
}

/** Counts the states that walks visit, their moves, and the parts of charts they exercise. */
class WalkStatistics {
  readonly #model: TransitionSystem;
  readonly #states: StateStore;
  /** For each state, how many walks visited it, and the last walk that did. */
  readonly #met: number[] = [];
  readonly #last: number[] = [];
  #once = 0;
  #twice = 0;
  readonly #taken: number[] = [];
  readonly #seenTransitions = new Set<number>();
  readonly #marks = new Map<MachineTransitions, Set<CoverageMark>>();

  constructor(model: TransitionSystem) {
    this.#model = model;
    this.#states = new StateStore(model);
  }

  /** Distinct states, up to symmetry. */
  get states(): number {
    return this.#met.length;
  }

  /** A low estimate of the total number of states. */
  fromBelow(walks: number): number {
    return estimateByRepeatVisits(walks, this.states, this.#once, this.#twice);
  }

  /** How often each move was taken. */
  get taken(): Readonly<Record<string, number>> {
    const moves = Array.from({ length: this.#model.moves }, (_, move) => move);
    return Object.fromEntries(
      moves.map((move) => [this.#model.move(move).name, this.#taken[move] ?? 0]),
    );
  }

  /** The coverage marks of a machine in all walks so far. */
  marks(machine: MachineTransitions): ReadonlySet<CoverageMark> {
    return new Set([...machine.initialMarks, ...this.#marks.get(machine) ?? []]);
  }

  /** Records that a walk visited a state. */
  visit(vector: Int32Array, walk: number): void {
    const state = this.#states.add(vector);
    if (this.#last[state] === walk) return;
    this.#last[state] = walk;
    const times = this.#met[state] ?? 0;
    this.#met[state] = times + 1;
    if (times === 0) this.#once++;
    if (times === 1) [this.#once, this.#twice] = [this.#once - 1, this.#twice + 1];
    if (times === 2) this.#twice--;
  }

  /** Records a step. Call this before applying the step to the state vector. */
  step(before: Int32Array, { id, move }: VectorTransition): void {
    this.#taken[move] = (this.#taken[move] ?? 0) + 1;
    if (this.#seenTransitions.has(id)) return;
    this.#seenTransitions.add(id);
    const locals = before.slice();
    const steps = [...this.#model.deliveries(before, move)];
    for (let next = steps.shift(); next !== undefined; next = steps.shift()) {
      const { to, event } = next;
      const variable = this.#model.actors.indexOf(to);
      const machine = this.#model.machines[variable]!;
      const local = locals[variable]!;
      const eventId = machine.eventId(event);
      // On a lossy route, a rejected event is dropped.
      if (machine.next(local, eventId) === REFUSED) continue;
      locals[variable] = machine.next(local, eventId);
      const emitted = machine.outputs(local, eventId).filter(({ type }) => type === EMIT);
      steps.unshift(...emitted.flatMap(({ params }) => routed(next, params as Event)));
      const marks = this.#marks.get(machine) ?? new Set();
      this.#marks.set(machine, marks);
      for (const mark of machine.marksOf(local, eventId)) marks.add(mark);
    }
  }
}

// Estimating the size of a state space from a sample.

/**
 * A low estimate of the number of states, from repeat visits by independent walks. The more states
 * were visited only once, the more were probably never visited. Hard-to-reach states are missed, so
 * the true number is usually higher, but the estimate is not a bound. Source: Chao, "Estimating the
 * population size for capture-recapture data with unequal catchability", Biometrics 43, 1987
 * (Chao2, in its bias-corrected form).
 *
 * @param walks The number of walks.
 * @param seen The number of states visited.
 * @param once The number of states visited by exactly one walk.
 * @param twice The number of states visited by exactly two walks.
 */
export function estimateByRepeatVisits(
  walks: number,
  seen: number,
  once: number,
  twice: number,
): number {
  if (walks === 0) return seen;
  return Math.round(seen + (walks - 1) / walks * once * (once - 1) / (2 * (twice + 1)));
}

/**
 * Takes the moves in order, skipping disabled moves, until the property is violated. Returns the
 * moves taken and the explanation, or undefined if there is no violation.
 */
function replayMoves(
  evaluator: PropertyEvaluator,
  moves: readonly number[],
  property: number,
  moment: ObservedIn,
): { readonly path: readonly number[]; readonly why: string } | undefined {
  const { model } = evaluator;
  const isChecked = (index: number) => index === property;
  const inState = (vector: Int32Array) =>
    moment === "start" || moment === "terminal" && isTerminal(enabledIn(model, vector))
      ? evaluator[moment](vector, isChecked).violation
      : undefined;
  const path: number[] = [];
  let vector = model.initial;
  let violation = inState(vector);
  for (const move of moves) {
    if (violation) break;
    const after = new Int32Array(vector.length);
    if (!model.step(vector, move, after)) continue;
    path.push(move);
    violation = moment === "step"
      ? evaluator.step(move, vector, after, isChecked).violation
      : inState(after);
    vector = after;
  }
  return violation && { path, why: violation.why };
}

/**
 * Shrinks a path by removing halves, then ever smaller pieces, until no single step can be removed.
 * Source: Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002 (delta
 * debugging).
 *
 * @param attempt Returns the steps of a candidate path that reproduce the failure, which may omit
 * steps that are no longer enabled. Returns undefined if the failure does not occur.
 */
export function minimized<T>(
  path: readonly T[],
  attempt: (path: readonly T[]) => readonly T[] | undefined,
): readonly T[] {
  let best = path;
  let size = Math.ceil(path.length / 2);
  while (size >= 1) {
    const before = best.length;
    // Remove pieces from the end first, because earlier steps do not depend on later steps.
    for (let end = best.length; end > 0; end -= size) {
      const left = [...best.slice(0, Math.max(0, end - size)), ...best.slice(end)];
      best = attempt(left) ?? best;
      end = Math.min(end, best.length + size);
    }
    if (size > 1) size = Math.ceil(size / 2);
    else if (best.length === before) break;
  }
  return best;
}

// Random numbers that are the same for the same seed, on every machine.

/** The number of warm-up rounds after seeding, as used by the author of sfc32. */
const SEEDING_ROUNDS = 12;

/**
 * The generator sfc32, "small fast counter": 128 bits of state, including a 32-bit counter, so that
 * no sequence repeats before 2^32 numbers. Not suitable for cryptography. Source: Chris
 * Doty-Humphrey, PractRand (public domain).
 */
export class Random {
  #a = 0;
  #b: number;
  #c: number;
  #counter = 1;

  /** Starts the sequence of a seed: a whole number from 0 to 2^53 - 1. */
  constructor(seed: number) {
    if (!Number.isSafeInteger(seed) || seed < 0) {
      throw new RangeError(`a seed is a whole number from 0 to 2^53 - 1, not ${seed}`);
    }
    this.#b = seed | 0;
    this.#c = Math.floor(seed / 2 ** 32) | 0;
    for (let round = 0; round < SEEDING_ROUNDS; round++) this.next();
  }

  /** The next whole number below 2^32. */
  next(): number {
    const sum = (this.#a + this.#b + this.#counter) | 0;
    this.#counter = (this.#counter + 1) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = (((this.#c << 21) | (this.#c >>> 11)) + sum) | 0;
    return sum >>> 0;
  }

  /** A number in [0, 1). */
  fraction(): number {
    return this.next() / 2 ** 32;
  }
}

// Walking a system along a path of named moves.

const walked = new WeakMap<System, TransitionSystem>();

/** The cached transition system of `system`, so that walks share computed transitions. */
function transitionSystemOf(system: System): TransitionSystem {
  if (!walked.has(system)) walked.set(system, new TransitionSystem(system));
  return walked.get(system)!;
}

/**
 * The steps of a path, from the first state.
 *
 * @param path Names of moves.
 * @throws {ModelError} for an unknown move name, or a move that is not enabled.
 */
export function walkPath(system: System, path: readonly string[]): Transition[] {
  const model = transitionSystemOf(system);
  let vector = model.initial;
  return path.map((name, at) => {
    const move = model.order.moves.find((move) => model.move(move).name === name);
    const after = new Int32Array(vector.length);
    if (move === undefined || !model.step(vector, move, after)) {
      throw new ModelError(`Step ${at + 1} of the path, "${name}", cannot happen there`);
    }
    const before = model.globalState(vector);
    vector = after;
    return { move: model.move(move), before, after: model.globalState(after) };
  });
}

/**
 * The steps of a walk that takes the enabled move at index `choices[n]` (modulo their count) in
 * step n. The walk ends when the choices run out or no move is enabled.
 */
export function randomWalk(system: System, choices: readonly number[]): Transition[] {
  const model = transitionSystemOf(system);
  const transitions: Transition[] = [];
  let vector = model.initial;
  for (const choice of choices) {
    // Sort by rank, because the numbers of delivery moves depend on earlier walks.
    const { ranks } = model.order;
    const possible = [...model.successors(vector)]
      .sort((one, other) => ranks[one.move]! - ranks[other.move]!);
    if (possible.length === 0) break;
    const before = model.globalState(vector);
    const { move, after } = possible[choice % possible.length]!;
    transitions.push({ move: model.move(move), before, after: model.globalState(after) });
    vector = after;
  }
  return transitions;
}

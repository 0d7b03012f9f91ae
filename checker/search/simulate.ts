/**
 * Random walks through a system that is too large to explore exhaustively.
 *
 * @module
 */
import { DeltaDebugger } from "../delta_debugger.ts";
import { type Counterexample, noProperties, type Properties } from "../system/properties.ts";
import { type ObservedIn, PropertyChecker, PropertyEvaluator } from "../system/property_checker.ts";
import type { Move, System } from "../system/system.ts";
import { TransitionSystem, type VectorTransition, withPath } from "../system/transition_system.ts";
import { Random } from "./random.ts";
import { confirmByReplay } from "./replay.ts";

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
}

/** The result of a simulation. */
export interface Simulation {
  /** The number of steps in all walks. */
  readonly steps: number;
  /** The number of checks of each property. */
  readonly checks: Readonly<Record<string, number>>;
  /** The violation, with a path from which no single step can be removed. */
  readonly violation?: Counterexample;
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

class RandomWalker {
  readonly #model: TransitionSystem;
  readonly #options: SimulateOptions;
  readonly #random: Random;
  readonly #checker: PropertyChecker;
  readonly #vector: Int32Array;
  #steps = 0;
  /** The moves of the current walk. */
  #path: number[] = [];

  constructor(model: TransitionSystem, options: SimulateOptions) {
    this.#model = model;
    this.#options = options;
    this.#random = new Random(options.seed ?? 1);
    this.#checker = new PropertyChecker(model, options.properties ?? noProperties, false);
    this.#vector = model.initial.slice();
  }

  run(): Simulation {
    this.#checker.start(this.#vector);
    while (!this.#isOver) {
      try {
        this.#walk();
      } catch (error) {
        throw withPath(error, this.#model, this.#vector, this.#names(this.#path));
      }
      // No step leaves the initial state, so every further walk would be empty too.
      if (this.#path.length === 0) break;
    }
    return {
      steps: this.#steps,
      checks: this.#checker.checks(),
      ...this.#checker.isOver && { violation: this.#violation() },
    };
  }

  get #isOver(): boolean {
    return this.#checker.isOver || this.#steps >= (this.#options.steps ?? 100_000);
  }

  #walk(): void {
    const { depth = 200 } = this.#options;
    this.#path = [];
    this.#vector.set(this.#model.initial);
    while (this.#path.length < depth && !this.#isOver) {
      const enabled = enabledIn(this.#model, this.#vector);
      if (isTerminal(enabled)) this.#checker.terminal(this.#steps, this.#vector);
      if (this.#checker.isOver || !enabled.some(({ changes }) => changes)) break;
      this.#take(this.#choose(enabled));
    }
  }

  #take({ transition }: EnabledTransition): void {
    this.#path.push(transition.move);
    this.#checker.refresh();
    this.#checker.check(transition, this.#steps, this.#vector).times++;
    this.#model.step(this.#vector, transition.move, this.#vector);
    this.#steps++;
  }

  #choose(enabled: readonly EnabledTransition[]): EnabledTransition {
    const { weight = () => 1 } = this.#options;
    const weights = enabled.map(({ transition }) =>
      validWeight(weight, this.#model.move(transition.move))
    );
    let left = this.#random.fraction() * weights.reduce((a, b) => a + b, 0);
    for (const [at, one] of enabled.entries()) {
      left -= weights[at]!;
      if (left < 0) return one;
    }
    return enabled.at(-1)!;
  }

  /** The violation that ended the current walk, with a shrunk path. */
  #violation(): Counterexample {
    const { broken, properties } = this.#checker;
    const [property, { moment }] = broken.entries().next().value!;
    const evaluator = new PropertyEvaluator(this.#model, properties);
    const search = new DeltaDebugger(this.#path);
    for (const candidate of search.candidates()) {
      const again = replayMoves(evaluator, candidate, property, moment);
      if (again) search.keep(again.path);
    }
    const found = replayMoves(evaluator, search.shortest, property, moment);
    if (found === undefined) {
      throw new Error(
        "A walk's violation cannot be reproduced: does a rule read anything besides the state?",
      );
    }
    return {
      property: properties.always[property]!,
      why: found.why,
      path: this.#names(found.path),
      inTerminalState: moment === "terminal",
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

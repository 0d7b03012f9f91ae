/**
 * Checks a declared symmetry by sampling: some states and transitions of a search are compared with
 * their renamed counterparts.
 *
 * @module
 */
import { ModelError } from "../system/model_error.ts";
import { keyOf } from "../system/plain_values.ts";
import type { IsPropertyChecked, Properties, PropertyResults } from "../system/properties.ts";
import { PropertyEvaluator } from "../system/property_checker.ts";
import type { Renaming } from "../system/system.ts";
import type { TransitionSystem } from "../system/transition_system.ts";
import { RenamingGroup, type VectorRenaming } from "./canonical_state.ts";

/** The largest gap between two sampled steps, and between two sampled states. */
const MAX_GAP = { steps: 512, states: 8192 };

/** Controls how fast samples thin out: a sample at item n skips about n * n / GAP_GROWTH items. */
const GAP_GROWTH = 2048;

/** The first `states` samples compare every transition, under up to `renamings` renamings. */
const THOROUGH_START = { states: 8, renamings: 5 };

/** Compares samples of states and transitions with renamed ones. A difference is a ModelError. */
export class SymmetryCheck {
  readonly #group: RenamingGroup;
  readonly #comparison: RenamedComparison;
  readonly #steps = new ThinningSample(MAX_GAP.steps);
  readonly #states = new ThinningSample(MAX_GAP.states);
  #looks = 0;

  constructor(model: TransitionSystem, properties: Properties) {
    this.#group = new RenamingGroup(model);
    this.#comparison = new RenamedComparison(new PropertyEvaluator(model, properties), this.#group);
  }

  /** Compares the initial state with each of its renamings. */
  start(vector: Int32Array): void {
    for (const by of this.#group.all) this.#comparison.start(vector, by);
  }

  /** Compares a transition if it is sampled. Called for transitions with new property results. */
  step(vector: Int32Array, move: number): void {
    if (this.#steps.takesNext()) this.#comparison.step(vector, move, this.#renaming());
  }

  /** Compares the transitions of a state, if the state is sampled. */
  state(vector: Int32Array): void {
    if (!this.#states.takesNext()) return;
    const isThorough = this.#states.taken <= THOROUGH_START.states;
    const times = isThorough ? Math.min(THOROUGH_START.renamings, this.#group.all.length - 1) : 1;
    for (let time = 0; time < times; time++) {
      const by = this.#renaming();
      const moves = this.#comparison.state(vector, by);
      const one = this.#looks % moves.length;
      for (const move of isThorough ? moves : moves.slice(one, one + 1)) {
        this.#comparison.step(vector, move, by);
      }
    }
  }

  /** The next renaming in turn, skipping the identity if there is any other. */
  #renaming(): VectorRenaming {
    const { all } = this.#group;
    const renaming = all[1 + this.#looks % (all.length - 1)] ?? all[0]!;
    this.#looks++;
    return renaming;
  }
}

/** Samples densely at first, then ever more rarely, down to one in `rarest`. */
class ThinningSample {
  readonly #rarest: number;
  taken = 0;
  #met = 0;
  #next = 0;

  constructor(rarest: number) {
    this.#rarest = rarest;
  }

  takesNext(): boolean {
    const at = this.#met;
    this.#met++;
    if (at < this.#next) return false;
    this.taken++;
    this.#next = at + Math.min(1 + Math.floor(at * at / GAP_GROWTH), this.#rarest);
    return true;
  }
}

/**
 * Compares states and transitions with renamed ones: the same moves must be enabled, and properties
 * must give the same results.
 */
class RenamedComparison {
  readonly #evaluator: PropertyEvaluator;
  readonly #model: TransitionSystem;
  readonly #group: RenamingGroup;
  /** The number of the move with a name. */
  readonly #moves = new Map<string, number>();

  constructor(evaluator: PropertyEvaluator, group: RenamingGroup) {
    this.#evaluator = evaluator;
    this.#model = evaluator.model;
    this.#group = group;
  }

  /** Checks that the initial state has the same property results after renaming. */
  start(vector: Int32Array, by: VectorRenaming): void {
    const pair = this.#pair(vector, by);
    // Most renamings leave the initial state as it is, and then there is nothing to compare.
    if (pair.image.join() === vector.join()) return;
    const show: ShowResults = (vector, isChecked) => this.#evaluator.start(vector, isChecked);
    this.#assertSame(pair, show, "at the start");
  }

  /** The renamed state must have a move to the renamed successor, with the same results. */
  step(vector: Int32Array, move: number, by: VectorRenaming): void {
    const model = this.#model;
    const after = new Int32Array(vector.length);
    if (!model.step(vector, move, after)) return;
    const shown = allResultsOf((isChecked) => this.#evaluator.step(move, vector, after, isChecked));
    const pair = this.#pair(vector, by);
    const goal = this.#group.renamed(after, by).join();
    const { name, fault = false } = model.move(move);
    let doubt: SymmetryError | undefined;
    const next = new Int32Array(vector.length);
    for (const other of this.#movesLike(name, pair.renaming)) {
      const like = model.move(other);
      if ((like.fault ?? false) !== fault) continue;
      if (!model.step(pair.image, other, next) || next.join() !== goal) continue;
      const found = allResultsOf((isChecked) =>
        this.#evaluator.step(other, pair.image, next, isChecked)
      );
      const difference = firstDifference(this.#evaluator.properties, shown, found);
      if (difference === undefined) return;
      const { what, one, other: there } = difference;
      doubt ??= new SymmetryError(what, `${one} by ${name}`, `${there} by ${like.name}`, pair);
    }
    throw doubt ?? new SymmetryError(`Move "${name}"`, "can happen", "cannot", pair);
  }

  /**
   * Compares the successors of a state with those of the renamed one. Returns its enabled moves.
   */
  state(vector: Int32Array, by: VectorRenaming): readonly number[] {
    const pair = this.#pair(vector, by);
    const steps = movesByResult(this.#model, vector, (after) => this.#group.renamed(after, by));
    const others = movesByResult(this.#model, pair.image, (after) => after);
    for (const step of new Set([...steps.keys(), ...others.keys()])) {
      const here = steps.get(step) ?? [];
      const there = others.get(step) ?? [];
      if (here.length === there.length) continue;
      const isMore = here.length > there.length;
      const { name } = this.#model.move((isMore ? here : there)[0]!);
      const [one, other] = isMore ? ["can happen", "cannot"] : ["cannot happen", "can"];
      throw new SymmetryError(`Move "${name}"`, one!, other!, pair);
    }
    if (isTerminal(steps, pair.image)) {
      const show: ShowResults = (vector, isChecked) => this.#evaluator.terminal(vector, isChecked);
      this.#assertSame(pair, show, "in a terminal state");
    }
    return [...steps.values()].flat();
  }

  #pair(vector: Int32Array, by: VectorRenaming): RenamedPair {
    const image = this.#group.renamed(vector, by);
    return { model: this.#model, vector, image, renaming: this.#group.changedNames(by) };
  }

  /** Yields all moves, starting with the move that has the renamed name. */
  *#movesLike(name: string, renaming: Renaming): Generator<number> {
    const model = this.#model;
    while (this.#moves.size < model.moves) {
      this.#moves.set(model.move(this.#moves.size).name, this.#moves.size);
    }
    const likely = this.#moves.get(name.split(".").map((word) => renaming[word] ?? word).join("."));
    if (likely !== undefined) yield likely;
    for (let move = 0; move < model.moves; move++) if (move !== likely) yield move;
  }

  #assertSame(pair: RenamedPair, show: ShowResults, where: string): void {
    const [here, there] = [pair.vector, pair.image].map((vector) =>
      allResultsOf((isChecked) => show(vector, isChecked))
    );
    const found = firstDifference(this.#evaluator.properties, here!, there!);
    if (found === undefined) return;
    throw new SymmetryError(found.what, `${found.one} ${where}`, `${found.other} ${where}`, pair);
  }
}

type ShowResults = (vector: Int32Array, isChecked: IsPropertyChecked) => PropertyResults;

/** Enabled moves, grouped by the state that they lead to. */
type MovesByResult = ReadonlyMap<string, readonly number[]>;

function movesByResult(
  model: TransitionSystem,
  vector: Int32Array,
  image: (after: Int32Array) => Int32Array,
): MovesByResult {
  const steps = new Map<string, number[]>();
  for (const { move, after } of model.successors(vector)) {
    const step = `${model.move(move).fault ? FAULT : ""}${image(after)}`;
    const moves = steps.get(step);
    if (moves === undefined) steps.set(step, [move]);
    else moves.push(move);
  }
  return steps;
}

const FAULT = "fault ";

/** Whether only faults can change a state. */
function isTerminal(steps: MovesByResult, vector: Int32Array): boolean {
  return [...steps.keys()].every((step) => step.startsWith(FAULT) || step === `${vector}`);
}

/** The results of all properties, not only those up to the first violation. */
interface AllResults {
  /** The number of checks of each property. */
  readonly met: readonly number[];
  /** Witnesses that were seen. */
  readonly seen: ReadonlySet<number>;
  /** Properties that are violated. */
  readonly broken: ReadonlySet<number>;
}

/** A property or witness, and its result in each of two states. */
interface Difference {
  readonly what: string;
  readonly one: string;
  readonly other: string;
}

/** Evaluates the properties repeatedly, until no violation hides another property. */
function allResultsOf(ask: (isChecked: IsPropertyChecked) => PropertyResults): AllResults {
  const seen = new Set<number>();
  const broken = new Set<number>();
  for (;;) {
    const outcome = ask((property) => !broken.has(property));
    for (const witness of outcome.witnessed) seen.add(witness);
    const property = outcome.violation?.property;
    if (property === undefined || broken.has(property)) {
      return { met: outcome.checks, seen, broken };
    }
    broken.add(property);
  }
}

/** The first difference, or undefined. */
function firstDifference(
  properties: Properties,
  one: AllResults,
  other: AllResults,
): Difference | undefined {
  for (const [property, name] of properties.always.entries()) {
    const [first, second] = [one, other].map((shown) =>
      shown.broken.has(property) ? "is broken" : timesText(shown.met[property] ?? 0)
    );
    if (first !== second) return { what: `Property "${name}"`, one: first!, other: second! };
  }
  for (const [witness, name] of properties.sometimes.entries()) {
    const [first, second] = [one, other].map((shown) =>
      shown.seen.has(witness) ? "is seen" : "is not seen"
    );
    if (first !== second) return { what: `Witness "${name}"`, one: first!, other: second! };
  }
  return undefined;
}

function timesText(met: number): string {
  return met === 1 ? "holds once" : `holds ${met} times`;
}

/** Two states that differ by a renaming only. */
interface RenamedPair {
  readonly model: TransitionSystem;
  readonly vector: Int32Array;
  readonly image: Int32Array;
  /** The renaming that maps `vector` to `image`. */
  readonly renaming: Renaming;
}

/**
 * Thrown when actors declared interchangeable behave differently. The message shows two states that
 * differ only by a renaming.
 */
export class SymmetryError extends ModelError {
  /**
   * @param what The move, property or witness that differs. `one` describes it in the original
   * state, and `other` in the renamed state.
   * @internal
   */
  constructor(
    what: string,
    one: string,
    other: string,
    { model, vector, image, renaming }: RenamedPair,
  ) {
    const names = model.actors.filter((name, variable) =>
      name in renaming || vector[variable] !== image[variable]
    );
    const renamed = Object.entries(renaming).map(([from, to]) => `${from} is ${to}`);
    super(
      `${what} distinguishes actors that are declared interchangeable. It ${one} in the state ` +
        `{ ${stateText(model, vector, names)} }, and where ${renamed.join(", ")} it ${other}: ` +
        `{ ${stateText(model, image, names)} }`,
    );
  }
}

/** Describes the named actors of a state, truncating long contexts. */
function stateText(model: TransitionSystem, vector: Int32Array, names: readonly string[]): string {
  return names.map((name) => {
    const variable = model.variable(name);
    const { value, context } = model.machines[variable]!.snapshot(vector[variable]!);
    const words = [keyOf(value), keyOf(context)].filter((word) => word !== "{}");
    return shortened([name, ...words].join(" "));
  }).join(", ");
}

function shortened(text: string): string {
  return text.length > MAX_LENGTH ? `${text.slice(0, MAX_LENGTH)}...` : text;
}

const MAX_LENGTH = 160;

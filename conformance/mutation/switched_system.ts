/**
 * The system of a scope, instrumented with all its mutants. Each call of a guard, action or plan is
 * repeated under every mutant that the call reaches. A mutant that never changes a result cannot
 * change the scope, and needs no search. Source: Just, Ernst and Fraser, "Efficient mutation
 * analysis by propagating and partitioning infected execution states", ISSTA 2014.
 *
 * A mutant is active only during these calls, so the invariants use the correct helper functions.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import type { GlobalState, LocalState, Machine, Move } from "../../checker/mod.ts";
import type { ObservableSystem } from "../../spec/mod.ts";
import { scopes } from "../../spec/verification.ts";
import { switches } from "./switches.ts";

/** The mutant number that stands for the unmutated model. */
export const CORRECT = -1;

type Rule = (...args: unknown[]) => unknown;
type Part = (state: LocalState) => unknown;

/** Calls `run` with `mutant` active. `reached` receives each mutant whose expression is run. */
export function under<T>(mutant: number, run: () => T, reached?: (mutant: number) => void): T {
  const { active, reached: outer } = switches;
  switches.active = mutant;
  switches.reached = reached;
  switches.hits = 0;
  try {
    return run();
  } finally {
    switches.active = active;
    switches.reached = outer;
  }
}

/** The system of a scope, and a record of which mutants affect its behaviour. */
export class SwitchedSystem {
  /** The system. Its machines run under the mutant in {@link active}. */
  readonly system: ObservableSystem;
  /** The mutant under which guards and actions currently run. */
  active = CORRECT;
  /**
   * True while the correct system is explored. Afterwards, every reached mutant counts as a change.
   */
  isComparing = true;
  readonly reached = new Set<number>();
  /** The mutants that changed a result while the correct system was explored. */
  readonly differing = new Set<number>();
  /**
   * The mutants that change actors, charts or symmetries, and so need a separately built system.
   */
  readonly rebuilt = new Set<number>();
  /** The mutants whose code runs while moves are built or planned, and so may change the moves. */
  readonly inPlans = new Set<number>();
  /** Collects the mutants that may change the current step. */
  changing = new Set<number>();
  readonly #mutants: ReadonlySet<number>;
  /**
   * Separately built moves for each mutant whose code runs while the system is built, because the
   * closures in those moves may capture different values.
   */
  readonly #moves = new Map<number, readonly Move[]>();
  readonly #rules = new Map<number, Map<string, Rule>>();

  /**
   * Builds the system of `scope` with switches for `mutants`.
   *
   * @param built A mutant to treat as the correct model, taken from `rebuilt` of another instance.
   */
  constructor(readonly scope: string, mutants: Iterable<number>, readonly built = CORRECT) {
    this.#mutants = new Set(mutants);
    // Spreading the system evaluates its getters, such as `symmetry`.
    const build = () => ({ ...scopes[scope]!.system() });
    const inMachines = new Set<number>();
    under(built, scopes[scope]!.machines, (mutant) => inMachines.add(mutant));
    const system = under(built, build, (one) => this.#mutants.has(one) && this.inPlans.add(one));
    for (const mutant of this.inPlans) {
      this.reached.add(mutant);
      const other = attempt(mutant, build);
      if (other === FAILED || !isSame(frameOf(system), frameOf(other))) this.rebuilt.add(mutant);
      else {
        this.#moves.set(mutant, other.moves);
        if (inMachines.has(mutant)) this.#rules.set(mutant, rulesOf(other));
        if (isSame(system.moves, other.moves)) continue;
      }
      this.differing.add(mutant);
    }
    this.system = { ...system, actors: mapRules(system, (rule, at) => this.#switched(rule, at)) };
  }

  /** The moves of the correct system, which record the mutants that they reach. */
  correctMoves(): Move[] {
    const partOf = cached((of: Part): Part => (local) => this.#planning(() => of(local), []));
    return this.system.moves.map((move, nth) => ({
      ...move,
      plan: (state) => {
        const { noting, limited } = readLimit(withParts(state, partOf));
        return this.#planning(
          (mutant) =>
            (this.#moves.get(mutant)?.[nth] ?? move).plan(mutant === this.built ? noting : limited),
          this.#moves.keys(),
        );
      },
    }));
  }

  /** Returns the system's moves, with their plans running under `mutant`. */
  movesOf(mutant: number): Move[] {
    const partOf = cached((of: Part): Part => (local) => under(mutant, () => of(local)));
    return (this.#moves.get(mutant) ?? this.system.moves).map((move) => ({
      ...move,
      plan: (state) => under(mutant, () => move.plan(withParts(state, partOf))),
    }));
  }

  #planning<T>(call: (mutant: number) => T, suspects: Iterable<number>): T {
    const reached = new Set<number>();
    const result = under(this.built, () => call(this.built), (mutant) => {
      if (this.#mutants.has(mutant)) reached.add(mutant), this.inPlans.add(mutant);
    });
    if (!this.isComparing) return result;
    for (const mutant of [...reached, ...suspects]) {
      if (!this.differing.has(mutant)) this.#differs(mutant, call, result);
    }
    return result;
  }

  #switched(rule: Rule, place: string): Rule {
    return (...args) => {
      const call = (mutant: number) => (this.#rules.get(mutant)?.get(place) ?? rule)(...args);
      if (this.active !== CORRECT) return under(this.active, () => call(this.active));
      const reached = this.isComparing ? new Set<number>() : this.changing;
      for (const mutant of this.#rules.keys()) reached.add(mutant);
      const note = (mutant: number) => this.#mutants.has(mutant) && reached.add(mutant);
      const result = under(this.built, () => rule(...args), note);
      if (!this.isComparing) return result;
      for (const mutant of reached) {
        if (this.#differs(mutant, call, result)) this.changing.add(mutant);
      }
      return result;
    };
  }

  #differs(mutant: number, call: (mutant: number) => unknown, correct: unknown): boolean {
    this.reached.add(mutant);
    if (isSame(correct, attempt(mutant, () => call(mutant)))) return false;
    this.differing.add(mutant);
    return true;
  }
}

const FAILED = Symbol("failed");

function attempt<T>(mutant: number, run: () => T): T | typeof FAILED {
  try {
    return under(mutant, run);
  } catch {
    return FAILED;
  }
}

/** Memoizes a function of one argument. */
export function cached<Key, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const known = new Map<Key, Value>();
  return (key) => known.get(key) ?? known.set(key, compute(key)).get(key)!;
}

function withParts(state: GlobalState, partOf: (of: Part) => Part): GlobalState {
  return {
    local: (actor) => state.local(actor),
    part: (actor, of) => state.part(actor, partOf(of) as typeof of),
  };
}

/**
 * Returns two views of `state`: `noting` records what the correct plan reads, and `limited` throws
 * if a mutant's plan reads anything else. A plan's result is reused for all states that agree on
 * the parts read, so a mutant that reads more must count as different.
 */
function readLimit(state: GlobalState): { noting: GlobalState; limited: GlobalState } {
  const reads: { actor: string; of?: Part }[] = [];
  const checking = (check: (read: typeof reads[number]) => void): GlobalState => ({
    local: (actor) => (check({ actor }), state.local(actor)),
    part: (actor, of) => (check({ actor, of }), state.part(actor, of)),
  });
  return {
    noting: checking((read) => reads.push(read)),
    limited: checking(({ actor, of }) => {
      if (!reads.some((read) => read.actor === actor && read.of === of)) throw FAILED;
    }),
  };
}

/** The structure of a system, without its moves and rule functions. */
function frameOf({ actors, symmetry, eventKinds }: ObservableSystem): unknown {
  const charts = Object.entries(actors).map(([name, machine]) => [
    name,
    machine.config,
    constantsIn(machine.implementations),
  ]);
  return [charts, symmetry, eventKinds];
}

/**
 * Extracts the constants in rules, as in `assign({ isOpen: true })`. No function call returns them,
 * so they must be compared separately.
 */
function constantsIn(value: unknown): unknown {
  if (Object(value) !== value) return value;
  return Object.entries(value!)
    .filter(([name]) => typeof value === "object" || RULE_FIELDS.includes(name))
    .map(([name, one]) => [name, constantsIn(one)]);
}

/**
 * Compares plain data. Functions count as equal here, because their results are compared per call.
 */
function isSame(one: unknown, other: unknown): boolean {
  if (one === other || typeof one === "function" && typeof other === "function") return true;
  if (typeof one !== "object" || typeof other !== "object" || !one || !other) return false;
  if (Array.isArray(one) !== Array.isArray(other)) return false;
  const fields = Object.keys(one) as (keyof object)[];
  return fields.length === Object.keys(other).length &&
    fields.every((field) => field in other && isSame(one[field], other[field]));
}

function rulesOf(system: ObservableSystem): Map<string, Rule> {
  const rules = new Map<string, Rule>();
  mapRules(system, (rule, place) => (rules.set(place, rule), rule));
  return rules;
}

/** The actors of a system, with each function of their guards and actions replaced. */
function mapRules(
  { actors }: ObservableSystem,
  map: (rule: Rule, place: string) => Rule,
): Record<string, Machine> {
  const within = (value: unknown, place: string): unknown => {
    if (Object(value) !== value) return value;
    // XState's built-in rules are functions whose fields hold the model's code.
    const fields = Object.entries(value!);
    if (typeof value === "function" && fields.length === 0) return map(value as Rule, place);
    const inner = fields.filter(([name]) => typeof value === "object" || RULE_FIELDS.includes(name))
      .map(([name, one]) => [name, within(one, `${place}.${name}`)]);
    const empty = typeof value === "function" ? () => {} : Array.isArray(value) ? [] : {};
    return Object.assign(empty, value, Object.fromEntries(inner));
  };
  const replaced = cached((machine: Machine) => {
    const first = Object.keys(actors).find((name) => actors[name] === machine)!;
    return (machine as AnyStateMachine).provide(within(machine.implementations, first)!);
  });
  return Object.fromEntries(Object.entries(actors).map(([name, one]) => [name, replaced(one)]));
}

/** The fields in which `assign`, `emit` and `and` store their arguments. */
const RULE_FIELDS = ["assignment", "event", "guards"];

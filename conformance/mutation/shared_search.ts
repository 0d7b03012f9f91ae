/**
 * Breadth-first searches of one scope under many mutants, with shared caches. An XState step is
 * recomputed only for mutants that may change the step. The result of checking the invariants on
 * given events in a given state is shared by all mutants.
 *
 * @module
 */
import {
  type Delivery,
  type Event,
  type GlobalState,
  keyOf,
  type Move,
  type Properties,
  type PropertyResults,
  routed,
} from "../../checker/mod.ts";
import {
  EMIT,
  MemoizedRule,
  PairTable,
  type ReadVariable,
  REFUSED,
  StateEncoder,
  TransitionSystem,
} from "../../checker/tables.ts";
import { invariantsFor } from "../../spec/mod.ts";
import { modelProperties, witnessesOf } from "../../spec/verification.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { Labels, type VisibleGraph } from "./visible_graph.ts";
import { cached, CORRECT, type SwitchedSystem } from "./switched_system.ts";

/**
 * What killed a mutant: a violated invariant (with a shortest path), a witness that is no longer
 * reached, an error, or too many states.
 */
export interface Kill {
  readonly by: string;
  readonly path?: string[];
}

/** The result of one event on one machine. `next` is absent if a guard or action throws. */
interface LocalStep {
  readonly next?: number;
  readonly emitted: readonly Event[];
  /** The mutants that may change the result of this step. */
  readonly changing: ReadonlySet<number>;
}

/** The effect of a list of deliveries on a state. */
interface Effect {
  readonly steps: readonly LocalStep[];
  /** The actors that change, each as its index in the state vector and its new local state. */
  readonly changes: readonly (readonly [number, number])[];
  /** The trace events of the step. Undefined if the move is not enabled. */
  readonly shown: MemoizedRule<Shown> | undefined;
}

/** The trace events of a step: their label in the graph, and their check results in each state. */
interface Shown {
  readonly label: number;
  readonly results: MemoizedRule<Pick<PropertyResults, "violation" | "witnessed">>;
}

/** A move with its deliveries, and their effects in the correct system. */
interface Plan {
  readonly move: Move;
  readonly deliveries: readonly Delivery[];
  readonly effects: MemoizedRule<Effect>;
}

type Plans = readonly MemoizedRule<Plan | undefined>[];

/**
 * Enumerates the moves of a state, each with its trace events and, if the state changes, the next
 * state.
 */
type Expand = (
  vector: Int32Array,
  visit: (move: Move, shown: Shown, after: Int32Array | undefined) => void,
) => void;

/** Searches one scope under each mutant in turn, with caches shared between the searches. */
export class SharedSearch {
  /** The number of cached results for all mutants, used to estimate memory use. */
  kept = 0;
  readonly #switched: SwitchedSystem;
  readonly #model: TransitionSystem;
  readonly #encoder: StateEncoder;
  readonly #properties: Properties;
  readonly #correctPlans: Plans;
  readonly #correctSteps = this.#localSteps(CORRECT);
  readonly #plans = new Map<string, Plan>();
  readonly #shown = new Map<string, Shown>();
  /**
   * The trace events of each placeholder move. The property checks take moves, so each distinct
   * list of events is wrapped in one.
   */
  readonly #events = new Map<Move, TraceEvent[]>();

  constructor(switched: SwitchedSystem, readonly labels = new Labels(switched.system)) {
    this.#switched = switched;
    this.#model = new TransitionSystem(switched.system);
    // All searches share one initial state, so a mutant that may change it needs its own system.
    for (const mutant of switched.changing) switched.rebuilt.add(mutant);
    this.#encoder = new StateEncoder(this.#model);
    this.#properties = modelProperties(
      { ...switched.system, eventsOf: ({ move }) => this.#events.get(move)! },
      invariantsFor(switched.system),
      witnessesOf(switched.scope),
    );
    this.#correctPlans = this.#plansOf(switched.correctMoves());
  }

  /** Explores the scope under a mutant, until the search completes or the mutant is killed. */
  search(mutant: number, maxStates: number): Kill | VisibleGraph {
    const { inPlans } = this.#switched;
    const hasOwnPlans = inPlans.has(mutant);
    const plans = hasOwnPlans ? this.#plansOf(this.#switched.movesOf(mutant)) : this.#correctPlans;
    let found: Kill | VisibleGraph;
    try {
      found = this.#explore(this.#expansion(mutant, plans), maxStates);
    } catch {
      found = { by: "error" };
    }
    // Search again with the mutant's own plans if this search found that a plan runs the mutated
    // code. That can happen in a state that exists only under the mutant.
    return inPlans.has(mutant) === hasOwnPlans ? found : this.search(mutant, maxStates);
  }

  #explore(expand: Expand, maxStates: number): Kill | VisibleGraph {
    const { always, sometimes } = this.#properties;
    const [encoder, states, parents] = [this.#encoder, new PairTable(), [-1]];
    const graph: VisibleGraph = { offsets: [0], labels: [], targets: [] };
    const missing = new Set(sometimes.keys());
    const end = this.#shownOf([{ kind: "end" }]);
    const vector = this.#model.initial.slice();
    const numberOf = (state: Int32Array) => {
      encoder.make(state);
      return states.intern(encoder.left, encoder.right);
    };
    const violates = ({ results }: Shown, state: Int32Array) => {
      const { violation, witnessed } = results.ask(state);
      if (missing.size > 0) witnessed.forEach((witness) => missing.delete(witness));
      return violation && always[violation.property];
    };
    for (let at = numberOf(vector); at < states.size; at++) {
      if (states.size > maxStates) return { by: "growth" };
      encoder.read(states.left(at), states.right(at), vector);
      let isTerminal = true, by: string | undefined;
      expand(vector, (move, shown, after) => {
        by ??= violates(shown, vector);
        const to = after ? numberOf(after) : at;
        if (to === parents.length) parents.push(at);
        if (after && !move.fault) isTerminal = false;
        graph.labels.push(shown.label);
        graph.targets.push(to);
      });
      graph.offsets.push(graph.targets.length);
      const goals: Goal[] = by ? [(shown, before) => violates(shown, before) === by] : [];
      if (isTerminal) by ??= violates(end, vector);
      if (by === undefined) continue;
      for (let state = at; state > 0; state = parents[state]!) {
        goals.unshift((_, before, after) => numberOf(after ?? before) === state);
      }
      return { by, path: pathThrough(goals, this.#model.initial, expand) };
    }
    const [witness] = missing;
    return witness === undefined ? graph : { by: sometimes[witness]! };
  }

  #expansion(mutant: number, plans: Plans): Expand {
    const ownSteps = this.#localSteps(mutant);
    const isChanged = ({ changing }: LocalStep) => changing.has(mutant);
    const stepOf: StepOf = (...which) => {
      const correct = this.#correctSteps(...which);
      return isChanged(correct) ? ownSteps(...which) : correct;
    };
    const ownEffects = cached((plan: Plan) => this.#effectsOf(plan, stepOf, mutant));
    const after = this.#model.initial.slice();
    return (vector, visit) => {
      for (const rule of plans) {
        const plan = rule.ask(vector);
        if (plan === undefined) continue;
        let effect = plan.effects.ask(vector);
        if (effect.steps.some(isChanged)) effect = ownEffects(plan).ask(vector);
        const { changes, shown } = effect;
        if (shown === undefined) continue;
        if (changes.length > 0) after.set(vector);
        for (const change of changes) after[change[0]] = change[1];
        visit(plan.move, shown.ask(vector), changes.length > 0 ? after : undefined);
      }
    };
  }

  #plansOf(moves: readonly Move[]): Plans {
    return moves.map(({ plan, ...fields }) => {
      const name = keyOf(fields);
      return new MemoizedRule((read) => {
        const deliveries = plan(this.#model.globalStateThrough(read));
        if (deliveries === undefined) return undefined;
        const key = name + keyOf(deliveries);
        if (!this.#plans.has(key)) {
          const planned = { move: { ...fields, plan: () => deliveries }, deliveries };
          const effects = this.#effectsOf(planned, this.#correctSteps, CORRECT);
          this.#plans.set(key, { ...planned, effects });
        }
        return this.#plans.get(key);
      });
    });
  }

  /**
   * Computes a move's effects. As in the checker, deliveries are atomic, except for lossy messages.
   */
  #effectsOf(
    { move, deliveries }: Omit<Plan, "effects">,
    stepOf: StepOf,
    mutant: number,
  ): MemoizedRule<Effect> {
    return new MemoizedRule((read): Effect => {
      if (mutant === CORRECT) this.kept++;
      const steps: LocalStep[] = [];
      const locals = new Map<number, number>();
      const waiting = [...deliveries];
      for (let delivery; (delivery = waiting.shift());) {
        const variable = this.#model.variable(delivery.to);
        const local = locals.get(variable) ?? read(variable);
        const step = stepOf(variable, local, delivery.event);
        steps.push(step);
        if (step.next === undefined) return { steps, changes: NO_CHANGES, shown: FAILING };
        if (step.next === REFUSED && (!delivery.lossy || deliveries.includes(delivery))) {
          return { steps, changes: NO_CHANGES, shown: undefined };
        }
        locals.set(variable, step.next === REFUSED ? local : step.next);
        waiting.unshift(...step.emitted.flatMap((event) => routed(delivery!, event)));
      }
      const changes = [...locals].filter(([variable, local]) => local !== read(variable));
      const isLost = changes.length === 0 && steps.some(({ next }) => next === REFUSED);
      return { steps, changes, shown: isLost ? undefined : this.#showing(move, locals, mutant) };
    });
  }

  /**
   * Returns a memoized rule that computes the trace events of a move.
   *
   * @param locals The state of each participating actor after the step.
   */
  #showing(move: Move, locals: ReadonlyMap<number, number>, mutant: number): MemoizedRule<Shown> {
    const stateOf = (read: ReadVariable): GlobalState => {
      const state = this.#model.globalStateThrough(read);
      // Emitted events are part of an actor's state, so a mutant may change them.
      return mutant === CORRECT ? state : {
        local: (actor) => state.local(actor),
        part: (actor, of) =>
          locals.has(this.#model.variable(actor)) ? of(state.local(actor)) : state.part(actor, of),
      };
    };
    return new MemoizedRule((read) => {
      for (const variable of locals.keys()) read(variable);
      const after = stateOf((variable, part) => {
        const local = locals.get(variable);
        return local === undefined ? read(variable, part) : part ? part.of(local) : local;
      });
      this.#switched.active = mutant;
      return this.#shownOf(this.#switched.system.eventsOf({ move, before: stateOf(read), after }));
    });
  }

  #shownOf(events: TraceEvent[]): Shown {
    const name = keyOf(events);
    if (this.#shown.has(name)) return this.#shown.get(name)!;
    const move = { name, plan: () => undefined };
    this.#events.set(move, events);
    const results: Shown["results"] = new MemoizedRule((read) => {
      this.kept++;
      const before = this.#model.globalStateThrough(read);
      const { violation, witnessed } = this.#properties
        .onTransition({ move, before, after: before }, () => true, () => true);
      return { witnessed, ...violation && { violation } };
    });
    return this.#shown.set(name, { label: this.labels.of(events), results }).get(name)!;
  }

  #localSteps(mutant: number): StepOf {
    const tableOf = cached((_machine: object) => ({
      pairs: new PairTable(),
      steps: [] as LocalStep[],
    }));
    return (variable, local, event) => {
      const machine = this.#model.machines[variable]!;
      const [{ pairs, steps }, id] = [tableOf(machine), machine.eventId(event)];
      const at = pairs.intern(local, id);
      if (steps[at]) return steps[at];
      const changing = this.#switched.changing = new Set();
      this.#switched.active = mutant;
      try {
        const { next, outputs } = machine.compute(machine.snapshot(local), machine.event(id));
        const emitted = outputs.flatMap(({ type, params }) =>
          type === EMIT ? [params as Event] : []
        );
        return steps[at] = { next, emitted, changing: changing.size > 0 ? changing : NO_MUTANTS };
      } catch {
        return steps[at] = { emitted: [], changing };
      } finally {
        this.#switched.changing = new Set();
      }
    };
  }
}

type StepOf = (variable: number, local: number, event: Event) => LocalStep;

const NO_CHANGES: Effect["changes"] = [];
const NO_MUTANTS: ReadonlySet<number> = new Set();

/**
 * Replaces the trace events of a step whose guard or action threw. It throws only when asked, so an
 * error of the correct model is ignored if the mutant's own step is used instead.
 */
const FAILING = new MemoizedRule<Shown>(() => {
  throw new Error("a rule fails");
});

type Goal = (shown: Shown, before: Int32Array, after: Int32Array | undefined) => boolean;

/**
 * Builds a path from `vector` by taking, for each goal in turn, the first move that meets it.
 * Stored states cannot supply the move names, because symmetry reduction renames their segments.
 */
function pathThrough(goals: readonly Goal[], vector: Int32Array, expand: Expand): string[] {
  return goals.map((isMet) => {
    const before = vector;
    let name: string | undefined;
    expand(before, (move, shown, after) => {
      if (name !== undefined || !isMet(shown, before, after)) return;
      [name, vector] = [move.name, after?.slice() ?? before];
    });
    if (name === undefined) throw new Error("the mutant tells interchangeable copies apart");
    return name;
  });
}

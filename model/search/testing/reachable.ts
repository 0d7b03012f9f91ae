/**
 * Test helpers that compute the projected reachable states and steps of a system, as comparable
 * sets.
 *
 * @module
 */
import { type Delivery, keyOf, type LocalState, type System } from "../../checker/mod.ts";
import { TransitionSystem } from "../../checker/system/transition_system.ts";

/** Projects the local state of an actor. Returns undefined to ignore the actor. */
export type LocalView = (snapshot: LocalState, actor: string) => unknown;

/** The projection that keeps the whole local state. */
export const whole: LocalView = ({ value, context }) => [value, context];

/** Projects an event that an actor receives. */
export type EventView = (delivery: Delivery) => unknown;

/** The reachable states and steps of a system. */
export interface Reached {
  /** Number of states before the projection. */
  readonly size: number;
  /** Each projected state. */
  readonly states: ReadonlySet<string>;
  /**
   * Each pair of distinct projected states that one step connects. If events are projected too,
   * each entry also contains the events of the step.
   */
  readonly steps: ReadonlySet<string>;
}

/** Assigns numbers to values, so that equal values get the same number. */
export class Names {
  readonly #numbers = new Map<string, number>();

  /** The number of a value. */
  of(value: unknown): number {
    const key = keyOf(value);
    const number = this.#numbers.get(key) ?? this.#numbers.size;
    this.#numbers.set(key, number);
    return number;
  }
}

/** Everything that a system can reach. Systems that share `names` and actors can be compared. */
export function reachableSets(
  system: System,
  look: LocalView,
  names: Names,
  hear?: EventView,
): Reached {
  const states = new Set<string>();
  const steps = new Set<string>();
  const model = new TransitionSystem(system);
  const project = projection(model, look, names);
  const heard: number[] = [];
  const listen = (vector: Int32Array, move: number) => {
    if (hear === undefined) return undefined;
    const { id } = model.ruleOf(move).ask(vector)!;
    heard[id] ??= names.of(model.deliveries(vector, move).map(hear));
    return heard[id];
  };
  const vectors = [model.initial];
  const known = new Set([model.initial.join()]);
  for (const vector of vectors) {
    const from = project(vector);
    states.add(from);
    for (const { move, after } of model.successors(vector)) {
      const to = project(after);
      const events = listen(vector, move);
      if (events !== undefined || from !== to) steps.add(`${from} > ${events ?? ""} > ${to}`);
      const key = after.join();
      if (!known.has(key)) vectors.push(after);
      known.add(key);
    }
  }
  return { size: known.size, states, steps };
}

/** Projects a state vector to one number per actor. Messages are ignored. */
function projection(
  model: TransitionSystem,
  look: LocalView,
  names: Names,
): (vector: Int32Array) => string {
  const seen = model.actors.map((): number[][] => []);
  const see = (variable: number, state: number) => {
    const value = look(model.machines[variable]!.snapshot(state), model.actors[variable]!);
    return value === undefined ? [] : [names.of(value)];
  };
  return (vector) =>
    model.actors.flatMap((_, variable) =>
      seen[variable]![vector[variable]!] ??= see(variable, vector[variable]!)
    ).join();
}

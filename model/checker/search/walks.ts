/**
 * Walks through a system along given moves or choices, without checking properties.
 *
 * @module
 */
import { ModelError } from "../system/model_error.ts";
import type { System, Transition } from "../system/system.ts";
import { TransitionSystem } from "../system/transition_system.ts";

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

/**
 * Cuts a chart down to some of its transitions.
 *
 * @module
 */
import { type ChartState, type ChartTransition, statesWithin } from "./chart.ts";

/**
 * Returns the machine with only the wanted transitions, and the states that they leave or enter.
 * Any other state is replaced by its remaining children, unless it keeps parallel regions apart.
 * The states keep their ids. If an initial state is left out, the first remaining state takes its
 * place.
 */
export function excerptOf(
  machine: ChartState,
  isWanted: (transition: ChartTransition) => boolean,
): ChartState {
  const wanted = statesWithin(machine).flatMap(({ transitions }) => transitions).filter(isWanted);
  const touched = new Set(wanted.flatMap(({ source, targets }) => [source, ...targets]));
  const remains = (state: ChartState) => statesWithin(state).some(({ id }) => touched.has(id));
  const hasRegions = ({ kind, states }: ChartState) =>
    kind === "parallel" && states.filter(remains).length > 1;

  const childrenOf = (parent: ChartState): ChartState[] =>
    parent.states.filter(remains).flatMap((child) =>
      touched.has(child.id) || hasRegions(parent) || hasRegions(child)
        ? [cutDown(child)]
        : childrenOf(child)
    );

  const cutDown = (state: ChartState): ChartState => {
    const { initial: _, ...rest } = state;
    const states = childrenOf(state);
    const kind = hasRegions(state) ? "parallel" : states.length > 0 ? "compound" : "atomic";
    const first = states.find(({ id }) => enteredWith(state).includes(id)) ?? states[0];
    return {
      ...rest,
      kind,
      ...kind === "compound" && { initial: [first!.id] },
      transitions: state.transitions.filter(isWanted),
      states,
    };
  };

  return cutDown(machine);
}

/** The ids of a state and of the descendants that are entered together with the state. */
function enteredWith({ id, kind, initial = [], states }: ChartState): string[] {
  const first = states.filter((child) => kind === "parallel" || initial.includes(child.id));
  return [id, ...first.flatMap(enteredWith)];
}

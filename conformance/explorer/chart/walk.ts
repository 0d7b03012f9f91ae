/**
 * Walks through a chart by its transitions, without a context and without evaluating guards.
 *
 * @module
 */
import { type Chart, type ChartState, type ChartTransition, isInside } from "./chart.ts";

/** The ids of the states that are active after the transitions of `path`, from the start. */
export function activeAfter({ root }: Chart, path: readonly ChartTransition[]): string[] {
  let active = activeWithin(root, undefined, []);
  for (const { targets: [target] } of path) {
    if (target !== undefined) active = activeWithin(root, target, active);
  }
  return active;
}

/**
 * The active states within an active state, once `target` is entered. A state that does not contain
 * the target keeps the child that was active `before`, and otherwise starts at its initial child.
 */
function activeWithin(
  state: ChartState,
  target: string | undefined,
  before: readonly string[],
): string[] {
  const { id, kind, initial = [], states } = state;
  const kept = id === target ? [] : before;
  const child =
    states.find((one) => target !== undefined && (one.id === target || isInside(one, target))) ??
      states.find((one) => kept.includes(one.id)) ??
      states.find((one) => initial.includes(one.id));
  const children = states.filter((one) => kind === "parallel" || one === child);
  return [id, ...children.flatMap((one) => activeWithin(one, target, kept))];
}

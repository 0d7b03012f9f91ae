/**
 * Renders a chart as JSON in the format of XState, which `createMachine` loads.
 *
 * @module
 */
import type { Chart, ChartState, ChartTransition } from "./chart.ts";

/**
 * The chart as the configuration of an XState machine, with guards and actions by name and without
 * a context. JSON cannot hold XState's `and`, `or` and `not`, which are functions. A combined guard
 * therefore becomes one named guard, such as `isNew and not isFull`, with its parts as `params`:
 * `{ "and": ["isNew", { "not": "isFull" }] }`. A `bigint` in `meta` becomes a string.
 */
export function toJson({ root }: Chart): string {
  const paths = new Map(pathsWithin(root, [root.id]));
  // XState ignores the comment. It lets `chart --out` recognize a file that it may replace.
  const $comment = "A state chart by Redoubt, for XState's createMachine";
  const config = { $comment, ...stateConfig(root, paths), id: root.id };
  const exact = (_key: string, value: unknown) => typeof value === "bigint" ? `${value}` : value;
  return `${JSON.stringify(config, exact, 2)}\n`;
}

/** For each state's id: the id of the root, followed by the keys that lead to the state. */
type Paths = ReadonlyMap<string, readonly string[]>;

function pathsWithin(state: ChartState, path: readonly string[]): [string, readonly string[]][] {
  const below = state.states.flatMap((child) => pathsWithin(child, [...path, child.key]));
  return [[state.id, path], ...below];
}

// `JSON.stringify` omits the fields that are undefined.
function stateConfig(state: ChartState, paths: Paths): object {
  const { id, kind, description, meta, states } = state;
  const configOf = (transition: ChartTransition) => transitionConfig(transition, paths);
  const byEvent = Map.groupBy(
    state.transitions.filter(({ always }) => !always),
    (one) => one.event,
  );
  return {
    id: id === paths.get(id)!.join(".") ? undefined : id,
    description,
    type: kind === "parallel" ? kind : undefined,
    initial: states.find((child) => state.initial?.includes(child.id))?.key,
    tags: listOrNothing(state.tags),
    entry: listOrNothing(state.entry),
    exit: listOrNothing(state.exit),
    on: objectOrNothing([...byEvent].map(([event, same]) => [event, same.map(configOf)])),
    always: listOrNothing(state.transitions.filter(({ always }) => always).map(configOf)),
    states: objectOrNothing(states.map((child) => [child.key, stateConfig(child, paths)])),
    meta,
  };
}

function transitionConfig(transition: ChartTransition, paths: Paths): object {
  const { source, targets: [target], guard, guardParts, reenter, description, meta } = transition;
  return {
    target: target === undefined ? undefined : targetText(paths.get(source)!, paths.get(target)!),
    guard: guardParts === undefined ? guard : { type: guard, params: guardParts },
    actions: listOrNothing(transition.actions),
    reenter,
    description,
    meta,
  };
}

/** Names a sibling by its key, and any other target by its path from the root. */
function targetText(source: readonly string[], target: readonly string[]): string {
  const keys = target.map((key) => key.replace(/[.\\]/g, "\\$&"));
  const isSibling = source.length > 1 && source.length === target.length &&
    source.slice(0, -1).every((key, nth) => key === target[nth]);
  return isSibling && !keys.at(-1)!.startsWith("#") ? keys.at(-1)! : `#${keys.join(".")}`;
}

function listOrNothing<T>(list: readonly T[]): readonly T[] | undefined {
  return list.length > 0 ? list : undefined;
}

function objectOrNothing(entries: readonly (readonly [string, unknown])[]): object | undefined {
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

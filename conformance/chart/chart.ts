/**
 * A state chart as plain data, independent of any output format.
 *
 * @module
 */
import type { AnyStateMachine, AnyTransitionDefinition, StateNode } from "xstate";
import { guardText, ruleText } from "./rule_text.ts";

/** A transition, with its guard and actions as text. */
export interface ChartTransition {
  /** Id of the state that declares the transition. */
  readonly source: string;
  /** The trigger: an event, `always`, or `*` for any other event. */
  readonly event: string;
  /** The id of the target state; empty for a targetless transition. */
  readonly targets: readonly string[];
  /** The condition, such as `isNew and not isFull`. */
  readonly guard?: string;
  /** The actions, in the order in which they run. */
  readonly actions: readonly string[];
  /** True for an eventless transition, which is taken as soon as its guard holds. */
  readonly always: boolean;
  /** True if the transition neither exits nor enters a state, so no entry or exit action runs. */
  readonly internal: boolean;
  /**
   * True if the transition exits and re-enters its source state, even when the target is a
   * descendant.
   */
  readonly reenter?: true;
  /** True for a forbidden transition: the event is accepted and changes nothing. */
  readonly ignored: boolean;
  /** The transition's `description` in XState. */
  readonly description?: string;
}

/** A state and its descendants. */
export interface ChartState {
  /** The state's id in XState. */
  readonly id: string;
  /** The state's key in its parent's `states`. */
  readonly key: string;
  /** The state's `type` in XState. */
  readonly kind: "atomic" | "compound" | "parallel";
  /** The id of the state entered first; only for a compound state. */
  readonly initial?: readonly string[];
  /** The state's `description` in XState. */
  readonly description?: string;
  /** The state's `meta` in XState. */
  readonly meta?: unknown;
  /** The actions that run when the state is entered. */
  readonly entry: readonly string[];
  /** The actions that run when the state is left. */
  readonly exit: readonly string[];
  /**
   * The transitions that the state declares. Transitions for the same event are in priority order.
   */
  readonly transitions: readonly ChartTransition[];
  /** The child states. */
  readonly states: readonly ChartState[];
}

/** The state chart of a machine. */
export interface Chart {
  /** The title of the chart. */
  readonly name: string;
  /** The root state, which contains all other states. */
  readonly root: ChartState;
}

/** Lists a state and its descendants in document order, parents first. */
export function statesWithin(state: ChartState): ChartState[] {
  return [state, ...state.states.flatMap(statesWithin)];
}

/** Is the state with this id a descendant of `outer`? */
export function isInside(outer: ChartState, id: string): boolean {
  return statesWithin(outer).some((inner) => inner !== outer && inner.id === id);
}

/**
 * Is the transition targetless or a self-loop? Such transitions are drawn inside the state's box.
 */
function isSelfTransition(transition: ChartTransition): boolean {
  return transition.targets.every((target) => target === transition.source);
}

/** The chart as JSON text, indented by two spaces; a `bigint` in `meta` becomes a string. */
export function chartToJson(chart: Chart): string {
  const exact = (_key: string, value: unknown) => typeof value === "bigint" ? `${value}` : value;
  return JSON.stringify(chart, exact, 2);
}

/**
 * Builds the chart of an XState v5 machine without running the machine.
 *
 * @param name The title. Default: the machine's id.
 * @throws {Error} If the machine uses a feature of XState that charts do not show.
 */
export function chartOf(
  machine: { readonly id: string; readonly config: object },
  name: string = machine.id,
): Chart {
  const root = chartState((machine as AnyStateMachine).root);
  const ids = statesWithin(root).map(({ id }) => id);
  if (new Set(ids).size < ids.length) throw new Error("a chart cannot show two states with one id");
  return { name, root: { ...root, key: name } };
}

const transitionsOf = (node: StateNode) => [...node.transitions.values(), node.always ?? []].flat();

function isAncestor(outer: StateNode, { parent }: StateNode): boolean {
  return parent !== undefined && (parent === outer || isAncestor(outer, parent));
}

/** Names a feature of the state that charts do not show, because the model does not use it. */
function unsupportedIn(node: StateNode): string | undefined {
  const targets = transitionsOf(node).map(({ target = [] }) => target);
  if (node.type === "final" || node.type === "history") return `a ${node.type} state`;
  if (node.invoke.length > 0) return "an invoked actor";
  if (node.after.length > 0) return "a delayed transition";
  if (node.initial.actions.length > 0) return "actions of an initial transition";
  if (targets.some(({ length }) => length > 1)) return "a transition with several targets";
  if (targets.flat().some((to) => isAncestor(to, node))) return "a transition to an ancestor";
}

function chartState(node: StateNode): ChartState {
  const { id, key, type: kind, description, meta } = node;
  const feature = unsupportedIn(node);
  if (feature) throw new Error(`a chart cannot show ${feature}, as in #${id}`);
  return {
    id,
    key,
    kind: kind as ChartState["kind"],
    ...kind === "compound" && { initial: node.initial.target.map(({ id }) => id) },
    ...description !== undefined && { description },
    ...meta !== undefined && { meta },
    entry: node.entry.map(ruleText),
    exit: node.exit.map(ruleText),
    transitions: transitionsOf(node).map(chartTransition),
    states: Object.values(node.states).map(chartState),
  };
}

function chartTransition(transition: AnyTransitionDefinition): ChartTransition {
  const { source, eventType, target = [], guard, actions, reenter, description } = transition;
  const ontoItself = source.type === "atomic" && target.every((node) => node === source);
  return {
    source: source.id,
    event: eventType || "always",
    targets: target.map(({ id }) => id),
    ...guard !== undefined && { guard: guardText(guard) },
    actions: actions.map(ruleText),
    always: eventType === "",
    internal: target.length === 0 || ontoItself && !reenter,
    ...reenter && { reenter },
    ignored: target.length === 0 && actions.length === 0 && guard === undefined,
    ...description !== undefined && { description },
  };
}

// The text of transitions and state boxes, shared by all output formats.

/** The event and its condition: `store [isNew]`. */
export function triggerText({ event, guard }: ChartTransition): string {
  return guard === undefined ? event : `${event} [${guard}]`;
}

/** One row in a state's box: a trigger and its actions. */
export interface BoxRow {
  /** An event, `entry`, `exit` or `ignores`. */
  readonly event: string;
  /** The guard of the transition. */
  readonly guard?: string;
  /** The actions or, in an `ignores` row, the ignored events. */
  readonly actions: readonly string[];
  /** `again` exits and re-enters the state; `quiet` changes nothing. */
  readonly manner: "plain" | "again" | "quiet";
}

/** The rows of a state's box, in order: entry, exit, self-transitions, ignored events. */
export function boxRows(state: ChartState): BoxRow[] {
  const own = state.transitions;
  const inside = own.filter((transition) => isSelfTransition(transition) && !transition.ignored);
  const ignored = own.filter((transition) => transition.ignored).map(({ event }) => event);
  return [
    ...actionRow("entry", state.entry),
    ...actionRow("exit", state.exit),
    ...inside.map((transition): BoxRow => ({
      event: transition.event,
      ...transition.guard !== undefined && { guard: transition.guard },
      actions: transition.actions,
      manner: transition.internal ? "plain" : "again",
    })),
    ...ignored.length > 0 ? [{ event: "ignores", actions: ignored, manner: "quiet" as const }] : [],
  ];
}

function actionRow(event: string, actions: readonly string[]): BoxRow[] {
  return actions.length > 0 ? [{ event, actions, manner: "plain" }] : [];
}

/** The transitions that lead to other states, which are drawn as arrows. */
export function outgoingArrows(state: ChartState): ChartTransition[] {
  return state.transitions.filter((transition) => !isSelfTransition(transition));
}

/** Does the state have a transition to one of its own descendants? */
export function leadsInside(state: ChartState): boolean {
  return outgoingArrows(state).some(({ targets }) => targets.some((to) => isInside(state, to)));
}

/** Unique identifiers for formats that allow only letters, digits and underscores. */
export interface Identifiers {
  /** Returns the identifier of a state: its path below the root, joined with underscores. */
  of(id: string): string;
  /** Returns an unused identifier derived from `text`. */
  fresh(text: string): string;
}

/**
 * Creates the identifiers of a chart. Duplicates and matches of `reserved` get a numeric suffix.
 */
export function identifiers({ root }: Chart, reserved?: RegExp): Identifiers {
  const taken = new Set<string>();
  const fresh = (text: string) => {
    const wish = text.replace(/\W/g, "_").replace(/^(?=\d|$)/, "_");
    let name = wish;
    for (let n = 2; taken.has(name) || reserved?.test(name); n++) name = `${wish}_${n}`;
    taken.add(name);
    return name;
  };
  const below = (state: ChartState, path: string): [string, string][] =>
    state.states.flatMap((child) => [
      [child.id, fresh(path + child.key)],
      ...below(child, `${path}${child.key}_`),
    ]);
  const names = new Map([...below(root, ""), [root.id, fresh(root.key)]]);
  return { of: (id) => names.get(id)!, fresh };
}

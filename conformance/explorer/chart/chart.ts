/**
 * A state chart as plain data, independent of any output format.
 *
 * @module
 */
import type { AnyStateMachine, AnyTransitionDefinition, StateNode } from "xstate";
import { type GuardParts, guardParts, guardText, ruleText } from "./rule_text.ts";

/** A transition, with its guard and actions as text. */
export interface ChartTransition {
  /** Identifies the transition by its source, its event, and its rank among those for the event. */
  readonly id: string;
  /** Id of the state that declares the transition. */
  readonly source: string;
  /** The trigger: an event, `always`, `after 50 ms`, `done`, `error`, or `*` for any other event. */
  readonly event: string;
  /** The id of the target state; empty for a targetless transition. */
  readonly targets: readonly string[];
  /** The condition, such as `isNew and not isFull`. */
  readonly guard?: string;
  /** The named guards in a condition that uses `and`, `or` or `not`. */
  readonly guardParts?: GuardParts;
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
  /** The transition's `meta` in XState. */
  readonly meta?: unknown;
}

/** A state and its descendants. */
export interface ChartState {
  /** The state's id in XState. */
  readonly id: string;
  /** The state's key in its parent's `states`. */
  readonly key: string;
  /** The state's `type` in XState. A final state is atomic. */
  readonly kind: "atomic" | "compound" | "parallel";
  /** The id of the state entered first; only for a compound state. */
  readonly initial?: readonly string[];
  /** The state's `description` in XState. */
  readonly description?: string;
  /** The state's `meta` in XState. */
  readonly meta?: unknown;
  /** The state's `tags` in XState. */
  readonly tags: readonly string[];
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
  /** True if drawings show a transition's description in place of its guard and actions. */
  readonly isBrief?: true;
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

/** Names a feature of the state that charts do not show. */
function unsupportedIn(node: StateNode): string | undefined {
  const targets = transitionsOf(node).map(({ target = [] }) => target);
  if (node.type === "history") return "a history state";
  if (node.initial.actions.length > 0) return "actions of an initial transition";
  if (targets.some(({ length }) => length > 1)) return "a transition with several targets";
  if (targets.flat().some((to) => isAncestor(to, node))) return "a transition to an ancestor";
}

function chartState(node: StateNode): ChartState {
  const { id, key, type: kind, description, meta } = node;
  const delays = Object.keys(node.config.after ?? {}).length;
  const feature = unsupportedIn(node);
  if (feature) throw new Error(`a chart cannot show ${feature}, as in #${id}`);
  return {
    id,
    key,
    kind: kind === "final" ? "atomic" : kind as ChartState["kind"],
    ...kind === "compound" && { initial: node.initial.target.map(({ id }) => id) },
    ...description !== undefined && { description },
    ...meta !== undefined && { meta },
    tags: node.tags,
    // XState adds an entry and an exit action for each delay, after those of the state itself.
    entry: [
      ...node.entry.slice(0, node.entry.length - delays).map(ruleText),
      ...node.invoke.map(({ src }) => `invoke ${actorText(src)}`),
    ],
    exit: node.exit.slice(0, node.exit.length - delays).map(ruleText),
    transitions: transitionsOf(node).map(chartTransition),
    states: Object.values(node.states).map(chartState),
  };
}

/** The id that a transition of a machine has in the machine's chart. */
export function transitionId(transition: AnyTransitionDefinition): string {
  const { source, eventType } = transition;
  const rivals = transitionsOf(source).filter((other) => other.eventType === eventType);
  return `${source.id} ${eventType || "always"} ${rivals.indexOf(transition) + 1}`;
}

const actorText = (src: unknown) =>
  typeof src === "string" && !src.startsWith("xstate.") ? src : "(inline)";

/** The event of a transition, with plain words for those that XState itself sends. */
function triggerOf({ source, eventType }: AnyTransitionDefinition): string {
  const { delay } = source.after.find((one) => one.eventType === eventType) ?? {};
  if (delay !== undefined) {
    return typeof delay === "number" ? `after ${delay} ms` : `after ${delay}`;
  }
  const [, end] = /^xstate\.(done|error)\./.exec(eventType) ?? [];
  return end ?? (eventType || "always");
}

function chartTransition(transition: AnyTransitionDefinition): ChartTransition {
  const { source, eventType, target = [], guard, actions, reenter, description, meta } = transition;
  const parts = guardParts(guard);
  const ontoItself = source.type === "atomic" && target.every((node) => node === source);
  return {
    id: transitionId(transition),
    source: source.id,
    event: triggerOf(transition),
    targets: target.map(({ id }) => id),
    ...guard !== undefined && { guard: guardText(guard) },
    ...typeof parts !== "string" && { guardParts: parts },
    actions: actions.map(ruleText),
    always: eventType === "",
    internal: target.length === 0 || ontoItself && !reenter,
    ...reenter && { reenter },
    ignored: target.length === 0 && actions.length === 0 && guard === undefined &&
      description === undefined,
    ...description !== undefined && { description },
    ...meta !== undefined && { meta },
  };
}

// The text of transitions and state boxes, shared by all output formats.

/** The text for a transition, for entry or exit actions, or for the list of ignored events. */
export interface Label {
  /** The id of the transition, if the label stands for one transition. */
  readonly transition?: string;
  /** An event, `entry`, `exit` or `ignores`. Empty for an eventless transition in a brief chart. */
  readonly event: string;
  /** The guard of the transition. */
  readonly guard?: string | undefined;
  /** The actions or, in an `ignores` row, the ignored events. */
  readonly actions: readonly string[];
  /** The description of the transition. */
  readonly description?: string | undefined;
  /** True if the description is the point of the chart, and is set in large type. */
  readonly isMain?: boolean;
  /** `again` exits and re-enters the state; `quiet` changes nothing. */
  readonly manner: "plain" | "again" | "quiet";
}

/**
 * The label of a transition. In a brief chart, a described transition shows only its description
 * and its trigger: the event or, if the transition has no event, the guard. `isMain` in a
 * transition's `meta` makes its description stand out.
 */
export function labelOf(transition: ChartTransition, { isBrief }: Chart): Label {
  const { id, event, guard, actions, description, always, internal } = transition;
  const manner = isSelfTransition(transition) && !internal ? "again" : "plain";
  if (!isBrief || description === undefined) {
    return { transition: id, event, guard, actions, manner };
  }
  const isMain = Object(transition.meta).isMain === true;
  const trigger = always ? { event: "", guard } : { event };
  return { transition: id, ...trigger, actions: [], description, isMain, manner };
}

/** The rows of a state's box, in order: entry, exit, self-transitions, ignored events. */
export function boxRows(state: ChartState, chart: Chart): Label[] {
  const { entry, exit, transitions } = state;
  const inside = transitions.filter((one) => isSelfTransition(one) && !one.ignored);
  const ignored = transitions.filter((one) => one.ignored).map(({ event }) => event);
  const rows: Label[] = [];
  if (!chart.isBrief && entry.length > 0) {
    rows.push({ event: "entry", actions: entry, manner: "plain" });
  }
  if (!chart.isBrief && exit.length > 0) {
    rows.push({ event: "exit", actions: exit, manner: "plain" });
  }
  rows.push(...inside.map((transition) => labelOf(transition, chart)));
  if (ignored.length > 0) rows.push({ event: "ignores", actions: ignored, manner: "quiet" });
  return rows;
}

/** The transitions that lead to other states, which are drawn as arrows. */
export function outgoingArrows(state: ChartState): ChartTransition[] {
  return state.transitions.filter((transition) => !isSelfTransition(transition));
}

/** Does the state have a transition to one of its own descendants? */
export function leadsInside(state: ChartState): boolean {
  return outgoingArrows(state).some(({ targets }) => targets.some((to) => isInside(state, to)));
}

/**
 * A state chart as plain data, independent of any output format.
 *
 * @module
 */
import type { AnyStateMachine, AnyTransitionDefinition, StateNode } from "xstate";
import { actionsOf, guardText } from "./rule_text.ts";

/** A transition, with its guard and actions as text. */
export interface ChartTransition {
  /** Id of the state that declares the transition. */
  readonly source: string;
  /**
   * The trigger: an event, `always`, `after(100)`, `done`, `load.error`, or `*` for any other
   * event; empty for the default transition of a history state.
   */
  readonly event: string;
  /**
   * The source of an event that XState generates: a delay, a final child state, or an invoked
   * actor.
   */
  readonly cause?: "delay" | "final" | "actor";
  /** The length of the delay in milliseconds, unless a function computes it. */
  readonly delay?: number;
  /** Ids of the target states; empty for a targetless transition. */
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
  /** The state's id in XState, with a number appended if another state has the same id. */
  readonly id: string;
  /** The state's key in its parent's `states`. */
  readonly key: string;
  /** The state's `type` in XState. */
  readonly kind: "atomic" | "compound" | "parallel" | "final" | "history";
  /** Ids of the states entered first; only for a compound state. */
  readonly initial?: readonly string[];
  /** The actions of the initial transition. */
  readonly initialActions?: readonly string[];
  /** Shallow or deep, for a history state. */
  readonly history?: "shallow" | "deep";
  /** The state's `description` in XState. */
  readonly description?: string;
  /** The state's `meta` in XState. */
  readonly meta?: unknown;
  /** The actions that run when the state is entered. */
  readonly entry: readonly string[];
  /** The actions that run when the state is left. */
  readonly exit: readonly string[];
  /** The actors that run while the state is active; `src` where it differs from the name. */
  readonly invokes: readonly { readonly name: string; readonly src?: string }[];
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
 * @throws {Error} If an initial state, or the target of a history state, does not exist.
 */
export function chartOf(
  machine: { readonly id: string; readonly config: object },
  name: string = machine.id,
): Chart {
  return {
    name,
    root: { ...chartState((machine as AnyStateMachine).root, uniqueIds()), key: name },
  };
}

type IdOf = (node: StateNode) => string;

// Assigns a unique id to each state, because XState allows duplicate ids.
function uniqueIds(): IdOf {
  const ids = new Map<StateNode, string>();
  const taken = new Set<string>();
  return (node) => {
    if (!ids.has(node)) ids.set(node, numbered(node.id, taken));
    return ids.get(node)!;
  };
}

function numbered(wish: string, taken: Set<string>): string {
  let name = wish;
  for (let n = 2; taken.has(name); n++) name = `${wish}#${n}`;
  taken.add(name);
  return name;
}

function chartState(node: StateNode, idOf: IdOf): ChartState {
  const { key, type: kind, history, description, meta } = node;
  const transitions = [...node.transitions.values(), node.always ?? []].flat();
  return {
    id: idOf(node),
    key,
    kind,
    ...kind === "compound" && initialStates(node, idOf),
    ...kind === "history" && { history: history === "deep" ? "deep" : "shallow" },
    ...description !== undefined && { description },
    ...meta !== undefined && { meta },
    entry: actionsOf(node.entry),
    exit: actionsOf(node.exit),
    invokes: invokedActors(node),
    transitions: kind === "history"
      ? historyDefault(node, idOf)
      : transitions.map((transition) => chartTransition(transition, idOf)),
    states: Object.values(node.states).map((child) => chartState(child, idOf)),
  };
}

function initialStates(
  node: StateNode,
  idOf: IdOf,
): Pick<ChartState, "initial" | "initialActions"> {
  const { target, actions } = node.initial;
  return {
    initial: (target ?? []).map(idOf),
    ...actions.length > 0 && { initialActions: actionsOf(actions) },
  };
}

/** Lists a state's invoked actors, named as in the checker: by `id`, else `src`, else the state. */
function invokedActors(node: StateNode): ChartState["invokes"] {
  const taken = new Set<string>();
  return [node.config.invoke ?? []].flat().map(({ id, src: logic }, n, all) => {
    const src = typeof logic === "string" ? logic : (logic as AnyStateMachine)?.config?.id;
    const place = `${node.path.join(".") || node.id}${all.length > 1 ? `#${n + 1}` : ""}`;
    const name = numbered(id ?? src ?? place, taken);
    return { name, ...id !== undefined && src !== undefined && src !== id && { src } };
  });
}

function chartTransition(transition: AnyTransitionDefinition, idOf: IdOf): ChartTransition {
  const { source, eventType, target = [], guard, actions, reenter, description } = transition;
  const ontoItself = source.type === "atomic" && target.every((node) => node === source);
  return {
    source: idOf(source),
    ...triggerOf(eventType, source),
    targets: [...new Set(target)].map(idOf),
    ...guard !== undefined && { guard: guardText(guard) },
    actions: actionsOf(actions),
    always: eventType === "",
    internal: target.length === 0 || ontoItself && !reenter,
    ...reenter && { reenter },
    ignored: target.length === 0 && actions.length === 0 && guard === undefined,
    ...description !== undefined && { description },
  };
}

function triggerOf(
  type: string,
  node: StateNode,
): Pick<ChartTransition, "event" | "cause" | "delay"> {
  if (type === `xstate.done.state.${node.id}`) return { event: "done", cause: "final" };
  const after = node.after.find(({ eventType }) => eventType === type)?.delay;
  if (after !== undefined) {
    const delay = typeof after === "string" ? node.machine.implementations.delays[after] : after;
    return { event: `after(${after})`, cause: "delay", ...typeof delay === "number" && { delay } };
  }
  const [, outcome, id] = /^xstate\.(?:(done|error)\.actor|snapshot)\.(.*)$/s.exec(type) ?? [];
  if (id === undefined || id === "*") return { event: type || "always" };
  const actor = invokedActors(node)[node.invoke.findIndex((one) => one.id === id)];
  return { event: `${actor?.name ?? id}.${outcome ?? "snapshot"}`, cause: "actor" };
}

function historyDefault(node: StateNode, idOf: IdOf): ChartTransition[] {
  const targets = [node.config.target ?? []].flat().map((to) => idOf(targetNode(node, to)));
  if (targets.length === 0) return [];
  const plain = { actions: [], always: false, internal: false, ignored: false };
  return [{ source: idOf(node), event: "", targets, ...plain }];
}

function targetNode(node: StateNode, target: string): StateNode {
  if (target.startsWith("#")) return node.machine.getStateNodeById(target);
  const found = target.split(".").reduce((at, key) => at?.states[key], node.parent);
  if (found) return found;
  throw new Error(`the target "${target}" of the history state #${node.id} does not exist`);
}

// The text of transitions and state boxes, shared by all output formats.

/** The event and its condition: `store [isNew]`. */
export function triggerText({ event, guard }: ChartTransition): string {
  return guard === undefined ? event : `${event} [${guard}]`;
}

/** One row in a state's box: a trigger and its actions. */
export interface BoxRow {
  /** An event, `entry`, `exit`, `invoke` or `ignores`. */
  readonly event: string;
  /** The guard of the transition. */
  readonly guard?: string;
  /** The actions or, in an `ignores` row, the ignored events. */
  readonly actions: readonly string[];
  /** `again` exits and re-enters the state; `quiet` changes nothing. */
  readonly manner: "plain" | "again" | "quiet";
}

/** The rows of a state's box, in order: entry, exit, invoke, self-transitions, ignored events. */
export function boxRows(state: ChartState): BoxRow[] {
  const own = state.kind === "history" ? [] : state.transitions;
  const inside = own.filter((transition) => isSelfTransition(transition) && !transition.ignored);
  const ignored = own.filter((transition) => transition.ignored).map(({ event }) => event);
  return [
    ...actionRow("entry", state.entry),
    ...actionRow("exit", state.exit),
    ...actionRow("invoke", state.invokes.map(({ name, src }) => src ? `${src} as ${name}` : name)),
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

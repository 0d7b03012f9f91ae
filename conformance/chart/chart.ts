/**
 * A state chart as plain data: what is drawn, before anyone decides how.
 *
 * @module
 */
import type { AnyStateMachine, StateNode } from "xstate";

/** One transition, in words. */
export interface ChartTransition {
  /** Id of the state that declares it. */
  readonly source: string;
  /**
   * The trigger: an event, `always`, `after 100`, `done`, or `*` for any other event; empty for the
   * default transition of a history state.
   */
  readonly event: string;
  /** Ids of the states it leads to; none when it stays where it is. */
  readonly targets: readonly string[];
  /** The condition, such as `isNew and not isFull`. */
  readonly guard?: string;
  /** The actions, in the order in which they run. */
  readonly actions: readonly string[];
  /** Taken as soon as its guard holds, without an event. */
  readonly always: boolean;
  /** Neither leaves nor enters a state: no entry or exit action runs. */
  readonly internal: boolean;
  /** Forbidden: the event is accepted and changes nothing. */
  readonly ignored: boolean;
  /** What its author says about it. */
  readonly description?: string;
}

/** One state and all that is inside it. */
export interface ChartState {
  /** Unique in its chart: the path from the root, with dots. */
  readonly id: string;
  /** Its name among its siblings. */
  readonly key: string;
  /** Its `type` in XState. */
  readonly kind: "atomic" | "compound" | "parallel" | "final" | "history";
  /** Ids of the states entered first; only for a compound state. */
  readonly initial?: readonly string[];
  /** The actions that run on the way to `initial`. */
  readonly initialActions?: readonly string[];
  /** Shallow or deep, for a history state. */
  readonly history?: "shallow" | "deep";
  /** What its author says about it. */
  readonly description?: string;
  /** Whatever its author attached to it. */
  readonly meta?: unknown;
  /** The actions that run when the state is entered. */
  readonly entry: readonly string[];
  /** The actions that run when the state is left. */
  readonly exit: readonly string[];
  /** The actors that run while the state is active. */
  readonly invokes: readonly string[];
  /** The transitions that it declares, in the order in which they are tried. */
  readonly transitions: readonly ChartTransition[];
  /** The states directly inside it. */
  readonly states: readonly ChartState[];
}

/** A whole machine. */
export interface Chart {
  /** The machine's id. */
  readonly name: string;
  /** The machine as a state that holds all others. */
  readonly root: ChartState;
}

/** The state and all inside it, outermost first, in document order. */
export function statesWithin(state: ChartState): ChartState[] {
  return [state, ...state.states.flatMap(statesWithin)];
}

/** Is the state with this id somewhere inside the other one? */
export function isInside(outer: ChartState, id: string): boolean {
  return statesWithin(outer).some((inner) => inner !== outer && inner.id === id);
}

/** Is it shown inside its state's box, rather than as an arrow? True for all that stay there. */
function isSelfTransition(transition: ChartTransition): boolean {
  return transition.targets.every((target) => target === transition.source);
}

/** The chart as JSON text, indented by two spaces; a `bigint` in `meta` becomes a string. */
export function chartToJson(chart: Chart): string {
  const exact = (_key: string, value: unknown) => typeof value === "bigint" ? `${value}` : value;
  return JSON.stringify(chart, exact, 2);
}

// Any XState v5 machine as a chart: one walk over its state nodes.

/** The machine's chart. The machine is only read: nothing of it runs. */
export function chartOf(machine: AnyStateMachine): Chart {
  return { name: machine.id, root: chartState(machine.root) };
}

// The two facts of a transition that the chart needs beside its words.
type Transition = StateNode["always"] extends (infer T)[] | undefined ? T : never;

function chartState(node: StateNode): ChartState {
  const { id, key, type: kind, history, description, meta } = node;
  return {
    id,
    key,
    kind,
    ...kind === "compound" && initialStates(node),
    ...kind === "history" && { history: history === "deep" ? "deep" : "shallow" },
    ...description !== undefined && { description },
    ...meta !== undefined && { meta },
    entry: actionsOf(node.entry),
    exit: actionsOf(node.exit),
    invokes: node.invoke.map(({ src }) => typeof src === "string" ? src : "(inline)"),
    transitions: kind === "history" ? historyDefault(node) : [
      ...[...node.transitions].flatMap(([event, list]) =>
        list.map((transition) => chartTransition(node, transition, eventText(event, id)))
      ),
      ...(node.always ?? []).map((transition) => chartTransition(node, transition, "always")),
    ],
    states: Object.values(node.states).map(chartState),
  };
}

function initialStates(node: StateNode): Pick<ChartState, "initial" | "initialActions"> {
  const { target, actions } = node.initial;
  return {
    initial: (target ?? []).map(({ id }) => id),
    ...actions.length > 0 && { initialActions: actionsOf(actions) },
  };
}

function chartTransition(node: StateNode, transition: Transition, event: string): ChartTransition {
  const { guard, actions, reenter, description } = transition;
  const targets = (transition.target ?? []).map(({ id }) => id);
  const ontoItself = node.type === "atomic" && targets.every((target) => target === node.id);
  return {
    source: node.id,
    event,
    targets,
    ...guard !== undefined && { guard: guardText(guard) },
    actions: actionsOf(actions),
    always: event === "always",
    internal: targets.length === 0 || ontoItself && !reenter,
    ignored: targets.length === 0 && actions.length === 0 && guard === undefined,
    ...description !== undefined && { description },
  };
}

function actionsOf(actions: readonly unknown[]): string[] {
  return actions.filter((action) => !isDelayTimer(action)).map(actionText);
}

function historyDefault(node: StateNode): ChartTransition[] {
  const { target } = node.config as { target?: string };
  if (target === undefined) return [];
  return [{
    source: node.id,
    event: "",
    targets: [targetNode(node, target).id],
    actions: [],
    always: false,
    internal: false,
    ignored: false,
  }];
}

function targetNode(node: StateNode, target: string): StateNode {
  if (target.startsWith("#")) return node.machine.getStateNodeById(target);
  return target.split(".").reduce((at, key) => at.states[key]!, node.parent!);
}

// The words of a transition and of a state's box, shared by every way of drawing.

/** The event and its condition: `store [isNew]`. */
export function triggerText({ event, guard }: ChartTransition): string {
  return guard === undefined ? event : `${event} [${guard}]`;
}

/** One line inside a state's box: what it answers to, and what it then does. */
export interface BoxRow {
  /** An event, `entry`, `exit`, `do` or `ignores`. */
  readonly event: string;
  /** The condition. */
  readonly guard?: string;
  /** What it does; after `ignores`, the events. */
  readonly actions: readonly string[];
  /** `again` leaves the state and enters it once more; `quiet` changes nothing. */
  readonly manner: "plain" | "again" | "quiet";
}

/** The lines of a state's box in reading order: entry, exit, do, transitions that stay, ignored. */
export function boxRows(state: ChartState): BoxRow[] {
  const own = state.kind === "history" ? [] : state.transitions;
  const inside = own.filter((transition) => isSelfTransition(transition) && !transition.ignored);
  const ignored = own.filter((transition) => transition.ignored).map(({ event }) => event);
  return [
    ...actionRow("entry", state.entry),
    ...actionRow("exit", state.exit),
    ...actionRow("do", state.invokes),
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

/** The transitions that lead elsewhere: the arrows of a chart. */
export function outgoingArrows(state: ChartState): ChartTransition[] {
  return state.transitions.filter((transition) => !isSelfTransition(transition));
}

/** Does an arrow of the state lead to a state inside it, from wherever inside it one is? */
export function leadsInside(state: ChartState): boolean {
  return outgoingArrows(state).some(({ targets }) => targets.some((to) => isInside(state, to)));
}

// Guards, actions and events of an XState machine in words. Named rules show their name; an inline
// function has none and shows as `(inline)`.

const INLINE = "(inline)";

/** What a guard asks, such as `isNew and not (isFull or isOld)`. */
export function guardText(guard: unknown): string {
  return condition(guard).text;
}

interface Condition {
  readonly text: string;
  /** Made of parts: in brackets inside another condition. */
  readonly joined: boolean;
}

// XState tells and/or/not/stateIn apart only by the name of their check.
function condition(guard: unknown): Condition {
  const { check, guards = [], stateValue } = guard as CombinedGuard;
  const part = (inner: unknown) => {
    const { text, joined } = condition(inner);
    return joined ? `(${text})` : text;
  };
  const join = (word: string) => ({ text: guards.map(part).join(word), joined: guards.length > 1 });
  if (check?.name === "checkAnd") return join(" and ");
  if (check?.name === "checkOr") return join(" or ");
  if (check?.name === "checkNot") return { text: `not ${part(guards[0])}`, joined: false };
  if (check?.name === "checkStateIn") {
    return { text: `in ${valueText(stateValue)}`, joined: false };
  }
  return { text: ruleText(guard), joined: false };
}

interface CombinedGuard {
  readonly check?: { readonly name: string };
  readonly guards?: readonly unknown[];
  readonly stateValue?: unknown;
}

/** What an action is called, with its fixed parameters, such as `send(to: writer)`. */
export function actionText(action: unknown): string {
  if (typeof action !== "function") return ruleText(action);
  const { type, event, to } = action as BuiltInAction;
  switch (type) {
    case "xstate.raise":
      return `raise ${eventName(event)}`;
    case "xstate.emit":
      return `emit ${eventName(event)}`;
    case "xstate.sendTo":
      return `send ${eventName(event)} to ${typeof to === "string" ? to : INLINE}`;
    case "xstate.log":
      return "log";
    default:
      return INLINE;
  }
}

interface BuiltInAction {
  readonly type?: string;
  readonly event?: unknown;
  readonly to?: unknown;
}

/** Is this one of the two actions by which XState starts and stops the clock of an `after`? */
function isDelayTimer(action: unknown): boolean {
  const { type, id, sendId } = action as { type?: string; id?: unknown; sendId?: unknown };
  const timer = type === "xstate.raise" ? id : type === "xstate.cancel" ? sendId : undefined;
  return typeof timer === "string" && timer.startsWith("xstate.after.");
}

/** The trigger of a transition, with XState's internal event names shortened. */
export function eventText(type: string, stateId: string): string {
  const [, kind, rest = ""] =
    /^xstate\.(done\.state|done\.actor|error\.actor|snapshot|after)\.(.*)$/
      .exec(type) ?? [];
  switch (kind) {
    case "done.state":
      return "done";
    case "done.actor":
      return `done ${rest}`;
    case "error.actor":
      return `error ${rest}`;
    case "snapshot":
      return `snapshot ${rest}`;
    case "after":
      return `after ${rest.slice(0, -stateId.length - 1)}`;
    default:
      return type === "" ? "always" : type;
  }
}

function ruleText(rule: unknown): string {
  if (typeof rule === "string") return rule;
  if (typeof rule !== "object" || rule === null) return INLINE;
  const { type, params } = rule as { type: string; params?: unknown };
  if (typeof params !== "object" || params === null) return type;
  return `${type}(${fieldsText(params)})`;
}

function eventName(event: unknown): string {
  return typeof event === "object" && event !== null
    ? String((event as BuiltInAction).type)
    : INLINE;
}

function fieldsText(fields: object): string {
  return Object.entries(fields).map(([name, value]) => `${name}: ${valueText(value)}`).join(", ");
}

function valueText(value: unknown): string {
  if (typeof value === "function") return INLINE;
  if (Array.isArray(value)) return `[${value.map(valueText).join(", ")}]`;
  if (typeof value === "object" && value !== null) return `{${fieldsText(value)}}`;
  return String(value);
}

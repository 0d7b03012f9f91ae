/**
 * The moves of a user's actors: external events, outcomes of promises, and expiring timers.
 *
 * @module
 */
import type { AnyStateNode } from "xstate";
import { patternOf } from "../liveness/temporal_properties.ts";
import { matchesEventType, nodesFrom, stateName } from "../chart_parts.ts";
import { asModelError } from "../model_error.ts";
import type { Event } from "../system.ts";
import {
  type Actor,
  type ActorSystem,
  isRunning,
  SETTLE,
  type WaitingEvent,
} from "./actor_system.ts";
import { areOutcomes, type Outcomes } from "./specification.ts";
import { UNKNOWN, withUnknownPayload } from "./unknown.ts";
import { displayed } from "./value_text.ts";

/** A move that is possible in a state. */
export interface ActorMove {
  /** The name of the move, such as `go`, `child.step`, `load.done(1)` or `waiting.after(1000)`. */
  readonly name: string;
  /** The name shared by moves that differ only in a value or an outcome. */
  readonly action: string;
  /** True if the move fires a timer. */
  readonly isTimer?: boolean;
  /** True for an external event, which is a move only if an actor accepts it. */
  readonly isExternal: boolean;
  /** The event types that match this move in a log: its name without values, and XState's type. */
  readonly types: readonly string[];
  /** True if the move carries the unknown value. */
  readonly isUnknown?: boolean;
  /** Executes the move, using the values of the logged event if one is given. */
  happen(logged?: Event): void;
}

/** The moves of the present state, with unique names. */
export function movesOf(system: ActorSystem): ActorMove[] {
  if (!isRunning(system.root)) return [];
  // XState notifies a parent that its child is done before anything else can happen.
  const end = system.waiting.find(({ delay }) => delay === undefined);
  if (end) return [waitingMove(system, end)];
  const moves = [
    ...system.actors.filter(isRunning).flatMap((actor) => actorMoves(system, actor)),
    ...system.waiting.filter((one) => isDue(one, system.waiting)).map((one) =>
      waitingMove(system, one)
    ),
  ];
  const counts = new Map<string, number>();
  return moves.map((move) => {
    const nth = (counts.get(move.name) ?? 0) + 1;
    counts.set(move.name, nth);
    return nth === 1 ? move : { ...move, name: `${move.name}#${nth}` };
  });
}

function actorMoves(system: ActorSystem, actor: Actor): ActorMove[] {
  const { kind } = system.facts.get(actor)!;
  if (kind === "reducer") return [];
  if (kind !== "machine") return outcomeMoves(system, actor);
  const { _nodes } = actor.getSnapshot();
  if (!knownEventMoves.has(_nodes)) knownEventMoves.set(_nodes, eventMoves(system, actor));
  return knownEventMoves.get(_nodes)!;
}

/** Caches event moves by `snapshot._nodes`, which XState reuses if only the context changes. */
const knownEventMoves = new WeakMap<object, ActorMove[]>();

function eventMoves(system: ActorSystem, actor: Actor): ActorMove[] {
  const { events = [] } = system.environment;
  const snapshot = actor.getSnapshot();
  noteAwaited(system, actor, snapshot._nodes);
  // Offer the same moves for all states of a region. An unhandled event yields no step.
  const regions = actor === system.root ? system.regions.activeIn(snapshot) : [];
  const nodes: AnyStateNode[] = [...snapshot._nodes, ...regions.flatMap(({ nodes }) => [...nodes])]
    .sort((one, other) => one.order - other.order);
  const handled = nodes.flatMap(({ transitions }) => [...transitions.keys()]);
  // An event without a transition still makes XState try `always` again.
  const isAnyHeard = nodes.some(({ always }) => always);
  const others = [...events.map(({ type }) => type), ...actor.logic.events].filter((type) =>
    isAnyHeard || handled.some((pattern) => matchesEventType(pattern, { type }))
  );
  // Wildcards come last, so that a shortest path names a real event where there is one.
  const types = [...new Set([...handled, ...others])]
    .sort((one, other) => Number(one.endsWith("*")) - Number(other.endsWith("*")));
  return types.flatMap((type) => {
    if (isInternal(system, actor, type)) return [];
    const offered = type === ROUTE
      ? routesOf(actor)
      : events.filter((event) => event.type === type);
    if (offered.length > 0) return offered.map((event) => externalMove(system, actor, event));
    // The development build of XState rejects an event named `*`.
    const event = withUnknownPayload(type === "*" ? "(other)" : type);
    return [{ ...externalMove(system, actor, event), isUnknown: true }];
  });
}

/** Records the internal events for which the given states of an actor have a transition. */
export function noteAwaited(
  system: ActorSystem,
  actor: Actor,
  nodes: readonly AnyStateNode[],
): void {
  for (const { transitions } of nodes.toSorted((one, other) => one.order - other.order)) {
    for (const type of transitions.keys()) {
      if (type.startsWith("xstate.") || !isInternal(system, actor, type)) continue;
      system.internalEvents.awaited.add(type);
    }
  }
}

const ROUTE = "xstate.route";

function routesOf({ logic }: Actor): Event[] {
  const nodes = nodesFrom(logic.root).filter(({ config }) => config.route);
  return nodes.map(({ id }) => ({ type: ROUTE, to: `#${id}` }));
}

/** Whether an event never comes to an actor from outside. */
export function isInternal(system: ActorSystem, actor: Actor, type: string): boolean {
  const { internal = [], outcomes = {} } = system.environment;
  const names = [type, qualified(system, actor, type)];
  return type.startsWith("xstate.") && type !== ROUTE ||
    internal.some((pattern) => names.some((name) => patternOf(pattern).test(name))) ||
    Object.values(outcomes).some((one) =>
      (one as Outcomes).sends?.some((event) => event.type === type)
    );
}

/** The move in which an actor is sent an event from outside. */
export function externalMove(system: ActorSystem, actor: Actor, event: Event): ActorMove {
  return {
    name: qualified(system, actor, eventText(event)),
    action: qualified(system, actor, event.type),
    isExternal: true,
    types: [],
    happen: () => system.send(actor, event),
  };
}

/** An event as written in the name of a move: `add({item: "tea"})`. */
export function eventText({ type, ...payload }: Event): string {
  return Object.keys(payload).length === 0 ? type : `${type}(${displayed(payload)})`;
}

function qualified(system: ActorSystem, actor: Actor, text: string): string {
  const { name } = system.facts.get(actor)!;
  return name === "" ? text : `${name}.${text}`;
}

/** For each outcome: the snapshot's status and field, and the event that the parent gets. */
const OUTCOMES = {
  next: ["active", "context", "xstate.snapshot"],
  done: ["done", "output", "xstate.done.actor"],
  error: ["error", "error", "xstate.error.actor"],
} as const;

function outcomeMoves(system: ActorSystem, actor: Actor): ActorMove[] {
  const outcomes = outcomesOf(system, actor);
  const settling = (["next", "done", "error"] as const).flatMap((outcome) => {
    const [status, field, type] = OUTCOMES[outcome];
    const name = qualified(system, actor, outcome);
    return (outcomes[outcome] ?? []).map((value): ActorMove => ({
      name: value === UNKNOWN || value === undefined ? name : `${name}(${displayed(value)})`,
      action: qualified(system, actor, outcome === "next" ? outcome : "ends"),
      isExternal: false,
      isUnknown: value === UNKNOWN,
      types: [name, `${type}.${actor.id}`],
      happen(logged) {
        const values = (logged?.snapshot ?? logged ?? {}) as Record<string, unknown>;
        const fields = { status, [field]: Object.hasOwn(values, field) ? values[field] : value };
        system.send(actor, { type: SETTLE, fields });
      },
    }));
  });
  const sending = (outcomes.sends ?? []).map((event): ActorMove => ({
    name: qualified(system, actor, `sends.${eventText(event)}`),
    action: qualified(system, actor, `sends.${event.type}`),
    isExternal: false,
    types: [event.type],
    happen: (logged = event) => system.send(actor._parent, logged),
  }));
  return [...sending, ...settling];
}

/**
 * The possible outcomes of an actor that is not run. By default a promise can always fail, and
 * other actors can fail only if the parent handles their error event.
 */
function outcomesOf(system: ActorSystem, actor: Actor): Outcomes {
  const { kind, offer } = system.facts.get(actor)!;
  const error = { type: `xstate.error.actor.${actor.id}` };
  const isErrorExpected = actor._parent.logic.events
    ?.some((pattern: string) => pattern !== "*" && matchesEventType(pattern, error));
  const offered = offer === undefined ? {} : system.environment.outcomes![offer]!;
  return {
    next: kind === "observable" ? [UNKNOWN] : [],
    done: kind === "promise" ? [UNKNOWN] : kind === "callback" ? [] : [undefined],
    error: kind === "promise" || isErrorExpected ? [UNKNOWN] : [],
    ...typeof offered !== "function"
      ? offered
      : asModelError(() => `outcomes.${offer} fails`, () => {
        const outcomes = offered(actor.getSnapshot().input);
        if (areOutcomes(outcomes)) return outcomes;
        throw new TypeError("it must return lists of values, such as { done: [1, 2], error: [] }");
      }),
  };
}

/** The state whose `after` started a timer, and the delay as it is written there. */
function afterOf(
  { source, event }: WaitingEvent,
): { node: AnyStateNode; delay: unknown } | undefined {
  for (const node of source.getSnapshot()._nodes as AnyStateNode[]) {
    const transition = node.after.find(({ eventType }) => eventType === event.type);
    if (transition) return { node, delay: transition.delay };
  }
}

/** How many timers must fire before `timer`: the shorter timers started by the same state. */
export function timersBefore(timer: WaitingEvent, all: readonly WaitingEvent[]): number {
  if (!timer.event.type.startsWith("xstate.after")) return 0;
  const shorter = all.filter(({ source, delay }) =>
    source === timer.source && delay! < timer.delay!
  );
  const node = shorter.length > 0 ? afterOf(timer)?.node : undefined;
  return node ? shorter.filter((other) => afterOf(other)?.node === node).length : 0;
}

function isDue(timer: WaitingEvent, all: readonly WaitingEvent[]): boolean {
  return timersBefore(timer, all) === 0;
}

function waitingMove(system: ActorSystem, one: WaitingEvent): ActorMove {
  const after = afterOf(one);
  const timer = after
    ? `${stateName(after.node)}.after(${after.delay})`
    : `delayed(${one.event.type})`;
  const name = qualified(system, one.source, one.delay === undefined ? "done" : timer);
  return {
    name,
    action: name,
    isTimer: one.delay !== undefined,
    isExternal: false,
    types: [name, one.event.type],
    happen: () => system.release(one),
  };
}

/**
 * Replays paths independently of the search: XState's own `initialTransition` and `transition` on
 * whole snapshots, with no interning, memoization or symmetry. A counterexample is reported only if
 * this replay reproduces it.
 *
 * @module
 */
import {
  type AnyMachineSnapshot,
  type AnyStateMachine,
  getMicrosteps,
  initialTransition,
  transition,
} from "xstate";
import type { ActorStep } from "../system/actor_network.ts";
import { inHistory, initialValuesOf, withHistory } from "../system/history.ts";
import { messageName } from "../system/message_set.ts";
import { ModelError } from "../system/model_error.ts";
import { keyOf } from "../system/plain_values.ts";
import { stateText } from "../system/state_names.ts";
import type { Counterexample, Properties, PropertyResults } from "../system/properties.ts";
import {
  type Delivery,
  type Event,
  type GlobalState,
  globalStateOf,
  type LocalState,
  type Message,
  type Move,
  routed,
  type System,
  type Transition,
} from "../system/system.ts";
import { memoizedActorSteps } from "../system/transition_system.ts";

/** One step of a replay. */
export interface ReplayedTransition extends Transition {
  /** The events delivered in this step, with their receivers. */
  readonly deliveries: readonly Delivery[];
  /** For each delivery, the receiver's state before the event. */
  readonly receivers: readonly LocalState[];
  /** The sending actor, if the step delivers a message. */
  readonly from?: string;
}

/** A step of a path that is not enabled. */
export interface ImpossibleStep {
  /** The position of the step in the path, from 1. */
  readonly step: number;
  /** The name of the step's move. */
  readonly name: string;
  /** A short explanation of why the step is not enabled. */
  readonly why: string;
}

/** An event of a move that the receiving actor rejects. */
export interface Refusal extends Message {
  /** The name of the move. */
  readonly move: string;
  /** The state of the actor when the event arrived. */
  readonly state: LocalState;
}

/** The result of replaying a path. */
export interface Replay {
  /** The initial state. */
  readonly start: GlobalState;
  /** The steps that were replayed, up to the first impossible step. */
  readonly transitions: readonly ReplayedTransition[];
  /** The first step that is not enabled, if any. */
  readonly impossible?: ImpossibleStep;
  /** Names of the moves that are enabled after the last step. */
  possible(): string[];
  /**
   * The enabled steps after the last step: `steps` change the state, and `stutters` do not.
   * `refusals` are the events that actors reject there.
   */
  outlook(): {
    readonly steps: ReplayedTransition[];
    readonly stutters: ReplayedTransition[];
    readonly refusals: Refusal[];
  };
  /** Whether only faults can change the last state. */
  isTerminal(): boolean;
}

/**
 * Replays a path of named moves from the first state.
 *
 * @param path Names of moves.
 * @throws {ModelError} for a machine that fails on entering its first state.
 */
export function replay(system: System, path: readonly string[]): Replay {
  return play({ moves: system.moves, start: initialSnapshots(system), respond }, path);
}

/**
 * {@link replay} with a cache, for many paths with common prefixes, as in interactive use. XState
 * computes each pair of snapshot and event once. Events must be plain values. Counterexamples are
 * never confirmed with this cache.
 *
 * @throws {ModelError} for a machine that fails on entering its first state.
 */
export function memoizedReplay(system: System): (path: readonly string[]) => Replay {
  const known = new WeakMap<AnyMachineSnapshot, Map<string, Response>>();
  const player: Player = {
    moves: system.moves,
    start: initialSnapshots(system),
    respond(local, event) {
      if (!known.has(local)) known.set(local, new Map());
      const responses = known.get(local)!;
      const key = keyOf(event);
      if (!responses.has(key)) responses.set(key, respond(local, event));
      return responses.get(key);
    },
  };
  return (path) => play(player, path);
}

/** An actor's next snapshot and the actions executed; undefined if it rejects the event. */
type Response = readonly [AnyMachineSnapshot, Actions] | undefined;

function respond(local: AnyMachineSnapshot, event: Event): Response {
  if (local.status !== "active" || !local.can(event)) return undefined;
  return transition(local.machine, local, event);
}

interface Player extends Pick<System, "moves"> {
  readonly start: SnapshotState;
  readonly respond: typeof respond;
}

function play(player: Player, path: readonly string[]): Replay {
  const { start } = player;
  const transitions: ReplayedTransition[] = [];
  let end = start;
  let impossible: ImpossibleStep | undefined;
  for (const [at, name] of path.entries()) {
    const candidate = candidateMoves(player, end).find(({ move }) => move.name === name);
    const taken = candidate
      ? tryMove(player, end, candidate)
      : "nothing that can happen has that name";
    if (typeof taken === "string") {
      impossible = { step: at + 1, name, why: taken };
      break;
    }
    transitions.push(taken.step);
    end = taken.end;
  }
  return {
    start: globalStateIn(start),
    transitions,
    ...impossible && { impossible },
    possible: () => [...possibleSteps(player, end)].map(({ step }) => step.move.name),
    outlook() {
      const content = contentOf(end);
      const refusals: Refusal[] = [];
      const steps: ReplayedTransition[] = [];
      const stutters: ReplayedTransition[] = [];
      for (const next of possibleSteps(player, end, refusals)) {
        if (isEqual(content, contentOf(next.end))) stutters.push(next.step);
        else steps.push(next.step);
      }
      return { steps, stutters, refusals };
    },
    isTerminal() {
      // Tries moves until one changes something.
      for (const { step, end: next } of possibleSteps(player, end)) {
        if (!step.move.fault && !isEqual(contentOf(end), contentOf(next))) return false;
      }
      return true;
    },
  };
}

interface SnapshotState {
  readonly locals: Readonly<Record<string, AnyMachineSnapshot>>;
  /** The messages sent so far, by name. Delivery does not remove a message. */
  readonly sent: Readonly<Record<string, SentMessage>>;
}

interface SentMessage {
  readonly from: string;
  readonly message: Message;
}

interface CandidateMove {
  readonly move: Move;
  readonly from?: string;
}

interface ReplayedStep {
  readonly step: ReplayedTransition;
  readonly end: SnapshotState;
}

function initialSnapshots({ actors }: System): SnapshotState {
  let state: SnapshotState = { locals: {}, sent: {} };
  for (const [name, machine] of Object.entries(actors)) {
    try {
      const [snapshot, actions] = initialTransition(machine as AnyStateMachine);
      if (snapshot.status === "error") throw snapshot.error;
      state = afterEntering(state, name, snapshot, actions);
    } catch (cause) {
      throw new ModelError(
        `Actor "${name}" fails on entering its first state: ${errorText(cause)}`,
        {
          cause,
        },
      );
    }
  }
  return state;
}

function errorText(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

type Actions = readonly { readonly type: string; readonly params: unknown }[];

/** The state after a step of one actor, with its messages sent. */
function afterEntering(
  { locals, sent }: SnapshotState,
  from: string,
  snapshot: AnyMachineSnapshot,
  actions: Actions,
): SnapshotState {
  const messages: Record<string, SentMessage> = {};
  for (const { type, params } of actions) {
    const message = params as Message;
    if (type === "send") messages[messageName(message)] = { from, message };
  }
  return { locals: { ...locals, [from]: snapshot }, sent: { ...messages, ...sent } };
}

function globalStateIn({ locals }: SnapshotState): GlobalState {
  return globalStateOf((actor) => {
    if (locals[actor] !== undefined) return locals[actor];
    throw new ModelError(`there is no actor "${actor}"`);
  });
}

/** The declared moves of the system, and one delivery move for each message sent. */
function* candidateMoves({ moves }: Player, { sent }: SnapshotState): Generator<CandidateMove> {
  for (const move of moves) yield { move };
  for (const [name, { from, message }] of Object.entries(sent)) {
    yield { move: { name, plan: () => [message] }, from };
  }
}

/** A step, or the reason why it is not enabled. */
function tryMove(
  player: Player,
  before: SnapshotState,
  { move, from }: CandidateMove,
  refusals?: Refusal[],
): ReplayedStep | string {
  let end = before;
  try {
    const planned = move.plan(globalStateIn(before));
    if (planned === undefined) return "its plan does not allow it";
    const deliveries: Delivery[] = [];
    const receivers: LocalState[] = [];
    let unheard: string | undefined;
    const waiting = [...planned];
    while (waiting.length > 0) {
      const delivery = waiting.shift()!;
      const { to, event, lossy } = delivery;
      const local = globalStateIn(end).local(to) as AnyMachineSnapshot;
      const response = player.respond(local, event);
      if (response === undefined) {
        unheard = `${to} does not take "${event.type}" in state "${stateText(local.value)}"`;
        refusals?.push({ move: move.name, to, event, state: local });
        if (lossy && !planned.includes(delivery)) continue;
        return unheard;
      }
      deliveries.push(delivery);
      receivers.push(local);
      const [after, actions] = response;
      end = afterEntering(end, to, after, actions);
      for (const sent of emittedIn(actions).reverse()) waiting.unshift(...routed(delivery, sent));
    }
    if (unheard !== undefined && isEqual(contentOf(before), contentOf(end))) return unheard;
    const states = { before: globalStateIn(before), after: globalStateIn(end), receivers };
    return { step: { move, ...states, deliveries, ...from !== undefined && { from } }, end };
  } catch (error) {
    return `it fails: ${errorText(error)}`;
  }
}

function emittedIn(actions: Actions): Event[] {
  const events: Event[] = [];
  for (const { type, params } of actions) {
    if (type === "xstate.emit") events.push((params as Pick<Message, "event">).event);
  }
  return events;
}

/** The events that an actor emits when it processes `event`; none if it rejects the event. */
export function emittedBy<Sent = Event>(state: LocalState, event: Event): NoInfer<Sent>[] {
  const snapshot = state as AnyMachineSnapshot;
  return emittedIn(transition(snapshot.machine, snapshot, event)[1]) as Sent[];
}

/** The states that an actor passes through for `event`, before each eventless step and at the end. */
export function statesPassedBy(state: LocalState, event: Event): LocalState[] {
  const snapshot = state as AnyMachineSnapshot;
  return getMicrosteps(snapshot.machine, snapshot, event).map(([passed]) => passed);
}

/**
 * The actors' steps within a transition, in order. Reads only the states of those actors. A search
 * stores events as plain data, so the caller names the types that the system's machines declare.
 */
export function actorStepsOf<Taken = Event, Sent = Taken>(
  { move, before }: Transition,
): NoInfer<ActorStep<Taken, Sent>>[] {
  const steps = memoizedActorSteps(move, before) ?? plainActorSteps(move, before);
  return steps as ActorStep<Taken, Sent>[];
}

function plainActorSteps(move: Move, state: GlobalState): ActorStep[] {
  const reached = new Map<string, LocalState>();
  const steps: ActorStep[] = [];
  const waiting = [...move.plan(state) ?? []];
  while (waiting.length > 0) {
    const delivery = waiting.shift()!;
    const { to: actor, event } = delivery;
    const before = reached.get(actor) ?? state.local(actor);
    const [next, actions] = respond(before as AnyMachineSnapshot, event) ?? [];
    if (next === undefined) continue;
    // A search interns its states, so that an actor that does not change keeps the same object.
    const isSame = isEqual(contentOfActor(before as AnyMachineSnapshot), contentOfActor(next));
    const after = isSame ? before : next;
    const isQuery = isSame && delivery.routes !== undefined && !reached.has(actor);
    if (!isQuery) reached.set(actor, after);
    const sent = emittedIn(actions!);
    const step = { actor, machine: next.machine.id, event, before, after, sent };
    steps.push(isQuery ? { ...step, isQuery } : step);
    waiting.unshift(...sent.flatMap((message) => routed(delivery, message)));
  }
  return steps;
}

function* possibleSteps(
  player: Player,
  state: SnapshotState,
  refusals?: Refusal[],
): Generator<ReplayedStep> {
  for (const candidate of candidateMoves(player, state)) {
    const taken = tryMove(player, state, candidate, refusals);
    if (typeof taken !== "string") yield taken;
  }
}

function contentOf({ locals, sent }: SnapshotState): unknown {
  return [Object.values(locals).map(contentOfActor), Object.keys(sent).sort()];
}

function contentOfActor({ value, context, status, output, historyValue }: AnyMachineSnapshot) {
  const history = Object.entries(historyValue).map(([id, nodes]) =>
    [id, nodes.map((node) => node.id).sort()] as const
  );
  return [value, context, status, output, Object.fromEntries(history)];
}

/** Compares plain values without `keyOf`, so that replay can expose a bug in the search's keys. */
function isEqual(one: unknown, other: unknown): boolean {
  if (Object.is(one, other)) return true;
  if (!one || !other || typeof one !== "object" || typeof other !== "object") return false;
  if (Array.isArray(one) !== Array.isArray(other)) return false;
  const left = new Map(Object.entries(other));
  for (const [name, value] of Object.entries(one)) {
    if (!left.has(name) || !isEqual(value, left.get(name))) return false;
    left.delete(name);
  }
  return left.size === 0;
}

// Confirming counterexamples.

/**
 * Replays a counterexample through XState alone, checking the property at every step.
 *
 * @throws {Error} unless the property is first violated in the last step, with the same
 * explanation. Search and replay then disagree, so the result cannot be trusted.
 */
export function confirmByReplay(
  system: System,
  properties: Properties,
  found: Counterexample,
): void {
  const why = contradictionIn(replay(system, found.path), properties, found);
  if (why === undefined) return;
  const moves = found.path.length > 0 ? `by the path ${found.path.join(" ")}` : "at the start";
  throw new Error(
    `The search violates "${found.property}" ${moves}, but its replay through XState does not: ` +
      `${why}; does a rule read anything besides the state?`,
  );
}

/** How a replay contradicts a counterexample, or undefined if it confirms the counterexample. */
function contradictionIn(
  replay: Replay,
  properties: Properties,
  found: Counterexample,
): string | undefined {
  const { impossible } = replay;
  if (impossible) {
    return `step ${impossible.step}, "${impossible.name}", cannot happen, because ${impossible.why}`;
  }
  if (found.inTerminalState && !replay.isTerminal()) return "its last state is not terminal";
  const verdicts = resultsAlong(replay, properties, found).map((outcome) =>
    properties.always[outcome?.violation?.property ?? -1] === found.property
      ? outcome!.violation!.why
      : undefined
  );
  const first = verdicts.findIndex((why) => why !== undefined);
  if (first < 0) return "the property holds in every step";
  if (first < verdicts.length - 1) {
    return first === 0 ? "it breaks at the start" : `it breaks in step ${first} already`;
  }
  return verdicts[first] === found.why ? undefined : `it says that ${verdicts[first]}`;
}

/** The property results for the initial state, each step, and the terminal state if any. */
function resultsAlong(
  { start, transitions }: Replay,
  properties: Properties,
  { property, inTerminalState }: Counterexample,
): (PropertyResults | undefined)[] {
  const isChecked = (index: number) => properties.always[index] === property;
  const { history } = properties;
  const steps = withHistory(history, transitions);
  const first = inHistory(start, initialValuesOf(history));
  return [
    properties.onInitialState?.(first, isChecked),
    ...steps.map((step) => properties.onTransition(step, () => true, isChecked)),
    ...inTerminalState
      ? [properties.onTerminalState?.(steps.at(-1)?.after ?? first, isChecked)]
      : [],
  ];
}

// Encoding of a path as one word, for a command line, a test, or a URL fragment.

/** A path, with the name of the system that it belongs to. */
export interface Trail {
  /** Name of the system. */
  readonly system: string;
  /** The name of a variant of the system, such as a mutant. */
  readonly variant?: string;
  /** Names of moves, from the first state. */
  readonly path: readonly string[];
}

/**
 * Encodes a path as comma-separated move names. Everything except letters, digits, `.`, `_` and `-`
 * is percent-encoded, so the result is safe in shells and URLs.
 *
 * @throws {URIError} for an empty move name, or a name with a lone surrogate.
 */
export function encodePath(path: readonly string[]): string {
  if (path.includes("")) throw new URIError("A move without a name cannot stand in a path");
  return path.map(encodeName).join(",");
}

/**
 * Decodes a path into move names. White space is ignored, so a path may span lines.
 *
 * @throws {URIError} for a malformed path. The message identifies the invalid name.
 */
export function decodePath(text: string): string[] {
  const plain = text.replace(/\s+/g, "");
  if (plain === "") return [];
  return plain.split(",").map((name, at) => {
    if (name === "") throw new URIError(`name ${at + 1} of the path is empty`);
    return decodeName(name, `name ${at + 1} of the path`);
  });
}

/** A trail as `system/path` or `system/variant/path`, encoded like a path. */
export function encodeTrail({ system, variant, path }: Trail): string {
  const place = variant === undefined ? [system] : [system, variant];
  return [...place.map(encodeName), encodePath(path)].join("/");
}

/**
 * Parses the output of {@link encodeTrail}. Everything before a `#` is skipped, so a whole URL will
 * do.
 *
 * @throws {URIError} for a malformed trail.
 */
export function decodeTrail(text: string): Trail {
  const parts = text.replace(/\s+/g, "").replace(/^[^#]*#/, "").split("/");
  const [system, variant, more] = parts.slice(0, -1);
  if (system === undefined || more !== undefined) {
    throw new URIError("a trail is SYSTEM/PATH or SYSTEM/VARIANT/PATH");
  }
  return {
    system: decodeName(system, "the name"),
    ...variant !== undefined && { variant: decodeName(variant, "the name") },
    path: decodePath(parts.at(-1)!),
  };
}

/** Percent-encodes a name, including the shell characters that `encodeURIComponent` skips, but not `+`. */
function encodeName(name: string): string {
  try {
    return encodeURIComponent(name).replaceAll("%2B", "+").replace(
      /[!'()*~]/g,
      (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
    );
  } catch {
    throw new URIError(`${JSON.stringify(name)} has a lone surrogate and cannot be encoded`);
  }
}

function decodeName(text: string, what: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new URIError(
      `${what}, ${text}, has a % that two hexadecimal digits of UTF-8 must follow`,
    );
  }
}

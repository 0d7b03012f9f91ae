/**
 * Replays paths independently of the search: XState's own `initialTransition` and `transition` on
 * whole snapshots, with no interning, memoization or symmetry. A counterexample is reported only if
 * it happens here, too.
 *
 * @module
 */
import {
  type AnyMachineSnapshot,
  type AnyStateMachine,
  initialTransition,
  transition,
} from "xstate";
import type { ActorStep } from "./actor_network.ts";
import { messageName } from "./message_set.ts";
import { ModelError } from "./model_error.ts";
import { keyOf } from "./plain_values.ts";
import type { Counterexample, Properties, PropertyResults, Transition } from "./properties.ts";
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
} from "./system.ts";

/** One step of a replay. */
export interface ReplayedTransition extends Transition {
  /** Who took which event. */
  readonly deliveries: readonly Delivery[];
  /** For each delivery, the state of its actor when it came. */
  readonly receivers: readonly LocalState[];
  /** The actor that sent what was delivered, where it is a message. */
  readonly from?: string;
}

/** The step of a path that cannot happen. */
export interface ImpossibleStep {
  /** Its place on the path, from 1. */
  readonly step: number;
  /** Its name. */
  readonly name: string;
  /** Why it is not enabled, in a few words. */
  readonly why: string;
}

/** An event of a move that its actor does not take. */
export interface Refusal extends Message {
  /** The name of the move. */
  readonly move: string;
  /** The state of the actor when the event came. */
  readonly state: LocalState;
}

/** What became of a path. */
export interface Replay {
  /** The first state. */
  readonly start: GlobalState;
  /** The steps, as far as they can happen. */
  readonly transitions: readonly ReplayedTransition[];
  /** The step that cannot happen, if one cannot. */
  readonly impossible?: ImpossibleStep;
  /** Names of the moves that are enabled after the last step. */
  possible(): string[];
  /** The steps that can follow and change something, those that do not, and the refused events. */
  outlook(): {
    readonly steps: ReplayedTransition[];
    readonly stutters: ReplayedTransition[];
    readonly refusals: Refusal[];
  };
  /** Whether only faults can change the last state. */
  isTerminal(): boolean;
}

/**
 * Plays a path of named moves from the first state.
 *
 * @param path Names of moves.
 * @throws {ModelError} for a machine that fails on entering its first state.
 */
export function replay(system: System, path: readonly string[]): Replay {
  return play({ moves: system.moves, start: initialSnapshots(system), respond }, path);
}

/**
 * {@link replay} for many paths that begin alike, as when someone walks through a system: XState is
 * asked once for each snapshot and event. Events must be plain values, as in a search. No
 * counterexample is confirmed by it.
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
      const [responses, key] = [known.get(local)!, keyOf(event)];
      if (!responses.has(key)) responses.set(key, respond(local, event));
      return responses.get(key);
    },
  };
  return (path) => play(player, path);
}

/** The next snapshot of an actor and the actions on the way; undefined if it refuses the event. */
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
      const [refusals, content]: [Refusal[], unknown] = [[], contentOf(end)];
      const [steps, stutters]: [ReplayedTransition[], ReplayedTransition[]] = [[], []];
      for (const next of possibleSteps(player, end, refusals)) {
        (isEqual(content, contentOf(next.end)) ? stutters : steps).push(next.step);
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
  /** By name: a message stays sent. */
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

/** The moves of the system, and the arrival of whatever was sent. */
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
    for (let delivery = waiting.shift(); delivery !== undefined; delivery = waiting.shift()) {
      const { to, event, lossy } = delivery;
      const local = globalStateIn(end).local(to) as AnyMachineSnapshot;
      const response = player.respond(local, event);
      if (response === undefined) {
        unheard = `${to} does not take "${event.type}" in state ${JSON.stringify(local.value)}`;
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

/** What an actor emits as it takes an event; nothing where it refuses the event. */
export function emittedBy(state: LocalState, event: Event): Event[] {
  const snapshot = state as AnyMachineSnapshot;
  return emittedIn(transition(snapshot.machine, snapshot, event)[1]);
}

/** What the actors do in a transition, in order. Of the state, it reads only those actors. */
export function actorStepsOf({ move, before }: Transition): ActorStep[] {
  const steps: ActorStep[] = [];
  const waiting = [...move.plan(before) ?? []];
  for (let delivery = waiting.shift(); delivery !== undefined; delivery = waiting.shift()) {
    const { to: actor, event } = delivery;
    const state = steps.findLast((step) => step.actor === actor)?.after ?? before.local(actor);
    const [after, actions] = respond(state as AnyMachineSnapshot, event) ?? [];
    if (after === undefined) continue;
    const sent = emittedIn(actions!);
    steps.push({ actor, machine: after.machine.id, event, before: state, after, sent });
    waiting.unshift(...sent.flatMap((message) => routed(delivery!, message)));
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
  const states = Object.values(locals).map(({ value, context, status, output, historyValue }) => {
    const history = Object.entries(historyValue).map(([id, nodes]) =>
      [id, nodes.map((node) => node.id).sort()] as const
    );
    return [value, context, status, output, Object.fromEntries(history)];
  });
  return [states, Object.keys(sent).sort()];
}

/** Compares plain values without the keys of the search, so that a fault in those would show. */
function isEqual(one: unknown, other: unknown): boolean {
  if (Object.is(one, other)) return true;
  if (!one || !other || typeof one !== "object" || typeof other !== "object") return false;
  if (Array.isArray(one) !== Array.isArray(other)) return false;
  const left = new Map(Object.entries(other));
  for (const [name, value] of Object.entries(one)) {
    if (!isEqual(value, left.get(name)) || !left.delete(name)) return false;
  }
  return left.size === 0;
}

// Confirming counterexamples.

/**
 * Plays a counterexample again through XState alone, and asks the property of every step.
 *
 * @throws {Error} where the property does not break in the last step, in the same words, and in no
 * step before: then search and replay contradict each other, and nothing can be believed.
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
    `The search breaks "${found.property}" ${moves}, but its replay through XState does not: ` +
      `${why}; has a rule another input than the state?`,
  );
}

/** What is wrong with a counterexample that was played again, or undefined. */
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

/** What is said of the first state, of each step, and of the last state if it is terminal. */
function resultsAlong(
  { start, transitions }: Replay,
  properties: Properties,
  { property, inTerminalState }: Counterexample,
): (PropertyResults | undefined)[] {
  const isChecked = (index: number) => properties.always[index] === property;
  const last = transitions.at(-1)?.after ?? start;
  return [
    properties.onInitialState?.(start, isChecked),
    ...transitions.map((transition) => properties.onTransition(transition, () => true, isChecked)),
    ...inTerminalState ? [properties.onTerminalState?.(last, isChecked)] : [],
  ];
}

// A path as one word: for a command line, a test, or the fragment of a URL.

/** A path and the system it leads through. */
export interface Trail {
  /** Name of the system, such as a scope. */
  readonly system: string;
  /** Name of what is changed in the system, such as a mutant. */
  readonly variant?: string;
  /** Names of moves, from the first state. */
  readonly path: readonly string[];
}

/**
 * The names of a path with commas between them. Of letters, digits and `.` `_` `-` each stands for
 * itself, all else is percent-encoded: neither a shell nor an address reads anything into it.
 *
 * @throws {URIError} for a move without a name, or with half a character in its name.
 */
export function encodePath(path: readonly string[]): string {
  if (path.includes("")) throw new URIError("A move without a name cannot stand in a path");
  return path.map(encodeName).join(",");
}

/**
 * The names of a path. White space in the text has no meaning: a path may be broken into lines.
 *
 * @throws {URIError} for a text that is no path, with the name that is wrong.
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
 * Parses a trail. Everything before a `#` is skipped, so a whole URL will do.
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

/** `encodeURIComponent` leaves some characters alone that a shell reads. */
function encodeName(name: string): string {
  try {
    return encodeURIComponent(name).replace(
      /[!'()*~]/g,
      (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
    );
  } catch {
    throw new URIError(`${JSON.stringify(name)} has half a character in it: no text can carry it`);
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

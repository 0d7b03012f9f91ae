/**
 * The interface through which searches and log replay access the states of a machine or a system.
 *
 * @module
 */
import type { ChartCoverage } from "../coverage.ts";
import type { Event, LocalState } from "../system.ts";

/** A readable description of one actor in one state. */
export interface ActorDescription {
  /** The name of the actor; empty for the root machine. */
  readonly actor: string;
  /** The actor's innermost active states, such as `bold.on, italic.off`. */
  readonly state: string;
  /** The text of each field of the actor's context. */
  readonly context: Readonly<Record<string, string>>;
}

/** One line of a log. */
export interface LoggedEvent {
  /** The event; or the name of a move as its `type`. */
  readonly event: Event;
  /** The receiving actor. Default: the root machine, or else any actor that accepts the event. */
  readonly actor?: string;
  /** The machine's state after the event, in the form accepted by `matches`. */
  readonly state?: string | object;
}

/** A transition that explains a line of a log. */
export interface LoggedStep {
  readonly move: string;
  readonly to: number;
  /** The types of the events that actors exchanged during the step. A log may also list them. */
  readonly echoes: readonly string[];
}

/** A state space with numbered states; 0 is the initial state. Properties read a `State`. */
export interface SearchSpace<State> {
  readonly name: string;
  /** How many states were found. */
  readonly size: number;
  /** The names of the moves that were found, by number. */
  readonly moves: readonly string[];
  /** The estimated fractions of the budget used so far. At 1, a search stops as incomplete. */
  readonly used: { readonly time: number; readonly memory: number };
  /** True if states that differ only in the order of a map, set or object were merged. */
  readonly ignoredOrder?: boolean;
  /** Why states may be missing though the search has ended. */
  readonly doubt?: string | undefined;
  /** Calls `visit` with the move number and the target state of each transition from state `at`. */
  expand(at: number, visit: (move: number, to: number) => void): void;
  /** The state as properties see it. Misspelled state names throw. Valid until the next call. */
  view(at: number): State;
  /** A field of a state that was mutated in place after the state was stored, if any. */
  changedField?(at: number): string | undefined;
  status(at: number): "active" | "done" | "error";
  /** The rule and its error, for a state in which a throwing rule has ended the machine. */
  fault?(at: number): string | undefined;
  /** True for a move in which a guard read the unknown value, so that its answer was guessed. */
  isGuessed?(move: number): boolean;
  /** A text that is equal for states with the same active chart states. */
  chartStates(at: number): string;
  /** Describes each actor in state `at`. `show` formats a context value. */
  describe(at: number, show?: (value: unknown) => string): ActorDescription[];
  /** Replays a path without caches, and returns its last state; undefined if it is impossible. */
  play(path: readonly string[]): State | undefined;
  charts(): ChartCoverage[];
  /** The assumptions behind the results so far, one sentence each. */
  assumptions(): string[];
  /** The part of the state with the most distinct values, if one explains the number of states. */
  growth?(): string | undefined;
  /** True for a move that need never happen, such as a fault. */
  isOptional?(move: number): boolean;
  /** The name of a move without its values. */
  actionOf(move: number): string;
}

/** A {@link SearchSpace} with the extra operations needed to replay logs and follow paths. */
export interface StateSpace<State> extends SearchSpace<State> {
  /** The snapshot of each machine, by the name of its actor. */
  snapshots(at: number): Record<string, LocalState>;
  /** The types of the events that actors sent each other at the start. */
  readonly firstEchoes: readonly string[];
  /** Whether state `at` matches the `state` of a log line. */
  isIn(at: number, line: LoggedEvent): boolean;
  /** The transitions from a state that match the event of a log line. */
  follow(at: number, line: LoggedEvent): LoggedStep[];
  /** The transitions of a state that a log may leave out. */
  hidden(at: number): LoggedStep[];
  /** Why a state does not allow a log line, if a specific reason is known. */
  obstacle(at: number, line: LoggedEvent): string | undefined;
}

/** The states of all charts as a text, without the contexts. */
export function chartStates(actors: readonly ActorDescription[]): string {
  return actors.map(({ actor, state }) => `${actor} ${state}`).join();
}

/** An actor id or an event type, with any XState-generated actor number removed. */
export function anonymous(name: string): string {
  return name.replace(/(?<=^|^xstate\..*\.)x:\d+$/, "x:");
}

/** Formats an assumption by replacing `%` with the names. Returns nothing if there are no names. */
export function about(names: Iterable<string>, sentence: string): string[] {
  const list = [...new Set(names)].join(", ");
  return list === "" ? [] : [sentence.replace("%", () => list)];
}

/** The assumption about the custom actions that were not run, if there are any. */
export function skippedText(names: Iterable<string | undefined>): string[] {
  const shown = Array.from(names, (name) => name ?? "inline functions");
  return about(shown, 'custom actions change no state: % (else see "runActions")');
}

/** Why the machine has ended with an error in a state; undefined if it has not. */
export function errorIn(space: SearchSpace<unknown>, at: number): string | undefined {
  if (space.status(at) !== "error") return undefined;
  return space.fault?.(at) ?? "an actor fails, and no onError handles the error";
}

/**
 * The states of a user's machine or system, numbered as they are found: what a search and the
 * replay of a log need to know of either.
 *
 * @module
 */
import type { ChartCoverage } from "../coverage.ts";
import type { Event, LocalState } from "../system.ts";

/** One actor in one state, for people. */
export interface ActorDescription {
  /** Its name; empty for the machine itself. */
  readonly actor: string;
  /** Its innermost active states, such as `bold.on, italic.off`. */
  readonly state: string;
  /** The text of each field of its context. */
  readonly context: Readonly<Record<string, string>>;
}

/** One line of a log. */
export interface LoggedEvent {
  /** The event; or the name of a move as its `type`. */
  readonly event: Event;
  /** The actor that got it. Default: the machine itself, else any actor that takes it. */
  readonly actor?: string;
  /** The state that the machine was in afterwards, as `matches` takes it. */
  readonly state?: string | object;
}

/** A transition that explains a line of a log. */
export interface LoggedStep {
  readonly move: string;
  readonly to: number;
  /** The types of the events that actors sent each other meanwhile: a log may have these, too. */
  readonly echoes: readonly string[];
}

/** States by their numbers; 0 is the first. `State` is what properties read. */
export interface SearchSpace<State> {
  readonly name: string;
  /** How many states were found. */
  readonly size: number;
  /** The names of the moves that were found, by number. */
  readonly moves: readonly string[];
  /** Estimates of what was used so far; at 1 a search takes the states to have no end. */
  readonly used: { readonly time: number; readonly memory: number };
  /** True if states were merged that differ by the order within a map, a set or an object. */
  readonly ignoredOrder?: boolean;
  /** Why states may be missing though the search has ended. */
  readonly doubt?: string | undefined;
  /** Finds the transitions of a state. */
  expand(at: number, visit: (move: number, to: number) => void): void;
  /** A state as properties read it, which throws for a misspelled name. Valid until the next call. */
  view(at: number): State;
  /** A field of a state that has been changed in place since. */
  changedField?(at: number): string | undefined;
  status(at: number): "active" | "done" | "error";
  /** The same text for states whose charts are in the same states. */
  chartStates(at: number): string;
  /** @param show Writes a value of a context. */
  describe(at: number, show?: (value: unknown) => string): ActorDescription[];
  /** The state after a path, without anything that was remembered; undefined if it is impossible. */
  play(path: readonly string[]): State | undefined;
  charts(): ChartCoverage[];
  /** What the results so far lean on, a sentence each. */
  assumptions(): string[];
  /** What has the most values, if anything is to blame for many states. */
  growth?(): string | undefined;
  /** True for a move that need never happen, such as a fault. */
  isOptional?(move: number): boolean;
  /** The name of a move without the values that it brings. */
  actionOf(move: number): string;
}

/** The same, with what a log and a walk need. */
export interface StateSpace<State> extends SearchSpace<State> {
  /** The snapshot of each machine, by the name of its actor. */
  snapshots(at: number): Record<string, LocalState>;
  /** The types of the events that actors sent each other at the start. */
  readonly firstEchoes: readonly string[];
  /** Whether a state is the `state` of a line. */
  isIn(at: number, line: LoggedEvent): boolean;
  /** The transitions of a state that the event of a line of a log stands for. */
  follow(at: number, line: LoggedEvent): LoggedStep[];
  /** The transitions of a state that a log may leave out. */
  hidden(at: number): LoggedStep[];
  /** Why a state does not allow a line, if more can be said than that. */
  obstacle(at: number, line: LoggedEvent): string | undefined;
}

/** The states of all charts as a text, without the contexts. */
export function chartStates(actors: readonly ActorDescription[]): string {
  return actors.map(({ actor, state }) => `${actor} ${state}`).join();
}

/** The id of an actor, or the type of an event about it, without a number that XState made up. */
export function anonymous(name: string): string {
  return name.replace(/(?<=^|^xstate\..*\.)x:\d+$/, "x:");
}

/** An assumption about some names, which stand in place of its `%`; none without names. */
export function about(names: Iterable<string>, sentence: string): string[] {
  const list = [...new Set(names)].join(", ");
  return list === "" ? [] : [sentence.replace("%", () => list)];
}

/** What is assumed of the custom actions with these names, if there are any. */
export function skippedText(names: Iterable<string | undefined>): string[] {
  const shown = Array.from(names, (name) => name ?? "inline functions");
  return about(shown, 'custom actions change no state: % (else see "runActions")');
}

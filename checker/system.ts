/**
 * What can be explored: XState machines composed into one system.
 *
 * @module
 */

/** An XState machine, as `createMachine` or `setup` makes it. */
export interface Machine {
  /** Its name, in messages. */
  readonly id: string;
  /** The table it was made from. */
  readonly config: object;
  /** Its named rules. */
  readonly implementations: {
    readonly actions: Readonly<Record<string, unknown>>;
    readonly guards: Readonly<Record<string, unknown>>;
  };
}

/** The local state of an actor: what a rule reads of an XState snapshot. Deeply frozen. */
export interface LocalState {
  /** The active states of the chart, by name. */
  readonly value: string | object;
  /** The extended state: plain data of the type that the machine declares. */
  // deno-lint-ignore no-explicit-any -- each machine has a context of its own
  readonly context: any;
  /** Whether the actor still takes events. */
  readonly status: "active" | "done" | "error" | "stopped";
  /** Whether the chart is in a state, or in all states of a value such as `{ region: "on" }`. */
  matches(value: string | object): boolean;
  /** Whether a state with a tag is active. */
  hasTag(tag: string): boolean;
  /** Whether the actor takes an event, guards included. */
  can(event: Event): boolean;
}

/** What an actor takes: plain data with a name. */
export interface Event {
  /** Name of the event. */
  readonly type: string;
  /** Its payload. */
  readonly [field: string]: unknown;
}

/**
 * The state of a whole system, seen through the names of its actors. What a rule reads here is
 * remembered, so a rule must have no other input.
 */
export interface GlobalState {
  /** The local state of one actor. */
  local(actor: string): LocalState;
  /**
   * A part of it: plain data made by a pure function, which must be the same function each time. A
   * rule that reads only parts is asked once for all states that differ in the rest.
   */
  part<T>(actor: string, of: (state: LocalState) => T): T;
}

/** One event for one actor. */
export interface Delivery {
  /** Name of the actor. */
  readonly to: string;
  /** The event, as plain data. */
  readonly event: Event;
  /**
   * Who receives what `to` emits (XState's `emit`), by the type of the event, and what the receivers
   * emit in turn: `{ ask: "server", answer: "client" }`. It arrives in the same step, with the name
   * of its sender as `from`. An event without a route leaves the system.
   */
  readonly routes?: Readonly<Record<string, string | readonly string[]>>;
  /** Whether a routed event that is refused is lost; otherwise the move cannot happen. */
  readonly lossy?: boolean;
}

/** The deliveries of an event that an actor emits. A route is used up, so that every chain ends. */
export function routed(
  { to: from, routes = {}, lossy = false }: Delivery,
  sent: Event,
): Delivery[] {
  const { [sent.type]: receivers = [], ...rest } = routes;
  const onward = Object.keys(rest).length > 0 && { routes: rest };
  return [receivers].flat().map((to) => ({ to, event: { ...sent, from }, lossy, ...onward }));
}

/** One thing that can happen: one or more actors take an event, all of them or none. */
export interface Move {
  /** A unique name: paths consist of these. */
  readonly name: string;
  /** A fault is done to the system; a system without any other move left is terminal. */
  readonly fault?: boolean;
  /** Who takes which event in this state, or undefined where the move cannot happen. */
  plan(state: GlobalState): readonly Delivery[] | undefined;
}

/** A message, as the params of a custom action named `send`. */
export interface Message {
  /** The receiving actor. */
  readonly to: string;
  /** What it receives. */
  readonly event: Event;
}

/** Other names for actors: a permutation of some of them. Actors not named keep their names. */
export type Renaming = Readonly<Record<string, string>>;

/** A composition of XState machines that can be explored. */
export interface System {
  /** Name of the system. */
  readonly name: string;
  /** The actors, by name. Actors that share a machine share its interned states. */
  readonly actors: Readonly<Record<string, Machine>>;
  /** What can happen, in the order in which it is tried. Deliveries of messages come after these. */
  readonly moves: readonly Move[];
  /**
   * Which actors are interchangeable: the generators of a group of renamings. States that differ
   * by a renaming only are explored once. Machines, moves and properties must treat all these
   * names alike: what is seen to make a difference is a ModelError.
   */
  readonly symmetry?: readonly Renaming[];
}

/** A global state, given the local state of each actor. */
export function globalStateOf(local: (actor: string) => LocalState): GlobalState {
  return { local, part: (actor, of) => of(local(actor)) };
}

/**
 * Returns the same function for the same name, because parts of states are cached by the identity
 * of their function.
 */
export function memoizeByName<T>(make: (name: string) => T): (name: string) => T {
  const known = new Map<string, T>();
  return (name) => {
    const one = known.get(name) ?? make(name);
    known.set(name, one);
    return one;
  };
}

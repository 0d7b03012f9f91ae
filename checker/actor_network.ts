/**
 * Runs machines one step at a time, with their messages really in flight. A search needs every move
 * beforehand; here actors come and go, so that a run can be as long and as large as one likes.
 *
 * @module
 */
import {
  type AnyMachineSnapshot,
  type AnyStateMachine,
  initialTransition,
  transition,
} from "xstate";
import { emittedIn } from "./replay.ts";
import { type Delivery, type Event, type LocalState, type Machine, routed } from "./system.ts";

/** An event that an actor has taken. */
export interface ActorStep {
  /** The name of the actor. */
  readonly actor: string;
  /** The id of its machine. */
  readonly machine: string;
  /** What it took. */
  readonly event: Event;
  /** Its state before the event. */
  readonly before: LocalState;
  /** Its state after the event. */
  readonly after: LocalState;
  /** What it emitted, whether or not that has a route. */
  readonly sent: readonly Event[];
}

const initialSnapshots = new WeakMap<Machine, AnyMachineSnapshot>();

/** Actors by name. XState's `transition` is the only definition of their steps. */
export class ActorNetwork {
  readonly #snapshots = new Map<string, AnyMachineSnapshot>();
  readonly #onStep: (step: ActorStep) => void;

  /** `onStep` is called for every event that changes an actor or makes it send. */
  constructor(onStep: (step: ActorStep) => void) {
    this.#onStep = onStep;
  }

  /** Starts an actor. */
  spawn(name: string, machine: Machine): void {
    const initial = initialSnapshots.get(machine) ??
      initialTransition(machine as AnyStateMachine)[0] as AnyMachineSnapshot;
    initialSnapshots.set(machine, initial);
    this.#snapshots.set(name, initial);
  }

  /** Ends an actor, which loses its state. */
  remove(name: string): void {
    this.#snapshots.delete(name);
  }

  /** The state of an actor; `undefined` if there is none with this name. */
  local(name: string): LocalState | undefined {
    return this.#snapshots.get(name) as LocalState | undefined;
  }

  /**
   * Gives an event to an actor.
   *
   * @returns The messages that it sends along the routes of the delivery, which are the caller's to
   * deliver; `undefined` if the actor does not exist, or refuses or ignores the event.
   */
  give(delivery: Delivery): Delivery[] | undefined {
    const { to: actor, event } = delivery;
    const before = this.#snapshots.get(actor);
    if (before === undefined) return undefined;
    const [after, actions] = transition(before.machine, before, event);
    if (after.status === "error") throw after.error;
    const sent = emittedIn(actions);
    if (after === before && sent.length === 0) return undefined;
    this.#snapshots.set(actor, after);
    this.#onStep({ actor, machine: before.machine.id, event, before, after, sent } as ActorStep);
    return sent.flatMap((message) => routed(delivery, message));
  }
}

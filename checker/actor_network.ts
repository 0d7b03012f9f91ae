/**
 * Runs machines one step at a time, with their messages really in flight. A search needs every move
 * beforehand; here actors come and go, so that a run can be as long and as large as one likes.
 *
 * @module
 */
import { type AnyActorRef, type AnyStateMachine, createActor } from "xstate";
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

/** Running XState actors by name. They send by emitting, and never wait for anything. */
export class ActorNetwork {
  readonly #actors = new Map<string, AnyActorRef>();
  readonly #onStep: (step: ActorStep) => void;
  #sent: Event[] = [];

  /** `onStep` is called for every event that changes an actor or makes it send. */
  constructor(onStep: (step: ActorStep) => void) {
    this.#onStep = onStep;
  }

  /** Starts an actor. */
  spawn(name: string, machine: Machine): void {
    const actor = createActor(machine as AnyStateMachine);
    actor.on("*", (event) => this.#sent.push(event));
    // Without a subscriber XState would report an error later, outside of the step.
    actor.subscribe({ error() {} });
    this.#actors.set(name, actor.start());
  }

  /** Ends an actor, which loses its state. */
  remove(name: string): void {
    this.#actors.delete(name);
  }

  /** The state of an actor; `undefined` if there is none with this name. */
  local(name: string): LocalState | undefined {
    return this.#actors.get(name)?.getSnapshot();
  }

  /**
   * Gives an event to an actor.
   *
   * @returns The messages that it sends along the routes of the delivery, which are the caller's to
   * deliver; `undefined` if the actor does not exist, or refuses or ignores the event.
   * @throws What a guard or an action of the actor throws.
   */
  give(delivery: Delivery): Delivery[] | undefined {
    const { to: actor, event } = delivery;
    const running = this.#actors.get(actor);
    if (running === undefined) return undefined;
    const before = running.getSnapshot();
    const sent: Event[] = this.#sent = [];
    running.send(event);
    const after = running.getSnapshot();
    if (after.status === "error") throw after.error;
    if (after === before && sent.length === 0) return undefined;
    this.#onStep({ actor, machine: before.machine.id, event, before, after, sent });
    return sent.flatMap((message) => routed(delivery, message));
  }
}

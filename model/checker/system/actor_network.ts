/**
 * Runs machines one step at a time, with explicit messages in flight. Unlike a search, which needs
 * every move in advance, a network can add and remove actors, so a run can have any length and
 * size.
 *
 * @module
 */
import { type AnyActorRef, type AnyStateMachine, createActor } from "xstate";
import type { Event, LocalState, Machine } from "./system.ts";

/** An event that an actor has processed. Actors take events of type `Taken`, and emit `Sent`. */
export interface ActorStep<Taken = Event, Sent = Taken> {
  /** The name of the actor. */
  readonly actor: string;
  /** The id of the actor's machine. */
  readonly machine: string;
  /** The event that the actor processed. */
  readonly event: Taken;
  /** The actor's state before the event. */
  readonly before: LocalState;
  /** The actor's state after the event. */
  readonly after: LocalState;
  /** The events that the actor emitted, including events without a route. */
  readonly sent: readonly Sent[];
  /**
   * Set by a search if the event only makes the actor send. A rule that then leaves `before` and
   * `after` unread is memoized on what is sent, instead of on the actor's whole state.
   */
  readonly isQuery?: true;
}

/**
 * A set of running XState actors, by name. Actors send by emitting events and never block. They take
 * events of type `Taken`, and emit `Sent`.
 */
export class ActorNetwork<Taken extends { readonly type: string } = Event, Sent = Taken> {
  /** The machines that have run, also those of removed actors. */
  readonly machines: Set<Machine> = new Set();
  /** XState's definitions of the transitions that any actor has taken. */
  readonly taken: Set<object> = new Set();
  readonly #actors = new Map<string, AnyActorRef>();
  readonly #onStep: (step: ActorStep<Taken, Sent>) => void;
  #sent: Sent[] = [];

  /** `onStep` is called for every event that changes an actor or makes it send. */
  constructor(onStep: (step: ActorStep<Taken, Sent>) => void) {
    this.#onStep = onStep;
  }

  /** Starts an actor, in its first state or in one that {@link save} has returned. */
  spawn(name: string, machine: Machine, saved?: object): void {
    this.machines.add(machine);
    const actor = createActor(machine as AnyStateMachine, {
      ...saved && { snapshot: saved as never },
      inspect: (event) => {
        if (event.type !== "@xstate.microstep") return;
        for (const transition of event._transitions) this.taken.add(transition);
      },
    });
    actor.on("*", (event) => this.#sent.push(event));
    // Without a subscriber XState would report an error later, outside of the step.
    actor.subscribe({ error() {} });
    this.#actors.set(name, actor.start());
  }

  /** The state of an actor that exists, only to start another actor from. */
  save(name: string): object {
    return this.#actors.get(name)!.getPersistedSnapshot();
  }

  /** Removes an actor and discards its state. */
  remove(name: string): void {
    this.#actors.delete(name);
  }

  /** The state of an actor; `undefined` if there is none with this name. */
  local(name: string): LocalState | undefined {
    return this.#actors.get(name)?.getSnapshot();
  }

  /** Is there an actor with this name? */
  has(name: string): boolean {
    return this.#actors.has(name);
  }

  /** The tags of an actor's active states. Empty if there is no actor with this name. */
  tagsOf(name: string): ReadonlySet<string> {
    return this.#actors.get(name)?.getSnapshot().tags ?? new Set();
  }

  /**
   * Delivers an event to an actor.
   *
   * @returns The events that the actor emits, which the caller must deliver; `undefined` if the actor does not exist, or neither changes nor emits anything.
   * @throws Any error thrown by a guard or an action of the actor.
   */
  give(actor: string, event: Taken): readonly Sent[] | undefined {
    const running = this.#actors.get(actor);
    if (running === undefined) return undefined;
    const before = running.getSnapshot();
    const sent: Sent[] = [];
    this.#sent = sent;
    running.send(event);
    const after = running.getSnapshot();
    if (after.status === "error") throw after.error;
    if (after === before && sent.length === 0) return undefined;
    this.#onStep({ actor, machine: before.machine.id, event, before, after, sent });
    return sent;
  }
}

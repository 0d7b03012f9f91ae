/**
 * Runs a user's machine and its actors with XState's `createActor`, and can restore any earlier
 * state. Timers, promises, callbacks and observables are replaced by stand-ins that wait for a
 * move. All code that depends on XState's actor internals is in this module.
 *
 * @module
 */
import { type AnyStateMachine, createActor } from "xstate";
import { invokedName } from "../chart_parts.ts";
import { ModelError } from "../model_error.ts";
import type { Event } from "../system.ts";
import { InternalEvents } from "./internal_events.ts";
import { ObservedMachine, type Observer, type Untyped } from "./observed_machine.ts";
import { type Region, Regions } from "./regions.ts";
import type { Environment, Outcomes } from "./specification.ts";
import { FieldWriter } from "./state_field.ts";
import type { Place, StepRecord } from "./step_record.ts";
import { holdsUnknown, isComputedFromUnknown, unknownUses, watched } from "./unknown.ts";
import { displayed } from "./value_text.ts";

/** An XState actor, including its private fields. */
export type Actor = Untyped;

/** The kind of an actor's logic. A reducer is any pure logic, such as that of `fromTransition`. */
export type ActorKind = "machine" | "reducer" | "promise" | "observable" | "events" | "callback";

/** Whether actors of a kind are executed. Other kinds are replaced, and driven by moves. */
export function isRun(kind: ActorKind): boolean {
  return kind === "machine" || kind === "reducer";
}

/** The properties of an actor that never change. */
export interface ActorFacts {
  readonly kind: ActorKind;
  /** The actor's name in moves, prefixed by its parents' names. The root's name is empty. */
  readonly name: string;
  /** The id of the actor's logic. Actors that behave the same share an id. */
  readonly logic: number;
  /** The key in `outcomes` that applies to this actor. */
  readonly offer: string | undefined;
}

/** An event that is delivered by a later move: a delayed event, or a child machine's done event. */
export interface WaitingEvent {
  readonly source: Actor;
  readonly target: Actor;
  readonly event: Event;
  /** The delay in milliseconds. Absent for a child's done event. */
  readonly delay?: number;
  /** The id by which the event can be cancelled. */
  readonly id?: string | undefined;
  /** True once the event can no longer be cancelled. */
  readonly isForgotten?: boolean;
}

/** The internal state of an XState actor between two events. */
export interface SavedActor {
  readonly actor: Actor;
  readonly snapshot: Untyped;
  readonly status: number;
  readonly mailbox: unknown;
  readonly observers: readonly unknown[];
}

/** A saved state of all actors that can be restored. The root is the first actor. */
export interface Checkpoint {
  readonly actors: readonly SavedActor[];
  readonly waiting: readonly WaitingEvent[];
  readonly registered: ReadonlyMap<string, Actor>;
}

const RUNNING = 1;

/** Whether an actor was started, and has not ended. */
export function isRunning(actor: Actor): boolean {
  return actor._processingStatus === RUNNING;
}

/** The event that gives a stand-in actor its next snapshot. */
export const SETTLE = "xstate.settle";

/** The actors of one machine. */
export class ActorSystem implements Observer {
  record: StepRecord | undefined;
  keepsUnknown = false;
  readonly blindRules = new Set<string>();
  readonly skippedActions = new Set<string | undefined>();
  readonly internalEvents = new InternalEvents();
  /** The observed copy of each machine started so far, keyed by the original. */
  readonly machines = new Map<unknown, ObservedMachine>();
  /** The keys that `outcomes` may use for the actors seen so far. */
  readonly offerNames = new Set<string>();
  readonly facts = new WeakMap<Actor, ActorFacts>();
  /** For each root snapshot ended by an error, a sentence that names the rule and the error. */
  readonly faults = new WeakMap<object, string>();
  readonly fieldWriter: FieldWriter;
  /** The parallel regions of the root machine, set when it starts. */
  regions!: Regions;
  /** The actors of the present state, the root first. */
  actors: Actor[] = [];
  waiting: readonly WaitingEvent[] = [];
  /** The actors with a `systemId`. */
  registered: ReadonlyMap<string, Actor> = new Map();
  readonly #logics = new Map<unknown, number>();
  /** The errors of the current step, each with the rule that threw it (none for a stand-in). */
  #failures: { error: unknown; place?: Place; readsUnknown?: boolean }[] = [];

  constructor(readonly machine: AnyStateMachine, readonly environment: Environment) {
    this.fieldWriter = new FieldWriter(environment.ordered, environment.structural);
  }

  get root(): Actor {
    return this.actors[0];
  }

  /** The number of distinct actor logics seen so far. See `ActorFacts.logic`. */
  get logics(): number {
    return this.#logics.size;
  }

  /** Starts the machine from its initial state. */
  start(record: StepRecord): void {
    this.restore({ actors: [], waiting: [], registered: new Map() });
    const inspect = ({ actorRef }: Untyped) => {
      this.#takeOver(actorRef.system);
      this.#adopt(actorRef);
    };
    const { input } = this.environment;
    this.step(record, () => createActor(this.machine, { input, inspect }).start());
    const fault = this.faults.get(this.root._snapshot);
    if (fault === undefined) return;
    const advice = '. It was started without an "input": offer values in "inputs", or use --input';
    throw new ModelError(
      `Machine "${record.place.machine}": ${fault}${this.missesInput ? advice : ""}`,
    );
  }

  /** Whether the root machine has read its input although none was given. */
  get missesInput(): boolean {
    return this.machines.get(this.machine)!.missesInput;
  }

  /**
   * Runs one move to completion. A rule that throws and ends the machine is added to `faults`.
   *
   * @throws {ModelError} for an impure rule, and for an error that the exploration itself may have
   * caused: the rule read the unknown value, or the machine was started without its parent.
   */
  step(record: StepRecord, happen: () => void): void {
    [this.record, this.#failures] = [record, []];
    try {
      record.listen(happen);
    } finally {
      this.record = undefined;
    }
    if (record.isDropped) return;
    if (record.refusal) throw record.refusal;
    record.assertPure();
    const { status, error } = this.root._snapshot;
    const { place, readsUnknown } = this.#failures.find((one) => one.error === error) ?? {};
    if (status !== "error" || !place) return;
    const why = error instanceof Error ? error.message.split("\n").at(-1)! : displayed(error);
    const what = `throws: ${why.replace(/\.$/, "")}`;
    if (why.includes("#_parent") && place.machine === this.machines.get(this.machine)!.name) {
      record.refuse(`${what}. It has no parent: explore a machine that invokes it`, place);
    }
    if (readsUnknown) {
      const advice = 'It read an unknown value: offer values in "events" or "outcomes"';
      record.refuse(`${what}. ${advice}`, place);
    }
    // // XState reports no transition for a step that throws, and a rule tree cannot repeat the
    // step.
    [record.isTaken, record.calls] = [true, undefined];
    const owner = place.state ?? place.machine;
    const rule = place.rule.includes("-->") ? place.rule : `${place.rule} (in ${owner})`;
    this.faults.set(this.root._snapshot, `${rule} ${what}`);
  }

  /** Delivers a waiting event. */
  release(one: WaitingEvent): void {
    this.waiting = forgetting(this.waiting.filter((other) => other !== one), one);
    this.send(one.target, one.event);
  }

  send(target: Actor, event: Event): void {
    if (this.record === undefined) throw new Error("it sends an event");
    this.record.delivered.push(event.type);
    this.internalEvents.sent.add(event.type);
    if (this.facts.has(target)) target._send(event);
  }

  /** Saves the current state. Actors missing from `actors` have ended and are dropped. */
  save(actors: readonly Actor[]): Checkpoint {
    return {
      actors: actors.map((actor) => ({
        actor,
        snapshot: actor._snapshot,
        status: actor._processingStatus,
        mailbox: actor.mailbox,
        observers: [...actor.observers],
      })),
      waiting: this.waiting,
      registered: this.registered,
    };
  }

  /** Restores a checkpoint. `rootSnapshot`, if given, replaces the root's saved snapshot. */
  restore({ actors, waiting, registered }: Checkpoint, rootSnapshot?: unknown): void {
    [this.waiting, this.registered] = [waiting, registered];
    this.actors = actors.map(({ actor, snapshot, status, mailbox, observers }) => {
      actor._snapshot = snapshot;
      actor._processingStatus = status;
      actor.mailbox = mailbox;
      if (actor._deferred.length > 0) actor._deferred = [];
      if (actor.observers.size + observers.length > 0) actor.observers = new Set(observers);
      return actor;
    });
    if (rootSnapshot) this.root._snapshot = rootSnapshot;
  }

  /** Instruments the current state so that each read of the unknown value is counted. */
  watchUnknown(): void {
    for (const actor of this.actors) {
      for (const field of ["context", "output", "error"]) {
        const value = actor._snapshot[field];
        if (!holdsUnknown(value)) continue;
        const get = () => watched(value);
        actor._snapshot = Object.defineProperty({ ...actor._snapshot }, field, { get });
      }
    }
  }

  /** Replaces the stateful parts of XState's actor system. */
  #takeOver(system: Untyped): void {
    const cancel = (isMeant: (one: WaitingEvent) => boolean) => {
      this.waiting = this.waiting.filter((one) => one.isForgotten || !isMeant(one));
    };
    Object.assign(system, {
      _sendInspectionEvent: ({ type, actorRef, event, _transitions }: Untyped) => {
        if (type === "@xstate.microstep") this.internalEvents.sent.add(event.type); // raised events
        if (type === "@xstate.actor") this.#adopt(actorRef);
        else if (_transitions?.length > 0) this.record!.isTaken = true;
      },
      _relay: (source: Actor, target: Actor, event: Event) => {
        if (this.#isLastInStep(source, event)) {
          this.waiting = [...this.waiting, { source, target, event }];
        } else this.send(target, event);
      },
      _bookId: () => this.#freeId(),
      _register: () => {},
      _unregister: (actor: Actor) => {
        this.registered = new Map([...this.registered].filter(([, other]) => other !== actor));
      },
      _set: (id: string, actor: Actor) => {
        if ((this.registered.get(id) ?? actor) !== actor) {
          throw new Error(`two actors have the systemId "${id}"`);
        }
        this.registered = new Map(this.registered).set(id, actor);
      },
      get: (id: string) => this.registered.get(id),
      getAll: () => Object.fromEntries(this.registered),
      scheduler: {
        schedule: (source: Actor, target: Actor, event: Event, delay: number, id?: string) => {
          if (!this.facts.has(target)) return;
          const timer = { source, target, event, delay, id };
          this.waiting = [...forgetting(this.waiting, timer), timer];
        },
        cancel: (source: Actor, id: string) =>
          cancel((one) => one.source === source && one.id === id),
        cancelAll: (source: Actor) => cancel((one) => one.source === source),
      },
    });
  }

  /** Whether a child's done event can become a separate move without reordering any events. */
  #isLastInStep(source: Actor, { type }: Event): boolean {
    return type === `xstate.done.actor.${source?.id}` &&
      this.facts.get(source)!.kind === "machine" &&
      this.actors.every((actor) =>
        !isRunning(actor) || actor.mailbox._active && !actor.mailbox._current
      );
  }

  /** The lowest unused actor id. Reusing ids keeps the states finite when actors are respawned. */
  #freeId(): string {
    const taken = new Set(this.actors.map(({ id }) => id));
    let number = 1;
    while (taken.has(`x:${number}`)) number++;
    return `x:${number}`;
  }

  /** Called by XState for each new actor, before it computes the first snapshot. */
  #adopt(actor: Actor): void {
    const { logic, _parent: parent } = actor;
    const record = this.record!;
    if (!parent) actor.id = "x:0";
    const kind = kindOf(logic);
    const own = parent ? ownNameOf(actor) : "";
    const name = [this.facts.get(parent)?.name, own].filter(Boolean).join(".");
    const names = isRun(kind) ? [] : [name, own, ...isNamed(actor.src) ? [actor.src] : []];
    for (const one of names) this.offerNames.add(one);
    const offer = names.find((one) => Object.hasOwn(this.environment.outcomes ?? {}, one));
    const offered = offer && this.environment.outcomes![offer];
    const isSilent = typeof offered !== "function" && !(offered as Outcomes | undefined)?.sends;
    if (isSilent && /callback|events/.test(kind)) this.internalEvents.silentActors.add(own);
    const behaviour = isRun(kind) ? logic : `${kind} ${offer}`;
    if (!this.#logics.has(behaviour)) this.#logics.set(behaviour, this.#logics.size);
    this.facts.set(actor, { kind, name, offer, logic: this.#logics.get(behaviour)! });
    this.actors.push(actor);
    record.spawned++;
    if (isRun(kind)) record.noteOtherRule();
    actor.sessionId = name || actor.id;
    this.#noteErrors(actor, kind);
    if (!isRun(kind)) actor.logic = standIn(logic);
    if (kind === "reducer") {
      const place = { machine: record.place.machine, rule: `its actor "${name}"` };
      const transition = (...args: unknown[]) => {
        this.record!.enter(place);
        const before = { ...unknownUses };
        const next = logic.transition(...args);
        if (isComputedFromUnknown(next, before)) this.blindRules.add(place.rule);
        return next;
      };
      actor.logic = { ...logic, transition };
    }
    if (kind !== "machine") return;
    const machine = logic.config.id ?? (own || record.place.machine);
    if (!this.machines.has(logic)) {
      this.machines.set(logic, new ObservedMachine(logic, machine, this));
    }
    actor.logic = this.machines.get(logic)!.copy;
    if (!parent) this.#watchRegions(actor);
    record.enter({ machine, rule: "its context" });
  }

  /**
   * Tracks reads of the root's regions. Taking the root's snapshot counts as reading all of them.
   */
  #watchRegions(root: Actor): void {
    const read = (region: Region) => void this.record?.tracked?.reads.add(region);
    this.regions = new Regions(root.logic, read);
    for (const method of ["getSnapshot", "getPersistedSnapshot"]) {
      const own = root[method].bind(root);
      root[method] = (options: unknown) => (this.regions.all.forEach(read), own(options));
    }
  }

  #noteErrors(actor: Actor, kind: ActorKind): void {
    actor._reportError = (error: unknown) => {
      const { place, readsUnknown } = this.record!;
      this.#failures.push(isRun(kind) ? { error, place, readsUnknown } : { error });
    };
    // XState reports an initial error only on start, after other rules have run. Report it now.
    const { _initState } = actor;
    actor._initState = () => {
      _initState.call(actor);
      if (actor._snapshot.status === "error") actor._reportError(actor._snapshot.error);
    };
  }
}

/**
 * Marks timers with the given source and id as uncancellable. XState tracks one timer per id, and
 * loses the others when a timer with that id starts or fires.
 */
function forgetting(all: readonly WaitingEvent[], { source, id }: WaitingEvent): WaitingEvent[] {
  return all.map((one) =>
    id !== undefined && one.id === id && one.source === source ? { ...one, isForgotten: true } : one
  );
}

/** Whether the XState version that created a machine reports its microsteps to an inspector. */
export function isInspectable(machine: Untyped): boolean {
  const told: string[] = [];
  createActor(new machine.constructor({}), { inspect: ({ type }) => told.push(type) })
    .start().send({ type: "any" });
  return told.includes("@xstate.microstep");
}

/** Infers the kind of actor logic from the events it accepts, since XState does not label it. */
function kindOf(logic: Untyped): ActorKind {
  if (logic.root && logic.provide) return "machine";
  if (!logic.start) return "reducer";
  const takes = (type: string) => {
    const snapshot = { status: "active" };
    try {
      return logic.transition(snapshot, { type }, {}) !== snapshot;
    } catch {
      return false; // A callback takes no event before it is started.
    }
  };
  if (takes("xstate.promise.resolve")) return "promise";
  if (takes("xstate.observable.next")) return "observable";
  return takes("xstate.observable.complete") ? "events" : "callback";
}

/** Stand-in actor logic that starts nothing, and changes only when a move settles it. */
function standIn({ getInitialSnapshot, getPersistedSnapshot }: Untyped): unknown {
  const transition = (snapshot: object, { type, fields }: Untyped) => {
    if (type === "xstate.stop") return { ...snapshot, status: "stopped" };
    return type === SETTLE ? { ...snapshot, ...fields } : snapshot;
  };
  return { getInitialSnapshot, getPersistedSnapshot, transition };
}

function isNamed(src: unknown): src is string {
  return typeof src === "string" && !src.startsWith("xstate.invoke.");
}

/**
 * An actor's name within its parent: the id that the user gave it, else a name derived from its
 * logic or from the state that invokes it.
 */
function ownNameOf({ id, src, logic, _parent }: Actor): string {
  const spawned = /^x:(\d+)$/.exec(id)?.[1];
  if (spawned) return `${isNamed(src) ? src : logic.config?.id ?? "actor"}#${spawned}`;
  const [, index, state] = /^(\d+)\.(.*)$/.exec(id) ?? [];
  const node = _parent.logic.idMap?.get(state);
  return node?.invoke[index!] ? invokedName(node, Number(index)) : `${id}`;
}

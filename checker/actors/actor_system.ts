/**
 * A user's machine with all its actors, run by XState's own `createActor`, and put back into any
 * state that it was in. Only what waits for the world is replaced: timers, promises, callbacks and
 * observables wait for a move instead. All that leans on the insides of XState's actors is here.
 *
 * @module
 */
import { type AnyStateMachine, createActor } from "xstate";
import { invokedName } from "../chart_parts.ts";
import type { Event } from "../system.ts";
import { InternalEvents } from "./internal_events.ts";
import { ObservedMachine, type Observer, type Untyped } from "./observed_machine.ts";
import { type Region, Regions } from "./regions.ts";
import type { Environment, Outcomes } from "./specification.ts";
import { FieldWriter } from "./state_field.ts";
import type { Place, StepRecord } from "./step_record.ts";
import { holdsUnknown, isComputedFromUnknown, unknownUses, watched } from "./unknown.ts";
import { displayed } from "./value_text.ts";

/** An actor of XState, with its insides. */
export type Actor = Untyped;

/** What an actor runs. A reducer is any pure logic, such as that of `fromTransition`. */
export type ActorKind = "machine" | "reducer" | "promise" | "observable" | "events" | "callback";

/** Whether actors of a kind are really run. The others wait for moves. */
export function isRun(kind: ActorKind): boolean {
  return kind === "machine" || kind === "reducer";
}

/** What does not change in the life of an actor. */
export interface ActorFacts {
  readonly kind: ActorKind;
  /** Its name in moves, behind those of its parents; the root has the empty one. */
  readonly name: string;
  /** The same number for actors that behave the same. */
  readonly logic: number;
  /** The entry of `outcomes` that is about it. */
  readonly offer: string | undefined;
}

/** An event that waits for a move: a delayed one, or the end of a child machine. */
export interface WaitingEvent {
  readonly source: Actor;
  readonly target: Actor;
  readonly event: Event;
  /** Unit: milliseconds. Absent for the end of a child. */
  readonly delay?: number;
  /** By which it can be cancelled. */
  readonly id?: string | undefined;
  /** True once it cannot be cancelled any more. */
  readonly isForgotten?: boolean;
}

/** What XState keeps in an actor between two events. */
export interface SavedActor {
  readonly actor: Actor;
  readonly snapshot: Untyped;
  readonly status: number;
  readonly mailbox: unknown;
  readonly observers: readonly unknown[];
}

/** A state to come back to. The root is the first actor. */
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

/** The event by which an actor that is not run is given its next snapshot. */
export const SETTLE = "xstate.settle";

/** The actors of one machine. */
export class ActorSystem implements Observer {
  record: StepRecord | undefined;
  keepsUnknown = false;
  readonly blindRules = new Set<string>();
  readonly skippedActions = new Set<string | undefined>();
  readonly internalEvents = new InternalEvents();
  /** The machines that were started so far, by their originals. */
  readonly machines = new Map<unknown, ObservedMachine>();
  /** The names by which `outcomes` could speak of the actors so far. */
  readonly offerNames = new Set<string>();
  readonly facts = new WeakMap<Actor, ActorFacts>();
  readonly fieldWriter: FieldWriter;
  /** Those of the root, once it is started. */
  regions!: Regions;
  /** The actors of the present state, the root first. */
  actors: Actor[] = [];
  waiting: readonly WaitingEvent[] = [];
  /** The actors with a `systemId`. */
  registered: ReadonlyMap<string, Actor> = new Map();
  readonly #logics = new Map<unknown, number>();
  /** Where each error of this step arose; nowhere in an actor that is not run. */
  #failures: { readonly error: unknown; readonly place: Place | undefined }[] = [];

  constructor(readonly machine: AnyStateMachine, readonly environment: Environment) {
    this.fieldWriter = new FieldWriter(environment.ordered, environment.structural);
  }

  get root(): Actor {
    return this.actors[0];
  }

  /** How many different logics the actors so far have run. */
  get logics(): number {
    return this.#logics.size;
  }

  /** Starts the machine anew. */
  start(record: StepRecord): void {
    this.restore({ actors: [], waiting: [], registered: new Map() });
    const inspect = ({ actorRef }: Untyped) => {
      this.#takeOver(actorRef.system);
      this.#adopt(actorRef);
    };
    const { input } = this.environment;
    this.step(record, () => createActor(this.machine, { input, inspect }).start());
  }

  /**
   * Lets something happen, with all that follows at once.
   *
   * @throws {ModelError} for a rule that is impure, or that throws and thereby ends the machine.
   */
  step(record: StepRecord, happen: () => void): void {
    [this.record, this.#failures] = [record, []];
    const seen = unknownUses.seen;
    try {
      record.listen(happen);
    } finally {
      this.record = undefined;
    }
    if (record.refusal) throw record.refusal;
    record.assertPure();
    const { status, error } = this.root._snapshot;
    const place = this.#failures.find((one) => one.error === error)?.place;
    if (status !== "error" || !place) return;
    const why = error instanceof Error ? error.message.split("\n").at(-1) : displayed(error);
    const needsInput = record.tracked === undefined && this.environment.input === undefined &&
      (typeof this.machine.config.context === "function" || error instanceof TypeError);
    const advice = needsInput
      ? '. It was started without an "input": export one beside the machine, or give it as an option'
      : why?.includes("#_parent")
      ? ". It has no parent: explore a machine that invokes it"
      : unknownUses.seen > seen
      ? '. It read an unknown value: offer values in "events" or "outcomes"'
      : "";
    record.refuse(`throws: ${why?.replace(/\.$/, "")}${advice}`, place);
  }

  /** Delivers an event that waited. */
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

  /** @param actors Those that are part of the state: others have ended, and are forgotten. */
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

  /** @param rootSnapshot Stands in for that of the root. */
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

  /** Lets each read of the unknown value in the present state be counted. */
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

  /** Replaces the parts of XState's system that have a state of their own. */
  #takeOver(system: Untyped): void {
    const cancel = (isMeant: (one: WaitingEvent) => boolean) => {
      this.waiting = this.waiting.filter((one) => one.isForgotten || !isMeant(one));
    };
    Object.assign(system, {
      _sendInspectionEvent: ({ type, actorRef, event, _transitions }: Untyped) => {
        if (type === "@xstate.microstep") this.internalEvents.sent.add(event.type); // raised ones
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

  /** The end of a child machine is a move of its own, where that changes the order of nothing. */
  #isLastInStep(source: Actor, { type }: Event): boolean {
    return type === `xstate.done.actor.${source?.id}` &&
      this.facts.get(source)!.kind === "machine" &&
      this.actors.every((actor) =>
        !isRunning(actor) || actor.mailbox._active && !actor.mailbox._current
      );
  }

  /** Ids are given again, or a machine that spawns and stops actors would have no end of states. */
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

  /** A rule that gets hold of the root's snapshot may read any region. */
  #watchRegions(root: Actor): void {
    const read = (region: Region) => void this.record?.tracked?.reads.add(region);
    this.regions = new Regions(root.logic, read);
    for (const method of ["getSnapshot", "getPersistedSnapshot"]) {
      const own = root[method].bind(root);
      root[method] = (options: unknown) => (this.regions.all.forEach(read), own(options));
    }
  }

  #noteErrors(actor: Actor, kind: ActorKind): void {
    actor._reportError = (error: unknown) =>
      this.#failures.push({ error, place: isRun(kind) ? this.record!.place : undefined });
    // XState reports an error of the first snapshot only at the start, when other rules have run.
    const { _initState } = actor;
    actor._initState = () => {
      _initState.call(actor);
      if (actor._snapshot.status === "error") actor._reportError(actor._snapshot.error);
    };
  }
}

/** XState keeps one timer for each id: when one starts or runs out, it loses hold of the others. */
function forgetting(all: readonly WaitingEvent[], { source, id }: WaitingEvent): WaitingEvent[] {
  return all.map((one) =>
    id !== undefined && one.id === id && one.source === source ? { ...one, isForgotten: true } : one
  );
}

/** Whether the copy of XState that made a machine tells which transitions it takes. */
export function isInspectable(machine: Untyped): boolean {
  const told: string[] = [];
  createActor(new machine.constructor({}), { inspect: ({ type }) => told.push(type) })
    .start().send({ type: "any" });
  return told.includes("@xstate.microstep");
}

/** XState does not label its kinds of logic: they are told apart by the events that they take. */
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

/** Logic that starts nothing, and does what moves tell it. */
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

/** The id that the user gave an actor, else the name of its logic, else the state that invokes it. */
function ownNameOf({ id, src, logic, _parent }: Actor): string {
  const spawned = /^x:(\d+)$/.exec(id)?.[1];
  if (spawned) return `${isNamed(src) ? src : logic.config?.id ?? "actor"}#${spawned}`;
  const [, index, state] = /^(\d+)\.(.*)$/.exec(id) ?? [];
  const node = _parent.logic.idMap?.get(state);
  return node?.invoke[index!] ? invokedName(node, Number(index)) : `${id}`;
}

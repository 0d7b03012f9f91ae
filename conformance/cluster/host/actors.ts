/**
 * Runs the actors of one process, and fires their timers.
 *
 * @module
 */
import { type AnyActorRef, type AnyStateMachine, createActor, type InspectionEvent } from "xstate";
import type { LocalState, Machine } from "../../../model/checker/mod.ts";
import {
  type Emitted,
  type Exact,
  inVolume,
  LEASE_TERMS,
  type Message,
  type ProtocolStep,
  SELF,
  type Timer,
  TIMERS,
  type VolumeId,
} from "../../../model/protocol/mod.ts";
import { LEASE_MS } from "../directory.ts";
import type { CancelTimer, Clock } from "../platform/platform.ts";
import { failoverArrowsAmong, failoverArrowsOf } from "./arrows.ts";

/** The period of each timer. Unit: milliseconds. */
const PERIODS: Readonly<Record<Timer, number>> = {
  resend: 40,
  poll: 400,
  compact: 500,
  probe: 200,
  timeout: 1000,
  lease: LEASE_MS / LEASE_TERMS,
};

/** The machines with periods of their own. A replica lags by its `poll`. */
const OWN_PERIODS: Readonly<Record<string, Partial<typeof PERIODS>>> = {
  replica: { poll: 40 },
  controlPlane: { probe: 500, timeout: 2000 },
  clone: { timeout: 4000 },
  archiver: { poll: 2000, probe: 500, timeout: 3000 },
  restore: { timeout: 12_000 },
};

/** A `resend` timer doubles its period each time, up to this limit. Unit: milliseconds. */
const LONGEST_RESEND = 320;

/** An actor by its volume and its name there. */
export interface ActorId {
  readonly volume: VolumeId;
  readonly actor: string;
}

/** The state of an actor as plain data. */
export type SavedState = Pick<LocalState, "value" | "context">;

/** What a process does for its actors. */
export interface ActorEnvironment {
  readonly clock: Clock;
  /** Called for each step, before the step's messages are sent. */
  onStep(volume: VolumeId, step: ProtocolStep): void;
  /** Called for each arrow of the failover chart that an actor takes, before `onStep`. */
  onArrow(id: ActorId, label: string): void;
  /** Called for each message that is not to the actor itself. */
  send(from: ActorId, address: readonly string[], message: Message): void;
}

interface Running extends ActorId {
  readonly ref: AnyActorRef;
  readonly timers: Map<Timer, CancelTimer>;
  /** When the next `lease` tick is due, by `clock.now()`. Infinite while that timer does not run. */
  leaseDue: number;
}

/** The actors of one process. */
export class Actors {
  readonly #running = new Map<string, Running>();
  readonly #environment: ActorEnvironment;
  readonly #mutate: (machine: Machine) => Machine;
  #sent: Emitted[] = [];

  /** @param mutate Returns the machine to run in place of a correct machine. */
  constructor(environment: ActorEnvironment, mutate: (machine: Machine) => Machine) {
    this.#environment = environment;
    this.#mutate = mutate;
  }

  /** Starts an actor, in its first state or in one that was saved. */
  start({ volume, actor }: ActorId, machine: Machine, saved?: SavedState): void {
    const restored = saved &&
      { snapshot: { ...saved, status: "active", children: {}, historyValue: {} } };
    const logic = this.#mutate(machine) as AnyStateMachine;
    const inspect = (event: InspectionEvent) => {
      if (event.type !== "@xstate.microstep") return;
      for (const label of failoverArrowsAmong(event._transitions)) {
        this.#environment.onArrow({ volume, actor }, label);
      }
    };
    // Inspection would slow down every step of a writer and a segment.
    const inspected = failoverArrowsOf(logic).length > 0 && { inspect };
    const ref = createActor(logic, { ...restored, ...inspected } as never);
    ref.on("*", (message) => this.#sent.push(message));
    // Without a subscriber XState would report an error later, outside of the step.
    ref.subscribe({ error() {} });
    const running = { volume, actor, ref: ref.start(), timers: new Map(), leaseDue: Infinity };
    this.#running.set(inVolume(volume, actor), running);
    this.#arm(running);
  }

  stop({ volume, actor }: ActorId): void {
    this.#running.get(inVolume(volume, actor))?.timers.forEach((cancel) => cancel());
    this.#running.delete(inVolume(volume, actor));
  }

  get all(): ActorId[] {
    return Array.from(this.#running.values(), ({ volume, actor }) => ({ volume, actor }));
  }

  /** The state of an actor, to save or to report. A host decides nothing by it. */
  stateOf({ volume, actor }: ActorId): LocalState | undefined {
    return this.#running.get(inVolume(volume, actor))?.ref.getSnapshot();
  }

  /** Gives an event to an actor, and sends what the actor emits. False if the actor ignores it. */
  give<const Given extends Message>(id: ActorId, event: Exact<Given>): boolean {
    this.fireDueLeases(id);
    return this.#step(id, event);
  }

  /** Gives an actor every `lease` tick that is due. A process that was frozen has missed several. */
  fireDueLeases(id: ActorId): void {
    const running = this.#running.get(inVolume(id.volume, id.actor));
    while (running !== undefined && running.leaseDue <= this.#environment.clock.now()) {
      running.leaseDue += PERIODS.lease;
      if (!this.#step(id, { type: "lease" })) return;
    }
  }

  #step(id: ActorId, event: Message): boolean {
    const running = this.#running.get(inVolume(id.volume, id.actor));
    if (running === undefined) return false;
    const before = running.ref.getSnapshot();
    const sent: Emitted[] = [];
    this.#sent = sent;
    running.ref.send(event);
    const after = running.ref.getSnapshot();
    if (after.status === "error") throw after.error;
    if (after === before && sent.length === 0) return false;
    if (after.tags !== before.tags) this.#arm(running);
    const step = { actor: id.actor, machine: before.machine.id, event, before, after, sent };
    this.#environment.onStep(id.volume, step);
    for (const { address, ...message } of sent) {
      if (address[0] === SELF) this.#step(id, message);
      else this.#environment.send(id, address, message);
    }
    return true;
  }

  /** Starts the timers that an actor's tags name, unless they already run, and stops the others. */
  #arm(running: Running): void {
    const { tags, machine } = running.ref.getSnapshot();
    for (const timer of TIMERS) {
      if (tags.has(timer) === running.timers.has(timer)) continue;
      if (timer === "lease") {
        running.leaseDue = tags.has(timer)
          ? this.#environment.clock.now() + PERIODS.lease
          : Infinity;
      }
      if (tags.has(timer)) {
        this.#schedule(running, timer, OWN_PERIODS[machine.id]?.[timer] ?? PERIODS[timer]);
      } else {
        running.timers.get(timer)!();
        running.timers.delete(timer);
      }
    }
  }

  #schedule(running: Running, timer: Timer, period: number): void {
    const fire = () => {
      this.#schedule(
        running,
        timer,
        timer === "resend" ? Math.min(2 * period, LONGEST_RESEND) : period,
      );
      if (timer === "lease") this.fireDueLeases(running);
      else this.give(running, { type: timer });
    };
    running.timers.set(timer, this.#environment.clock.after(period, fire));
  }
}

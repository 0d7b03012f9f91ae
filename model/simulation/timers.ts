/**
 * The timers of a volume's actors, on a clock of ticks.
 *
 * @module
 */
import { type Timer, TIMERS } from "../protocol/messages.ts";

/** The period of each timer. Unit: ticks. */
const PERIODS: Readonly<Record<Timer, number>> = {
  resend: 4,
  poll: 48,
  compact: 20,
  probe: 80,
  timeout: 176,
  lease: 48,
};

/** A `resend` timer doubles its period each time, up to this limit. Unit: ticks. */
const LONGEST_RESEND = 32;

/** A timer that runs. */
export interface ArmedTimer {
  readonly actor: string;
  readonly timer: Timer;
  /** When the timer fires next. Unit: ticks. */
  due: number;
  period: number;
}

/** Keeps a timer for each tag of each actor's active states. */
export class Timers {
  #armed: ArmedTimer[] = [];
  /** The timers of each actor, joined, so that a step which changes none is recognized quickly. */
  readonly #byActor = new Map<string, string>();
  #now = 0;

  /** Starts the timers that an actor's tags name, unless they already run, and stops the others. */
  arm(actor: string, tags: ReadonlySet<string>): void {
    const wanted = TIMERS.filter((timer) => tags.has(timer));
    if (this.#byActor.get(actor) === wanted.join()) return;
    this.#byActor.set(actor, wanted.join());
    this.#armed = this.#armed.filter((one) => one.actor !== actor || tags.has(one.timer));
    for (const timer of wanted.filter((timer) => !this.isArmed(actor, timer))) {
      this.#armed.push({ actor, timer, due: this.#now + PERIODS[timer], period: PERIODS[timer] });
    }
  }

  /** The time on the volume's clock. Unit: ticks. */
  get now(): number {
    return this.#now;
  }

  isArmed(actor: string, timer: Timer): boolean {
    return this.#armed.some((one) => one.actor === actor && one.timer === timer);
  }

  /** Returns a timer that is due, and starts its next period. If none is due, `ticks` pass. */
  next(ticks = 1): ArmedTimer | undefined {
    const due = this.#armed.find((one) => one.due <= this.#now);
    if (due === undefined) {
      this.#now += ticks;
      return undefined;
    }
    if (due.timer === "resend") due.period = Math.min(2 * due.period, LONGEST_RESEND);
    due.due = this.#now + due.period;
    return due;
  }

  /** Starts every period anew, so that what follows does not depend on the ticks so far. */
  restart(): void {
    for (const one of this.#armed) {
      one.period = PERIODS[one.timer];
      one.due = this.#now + one.period;
    }
  }
}

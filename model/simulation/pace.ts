/**
 * The speeds of a run. Every actor, link, kind of message and kind of step has its own speed, which
 * lasts for a spell and is then drawn again. Nothing is listed here: a speed is drawn for whatever
 * the machines send or do, when that first happens.
 *
 * @module
 */
import type { Random } from "../../checker/mod.ts";
import { type Envelope, instanceOf } from "./volume.ts";

/** How uneven the speeds of a run are. */
export interface Unevenness {
  /** The percentage of spells in which nothing happens. Messages wait, and arrive afterwards. */
  readonly asleep: number;
  /** The percentage of spells at a tenth to a hundredth of the normal speed. */
  readonly slow: number;
  /** The percentage of spells in which half or all of the messages are lost. */
  readonly lossy: number;
  /** The percentage of waves of messages that a fault interrupts. */
  readonly risky: number;
  /** The typical length of a spell. Unit: attempts to take a step. */
  readonly spell: number;
}

/** A period in which something keeps its speed. */
interface Spell {
  /** From 0, asleep, to 1. */
  speed: number;
  /** The probability that a message is lost. */
  loss: number;
  /** The spell ends at this time, or once this many phases have begun, whichever comes first. */
  time: number;
  phases: number;
}

/** The most phases that a spell outlasts. A recovery or a change of members has about five. */
const MAX_PHASES = 40;

/** Messages of one kind are a new wave after a pause of this length. Unit: as `spell`. */
const PAUSE = 150;

/** Draws and remembers the speeds of a run. */
export class Pace {
  readonly #unevenness: Unevenness;
  readonly #random: Random;
  readonly #spells = new Map<string, Spell>();
  readonly #spellsOfMessages = new WeakMap<Envelope, readonly Spell[]>();
  /** When a message of each kind last arrived. */
  readonly #arrivals = new Map<string, number>();
  #time = 0;
  #phases = 0;

  constructor(unevenness: Unevenness, random: Random) {
    this.#unevenness = unevenness;
    this.#random = random;
  }

  /** Lets one unit of time pass. `phases` counts the phases of recoveries and changes so far. */
  tick(phases: number): void {
    this.#time++;
    this.#phases = phases;
  }

  /** The speed of a step that delivers nothing: that of its verb, and of the verb at its actor. */
  speedOfStep(step: string): number {
    const [verb, , actor] = step.split(" ");
    return this.#spellOf(verb!).speed * this.#spellOf(`${verb} ${actor}`).speed;
  }

  /** The speed of a message, from 0 to 1. */
  speedOf(message: Envelope): number {
    let speed = 1;
    for (const spell of this.#spellsOf(message)) speed *= this.#renewed(spell).speed;
    return speed;
  }

  /** The probability that a message is lost. */
  lossOf(message: Envelope): number {
    return Math.max(...this.#spellsOf(message).map(({ loss }) => loss));
  }

  /**
   * Does the arrival of a message trigger a fault? The chance grows with the pause before the
   * message, so that the short phases of rare operations are hit as often as the steady writes.
   */
  triggersFault({ event: { type } }: Envelope): boolean {
    const pause = this.#time - (this.#arrivals.get(type) ?? -PAUSE);
    this.#arrivals.set(type, this.#time);
    return this.#random.fraction() * 100 < this.#unevenness.risky * Math.min(1, pause / PAUSE);
  }

  /** A message depends on its kind, its receiver, its link, and its kind at its receiver. */
  #spellsOf(message: Envelope): readonly Spell[] {
    const known = this.#spellsOfMessages.get(message);
    if (known !== undefined) return known;
    const { type } = message.event;
    const from = instanceOf(message.from);
    const to = instanceOf(message.to);
    const spells = [type, to, `${from}>${to}`, `${type} ${to}`].map((key) => this.#spellOf(key));
    this.#spellsOfMessages.set(message, spells);
    return spells;
  }

  #spellOf(key: string): Spell {
    const spell = this.#spells.get(key) ?? this.#draw();
    this.#spells.set(key, spell);
    return this.#renewed(spell);
  }

  #renewed(spell: Spell): Spell {
    const isOver = this.#time >= spell.time || this.#phases >= spell.phases;
    return isOver ? Object.assign(spell, this.#draw()) : spell;
  }

  #draw(): Spell {
    const { asleep, slow, lossy, spell } = this.#unevenness;
    const fraction = () => this.#random.fraction();
    const isAmong = (percent: number) => fraction() * 100 < percent;
    const speed = isAmong(slow) ? 0.1 ** (1 + fraction()) : 1;
    const loss = isAmong(50) ? 0.5 : 1;
    return {
      speed: isAmong(asleep) ? 0 : speed,
      loss: isAmong(lossy) ? loss : 0,
      time: this.#time + spell * 4 ** (2 * fraction() - 1),
      phases: this.#phases + 1 + fraction() * MAX_PHASES,
    };
  }
}

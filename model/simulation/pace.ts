/**
 * The speeds of a run. Every actor, link, kind of message and kind of step has its own speed, which
 * lasts for a spell and is then drawn again. Nothing is listed here: a speed is drawn for whatever
 * the machines send or do, when that first happens.
 *
 * @module
 */
import { memoizeByName, type Random } from "../checker/mod.ts";
import type { AzId } from "../protocol/terms.ts";
import { azOfNode } from "../hosting/nodes.ts";
import type { ClusterStep } from "./steps.ts";
import { type Envelope, instanceOf } from "./volume.ts";

/** How uneven the speeds of a run are. */
export interface Unevenness {
  /** The percentage of spells in which nothing happens. Messages wait, and arrive afterwards. */
  readonly asleep: number;
  /** The percentage of spells at a tenth to a hundredth of the normal speed. */
  readonly slow: number;
  /** The percentage of spells in which half or all of the messages are lost. */
  readonly lossy: number;
  /** The percentage of spells in which one AZ receives nothing, while the others go on. */
  readonly behind: number;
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

/** A spell in which one AZ is left behind, or none. */
interface Lag extends Spell {
  readonly az?: AzId;
}

/** The most phases that a spell outlasts. Each new wave of messages begins a phase. */
const MAX_PHASES = 120;

/** Messages of one kind are a new wave after a pause of this length. Unit: as `spell`. */
const PAUSE = 80;

/** The actor at which a timer, a client or the operator acts. Empty if a step names none. */
function actorOf(step: ClusterStep): string {
  if ("actor" in step) return step.actor;
  if ("instance" in step) return step.instance;
  return "group" in step ? step.group : "";
}

/** Draws and remembers the speeds of a run. */
export class Pace {
  readonly #unevenness: Unevenness;
  readonly #random: Random;
  readonly #azs: readonly AzId[];
  /** When a message of each kind last arrived. */
  readonly #arrivals = new Map<string, number>();
  #time = 0;
  #phases = 0;
  #lag: Lag;

  readonly #spellOf = memoizeByName((_key) => this.#draw());

  /** A step depends on its verb, and on its verb at its actor. */
  readonly #spellsOfStep = memoizeByName((verb) =>
    memoizeByName((actor) => [this.#spellOf(verb), this.#spellOf(`${verb} ${actor}`)])
  );

  /** A message depends on its kind, its receiver, its link, and its kind at its receiver. */
  readonly #spellsOfMessage = new Map<string, readonly Spell[]>();

  constructor(unevenness: Unevenness, random: Random, azs: readonly AzId[]) {
    this.#azs = azs;
    this.#unevenness = unevenness;
    this.#random = random;
    this.#lag = this.#drawLag();
  }

  /** Lets one unit of time pass. */
  tick(): void {
    this.#time++;
    if (this.#isOver(this.#lag)) this.#lag = this.#drawLag();
  }

  /** The speed of a step that delivers nothing, from 0 to 1. */
  speedOfStep(step: ClusterStep): number {
    const kind = step.do === "fire" ? `${step.do} ${step.timer}` : step.do;
    return this.#speedIn(this.#spellsOfStep(kind)(actorOf(step)));
  }

  /** The speed of a message, from 0 to 1. */
  speedOf(message: Envelope): number {
    const speed = this.#speedIn(this.#spellsOf(message));
    return this.#isBehind(message) ? speed * this.#lag.speed : speed;
  }

  /** The probability that a message is lost. */
  lossOf(message: Envelope): number {
    let loss = this.#isBehind(message) ? this.#lag.loss : 0;
    for (const spell of this.#spellsOf(message)) loss = Math.max(loss, spell.loss);
    return loss;
  }

  /**
   * Does the arrival of a message trigger a fault? The chance grows with the pause before the
   * message, so that the short phases of rare operations are hit as often as the steady writes.
   * The receiver may then know what nobody else does, so its AZ is the next to be left behind.
   */
  triggersFault({ to, event: { type } }: Envelope): boolean {
    const pause = this.#time - (this.#arrivals.get(type) ?? -PAUSE);
    this.#arrivals.set(type, this.#time);
    if (pause >= PAUSE) this.#phases++;
    if (!this.#isAmong(this.#unevenness.risky * Math.min(1, pause / PAUSE))) return false;
    this.#lag = this.#drawLag(azOfNode[to]);
    return true;
  }

  #isBehind({ to }: Envelope): boolean {
    return this.#lag.az !== undefined && this.#lag.az === azOfNode[to];
  }

  #spellsOf(message: Envelope): readonly Spell[] {
    const known = this.#spellsOfMessage.get(message.name);
    if (known !== undefined) return known;
    const { type } = message.event;
    const from = instanceOf(message.from);
    const to = instanceOf(message.to);
    const spells = [type, to, `${from}>${to}`, `${type} ${to}`].map(this.#spellOf);
    this.#spellsOfMessage.set(message.name, spells);
    return spells;
  }

  #speedIn(spells: readonly Spell[]): number {
    let speed = 1;
    for (const spell of spells) {
      if (this.#isOver(spell)) Object.assign(spell, this.#draw());
      speed *= spell.speed;
    }
    return speed;
  }

  #isOver({ time, phases }: Spell): boolean {
    return this.#time >= time || this.#phases >= phases;
  }

  #isAmong(percent: number): boolean {
    return this.#random.fraction() * 100 < percent;
  }

  #draw(): Spell {
    const { asleep, slow, lossy, spell } = this.#unevenness;
    const speed = this.#isAmong(slow) ? 0.1 ** (1 + this.#random.fraction()) : 1;
    const loss = this.#isAmong(50) ? 0.5 : 1;
    return {
      speed: this.#isAmong(asleep) ? 0 : speed,
      loss: this.#isAmong(lossy) ? loss : 0,
      time: this.#time + spell * 4 ** (2 * this.#random.fraction() - 1),
      phases: this.#phases + 1 + this.#random.fraction() * MAX_PHASES,
    };
  }

  /** The messages to an AZ that is left behind are all lost, or all wait. */
  #drawLag(az = this.#azs[Math.floor(this.#random.fraction() * this.#azs.length)]!): Lag {
    const spell = this.#draw();
    if (!this.#isAmong(this.#unevenness.behind)) return spell;
    const fate = this.#isAmong(75) ? { speed: 1, loss: 1 } : { speed: 0, loss: 0 };
    return { ...spell, ...fate, az };
  }
}

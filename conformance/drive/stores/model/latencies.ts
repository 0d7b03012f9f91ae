/**
 * Latencies that minimize the overlap of quorums. Random delays rarely do so, because nearly every
 * message soon reaches all six segments. Here the nodes form a row with each instance at one end,
 * so a request reaches some nodes at once, the rest of a write quorum later, and the remaining
 * nodes much later.
 *
 * @module
 */
import type { Message } from "../../../../model/basics.ts";
import { type Envelope, instanceOf } from "../../../../model/simulation/mod.ts";

/** The latency of the rest of a write quorum. Unit: milliseconds. */
const SLOW = 120;
/** The latency of the nodes outside the write quorum. Unit: milliseconds. */
const FAR = 600;

/** The latency of a rejection, until which an old writer goes on counting acknowledgements. */
const REJECTION = 2 * FAR;

const WRITE_QUORUM = 4;

/** How many nodes a request of each type may reach at once. Other messages have no latency. */
const NEAR: Readonly<Partial<Record<Message["type"], readonly number[]>>> = {
  store: [2, 3, 4, 4, 4],
  receive: [2, 3, 4, 4, 4],
  fence: [4],
  report: [3],
  writeBack: [3, 4, 4],
  truncate: [2, 3],
};

/** The segments of each node that is in service. */
type Row = readonly (readonly string[])[];

/** Delays the messages to the segments of one volume. */
export class Latencies {
  readonly #pick: <T>(items: readonly T[]) => T;
  readonly #drawn = new Map<string, unknown>();
  /** The arrival time of each message, by name. A retransmission arrives no sooner. */
  readonly #due = new Map<string, number>();
  readonly #held = new Map<string, Envelope>();

  /** @param pick Picks a random item. */
  constructor(pick: <T>(items: readonly T[]) => T) {
    this.#pick = pick;
  }

  /** Removes the messages that are not due yet from `inFlight`, and holds them. */
  hold(inFlight: Envelope[], row: Row, now: number): void {
    const flying = inFlight.filter((message) => {
      const due = this.#due.get(message.name) ?? now + this.#latencyOf(message, row);
      this.#due.set(message.name, due);
      if (due > now) this.#held.set(message.name, message);
      return due <= now;
    });
    inFlight.splice(0, Infinity, ...flying);
  }

  /** Moves the held messages that are now due back into `inFlight`. */
  release(inFlight: Envelope[], now: number): void {
    for (const [name, message] of this.#held) {
      if (this.#due.get(name)! > now) continue;
      this.#held.delete(name);
      this.#due.set(name, 0);
      inFlight.push(message);
    }
  }

  #latencyOf({ from, to, name, event: { type } }: Envelope, row: Row): number {
    if (type === "rejected" && this.#draw(to, [true, true, false])) return REJECTION;
    const index = row.findIndex((segments) => segments.includes(to));
    if (index === -1 || from === to) return 0;
    // Delay messages between storage nodes, because gossip would otherwise fill the gaps.
    if (row.flat().includes(from)) return FAR;
    if (!(type in NEAR)) return 0;
    // A recovery sometimes fences one end of the row and reads from the other end.
    const turns = type === "report" && this.#draw(`${from} turns`, [false, false, true]);
    const isReversed = this.#draw(instanceOf(from), [false, true]) !== turns;
    const rank = isReversed ? row.length - 1 - index : index;
    const request = name.replace(`>${to}`, "");
    return rank < this.#draw(request, NEAR[type]!) ? 0 : rank < WRITE_QUORUM ? SLOW : FAR;
  }

  /** Picks a random item, and returns the same item for every later draw with the same name. */
  #draw<T>(name: string, items: readonly T[]): T {
    if (!this.#drawn.has(name)) this.#drawn.set(name, this.#pick(items));
    return this.#drawn.get(name) as T;
  }
}

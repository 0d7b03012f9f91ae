/**
 * Latencies that minimize the overlap of quorums. Random delays rarely do so, because nearly every
 * message soon reaches all six segments. Here the nodes form a row with each instance at one end,
 * so a request reaches some nodes at once, the rest of a write quorum later, and the remaining
 * nodes much later.
 *
 * @module
 */
import type { Random } from "../../../../model/checker/mod.ts";
import type { Message } from "../../../../model/protocol/mod.ts";
import { writerBeside } from "../../../../model/protocol/mod.ts";
import type { Envelope } from "../../../cluster/host/packet.ts";
import type { Way } from "../../../cluster/simulation/network.ts";
import { oneOf } from "../../../cluster/simulation/parameters.ts";

/** The latency of the rest of a write quorum. Unit: milliseconds. */
const SLOW = 80;
/** The latency of the nodes outside the write quorum. Unit: milliseconds. */
const FAR = 1000;

/** The latency of a rejection, until which an old writer goes on counting acknowledgements. */
const REJECTION = 2 * FAR;

const WRITE_QUORUM = 4;

/** How many nodes a request of each type may reach at once. Other messages have no latency. */
const NEAR: Readonly<Partial<Record<Message["type"], readonly number[]>>> = {
  store: [1, 2, 3, 4, 4, 4],
  fence: [4],
  report: [3],
  writeBack: [3, 4, 4],
  truncate: [2, 3],
};

/** Delays the messages to and from storage nodes. */
export class Latencies {
  readonly #random: Random;
  readonly #drawn = new Map<string, unknown>();

  constructor(random: Random) {
    this.#random = random;
  }

  /**
   * The latency of a message, which is the same for each retransmission. Unit: milliseconds.
   *
   * @param row The storage nodes that are in service.
   */
  of({ volume, actor, from, event }: Envelope, way: Way, row: readonly string[]): number {
    const { type } = event;
    if (type === "rejected" && this.#draw(`${volume} to ${actor}`, [true, true, false])) {
      return REJECTION;
    }
    const index = row.indexOf(way.to);
    if (index === -1) return 0;
    // Gossip would otherwise fill the gaps.
    if (row.includes(way.from)) return FAR;
    if (!(type in NEAR)) return 0;
    const sender = `${volume} ${writerBeside(from)}`;
    // A recovery sometimes fences one end of the row and reads from the other end.
    const turns = type === "report" && this.#draw(`${sender} turns`, [false, false, true]);
    const isReversed = this.#draw(sender, [false, true]) !== turns;
    const rank = isReversed ? row.length - 1 - index : index;
    const request = `${sender} ${type} ${"record" in event ? event.record.lsn : ""}`;
    return rank < this.#draw(request, NEAR[type]!) ? 0 : rank < WRITE_QUORUM ? SLOW : FAR;
  }

  /** Picks a random item, and returns the same item for every later draw with the same name. */
  #draw<T>(name: string, items: readonly T[]): T {
    if (!this.#drawn.has(name)) this.#drawn.set(name, oneOf(this.#random, items));
    return this.#drawn.get(name) as T;
  }
}

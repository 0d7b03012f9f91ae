/**
 * Decides when each packet between two nodes is delivered: at once, after a random delay, or when a hold
 * has ended. All times are in milliseconds.
 *
 * @module
 */
import { createHash } from "node:crypto";
import type { Requests } from "../../api/adapter.ts";
import { headersOf, type PacketHeaders } from "./packet.ts";

/** The shares of the messages that are delayed, of which a seed draws one. */
const SHARES = [1 / 16, 1 / 8, 1 / 4];

/** The longest delay divided by the shortest. The delays are spread evenly over the orders of magnitude. */
const DELAY_RANGE = 50;

/** Further packets are dropped, as by a router. Only UDP sends that much without an answer. */
const MOST_WAITING = 50_000;

interface WaitingPacket {
  readonly frame: Uint8Array;
  /** True for a datagram or the end of a write, and false for an acknowledgement or a retransmission. */
  readonly isMessage: boolean;
}

/** One direction of a connection. A packet that overtook another would only wait in the receiver's kernel. */
interface Flow {
  readonly from: string;
  readonly to: string;
  readonly link: Link;
  readonly queue: WaitingPacket[];
  /** The sequence number after the last message. */
  end: number | undefined;
  stalledUntil: number;
  /** A busy flow would always be stalled if each of its messages could be delayed. */
  nextDraw: number;
}

/** All traffic between two nodes. */
interface Link {
  lastUse: number;
  /** The exchange that has begun after a silence, while a trap was set. */
  exchange?: { readonly trap: MessageTrap; readonly ends: ExchangeEnds; delivered: number };
}

/** The node that has broken the silence of a link, and the node at the link's other end. */
export interface ExchangeEnds {
  readonly caller: string;
  readonly callee: string;
}

type MessageTrap = Requests["intercept-message"] & {
  readonly resolve: (ends: ExchangeEnds | undefined) => void;
};

/** The packets between the nodes of one run. Nodes are named by their addresses. */
export class Traffic {
  readonly #began: number;
  readonly #flows = new Map<string, Flow>();
  readonly #links = new Map<string, Link>();
  readonly #waiting = new Set<Flow>();
  readonly #held = new Set<string>();
  readonly #delayed = new Map<string, { draw: () => number; share: number; longest: number }>();
  #size = 0;
  #trap: MessageTrap | undefined;
  /** The caller whose packets wait until {@link release}. */
  #trapped: string | undefined;

  constructor(now: number) {
    this.#began = now;
  }

  /** Delays some messages from and to a node, until {@link heal}. */
  delay(host: string, { seed, ms }: Omit<Requests["delay-traffic"], "node">): void {
    const draw = fractionsOf(seed);
    const share = SHARES[Math.floor(draw() * SHARES.length)]!;
    this.#delayed.set(host, { draw, share, longest: ms });
  }

  /** Keeps all packets from and to a node, until {@link heal}. */
  hold(host: string): void {
    this.#held.add(host);
  }

  /** Ends the hold and the delays of a node. A message that is already delayed keeps its delay. */
  heal(host: string): void {
    this.#held.delete(host);
    this.#delayed.delete(host);
  }

  /** Resolves when a message of an exchange is about to be delivered, or with undefined after {@link release}. */
  intercept(request: Requests["intercept-message"]): Promise<ExchangeEnds | undefined> {
    return new Promise((resolve) => this.#trap = { ...request, resolve });
  }

  /** Withdraws the trap, and lets the packets of its caller go on. */
  release(): void {
    this.#trap?.resolve(undefined);
    this.#trap = undefined;
    this.#trapped = undefined;
  }

  /** Takes a frame that a node has sent. */
  add(frame: Uint8Array, now: number): void {
    const headers = headersOf(frame);
    if (headers === undefined || this.#size >= MOST_WAITING) return;
    const flow = this.#flowOf(headers);
    const isMessage = isNewMessage(headers, flow);
    if (isMessage) this.#noteMessage(flow, now);
    flow.queue.push({ frame, isMessage });
    this.#waiting.add(flow);
    this.#size++;
  }

  #flowOf({ from, to, flow: name }: PacketHeaders): Flow {
    const known = this.#flows.get(name);
    if (known !== undefined) return known;
    const pair = [from, to].sort().join();
    const link = this.#links.get(pair) ?? { lastUse: this.#began };
    const flow = { from, to, link, queue: [], end: undefined, stalledUntil: 0, nextDraw: 0 };
    this.#links.set(pair, link);
    this.#flows.set(name, flow);
    return flow;
  }

  #noteMessage({ from, to, link }: Flow, now: number): void {
    const trap = this.#trap;
    if (trap !== undefined && now - link.lastUse >= trap.silence) {
      link.exchange = { trap, ends: { caller: from, callee: to }, delivered: 0 };
    }
    link.lastUse = now;
  }

  /** Removes the frames that are due, and returns them in order. */
  takeDue(now: number): Uint8Array[] {
    const due: Uint8Array[] = [];
    for (const flow of this.#waiting) {
      while (flow.queue.length > 0 && this.#letsPass(flow, now)) {
        due.push(flow.queue.shift()!.frame);
      }
      if (flow.queue.length === 0) this.#waiting.delete(flow);
    }
    this.#size -= due.length;
    return due;
  }

  /** When the next delay ends, or `Infinity`. */
  nextDue(now: number): number {
    const ends = this.#waiting.values().map(({ stalledUntil }) => stalledUntil);
    return ends.reduce((first, end) => end > now ? Math.min(first, end) : first, Infinity);
  }

  /** Decides on the first packet of a flow. */
  #letsPass(flow: Flow, now: number): boolean {
    const isStopped = (host: string) => this.#held.has(host) || host === this.#trapped;
    if (isStopped(flow.from) || isStopped(flow.to) || now < flow.stalledUntil) return false;
    if (!flow.queue[0]!.isMessage) return true;
    if (this.#drawsDelay(flow, now) || this.#springsTrap(flow.link)) return false;
    flow.link.lastUse = now;
    return true;
  }

  #drawsDelay(flow: Flow, now: number): boolean {
    const delays = this.#delayed.get(flow.from) ?? this.#delayed.get(flow.to);
    if (delays === undefined || now < flow.nextDraw) return false;
    const { draw, share, longest } = delays;
    const delay = draw() < share ? longest / DELAY_RANGE ** draw() : 0;
    flow.stalledUntil = now + delay;
    flow.nextDraw = flow.stalledUntil + longest / DELAY_RANGE;
    return delay > 0;
  }

  #springsTrap({ exchange }: Link): boolean {
    if (exchange === undefined || exchange.trap !== this.#trap) return false;
    exchange.delivered++;
    if (exchange.delivered < exchange.trap.number) return false;
    exchange.trap.resolve(exchange.ends);
    this.#trap = undefined;
    this.#trapped = exchange.ends.caller;
    return true;
  }
}

/** Numbers from 0 up to 1 that follow from a seed. The checker's generator would slow the host's start. */
function fractionsOf(seed: number): () => number {
  let count = 0;
  return () => {
    count++;
    return createHash("sha256").update(`${seed} ${count}`).digest().readUInt32BE() / 2 ** 32;
  };
}

/** Tells a message from the other packets of its flow, and notes how far the flow has come. */
function isNewMessage({ segment }: PacketHeaders, flow: Flow): boolean {
  if (segment === undefined) return true;
  if (segment.opens) flow.end = undefined;
  // Sequence numbers wrap around at 32 bits.
  const isNew = flow.end === undefined || (segment.end - flow.end | 0) > 0;
  if (!segment.endsWrite || !isNew) return false;
  flow.end = segment.end;
  return true;
}

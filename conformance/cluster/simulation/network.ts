/**
 * TCP in virtual time. A connection is ordered and reliable, and a cut link only holds its data back.
 * The sockets of a killed process are closed, and those of a machine without power fall silent.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { EventEmitter } from "node:events";
import type { Random } from "../../../model/checker/mod.ts";
import type { Endpoint, OpenPort, PeerSocket } from "../platform/platform.ts";
import { around, type Prices } from "./parameters.ts";
import type { VirtualProcess } from "./process.ts";
import type { VirtualTime } from "./virtual_time.ts";

/** The bounds on the wait before TCP sends again, which doubles each time. Unit: milliseconds. */
const RETRANSMIT_MS = { least: 200, most: 3200 };

/** The names of the machines at the two ends of a connection. */
export interface Way {
  readonly from: string;
  readonly to: string;
}

/** Bytes on their way. With a delay, later bytes overtake them. Unit: milliseconds. */
export interface DelayedBytes {
  readonly bytes: Buffer;
  readonly delay: number;
}

interface Listener {
  readonly process: VirtualProcess;
  readonly accept: (socket: PeerSocket) => void;
}

const nameOf = ({ host, port }: Endpoint) => `${host}:${port}`;

/** The links between all machines. */
export class VirtualNetwork {
  /** The partitions in force, by name. Each says whether it cuts the way between two processes. */
  readonly partitions = new Map<string, (way: Way) => boolean>();
  /** The machines without power. */
  readonly poweredOff = new Set<string>();
  readonly listeners = new Map<string, Listener>();
  /** Returns what arrives in place of the bytes of one write. */
  tamper: (way: Way, bytes: Buffer) => readonly DelayedBytes[] = (
    _,
    bytes,
  ) => [{ bytes, delay: 0 }];
  readonly time: VirtualTime;
  readonly prices: Prices;
  readonly #random: Random;

  constructor(time: VirtualTime, prices: Prices, random: Random) {
    this.time = time;
    this.prices = prices;
    this.#random = random;
  }

  /** Draws the time that a packet takes. Unit: milliseconds. */
  latency(): number {
    return around(this.#random, this.prices.latency);
  }

  isCut(way: Way): boolean {
    return this.poweredOff.has(way.to) || this.partitions.values().some((cuts) => cuts(way));
  }

  listen(process: VirtualProcess, endpoint: Endpoint, accept: Listener["accept"]): OpenPort {
    const close = () => this.listeners.delete(nameOf(endpoint));
    if (!process.isDead) this.listeners.set(nameOf(endpoint), { process, accept });
    process.onEnd.add(close);
    return { endpoint, close };
  }

  connect(process: VirtualProcess, to: Endpoint): PeerSocket {
    const socket = new VirtualSocket(this, process, to.host);
    socket.dial(to);
    return socket;
  }
}

class VirtualSocket extends EventEmitter implements PeerSocket {
  writableLength = 0;
  readonly #network: VirtualNetwork;
  readonly #process: VirtualProcess;
  readonly #way: Way;
  #peer: VirtualSocket | undefined;
  /** `closing`: what was written is still on its way. `gone`: the machine knows no such connection. */
  #state: "open" | "closing" | "gone" = "open";
  /** The arrivals that are due, and that a cut link holds back. */
  readonly #held: (() => void)[] = [];
  /** When the last bytes without a delay arrive, and when the very last. */
  #orderedUntil = 0;
  #busyUntil = 0;

  constructor(network: VirtualNetwork, process: VirtualProcess, to: string) {
    super();
    this.#network = network;
    this.#process = process;
    this.#way = { from: process.name, to };
    process.onEnd.add(this.#onProcessEnd);
  }

  readonly #onProcessEnd = () => {
    if (this.#network.poweredOff.has(this.#way.from)) this.#state = "gone";
    else this.destroy();
  };

  dial(to: Endpoint): void {
    this.#send(0, () => {
      const listener = this.#network.listeners.get(nameOf(to));
      if (listener === undefined) return this.#reset("connection refused");
      const peer = new VirtualSocket(this.#network, listener.process, this.#way.from);
      peer.#peer = this;
      this.#peer = peer;
      listener.process.take(() => listener.accept(peer));
    });
  }

  write(written: Buffer): void {
    if (this.#state !== "open" || this.#process.isDead) return;
    this.#process.spend(written.length * this.#network.prices.byte);
    for (const { bytes, delay } of this.#network.tamper(this.#way, written)) {
      this.writableLength += bytes.length;
      this.#send(delay, () => {
        this.writableLength -= bytes.length;
        const peer = this.#peer;
        if (peer === undefined || peer.#state === "gone") this.#reset("connection reset");
        else peer.#process.take(() => peer.#read(bytes));
      });
    }
  }

  #read(bytes: Buffer): void {
    if (this.#state !== "open") return;
    this.#process.spend(bytes.length * this.#network.prices.byte);
    this.emit("data", bytes);
  }

  end(text: string, done: () => void): void {
    this.write(Buffer.from(text));
    done();
  }

  destroy(): void {
    if (this.#state !== "open") return;
    this.#state = "closing";
    this.#process.soon(() => {
      this.#process.onEnd.delete(this.#onProcessEnd);
      this.emit("close");
    });
    const at = Math.max(this.#busyUntil, this.#process.now() + this.#network.latency());
    this.#network.time.at(at, () =>
      this.#arrive(() => {
        this.#state = "gone";
        const peer = this.#peer;
        if (peer !== undefined) peer.#process.take(() => peer.destroy());
      }));
  }

  #reset(why: string): void {
    this.#process.at(this.#network.time.now + this.#network.latency(), () => {
      if (this.#state === "open") this.emit("error", new Error(why));
      this.destroy();
    });
  }

  #send(delay: number, arrival: () => void): void {
    const at = Math.max(this.#orderedUntil, this.#process.now() + this.#network.latency());
    this.#orderedUntil = at;
    this.#busyUntil = Math.max(this.#busyUntil, at + delay);
    this.#process.noteEffect(this.#network.time.at(at + delay, () => this.#arrive(arrival)));
  }

  #arrive(arrival: () => void): void {
    this.#held.push(arrival);
    if (this.#held.length === 1) this.#transmit(RETRANSMIT_MS.least);
  }

  /** Passes on one arrival in each event, because each is a task of the peer. */
  #transmit(wait: number): void {
    const { time } = this.#network;
    if (!this.#network.isCut(this.#way)) {
      this.#held.shift()!();
      if (this.#held.length > 0) time.at(time.now, () => this.#transmit(RETRANSMIT_MS.least));
    } else if (this.#state !== "gone") {
      time.at(time.now + wait, () => this.#transmit(Math.min(2 * wait, RETRANSMIT_MS.most)));
    }
  }
}

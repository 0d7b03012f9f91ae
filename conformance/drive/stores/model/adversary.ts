/**
 * The faults of a run besides those that `drive` requests. The machines must bear any loss, delay and
 * repetition of their messages, which TCP seldom gives them. So the adversary opens the packets on the
 * network, and treats each message by its type. Most kinds of fault are absent from most runs.
 *
 * @module
 */
import type { Buffer } from "node:buffer";
import type { Random } from "../../../../checker/mod.ts";
import type { Message } from "../../../../model/protocol/mod.ts";
import { decode, encode } from "../../../cluster/encoding.ts";
import { type Envelope, instanceOf, type Packet } from "../../../cluster/host/host.ts";
import { bodyOf, frameOf } from "../../../cluster/net/connection.ts";
import type { DelayedBytes, Way } from "../../../cluster/simulation/network.ts";
import { oneOf } from "../../../cluster/simulation/parameters.ts";
import { Latencies } from "./latencies.ts";

type MessageType = Message["type"];

/** The messages of a recovery and of a change of members that may have a high loss rate. */
const LOSSY: readonly MessageType[] = ["truncate", "fence", "enter", "writeBack"];

/** The most instances that are killed in one run. */
const MOST_KILLS = 3;

/** The share of the packets with the message of the trigger at which an instance is killed. */
const TRIGGER_RATE = 0.1;

/** The longest delay of a repeated message. Unit: milliseconds. */
const REPEAT_MS = 1000;

/** What an adversary knows of its run, and can do to it. */
export interface Arena {
  /** True while the store must get the chance to make progress. */
  isCalm(): boolean;
  /** The storage nodes without a fault. */
  inService(): readonly string[];
  isCut(way: Way): boolean;
  /** Kills an instance once its present messages have left, and starts it again. */
  bounce(instance: string): void;
}

/** The faults of one run. Rates are shares of the messages. */
interface Tactics {
  readonly latencies?: Latencies;
  readonly losses: Readonly<Partial<Record<MessageType, number>>>;
  /** The types of which every message arrives a second time, late. */
  readonly echoes: readonly MessageType[];
  readonly repeats: number;
  /** An instance may be killed when its recovery sends a message of this type. */
  readonly trigger?: MessageType | undefined;
  /** True if the messages into a partition are lost. Otherwise TCP delivers them after it. */
  readonly isCutLossy: boolean;
}

function drawTactics(random: Random): Tactics {
  const isCutLossy = oneOf(random, [false, true, true]);
  const repeats = oneOf(random, [0, 0.05]);
  const echoes = oneOf<MessageType[]>(random, [[], ["ack"], ["fence", "truncate"]]);
  // Losses and kills would disturb the order that the latencies intend.
  if (oneOf(random, [false, true])) {
    return { latencies: new Latencies(random), losses: {}, echoes, repeats, isCutLossy };
  }
  const stores = oneOf(random, [0, 0.4, 0.5, 0.6]);
  const gossip = oneOf(random, [0, 1, 1]);
  const others = LOSSY.map((type) => [type, oneOf(random, [0, 0, 0.5, 0.8])]);
  return {
    losses: { store: stores, digest: gossip, ...Object.fromEntries(others) },
    echoes,
    repeats,
    trigger: oneOf(random, [undefined, undefined, "fence", "truncate", "writeBack"] as const),
    isCutLossy,
  };
}

/** The adversary of one run. */
export class Adversary {
  readonly #arena: Arena;
  readonly #random: Random;
  readonly #tactics: Tactics;
  #kills = 0;

  constructor(arena: Arena, random: Random) {
    this.#arena = arena;
    this.#random = random;
    this.#tactics = drawTactics(random);
  }

  /** Returns what arrives in place of one write to a socket. */
  tamper(way: Way, bytes: Buffer): DelayedBytes[] {
    const untouched = [{ bytes, delay: 0 }];
    const body = bodyOf(bytes);
    if (!body?.length || this.#arena.isCalm()) return untouched;
    const { call, request } = decode<{ call?: string; request: Packet }>(body);
    if (call !== "packet") return untouched;
    if (this.#tactics.isCutLossy && this.#arena.isCut(way)) return [];
    const arrivals = request.envelopes.flatMap((envelope) =>
      this.#delaysOf(envelope, way).map((delay) => ({ envelope, delay }))
    );
    this.#pullTrigger(request, way);
    if (
      arrivals.length === request.envelopes.length && arrivals.every(({ delay }) => delay === 0)
    ) {
      return untouched;
    }
    return Array.from(Map.groupBy(arrivals, ({ delay }) => delay), ([delay, some]) => {
      const envelopes = some.map(({ envelope }) => envelope);
      return { bytes: frameOf(encode({ call, request: { ...request, envelopes } })), delay };
    });
  }

  /** The delay of each copy of a message that arrives. */
  #delaysOf(envelope: Envelope, way: Way): number[] {
    const { latencies, losses, echoes, repeats } = this.#tactics;
    if (this.#happens(losses[envelope.event.type] ?? 0)) return [];
    const delay = latencies?.of(envelope, way, this.#arena.inService()) ?? 0;
    const isRepeated = echoes.includes(envelope.event.type) || this.#happens(repeats);
    return isRepeated ? [delay, delay + REPEAT_MS * this.#random.fraction()] : [delay];
  }

  #pullTrigger({ envelopes }: Packet, { from }: Way): void {
    const isAimed = envelopes.some((one) =>
      one.event.type === this.#tactics.trigger && instanceOf(one.from) !== one.from
    );
    if (!isAimed || this.#kills >= MOST_KILLS || !this.#happens(TRIGGER_RATE)) return;
    this.#kills++;
    this.#arena.bounce(from);
  }

  #happens(rate: number): boolean {
    return this.#random.fraction() < rate;
  }
}

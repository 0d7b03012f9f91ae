/**
 * The faults of a run besides those that `drive` requests. The machines must bear any loss, delay and
 * repetition of their messages, which TCP seldom gives them. So the adversary opens the packets on the
 * network, and treats each message by its type. Most kinds of fault are absent from most runs.
 *
 * @module
 */
import type { Buffer } from "node:buffer";
import type { Random } from "../../../../model/checker/mod.ts";
import { type Message, writerBeside } from "../../../../model/protocol/mod.ts";
import { decode, encode } from "../../../cluster/encoding.ts";
import type { Envelope, Packet } from "../../../cluster/host/packet.ts";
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
  /** The share of the records that reach no segment during a storm. Independent losses rarely do that. */
  readonly lostRecords?: number;
  /** The types of which every message arrives again: late, and right behind the next epoch's truncation. */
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
  const [stores, lostRecords] = oneOf(random, [[0, 0], [0.4, 0], [0, 0.2], [0.6, 0]] as const);
  const gossip = oneOf(random, [0, 1, 1]);
  const others = LOSSY.map((type) => [type, oneOf(random, [0, 0, 0.5, 0.8])]);
  return {
    losses: { store: stores, digest: gossip, ...Object.fromEntries(others) },
    lostRecords,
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
  /** Whether each record is lost, by its volume and LSN. */
  readonly #isLost = new Map<string, boolean>();
  /** The last message of each echoed type, by its receiver, type and epoch. */
  readonly #echoed = new Map<string, Envelope>();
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
    const arrivals = request.envelopes.flatMap((one) => {
      const envelopes = [one, ...this.#echoesBehind(one)];
      return this.#delaysOf(one, way)
        .flatMap((delay) => envelopes.map((envelope) => ({ envelope, delay })));
    });
    this.#pullTrigger(request, way);
    const isIntact = arrivals.length === request.envelopes.length &&
      arrivals.every(({ envelope, delay }, nth) =>
        delay === 0 && envelope === request.envelopes[nth]
      );
    if (isIntact) return untouched;
    return Array.from(Map.groupBy(arrivals, ({ delay }) => delay), ([delay, some]) => {
      const envelopes = some.map(({ envelope }) => envelope);
      return { bytes: frameOf(encode({ call, request: { ...request, envelopes } })), delay };
    });
  }

  /** The delay of each copy of a message that arrives. */
  #delaysOf(envelope: Envelope, way: Way): number[] {
    const { latencies, losses, echoes, repeats } = this.#tactics;
    if (this.#happens(losses[envelope.event.type] ?? 0) || this.#hasLostRecord(envelope)) return [];
    const delay = latencies?.of(envelope, way, this.#arena.inService()) ?? 0;
    const isRepeated = echoes.includes(envelope.event.type) || this.#happens(repeats);
    return isRepeated ? [delay, delay + REPEAT_MS * this.#random.fraction()] : [delay];
  }

  #hasLostRecord({ volume, event }: Envelope): boolean {
    const { lostRecords } = this.#tactics;
    if (!lostRecords || event.type !== "store") return false;
    const record = `${volume} ${event.record.lsn}`;
    if (!this.#isLost.has(record)) this.#isLost.set(record, this.#happens(lostRecords));
    return this.#isLost.get(record)!;
  }

  /** Notes a message for later, and returns those of the epoch before that arrive right behind it. */
  #echoesBehind(envelope: Envelope): Envelope[] {
    const { volume, actor, event } = envelope;
    const { echoes } = this.#tactics;
    if (!echoes.includes(event.type) || !("epoch" in event)) return [];
    const nameOf = (type: MessageType, epoch: number) => `${volume} ${actor} ${type} ${epoch}`;
    this.#echoed.set(nameOf(event.type, event.epoch!), envelope);
    if (event.type !== "truncate") return [];
    return echoes.flatMap((type) => this.#echoed.get(nameOf(type, event.epoch - 1)) ?? []);
  }

  #pullTrigger({ envelopes }: Packet, { from }: Way): void {
    const isAimed = envelopes.some((one) =>
      one.event.type === this.#tactics.trigger && writerBeside(one.from) !== one.from
    );
    if (!isAimed || this.#kills >= MOST_KILLS || !this.#happens(TRIGGER_RATE)) return;
    this.#kills++;
    this.#arena.bounce(from);
  }

  #happens(rate: number): boolean {
    return this.#random.fraction() < rate;
  }
}

/**
 * What every process of a cluster does for its actors: it carries their messages, and writes their
 * trace. All steps of one turn of the event loop share one sync, and one packet to each peer.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import type { Machine } from "../../../checker/mod.ts";
import {
  CLIENT,
  DISK,
  HOST,
  inVolume,
  type Message,
  type ProtocolStep,
  type VolumeId,
  writerAddress,
} from "../../../model/protocol/mod.ts";
import { linesOf, type RecordedVolume } from "../../../spec/refinement/steps/mod.ts";
import { HOST_CONTRACT, type HostContract } from "../contract.ts";
import { type ClusterLimits, CONTROL, type Directory, PLACEMENT } from "../directory.ts";
import type { DatabaseOptions } from "../disk/database.ts";
import { type Endpoint, PeerNetwork, type Service } from "../net/network.ts";
import type { Clock } from "../platform/platform.ts";
import type { Piece } from "../redo.ts";
import { type ActorId, Actors, type SavedState } from "./actors.ts";
import { lineOfArrow } from "./arrows.ts";
import type { Lines, Trace } from "./trace.ts";

/** What a mutant may replace. */
export interface HostRules {
  /** Returns the machine to run in place of a correct machine. */
  readonly mutate: (machine: Machine) => Machine;
  readonly contract: HostContract;
}

/** The rules without a mutant. */
export const CORRECT_RULES: HostRules = { mutate: (machine) => machine, contract: HOST_CONTRACT };

/** How a process is started. An instance makes no use of its `dir`. */
export interface HostOptions extends DatabaseOptions, HostRules {
  readonly name: string;
  /** Where to listen for the other processes. */
  readonly endpoint: Endpoint;
  /** Where the control plane listens. */
  readonly control: Endpoint;
  readonly secret: string;
  readonly limits: ClusterLimits;
  /** The file of the process's trace. */
  readonly trace: string;
}

/** A message of a machine, with the bytes that it names. */
export interface PackedMessage {
  readonly event: Message;
  readonly pieces?: readonly Piece[];
}

/** A message on its way to an actor. */
export interface Envelope extends ActorId, PackedMessage {
  /** The sender, as the receiver would address it. */
  readonly from: string;
}

/** The messages of one turn to one process, and the sender's logical time. */
export interface Packet {
  /** The port of the sender's control plane. A copy of a cluster's folder has the same secret, but another port. */
  readonly cluster: number;
  readonly time: number;
  readonly envelopes: readonly Envelope[];
}

/** A packet whose pieces are larger than this is confirmed by its receiver. Unit: bytes. */
const BULK_BYTES = 2 ** 18;

/** How long a confirmation may take. Unit: milliseconds. */
const BULK_MS = 10_000;

function isBulk(envelopes: readonly Envelope[]): boolean {
  const pieces = envelopes.flatMap((envelope) => envelope.pieces ?? []);
  return pieces.reduce((sum, { bytes }) => sum + bytes.length, 0) > BULK_BYTES;
}

/** The writer on whose instance an actor runs, or else the actor itself. */
export const instanceOf = (actor: string): string => actor.replace(/^recovery/, "w");

/** The host of some actors. Each kind of process extends it. */
export abstract class Host {
  readonly name: string;
  readonly clock: Clock;
  readonly actors: Actors;
  readonly network: PeerNetwork;
  readonly trace: Trace;
  directory: Directory = { version: 0, members: {}, volumes: {} };
  protected readonly options: HostOptions;
  #outbox: Envelope[] = [];
  /**
   * The processes that are still taking in a bulk packet from this one. Messages to them are dropped, as a full
   * link would drop them. Otherwise every `resend` and `poll` would queue the same megabytes again.
   */
  readonly #congested = new Set<string>();
  #isTurnEnding = false;

  constructor(options: HostOptions, trace: Trace) {
    this.name = options.name;
    this.options = options;
    this.trace = trace;
    this.network = new PeerNetwork(options.secret, options.platform);
    this.clock = options.platform.clock;
    this.actors = new Actors({
      clock: this.clock,
      onStep: (volume, step) => this.#onStep(volume, step),
      onArrow: ({ volume, actor }, label) =>
        trace.add({ ...lineOfArrow(label), volume, by: instanceOf(actor) }),
      send: (from, address, message) => this.#send(from, address, message),
    }, options.mutate);
  }

  /** Follows a step, before its lines are recorded and its messages are sent. */
  protected abstract follow(volume: VolumeId, step: ProtocolStep): void;

  /** Takes a message to the host, to a client or to the disk. */
  protected abstract serve(from: ActorId, message: Message): void;

  /** Adds the bytes that a message to other actors names. */
  protected pack(_from: ActorId, event: Message): PackedMessage {
    return { event };
  }

  /** Makes the steps of a turn durable, together with their lines. */
  protected sync(_lines: Lines): void {}

  /** What is to be saved of an actor. */
  protected savedStateOf(id: ActorId): SavedState {
    const { value, context, machine } = this.actors.stateOf(id)! as AnyMachineSnapshot;
    return { value, context: { ...context, ...this.options.contract.volatile[machine.id] } };
  }

  /** What the recorder needs to know of a volume beyond one step. */
  protected recorded(volume: VolumeId): RecordedVolume {
    return {
      placement: PLACEMENT,
      groupOf: (actor) => this.directory.volumes[volume]?.segments[actor]?.pg ?? actor,
      instanceOf,
      instanceIn: writerAddress,
      lastRecovery: () => undefined,
      latestBacktrack: () => undefined,
    };
  }

  /** Gives a message to its actor. */
  protected deliver(envelope: Envelope): void {
    this.actors.give(envelope, { ...envelope.event, from: envelope.from });
  }

  /** Listens for messages, and offers further functions. */
  protected listen(service: Service): Promise<Endpoint> {
    const packet = ({ cluster, time, envelopes }: Packet) => {
      if (cluster !== this.options.control.port) return;
      this.trace.observe(time);
      for (const envelope of envelopes) this.deliver(envelope);
    };
    const bulkPacket = (bulk: Packet) => {
      packet(bulk);
      this.flush();
    };
    return this.network.serve(this.options.endpoint, { ...service, packet, bulkPacket });
  }

  #onStep(volume: VolumeId, step: ProtocolStep): void {
    this.follow(volume, step);
    const by = instanceOf(step.actor);
    for (const line of linesOf(step, this.recorded(volume))) {
      this.trace.add({ ...line, volume, by });
    }
    this.endTurn();
  }

  #send(from: ActorId, address: readonly string[], message: Message): void {
    let packed: PackedMessage | undefined;
    for (const to of address) {
      if (to === HOST || to === CLIENT || to === DISK) {
        this.serve(from, message);
        continue;
      }
      const [volume, actor] = to.includes("/")
        ? to.split("/") as [string, string]
        : [from.volume, to];
      const isLocal = this.actors.stateOf({ volume, actor }) !== undefined;
      if (!isLocal && this.#congested.has(this.#processOf({ volume, actor }))) continue;
      packed ??= this.pack(from, message);
      const sender = volume === from.volume ? from.actor : inVolume(from.volume, from.actor);
      const envelope = { volume, actor, from: sender, ...packed };
      if (isLocal) this.deliver(envelope);
      else this.post(envelope);
    }
  }

  /** Sends a message to an actor of another process, at the end of the turn. */
  protected post(envelope: Envelope): void {
    this.#outbox.push(envelope);
  }

  /** Has the turn end once the event loop has nothing more to read. */
  protected endTurn(): void {
    if (this.#isTurnEnding) return;
    this.#isTurnEnding = true;
    this.clock.soon(() => this.flush());
  }

  /** Ends the turn. No message leaves before the steps that caused it are on the disk and in the trace. */
  flush(): void {
    this.#isTurnEnding = false;
    this.options.contract.endTurn({ sync: () => this.#persist(), send: () => this.#sendOutbox() });
  }

  #persist(): void {
    try {
      this.sync(this.trace.pending);
      this.trace.flush();
    } catch (error) {
      this.options.fail(error);
    }
  }

  #sendOutbox(): void {
    const byProcess = Map.groupBy(this.#outbox, (envelope) => this.#processOf(envelope));
    this.#outbox = [];
    for (const [name, envelopes] of byProcess) this.#sendPacket(name, envelopes);
  }

  #sendPacket(name: string, envelopes: readonly Envelope[]): void {
    const { control } = this.options;
    const to = name === CONTROL ? control : this.directory.members[name]?.endpoint;
    if (to === undefined || name === this.name) return;
    const packet: Packet = { cluster: control.port, time: this.trace.time, envelopes };
    if (!isBulk(envelopes)) return this.network.post(to, "packet", packet);
    this.#congested.add(name);
    const resume = () => this.#congested.delete(name);
    this.network.call(to, "bulkPacket", packet, BULK_MS).then(resume, resume);
  }

  /** The process of an actor. The control plane drops the messages to actors that run nowhere. */
  #processOf({ volume, actor }: ActorId): string {
    const entry = this.directory.volumes[volume];
    return (entry?.segments[actor] ?? entry?.instances[instanceOf(actor)])?.process ?? CONTROL;
  }
}

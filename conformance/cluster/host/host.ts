/**
 * What every process of a cluster does for its actors: it carries their messages, and writes their
 * trace. All steps of one turn of the event loop share one sync, and one packet to each peer.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import type { Machine } from "../../../model/checker/mod.ts";
import {
  BUCKET,
  CLIENT,
  DISK,
  hasField,
  HOST,
  inVolume,
  type Message,
  type ProtocolStep,
  type VolumeId,
  writerAddress,
  writerBeside,
} from "../../../model/protocol/mod.ts";
import { linesOf, type RecordedVolume } from "../../../spec/refinement/steps/mod.ts";
import { HOST_CONTRACT, type HostContract } from "../contract.ts";
import { type ClusterLimits, CONTROL, type Directory, PLACEMENT } from "../directory.ts";
import type { DatabaseOptions } from "../disk/database.ts";
import { type Endpoint, PeerNetwork, type Service } from "../net/network.ts";
import type { Clock } from "../platform/platform.ts";
import { PAGE_SIZE } from "../sql/storage.ts";
import { type ActorId, Actors, type SavedState } from "./actors.ts";
import { lineOfArrow } from "./arrows.ts";
import { Link } from "./link.ts";
import type { Envelope, PackedMessage, Packet } from "./packet.ts";
import type { Lines, Trace, TraceOptions } from "./trace.ts";

/** What a mutant may replace. */
export interface HostRules {
  /** Returns the machine to run in place of a correct machine. */
  readonly mutate: (machine: Machine) => Machine;
  readonly contract: HostContract;
}

/** The rules without a mutant. */
export const CORRECT_RULES: HostRules = { mutate: (machine) => machine, contract: HOST_CONTRACT };

/** How a process is started. An instance makes no use of its `dir`. */
export interface HostOptions extends DatabaseOptions, HostRules, TraceOptions {
  readonly name: string;
  /** Where to listen for the other processes. */
  readonly endpoint: Endpoint;
  /** Where the control plane listens. */
  readonly control: Endpoint;
  readonly limits: ClusterLimits;
}

/** How long the confirmation of a full packet may take. Unit: milliseconds. */
const CONFIRMATION_MS = 10_000;

/** The host of some actors. Each kind of process extends it. */
export abstract class Host {
  readonly name: string;
  readonly clock: Clock;
  readonly actors: Actors;
  readonly network: PeerNetwork;
  readonly trace: Trace;
  directory: Directory = { version: 0, members: {}, volumes: {} };
  protected readonly options: HostOptions;
  readonly #outbox: Envelope[] = [];
  readonly #links = new Map<string, Link>();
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
        trace.add({ ...lineOfArrow(label), volume, by: writerBeside(actor) }),
      send: (from, address, message) => this.#send(from, address, message),
    }, options.mutate);
  }

  /** Follows a step, before its lines are recorded and its messages are sent. */
  protected abstract follow(volume: VolumeId, step: ProtocolStep): void;

  /** Takes a message to the host, to a client, to the disk or to a bucket. */
  protected abstract serve(from: ActorId, message: Message): void;

  /** Adds the bytes that a message to other actors names. Gives nothing if they are gone. */
  protected pack(_from: ActorId, event: Message): PackedMessage | undefined {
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
      instanceOf: writerBeside,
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
    // A connection keeps its order, so the packet before this call has been taken in.
    const confirm = () => this.flush();
    return this.network.serve(this.options.endpoint, { ...service, packet, confirm });
  }

  #onStep(volume: VolumeId, step: ProtocolStep): void {
    this.follow(volume, step);
    const by = writerBeside(step.actor);
    for (const line of linesOf(step, this.recorded(volume))) {
      this.trace.add({ ...line, volume, by });
    }
    this.endTurn();
  }

  #send(from: ActorId, address: readonly string[], message: Message): void {
    let packed: PackedMessage | undefined;
    for (const to of address) {
      if (to === HOST || to === CLIENT || to === DISK || to === BUCKET) {
        this.serve(from, message);
        continue;
      }
      const [volume, actor] = to.includes("/")
        ? to.split("/") as [string, string]
        : [from.volume, to];
      const sender = volume === from.volume ? from.actor : inVolume(from.volume, from.actor);
      const envelopeOf = (packed?: PackedMessage) =>
        packed && { volume, actor, from: sender, ...packed };
      const isLocal = this.actors.stateOf({ volume, actor }) !== undefined;
      if (!isLocal && hasField(message, "record")) {
        const name = `${message.type} ${volume} ${actor} ${sender} ${message.record.lsn}`;
        this.#linkTo({ volume, actor }).addRecord(name, () => envelopeOf(this.pack(from, message)));
        continue;
      }
      packed ??= this.pack(from, message);
      const envelope = envelopeOf(packed);
      if (envelope !== undefined && isLocal) this.deliver(envelope);
      else if (envelope !== undefined) this.post(envelope);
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
    // The directory may have changed in this turn, and now list the receiver.
    for (const envelope of this.#outbox.splice(0)) this.#linkTo(envelope).add(envelope);
    for (const [name, link] of this.#links) this.#sendPacket(name, link);
  }

  #sendPacket(name: string, link: Link): void {
    const { control } = this.options;
    const { envelopes, needsConfirmation } = link.takePacket();
    const to = name === CONTROL ? control : this.directory.members[name]?.endpoint;
    if (to === undefined || name === this.name) return link.resume(false);
    if (envelopes.length === 0) return;
    const packet: Packet = { cluster: control.port, time: this.trace.time, envelopes };
    this.network.post(to, "packet", packet);
    if (!needsConfirmation) return;
    const confirmation = this.network.call(to, "confirm", {}, CONFIRMATION_MS);
    this.options.platform.detach(
      confirmation.then(() => true, () => false).then((isConfirmed) => {
        link.resume(isConfirmed);
        this.endTurn();
      }),
    );
  }

  #linkTo(actor: ActorId): Link {
    const name = this.#processOf(actor);
    const link = this.#links.get(name) ?? new Link(this.options.limits.stepPages * PAGE_SIZE / 2);
    this.#links.set(name, link);
    return link;
  }

  /** The process of an actor. The control plane drops the messages to actors that run nowhere. */
  #processOf({ volume, actor }: ActorId): string {
    const entry = this.directory.volumes[volume];
    return (entry?.segments[actor] ?? entry?.instances[writerBeside(actor)])?.process ?? CONTROL;
  }
}

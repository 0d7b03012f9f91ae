/**
 * What every process of a cluster does for its actors: it carries their messages, and writes their
 * trace. All steps of one turn of the event loop share one sync, and one packet to each peer.
 *
 * @module
 */
import { setImmediate } from "node:timers";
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
import { CONTROL, type Directory, PLACEMENT } from "../directory.ts";
import type { Remedies } from "../disk/database.ts";
import { type Endpoint, Network, type Service } from "../net/network.ts";
import type { Piece } from "../redo.ts";
import { type ActorId, Actors } from "./actors.ts";
import type { Lines, Trace } from "./trace.ts";

/** How a process is started. */
export interface HostOptions extends Remedies {
  readonly name: string;
  /** Where to listen for the other processes. */
  readonly endpoint: Endpoint;
  /** Where the control plane listens. */
  readonly control: Endpoint;
  readonly secret: string;
  /** The folder of the process's database. An instance has none. */
  readonly dir: string;
  /** The file of the process's trace. */
  readonly trace: string;
  /** Returns the machine to run in place of a correct machine. */
  readonly mutate: (machine: Machine) => Machine;
}

/** A message of a machine, with the bytes that it names. */
export interface Parcel {
  readonly event: Message;
  readonly pieces?: readonly Piece[];
}

/** A parcel on its way to an actor. */
export interface Letter extends ActorId, Parcel {
  /** The sender, as the receiver would address it. */
  readonly from: string;
}

/** The letters of one turn to one process, and the sender's logical time. */
interface Mail {
  /** The port of the sender's control plane. A copy of a cluster's folder has the same secret, but another port. */
  readonly cluster: number;
  readonly time: number;
  readonly letters: readonly Letter[];
}

/** Mail whose pieces are larger than this is confirmed by its receiver. Unit: bytes. */
const BULK_BYTES = 2 ** 18;

/** How long a confirmation may take. Unit: milliseconds. */
const BULK_MS = 10_000;

function isBulk(letters: readonly Letter[]): boolean {
  const pieces = letters.flatMap((letter) => letter.pieces ?? []);
  return pieces.reduce((sum, { bytes }) => sum + bytes.length, 0) > BULK_BYTES;
}

/** The writer on whose instance an actor runs, or else the actor itself. */
export const instanceOf = (actor: string): string => actor.replace(/^recovery/, "w");

/** The host of some actors. Each kind of process extends it. */
export abstract class Host {
  readonly name: string;
  readonly actors: Actors;
  readonly network: Network;
  readonly trace: Trace;
  directory: Directory = { version: 0, members: {}, volumes: {} };
  protected readonly options: HostOptions;
  #outbox: Letter[] = [];
  /**
   * The processes that are still taking in bulk mail from this one. Letters to them are dropped, as a full
   * link would drop them. Otherwise every `resend` and `poll` would queue the same megabytes again.
   */
  readonly #congested = new Set<string>();
  #isTurnEnding = false;

  constructor(options: HostOptions, trace: Trace) {
    this.name = options.name;
    this.options = options;
    this.trace = trace;
    this.network = new Network(options.secret);
    this.actors = new Actors({
      onStep: (volume, step) => this.#onStep(volume, step),
      send: (from, address, message) => this.#send(from, address, message),
    }, options.mutate);
  }

  /** Follows a step, before its lines are recorded and its messages are sent. */
  protected abstract follow(volume: VolumeId, step: ProtocolStep): void;

  /** Takes a message to the host, to a client or to the disk. */
  protected abstract serve(from: ActorId, message: Message): void;

  /** Adds the bytes that a message to other actors names. */
  protected pack(_from: ActorId, event: Message): Parcel {
    return { event };
  }

  /** Makes the steps of a turn durable, together with their lines. */
  protected sync(_lines: Lines): void {}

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

  /** Gives a letter to its actor. */
  protected deliver(letter: Letter): void {
    this.actors.give(letter, { ...letter.event, from: letter.from });
  }

  /** Listens for letters, and offers further functions. */
  protected listen(service: Service): Promise<Endpoint> {
    const mail = ({ cluster, time, letters }: Mail) => {
      if (cluster !== this.options.control.port) return;
      this.trace.hear(time);
      for (const letter of letters) this.deliver(letter);
    };
    const bulkMail = (bulk: Mail) => {
      mail(bulk);
      this.flush();
    };
    return this.network.serve(this.options.endpoint, { ...service, mail, bulkMail });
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
    let parcel: Parcel | undefined;
    for (const to of address) {
      if (to === HOST || to === CLIENT || to === DISK) {
        this.serve(from, message);
        continue;
      }
      const [volume, actor] = to.includes("/")
        ? to.split("/") as [string, string]
        : [from.volume, to];
      if (this.#congested.has(this.#processOf({ volume, actor }))) continue;
      parcel ??= this.pack(from, message);
      const sender = volume === from.volume ? from.actor : inVolume(from.volume, from.actor);
      const letter = { volume, actor, from: sender, ...parcel };
      if (this.actors.stateOf(letter) === undefined) this.post(letter);
      else this.deliver(letter);
    }
  }

  /** Sends a letter to an actor of another process, at the end of the turn. */
  protected post(letter: Letter): void {
    this.#outbox.push(letter);
  }

  /** Has the turn end once the event loop has nothing more to read. */
  protected endTurn(): void {
    if (this.#isTurnEnding) return;
    this.#isTurnEnding = true;
    setImmediate(() => this.flush());
  }

  /** Ends the turn. No message leaves before the steps that caused it are on the disk and in the trace. */
  flush(): void {
    this.#isTurnEnding = false;
    try {
      this.sync(this.trace.pending);
      this.trace.flush();
    } catch (error) {
      this.options.fail(error);
    }
    const mails = Map.groupBy(this.#outbox, (letter) => this.#processOf(letter));
    this.#outbox = [];
    for (const [name, letters] of mails) this.#mailTo(name, letters);
  }

  #mailTo(name: string, letters: readonly Letter[]): void {
    const { control } = this.options;
    const to = name === CONTROL ? control : this.directory.members[name]?.endpoint;
    if (to === undefined || name === this.name) return;
    const mail: Mail = { cluster: control.port, time: this.trace.time, letters };
    if (!isBulk(letters)) return this.network.post(to, "mail", mail);
    this.#congested.add(name);
    const resume = () => this.#congested.delete(name);
    this.network.call(to, "bulkMail", mail, BULK_MS).then(resume, resume);
  }

  /** The process of an actor. The control plane drops the letters to actors that run nowhere. */
  #processOf({ volume, actor }: ActorId): string {
    const entry = this.directory.volumes[volume];
    return (entry?.segments[actor] ?? entry?.instances[instanceOf(actor)])?.process ?? CONTROL;
  }
}

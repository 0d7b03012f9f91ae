/**
 * What every process of a cluster does for its actors: it carries their messages, and writes their
 * trace. All steps of one turn of the event loop share one sync, and one packet to each peer.
 *
 * @module
 */
import { setImmediate } from "node:timers";
import type { ActorStep, Event, Machine } from "../../../checker/mod.ts";
import {
  CLIENT,
  DISK,
  HOST,
  inVolume,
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
  readonly event: Event;
  readonly pieces?: readonly Piece[];
}

/** A parcel on its way to an actor. */
export interface Letter extends ActorId, Parcel {
  /** The sender, as the receiver would address it. */
  readonly from: string;
}

/** The letters of one turn to one process, and the sender's logical time. */
interface Mail {
  readonly time: number;
  readonly letters: readonly Letter[];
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
  protected abstract follow(volume: VolumeId, step: ActorStep): void;

  /** Takes a message to the host, to a client or to the disk. */
  protected abstract serve(from: ActorId, message: Event): void;

  /** Adds the bytes that a message to other actors names. */
  protected pack(_from: ActorId, event: Event): Parcel {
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
    const mail = ({ time, letters }: Mail) => {
      this.trace.hear(time);
      for (const letter of letters) this.deliver(letter);
    };
    return this.network.serve(this.options.endpoint, { ...service, mail });
  }

  #onStep(volume: VolumeId, step: ActorStep): void {
    this.follow(volume, step);
    const by = instanceOf(step.actor);
    for (const line of linesOf(step, this.recorded(volume))) {
      this.trace.add({ ...line, volume, by });
    }
    this.endTurn();
  }

  #send(from: ActorId, address: readonly string[], message: Event): void {
    let parcel: Parcel | undefined;
    for (const to of address) {
      if (to === HOST || to === CLIENT || to === DISK) {
        this.serve(from, message);
        continue;
      }
      parcel ??= this.pack(from, message);
      const [volume, actor] = to.includes("/")
        ? to.split("/") as [string, string]
        : [from.volume, to];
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
    for (const [name, letters] of mails) {
      const to = name === CONTROL ? this.options.control : this.directory.members[name]?.endpoint;
      if (to && name !== this.name) {
        this.network.post(to, "mail", { time: this.trace.time, letters } satisfies Mail);
      }
    }
  }

  /** The process of an actor. The control plane drops the letters to actors that run nowhere. */
  #processOf({ volume, actor }: ActorId): string {
    const entry = this.directory.volumes[volume];
    return (entry?.segments[actor] ?? entry?.instances[instanceOf(actor)])?.process ?? CONTROL;
  }
}

/**
 * One volume of the simulated cluster: its actors, and the messages between them.
 *
 * The actors are `volume` (the metadata service), one membership for each group (`p1`), the
 * segments (`a1`), the replicas (`r1`), and for each volume epoch an instance: its writer (`w2`)
 * and, after the first, the recovery that opens it (`recovery2`).
 *
 * @module
 */
import {
  ActorNetwork,
  type ActorStep,
  type Delivery,
  type Event,
  type Machine,
} from "../../checker/mod.ts";
import { membership, type MembershipContext } from "../protocol/membership.ts";
import { allMembers, type Placement, type QuorumConfig } from "../protocol/configuration.ts";
import { ackEvent } from "../search/network.ts";
import type { Group } from "../protocol/quorum.ts";
import { recovery } from "../protocol/recovery.ts";
import { replica } from "../protocol/replica.ts";
import { segment } from "../protocol/segment.ts";
import type { SegmentContext } from "../protocol/segment_state.ts";
import type {
  AzId,
  Epoch,
  Lsn,
  PgId,
  RedoRecord,
  SegmentId,
  SegmentKind,
  VolumeId,
} from "../protocol/terms.ts";
import { volume } from "../protocol/volume.ts";
import { type VolumeContext } from "../protocol/volume_state.ts";
import { writer } from "../protocol/writer.ts";
import type { WriterContext } from "../protocol/writer_state.ts";

/** How many nodes each AZ has. A node that is lost or replaced is not used again. */
export const NODES_PER_AZ = 2000;

/** The availability zones of the cluster. */
export const AZS: readonly AzId[] = ["A", "B", "C"];

/** As in the scopes, a node's name is its AZ letter and a number. */
function placementBy(kindOf: (number: number) => SegmentKind): Placement {
  return Object.fromEntries(AZS.flatMap((az) =>
    Array.from({ length: NODES_PER_AZ }, (_, nth) => {
      const name = `${az.toLowerCase()}${nth + 1}`;
      return [name, { segment: name, az, kind: kindOf(nth + 1) }];
    })
  ));
}

/** The placement of every node, in a cluster without tail segments. */
export const placement: Placement = placementBy(() => "full");

const PLACEMENT_WITH_TAILS = placementBy((number) => number % 2 === 0 ? "tail" : "full");

/** The placement of every node. If the groups have tail segments, even numbers are tails. */
export function placementFor(groups: Readonly<Record<PgId, Group>>): Placement {
  const members = Object.values(groups).flatMap((group) => group.members);
  return members.some(({ kind }) => kind === "tail") ? PLACEMENT_WITH_TAILS : placement;
}

/** A message in flight. */
export interface Envelope extends Delivery {
  readonly from: string;
  /** Identifies the message in a step. Duplicates of a message have the same name. */
  readonly name: string;
}

/** The options for creating a volume. */
export interface VolumeOptions {
  readonly groups: Readonly<Record<PgId, Group>>;
  /** LSN Allocation Limit. Unit: records. */
  readonly lal: Lsn;
  /** Whether segments queue, persist and sort a record in three steps instead of one. */
  readonly hasQueues: boolean;
  /** Returns the machine to run in place of a correct machine, such as a mutant. */
  readonly mutate: (machine: Machine) => Machine;
  readonly onStep: (step: ActorStep) => void;
}

/** Where a clone comes from. */
export interface Origin {
  readonly source: SimulatedVolume;
  /** The `fork` request of the source's writer. */
  readonly request: Event;
  /** The source's segments that have not yet answered the `fork` request. */
  readonly waiting: Set<SegmentId>;
}

/**
 * The instance that an actor runs on. A recovery runs on the same instance as the writer that it
 * opens.
 */
export const instanceOf = (actor: string): string => actor.replace("recovery", "w");

/** The members of each configuration. The scheduler asks for them in most steps. */
const membersIn = new WeakMap<QuorumConfig, readonly SegmentId[]>();

/** The actors of one volume, and the messages in flight between them. */
export class SimulatedVolume {
  readonly name: VolumeId;
  readonly actors: ActorNetwork;
  readonly options: VolumeOptions;
  readonly placement: Placement;
  readonly groups: readonly PgId[];
  readonly inFlight: Envelope[] = [];
  /** The volume epochs of the instances that run, oldest first. */
  instances: Epoch[] = [];
  /** The replicas that run. */
  replicas: string[] = [];
  /** The segments that exist, each with its group. */
  readonly segments = new Map<SegmentId, PgId>();
  /**
   * The possible backtrack targets: the last LSN of each acknowledged commit's MTR, oldest first.
   */
  marks: Lsn[] = [];
  /** The marks of the branch that a backtrack has left last, from the start of the window. */
  formerMarks: Lsn[] = [];
  origin: Origin | undefined;
  /** For each segment that was added as a newcomer, the segment that it is to replace. */
  readonly suspects = new Map<SegmentId, SegmentId>();
  readonly #machines: Readonly<Record<"segment" | "writer" | "recovery" | "replica", Machine>>;

  constructor(name: VolumeId, options: VolumeOptions) {
    const { groups, lal, mutate, onStep } = options;
    const placement = placementFor(groups);
    const config = { groups, lal, placement, workload: [] };
    this.placement = placement;
    this.groups = Object.keys(groups);
    this.name = name;
    this.options = options;
    this.actors = new ActorNetwork(onStep);
    this.#machines = {
      segment: mutate(segment),
      writer: mutate(writer(config)),
      recovery: mutate(recovery(config)),
      replica: mutate(replica),
    };
    this.actors.spawn("volume", mutate(volume));
    for (const [pg, group] of Object.entries(groups)) {
      const members = group.members.map((member) => member.segment);
      this.actors.spawn(pg, mutate(membership({ pg, members, placement })));
    }
  }

  /** The context of an actor that exists. */
  context<Context>(actor: string): Context {
    return this.actors.local(actor)!.context;
  }

  /** Checks whether an actor exists and is in the given state. */
  is(actor: string, state: string): boolean {
    return this.actors.local(actor)?.matches(state) ?? false;
  }

  /** Does a segment build blocks? A tail segment keeps only the log. */
  isFull(segment: SegmentId): boolean {
    return this.placement[segment]!.kind === "full";
  }

  /** The segments that count in the quorums of a group. */
  membersOf(pg: PgId): readonly SegmentId[] {
    const { configuration } = this.context<MembershipContext>(pg);
    const members = membersIn.get(configuration) ?? Object.keys(allMembers(configuration));
    membersIn.set(configuration, members);
    return members;
  }

  /**
   * The open writers, oldest first. All except the last are superseded, possibly without knowing.
   */
  get writers(): string[] {
    return this.instances.map((epoch) => `w${epoch}`).filter((name) => this.is(name, "open"));
  }

  /**
   * The active actor on an epoch's instance: the recovery until the writer opens, then the writer.
   */
  activeActor(epoch: Epoch): string {
    return this.is(`w${epoch}`, "open") ? `w${epoch}` : `recovery${epoch}`;
  }

  /** The state of a writer, if the writer is open. */
  writer(name: string): WriterContext | undefined {
    return this.is(name, "open") ? this.context(name) : undefined;
  }

  /** The possible targets of a forward backtrack, oldest first. */
  get undoneMarks(): Lsn[] {
    return this.formerMarks.filter((mark) => !this.marks.includes(mark));
  }

  /** Has a backtrack begun in a later volume epoch than this one? */
  isRewoundSince(epoch: Epoch): boolean {
    return epoch < (this.context<VolumeContext>("volume").rewind?.epoch ?? epoch);
  }

  addSegment(name: SegmentId, pg: PgId): void {
    this.segments.set(name, pg);
    this.actors.spawn(name, this.#machines.segment);
  }

  addInstance(epoch: Epoch): void {
    this.instances.push(epoch);
    this.actors.spawn(`w${epoch}`, this.#machines.writer);
    this.actors.spawn(`recovery${epoch}`, this.#machines.recovery);
  }

  addReplica(name: string): void {
    this.replicas.push(name);
    this.actors.spawn(name, this.#machines.replica);
  }

  /**
   * Sends an event to an actor, and puts the resulting messages in flight. False if the event is
   * rejected.
   */
  give(delivery: Delivery): boolean {
    const messages = this.actors.give(delivery);
    for (const message of messages ?? []) this.post(message.event["from"] as string, message);
    return messages !== undefined;
  }

  /**
   * Like {@link give}, but delivers the messages at once, as within one instance or on one
   * connection.
   */
  call(delivery: Delivery): boolean {
    const messages = this.actors.give(delivery);
    for (const message of messages ?? []) this.call(message);
    return messages !== undefined;
  }

  /**
   * Puts a message in flight. Of the messages with one name, only the oldest and the newest stay, so
   * that retries do not pile up on a slow link.
   */
  post(from: string, delivery: Delivery): void {
    const { type, record, lsn, epoch = "", membership = "" } = delivery.event;
    const detail = (record as RedoRecord | undefined)?.lsn ?? lsn ?? (epoch || membership);
    const name = `${from}>${delivery.to}:${type}${detail}`;
    const isSame = (other: Envelope) => other.to === delivery.to && other.name === name;
    const newest = this.inFlight.findLastIndex(isSame);
    if (newest > 0 && this.inFlight.findIndex(isSame) < newest) this.inFlight.splice(newest, 1);
    this.inFlight.push({ ...delivery, from, name });
  }

  /** Delivers a message. For a write, also sends the segment's acknowledgement of that write. */
  deliver(message: Envelope): void {
    const { to, from, event } = message;
    const before: SegmentContext | undefined = this.actors.local(to)?.context;
    this.give(message);
    if (!this.is(to, "online")) return;
    if (event.type === "store" || event.type === "receive") {
      this.#acknowledge(to, event["record"] as RedoRecord, event["epoch"] as Epoch, from);
    }
    for (const record of event.type === "persist" ? before!.incoming : []) {
      this.#acknowledge(to, record, before!.sender!, `w${before!.sender}`);
    }
    if (event.type === "receive" || event.type === "persist") this.drainQueues(to);
  }

  #acknowledge(segment: SegmentId, { lsn, pg }: RedoRecord, epoch: Epoch, writer: string): void {
    const ack = this.context<SegmentContext>(segment).sentAcks
      .findLast((sent) => sent.lsn === lsn && sent.epoch === epoch);
    if (ack !== undefined) this.post(segment, { to: writer, event: ackEvent(segment, pg, ack) });
  }

  /**
   * A segment drains its queues by sending messages to itself, so that other events can interleave.
   */
  drainQueues(segment: SegmentId): void {
    const { incoming, updateQueue } = this.context<SegmentContext>(segment);
    for (const [type, { length }] of [["persist", incoming], ["sort", updateQueue]] as const) {
      const name = `${segment}>${segment}:${type}`;
      if (length === 0 || this.inFlight.some((message) => message.name === name)) continue;
      this.post(segment, { to: segment, event: { type } });
    }
  }
}

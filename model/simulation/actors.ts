/**
 * The two views of a volume's actors. The host gets {@link Actors}, which takes events and shows
 * only the armed timers. Checks and the limit on faults get {@link VolumeState} from {@link inspect}.
 *
 * @module
 */
import {
  ActorNetwork,
  type ChartCoverage,
  coverageOfTransitions,
  type LocalState,
} from "../checker/mod.ts";
import { allMembers } from "../protocol/configuration.ts";
import type { MembershipContext } from "../protocol/membership.ts";
import {
  type Emitted,
  type Message,
  type ProtocolStep,
  writerAddress,
} from "../protocol/messages.ts";
import type { PgId, SegmentId } from "../protocol/terms.ts";
import type { VolumeContext } from "../protocol/volume_state.ts";
import type { WriterContext } from "../protocol/writer_state.ts";

type Network = ActorNetwork<Message, Emitted>;

/** What a host can do with actors. It cannot read their state. */
export type Actors = Pick<Network, "spawn" | "save" | "remove" | "has" | "give" | "tagsOf">;

/** The state of a volume's actors. */
export class VolumeState {
  readonly #network: Network;

  constructor(network: Network) {
    this.#network = network;
  }

  /** The state of an actor, if the actor exists. */
  local(actor: string): LocalState | undefined {
    return this.#network.local(actor);
  }

  /** The context of an actor that exists. */
  context<Context>(actor: string): Context {
    return this.local(actor)!.context;
  }

  /** Checks whether an actor exists and is in the given state. */
  is(actor: string, state: string | object): boolean {
    return this.local(actor)?.matches(state) ?? false;
  }

  /** The state of a writer, if the writer is open. */
  writer(name: string): WriterContext | undefined {
    return this.is(name, "open") ? this.context(name) : undefined;
  }

  /** The name of the latest volume epoch's writer, whether or not it is open. */
  get latestWriter(): string {
    return writerAddress(this.context<VolumeContext>("volume").epoch);
  }

  /** The segments that count in the quorums of a group. */
  membersOf(pg: PgId): SegmentId[] {
    return Object.keys(allMembers(this.context<MembershipContext>(pg).configuration));
  }

  /** The states and transitions of the charts that the actors have exercised so far. */
  get charts(): ChartCoverage[] {
    return coverageOfTransitions(this.#network.machines, this.#network.taken);
  }
}

const states = new WeakMap<Actors, VolumeState>();

/** Makes an empty set of actors. `onStep` is called for every event that an actor takes. */
export function newActors(onStep: (step: ProtocolStep) => void): Actors {
  const network = new ActorNetwork(onStep);
  states.set(network, new VolumeState(network));
  return network;
}

/** The state of a volume. Only checks, pictures and the limit on faults may read it. */
export function inspect({ actors }: { readonly actors: Actors }): VolumeState {
  return states.get(actors)!;
}

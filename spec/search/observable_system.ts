/**
 * A system of the model that can be observed: its steps show trace events, and its states have views.
 *
 * @module
 */
import {
  emittedBy,
  type Event,
  type GlobalState,
  keyOf,
  type LocalState,
  type Machine,
  routed,
  type System,
  type Transition,
} from "../../checker/mod.ts";
import {
  type ActionLabel,
  FIRST_EPOCH,
  type Group,
  type Lsn,
  NO_LSN,
  type PageAnswer,
  type PgId,
  type SegmentId,
  type StorageMove,
  type VolumeId,
} from "../../model/basics.ts";
import { groupOf, layoutOf, type Scopes, type StorageSystem } from "../../model/mod.ts";
import { type Epochs, type EventKind, type TraceEvent, VERSION } from "../../traces/mod.ts";
import { type Mutant, withMutant } from "../catalogue/mutant.ts";
import type { Facts } from "../monitor/mod.ts";
import { StateFacts, type Summary } from "../monitor/state_facts.ts";

/** A system that shows its steps as events, and its states as views. */
export interface ObservableSystem extends System {
  /** Its bounds, in one line. */
  readonly size: string;
  /** The kinds of events that its steps can show. */
  readonly eventKinds: readonly EventKind[];
  /** The profile of its traces. Default: `aurora`. */
  readonly profile?: "aurora" | "neighbours";
  /** The lines that follow `declares` in its traces. Default: one empty volume. */
  readonly header?: readonly TraceEvent[];
  /** The events of a step, in the order in which they become true. */
  eventsOf(step: Transition): TraceEvent[];
  /** The events that describe a state. Each part reads the state only when it is asked for. */
  summary(state: GlobalState): Summary;
}

/** The lines that a trace of a system begins with. */
export function headerOf(system: ObservableSystem): TraceEvent[] {
  const { name, eventKinds, profile = "aurora", header = [{ kind: "initial", lsn: NO_LSN }] } =
    system;
  return [
    {
      kind: "trace",
      version: VERSION,
      clock: "order",
      system: `the model, scope ${name}`,
      profile,
    },
    { kind: "declares", kinds: eventKinds },
    ...header,
  ];
}

/** Gives the facts about a volume in a state of a system. Only the facts given last are valid. */
export function stateFactsOf(
  system: ObservableSystem,
): (state: GlobalState, volume?: VolumeId) => Facts {
  const facts = new StateFacts(headerOf(system));
  return (state, volume) => facts.of(system.summary(state), volume);
}

/** The kinds of systems: each has its own machines and its own refinement mapping. */
export type SystemKindName =
  | "storage"
  | "backups"
  | "clones"
  | "growth"
  | "lifecycle"
  | `neighbour ${string}`;

/** A scope of any kind of system. */
export interface Scope {
  readonly summary: string;
  readonly kind: SystemKindName;
  /** True if it is explored only on request, because that takes minutes or hours. */
  readonly isLarge: boolean;
  /** Its correct machines, by name. */
  machines(): Readonly<Record<string, Machine>>;
  /** The system of the correct machines, or of a mutant. */
  system(mutant?: Mutant): ObservableSystem;
}

/** How the scopes of one kind of system are made into systems. */
export interface SystemKind<
  Bounds,
  Machines extends object,
  Made extends ObservableSystem = ObservableSystem,
> {
  readonly kind: SystemKindName;
  /** The correct machines. */
  machinesFor(bounds: Bounds): Machines;
  /** The system of these machines, as it is seen. */
  system(name: string, bounds: Bounds, machines: Machines): Made;
}

/** The system of a scope of one kind, of the correct machines or of a mutant. */
export function buildSystem<Bounds, Machines extends object, Made extends ObservableSystem>(
  { machinesFor, system }: SystemKind<Bounds, Machines, Made>,
  name: string,
  bounds: Bounds,
  mutant?: Mutant,
): Made {
  const machines = machinesFor(bounds);
  return system(name, bounds, mutant ? withMutant(machines, bounds, mutant) : machines);
}

/** The scopes of one kind of system among those of others. */
export function scopesOf<Bounds, Machines extends object, Made extends ObservableSystem>(
  scopes: Scopes<Bounds>,
  kind: SystemKind<Bounds, Machines, Made>,
): Record<string, Scope> {
  const named = Object.entries(scopes).map(([name, { summary, bounds, large = false }]) => {
    const scope: Scope = {
      summary,
      kind: kind.kind,
      isLarge: large,
      machines: () => kind.machinesFor(bounds) as Record<string, Machine>,
      system: (mutant) => buildSystem(kind, name, bounds, mutant),
    };
    return [name, scope] as const;
  });
  return Object.fromEntries(named);
}

// What several refinement mappings share.

/** What the machines send in a step, in order, each from the state that it had before the step. */
export function* messagesOf(
  { move, before }: Pick<Transition, "move" | "before">,
): Generator<Event> {
  const waiting = [...move.plan(before)!];
  for (const delivery of waiting) {
    const { to, event } = delivery;
    const key = keyOf(event);
    if (!emitters.has(key)) emitters.set(key, (state) => emittedBy(state, event));
    for (const sent of before.part(to, emitters.get(key)!)) {
      yield sent;
      waiting.push(...routed(delivery, sent));
    }
  }
}

/** The page with which a step answers a read: what a client gets is what the trace shows. */
export function pageAnswerOf<Answer = PageAnswer>(step: Transition): Answer {
  return messagesOf(step).find(({ type }) => type === "page") as Answer;
}

/** Parts of states are cached by the identity of their function: one for each event. */
const emitters = new Map<string, (state: LocalState) => Event[]>();

/** Protection groups of three segments each, one in every AZ. */
export function threeCopyGroups(names: readonly PgId[]): Readonly<Record<PgId, Group>> {
  return Object.fromEntries(
    names.map((pg, nth) => [
      pg,
      groupOf(layoutOf("threeCopies", nth)),
    ]),
  );
}

/** The events that describe groups. */
export function groupEvents(groups: Readonly<Record<PgId, Group>>): TraceEvent[] {
  return Object.entries(groups).map(([pg, group]) => ({ kind: "group", pg, ...group }));
}

// A step of the storage, as its refinement mappings read it.

/** A step between two states of the model. */
export interface StorageTransition {
  readonly move: StorageMove;
  readonly before: GlobalState;
  readonly after: GlobalState;
}

/** The same, with the system that took it. */
export interface StorageStep extends StorageTransition {
  readonly system: StorageSystem;
}

/** An action that concerns one record on one segment. */
export type RecordAction = Extract<ActionLabel, { readonly lsn: Lsn; readonly segment: SegmentId }>;

/** The epochs that the message of a step carries, in scopes that have more than one. */
export function requestEpochs({ system, move, before }: StorageStep): Epochs {
  const { recovery, membership } = system.bounds;
  if (recovery === undefined && membership === undefined) return {};
  // An acknowledgement was sent in an earlier step.
  const { event, routes } = move.plan(before)![0]!;
  const [request = event] = routes ? messagesOf({ move, before }) : [];
  const { epoch: vepoch, membership: mepoch = FIRST_EPOCH } = request;
  return {
    ...recovery && typeof vepoch === "number" && { vepoch },
    ...membership && { mepoch: mepoch as number },
  };
}

/**
 * The structure shared by all systems of the model: bounds that make the system finite, and
 * labelled moves. Each mechanism composes its machines into such a system, and a scope names the
 * bounds to explore.
 *
 * @module
 */
import type { Delivery, GlobalState, LocalState, Machine, Move, System } from "../checker/mod.ts";

/** A move with a label, from which the spec derives the trace events of the step. */
export interface LabelledMove<Label> extends Move {
  readonly label: Label;
}

/** A system of finite size. */
export interface BoundedSystem<Bounds, Label> extends System {
  /** Limits on nodes, records and faults. */
  readonly bounds: Bounds;
  /** All moves of the system. */
  readonly moves: readonly LabelledMove<Label>[];
}

/** The machines of a system by name. A mutant replaces a rule in one machine. */
export type Machines<Name extends string> = Readonly<Record<Name, Machine>>;

/** Bounds that are explored by name: `deno task verify SCOPE`. */
export interface Scope<Bounds> {
  /** The purpose of the scope, in one sentence. */
  readonly summary: string;
  /** The size of the scope's system. */
  readonly bounds: Bounds;
  /**
   * True if the search takes minutes or hours. A large scope is explored only when requested by
   * name.
   */
  readonly large?: true;
}

export type Scopes<Bounds> = Readonly<Record<string, Scope<Bounds>>>;

/**
 * Creates a move. `plan` returns the deliveries for a state, or undefined if the move is not
 * enabled.
 */
export function move<const Label>(
  name: string,
  label: Label,
  plan: Move["plan"],
): LabelledMove<Label> {
  return { name, label, plan };
}

/**
 * Creates a fault: a move that is not guaranteed to happen, so progress must not depend on the
 * move.
 */
export function fault<const Label>(
  name: string,
  label: Label,
  plan: Move["plan"],
): LabelledMove<Label> {
  return { name, label, fault: true, plan };
}

/** Creates a delivery of an external event to one actor, with routes for the resulting messages. */
export function to(
  actor: string,
  type: string,
  data: object = {},
  routes?: Delivery["routes"],
): Delivery {
  return { to: actor, event: { type, ...data }, ...routes && { routes } };
}

/**
 * Makes a delivery lossy: a rejected message is dropped, and the rest of the step still happens.
 */
export const lossy = (delivery: Delivery): Delivery => ({ ...delivery, lossy: true });

/** The context of an actor in a system state. */
export function contextIn<Context>(state: GlobalState, actor: string): Context {
  return state.part(actor, contextOf);
}

const contextOf = ({ context }: LocalState) => context;

/** A count with its noun: `1 record`, `2 records`, `no records`. */
export function plural(count: number | "no", noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

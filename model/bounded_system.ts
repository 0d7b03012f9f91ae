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

/** The union type of the space-separated words in a string. */
export type Words<Text extends string> = Text extends `${infer Word} ${infer Rest}`
  ? Word | Words<Rest>
  : Text;

/**
 * Creates transitions that ignore the events in a string such as `"stop start"`. At the root of a
 * machine, these transitions apply whenever no state handles the event. An event that a machine
 * neither handles nor ignores is a model error.
 */
export function ignoring<const Events extends string>(
  ...events: readonly Events[]
): Readonly<Record<Words<Events>, object>> {
  const names = events.flatMap((text) => text.split(" "));
  return Object.fromEntries(names.map((name) => [name, {}])) as Record<Words<Events>, object>;
}

/** The `meta` of a machine: the rule behind each guard, with its source. */
export const guardsSay = (guards: Readonly<Record<string, string>>) => ({ guards });

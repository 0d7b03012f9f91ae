/**
 * What the designs beside Aurora's share: their charts say what each transition shows to an
 * observer, and their moves are plain events of the environment.
 *
 * @module
 */
import { type AnyEventObject, emit, type EventObject, type MachineContext } from "xstate";
import type { Delivery, Event, GlobalState, Machine, Move } from "../../checker/mod.ts";
import type { Lsn, PageId, TxnId } from "../terms.ts";

/** A transaction of a workload: it changes one row of one page. */
export interface Update {
  readonly txn: TxnId;
  readonly page: PageId;
}

/** An update that has its place in a log. */
export interface Logged extends Update {
  readonly lsn: Lsn;
}

/** Transactions T1, T2, ... that change the pages of a text such as `"x x y"`, one each. */
export function workloadOf(text: string) {
  const updates = text.split(" ").map((page, nth): Update => ({ txn: `T${nth + 1}`, page }));
  const inWords = updates.map(({ txn, page }) => `${txn} changes ${page}`).join(", ");
  return { updates, pages: [...new Set(text.split(" "))], inWords };
}

export type Workload = ReturnType<typeof workloadOf>;

/** The LSN of the last record of a log in which LSNs count the records. */
export const endOf = (log: readonly unknown[]): Lsn => BigInt(log.length);

// Machines.

/** The `types` of a machine. An event has those of the fields that its rules read. */
export function typed<Context, Fields = unknown>() {
  type Message = Readonly<Logged & { type: string; from: string } & Fields>;
  return {} as { context: Readonly<Context>; events: Message };
}

/** The `meta` of a machine: the rule behind each guard, with its source. */
export const guardsSay = (guards: Readonly<Record<string, string>>) => ({ guards });

/** A line of a trace. Where its kind has a `node` and it names none, that is the actor. */
export interface Shown {
  readonly kind: string;
  readonly [field: string]: unknown;
}

/** An action that puts a line into the trace, or one for each of a list of fields. */
export function show<Context extends MachineContext, Taken extends EventObject>(
  kind: string,
  fields: Record<string, unknown> | ((args: { context: Context; event: Taken }) => object) = {},
) {
  return emit<Context, Taken, undefined, Taken, AnyEventObject>((args) => {
    const lines = [typeof fields === "function" ? fields(args) : fields].flat();
    return { type: "show", lines: lines.map((line) => ({ kind, ...line })) };
  });
}

// Systems.

/** The machines of a design, composed within bounds. */
export interface Design {
  /** The bounds, in one line. */
  readonly size: string;
  /** The lines that its traces begin with. */
  readonly header?: readonly Shown[];
  /** The kinds of all other lines, with spaces between. */
  readonly shows: string;
  readonly actors: Readonly<Record<string, Machine>>;
  readonly moves: readonly Move[];
}

/** A move that gives one event to one actor; `routes` say who receives what follows from it. */
export function step(name: string, to: string, sent: string | Event, routes?: Delivery["routes"]) {
  const event = typeof sent === "string" ? { type: sent } : sent;
  return { name, plan: (): Delivery[] => [{ to, event, ...routes && { routes } }] };
}

/** The same move, where a condition on the whole system allows it. */
export function onlyIf(isAllowed: (state: GlobalState) => boolean, move: Move): Move {
  return { ...move, plan: (state) => isAllowed(state) ? move.plan(state) : undefined };
}

/** One machine for each of these actors. */
export function actorsOf(names: readonly string[], machine: Machine): Record<string, Machine> {
  return Object.fromEntries(names.map((name) => [name, machine]));
}

/**
 * Helpers shared by the designs that are compared with Aurora. Each chart declares the trace lines
 * that its transitions emit, and each move is a plain external event.
 *
 * @module
 */
import { type AnyEventObject, emit, type EventObject, type MachineContext } from "xstate";
import type { Delivery, Event, GlobalState, Machine, Move } from "../checker/mod.ts";
import type { Lsn, PageId, TxnId } from "../protocol/terms.ts";

/** A workload transaction, which changes one row of one page. */
export interface Update {
  readonly txn: TxnId;
  readonly page: PageId;
}

/** An update with its log position. */
export interface Logged extends Update {
  readonly lsn: Lsn;
}

/**
 * Parses a string such as `"x x y"` into transactions T1, T2, ..., each of which changes one page.
 */
export function workloadOf(text: string) {
  const updates = text.split(" ").map((page, nth): Update => ({ txn: `T${nth + 1}`, page }));
  const inWords = updates.map(({ txn, page }) => `${txn} changes ${page}`).join(", ");
  return { updates, pages: [...new Set(text.split(" "))], inWords };
}

export type Workload = ReturnType<typeof workloadOf>;

/** The LSN of the last record of a log in which LSNs count the records. */
export const endOf = (log: readonly unknown[]): Lsn => BigInt(log.length);

// Helpers for defining machines.

/**
 * The `types` of a machine. For brevity, all events share one type. At run time, an event has only
 * the fields that its handlers read.
 */
export function typed<Context, Fields = unknown>() {
  type Message = Readonly<Logged & { type: string; from: string } & Fields>;
  return {} as { context: Readonly<Context>; events: Message };
}

/**
 * A trace line. If the line's kind has a `node` field, the field defaults to the emitting actor.
 */
export interface Shown {
  readonly kind: string;
  readonly [field: string]: unknown;
}

/** Creates an action that emits one trace line, or one line per item of a list. */
export function show<Context extends MachineContext, Taken extends EventObject>(
  kind: string,
  fields: Record<string, unknown> | ((args: { context: Context; event: Taken }) => object) = {},
) {
  return emit<Context, Taken, undefined, Taken, AnyEventObject>((args) => {
    const lines = [typeof fields === "function" ? fields(args) : fields].flat();
    return { type: "show", lines: lines.map((line) => ({ kind, ...line })) };
  });
}

// Helpers for composing systems.

/** The machines of a design, composed within bounds. */
export interface Design {
  /** The bounds, in one line. */
  readonly size: string;
  /** The lines at the start of each trace of the design. */
  readonly header?: readonly Shown[];
  /** The kinds of trace lines that the design emits after the header, separated by spaces. */
  readonly shows: string;
  readonly actors: Readonly<Record<string, Machine>>;
  readonly moves: readonly Move[];
}

/**
 * Creates a move that sends one event to one actor. `routes` names the receivers of resulting
 * messages.
 */
export function step(name: string, to: string, sent: string | Event, routes?: Delivery["routes"]) {
  const event = typeof sent === "string" ? { type: sent } : sent;
  return { name, plan: (): Delivery[] => [{ to, event, ...routes && { routes } }] };
}

/** Restricts a move to the system states that satisfy a condition. */
export function onlyIf(isAllowed: (state: GlobalState) => boolean, move: Move): Move {
  return { ...move, plan: (state) => isAllowed(state) ? move.plan(state) : undefined };
}

/** One machine for each of these actors. */
export function actorsOf(names: readonly string[], machine: Machine): Record<string, Machine> {
  return Object.fromEntries(names.map((name) => [name, machine]));
}

/**
 * The neighbours as an observer sees them. Their charts say which lines each transition shows, so
 * the view of a state needs no mapping: an actor that takes those lines keeps it, as a history
 * variable does in TLA+.
 *
 * @module
 */
import { assign, setup } from "xstate";
import { type Delivery, emittedBy, type GlobalState, routed } from "../../checker/mod.ts";
import type { Design, Shown } from "../../model/mod.ts";
import { type EventKind, NEIGHBOUR_EVENTS, type TraceEvent } from "../../traces/mod.ts";
import { applyEvent } from "../apply.ts";
import { type FaultFacts, NO_FAULTS } from "../faults/view.ts";
import { type Mutant, withMutant } from "../mutant.ts";
import type { ObservableSystem } from "../observable_system.ts";
import { View } from "../view.ts";
import { EMPTY_SOURCE, type ViewSource } from "../view_parts.ts";
import type { CommitFacts } from "../writer/view.ts";
import { type Neighbours, noNeighbours } from "./view.ts";

/** The name of the actor that keeps the view. It is no part of any design. */
export const OBSERVER = "observer";

/** The kinds of events that any of the neighbours can show. */
export const NEIGHBOUR_EVENT_KINDS = [
  ...Object.keys(NEIGHBOUR_EVENTS),
  ...["commit-acked", "commit-failed", "crash"],
] as EventKind[];

interface Seen {
  readonly neighbours: Neighbours;
  readonly commits: CommitFacts;
  readonly faults: FaultFacts;
}

/** A deep copy of plain data. */
function copyOf<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf) as T;
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, copyOf(part)])) as T;
}

function sourceOf({ neighbours, commits, faults }: Seen): ViewSource {
  return {
    ...EMPTY_SOURCE,
    neighbours: () => copyOf(neighbours),
    commits: () => commits,
    faults: () => faults,
  };
}

function seenAfter(seen: Seen, events: readonly TraceEvent[]): Seen {
  const view = new View(sourceOf(seen));
  for (const event of events) applyEvent(view, event);
  const { open, acked, failed } = view.commits.facts();
  const commits = { open, acked: acked.toSorted(), failed: failed.toSorted() };
  return { neighbours: view.neighbours, commits, faults: view.faults.facts() };
}

/** A line as the trace has it: with the node that shows it, and without what is absent or false. */
function eventOf(line: Shown, node: string): TraceEvent {
  const [, fields] = NEIGHBOUR_EVENTS[line.kind as keyof typeof NEIGHBOUR_EVENTS] ?? ["", {}];
  const whole = "node" in fields || line.kind === "crash" ? { node, ...line } : line;
  const given = Object.entries(whole).filter(([, value]) => value !== undefined && value !== false);
  return Object.fromEntries(given) as unknown as TraceEvent;
}

const observer = (header: readonly TraceEvent[]) =>
  setup({
    types: {} as { context: Seen; events: { type: "show"; lines: Shown[]; from: string } },
    actions: {
      see: assign(({ context, event }) =>
        seenAfter(context, event.lines.map((line) => eventOf(line, event.from)))
      ),
    },
  }).createMachine({
    id: OBSERVER,
    context: seenAfter({
      neighbours: noNeighbours(),
      commits: { open: {}, acked: [], failed: [] },
      faults: NO_FAULTS,
    }, header),
    on: { show: { actions: "see" } },
  });

/**
 * What a delivery shows, and those that it leads to. Each actor is asked as it was before the step,
 * so none may show what depends on another event of the same step.
 */
function* shownBy(delivery: Delivery, before: GlobalState): Generator<TraceEvent> {
  for (const sent of emittedBy(before.local(delivery.to), delivery.event)) {
    if (sent.type !== "show") {
      for (const next of routed(delivery, sent)) yield* shownBy(next, before);
    } else yield* (sent["lines"] as Shown[]).map((line) => eventOf(line, delivery.to));
  }
}

/** The machines of a design by their ids, which the rule of a mutant names. */
export function machinesOf({ actors }: Design) {
  return Object.fromEntries(Object.values(actors).map((machine) => [machine.id, machine]));
}

/** A design with its observer: of the correct machines, or of a mutant. */
export function observed(name: string, design: Design, mutant?: Mutant): ObservableSystem {
  const machines = mutant ? withMutant(machinesOf(design), {}, mutant) : machinesOf(design);
  const actors = Object.entries(design.actors).map(([actor, { id }]) => [actor, machines[id]]);
  const header = (design.header ?? []).map((line) => eventOf(line, name));
  const kinds = new Set([...header.map(({ kind }) => kind), ...design.shows.split(" ")]);
  return {
    name,
    size: design.size,
    header,
    eventKinds: [...kinds] as EventKind[],
    actors: { ...Object.fromEntries(actors), [OBSERVER]: observer(header) },
    moves: design.moves.map((move) => ({
      ...move,
      plan: (state) =>
        move.plan(state)?.map((one) => ({ ...one, routes: { ...one.routes, show: OBSERVER } })),
    })),
    eventsOf: ({ move, before }) => move.plan(before)!.flatMap((one) => [...shownBy(one, before)]),
    viewSource: (state) => sourceOf(state.local(OBSERVER).context),
  };
}

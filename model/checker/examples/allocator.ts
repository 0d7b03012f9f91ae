/**
 * Clients ask for resources, get them one by one or together, and give them back.
 *
 * @module
 */
import type { GlobalState, LocalState, Move, System } from "../system/system.ts";
import { eachOf, numberedNames, set, subsets, variables } from "./building_blocks.ts";

interface Needs {
  /** Resources requested but not yet granted. */
  readonly wanted: readonly string[];
  readonly held: readonly string[];
}

const client = variables({ wanted: [], held: [] });

/** What a client wants and holds. */
export function needsOf(state: GlobalState, client: string): Needs {
  return state.local(client).context;
}

/** The resources a client holds. Moves that read only this stay cached when requests change. */
const heldOf = ({ context }: LocalState): readonly string[] => context.held;

const without = (all: readonly string[], some: readonly string[]) =>
  all.filter((each) => !some.includes(each));
const includesAll = (all: readonly string[], some: readonly string[]) =>
  some.every((each) => all.includes(each));

/** Grants a client some of the resources that it requested. */
const get = (self: string, { wanted, held }: Needs, some: readonly string[]) =>
  set(self, { wanted: without(wanted, some), held: [...held, ...some].sort() });

/**
 * A simple resource allocator. A client `returns` a part of what it holds, `ends` by returning all
 * when it has got all it wanted, or `gives.up` all that it holds before that. Source: Merz, "The
 * specification language TLA+", 2008, section 2; the TLA+ module SimpleAllocator.
 */
export function allocator(clientCount: number, resourceCount: number): System {
  const clients = numberedNames("client", clientCount);
  const sets = subsets(numberedNames("r", resourceCount)).slice(1);
  const isFree = (state: GlobalState, resource: string) =>
    clients.every((name) => !state.part(name, heldOf).includes(resource));
  const movesOf = (self: string, some: readonly string[]): Move[] => {
    const move = (
      what: string,
      plan: (needs: Needs, state: GlobalState) => object | false,
    ): Move => ({
      name: [self, what, ...some].join("."),
      plan(state) {
        const after = plan(needsOf(state, self), state);
        return after === false ? undefined : [set(self, after)];
      },
    });
    const holdsOnly = ({ held }: Needs) => includesAll(held, some) && held.length === some.length;
    return [
      move(
        "requests",
        ({ wanted, held }) => wanted.length === 0 && held.length === 0 && { wanted: some },
      ),
      {
        name: [self, "gets", ...some].join("."),
        plan(state) {
          const needs = needsOf(state, self);
          const mayGet = includesAll(needs.wanted, some) && some.every((one) => isFree(state, one));
          return mayGet ? [get(self, needs, some)] : undefined;
        },
      },
      move(
        "returns",
        (needs) =>
          includesAll(needs.held, some) && !holdsOnly(needs) && { held: without(needs.held, some) },
      ),
      move("ends", (needs) => holdsOnly(needs) && needs.wanted.length === 0 && { held: [] }),
      move("gives.up", (needs) => holdsOnly(needs) && needs.wanted.length > 0 && { held: [] }),
    ];
  };
  return {
    name: `allocator of ${resourceCount} resources to ${clientCount} clients`,
    actors: eachOf(clients, client),
    moves: clients.flatMap((self) => sets.flatMap((some) => movesOf(self, some))),
  };
}

/**
 * An allocator that queues its clients: a client gets a resource only if no earlier client waits
 * for that resource. Source: Merz, the TLA+ module SchedulingAllocator.
 */
export function schedulingAllocator(clientCount: number, resourceCount: number): System {
  const clients = numberedNames("client", clientCount);
  const sets = subsets(numberedNames("resource", resourceCount)).slice(1);
  const lineIn = (state: GlobalState): string[] => state.local("schedule").context.line;
  const movesOf = (self: string, some: readonly string[]): Move[] => [
    {
      name: [self, "requests", ...some].join("."),
      plan(state) {
        const { wanted, held } = needsOf(state, self);
        return wanted.length + held.length === 0 ? [set(self, { wanted: some })] : undefined;
      },
    },
    {
      name: [self, "obtains", ...some].join("."),
      plan(state) {
        const needs = needsOf(state, self);
        const line = lineIn(state);
        if (!line.includes(self) || !includesAll(needs.wanted, some)) return undefined;
        const before = line.slice(0, line.indexOf(self));
        const isTaken = (resource: string) =>
          clients.some((name) => needsOf(state, name).held.includes(resource)) ||
          before.some((name) => needsOf(state, name).wanted.includes(resource));
        if (some.some(isTaken)) return undefined;
        const isAll = needs.wanted.length === some.length;
        const dropped = set("schedule", { line: without(line, [self]) });
        return [get(self, needs, some), ...isAll ? [dropped] : []];
      },
    },
    {
      name: [self, "gives.back", ...some].join("."),
      plan(state) {
        const { held } = needsOf(state, self);
        return includesAll(held, some) ? [set(self, { held: without(held, some) })] : undefined;
      },
    },
  ];
  /** The move that appends all waiting, unqueued clients to the queue in the given order. */
  const lineUp = (order: readonly string[]): Move => ({
    name: ["lines.up", ...order].join("."),
    plan(state) {
      const line = lineIn(state);
      const due = clients.filter((name) =>
        needsOf(state, name).wanted.length > 0 && !line.includes(name)
      );
      if (due.length !== order.length || !includesAll(due, order)) return undefined;
      return [set("schedule", { line: [...line, ...order] })];
    },
  });
  return {
    name: `scheduling allocator, ${clientCount} clients, ${resourceCount} resources`,
    actors: { ...eachOf(clients, client), schedule: variables({ line: [] }) },
    moves: [
      ...clients.flatMap((self) => sets.flatMap((some) => movesOf(self, some))),
      ...subsets(clients).slice(1).flatMap(orders).map(lineUp),
    ],
  };
}

function orders(all: readonly string[]): string[][] {
  if (all.length === 0) return [[]];
  return all.flatMap((one) => orders(without(all, [one])).map((rest) => [one, ...rest]));
}

/**
 * Rings: a token that lets one station work at a time, and the election of a leader.
 *
 * @module
 */
import { type AnyStateMachine, setup } from "xstate";
import type { Delivery, GlobalState, Move, System } from "../system/system.ts";
import { allChoices, eachOf, numberedNames, rotation, set, variables } from "./building_blocks.ts";

const station: AnyStateMachine = setup({
  types: { events: {} as { type: "want" | "enter" | "leave" | "give" | "take" } },
}).createMachine({
  id: "station",
  type: "parallel",
  states: {
    work: {
      initial: "idle",
      on: { want: {}, enter: {}, leave: {} },
      states: {
        idle: { on: { want: "waiting" } },
        waiting: { on: { enter: "critical" } },
        critical: { on: { leave: "idle" } },
      },
    },
    token: {
      initial: "absent",
      on: { give: {}, take: {} },
      states: { absent: { on: { take: "held" } }, held: { on: { give: "absent" } } },
    },
  },
});

const HOLDS = { token: "held" };

function movesOf(self: string, next: string): Move[] {
  const own = (type: string): Delivery => ({ to: self, event: { type } });
  return [
    { name: `${self}.wants`, plan: () => [own("want")] },
    {
      name: `${self}.enters`,
      plan: (state) => state.local(self).matches(HOLDS) ? [own("enter")] : undefined,
    },
    { name: `${self}.leaves`, plan: () => [own("leave")] },
    {
      name: `${self}.passes`,
      plan: (state) =>
        state.local(self).matches({ work: "idle" })
          ? [own("give"), { to: next, event: { type: "take" } }]
          : undefined,
    },
  ];
}

/**
 * A token goes round a ring of stations; only its holder may be in the critical section. Stations
 * are interchangeable under rotation. The token may start at any station.
 */
export function tokenRing(size: number): System {
  const stations = numberedNames("station", size);
  return {
    name: `token ring of ${size}`,
    actors: eachOf(stations, station),
    moves: [
      ...stations.map((to): Move => ({
        name: `${to}.starts`,
        plan: (state) =>
          stations.some((name) => state.local(name).matches(HOLDS))
            ? undefined
            : [{ to, event: { type: "take" } }],
      })),
      ...stations.flatMap((self, index) => movesOf(self, stations[(index + 1) % size]!)),
    ],
    symmetry: rotation(stations),
  };
}

interface Node {
  readonly isInitiator: boolean;
  readonly state: "waiting" | "candidate" | "lost" | "won";
  /** The numbers in flight to this node. */
  readonly inbox: Readonly<Record<number, true>>;
}

/**
 * Leader election: some nodes, numbered from 1, send their numbers round, and only the least comes
 * back. Source: Chang and Roberts, "An improved algorithm for decentralized extrema-finding in
 * circular configurations of processes", CACM 1979; the TLA+ module ChangRoberts.
 */
export function changRoberts(count: number): System {
  const nodes = numberedNames("node", count);
  const nodeIn = (state: GlobalState, name: string): Node => state.local(name).context;
  const send = (state: GlobalState, to: string, number: number) =>
    set(to, { inbox: { ...nodeIn(state, to).inbox, [number]: true } });
  const begin = (areInitiators: readonly boolean[]): Move => ({
    name: ["begins.with", ...nodes.filter((_, index) => areInitiators[index])].join("."),
    plan: (state) =>
      nodeIn(state, nodes[0]!).state === undefined
        ? nodes.map((to, index) =>
          set(to, { isInitiator: areInitiators[index], state: "waiting", inbox: {} })
        )
        : undefined,
  });
  const movesOf = (self: string, index: number): Move[] => {
    const own = index + 1;
    const next = nodes[(index + 1) % count]!;
    return [
      {
        name: `${self}.starts`,
        plan(globalState) {
          const { state, isInitiator } = nodeIn(globalState, self);
          if (state !== "waiting") return undefined;
          if (!isInitiator) return [set(self, { state: "lost" })];
          return [set(self, { state: "candidate" }), send(globalState, next, own)];
        },
      },
      ...nodes.map((_, index): Move => ({
        name: `${self}.takes.${index + 1}`,
        plan(globalState) {
          const number = index + 1;
          const { state, inbox = {} } = nodeIn(globalState, self);
          if (state === "waiting" || !(number in inbox)) return undefined;
          const { [number]: _, ...others } = inbox;
          const isLost = state === "lost" || number < own;
          if (isLost) {
            return [set(self, { state: "lost", inbox: others }), send(globalState, next, number)];
          }
          return [set(self, { state: number === own ? "won" : state, inbox: others })];
        },
      })),
    ];
  };
  return {
    name: `leader election among ${count} nodes`,
    actors: eachOf(nodes, variables()),
    moves: [...allChoices(count, [true, false]).map(begin), ...nodes.flatMap(movesOf)],
  };
}

/**
 * Philosophers round a table with a fork between each two: each takes the fork on the left, then
 * the one on the right, eats, and puts both down. If each holds one fork, they deadlock. Source:
 * Dijkstra, "Hierarchical ordering of sequential processes", 1971.
 *
 * @module
 */
import { type AnyStateMachine, setup } from "xstate";
import type { GlobalState, Move, Renaming, System } from "../system/system.ts";
import { eachOf, numberedNames, rotation, set, variables } from "./building_blocks.ts";

const philosopher: AnyStateMachine = setup({
  types: { events: {} as { type: "takeFirst" | "takeSecond" | "putDown" } },
}).createMachine({
  id: "philosopher",
  initial: "thinking",
  on: { takeFirst: {}, takeSecond: {}, putDown: {} },
  states: {
    thinking: { on: { takeFirst: "reaching" } },
    reaching: { on: { takeSecond: "eating" } },
    eating: { on: { putDown: "thinking" } },
  },
});

const fork: AnyStateMachine = setup({
  types: { events: {} as { type: "take" | "putDown" } },
}).createMachine({
  id: "fork",
  initial: "free",
  states: {
    free: { on: { take: "taken", putDown: {} } },
    taken: { on: { take: {}, putDown: "free" } },
  },
});

function movesOf(self: string, first: string, second: string): Move[] {
  const own = (type: string) => ({ to: self, event: { type } });
  const take = (to: string) => ({ to, event: { type: "take" } });
  const putDown = (to: string) => ({ to, event: { type: "putDown" } });
  return [
    { name: `${self}.takes.${first}`, plan: () => [own("takeFirst"), take(first)] },
    { name: `${self}.takes.${second}`, plan: () => [own("takeSecond"), take(second)] },
    { name: `${self}.eats`, plan: () => [own("putDown"), putDown(first), putDown(second)] },
  ];
}

/** Philosophers who all take the left fork first. The system is symmetric under rotation. */
export function diningPhilosophers(count: number): System {
  const all = numberedNames("philosopher", count);
  const forks = numberedNames("fork", count);
  const seats = all.map((self, i) => [self, forks[i]!, forks[(i + 1) % count]!] as const);
  return {
    name: `${count} dining philosophers`,
    actors: { ...eachOf(all, philosopher), ...eachOf(forks, fork) },
    moves: seats.flatMap((seat) => movesOf(...seat)),
    symmetry: rotation(all).map((seats): Renaming => ({ ...seats, ...rotation(forks)[0] })),
  };
}

/** Dining philosophers without deadlock: the last philosopher takes the right fork first. */
export function oneLeftHanded(count: number): System {
  const { symmetry: _, ...system } = diningPhilosophers(count);
  const last = numberedNames("philosopher", count).at(-1)!;
  return {
    ...system,
    moves: [
      ...system.moves.filter(({ name }) => !name.startsWith(`${last}.`)),
      ...movesOf(last, "fork1", `fork${count}`),
    ],
  };
}

interface Fork {
  readonly holder: number;
  readonly isClean: boolean;
}

/**
 * Philosophers, numbered from 1, who hand each other their forks: a used fork is dirty, and is
 * cleaned and passed on before its holder eats again. Each fork starts dirty, with the
 * lower-numbered neighbour. Source: Chandy and Misra, "The drinking philosophers problem", ACM
 * TOPLAS 1984; the TLA+ module DiningPhilosophers.
 */
export function chandyMisra(count: number): System {
  const all = numberedNames("philosopher", count);
  const forks = numberedNames("fork", count).map((name, index) => {
    const holder = index === 1 ? 1 : index + 1;
    return [name, variables({ holder, isClean: false })] as const;
  });
  return {
    name: `${count} philosophers who hand on their forks`,
    actors: {
      ...eachOf(all, variables({ does: "look", isHungry: true })),
      ...Object.fromEntries(forks),
    },
    moves: all.flatMap((name, index) => movesOfHander(name, index + 1, count)),
  };
}

function movesOfHander(name: string, self: number, count: number): Move[] {
  const right = self % count + 1;
  const left = (self + count - 2) % count + 1;
  const neighbours = { [`fork${self}`]: left, [`fork${right}`]: right };
  const forks = Object.keys(neighbours);
  const forkIn = (state: GlobalState, fork: string): Fork => state.local(fork).context;
  const move = (what: string, plan: Move["plan"]): Move => ({
    name: `${name}.${what}s`,
    plan: (state) => state.local(name).context.does === what ? plan(state) : undefined,
  });
  return [
    move("look", (state) => {
      const own = forks.filter((fork) => forkIn(state, fork).holder === self);
      const dirty = own.find((fork) => !forkIn(state, fork).isClean);
      const mayEat = own.length === 2 && dirty === undefined;
      const does = !state.local(name).context.isHungry ? "think" : mayEat ? "eat" : "look";
      const handOn = dirty ? [set(dirty, { holder: neighbours[dirty], isClean: true })] : [];
      return [set(name, { does }), ...handOn];
    }),
    move("eat", () => [
      set(name, { does: "look", isHungry: false }),
      ...forks.map((fork) => set(fork, { isClean: false })),
    ]),
    move("think", () => [set(name, { does: "look", isHungry: true })]),
  ];
}

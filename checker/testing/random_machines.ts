/**
 * Generates random machines with child actors, and compares their state spaces with real XState
 * runs.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import * as x from "xstate";
import { isRunning } from "../actors/actor_system.ts";
import { MachineSpace } from "../actors/machine_space.ts";
import type { Untyped } from "../actors/observed_machine.ts";
import { replayLog } from "../actors/replay_log.ts";
import type { LoggedEvent } from "../actors/state_space.ts";
import { textOf } from "../actors/value_text.ts";
import { ModelError } from "../model_error.ts";
import { Random } from "../simulate.ts";

const EVENTS = ["a", "b", "u", "v"].map((type) => ({ type }));
const ENVIRONMENT = {
  events: EVENTS,
  internal: ["c", "d", "d.*"],
  outcomes: { job: { done: [1], error: [0] }, child: { done: [1], error: [0] } },
};

/** The resolvers of each promise actor. */
const promises = new WeakMap<object, PromiseWithResolvers<number>>();
const job = x.fromPromise(({ self }) =>
  promises.set(self, Promise.withResolvers()).get(self)!.promise
);

class Generator extends Random {
  pick<T>(...items: T[]): T {
    return items[this.next() % items.length]!;
  }

  oneIn(times: number, make: () => object): object {
    return this.next() % times === 0 ? make() : {};
  }

  machine(levels: number): x.AnyStateMachine {
    return x.createMachine({
      ...this.#parent(1),
      context: ({ input }: Untyped) => ({ n: input ?? 0, m: 0, list: [], ref: null }),
      output: ({ context }: Untyped) => context.n,
      on: { "xstate.error.*": { actions: this.#action() } },
    }, { actors: { job, child: levels > 0 ? this.machine(levels - 1) : job } });
  }

  /** A machine of mostly independent parallel regions, so many steps read only a few of them. */
  regions(): x.AnyStateMachine {
    const names = ["a", "u", "v"];
    const states = Object.fromEntries(names.map((name) => [name, this.#region(name, names)]));
    const history = this.pick("deep", "shallow");
    return x.createMachine({
      context: { n: 0, m: 0 },
      initial: "all",
      states: {
        all: {
          type: "parallel",
          states: { ...states, h: { type: "history", history } },
          on: { b: this.pick("none", "#u-q", undefined) },
          onDone: "none",
        },
        none: { on: { b: this.pick("all", "all.h", "#v-q") } },
      },
    } as Untyped, { actors: { job } });
  }

  #region(name: string, names: readonly string[]): object {
    const guard = (): Untyped => {
      const other = this.pick(...names);
      const state = this.pick("p", "q");
      const named = [`#${other}-${state}`, `all.${other}.${state}`, { all: { [other]: state } }];
      return this.pick<unknown>(...named.map(x.stateIn), ({ context }: Untyped) => context.n === 1);
    };
    const action = (isMet = guard()) =>
      this.pick<unknown>(
        x.raise({ type: this.pick("c", "d") }),
        x.assign({ n: ({ context }) => 1 - context.n }),
        x.assign({ m: ({ self }) => Number(self.getSnapshot().hasTag("u-q")) }),
        x.enqueueActions(({ enqueue, check }) => enqueue.assign({ m: Number(check(isMet)) })),
      );
    const go = (next: string) => ({
      target: this.pick(next, next, next, next, next, "h", `#${this.pick(...names)}-q`),
      ...this.oneIn(10, () => ({ reenter: true })),
      ...this.oneIn(4, () => ({ guard: x.not(guard()) })),
      ...this.oneIn(4, () => ({ actions: action() })),
    });
    const state = (key: string, next: string) => ({
      id: `${name}-${key}`,
      tags: `${name}-${key}`,
      on: {
        [name]: go(next),
        ...this.oneIn(4, () => ({ [this.pick("b", "c", "d.*")]: go(next) })),
      },
      ...this.oneIn(10, () => ({ exit: action() })),
      ...this.oneIn(20, () => ({ after: { 1: go(next) } })),
      ...this.oneIn(20, () => ({ always: { target: next, guard: guard() } })),
      ...this.oneIn(10, () => ({ invoke: { src: "job", onDone: go(next), onError: next } })),
    });
    const r = this.pick<object>({ type: "final" }, { type: "final" }, state("r", "p"));
    return {
      initial: "p",
      states: { p: state("p", "q"), q: state("q", "r"), r, h: { type: "history" } },
      ...this.oneIn(
        3,
        () => ({ on: { [name]: { target: ".p", reenter: this.pick(true, false) } } }),
      ),
    };
  }

  #parent(depth: number): object {
    const region = () => ({
      initial: "p",
      states: {
        p: this.#state(depth),
        q: this.#state(depth),
        r: this.pick({ type: "final" }, this.#state(0)),
        h: { type: "history", history: this.pick("deep", "shallow"), target: "q" },
      },
    });
    return this.pick(true, true, false)
      ? region()
      : { type: "parallel", states: { left: region(), right: region() } };
  }

  #state(depth: number): object {
    const go = () => ({
      target: this.pick("p", "q", "r", "h", undefined),
      actions: [this.#action(), this.#action()].slice(this.pick(0, 1)),
      reenter: this.pick(true, false, false),
      ...this.oneIn(3, () => ({ guard: this.#guard() })),
    });
    const inner: Untyped = depth > 0 && this.oneIn(3, () => this.#parent(depth - 1));
    return {
      ...inner?.states && { ...inner, onDone: go() },
      ...inner?.initial && { initial: this.pick("p", "h") },
      on: { a: [go(), go()], [this.pick("b", "c")]: go(), [this.pick("b", "d")]: go() },
      ...this.oneIn(4, () => ({ [this.pick("entry", "exit")]: this.#action() })),
      ...this.oneIn(5, () => ({ after: { 1: go() } })),
      ...this.oneIn(6, () => ({ always: { ...go(), target: "r", guard: this.#guard() } })),
      ...this.oneIn(4, () => ({
        invoke: {
          src: this.pick("job", "child"),
          input: ({ context }: Untyped) => context.m,
          [this.pick("onDone", "onDone", "onError", "onSnapshot")]: go(),
        },
      })),
    };
  }

  #guard(): Untyped {
    return this.pick<(args: Untyped, params: Untyped) => boolean>(
      ({ context }) => context.n === 1,
      ({ context }) => context.m > 0 && context.n < 2,
      ({ context }) => context.list[0] === 1,
      ({ context }) => context.ref?.getSnapshot().context?.n === 1,
      ({ event }) => event.type === "b",
    );
  }

  #action(): Untyped {
    const event = { type: this.pick("c", "d") };
    const guard = this.#guard();
    const src = this.pick("job", "child");
    const delay = this.pick({}, {}, { delay: 1 });
    const enqueued = (collect: (args: Untyped) => void) => x.enqueueActions(collect);
    const sendTo = (find: (args: Untyped) => unknown) =>
      enqueued((args) => find(args) && args.enqueue.sendTo(find(args), event, delay));
    return this.pick<unknown>(
      x.assign({ n: ({ context }) => (context.n + 1) % 3 }),
      x.assign(({ context }) => context.n > 0 ? { m: context.n, n: context.m } : {}),
      x.assign({ m: ({ event }) => event.output ?? 0 }),
      x.assign({ list: ({ context }) => [context.n] }),
      x.assign({ ref: ({ context, spawn }) => context.ref ?? spawn(src) }),
      x.raise(event),
      x.raise({ type: this.pick("a", "c") }, { delay: 1, id: "timer" }),
      x.cancel("timer"),
      x.stopChild("kid"),
      sendTo(({ self }) => self._parent),
      sendTo(({ context }) => context.ref),
      sendTo(({ system }) => system.get("kid")),
      enqueued(({ enqueue, check }) => check(guard) && enqueue.assign({ n: 0 })),
      enqueued(({ enqueue, system }) =>
        system.get("kid") ?? enqueue.spawnChild(src, { id: "kid", systemId: "kid" })
      ),
      enqueued(({ enqueue, context }) => {
        enqueue.stopChild(context.ref);
        enqueue.assign({ ref: null });
      }),
    );
  }
}

/** What a property can see of a snapshot, without the ids that XState makes up. */
function seenOf({ status, value, context, output, tags, children = {} }: Untyped): string {
  const other = (actor: Untyped) => seenOf(actor.getSnapshot());
  return textOf([status, value, context, output, tags], { other }) +
    `(${Object.values(children).map(other).sort()})`;
}

/** Runs a machine from its start, with a clock and promises that are driven by hand. */
async function plainRun(machine: x.AnyStateMachine, choices: readonly number[]) {
  const actors = [] as Untyped[];
  const log = [] as LoggedEvent[];
  const timers = new Set<() => void>();
  let taken = 0;
  const root = x.createActor(machine, {
    clock: {
      setTimeout: (run) => (timers.add(run), run),
      clearTimeout: (run) => timers.delete(run),
    },
    inspect(one) {
      if (one.type === "@xstate.microstep") taken += one._transitions.length;
      if (one.type === "@xstate.actor") actors.push(one.actorRef);
      if (one.type === "@xstate.event") {
        log.push({ event: one.event, actor: (one.actorRef as Untyped).id });
      }
    },
  });
  root.subscribe({ error() {} });
  root.start();
  const moves = () =>
    !isRunning(root) ? [] : [
      ...[...timers].map((run) => () => (timers.delete(run), run())),
      ...actors.filter(isRunning).flatMap((actor) => {
        const promise = promises.get(actor);
        if (promise) return [() => promise.resolve(1), () => promise.reject(0)];
        return EVENTS.map((event) => () => {
          const { length } = log;
          const before = taken;
          actor.send(event);
          // Omit an event that XState dropped, because log replay would report it.
          if (taken === before) log.length = length;
        });
      }),
    ];
  for (const choice of choices) await moves()[choice]!();
  return { seen: seenOf(root.getSnapshot()), moves: moves().length, log };
}

/** The successors of a state. Moves that finish a child are followed at once, as in XState. */
function successors(space: MachineSpace, at: number): number[] {
  const next: number[] = [];
  space.expand(at, (_, to) => next.push(to));
  return next.map((to) => settled(space, to));
}

function settled(space: MachineSpace, at: number): number {
  const end = space.hidden(at).find(({ move }) => move.endsWith(".done"));
  return end ? settled(space, end.to) : at;
}

async function compareWalk(machine: x.AnyStateMachine, space: MachineSpace, random: Random) {
  const seenAt = (at: number) => seenOf(space.view(at));
  const setOf = (texts: string[]) => [...new Set(texts)].sort().join("\n");
  const choices: number[] = [];
  let states = [settled(space, 0)];
  let run = await plainRun(machine, choices);
  // Snapshots do not show timers, so several checker states may match the XState run.
  while (choices.length < 12 && states.length < 6 && run.moves > 0) {
    // Expand with the checker first: it rejects an endless step on which XState would hang.
    const ours = states.map((at) => [at, ...successors(space, at)]);
    const theirs = [];
    for (let i = 0; i < run.moves; i++) theirs.push(await plainRun(machine, [...choices, i]));
    const expected = setOf([run, ...theirs].map(({ seen }) => seen));
    const alike = ours.filter((next) => setOf(next.map(seenAt)) === expected);
    assertEquals(setOf((alike[0] ?? ours[0]!).map(seenAt)), expected, `after ${choices}`);
    choices.push(random.next() % run.moves);
    run = theirs[choices.at(-1)!]!;
    states = [...new Set(alike.flat())].filter((at) => seenAt(at) === run.seen);
  }
  if (run.log.every(({ event }) => event.type === "xstate.init")) return;
  const { verdict, events } = replayLog(machine, run.log, ENVIRONMENT);
  assert(verdict !== "violated", `XState's own log is refused at event ${events}`);
}

/**
 * Takes random walks through the machine generated from `seed`. Each state must have the successors
 * that XState gives it, and `replayLog` must not reject XState's log of the walk.
 *
 * @returns False for a machine that throws while it starts, or has a step that never ends.
 */
export async function compareWithXState(
  seed: number,
  kind: "actors" | "regions",
): Promise<boolean> {
  const random = new Generator(seed);
  const machine = kind === "actors" ? random.machine(2) : random.regions();
  try {
    const space = new MachineSpace(machine, "m", ENVIRONMENT);
    // Expand some states first, so that walks also reach states first found on other paths.
    for (let at = 0; at < Math.min(space.size, 30); at++) space.expand(at, () => {});
    for (let walk = 0; walk < 2; walk++) await compareWalk(machine, space, random);
    return true;
  } catch (cause) {
    if (cause instanceof ModelError && /never ends|throws/.test(cause.message)) return false;
    throw new Error(`The machine with ${kind} of seed ${seed} differs`, { cause });
  }
}

/**
 * A naive reference search for tests. It calls XState's `transition` for every step, interns and
 * memoizes nothing, and compares states by their printed form.
 *
 * @module
 */
import { inspect } from "node:util";
import {
  type AnyMachineSnapshot,
  type AnyStateMachine,
  initialTransition,
  transition,
} from "xstate";
import { StateStore } from "../search/state_store.ts";
import {
  type GlobalState,
  globalStateOf,
  type LocalState,
  type Machine,
  type Message,
  type Move,
  type Renaming,
  type System,
} from "../system/system.ts";
import { TransitionSystem } from "../system/transition_system.ts";

/** A state of a system: the snapshot of each actor, and what was sent. */
interface PlainState {
  readonly actors: Readonly<Record<string, LocalState>>;
  readonly sent: Readonly<Record<string, Message>>;
}

/** A transition from a state. */
interface PlainStep {
  readonly name: string;
  readonly fault: boolean;
  readonly next: PlainState;
}

/** The result of the reference search. */
interface PlainExploration {
  /** Every state by its printed form, with a shortest path. */
  readonly states: ReadonlyMap<string, { readonly state: PlainState; readonly path: string[] }>;
  readonly transitions: number;
  readonly depth: number;
  readonly terminalStates: number;
}

/**
 * A printed form of plain data that differs whenever the data differ, the order of fields aside.
 */
function printValue(value: unknown): string {
  return inspect(value, { sorted: true, depth: Infinity, maxArrayLength: Infinity });
}

/** The printed form of a state. */
export function printState({ actors, sent }: PlainState): string {
  const locals = Object.entries(actors).map(([name, { value, context, status }]) =>
    [name, value, context, status] as const
  );
  return printValue([locals, Object.keys(sent).sort()]);
}

/** The initial state of a system. */
function plainStart({ actors }: System): PlainState {
  const starts = Object.entries(actors).map(([name, machine]) =>
    [name, initialTransition(asMachine(machine))] as const
  );
  return {
    actors: Object.fromEntries(starts.map(([name, [snapshot]]) => [name, snapshot])),
    sent: starts.reduce((sent, [, [, actions]]) => withSent(sent, actions), {}),
  };
}

/** All steps from a state. */
export function plainSteps(system: System, state: PlainState): PlainStep[] {
  const globalState = globalStateOf((actor) => state.actors[actor]!);
  const arrivals = Object.values(state.sent).map(({ to, event }): Move => ({
    name: [to, event.type, ...Object.entries(event).filter(([key]) => key !== "type").flat()].join(
      ".",
    ),
    plan: () => [{ to, event }],
  }));
  return [...system.moves, ...arrivals].flatMap(({ name, fault = false, plan }) => {
    const deliveries = plan(globalState);
    if (deliveries === undefined) return [];
    let next = state;
    for (const { to, event } of deliveries) {
      const before = next.actors[to];
      if (before?.status !== "active" || !before.can(event)) return [];
      const [after, actions] = transition(
        asMachine(system.actors[to]!),
        before as AnyMachineSnapshot,
        event,
      );
      next = { actors: { ...next.actors, [to]: after }, sent: withSent(next.sent, actions) };
    }
    return [{ name, fault, next }];
  });
}

/** The states along a path. */
export function plainWalk(system: System, path: readonly string[]): PlainState[] {
  const states = [plainStart(system)];
  for (const name of path) {
    const step = plainSteps(system, states.at(-1)!).find((step) => step.name === name);
    if (!step) throw new Error(`${system.name}: "${name}" cannot happen there`);
    states.push(step.next);
  }
  return states;
}

/** A state as properties and plans see it. */
export function globalStateIn({ actors }: PlainState): GlobalState {
  return globalStateOf((actor) => actors[actor]!);
}

/** Every state, by breadth-first search. */
export function plainExplore(system: System): PlainExploration {
  const start = plainStart(system);
  const states = new Map([[printState(start), { state: start, path: [] as string[] }]]);
  let transitions = 0;
  let depth = 0;
  let terminalStates = 0;
  for (const [key, { state, path }] of states) {
    depth = path.length;
    let isTerminal = true;
    for (const { name, fault, next } of plainSteps(system, state)) {
      transitions++;
      const nextKey = printState(next);
      isTerminal &&= fault || nextKey === key;
      if (!states.has(nextKey)) states.set(nextKey, { state: next, path: [...path, name] });
    }
    if (isTerminal) terminalStates++;
  }
  return { states, transitions, depth, terminalStates };
}

/** Applies a renaming to a state. */
export function renameState({ actors, sent }: PlainState, renaming: Renaming): PlainState {
  const messages = Object.values(sent).map((message) => renameValue(message, renaming) as Message);
  return {
    actors: Object.fromEntries(
      Object.keys(actors).map((name) => {
        const from = Object.keys(renaming).find((other) => renaming[other] === name) ?? name;
        const { value, context, status } = actors[from]!;
        const local = { value, context: renameValue(context, renaming), status };
        return [name, local as LocalState];
      }),
    ),
    sent: Object.fromEntries(messages.map((message) => [printValue(message), message])),
  };
}

/** Applies a renaming to the strings and field names in a value. */
export function renameValue(value: unknown, renaming: Renaming): unknown {
  if (typeof value === "string") return renaming[value] ?? value;
  if (Array.isArray(value)) return value.map((item) => renameValue(item, renaming));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map((
      [key, field],
    ) => [renaming[key] ?? key, renameValue(field, renaming)]),
  );
}

function asMachine(machine: Machine): AnyStateMachine {
  return machine as AnyStateMachine;
}

type Actions = readonly { readonly type: string; readonly params: unknown }[];

function withSent(sent: PlainState["sent"], actions: Actions): PlainState["sent"] {
  const messages = actions.filter(({ type }) => type === "send").map(({ params }) => params);
  return {
    ...sent,
    ...Object.fromEntries(messages.map((message) => [printValue(message), message as Message])),
  };
}

/** The result of checking a declared symmetry by exhaustive search. */
interface OrbitCount {
  /** The number of reachable states, where all renamings of a state (its orbit) count as one. */
  readonly orbits: number;
  /**
   * True if states of one orbit always have steps into the same orbits: it is safe to merge them.
   */
  readonly areAlike: boolean;
}

/** Explores a system without merging states, and only then looks at their orbits. */
export function countOrbits(system: System): OrbitCount {
  const model = new TransitionSystem(system);
  const states = new StateStore(new TransitionSystem({ ...model.system, symmetry: [] }));
  const vector = new Int32Array(model.width);
  for (let at = 0; at < states.size; at++) {
    states.read(at, vector);
    for (const { after } of model.successors(vector)) states.add(after);
  }
  const orbits = new StateStore(model);
  const orbitOf = (vector: Int32Array) => orbits.add(vector);
  const signatures: string[] = [];
  let areAlike = true;
  for (let at = 0; at < states.size; at++) {
    states.read(at, vector);
    const steps = [...model.successors(vector)].map(({ move, after }) =>
      `${orbitOf(after)} ${model.move(move).fault ?? false}`
    );
    const signature = [...new Set(steps)].sort().join();
    const orbit = orbitOf(vector);
    signatures[orbit] ??= signature;
    areAlike &&= signatures[orbit] === signature;
  }
  return { orbits: Object.keys(signatures).length, areAlike };
}

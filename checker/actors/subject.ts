/**
 * What a user hands to the checker: a machine, or a system of machines.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import { nodesFrom } from "../chart_parts.ts";
import { asModelError, ModelError } from "../model_error.ts";
import type { GlobalState, Machine, System } from "../system.ts";
import { isInspectable } from "./actor_system.ts";
import { rejectingImpurity } from "./impurity.ts";
import { MachineSpace } from "./machine_space.ts";
import { assertSpecification, type Environment } from "./specification.ts";
import type { StateSpace } from "./state_space.ts";
import { SystemSpace } from "./system_space.ts";

/** What properties read: the XState snapshot of a machine, or the global state of a system. */
export type StateOf<Subject> = Subject extends
  { getInitialSnapshot(...args: never[]): infer Snapshot } ? Snapshot : GlobalState;

/** Whether a value is an XState 5 machine, from any installed copy of the library. */
export function isMachine(value: unknown): value is Machine {
  const { provide, implementations, root } = (value ?? {}) as Partial<AnyStateMachine>;
  return typeof provide === "function" && !!implementations && !!root;
}

/** Whether a value is a {@link System}. */
export function isSystem(value: unknown): value is System {
  const { actors, moves } = (value ?? {}) as Partial<System>;
  return Array.isArray(moves) && !!actors && Object.values(actors).every(isMachine);
}

/**
 * Calls `use` with the state space of a subject, while clocks and randomness are watched.
 *
 * @param simpler Returns a faster state space, for the machines that it supports.
 */
export function withStateSpace<T, Simpler = never>(
  subject: Machine | System,
  environment: Environment,
  name: string | undefined,
  use: (space: StateSpace<unknown> | Simpler) => T,
  simpler?: (machine: AnyStateMachine, name: string, world: Environment) => Simpler | undefined,
): T {
  assertSpecification(environment);
  if (isSystem(subject)) {
    const field = ([
      "input",
      "inputs",
      "events",
      "internal",
      "outcomes",
      "runActions",
      "ordered",
      "structural",
    ] as const)
      .find((field) => environment[field] !== undefined);
    if (field) throw new ModelError(`A system takes no "${field}": its moves say what can happen`);
  } else if (!isMachine(subject)) {
    throw new ModelError("Expected a machine of XState 5, or a system with actors and moves");
  } else if (!isInspectable(subject)) {
    throw new ModelError(
      `Machine "${subject.id}" was made by an early XState 5: 5.7 or later is needed`,
    );
  }
  // XState resolves initial states lazily, so resolve them now to report errors early.
  for (const machine of isSystem(subject) ? Object.values(subject.actors) : [subject]) {
    const parents = nodesFrom((machine as AnyStateMachine).root).filter(({ config }) =>
      config.initial
    );
    asModelError(() => `Machine "${machine.id}"`, () => parents.map(({ initial }) => initial));
  }
  try {
    return rejectingImpurity(() => {
      if (isSystem(subject)) return use(new SystemSpace(subject));
      const machine = subject as AnyStateMachine;
      const id = machine.config.id ?? name ?? "machine";
      const { inputs, input = inputs?.[0] } = environment;
      const world = { ...environment, input };
      return use(simpler?.(machine, id, world) ?? new MachineSpace(machine, id, world));
    });
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw cause;
    throw new ModelError(`The states are too large (${cause.message}): bound them with "within"`, {
      cause,
    });
  }
}

/**
 * A user's specification of a machine: its environment and its properties.
 *
 * @module
 */
import { asModelError, ModelError } from "../model_error.ts";
import type { Event } from "../system.ts";
import { isPlain } from "./unknown.ts";

/** The possible outcomes of an actor that is not run: a promise, a callback or an observable. */
export interface Outcomes {
  /** The values that a promise resolves with. Default: one unknown value. */
  readonly done?: readonly unknown[];
  /**
   * The errors that the actor fails with; `[]` if it never fails. Default: one unknown value for a
   * promise or if the parent handles the error, and otherwise none.
   */
  readonly error?: readonly unknown[];
  /** The values that an observable emits. Default: one unknown value. */
  readonly next?: readonly unknown[];
  /** The events that a callback or an observable of events sends to its parent. */
  readonly sends?: readonly Event[];
}

/** The environment of a machine. All fields are optional. */
export interface Environment {
  /** The input that the machine starts with. */
  readonly input?: unknown;
  /**
   * Alternative inputs, ignored if `input` is given. A search and `replayLog` try each of them;
   * following a path uses the first.
   */
  readonly inputs?: readonly unknown[] | undefined;
  /** Events with their payloads. Other events of the charts are sent with an unknown payload. */
  readonly events?: readonly Event[];
  /** Events that never come from outside: types, or moves such as `child.*`. */
  readonly internal?: readonly string[];
  /** The outcomes of actors by their `id` or `src`; or a function of the actor's input. */
  // deno-lint-ignore no-explicit-any -- each actor has an input of its own
  readonly outcomes?: Readonly<Record<string, Outcomes | ((input: any) => Outcomes)>>;
  /** The custom actions that are really run: by name, all or none. Default: none. */
  readonly runActions?: boolean | readonly string[];
  /** True if states that differ in the order of a `Map`, a `Set` or an object are distinct. */
  readonly ordered?: boolean;
  /** True compares functions by their source, and instances by their public fields. */
  readonly structural?: boolean;
}

/** Conditions on a state, by name. */
export type Conditions<State> = Readonly<Record<string, (state: State) => boolean>>;

/** The environment of a machine, its properties, and the bounds of the search. */
export interface Specification<State> extends Environment {
  /** Conditions that must hold in every reachable state. */
  readonly always?: Conditions<State>;
  /** Conditions that must hold in at least one reachable state. */
  readonly sometimes?: Conditions<State>;
  /** Conditions that must become true in every run that is weakly fair to all moves. */
  readonly eventually?: Conditions<State>;
  /** Strongly fair moves, which are taken if enabled infinitely often. `*` matches any text. */
  readonly fair?: readonly string[];
  /** Bounds the search: states in which this is false are left out. */
  readonly within?: (state: State) => boolean;
}

type Test = (value: unknown) => boolean;

const isFunction: Test = (value) => typeof value === "function";
const isBoolean: Test = (value) => typeof value === "boolean";
const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const listOf = (test: Test): Test => (value) => Array.isArray(value) && value.every(test);
const recordOf = (test: Test): Test => (value) =>
  isRecord(value) && Object.values(value).every(test);
const areNames = listOf((name) => typeof name === "string");
const areEvents = listOf((event) => isRecord(event) && typeof event.type === "string");

/** Whether a value has the shape of {@link Outcomes}. */
export const areOutcomes: Test = (value) =>
  isRecord(value) &&
  Object.entries(value).every(([kind, list]) =>
    kind === "sends" ? areEvents(list) : /^(done|error|next)$/.test(kind) && Array.isArray(list)
  );

const CONDITIONS = [recordOf(isFunction), '{ "its name": (state) => ... }'] as const;

/** For each field of a specification, a validator and an example. */
const SHAPES: Readonly<Record<keyof Specification<never>, readonly [Test, string]>> = {
  input: [() => true, ""],
  inputs: [(value) => Array.isArray(value) && value.length > 0, "[{ size: 1 }, { size: 2 }]"],
  events: [areEvents, '[{ type: "add", item: "tea" }]'],
  internal: [areNames, '["pong", "child.*"]'],
  outcomes: [
    recordOf((value) => isFunction(value) || areOutcomes(value)),
    "{ load: { done: [1, 2], error: [] } }",
  ],
  runActions: [(value) => isBoolean(value) || areNames(value), 'true, false or ["notify"]'],
  ordered: [isBoolean, "true or false"],
  structural: [isBoolean, "true or false"],
  always: CONDITIONS,
  sometimes: CONDITIONS,
  eventually: CONDITIONS,
  fair: [areNames, '["load.done"]'],
  within: [isFunction, "(state) => state.context.count <= 3"],
};

/** The names of the fields of a {@link Specification}. */
export const specificationFields: readonly string[] = Object.keys(SHAPES);

/** @throws {ModelError} for an unknown or malformed field, which would silently check nothing. */
export function assertSpecification(specification: object): void {
  for (const [field, value] of Object.entries(specification)) {
    if (!Object.hasOwn(SHAPES, field)) {
      throw new ModelError(`There is no "${field}"; there is ${specificationFields.join(", ")}`);
    }
    asModelError(() => `A getter in "${field}" throws`, () => readDeeply(value));
    const [isRight, example] = SHAPES[field as keyof typeof SHAPES];
    if (value === undefined || isRight(value)) continue;
    throw new ModelError(`"${field}" must look like ${example}`);
  }
}

/** Reads every field of nested plain data, so that a failing getter throws before the search. */
function readDeeply(value: unknown): void {
  const parts = new Set([value]);
  for (const part of parts) if (isPlain(part)) Object.values(part).forEach((one) => parts.add(one));
}

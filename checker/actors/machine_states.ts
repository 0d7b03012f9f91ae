/**
 * How the states of a machine with its actors are stored. A state has three parts: a vector of the
 * scalar fields of the root's context and the states of its regions; the objects in that context;
 * and all the rest, its control state. The last two make its configuration.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import { PairTable } from "../state_compression.ts";
import type { ActorSystem, Checkpoint } from "./actor_system.ts";
import { type Region, withRegions } from "./regions.ts";
import type { StateField } from "./state_field.ts";
import type { StateKey } from "./state_key.ts";
import type { Context, TrackedContext } from "./tracked_context.ts";

/** The values of one scalar field, numbered. */
class ScalarField {
  readonly values: unknown[] = [];
  readonly #numbers = new Map<unknown, number>();

  numberOf(value: unknown): number {
    const key = Object.is(value, -0) ? this : value;
    if (!this.#numbers.has(key)) this.#numbers.set(key, this.values.push(value) - 1);
    return this.#numbers.get(key)!;
  }
}

/** About how many characters a scalar takes. */
function lengthOf(scalar: unknown): number {
  if (typeof scalar === "bigint") return scalar.toString(2).length;
  return typeof scalar === "string" ? scalar.length : 0;
}

/**
 * A state without the root's context values and parallel regions. Several configurations share a
 * control state only if `key.standsApart` is true.
 */
export interface Control {
  readonly key: StateKey;
  readonly checkpoint: Checkpoint;
  /** The meaning of each vector position: first the scalar fields, by name, then the regions. */
  readonly variables: readonly (string | Region)[];
  /** The value table of each scalar field, in the order of `key.scalars`. */
  readonly fields: readonly ScalarField[];
  /** All configurations that have this key text, indexed by the text of their objects. */
  readonly configurations: Map<string, Configuration>;
}

/**
 * A control state with the context's objects, stored together because fields may share an object.
 */
export interface Configuration {
  readonly id: number;
  readonly control: Control;
  /** The root's context in the first state that had this configuration. */
  readonly context: Context;
  readonly objects: readonly StateField[];
}

/** A successor state, described relative to the current state. */
export interface Successor {
  readonly to: Configuration;
  /**
   * For each variable of the successor: its index in the current vector if it is unchanged, or else
   * `~n`, where `n` is the number of its new value.
   */
  readonly sources: readonly number[];
}

/** The numbered states found so far. `load` selects the current state. */
export class MachineStates {
  /** The variables of the current state. */
  vector = new Int32Array(0);
  /** Resource use: characters stored, deepest nesting, and most distinct values of one scalar. */
  readonly used = { characters: 0, depth: 0, values: 0 };
  /** True once states that differ only in the order of a map, set or object have been merged. */
  ignoredOrder = false;
  readonly #configurations: Configuration[] = [];
  /** The first control state found for each `StateKey.text`. */
  readonly #controls = new Map<string, Control>();
  readonly #fields = new Map<string, ScalarField>();
  /** Interns each vector as a pair of its prefix and its last number. */
  readonly #vectors = new PairTable();
  readonly #states = new PairTable();

  constructor(readonly system: ActorSystem) {}

  get size(): number {
    return this.#states.size;
  }

  /** Makes state `at` the current state. */
  load(at: number): Configuration {
    const configuration = this.#configurations[this.#states.left(at)]!;
    const { length } = configuration.control.variables;
    if (this.vector.length < length) this.vector = new Int32Array(length);
    for (let i = length - 1, rest = this.#states.right(at); i >= 0; i--) {
      this.vector[i] = i === 0 ? rest : this.#vectors.right(rest);
      if (i > 0) rest = this.#vectors.left(rest);
    }
    return configuration;
  }

  /** The number of a successor state. A new state gets the next number. */
  numberOf({ to, sources }: Successor): number {
    let vector = 0;
    for (let i = 0; i < sources.length; i++) {
      const source = sources[i]!;
      const value = source < 0 ? ~source : this.vector[source]!;
      vector = i === 0 ? value : this.#vectors.intern(vector, value);
    }
    return this.#states.intern(to.id, vector);
  }

  /** A copy of the root's context in the current state. */
  contextOf({ context, control: { key: { scalars }, fields } }: Configuration): Context {
    const copy = { ...context };
    for (let i = 0; i < scalars.length; i++) copy[scalars[i]!] = fields[i]!.values[this.vector[i]!];
    return copy;
  }

  /** The root's snapshot in the current state. */
  snapshotOf({ checkpoint, key }: Control, context: Context): AnyMachineSnapshot {
    const snapshot = { ...checkpoint.actors[0]!.snapshot, context };
    if (key.regions.length === 0) return snapshot;
    return withRegions(snapshot, key.regions, this.vector.subarray(key.scalars.length));
  }

  /** The current configuration of the actors. May retain a reference to `context`. */
  configurationOf(key: StateKey, context: Context): Configuration {
    const first = this.#controls.get(key.text);
    const known = first?.configurations.get(objectsText(key.objects));
    this.ignoredOrder ||= known !== undefined && known.control.key.order !== key.order;
    const isShared = first?.key.standsApart && key.standsApart;
    const control = known?.control ?? (isShared ? first : this.#addControl(key, first));
    return this.configurationIn(control, context, key.objects);
  }

  /** The configuration that combines a control state with the given context objects. */
  configurationIn(
    control: Control,
    context: Context,
    objects: readonly StateField[],
  ): Configuration {
    const text = objectsText(objects);
    const known = control.configurations.get(text);
    if (known) {
      this.ignoredOrder ||= objects.some(({ order }, i) => order !== known.objects[i]!.order);
      return known;
    }
    const added = { id: this.#configurations.length, control, context, objects };
    this.used.characters += control.key.text.length + text.length;
    for (const { depth } of objects) this.used.depth = Math.max(this.used.depth, depth);
    this.#configurations.push(added);
    control.configurations.set(text, added);
    return added;
  }

  /** The `Successor.sources` entries for the scalar fields of a context after a step. */
  scalarSources(to: Control, context: Context, from?: Control, tracked?: TrackedContext): number[] {
    return to.key.scalars.map((field, i) => {
      if (tracked?.isUntouched(context, field)) return from!.variables.indexOf(field);
      const known = to.fields[i]!.values.length;
      const number = to.fields[i]!.numberOf(context[field]);
      if (number === known) this.used.characters += lengthOf(context[field]);
      this.used.values = Math.max(this.used.values, number);
      return ~number;
    });
  }

  /** The part of the state with the most distinct values, if one explains the number of states. */
  growth(): string | undefined {
    const texts = new Map<string, Set<unknown>>();
    const note = (what: string, text: unknown) =>
      texts.set(what, (texts.get(what) ?? new Set()).add(text));
    for (const [name, { values }] of this.#fields) texts.set(`context.${name}`, new Set(values));
    for (const { control: { key, checkpoint }, objects } of this.#configurations) {
      note("the number of actors", key.actors.length);
      note("the number of timers", checkpoint.waiting.length);
      for (const { actor, path, text } of [...objects, ...key.fields]) {
        note([path, this.system.facts.get(actor)!.name].filter(Boolean).join(" of "), text);
      }
    }
    const [what, { size }] = [...texts].reduce((most, one) =>
      one[1].size > most[1].size ? one : most
    );
    return size > 2 ? what : undefined;
  }

  #addControl(key: StateKey, first: Control | undefined): Control {
    const fields = key.scalars.map((name) => {
      if (!this.#fields.has(name)) this.#fields.set(name, new ScalarField());
      return this.#fields.get(name)!;
    });
    const control = {
      key,
      checkpoint: this.system.save(key.actors),
      variables: [...key.scalars, ...key.regions],
      fields,
      configurations: first?.configurations ?? new Map(),
    };
    for (const { depth } of key.fields) this.used.depth = Math.max(this.used.depth, depth);
    if (!first) this.#controls.set(key.text, control);
    return control;
  }
}

/** A text that is equal for two contexts exactly when their objects are equal. */
export function objectsText(objects: readonly StateField[]): string {
  return objects.length === 1 ? objects[0]!.text : objects.map(({ text }) => text).join("\n");
}

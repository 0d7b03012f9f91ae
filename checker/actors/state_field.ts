/**
 * Records a value of a state as it was when the state was reached, to detect later mutation.
 *
 * @module
 */
import { isPlain } from "./unknown.ts";
import { textOf, type TextOptions } from "./value_text.ts";

/** One value of a state, and its text. */
export interface StateField {
  readonly actor: object;
  /** The location of the value, such as `context.items`. */
  readonly path: string;
  readonly value: unknown;
  readonly text: string;
  /** The order within the value's maps, sets and objects, if the text ignores that order. */
  readonly order: string;
  /** The nesting depth of the value. */
  readonly depth: number;
  readonly hasActors: boolean;
  /**
   * A flat list for `isIntact`: each nested object, the number of its parts (keys and values), and
   * those parts. Absent if any object is not an array, set, map or plain object.
   */
  readonly imprint: readonly unknown[] | undefined;
}

/** Converts the values of a machine's states to {@link StateField} records. */
export class FieldWriter implements TextOptions {
  readonly isCompact = true;
  #numberOf: NumberOfActor | undefined;
  #order = "";
  #depth = 0;
  #hasActors = false;
  readonly #imprint: unknown[] = [];
  /** The length of the current value's imprint; -1 if the value has no imprint. */
  #imprinted = 0;

  constructor(readonly ordered: boolean | undefined, readonly structural: boolean | undefined) {}

  /** @throws {IncomparableError} as `textOf` does. */
  fieldOf(actor: object, path: string, value: unknown, numberOf?: NumberOfActor): StateField {
    this.#numberOf = numberOf;
    this.#order = "";
    this.#hasActors = false;
    this.#depth = this.#imprinted = 0;
    return {
      actor,
      path,
      value,
      text: textOf(value, this),
      order: this.#order,
      depth: this.#depth,
      hasActors: this.#hasActors,
      imprint: this.#imprinted < 0 ? undefined : this.#imprint.slice(0, this.#imprinted),
    };
  }

  other(value: unknown): string | undefined {
    const number = this.#numberOf?.(value);
    if (number === undefined) return undefined;
    this.#hasActors = true;
    return `@${number}`;
  }

  onOrder(parts: readonly string[]): void {
    this.#order += parts.join();
  }

  onObject(object: unknown, depth: number): void {
    this.#depth = Math.max(this.#depth, depth);
    const parts = this.#imprinted < 0 ? undefined : partsOf(object);
    if (parts === undefined) return void (this.#imprinted = -1);
    this.#imprint[this.#imprinted++] = object;
    this.#imprint[this.#imprinted++] = parts.length;
    for (let i = 0; i < parts.length; i++) this.#imprint[this.#imprinted++] = parts[i];
  }
}

/** Returns the number of an actor, or undefined if the value is not an actor. */
type NumberOfActor = (value: unknown) => number | undefined;

/**
 * Whether every object of a field still has identical parts, which is much faster than recomputing
 * its text. False does not prove a change: a part may have been replaced by an equal part.
 */
export function isIntact({ imprint }: StateField): boolean {
  if (imprint === undefined) return false;
  for (let at = 0; at < imprint.length;) {
    const parts = partsOf(imprint[at++]);
    if (!parts || parts.length !== imprint[at++]) return false;
    for (let i = 0; i < parts.length; i++) if (!Object.is(parts[i], imprint[at++])) return false;
  }
  return true;
}

function partsOf(object: unknown): readonly unknown[] | undefined {
  if (Array.isArray(object)) return object;
  if (object instanceof Set) return [...object];
  if (object instanceof Map) return [...object.keys(), ...object.values()];
  if (isPlain(object)) return [...Reflect.ownKeys(object), ...Object.values(object)];
}

/**
 * Tracks which scalar context fields a step reads and writes. A step has the same effect in all
 * states that agree on what it reads, so XState computes it once for all of them.
 *
 * @module
 */

/** The extended state of a machine. */
export type Context = Record<string, unknown>;

/** The context of one step. Scalar fields are getters until they are written. */
export class TrackedContext {
  /** The fields read before being written, and the regions read, in order of first read. */
  readonly reads = new Set<string | object>();
  /** True while XState copies the context in `assign`. Copying does not count as reading. */
  isCopying = false;
  /** The context that the step starts with. */
  readonly context: Context = {};
  readonly #getters = new Map<string, PropertyDescriptor>();

  /** @param tracked The scalar fields. */
  constructor(values: Context, tracked: readonly string[]) {
    for (const [field, value] of Object.entries(values)) {
      if (!tracked.includes(field)) this.context[field] = value;
      else Object.defineProperty(this.context, field, this.#getter(field, value));
    }
  }

  /** Whether a field of `context` has not been written since the step started. */
  isUntouched(context: Context, field: string): boolean {
    const get = this.#getters.get(field)?.get;
    return get !== undefined && Object.getOwnPropertyDescriptor(context, field)?.get === get;
  }

  /** Continues tracking in the context copy that an `assign` created. */
  carryOver(before: Context, assigned: Context, after: Context): void {
    for (const [field, getter] of this.#getters) {
      if (Object.hasOwn(assigned, field) || !this.isUntouched(before, field)) continue;
      Object.defineProperty(after, field, getter);
    }
  }

  #getter(field: string, value: unknown): PropertyDescriptor {
    const getter = {
      enumerable: true,
      configurable: true,
      get: () => {
        if (!this.isCopying) this.reads.add(field);
        return value;
      },
      set(value: unknown) {
        Object.defineProperty(this, field, { value, writable: true });
      },
    };
    this.#getters.set(field, getter);
    return getter;
  }
}

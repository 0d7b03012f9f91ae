/**
 * The unknown value, which stands for data that the user did not specify, such as an event payload
 * or the result of a promise.
 *
 * @module
 */
import type { Event } from "../system.ts";

/** Counts uses of the unknown value. Callers compare the counts before and after running a rule. */
export const unknownUses = {
  /** How often the unknown value was read or converted, or an unknown payload was inspected. */
  seen: 0,
  /**
   * How often a made-up result was returned: for a conversion to a primitive, JSON or a list, for a
   * listing of the unknown value's keys, or for an `in` test on an unknown payload.
   */
  converted: 0,
};

/** Stands for any data. Its fields, and the results of its methods, are unknown too. */
export const UNKNOWN: unknown = new Proxy(() => {}, {
  get(_, field) {
    unknownUses.seen++;
    if (field === Symbol.toPrimitive) return () => converted("unknown");
    if (field === "toJSON") return () => converted("unknown");
    if (field === Symbol.iterator) return () => converted([UNKNOWN].values());
    // With a `then` method, the unknown value would act as a promise that never settles.
    return typeof field === "symbol" || field === "then" ? undefined : UNKNOWN;
  },
  apply: () => UNKNOWN,
  ownKeys: () => converted([]),
  set: () => true,
});

function converted<T>(value: T): T {
  unknownUses.seen++;
  unknownUses.converted++;
  return value;
}

/** The events created by `withUnknownPayload`. They store no payload. */
const bareEvents = new WeakSet<object>();

/** An event of which only the type is known. */
export function withUnknownPayload(type: string): Event {
  const event = new Proxy({ type }, {
    get(event, field) {
      if (typeof field === "symbol" || field in event || field === "toJSON") {
        return Reflect.get(event, field);
      }
      unknownUses.seen++;
      return UNKNOWN;
    },
    has: (event, field) => field in event || converted(false),
    ownKeys: (event) => (unknownUses.seen++, Reflect.ownKeys(event)),
  });
  bareEvents.add(event);
  return event;
}

/**
 * Wraps data in a proxy that counts each read of the unknown value from it. The unknown value
 * cannot count these reads itself, because `===` and `if` trigger no proxy trap.
 */
export function watched<T>(data: T): T {
  if (data === UNKNOWN || data instanceof Map || data instanceof Set) unknownUses.seen++;
  if (!isPlain(data)) return data;
  // The target is a stand-in, because the proxy of a frozen object may not replace its fields.
  return new Proxy(Array.isArray(data) ? [...data] : {}, {
    get: (_, field) => watchedIfUnknown(Reflect.get(data, field)),
    ...!Array.isArray(data) && {
      has: (_, field) => field in data,
      ownKeys: () => Reflect.ownKeys(data),
      getOwnPropertyDescriptor: (_, field) =>
        Object.hasOwn(data, field) ? { enumerable: true, configurable: true } : undefined,
    },
  }) as T;
}

/** As {@link watched}, but data without anything unknown keeps its identity. */
export function watchedIfUnknown<T>(data: T): T {
  return holdsUnknown(data) ? watched(data) : data;
}

/** Whether a value is unknown, or has a part that is. */
export function holdsUnknown(value: unknown, visited?: Set<unknown>): boolean {
  if (typeof value !== "object" || visited?.has(value)) return value === UNKNOWN;
  const isCollection = value instanceof Map || value instanceof Set;
  for (const part of isCollection ? value : isPlain(value) ? Object.values(value) : []) {
    if (typeof part === "object") (visited ??= new Set()).add(value);
    if (holdsUnknown(part, visited)) return true;
  }
  return false;
}

/**
 * Like {@link holdsUnknown}, but never counts as a use. False for events made by
 * `withUnknownPayload`, which count their own reads.
 */
export function bringsUnknown(value: unknown): boolean {
  if (bareEvents.has(value as object)) return false;
  const { seen } = unknownUses;
  const holds = holdsUnknown(value);
  unknownUses.seen = seen;
  return holds;
}

/** Whether a rule has read the unknown value since `before`, and did more than pass it on. */
export function isComputedFromUnknown(result: unknown, before: typeof unknownUses): boolean {
  return unknownUses.converted > before.converted ||
    unknownUses.seen > before.seen && !holdsUnknown(result);
}

/** Whether a value is an array or a plain object, rather than an instance of a class. */
export function isPlain(value: unknown): value is object {
  if (typeof value !== "object" || value === null) return false;
  const prototype = Object.getPrototypeOf(value);
  return Array.isArray(value) || prototype === null || Object.getPrototypeOf(prototype) === null;
}

/**
 * The value that stands for data that nobody offered: a payload, or what a promise brings.
 *
 * @module
 */
import type { Event } from "../system.ts";

/** Counters: whoever runs a rule compares them before and after. */
export const unknownUses = {
  /** The unknown value was obtained. */
  seen: 0,
  /** It was turned into a number, a text or a list: what was made of that is arbitrary. */
  converted: 0,
};

/** Any data. Each of its fields is unknown again, and so is what each of its methods returns. */
export const UNKNOWN: unknown = new Proxy(() => {}, {
  get(_, field) {
    unknownUses.seen++;
    if (field === Symbol.toPrimitive) return () => converted("unknown");
    if (field === "toJSON") return () => converted("unknown");
    if (field === Symbol.iterator) return () => converted([UNKNOWN].values());
    // With a `then` it would be a promise that never ends.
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

/** The events that make up their payload when asked for it: they hold nothing. */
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
 * The same data, counting each time that the unknown value is read from it. The value cannot do
 * that itself: `===` and `if` do not ask it.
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

/** As {@link holdsUnknown}, but it does not count as a use, and is quick for the usual event. */
export function bringsUnknown(value: unknown): boolean {
  if (bareEvents.has(value as object)) return false;
  const { seen } = unknownUses;
  const holds = holdsUnknown(value);
  unknownUses.seen = seen;
  return holds;
}

/** Whether a rule has read the unknown value since `before`, and done more than to pass it on. */
export function isComputedFromUnknown(result: unknown, before: typeof unknownUses): boolean {
  return unknownUses.converted > before.converted ||
    unknownUses.seen > before.seen && !holdsUnknown(result);
}

/** An array, or an object of no class. */
export function isPlain(value: unknown): value is object {
  if (typeof value !== "object" || value === null) return false;
  const prototype = Object.getPrototypeOf(value);
  return Array.isArray(value) || prototype === null || Object.getPrototypeOf(prototype) === null;
}

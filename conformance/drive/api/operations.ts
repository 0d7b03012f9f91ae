/**
 * The functions of a store that act on volumes. Some of them may come in several kinds.
 *
 * @module
 */
import type { Kinds } from "./adapter.ts";

const KINDED = ["mark", "backtrack", "clone"] as const;

/** The optional functions of a store that take a request of the same name. */
export const ON_VOLUMES = [...KINDED, "expire", "delete"] as const;

/** One of {@link ON_VOLUMES}. */
export type VolumeVerb = typeof ON_VOLUMES[number];

/** The functions of a store on volumes. Each is a function, or maps its kinds to functions. */
type OnVolumes = { readonly [Verb in VolumeVerb]?: object };

/** May a store have several kinds of an operation? */
export function isKinded(verb: string): boolean {
  return KINDED.some((one) => one === verb);
}

/** The names of a store's kinds of each operation that has several. */
export function kindsOf(store: OnVolumes): Kinds {
  const named = KINDED.filter((verb) => typeof store[verb] === "object");
  return Object.fromEntries(named.map((verb) => [verb, Object.keys(store[verb]!)]));
}

/** Calls the function of a store for a request, of the kind that the request names. */
export function performOn(
  store: OnVolumes,
  verb: VolumeVerb,
  target: unknown,
  request: { readonly volume: string; readonly kind?: string },
): unknown {
  const declared = store[verb]!;
  const operation = typeof declared === "function"
    ? declared
    : Reflect.get(declared, request.kind!);
  return Reflect.apply(operation, store, [target, request]);
}

/** An operation with the same kinds as another, all of which call one function. */
export function withKindsOf<Call>(
  declared: object | readonly string[] | undefined,
  call: Call,
): Call | Record<string, Call> {
  if (typeof declared !== "object") return call;
  const kinds = Array.isArray(declared) ? declared : Object.keys(declared);
  return Object.fromEntries(kinds.map((kind) => [kind, call]));
}

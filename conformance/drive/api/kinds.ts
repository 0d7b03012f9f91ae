/**
 * The operations on volumes, and their kinds: which a store has, and which kinds of backtrack and
 * clone go with which kinds of mark.
 *
 * @module
 */
import type { Kinds, Store } from "./adapter.ts";

/** The operations that can restore a mark. */
export const RESTORES = ["backtrack", "clone"] as const;

/**
 * The kinds that an operation can have. A restore of a mark uses the kind with the same name as the
 * mark's kind, if there is one, and otherwise a kind that belongs to no other kind of mark.
 */
export function kindsFor(
  verb: keyof Kinds,
  markKind: string | undefined,
  { kinds }: Store,
): readonly string[] {
  const all = kinds[verb] ?? [];
  if (verb === "mark" || markKind === undefined) return all;
  return all.includes(markKind) ? [markKind] : all.filter((kind) => !kinds.mark?.includes(kind));
}

/** Can an operation of a store restore a mark of some kind? */
export function canRestore(verb: keyof Kinds, markKind: string | undefined, store: Store): boolean {
  const hasKind = store.kinds[verb] === undefined || kindsFor(verb, markKind, store).length > 0;
  return hasKind && store.capabilities.includes(verb);
}

/** Describes a kind that a store declares, and that no run could test. */
export function mistakeInKinds(store: Store): string | undefined {
  const { mark: marks, backtrack: backtracks = [] } = store.kinds;
  if (marks === undefined) return undefined;
  const unrestored = marks.find((kind) => !RESTORES.some((verb) => canRestore(verb, kind, store)));
  if (unrestored !== undefined) {
    return `nothing restores a mark of the kind ${unrestored}: add a backtrack of that name`;
  }
  const used = marks.flatMap((kind) => kindsFor("backtrack", kind, store));
  const unused = backtracks.find((kind) => !used.includes(kind));
  return unused && `the backtrack ${unused} would never run, because each kind of mark has a ` +
      "backtrack of its own name: add a kind of mark for it";
}

const KINDED = ["mark", "backtrack", "clone"] as const;

/** The optional functions of a store that take a request of the same name. */
export const ON_VOLUMES = [
  ...KINDED,
  ...["expire", "delete", "restore", "archiver", "begin", "prepare", "finish"] as const,
] as const;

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

/** Copies the kinds of an operation, so that all of them call one function. */
export function withKindsOf<Call>(
  declared: object | readonly string[] | undefined,
  call: Call,
): Call | Record<string, Call> {
  if (typeof declared !== "object") return call;
  const kinds = Array.isArray(declared) ? declared : Object.keys(declared);
  return Object.fromEntries(kinds.map((kind) => [kind, call]));
}

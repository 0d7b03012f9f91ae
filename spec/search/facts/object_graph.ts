/**
 * Copies and keys of the monitor's objects. Both work by reflection, so that no field of a fact can
 * be left out.
 *
 * @module
 */
import { GroupConfig } from "../../monitor/group_config.ts";
import { Recording } from "../../monitor/recording.ts";
import { Clock, Moment, Timeline } from "../../monitor/time.ts";
import { Unknown } from "../../monitor/truth.ts";

type Fields = Record<string, unknown>;

/** Whether an object never changes, so that copies share it. Events are frozen. */
export function isConstant(value: object): boolean {
  return Object.isFrozen(value) || value instanceof Moment || value instanceof Unknown ||
    value instanceof GroupConfig || value instanceof Clock || value instanceof Recording;
}

/**
 * Returns a function that copies graphs, with their sharing and their cycles. A timeline keeps only its last value.
 *
 * @param replace Gives what stands for a string or an object in the copy, or `undefined` to copy it.
 */
export function graphCopier(
  clock: Clock,
  replace: (value: object | string) => unknown,
): <T>(root: T) => T {
  const copies = new Map<object, unknown>();
  const copy = (value: unknown): unknown => {
    if (typeof value === "string") return replace(value) ?? value;
    if (typeof value !== "object" || value === null) return value;
    return copies.get(value) ?? replace(value) ?? (isConstant(value) ? value : copyObject(value));
  };
  const copyObject = (value: object): unknown => {
    if (value instanceof Timeline) return new Timeline(clock, copy(value.latest));
    if (Array.isArray(value)) {
      const items: unknown[] = [];
      copies.set(value, items);
      for (const item of value) items.push(copy(item));
      return items;
    }
    if (value instanceof Map) {
      const map = new Map();
      copies.set(value, map);
      for (const [key, item] of value) map.set(copy(key), copy(item));
      return map;
    }
    if (value instanceof Set) {
      const set = new Set();
      copies.set(value, set);
      for (const item of value) set.add(copy(item));
      return set;
    }
    const fields: Fields = Object.create(Object.getPrototypeOf(value));
    copies.set(value, fields);
    for (const name in value) fields[name] = copy((value as Fields)[name]);
    return fields;
  };
  return copy as <T>(root: T) => T;
}

/**
 * Returns a function that tells whether a graph is still as it is now.
 *
 * @param isOutside Whether an object belongs to another graph, and is not followed.
 */
export function watchGraph(root: object, isOutside: (value: object) => boolean): () => boolean {
  const objects = new Set([root]);
  const contents: unknown[] = [];
  for (const object of objects) {
    eachValueOf(object, (value) => {
      contents.push(value);
      if (typeof value !== "object" || value === null) return;
      if (!isConstant(value) && !isOutside(value)) objects.add(value);
    });
  }
  return () => {
    let isSame = true;
    let at = 0;
    const compare = (value: unknown) => {
      if (value !== contents[at]) isSame = false;
      at++;
    };
    for (const object of objects) eachValueOf(object, compare);
    return isSame && at === contents.length;
  };
}

/** Visits what an object holds, and then the object, which marks the end. */
function eachValueOf(object: object, visit: (value: unknown) => void): void {
  if (object instanceof Timeline) visit(object.latest);
  else if (Array.isArray(object)) object.forEach(visit);
  else if (object instanceof Set) object.forEach(visit);
  else if (object instanceof Map) {
    for (const [key, value] of object) {
      visit(key);
      visit(value);
    }
  } else for (const name in object) visit((object as Fields)[name]);
  visit(object);
}

/** Copies one graph with {@link graphCopier}. */
export const copyGraph = <T>(root: T, clock: Clock, replace: (value: object | string) => unknown) =>
  graphCopier(clock, replace)(root);

/**
 * A string that is equal for graphs with equal content. It ignores the order of maps, sets and
 * fields, and whether equal objects outside of cycles are shared.
 *
 * @throws {TypeError} for a value whose content reflection cannot see.
 */
export function keyOfGraph(root: unknown): string {
  /** What a second visit of an object writes: its key, or a label if the object is on a cycle. */
  const visited = new Map<object, string>();
  let depth = 0;
  let labels = 0;
  let references = 0;
  const keyOf = (value: unknown): string => {
    if (typeof value !== "object" || value === null) return keyOfPrimitive(value);
    if (isConstant(value)) return keysOfConstants.getOrInsertComputed(value, keyOfConstant);
    const known = visited.get(value);
    if (known?.startsWith("#")) references++;
    if (known !== undefined) return known;
    const earlier = references;
    visited.set(value, `#up${depth}`);
    depth++;
    const key = keyOfContent(value, keyOf);
    depth--;
    if (references > earlier) labels++;
    visited.set(value, references > earlier ? `#${labels}` : key);
    return key;
  };
  return keyOf(root);
}

function keyOfContent(value: object, keyOf: (value: unknown) => string): string {
  if (value instanceof Timeline) return keyOf(value.latest);
  if (Array.isArray(value)) return `[${value.map(keyOf).join()}]`;
  if (value instanceof Set) return `<${inOrder(value).map(keyOf).sort().join()}>`;
  if (value instanceof Map) {
    return `<${
      inOrder(value.keys()).map((key) => `${keyOf(key)}=${keyOf(value.get(key))}`).join()
    }>`;
  }
  if (value instanceof WeakMap || value instanceof WeakSet) {
    throw new TypeError("a search cannot copy a weak collection: use `Part.weakMap`");
  }
  let key = "{";
  for (const name of Object.keys(value).sort()) {
    const field = (value as Fields)[name];
    if (field !== undefined) key += `${name}:${keyOf(field)},`;
  }
  return `${key}}`;
}

/** Sorts values by what they hold directly, because the labels of cycles depend on the order of visits. */
function inOrder(values: Iterable<unknown>): unknown[] {
  const all = [...values];
  if (all.length < 2) return all;
  const keyOf = (value: unknown, isOuter = false): string => {
    if (typeof value !== "object" || value === null) return keyOfPrimitive(value);
    if (isConstant(value)) return keysOfConstants.getOrInsertComputed(value, keyOfConstant);
    return isOuter ? Object.values(value).map((field) => keyOf(field)).join() : "";
  };
  return all.map((value) => ({ value, key: keyOf(value, true) }))
    .sort((a, b) => a.key < b.key ? -1 : 1).map(({ value }) => value);
}

function keyOfPrimitive(value: unknown): string {
  if (typeof value === "function") throw new TypeError("a search cannot copy a function");
  return typeof value === "string" ? JSON.stringify(value) : String(value);
}

const keysOfConstants = new WeakMap<object, string>();

/** The lists in events are sets of names, members or rules, so their order does not count. */
function keyOfConstant(value: object): string {
  const keyOf = (part: unknown): string => {
    if (typeof part !== "object" || part === null) return keyOfPrimitive(part);
    if (part instanceof GroupConfig) return `group${keyOf(part.line)}`;
    if (part instanceof Clock || part instanceof Recording) return "";
    return Array.isArray(part) ? `<${part.map(keyOf).sort().join()}>` : keyOfContent(part, keyOf);
  };
  return abbreviated(keyOf(value));
}

const keysByHash = new Map<number, string[]>();

/**
 * A short name for a key. It comes from the content, so that the canonical form of a state, and with
 * it the order of a search, does not depend on earlier searches.
 */
function abbreviated(key: string): string {
  let hash = 0;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 16777619);
  const keys = keysByHash.getOrInsert(hash, []);
  if (!keys.includes(key)) keys.push(key);
  return `@${hash.toString(36)}.${keys.indexOf(key)}`;
}

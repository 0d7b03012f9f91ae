/**
 * Copies data as a network or a disk would, so that no two nodes share an object that can change.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { AppendOrRead } from "./contract.ts";

/** The operations of the requests. They are frozen throughout, and so need no copy. */
const SHARED = new WeakSet<object>();

/** Freezes the operations of a request. They are in most messages and records of a store. */
export function shareOperations(operations: readonly AppendOrRead[]): void {
  for (const operation of Object.freeze(operations)) Object.freeze(operation);
  SHARED.add(operations);
}

/** Like `structuredClone`, which takes many times as long. A `Buffer` stays one, and cycles throw. */
export function copied<T>(value: T): T {
  if (typeof value === "object") return value === null ? value : copyOf(value);
  return typeof value === "function" ? structuredClone(value) : value;
}

function copyOf<T extends object>(value: T): T {
  if (Array.isArray(value)) {
    if (Object.isFrozen(value) && SHARED.has(value)) return value;
    const copy = value.slice();
    for (let i = 0; i < copy.length; i++) copy[i] = copied(copy[i]);
    return copy as T;
  }
  if (value.constructor !== Object) {
    return Buffer.isBuffer(value) ? Buffer.from(value) as T : structuredClone(value);
  }
  const copy = {} as T;
  for (const key in value) copy[key] = copied(value[key]);
  return copy;
}

/**
 * The consistency levels that a store can promise, under Elle's names.
 *
 * @module
 */

/** A consistency level of transactions, under Elle's name. */
export type Level =
  | "strict-serializable"
  | "serializable"
  | "snapshot-isolation"
  | "read-committed";

/** The consistency levels, strongest first. Each level implies the later ones. */
export const LEVELS: readonly Level[] = [
  "strict-serializable",
  "serializable",
  "snapshot-isolation",
  "read-committed",
];

/** May a read on the writer lack a commit that was acknowledged before the read began? */
export function allowsStaleReads(level: Level): boolean {
  return level !== "strict-serializable";
}

/** The level of a store that declares none. */
export const DEFAULT_LEVEL: Level = "strict-serializable";

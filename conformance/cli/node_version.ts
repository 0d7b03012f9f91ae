/**
 * The oldest Node.js that Redoubt runs on. npm only warns about an older one.
 *
 * @module
 */
import process from "node:process";

/** Says what is needed if Node.js is too old. Call it before importing modules that need a newer one. */
export function whyNodeIsTooOld(): string | undefined {
  const version = process.versions.node;
  if (parseInt(version) >= 26) return undefined;
  return `redoubt needs Node.js 26 or later; this is ${version}`;
}

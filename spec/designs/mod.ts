/**
 * Designs: variants of the model that a user defines in one file.
 *
 * @module
 */

export * from "./definition.ts";
export { type Design, keptBy } from "./design.ts";
export * from "./mechanisms.ts";

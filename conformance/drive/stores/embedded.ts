/**
 * The embedded stores that ship. They have a list of their own for `embed.ts`, because Deno reads
 * every module that a program could import, before the program starts.
 *
 * @module
 */
import type { ShippedAdapters } from "./shipped.ts";

/** The shipped embedded stores by name. */
export const EMBEDDED: ShippedAdapters = {
  sqlite: {
    summary: "An embedded SQLite in WAL mode, with backups; needs nothing installed",
    load: () => import("./sqlite/mod.ts"),
  },
};

/**
 * How the testbed lets a program of Redoubt put itself behind the gate, after it has loaded its modules.
 * Every start of an embedded store loads this module, and only some need the filter.
 *
 * @module
 */

/** The word in a command which says that the program can do so. Any other is started by `main.ts`. */
export const INSTALLS_FILTER = "--installs-filter";

/** The variable that tells such a program to do so. */
export const IS_GATED = "REDOUBT_GATED";

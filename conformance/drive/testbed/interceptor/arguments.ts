/**
 * The arguments and the variable with which a program of Redoubt installs the interceptor's filter
 * itself, after it has loaded its modules. Every start of an embedded store loads this module, and
 * only some starts need the filter.
 *
 * @module
 */

/** The argument that marks a program which installs the interceptor's filter itself. `main.ts` starts all others. */
export const INSTALLS_FILTER = "--installs-filter";

/** The environment variable of a program that is to install the filter. It has the {@link FilterOptions} as JSON. */
export const IS_INTERCEPTED = "REDOUBT_INTERCEPTED";

/** What a filter intercepts. */
export interface FilterOptions {
  /** True for the calls on files. */
  readonly files?: boolean;
  /** With `files`: true if the program may use Linux's AIO, whose reads and writes are not intercepted. */
  readonly allowsAio?: boolean;
  /** True for the start of each program, and for the waits with a deadline on the wall clock. */
  readonly clock?: boolean;
}

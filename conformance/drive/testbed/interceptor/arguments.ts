/**
 * The arguments and the variable with which a program of Redoubt installs the interceptor's filter
 * itself, after it has loaded its modules. Every start of an embedded store loads this module, and
 * only some starts need the filter.
 *
 * @module
 */

/** The argument that marks a program which installs the interceptor's filter itself. `main.ts` starts all others. */
export const INSTALLS_FILTER = "--installs-filter";

/** The argument of `main.ts` that lets its program use Linux's asynchronous I/O (AIO). */
export const ALLOWS_AIO = "--allows-aio";

/** The environment variable that tells a program with {@link INSTALLS_FILTER} to install the filter. */
export const IS_INTERCEPTED = "REDOUBT_INTERCEPTED";

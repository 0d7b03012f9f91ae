/**
 * The designs that Aurora is compared with, and the services around an Aurora cluster.
 *
 * @module
 */
export { type Design, show, type Shown, type Update, type Workload, workloadOf } from "./design.ts";
export * from "./dsql.ts";
export * from "./global.ts";
export { entriesOn, journal } from "./journal.ts";
export * from "./keys.ts";
export * from "./logical.ts";
export * from "./mysql.ts";
export * from "./postgres.ts";
export * from "./serverless.ts";
export * from "./writers.ts";

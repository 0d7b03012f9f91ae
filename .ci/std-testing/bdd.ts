/**
 * A stand-in for `@std/testing/bdd` with the same names, for machines that cannot reach JSR. It is
 * not the standard library's code but `node:test` under those names, with narrower types: what
 * passes here passes there. To use the real one, delete the `links` line of `deno.json`.
 *
 * @module
 */
import * as node from "node:test";

type Body = () => void | Promise<void>;

/** Declares a group of tests. */
export function describe(name: string, body: () => void): void {
  node.describe(name, body);
}

/** Declares a test. */
export function it(name: string, body: Body): void {
  node.it(name, body);
}

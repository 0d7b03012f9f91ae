/**
 * The examples of the documentation, for tests.
 *
 * @module
 */
import { ROOT } from "../../cli/installation.ts";
import type { DefinedNodes } from "../api/define_nodes.ts";

/** The default export of a file in `docs/examples/simulated`. */
export async function exampleNamed(file: string): Promise<DefinedNodes> {
  return (await import(new URL(`docs/examples/simulated/${file}`, ROOT).href)).default;
}

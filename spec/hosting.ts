/**
 * What a host of the storage machines needs: their mutants. Separate from `verification.ts`,
 * so that a host loads no simulator, no neighbours and no services.
 *
 * @module
 */

export { hostedMutants } from "./mutants/hosted.ts";
export { isHosted, mutating } from "./mutants/mutating.ts";

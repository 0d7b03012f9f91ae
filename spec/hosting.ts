/**
 * What a host of the storage machines needs: their mutants, and the recorder of their steps.
 * Separate from `verification.ts`, so that a host loads no neighbours and no services.
 *
 * @module
 */

export { hostedMutants } from "./mutants/hosted.ts";
export { Recorder } from "./simulation/recorder.ts";
export { isHosted, mutating } from "./simulation/run.ts";

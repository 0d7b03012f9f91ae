/**
 * The design that a page was written for. Its bundle precedes the engine in the worker, and takes its
 * imports of Redoubt and XState from here.
 *
 * @module
 */
import { and, assign, emit, enqueueActions, not, or, raise, stateIn } from "xstate";
import * as spec from "../../../spec/mod.ts";
import { DESIGN_LOADER } from "../frame.ts";
import { type DefinedDesign, defineDesign, designOf } from "../../../spec/verification.ts";

/** The design of this page, if it has one. */
export function designOfPage(): DefinedDesign | undefined {
  const load = Reflect.get(globalThis, DESIGN_LOADER);
  const xstate = { and, assign, emit, enqueueActions, not, or, raise, stateIn };
  const require = (name: string) => name === "xstate" ? xstate : { ...spec, defineDesign };
  return load && designOf(load(require).default);
}

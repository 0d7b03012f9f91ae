/**
 * The worker of the engine.
 *
 * @module
 */
import { and, not, or } from "xstate";
import { COMMAND_GLOBAL } from "../frame.ts";
import { serve } from "../remote.ts";
import { ExplorerEngine } from "./engine.ts";
import { designOfPage } from "./user_design.ts";

// Restore the function names that minification removed. Charts need them to tell `and` from `or`.
const guards = { checkAnd: and([]), checkOr: or([]), checkNot: not("") };
for (const [value, guard] of Object.entries(guards)) {
  Object.defineProperty(Reflect.get(guard, "check"), "name", { value });
}

const { searches, scope } = Reflect.get(globalThis, COMMAND_GLOBAL) ?? {};
serve(new ExplorerEngine(designOfPage(), searches, scope));

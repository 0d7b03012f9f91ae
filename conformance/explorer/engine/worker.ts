/**
 * The worker of the engine.
 *
 * @module
 */
import { serve } from "../remote.ts";
import { Engine } from "./engine.ts";

// The bundle of a user's file, if there is one, stands before this one.
serve(new Engine(Reflect.get(globalThis, "ownMachines")));

/**
 * The worker of the engine.
 *
 * @module
 */
import { serve } from "../remote.ts";
import { Engine } from "./engine.ts";

serve(new Engine());

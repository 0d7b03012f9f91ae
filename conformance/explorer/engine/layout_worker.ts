/**
 * The worker that lays out charts, so that no step waits for ELK.
 *
 * @module
 */
import { toSvg } from "../chart/svg.ts";
import { serve } from "../remote.ts";

// Without a `document`, ELK assumes that it owns this worker and answers its messages.
Object.assign(globalThis, { document: {} });
serve({ toSvg });

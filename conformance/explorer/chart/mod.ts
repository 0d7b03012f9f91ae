/**
 * Draws the machines of the model, and XState v5 machines like them, as state charts. A machine is
 * only read: nothing of it runs.
 *
 * @example A door, for a README and as an image
 * ```ts
 * import assert from "node:assert/strict";
 * import { createMachine } from "xstate";
 * import { chartOf, toMermaid, toSvg } from "@redoubt/redoubt/charts";
 *
 * const chart = chartOf(createMachine({
 *   id: "door",
 *   initial: "closed",
 *   states: { closed: { on: { push: "open" } }, open: { on: { pull: "closed" } } },
 * }));
 *
 * assert(toMermaid(chart).includes("closed --> open : push"));
 * assert((await toSvg(chart)).startsWith("<svg "));
 * ```
 *
 * @module
 */

export { type Chart, chartOf, type ChartState, type ChartTransition } from "./chart.ts";
export { toJson } from "./json.ts";
export { toMermaid } from "./mermaid.ts";
export type { GuardParts } from "./rule_text.ts";
export { toSvg } from "./svg.ts";

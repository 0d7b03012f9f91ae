import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { copier } from "./testing/machines.ts";
import { chartOf, statesWithin } from "./chart.ts";
import { activeAfter } from "./walk.ts";

const chart = chartOf(copier);
const transitions = statesWithin(chart.root).flatMap((state) => state.transitions);

/** The keys of the active states after the first transition for each of the events. */
function after(...events: string[]): string {
  const path = events.map((name) => transitions.find(({ event }) => event === name)!);
  return activeAfter(chart, path).map((id) => id.split(".").at(-1)).join(" ");
}

it("a walk through a chart enters the initial children of each target", () => {
  assertEquals(after(), "copier idle");
  assertEquals(after("start", "ask"), "copier copying reading");
});

it("a walk through a chart leaves the other parallel regions as they are", () => {
  assertEquals(after("written", "always", "sum"), "copier checking sums added space measured");
});

import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { copier } from "./testing/machines.ts";
import { chartOf, type ChartState, statesWithin } from "./chart.ts";
import { excerptOf } from "./excerpt.ts";

const withEvents = (...events: string[]) =>
  excerptOf(chartOf(copier).root, ({ event }) => events.includes(event));

function outline({ key, kind, states }: ChartState): string {
  if (states.length === 0) return key;
  return `${key}(${states.map(outline).join(kind === "parallel" ? " | " : " ")})`;
}

it("an excerpt of a chart has only the wanted transitions, and the states that they touch", () => {
  const excerpt = withEvents("start", "resume");
  assertEquals(outline(excerpt), "copier(idle copying paused)");
  const events = statesWithin(excerpt).flatMap(({ transitions }) =>
    transitions.map((one) => one.event)
  );
  assertEquals(events, ["start", "resume"]);
});

it("an excerpt of a chart replaces an untouched parent by its children, and keeps the initial child", () => {
  assertEquals(outline(withEvents("sum")), "copier(adding added)");
  const [checking] = withEvents("sum", "checked").states;
  assertEquals(checking!.initial, ["copier.checking.sums.adding"]);
});

it("an excerpt of a chart keeps two parallel regions apart", () => {
  assertEquals(
    outline(withEvents("sum", "always")),
    "copier(checking(sums(adding added) | space(measuring measured)))",
  );
});

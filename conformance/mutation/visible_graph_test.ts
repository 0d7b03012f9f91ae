import { assertEquals } from "@std/assert";
import { Labels, type VisibleGraph } from "./visible_graph.ts";

const labels = new Labels({ symmetry: [{ a1: "b1", b1: "a1" }] });

/**
 * Builds a graph, one string per state: `x>1` crashes node x and goes to state 1, and `>1` is
 * silent.
 */
function graph(...states: string[]): VisibleGraph {
  const made: VisibleGraph = { offsets: [0], labels: [], targets: [] };
  for (const state of states) {
    for (const [, node, to] of state.matchAll(/(\w*)>(\d)/g)) {
      made.labels.push(labels.of(node ? [{ kind: "crash", node }] : []));
      made.targets.push(Number(to));
    }
    made.offsets.push(made.targets.length);
  }
  return made;
}

Deno.test("graphs are the same whatever they keep hidden, and whichever copy acts", () => {
  assertEquals(labels.difference(graph("a1>0"), graph("b1>1 >0", "a1>0")), undefined);
});

Deno.test("graphs differ by their events, and by what can follow them", () => {
  const correct = graph("x>1", "x>2", "y>2");
  const others = [graph("z>0"), graph("x>0"), graph("x>1", "x>2 x>3", "y>2", "")];
  assertEquals(others.map((other) => labels.difference(correct, other)), [
    "shows crash node=z",
    "never shows crash node=y",
    "4 steps for 3, of the same events",
  ]);
});

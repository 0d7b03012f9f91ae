import { assert, assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { estimateByLevels } from "./size_estimate.ts";

it("a third of the way through a search, the model checker predicts a bell-shaped state count within 2%", () => {
  const bell = Array.from(
    { length: 41 },
    (_, at) => Math.round(1e6 * Math.exp(-((at - 20) ** 2) / 50)),
  );
  const size = bell.reduce((a, b) => a + b);
  for (let known = 14; known <= bell.length; known++) {
    const likely = estimateByLevels(bell.slice(0, known))!;
    assert(Math.abs(likely / size - 1) < 0.02, `${known}: ${likely} for ${size}`);
  }
  assertEquals(estimateByLevels([800, 400, 200, 100]), 1600);
});

it("the model checker does not predict the total state count early on, or while growth is not slowing", () => {
  // Growth of 8, 7.5, 7 is too early to extrapolate: the estimate would be 10^17.
  for (const levels of [[1, 2, 3], [1, 2, 4, 8, 16], [1, 1, 1, 1], [1, 8, 60, 420]]) {
    assertEquals(estimateByLevels(levels), undefined);
  }
});

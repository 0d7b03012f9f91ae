import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { seededRandom } from "./random.ts";

const some = (seed: number, below: number, count: number) => {
  const choose = seededRandom(seed);
  return Array.from({ length: count }, () => choose(below));
};

Deno.test("the seeded random generator repeats its numbers for one seed, and differs for another", () => {
  assertEquals(some(7, 1000, 20), some(7, 1000, 20));
  assertNotEquals(some(7, 1000, 20), some(8, 1000, 20));
});

Deno.test("the seeded random generator returns every number below its bound about equally often", () => {
  const counts = new Map<number, number>();
  for (const choice of some(1, 10, 10_000)) counts.set(choice, (counts.get(choice) ?? 0) + 1);
  assertEquals([...counts.keys()].sort((a, b) => a - b), [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  assert([...counts.values()].every((count) => count > 850 && count < 1150));
});

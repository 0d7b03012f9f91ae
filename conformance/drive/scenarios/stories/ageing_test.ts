import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { withEveryPair } from "./ageing.ts";

it("a sequence with every pair has each item directly after each item exactly once", () => {
  for (const items of ["a", "ab", "abcde"].map((letters) => [...letters])) {
    const sequence = withEveryPair(items);
    const pairs = sequence.slice(1).map((second, i) => sequence[i] + second);
    assertEquals(pairs.sort(), items.flatMap((first) => items.map((second) => first + second)));
  }
});

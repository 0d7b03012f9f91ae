import * as fc from "fast-check";
import { assertEquals, assertLess } from "@std/assert";
import { Names } from "./names.ts";

Deno.test("the compact set of names compresses 9,000 numbered names into fewer than 100 entries", () => {
  const names = new Names();
  for (let n = 0; n < 9000; n++) names.add(`client-${n % 3}/${Math.floor(n / 3) ^ 3}`);
  assertEquals(names.size, 9000);
  assertLess(names.entries, 100);
});

Deno.test("a compact name set contains exactly the names that were added to it", async () => {
  const stem = fc.constantFrom("t", "t0", "t1", "", "900719925474099");
  const name = fc.tuple(stem, fc.option(fc.nat(40), { nil: "" })).map((parts) => parts.join(""));
  const first = Array.from({ length: 64 }, (_, i) => `first-${i}`);
  await fc.assert(
    fc.property(fc.array(name, { minLength: 300, maxLength: 300 }), (added) => {
      const names = new Names();
      const listed = new Set<string>();
      for (const name of [...first, ...added]) {
        assertEquals(names.has(name), listed.has(name), name);
        names.add(name);
        listed.add(name);
      }
      assertEquals([...names].sort(), [...listed].sort());
    }),
    { seed: 2017, numRuns: 30 },
  );
});

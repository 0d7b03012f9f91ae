import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import * as fc from "fast-check";
import { Column } from "./column.ts";

function columnOf(items: readonly number[]): Column {
  const column = new Column();
  for (const item of items) column.push(item);
  return column;
}

describe("a column is a list of 32-bit integers", () => {
  it("a column of several pages returns what was pushed or set", async () => {
    const length = 13_000;
    const changes = fc.array(fc.tuple(fc.nat(length - 1), fc.integer()), { maxLength: 4 });
    const property = fc.property(fc.integer({ min: -20, max: 20 }), changes, (slope, changes) => {
      const items = Array.from({ length }, (_, i) => 7 + slope * i);
      const column = columnOf(items);
      for (const [index, item] of changes) {
        items[index] = item;
        column.set(index, item);
      }
      return items.every((item, i) => column.get(i) === item);
    });
    await fc.assert(property, { numRuns: 20 });
  });

  it("the search in a sorted column finds the first integer that is large enough", async () => {
    const small = fc.nat(30);
    const property = fc.property(fc.array(small), small, small, (items, wanted, start) => {
      const sorted = items.toSorted((a, b) => a - b);
      const from = Math.min(start, sorted.length);
      const found = sorted.findIndex((item, i) => i >= from && item >= wanted);
      assertEquals(columnOf(sorted).firstAtLeast(wanted, from), found < 0 ? sorted.length : found);
    });
    await fc.assert(property);
  });
});

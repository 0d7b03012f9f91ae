import { assert, assertEquals, assertLess } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import fc from "fast-check";
import type { Lsn } from "../model/basics.ts";
import { LsnIndex } from "./sorted.ts";
import { examples } from "./testing/runs.ts";

describe("an index by LSN", () => {
  it("finds every key above a point, whatever was noted in whichever order", () => {
    const step = fc.tuple(fc.nat(9), fc.nat(60), fc.bigInt(0n, 100n));
    fc.assert(
      fc.property(fc.array(step, { minLength: 400, maxLength: 400 }), (steps) => {
        const map = new Map<number, Lsn>();
        const index = new LsnIndex(() => map);
        for (const [kind, key, lsn] of steps) {
          if (kind > 0) {
            map.set(key, lsn);
            index.note(key, lsn);
            continue;
          }
          for (const key of index.takeAbove(lsn)) if (map.get(key)! > lsn) map.delete(key);
          assert(map.values().every((left) => left <= lsn));
        }
      }),
      { seed: 1, numRuns: examples(100) },
    );
  });

  it("passes over all keys only each time their number has doubled", () => {
    const map = new Map<Lsn, Lsn>();
    let visited = 0;
    const index = new LsnIndex(() => (visited += map.size, map));
    for (let lsn = 1n; lsn <= 1000n; lsn++) {
      map.set(lsn, lsn);
      index.note(lsn, lsn);
      assertEquals(index.takeAbove(lsn), []);
    }
    assertLess(visited, 2000);
  });

  it("does not keep the notes that are out of date", () => {
    const index = new LsnIndex<string>(() => [["x", 1000n]]);
    index.takeAbove(1000n);
    for (let lsn = 1n; lsn <= 1000n; lsn++) index.note("x", lsn);
    assertLess(index.takeAbove(0n).length, 100);
  });
});

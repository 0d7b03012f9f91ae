import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import fc from "fast-check";
import type { Lsn } from "../../model/basics.ts";
import { examples } from "../testing/runs.ts";
import { Multiset } from "./multiset.ts";
import { PageMap } from "./page_map.ts";
import { PageVersions, VolumePages } from "./page_versions.ts";

interface Value {
  readonly lsn: Lsn;
}

describe("a map of pages and its copies", () => {
  it("act as maps of their own, and tell when the last of them gives up a value", () => {
    const step = fc.tuple(fc.nat(19), fc.nat(), fc.nat(40).map(String), fc.bigInt(1n, 50n));
    fc.assert(
      fc.property(fc.array(step, { minLength: 150, maxLength: 150 }), (steps) => {
        const held = new Set<Value>();
        const first = new PageMap<Value>((_, value, change) =>
          change > 0 ? held.add(value) : assertEquals(held.delete(value), true)
        );
        const pairs = [{ map: first, plain: new Map<string, Value | undefined>() }];
        for (const [kind, which, page, lsn] of steps) {
          const { map, plain } = pairs[which % pairs.length]!;
          const value = kind === 2 ? undefined : { lsn };
          if (kind === 0) pairs.push({ map: map.copy(), plain: new Map(plain) });
          else if (kind === 1) { for (const each of [map, plain]) each.clear(); }
          else for (const each of [map, plain]) each.set(page, value);
        }
        for (const { map, plain } of pairs) {
          for (const [page, value] of plain) assertEquals(map.get(page), value);
          assertEquals(map.entries(), [...plain].filter(([, value]) => value));
          assertEquals(map.entries(5), [...plain].slice(0, 5).filter(([, value]) => value));
          assertEquals(map.above(40n), [...plain].filter(([, value]) => value && value.lsn > 40n));
        }
        const values = new Set(pairs.flatMap(({ plain }) => [...plain.values()].filter(Boolean)));
        assertEquals(values.symmetricDifference(held).size, 0);
      }),
      { seed: 1, numRuns: examples(200) },
    );
  });

  it("tell of no page that they share", () => {
    const told: string[] = [];
    const source = new PageMap<Value>((page, _, change) => told.push(`${page} ${change}`));
    for (let page = 0; page < 1000; page++) source.set(`${page}`, { lsn: 1n });
    told.length = 0;
    const clone = source.copy();
    clone.set("999", { lsn: 2n });
    clone.clear();
    assertEquals(told, ["999 1", "999 -1"]);
  });
});

describe("the records of pages", () => {
  it("stay as they were when later ones are added, on two sides", () => {
    const first = new PageVersions([1n]);
    const [one, other] = [first.with(2n, 0n), first.with(3n, 0n)];
    const kept = [first, one, other].map((versions) => versions.facts(0n).kept);
    assertEquals(kept, [[1n], [1n, 2n], [1n, 3n]]);
    assertEquals([first.has(2n), first.lastAt(5n)], [false, 1n]);
  });

  it("reach a clone of a clone as they were at the first fork", () => {
    const source = new VolumePages();
    for (const lsn of [1n, 2n]) source.write("x", lsn, 0n);
    const last = source.forked(1n).forked(9n);
    source.cut(0n);
    assertEquals([last.inherited("x"), last.written("x")], [1n, undefined]);
    last.cut(1n);
    assertEquals([last.inherited("x"), last.inherited("y")], [1n, "none"]);
  });
});

it("a multiset has a key until it is counted down as often as up", () => {
  const set = new Multiset<string>();
  const keysAfter = (key: string, change: number) => (set.add(key, change), [...set.keys()].join());
  assertEquals([keysAfter("a", 2), keysAfter("b", 2), keysAfter("a", -1)], ["a", "a,b", "a,b"]);
  assertEquals([keysAfter("a", -Infinity), keysAfter("b", -1), set.isEmpty], ["b", "b", false]);
  assertEquals([keysAfter("b", -1), set.isEmpty, keysAfter("a", 1)], ["", true, "a"]);
});

import fc from "fast-check";
import { assertEquals, assertLess } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { parseLine } from "../../traces/mod.ts";
import { applyEvent } from "../apply.ts";
import { THREE_COPIES } from "../example_traces.ts";
import { View } from "../view.ts";
import { Log } from "../writer/log.ts";
import { RecordSet } from "./record_set.ts";

describe("a set of records", () => {
  it("has the same records whether or not they are joined into ranges (property)", () => {
    const lsns = Array.from({ length: 12 }, (_, i) => BigInt(i + 1));
    const changes: Record<string, (set: RecordSet, one: bigint, other: bigint) => unknown> = {
      add: (set, one, other) => lsns.filter((n) => n >= one && n <= other).map((n) => set.add(n)),
      truncate: (set, one, other) => set.cut(one, other),
      backtrack: (set, one) => [set.setAside(), set.cut(one)],
      forward: (set, one) => set.bringBack(one),
    };
    const lsn = fc.constantFrom(...lsns);
    const steps = fc.array(fc.tuple(fc.constantFrom("add", ...Object.keys(changes)), lsn, lsn));
    fc.assert(
      fc.property(steps, (steps) => {
        const [joined, listed] = [new RecordSet(), new RecordSet()];
        const told = (set: RecordSet) => lsns.filter((lsn) => set.has(lsn));
        for (const [name, one, other] of steps) {
          for (const set of [joined, listed]) changes[name]!(set, one, other);
          joined.tidy(new Log());
          assertEquals(told(joined), told(listed));
          assertEquals(told(new RecordSet(joined.facts(undefined))), told(listed));
          assertEquals(told(joined).filter((lsn) => lsn <= joined.floor), []);
        }
      }),
      { seed: 2017, numRuns: 500 },
    );
  });
});

describe("the records behind a gap that is never filled", () => {
  /** c1 lacks the second of 2,000 records, and gets each of the others `delay` records late. */
  function viewWithGap(kinds: string, step: number, delay = 0): View {
    const view = new View(undefined, { recent: 8, most: 32, run: 16 });
    const take = (line: string) => {
      if (`declares,group,${kinds}`.includes(line.split(" ")[0]!)) {
        applyEvent(view, parseLine(line)!);
      }
    };
    const arrive = (seg: string, nth: number, scl: number) => {
      take(`receive seg=${seg} lsn=${nth * step}`);
      take(`store seg=${seg} lsn=${nth * step}`);
      take(`ack seg=${seg} lsn=${nth * step} scl=${scl * step}`);
    };
    for (const line of [`declares kinds=${kinds}`, THREE_COPIES]) take(line);
    for (let nth = 1; nth <= 2000; nth++) {
      take(`write lsn=${nth * step} pg=p0 prev=${(nth - 1) * step} cpl`);
      for (const seg of ["a1", "b1"]) arrive(seg, nth, nth);
      if (nth > delay && nth - delay !== 2) arrive("c1", nth - delay, 1);
    }
    return view;
  }

  for (
    const [title, kinds, step, delay] of [
      ["stored", "write,store,ack", 1],
      ["only acknowledged", "write,ack", 1],
      ["numbered by bytes", "write,store,ack", 40],
      ["stored after the log forgot them", "write,store,ack", 40, 20],
      ["not shown to be written", "store,ack", 1],
    ] as const
  ) {
    it(`are kept as a range where they are ${title}`, () => {
      const view = viewWithGap(kinds, step, delay);
      assertLess(view.held("c1").size + view.acks.of("c1").size, 100);
      const held = [1, 2, 3, 1000, 1980, 2001].filter((nth) =>
        view.holds("c1", BigInt(nth * step))
      );
      assertEquals(held, [1, 3, 1000, 1980]);
    });
  }

  it("are not listed as received where no store can be seen", () => {
    assertEquals(viewWithGap("write,receive,ack", 1).segment("c1").incoming.size, 0);
  });

  it("are not kept alive by a cursor that stays at a forgotten record", () => {
    const log = new Log({
      records: [1n, 2n, 3n].map((lsn) => ({ lsn, pg: "p0", prev: lsn - 1n, cpl: true })),
    });
    const cursor = log.first!;
    log.forgetFirst();
    log.forgetFirst();
    assertEquals([cursor.next, cursor.vnext], [undefined, undefined]);
  });
});

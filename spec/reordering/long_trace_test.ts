import fc from "fast-check";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { HEADER_KINDS, locate, print } from "../../traces/mod.ts";
import { THREE_COPIES } from "../example_traces.ts";
import { invariants } from "../invariants.ts";
import { CLOCKS, mergedTrace, verdictsOn, verdictText } from "../testing/clock_verdicts.ts";
import { examples } from "../testing/runs.ts";
import { ORDERS_NOT_TRIED } from "./linearizations.ts";
import { MOST_LINES_FOR_HINTS } from "./whole_trace.ts";

/** The verdict of one invariant on a trace that counts as long. */
function verdictAsLong(code: string, trace: string, window?: number) {
  return verdictsOn(trace, invariants.filter((one) => one.code === code), 0, window)[0]!;
}

/** What one invariant says of lines that count as a long trace, with clocks that differ by 10 us. */
function judgedAsLong(code: string, lines: readonly string[], window?: number): string {
  return verdictText(verdictAsLong(code, mergedTrace(lines, 10), window));
}

function byTime(lines: readonly string[]): string[] {
  const time = (line: string) => Number(/ t=(\d+)/.exec(line)?.[1] ?? 0);
  return lines.toSorted((one, other) => time(one) - time(other));
}

/** A commit every millisecond; the second copy stores the `late` one after its acknowledgement. */
function commits(count: number, late?: number): string[] {
  const lines = Array.from({ length: count }, (_, i) => i + 1).flatMap((n) => [
    `write lsn=${n} pg=p0 prev=${n - 1} txn=t${n} cpl commit by=w t=${1000 * n}`,
    `store seg=a1 lsn=${n} by=a1 t=${1000 * n + 100}`,
    `store seg=b1 lsn=${n} by=b1 t=${1000 * n + (n === late ? 800 : 105)}`,
    `commit-acked txn=t${n} by=w t=${1000 * n + 600}`,
  ]);
  return [THREE_COPIES, ...byTime(lines)];
}

const TOO_FAR = /lines too far from it/;
const ticks = (count: number) =>
  Array.from({ length: count }, (_, i) => `x-tick by=w t=${1000 + 100 * i}`);

describe("a trace that is too long to be kept", () => {
  const early = [
    THREE_COPIES,
    "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit by=w t=0",
    "store seg=a1 lsn=1 by=a1 t=100",
  ];

  it("is not violated where a later line without a time may have come first", () => {
    const lines = [...early, "commit-acked txn=t1 by=w t=200", ...ticks(2)];
    const stored = "store seg=b1 lsn=1 by=b1";
    assertMatch(judgedAsLong("C2", [...lines, stored]), TOO_FAR);
    assertMatch(judgedAsLong("C2", [...lines, "x-tick by=b1 t=1500", stored]), /on a1 only/);
  });

  it("is not violated where an earlier line without a time may have come last", () => {
    const lines = ["vdl lsn=5 by=v", ...ticks(300), "vdl lsn=4 by=w t=50000"];
    assertMatch(judgedAsLong("L8", lines, 4), TOO_FAR);
  });

  it("does not hold in orders that a line from far below refutes", () => {
    const lines = ["vdl lsn=4 by=w t=500", ...ticks(2)];
    assertEquals(judgedAsLong("L8", [...lines, "vdl lsn=5 by=v t=2000"]), "holds");
    assertMatch(judgedAsLong("L8", [...lines, "vdl lsn=5 by=v t=100"]), /^line 6 happened before/);
  });

  describe("after a line that races a fault", () => {
    const racing = (fault: string, line: string) => [
      `${fault} by=recorder t=400`,
      `${line} by=b1 t=405`,
    ];
    const SCL = "scl seg=b1 lsn=1";
    const RACES = [
      racing("thaw node=b1", SCL),
      racing("restart node=b1", SCL),
      racing("az-down az=B", SCL),
      racing("disk-loss node=b1", SCL),
      racing("crash node=b1", "restart node=b1"),
    ];

    it("is violated by what the lines around a later one show on their own", () => {
      const lost = [
        "write lsn=2 pg=p0 prev=1 txn=t2 cpl commit by=w t=90000",
        "commit-acked txn=t2 by=w t=91000",
      ];
      for (const race of RACES) {
        const lines = [...early, ...race, ...ticks(300), ...lost];
        assertMatch(judgedAsLong("C2", lines), /^t2 is acknowledged with SCN 2/, race[0]);
      }
    });

    it("is violated by other lines only where that race cannot matter", () => {
      const falls = (point: string) => (race: string[]) => {
        const [from, to] = [`${point} lsn=5 by=n t=0`, `${point} lsn=4 by=n t=90000`];
        return verdictAsLong("L8", mergedTrace([from, ...race, ...ticks(300), to], 10)).verdict;
      };
      const [V, U] = ["violated", "unjudged"] as const;
      assertEquals(RACES.map(falls("vdl")), [V, V, V, U, U]);
      assertEquals(RACES.map(falls("scl seg=a1")), [V, V, V, U, U]);
    });

    it("is not violated by a copy whose restart may have come after its last report", () => {
      const lines = [
        ...racing("restart node=b1", "scl seg=b1 lsn=5"),
        ...ticks(300),
        "scl seg=b1 lsn=4 by=b1 t=90000",
      ];
      assertEquals(verdictAsLong("L8", mergedTrace(lines, 10)).verdict, "unjudged");
    });

    it("looks closely at eight lines, and leaves the invariant in doubt after these", () => {
      const verdict = (excused: number) => {
        const each = (lsn: number, t: number) =>
          Array.from({ length: excused }, (_, i) => `scl seg=s${i} lsn=${lsn} by=n t=${t}`);
        const plain = ["vdl lsn=5 by=n t=95000", "vdl lsn=4 by=n t=96000"];
        const lines = [...each(5, 0), ...RACES[3]!, ...ticks(300), ...each(4, 90000), ...plain];
        return verdictAsLong("L8", mergedTrace(lines, 10)).verdict;
      };
      assertEquals([7, 8].map(verdict), ["violated", "unjudged"]);
    });

    it("names a line that only the fault may excuse, rather than an earlier race", () => {
      const lines = [
        "vdl lsn=1 by=w t=0",
        "vdl lsn=5 by=v t=5",
        ...racing("disk-loss node=b1", SCL),
        ...ticks(300),
        "vdl lsn=0 by=w t=90000",
      ];
      assertMatch(
        judgedAsLong("L8", lines),
        /^line 307 breaks it in the orders .* fault on line 5 /,
      );
    });
  });

  it("is tried in each order of a few lines, whichever nodes that takes", () => {
    const lines = [
      THREE_COPIES,
      "volume-epoch vepoch=2 instance=w2 by=n0 t=50",
      "truncate seg=a1 vepoch=2 from=0 to=10 by=n1 t=52",
      "recovery vepoch=2 responders=a1,b1 vcl=0 vdl=0 from=0 to=10 by=n2 t=54",
      "open instance=w2 role=writer vepoch=2 by=n2 t=56",
    ];
    assertMatch(judgedAsLong("R9", lines), CLOCKS);
  });

  describe("is not violated by a line that is right", () => {
    const CASES: readonly (readonly [string, string, readonly string[]])[] = [
      ["only if two races, far from each other, both end in a certain way", "L2", [
        THREE_COPIES,
        "write lsn=1 pg=p0 prev=0 cpl by=n2 t=21",
        "write lsn=3 pg=p0 prev=1 cpl by=n0 t=24",
        "store seg=a1 lsn=3 by=n2 t=55",
        "scl seg=a1 lsn=3 by=n1 t=57",
      ]],
      ["unless a record that is written again is taken for the cause of a store", "L3", [
        THREE_COPIES,
        "write lsn=1 pg=p0 prev=0 cpl by=w t=20",
        "write lsn=2 pg=p0 prev=1 cpl by=w t=30",
        "store seg=a1 lsn=1 by=a1 t=60",
        "store seg=b1 lsn=1 by=b1 t=90",
        "store seg=b1 lsn=2 by=b1 t=160",
        "store seg=c1 lsn=2 by=c1 t=165",
        "pgcl pg=p0 lsn=2 by=w t=169",
        "write lsn=2 pg=p0 prev=1 cpl by=w t=169",
      ]],
    ];
    for (const [when, code, lines] of CASES) {
      it(when, () => {
        assertMatch(judgedAsLong(code, lines), CLOCKS);
        // With these, the orders of the lines around it are too many to try them all.
        const busy = Array.from({ length: 600 }, (_, i) => `x-tick by=x${i % 3} t=${50 + i}`);
        assertMatch(judgedAsLong(code, byTime([...lines, ...busy]), 16), CLOCKS);
      });
    }
  });

  it("says in which orders a violation was tried", () => {
    const tried = (code: string, lines: readonly string[]) =>
      verdictAsLong(code, mergedTrace(lines, 10)).found!.violation.given.at(-1)!;
    assertMatch(
      tried("C2", [...early, "commit-acked txn=t1 by=w t=105", "x-tick by=b1 t=106"]),
      /the 11 orders .*; so it is in every order of lines 4 to 7 on their own$/,
    );
    assertMatch(
      tried("C2", commits(200, 100)),
      /so it is in 200 random orders of lines 146 to 658 on their own$/,
    );
    const fall = ["vdl lsn=4 by=w t=90000", "x-tick by=v t=90001"];
    assertMatch(
      tried("L8", ["vdl lsn=5 by=v t=0", ...ticks(300), ...fall]),
      /the 11 orders .*; the lines around it do not show that on their own$/,
    );
  });

  describe("and tells no error, says which one would decide a line", () => {
    const judged = (lines: readonly string[], error?: number) =>
      verdictText(verdictAsLong("C2", mergedTrace(lines, error), 64));

    it("that is right", () => {
      assertMatch(
        judged(commits(200)),
        /that line is right if the clocks differ by less than 100 us/,
      );
      assertEquals(judged(commits(200), 99), "holds");
    });

    it("as a trace does that is kept, but too long to be judged again for each error", () => {
      const asked = invariants.filter(({ code }) => code === "C2");
      const kept = (count: number, late?: number) =>
        verdictText(verdictsOn(mergedTrace(commits(count, late)), asked)[0]!);
      const count = MOST_LINES_FOR_HINTS / 4;
      assertMatch(kept(100), /; the invariant holds if the clocks differ by less than 100 us/);
      assertMatch(kept(count), /that line is right if the clocks differ by less than 100 us/);
      assertMatch(
        kept(count, 100),
        /^line 402 .* that line breaks it if the clocks differ by less/,
      );
    });

    it("that is wrong, rather than an earlier one that is right", () => {
      const lines = commits(200, 100);
      assertMatch(
        judged(lines),
        /^line 402 .* that line breaks it if the clocks differ by less than 100 us/,
      );
      assertMatch(judged(lines, 99), /^t100 /);
    });

    it("that is wrong in every order of the lines around it, by how far these reach", () => {
      const lines = commits(200).filter((line) => !line.startsWith("store seg=b1 lsn=100 "));
      assertMatch(
        judged(lines),
        /^line 402 .* that line breaks it if the clocks differ by less than 64 ms/,
      );
      assertMatch(judged(lines, 63_999), /^t100 /);
    });

    it("but names none where the lines around it lack what it is judged by", () => {
      const lines = ["vdl lsn=5 by=v t=0", ...ticks(300), "vdl lsn=4 by=w t=90000"];
      const text = verdictText(verdictAsLong("L8", mergedTrace(lines)));
      assertMatch(text, /^line \d+ breaks it in some orders that the clocks allow$/);
    });
  });

  it("is violated only in every order, and holds in doubt only with a proviso (property)", () => {
    const place = fc.tuple(fc.constantFrom("n0", "n1", "n2"), fc.option(fc.nat(30), { freq: 12 }));
    const places = fc.array(place, { minLength: 24, maxLength: 24 });
    const texts = invariants.flatMap((one) =>
      [one.validTrace, one.violatingTrace].map((text) => [one, locate(text)] as const)
    );
    const seen = new Set<string>();
    fc.assert(
      fc.property(fc.constantFrom(...texts), places, ([invariant, lines], places) => {
        let now = 0n;
        const trace = lines.map(({ event }, at) => {
          const [by, step] = places[at % places.length]!;
          if (event.kind === "trace") return print({ ...event, clock: "wall", error: 12n });
          if (HEADER_KINDS.has(event.kind) || event.kind === "end") return print(event);
          return print({ ...event, by, ...step !== null && { t: now += BigInt(step) } });
        }).join("\n");
        const [whole, long] = [undefined, 0].map((kept) => verdictsOn(trace, [invariant], kept, 2));
        const { verdict, leansOn = [] } = long![0]!;
        const isSampled = leansOn.includes(ORDERS_NOT_TRIED);
        seen.add(`${verdict} ${isSampled}`);
        if (verdict === "unjudged" || verdict === "holds" && isSampled) return;
        assertEquals(verdict, whole![0]!.verdict, `${invariant.code}\n${trace}`);
      }),
      { seed: 2018, numRuns: examples(1000) },
    );
    assert(seen.size === 5, [...seen].join());
  });
});

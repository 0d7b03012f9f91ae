import fc from "fast-check";
import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { completeUpto, type Lsn, NO_LSN } from "../../model/basics.ts";
import { NO_RECORDS, RecordSet } from "../segment/record_set.ts";
import {
  lastInVolumeUpto,
  lastUpto,
  Log,
  type LogRecord,
  MAX_MTR_NAMES,
  MiniTransactions,
} from "./log.ts";

const record = (lsn: Lsn, pg: string, prev: Lsn) => ({ lsn, pg, prev, cpl: true });

/** Odd LSNs in one group, even ones in the other. */
function twoGroups(last: Lsn): Log {
  const log = new Log({ records: [] });
  for (let lsn = 1n; lsn <= last; lsn++) {
    log.append(record(lsn, `p${lsn % 2n}`, lsn > 2n ? lsn - 2n : 0n));
  }
  return log;
}

const lsns = (log: Log) => [...log.records()].map(({ lsn }) => lsn);

describe("a log", () => {
  it("has its records in the order of the volume and in that of each group", () => {
    const log = twoGroups(5n);
    assertEquals(lsns(log), [1n, 2n, 3n, 4n, 5n]);
    const inGroup: Lsn[] = [];
    for (let at = log.chain("p1")!.first; at !== undefined; at = at.next) inGroup.push(at.lsn);
    assertEquals(inGroup, [1n, 3n, 5n]);
    assertEquals([log.chain("p0")!.end, log.chain("p1")!.end], [4n, 5n]);
  });

  it("leaves an LSN with the record that had it first", () => {
    const log = twoGroups(3n);
    log.append(record(2n, "p1", 1n));
    log.append(record(3n, "p0", 2n));
    assertEquals([log.record(2n)!.pg, log.record(3n)!.pg, log.size], ["p0", "p1", 3]);
  });

  it("knows the end of a chain of which it has forgotten every record", () => {
    const log = twoGroups(3n);
    for (let i = 0; i < 3; i++) log.forgetFirst();
    assertEquals([log.size, log.floor, log.hasForgotten], [0, 3n, true]);
    assertEquals([log.chain("p0")!.end, log.chain("p1")!.end], [2n, 3n]);
    log.append(record(4n, "p0", 2n));
    assertEquals([lsns(log), log.chain("p0")!.first?.lsn], [[4n], 4n]);
  });

  it("takes records back as far as it is told, and gives none of their LSNs again", () => {
    const log = twoGroups(6n);
    for (let i = 0; i < 3; i++) log.forgetFirst();
    log.annul(4n, 20n);
    assertEquals([lsns(log), log.highest, log.last?.lsn], [[4n], 20n, 4n]);
    assertEquals([log.chain("p0")!.end, log.chain("p1")!.end], [4n, 3n]);
    log.append(record(5n, "p1", 3n));
    assertEquals(lsns(log), [4n]);
    log.append(record(21n, "p1", 3n));
    assertEquals([lsns(log), log.chain("p1")!.first?.lsn], [[4n, 21n], 21n]);
  });
});

describe("the mini-transactions of a log", () => {
  it("are open until a CPL, of a record with a name or without", () => {
    const mtrs = new MiniTransactions();
    const taken = ([name, cpl]: [string | undefined, boolean]) => (mtrs.take(name, cpl), mtrs.open);
    assertEquals(
      ([["m1", false], [undefined, false], [undefined, true], ["m2", true]] as const)
        .map(([name, cpl]) => taken([name, cpl])),
      ["m1", "m1", undefined, undefined],
    );
  });

  it("are remembered by their latest names only", () => {
    const mtrs = new MiniTransactions();
    for (let n = 0; n <= MAX_MTR_NAMES; n++) mtrs.take(`m${n}`, true);
    assertEquals([mtrs.has("m0"), mtrs.has("m1")], [false, true]);
  });

  it("start again after a recovery", () => {
    const mtrs = new MiniTransactions();
    mtrs.take("m1", false);
    mtrs.restart();
    assertEquals([mtrs.open, mtrs.has("m1")], [undefined, false]);
  });
});

describe("a log that is packed", () => {
  const shown = (at?: LogRecord) =>
    at && [
      ...[at.lsn, at.pg, at.prev, at.first, at.cpl, at.commits, at.page, at.pprev, at.acked],
      ...[at.before, at.next, at.vbefore, at.vnext].map((link) => link?.lsn),
    ].join();

  /** What a log answers in the course of these steps. */
  function answers(steps: readonly (readonly [number, number])[], packs: boolean) {
    const [log, held] = [new Log(), new RecordSet()];
    const written: LogRecord[] = [];
    const seen = steps.map(([step, n]) => {
      for (let i = n; i < n + n % 13 + 1; i++) {
        const [lsn, pg] = [log.highest + (i % 29 > 0 ? 1n : 2n ** 54n), i % 3 > 0 ? "p0" : "p1"];
        const facts = { cpl: i % 2 > 0, commits: `t${i}`, acked: i % 5 > 0 };
        log.append({ ...record(lsn, pg, log.chain(pg)?.end ?? 0n), ...facts }, `${i % 6}`);
        written.push(log.last!);
      }
      if (packs) log.pack(1);
      const old = written[n % written.length]!;
      if (step === 0) { for (let i = 0; i < n % 30; i++) log.forgetFirst(); }
      if (step === 1 && old.lsn > log.floor) {
        held.cut(old.lsn);
        const removed = log.above(old.lsn);
        log.annul(old.lsn, log.highest);
        log.bringBack(removed.slice(0, n % 9));
      }
      if (step === 2) return shown(log.record(old.lsn));
      if (step === 3) return shown(lastUpto(old, old.lsn - 2n));
      if (step === 4) return shown(lastInVolumeUpto(old, old.lsn - 2n));
      if (step === 5) return log.lastOfBlockAt("1", old.lsn);
      if (step < 6 || log.chain("p0") === undefined) return log.size;
      held.raise(log.highest - 2n);
      return shown(held.firstMissing(log.chain("p0")!));
    });
    return [seen, [...log.records()].map(shown), log.size];
  }

  it("answers as one that is not (property)", () => {
    const steps = fc.array(fc.tuple(fc.nat(6), fc.nat(999)), { minLength: 10 });
    fc.assert(
      fc.property(steps, (steps) => assertEquals(answers(steps, true), answers(steps, false))),
      { seed: 2017, numRuns: 100 },
    );
  });
});

it("a log that goes back and forth is one that was written up to there (property)", () => {
  const pageOf = (lsn: Lsn) => lsn % 7n === 0n ? `${lsn}` : "hot";
  const append = (log: Log, lsn: Lsn) => {
    const pg = lsn % 5n === 0n ? "p0" : "p1";
    log.append(record(lsn, pg, log.chain(pg)?.end ?? 0n), pageOf(lsn));
  };
  const answers = (log: Log, at: Lsn) => [
    [lsns(log), log.last?.lsn, log.record(at)?.lsn, log.firstAbove(at)?.lsn],
    [log.lastOfBlock(pageOf(at)), log.lastOfBlockAt("hot", at)],
    ["p0", "p1"].map((pg) => log.chain(pg)?.between(at, 9999n).map(({ lsn }) => lsn) ?? []),
  ];
  const steps = fc.array(fc.tuple(fc.nat(80), fc.nat(), fc.nat()), { minLength: 10 });
  fc.assert(
    fc.property(steps, (steps) => {
      const log = new Log();
      let [shown, undone]: [Lsn[], Lsn[]] = [[], []];
      for (const [count, one, other] of steps) {
        const [to, at] = [one, other].map((n) => BigInt(n) % (log.highest + 1n)) as [Lsn, Lsn];
        if (count % 2 === 0) {
          const all = [...shown, ...undone];
          [shown, undone] = [all.filter((lsn) => lsn <= to), all.filter((lsn) => lsn > to)];
          log.rewind(to, log.highest);
          assertEquals(log.lastWrittenUpto(at)?.lsn, all.findLast((lsn) => lsn <= at));
        } else {
          log.dropUndone();
          undone = [];
          for (let i = 0; i < count; i++, shown.push(log.highest)) append(log, log.highest + 1n);
          log.pack(8);
        }
        const plain = new Log();
        for (const lsn of shown) append(plain, lsn);
        assertEquals(answers(log, at), answers(plain, at));
      }
    }),
    { seed: 2017, numRuns: 100 },
  );
});

/** The log of one group with these LSNs, behind `start`. */
function logOf(lsns: readonly number[], start = 0): Log {
  const records = lsns.map((lsn, i) => ({
    lsn: BigInt(lsn),
    pg: "p0",
    prev: BigInt(lsns[i - 1] ?? start),
    cpl: true,
  }));
  return new Log({ records });
}

const ascending = fc.uniqueArray(fc.integer({ min: 1, max: 60 }), { minLength: 1, maxLength: 12 })
  .map((lsns) => lsns.toSorted((one, other) => one - other));

describe("a RecordSet", () => {
  it("ends where the unbroken chain of what was put in ends (property)", () => {
    const puts = fc.array(fc.record({ at: fc.nat(11), raise: fc.nat(9).map((n) => n === 0) }));
    fc.assert(
      fc.property(ascending, puts, (lsns, puts) => {
        const log = logOf(lsns);
        const [chain, extent, held] = [log.chain("p0")!, new RecordSet(NO_RECORDS), new Set<Lsn>()];
        const records = [...log.records()];
        for (const { at, raise } of puts) {
          const { lsn } = records[at % records.length]!;
          if (raise) extent.raise(lsn);
          else extent.add(lsn);
          for (const record of records) {
            if (record.lsn === lsn || raise && record.lsn < lsn) held.add(record.lsn);
          }
          const link = records.filter((record) => held.has(record.lsn));
          assertEquals(extent.end(chain), completeUpto(NO_LSN, link));
          const missing = records.find((record) => !held.has(record.lsn));
          assertEquals(extent.firstMissing(chain)?.lsn, missing?.lsn);
          for (const record of records) assertEquals(extent.has(record.lsn), held.has(record.lsn));
        }
      }),
      { seed: 2017, numRuns: 300 },
    );
  });

  it("loses what is cut, and regains what a backtrack cut (property)", () => {
    const point = fc.bigInt(0n, 62n);
    fc.assert(
      fc.property(ascending, point, point, point, (numbers, first, second, forth) => {
        const singles = numbers.map(BigInt);
        const set = new RecordSet({ upto: NO_LSN, singles });
        for (const above of [first, second]) {
          set.setAside();
          set.cut(above);
        }
        const left = () => set.facts(undefined).singles;
        assertEquals(left(), singles.filter((lsn) => lsn <= first && lsn <= second));
        set.bringBack(forth);
        assertEquals(left(), singles.filter((lsn) => lsn <= forth));
      }),
      { seed: 2017, numRuns: 300 },
    );
  });

  it("has all that was written before a trace that starts in the middle", () => {
    const chain = logOf([105, 107], 103).chain("p0")!;
    const extent = new RecordSet(NO_RECORDS);
    extent.add(105n);
    assertEquals(extent.end(chain), 105n);
    assertEquals(RecordSet.bare().end(chain), undefined);
  });

  it("cannot tell its end once records that it lacks are forgotten, until it is told", () => {
    const log = logOf([1, 2, 3]);
    const chain = log.chain("p0")!;
    const extent = new RecordSet(NO_RECORDS);
    extent.add(3n);
    log.forgetFirst();
    log.forgetFirst();
    assertEquals(extent.end(chain), undefined);
    assertEquals(extent.firstMissing(chain)?.lsn, 2n);
    extent.raise(2n);
    assertEquals(extent.end(chain), 3n);
  });

  it("is the same as plain facts however it came about", () => {
    const chain = logOf([1, 2, 3, 5]).chain("p0");
    const [single, raised] = [
      new RecordSet(NO_RECORDS),
      new RecordSet({ upto: 2n, singles: [5n, 1n] }),
    ];
    for (const lsn of [5n, 2n, 1n]) single.add(lsn);
    assertEquals(single.facts(chain), { upto: 2n, singles: [5n] });
    assertEquals(raised.facts(chain), { upto: 2n, singles: [5n] });
  });
});

it("each cut below the kept records forgets the blocks that changed above it, and no others", () => {
  const log = new Log();
  const cutAfter = (from: Lsn, ...pages: string[]) => {
    for (const page of pages) log.append(record(log.highest + 1n, "p0", log.highest), page);
    while (log.first !== undefined) log.forgetFirst();
    log.annul(from, log.highest);
    return Object.fromEntries(log.blocks);
  };
  assertEquals(cutAfter(2n, "a", "b", "c"), { a: 1n, b: 2n });
  assertEquals(cutAfter(4n, "d", "a", "e"), { b: 2n, d: 4n });
});

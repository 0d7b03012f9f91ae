import * as fc from "fast-check";
import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { completeUpto, type Link, pgclByRecord, vclOf, vdlOf } from "./log_points.ts";
import { fourOfSix, meets } from "./quorum.ts";
import { type Lsn, NO_LSN, type PgId, type RedoRecord, type SegmentId } from "./terms.ts";
import { runs } from "../search/testing/samples.ts";
import { membersDrawn, subsetsOf } from "../search/testing/small_volumes.ts";

/** A well-formed chain through these LSNs. */
function chained(lsns: readonly number[]): Link[] {
  return lsns.map((lsn, i) => ({ lsn: BigInt(lsn), prev: BigInt(lsns[i - 1] ?? 0) }));
}

const odd = chained([101, 103, 105, 107]);
const [r101, r103, r105, r107] = odd as [Link, Link, Link, Link];

/** Generates a chain and a shuffled subset of its records, with duplicates. */
const chainAndHeld = fc.uniqueArray(fc.integer({ min: 1, max: 60 }), { maxLength: 10 })
  .map((lsns) => chained(lsns.toSorted((one, other) => one - other)))
  .chain((chain) =>
    fc.record({
      chain: fc.constant(chain),
      held: chain.length === 0
        ? fc.constant<Link[]>([])
        : fc.array(fc.constantFrom(...chain), { maxLength: 15 }),
    })
  );

const has = (held: readonly Link[], lsn: Lsn) => held.some((record) => record.lsn === lsn);

describe("a segment's SCL is the last log record before its first missing one", () => {
  it("a log counts as gap-free when each record links to the previous one, even if LSNs are not consecutive", () => {
    assertEquals(completeUpto(NO_LSN, odd), 107n);
  });

  it("the SCL of a log is the last record before the first missing record", () => {
    assertEquals(completeUpto(NO_LSN, [r101]), 101n);
    assertEquals(completeUpto(NO_LSN, [r101, r105, r107]), 101n);
    assertEquals(completeUpto(NO_LSN, [r103]), NO_LSN);
    assertEquals(completeUpto(NO_LSN, []), NO_LSN);
  });

  it("the search for a log's first gap can resume from an LSN that is already known to be gap-free", () => {
    assertEquals(completeUpto(103n, [r105, r107]), 107n);
    assertEquals(completeUpto(103n, [r101, r107]), 103n);
  });

  it("an annulled range is no gap in the log if the next record links back across it", () => {
    const next: Link = { lsn: 10_000_102n, prev: 101n };
    assertEquals(completeUpto(NO_LSN, [r101, next]), 10_000_102n);
  });

  it("the search for a log's first gap terminates even if a record's back-link points to itself or forward", () => {
    assertEquals(completeUpto(NO_LSN, [{ lsn: 0n, prev: 0n }]), NO_LSN);
    assertEquals(completeUpto(7n, [{ lsn: 9n, prev: 7n }, { lsn: 7n, prev: 9n }]), 9n);
  });

  it("the SCL of a log is computed correctly from shuffled and duplicated records", async () => {
    await fc.assert(
      fc.property(chainAndHeld, ({ chain, held }) => {
        const ends = chain.filter(({ lsn }) =>
          chain.every((record) => record.lsn > lsn || has(held, record.lsn))
        );
        assertEquals(completeUpto(NO_LSN, held), ends.at(-1)?.lsn ?? NO_LSN);
      }),
      { seed: 2018, numRuns: runs(1000) },
    );
  });
});

const isWriteQuorum = (copies: Iterable<SegmentId>) =>
  meets(fourOfSix.write, copies, membersDrawn("AB CD EF"));
const segments = [..."ABCDEF"];
/**
 * PGCL as defined in the text of S18 §2.3: the highest LSN that the SCLs of a write quorum have
 * reached.
 */
function pgclByScl(scls: Readonly<Record<SegmentId, Lsn>>): Lsn {
  const reached = (lsn: Lsn) => Object.keys(scls).filter((copy) => scls[copy]! >= lsn);
  return max(Object.values(scls).filter((lsn) => isWriteQuorum(reached(lsn))));
}

const max = (lsns: readonly Lsn[]) => lsns.reduce((one, other) => one > other ? one : other, 0n);

/** A record of a log and the segments that hold it. */
type Stored = RedoRecord & { on: readonly SegmentId[] };

/** Logs over two groups with gaps between LSNs; each record is on any of the six segments. */
const anyLog: fc.Arbitrary<Stored[]> = fc.array(
  fc.record({
    step: fc.integer({ min: 1, max: 3 }),
    pg: fc.constantFrom("pg1", "pg2"),
    cpl: fc.boolean(),
    // Most records are on many segments. Otherwise the log points would rarely advance.
    on: fc.oneof(
      { weight: 1, arbitrary: fc.subarray(segments) },
      { weight: 2, arbitrary: fc.subarray(segments, { minLength: 4 }) },
    ),
  }),
  { maxLength: 12 },
).map((drafts) => {
  let lsn = NO_LSN;
  const last: Record<PgId, Lsn> = {};
  return drafts.map(({ step, pg, cpl, on }) => {
    const prev = last[pg] ?? NO_LSN;
    lsn += BigInt(step);
    last[pg] = lsn;
    return { lsn, pg, prev, cpl, on };
  });
});

const of = (log: readonly Stored[], pg: PgId) => log.filter((record) => record.pg === pg);
const isDurable = (log: readonly Stored[]) => ({ lsn }: Pick<Stored, "lsn">) =>
  log.some((record) => record.lsn === lsn && record.on.length >= 4);
const byRecord = (log: readonly Stored[], pg: PgId) => pgclByRecord(of(log, pg), isDurable(log));
const sclsOf = (records: readonly Stored[]) =>
  Object.fromEntries(
    segments.map((copy) => [copy, completeUpto(0n, records.filter(({ on }) => on.includes(copy)))]),
  );

async function holdsFor(check: (log: Stored[]) => void): Promise<void> {
  await fc.assert(fc.property(anyLog, check), { seed: 2018, numRuns: runs(1000) });
}

describe("on random logs, the computed PGCL, VCL and VDL match their definitions", () => {
  it("a protection group's PGCL is the last record up to which all its records are on a write quorum", async () => {
    await holdsFor((log) => {
      const records = of(log, "pg1");
      const complete = records.filter(({ lsn }) =>
        records.every((record) => record.lsn > lsn || record.on.length >= 4)
      );
      assertEquals(byRecord(log, "pg1"), max(complete.map(({ lsn }) => lsn)));
    });
  });

  it("a PGCL from the SCLs is never higher than a PGCL from the segments that hold each record", async () => {
    await holdsFor((log) => {
      assertEquals(pgclByScl(sclsOf(of(log, "pg1"))) <= byRecord(log, "pg1"), true);
    });
  });

  it("VCL is the last record up to which all records are on a write quorum", async () => {
    await holdsFor((log) => {
      const complete = log.filter(({ lsn }) =>
        log.every((record) => record.lsn > lsn || record.on.length >= 4)
      );
      assertEquals(vclOf(log, (pg) => byRecord(log, pg)), max(complete.map(({ lsn }) => lsn)));
    });
  });

  it("VCL stops just before the first record that any protection group has not made durable", async () => {
    await holdsFor((log) => {
      const next = ["pg1", "pg2"]
        .map((pg) => of(log, pg).find(({ lsn }) => lsn > byRecord(log, pg)))
        .filter((record) => record !== undefined);
      const before = log.filter(({ lsn }) => next.every((record) => lsn < record.lsn));
      assertEquals(vclOf(log, (pg) => byRecord(log, pg)), before.at(-1)?.lsn ?? NO_LSN);
    });
  });

  it("VDL is the highest CPL at or below VCL", async () => {
    await holdsFor((log) => {
      const vcl = vclOf(log, (pg) => byRecord(log, pg));
      const cpls = log.filter(({ lsn, cpl }) => cpl && lsn <= vcl).map(({ lsn }) => lsn);
      assertEquals(vdlOf(log, vcl), max(cpls));
    });
  });

  it("dropping the log records up to VDL does not change the computed VCL and VDL", async () => {
    await holdsFor((log) => {
      const pgcl = (pg: PgId) => byRecord(log, pg);
      const vcl = vclOf(log, pgcl);
      const vdl = vdlOf(log, vcl);
      for (const cut of [log, log.filter(({ lsn }) => lsn > vdl)]) {
        assertEquals(vclOf(cut, pgcl, vdl), vcl);
        assertEquals(vdlOf(cut, vcl, vdl), vdl);
      }
    });
  });

  it("a protection group's PGCL is the same when computed from a checkpoint without the earlier records", async () => {
    await holdsFor((log) => {
      const records = of(log, "pg1");
      const pgcl = byRecord(log, "pg1");
      for (const from of records.map(({ lsn }) => lsn).filter((lsn) => lsn <= pgcl)) {
        const rest = records.filter(({ lsn }) => lsn > from);
        assertEquals(pgclByRecord(rest, isDurable(rest), from), pgcl);
        assertEquals(pgclByRecord(records, isDurable(rest), from), pgcl);
      }
    });
  });
});

describe("VCL and VDL never fall below the known VDL that they are computed from", () => {
  it("computing VCL treats records at or below the given starting LSN as durable", () => {
    const log = [{ lsn: 4n, pg: "pg1" }, { lsn: 5n, pg: "pg2" }];
    assertEquals(vclOf(log, (pg) => pg === "pg2" ? 5n : NO_LSN, 4n), 5n);
  });

  it("the computed VDL never falls below the starting LSN that was already known to be durable", () => {
    assertEquals(vdlOf([{ lsn: 5n, cpl: true }], 9n, 7n), 7n);
  });
});

it("VCL and VDL of an empty log are zero, or the starting LSN if one is given", () => {
  assertEquals(pgclByRecord([], () => true), NO_LSN);
  assertEquals([vclOf([], () => 9n), vdlOf([], 9n)], [NO_LSN, NO_LSN]);
  assertEquals([vclOf([], () => 9n, 7n), vdlOf([], 9n, 7n)], [7n, 7n]);
});

/** Figure 3 of S18: what each segment holds. Odd LSNs belong to PG1, even ones to PG2. */
const figure3: Record<PgId, Record<string, number[]>> = {
  pg1: {
    A: [101, 105],
    B: [101, 103, 105],
    C: [101, 103, 105, 107],
    D: [101, 103, 107],
    E: [101, 103, 107],
    F: [101, 107],
  },
  pg2: {
    A: [100, 102, 104, 106],
    B: [100, 104, 106],
    C: [100, 102],
    D: [100, 104],
    E: [100, 102],
    F: [100, 102, 104, 106],
  },
};

const log = [100, 101, 102, 103, 104, 105, 106, 107].map((n): RedoRecord => ({
  lsn: BigInt(n),
  pg: n % 2 ? "pg1" : "pg2",
  prev: n < 102 ? 0n : BigInt(n - 2),
  cpl: true,
}));

/** The records that a segment holds. */
function held(pg: PgId, copy: string): Link[] {
  return log.filter(({ lsn }) => figure3[pg]![copy]!.includes(Number(lsn)));
}

const scl = (pg: PgId, copy: string) => completeUpto(0n, held(pg, copy));
const holders = (pg: PgId, lsn: Lsn) =>
  [..."ABCDEF"].filter((copy) => figure3[pg]![copy]!.includes(Number(lsn)));
const pgclInFigure = (pg: PgId) =>
  pgclByRecord(
    log.filter((record) => record.pg === pg),
    ({ lsn }) => isWriteQuorum(holders(pg, lsn)),
  );
const byScl = (pg: PgId) =>
  pgclByScl(Object.fromEntries([..."ABCDEF"].map((copy) => [copy, scl(pg, copy)])));

describe("counting quorums per record reproduces the PGCLs and the VCL published in the 2018 Aurora paper", () => {
  it("each segment's computed SCL matches the example in the 2018 Aurora paper", () => {
    const scls = (pg: PgId) => [..."ABCDEF"].map((copy) => scl(pg, copy));
    assertEquals(scls("pg1"), [101n, 105n, 107n, 103n, 103n, 101n]);
    assertEquals(scls("pg2"), [106n, 100n, 102n, 100n, 102n, 106n]);
  });

  it("counting the segments that hold each record gives the PGCLs and the VCL of the example in the 2018 Aurora paper", () => {
    assertEquals([pgclInFigure("pg1"), pgclInFigure("pg2")], [103n, 104n]);
    assertEquals(vclOf(log, pgclInFigure), 104n);
  });

  it("counting only SCLs gives a lower PGCL than the 2018 Aurora paper's example", () => {
    assertEquals([byScl("pg1"), byScl("pg2")], [103n, 102n]);
    assertEquals(vclOf(log, byScl), 103n);
  });

  it("VCL can be above the lowest PGCL", () => {
    assertEquals([pgclInFigure("pg1"), vclOf(log, pgclInFigure)], [103n, 104n]);
  });

  it("VCL can be below the highest PGCL", () => {
    const pgcl: Record<PgId, Lsn> = { pg1: pgclInFigure("pg1"), pg2: 106n };
    assertEquals(vclOf(log, (pg) => pgcl[pg]!), 104n);
  });
});

describe("recovery from a read quorum loses no durable record only if it judges durability as the writer did", () => {
  const quorums = subsetsOf("ABCDEF").filter((set) => set.length === 3);
  const highestScl = (copies: string) =>
    [...copies].map((copy) => scl("pg2", copy)).reduce((one, other) => one > other ? one : other);
  const union = (copies: string) =>
    completeUpto(0n, [...copies].flatMap((copy) => held("pg2", copy)));

  it("a recovery that takes the highest SCL of 3 segments can lose a record that 4 of 6 segments hold", () => {
    const found = quorums.filter((copies) => highestScl(copies) < pgclInFigure("pg2"));
    assertEquals(found.sort(), ["BCD", "BCE", "BDE", "CDE"]);
    assertEquals(found.map(highestScl), [102n, 102n, 102n, 102n]);
  });

  it("recovering to the highest SCL of 3 segments is safe if the writer also counted only SCLs", () => {
    assertEquals(quorums.filter((copies) => highestScl(copies) < byScl("pg2")), []);
  });

  it("recovering from the union of a read quorum's records keeps every record that 4 of 6 segments hold", () => {
    assertEquals(quorums.length, 20);
    assertEquals(quorums.filter((copies) => union(copies) < pgclInFigure("pg2")), []);
  });
});

describe("VDL advances only to the end of a mini-transaction with no earlier record missing", () => {
  it("with VCL at 1007 and CPLs at 900, 1000 and 1100, VDL is 1000", () => {
    const records = Array.from({ length: 1100 }, (_, i): RedoRecord => ({
      lsn: BigInt(i + 1),
      pg: i % 2 ? "pg2" : "pg1",
      prev: BigInt(Math.max(0, i - 1)),
      cpl: [900, 1000, 1100].includes(i + 1),
    }));
    const durable = ({ lsn }: RedoRecord) => lsn <= 1007n;
    const pgcl = (pg: PgId) => pgclByRecord(records.filter((r) => r.pg === pg), durable);
    assertEquals([pgcl("pg1"), pgcl("pg2")], [1007n, 1006n]);
    const vcl = vclOf(records, pgcl);
    assertEquals([vcl, vdlOf(records, vcl)], [1007n, 1000n]);
  });

  it("VDL waits for an earlier record of another protection group, then advances over both records at once", () => {
    const records: RedoRecord[] = [
      { lsn: 1n, pg: "pg1", prev: 0n, cpl: true, commits: "t1" },
      { lsn: 2n, pg: "pg2", prev: 0n, cpl: true, commits: "t2" },
    ];
    const points = (acks: Record<string, string>) => {
      const durable = ({ lsn }: RedoRecord) => isWriteQuorum(acks[`${lsn}`]!);
      const vcl = vclOf(
        records,
        (pg) => pgclByRecord(records.filter((r) => r.pg === pg), durable),
      );
      return [vcl, vdlOf(records, vcl)];
    };
    assertEquals(points({ 1: "ABC", 2: "ABCD" }), [0n, 0n]);
    assertEquals(points({ 1: "ABCD", 2: "ABCD" }), [2n, 2n]);
  });

  it("VDL stays below a mini-transaction until all its records are durable", () => {
    const records: RedoRecord[] = [
      { lsn: 1n, pg: "pg1", prev: 0n, cpl: true },
      { lsn: 2n, pg: "pg1", prev: 1n, cpl: false },
      { lsn: 3n, pg: "pg1", prev: 2n, cpl: true },
    ];
    const points = (upto: Lsn) => {
      const vcl = vclOf(records, () => pgclByRecord(records, ({ lsn }) => lsn <= upto));
      return [vcl, vdlOf(records, vcl)];
    };
    assertEquals(points(2n), [2n, 1n]);
    assertEquals(points(3n), [3n, 3n]);
  });
});

import fc from "fast-check";
import { assertEquals, assertLess, assertNotEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { parseLine } from "../traces/mod.ts";
import { applyEvent } from "./apply.ts";
import { exampleTrace, SIX_COPIES } from "./example_traces.ts";
import { invariants } from "./invariants.ts";
import { NO_RECORDS, RecordSet } from "./segment/record_set.ts";
import { UNSEEN_SEGMENT } from "./segment/view.ts";
import {
  RANDOM_TRACE_KINDS,
  randomTrace,
  type RandomTraceOptions,
} from "./testing/random_trace.ts";
import { assertVerdict, forEachSegment, viewAfter } from "./testing/verdicts.ts";
import { dumpView } from "./testing/view_dump.ts";
import { TraceChecker } from "./trace_checker.ts";
import { View, type ViewOptions } from "./view.ts";
import type { ViewSource } from "./view_parts.ts";
import { NO_POINTS } from "./writer/view.ts";

function viewOf(...lines: readonly string[]): View {
  const kinds = "write,store,gossip,receive,scl,ack,coalesce,stage,collect,vcl,vdl,pgcl,pgmrpl," +
    "commit-requested,commit-acked,commit-failed,crash,freeze,partition,disk-loss,az-down,volume-epoch";
  return viewAfter(exampleTrace(kinds, SIX_COPIES, ...lines));
}

const WRITES = ["write lsn=1 pg=p0 prev=0", "write lsn=2 pg=p0 prev=1 txn=t1 cpl commit"];

/** A source that notes what is asked of it. */
function watched(): { source: ViewSource; asked: string[] } {
  const asked: string[] = [];
  const note = <T>(name: string, part: T): T => {
    asked.push(name);
    return part;
  };
  const source: ViewSource = {
    config: () => note("config", { groups: {} }),
    log: () => note("log", { records: [] }),
    points: () => note("points", NO_POINTS),
    commits: () => note("commits", { open: {}, acked: [], failed: [] }),
    segment: (id) => note(`segment ${id}`, UNSEEN_SEGMENT),
    acks: (id) => note(`acks ${id}`, NO_RECORDS),
    faults: () => note("faults", { crashed: [], frozen: [], partitioned: [], azs: [] }),
  };
  return { source, asked };
}

describe("the dump of a view", () => {
  it("does not depend on the order in which facts came", () => {
    const one = viewOf(...WRITES, "store seg=a1 lsn=1", "store seg=a1 lsn=2", "scl seg=a1 lsn=2");
    const other = viewOf(...WRITES, "store seg=a1 lsn=2", "store seg=a1 lsn=1", "scl seg=a1 lsn=2");
    assertEquals(dumpView(one), dumpView(other));
  });

  it("does not depend on what was asked before", () => {
    const [asked, silent] = [viewOf(...WRITES, "store seg=a1 lsn=1"), viewOf(...WRITES)];
    asked.firstNotDurable();
    asked.chainEnd("a1");
    asked.firstUnacked("p0");
    applyEvent(silent, { kind: "store", seg: "a1", lsn: 1n });
    assertEquals(dumpView(asked), dumpView(silent));
  });

  it("tells apart what differs in any part", () => {
    const lines = [
      "store seg=a1 lsn=1",
      "store seg=a1 lsn=2",
      "receive seg=a1 lsn=1",
      "scl seg=b1 lsn=1",
      "ack seg=a1 lsn=1 scl=0",
      "vdl lsn=1",
      "pgcl pg=p0 lsn=1",
      "commit-requested txn=t1",
      "commit-requested txn=t2",
      "commit-acked txn=t1",
      "crash node=a1",
      "az-down az=A",
      "coalesce seg=a1 lsn=1",
      "stage seg=a1 upto=1",
      "collect seg=a1 upto=1",
      "write lsn=3 pg=p0 prev=2",
      "lal records=7",
      "pgmrpl pg=p0 lsn=1",
      "volume-epoch vepoch=2",
    ];
    const dumps = ["", ...lines].map((line) => JSON.stringify(dumpView(viewOf(...WRITES, line))));
    assertEquals(new Set(dumps).size, lines.length + 1);
  });

  it("has nothing in the memory of a copy that crashed or whose AZ is down", () => {
    for (const fault of ["crash node=a1", "az-down az=A"]) {
      const [before, after] = [[fault, "receive seg=a1 lsn=1"], ["receive seg=a1 lsn=1", fault]]
        .map((lines) => viewOf(...WRITES, ...lines).segment("a1").incoming.size);
      assertEquals([before, after], [1, 0]);
    }
  });

  it("is plain data that survives JSON, LSNs exact to 64 bits", () => {
    const all = dumpView(viewOf("vdl lsn=18446744073709551615", ...WRITES));
    assertEquals(JSON.parse(JSON.stringify(all)), all);
    assertNotEquals(JSON.stringify(all).indexOf('"18446744073709551615"'), -1);
  });
});

describe("a view of a source", () => {
  it("reads a part when it is touched, and once", () => {
    const { source, asked } = watched();
    const view = new View(source);
    assertEquals(asked, []);
    applyEvent(view, { kind: "store", seg: "a1", lsn: 1n });
    applyEvent(view, { kind: "store", seg: "a1", lsn: 2n });
    assertEquals(asked, ["segment a1"]);
    applyEvent(view, { kind: "ack", seg: "b1", lsn: 1n, scl: 1n });
    applyEvent(view, { kind: "commit-acked", txn: "t1" });
    assertEquals(asked, ["segment a1", "acks b1", "commits"]);
    applyEvent(view, { kind: "vdl", lsn: 1n });
    assertEquals(asked, ["segment a1", "acks b1", "commits", "points"]);
  });

  it("asks no more copies than a write quorum needs", () => {
    const { source, asked } = watched();
    const members = ["a1", "b1", "c1"].map((segment) => ({ segment, az: segment, kind: "full" }));
    const group = { members, write: { count: 2, of: "all" }, read: { count: 2, of: "all" } };
    const view = new View({
      ...source,
      config: () => ({ groups: { p0: group }, declared: ["write", "store"] }) as const,
      log: () => ({ records: [{ lsn: 1n, pg: "p0", prev: 0n, cpl: true }] }),
      segment(id) {
        asked.push(id);
        return { ...UNSEEN_SEGMENT, held: { upto: 1n, singles: [] } };
      },
    } as ViewSource);
    assertEquals(view.firstNotDurable(), undefined);
    assertEquals(asked, ["a1", "b1"]);
  });
});

interface Judged extends RandomTraceOptions {
  /** Kinds that the recorder cannot see. */
  readonly blind?: readonly string[];
}

function judged(
  { blind = [], ...options }: Judged,
  recent: number,
  limits?: ViewOptions,
): TraceChecker {
  const checker = new TraceChecker(invariants, new View(undefined, { recent, ...limits }));
  let line = 0;
  for (const event of randomTrace(options)) {
    if (blind.includes(event.kind)) continue;
    const kinds = RANDOM_TRACE_KINDS.filter((kind) => !blind.includes(kind));
    checker.take(event.kind === "declares" ? { ...event, kinds } : event, ++line);
  }
  return checker;
}

/** How much a view keeps that could grow with the trace. */
function sizes({ log, commits, segments }: View): number[] {
  const singles = [...segments.values()].map(({ held, applied, incoming }) =>
    held.size + applied.size + incoming.size
  );
  return [log.size, commits.open.size, ...singles];
}

const blindness = fc.constantFrom<readonly string[]>(
  [],
  ["store", "gossip", "scl"],
  ["store", "gossip"],
  ["ack"],
  ["coalesce"],
  ["pgcl"],
  ["vcl", "vdl"],
);

describe("what is forgotten", () => {
  const verdicts = (checker: TraceChecker, except: readonly string[] = []) =>
    checker.finish().filter(({ invariant }) => !except.includes(invariant.code))
      .map(({ invariant, verdict, checks, violations, found }) => [
        invariant.code,
        verdict,
        checks,
        violations,
        found?.line,
        found?.violation.why,
      ]);

  it("makes no difference to any verdict, mistakes included (property)", () => {
    fc.assert(
      fc.property(fc.nat(), fc.constantFrom(0, 40, 400), blindness, (seed, wrongEvery, blind) => {
        const options = { seed, length: 1200, wrongEvery, blind };
        assertEquals(verdicts(judged(options, 0)), verdicts(judged(options, Infinity)));
      }),
      { seed: 2017, numRuns: 60 },
    );
  });

  it("makes no difference after a lost disk, but to the chain of that copy (property)", () => {
    const ofChains = ["L2", "P1"];
    // Of several records that are gone, it names one that it has not forgotten.
    const unnamed = (checker: TraceChecker) =>
      verdicts(checker, ofChains).map((row) => row.slice(0, 5));
    fc.assert(
      fc.property(fc.nat(), (seed) => {
        const options = { seed, length: 1200, losses: 300 };
        const [often, never] = [judged(options, 0), judged(options, Infinity)];
        assertEquals(unnamed(often), unnamed(never));
      }),
      { seed: 2017, numRuns: 60 },
    );
  });

  it("leaves a window that does not grow in 100,000 events", () => {
    const checker = new TraceChecker(invariants, new View(undefined, { recent: 256 }));
    const peaks: number[][] = [];
    let line = 0;
    for (const event of randomTrace({ seed: 1, length: 100_000 })) {
      checker.take(event, ++line);
      if (line % 100 > 0) continue;
      const tenth = Math.min(9, Math.floor(line / 10_000));
      const now = sizes(checker.view);
      peaks[tenth] = now.map((size, i) => Math.max(size, peaks[tenth]?.[i] ?? 0));
    }
    const [early, late] = [Math.max(...peaks[0]!), Math.max(...peaks.slice(1).flat())];
    assertLess(late, 2 * early);
    assertLess(late, 800);
    assertEquals(checker.violations, []);
  });

  it("is every commit record that nobody asked about", () => {
    const { view } = judged({
      seed: 1,
      length: 20_000,
      blind: ["commit-requested", "commit-acked"],
    }, 256);
    assertLess(view.commits.open.size, 500);
    assertLess(1000, Number(view.log.highest));
  });

  it("is not what a lagging copy lacks: that is packed, and judged the same (property)", () => {
    fc.assert(
      fc.property(fc.nat(), fc.constantFrom(0, 40), blindness, (seed, wrongEvery, blind) => {
        const options = { seed, length: 1500, lagging: "b1", losses: 700, wrongEvery, blind };
        assertEquals(verdicts(judged(options, 4, { run: 6 })), verdicts(judged(options, 4)));
      }),
      { seed: 2017, numRuns: 8 },
    );
    const blind = ["coalesce", "ack", "scl", "stage", "collect", "gossip"];
    const { log } = judged({ seed: 1, length: 10_000, lagging: "b1", blind }, 64, { run: 96 }).view;
    assertLess(log.size / 2, log.packedCount);
  });

  it("lets the durable points go on from a record that was packed since", () => {
    const view = new View(undefined, { recent: 4, run: 8 });
    applyEvent(view, parseLine(group("c"))!);
    for (const lsn of upTo(40)) {
      for (const line of written(lsn, "a b")) applyEvent(view, parseLine(line)!);
      if (lsn !== 4 && lsn !== 40) continue;
      assertEquals(view.log.packedCount > 0, lsn === 40);
      assertEquals([view.durablePoint(), view.durablePointOf("p")], [BigInt(lsn), BigInt(lsn)]);
    }
  });

  it("gives up the chain of a copy that lags too far, and nothing else", () => {
    const lagging = { seed: 1, length: 20_000, lagging: "b1" };
    const [bounded, whole] = [judged(lagging, 256, { most: 500 }), judged(lagging, 256)];
    assertLess(bounded.view.log.size, 1000);
    assertLess(1000, whole.view.log.size);
    assertEquals([bounded.view.chainEnd("b1"), whole.view.chainEnd("b1")], [undefined, 0n]);
    assertEquals(verdicts(bounded), verdicts(whole));
    const { view } = bounded;
    applyEvent(view, { kind: "ack", seg: "b1", lsn: view.log.floor, scl: view.log.floor });
    assertEquals(view.chainEnd("b1"), view.log.floor);
    applyEvent(view, { kind: "scl", seg: "b1", lsn: view.log.highest });
    assertEquals(view.chainEnd("b1"), view.log.highest);
  });
});

/** What keeps the judge linear, and skips or forgets for that, changes no verdict. */

const KINDS = "write,store,baseline,commit-acked,disk-loss";
const group = (third: string) => `group pg=p members=a@A,b@B,${third}@C write=2/all read=2/all`;
const upTo = (last: number) => Array.from({ length: last }, (_, i) => i + 1);
const written = (lsn: number, holders: string) => [
  `write lsn=${lsn} pg=p prev=${lsn - 1} txn=t${lsn} cpl commit`,
  ...forEachSegment("store", holders, `lsn=${lsn}`),
];

describe("after 100 replaced members", () => {
  const history = [
    group("empty"),
    group("c0"),
    ...written(1, "a c0"),
    ...upTo(100).flatMap((nth) => [`baseline seg=c${nth} from=a upto=1`, group(`c${nth}`)]),
  ];

  it("the judge looks at the last ones only", () => {
    const { segments, config } = viewAfter(exampleTrace(KINDS, ...history));
    assertLess(segments.size, 25);
    assertEquals(config.segments.size, segments.size);
  });

  it("one of the first may come back with what it had, and with no more", () => {
    assertVerdict("holds", "M3", KINDS, ...history, group("c0"));
    assertVerdict("may miss LSN 1", "M3", KINDS, ...history, group("empty"));
  });
});

describe("one record of 30 that a segment lacks", () => {
  for (const rare of [1, 2, 17, 30]) {
    const log = (holders: string) =>
      upTo(30).flatMap((lsn) => written(lsn, lsn === rare ? holders : "a b"));

    it(`is found at LSN ${rare} when members change`, () => {
      assertVerdict(`may miss LSN ${rare}`, "M3", KINDS, group("c"), ...log("a c"), group("d"));
      assertVerdict("can miss", "Q1", KINDS, group("c"), ...log("a c"), group("d"));
    });

    it(`is found at LSN ${rare} when the last commit is acknowledged`, () => {
      const acked = "commit-acked txn=t30 scn=30";
      assertVerdict(`takes LSN ${rare} away`, "D1", KINDS, group("c"), ...log("a"), acked);
      assertVerdict("holds", "D1", KINDS, group("c"), ...log("a c"), acked);
    });
  }
});

describe("while a copy lags", () => {
  const kinds = `${KINDS},commit-requested,recovery`;
  const acked = (n: number, holders: string) => [...written(n, holders), `commit-acked txn=t${n}`];
  const histories: Record<string, (n: number) => string[]> = {
    "a baseline": (
      n,
    ) => [...acked(n, "a b"), "disk-loss node=b", `baseline seg=b from=a upto=${n}`],
    "a lost disk": (n) => [...acked(n, n % 2 ? "a c" : "b c"), "disk-loss node=c"],
  };
  for (const [name, round] of Object.entries(histories)) {
    it(`${name} costs no pass over the log`, () => {
      const { has } = RecordSet.prototype;
      let lookups = 0;
      RecordSet.prototype.has = function (lsn) {
        lookups++;
        return has.call(this, lsn);
      };
      try {
        assertVerdict("holds", "D1", kinds, group("c"), ...upTo(400).flatMap(round));
      } finally {
        RecordSet.prototype.has = has;
      }
      assertLess(lookups, 400 * 60);
    });
  }

  it("the commits that recoveries cut off do not pile up", () => {
    const lines = upTo(200).flatMap((n) => [
      `commit-requested txn=t${n}`,
      `recovery vepoch=${n + 1} responders=a,b vcl=0 vdl=0 from=0 to=${n}`,
    ]);
    const { commits } = viewAfter(exampleTrace(kinds, group("c"), ...lines));
    assertLess(commits.open.size, 100);
    assertEquals(commits.isRequested("t1"), true);
  });
});

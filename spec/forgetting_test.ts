import { assertEquals, assertGreater, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate, parseLine } from "../traces/mod.ts";
import { exampleTrace, THREE_COPIES } from "./example_traces.ts";
import { OLD_RECORDS, ONLY_OLD_RECORDS } from "./forgetting.ts";
import { invariants } from "./invariants.ts";
import cases from "./testing/edge_cases.txt" with { type: "text" };
import { examples } from "./testing/runs.ts";
import { STORES, Trial } from "./testing/simulators/trials.ts";
import { checkText, forEachSegment, viewAfter } from "./testing/verdicts.ts";
import { TraceChecker, type Verdict } from "./trace_checker.ts";
import { RECENT_RECORDS, View } from "./view.ts";

/** The verdicts of a judge that forgets all it may at each write, or nothing. */
function verdictsOn(trace: string, recent: number): Verdict[] {
  const checker = new TraceChecker(invariants, new View(undefined, { recent }));
  for (const { event, line } of locate(trace)) {
    checker.view.writesUntilForgetting = recent;
    checker.take(event, line);
  }
  return checker.finish();
}

const admitsForgetting = ({ leansOn, unjudged }: Verdict) =>
  leansOn?.includes(OLD_RECORDS) || unjudged === ONLY_OLD_RECORDS;

/** Forgetting may cost a verdict if the report says so. It turns none into its opposite. */
function assertOnlyAdmittedLosses(traces: readonly string[]): void {
  let admitted = 0;
  for (const trace of traces) {
    const whole = verdictsOn(trace, Infinity);
    for (const [nth, forgetful] of verdictsOn(trace, 0).entries()) {
      const { verdict, inDoubt, invariant: { code } } = whole[nth]!;
      if (admitsForgetting(forgetful)) admitted++;
      if (forgetful.inDoubt || admitsForgetting(forgetful)) continue;
      if (verdict !== "violated" && !inDoubt && forgetful.verdict !== "violated") continue;
      assertEquals(forgetful.verdict, verdict, `${code} on\n${trace}`);
    }
  }
  assertGreater(admitted, 0);
}

describe("a judge that forgets at once has the same verdicts, or says what it has forgotten", () => {
  it("on the examples of the invariants, and on the edge cases", () => {
    assertOnlyAdmittedLosses([
      ...invariants.flatMap(({ validTrace, violatingTrace }) => [validTrace, violatingTrace]),
      ...cases.split("\n\n").map((text) =>
        `${/^trace /m.test(text) ? "" : "trace version=1 clock=order\n"}${text}\n`
      ),
    ]);
  });

  it("on simulated runs, with and without faults", () => {
    assertOnlyAdmittedLosses(
      Object.values(STORES).flatMap((store) =>
        [undefined, ...store.faults].flatMap((fault) =>
          Array.from(
            { length: examples(50, 3) },
            (_, seed) => new Trial({ store, seed: seed + 1, clock: "order", fault }).trace,
          )
        )
      ),
    );
  });
});

it("the last records are never forgotten, and older ones are", () => {
  const lines = Array.from(
    { length: 3 * RECENT_RECORDS },
    (_, nth) => `write lsn=${nth + 1} pg=p0 prev=${nth} cpl`,
  );
  const { log } = viewAfter(exampleTrace("write", ...lines));
  assertEquals([log.record(1n), log.size >= RECENT_RECORDS], [undefined, true]);
});

/** What a judge that keeps only four old records says of an invariant. */
function verdictOn(code: string, kinds: string, ...lines: readonly string[]): Verdict {
  const asked = invariants.filter((invariant) => invariant.code === code);
  return checkText(exampleTrace(kinds, ...lines), asked, new View(undefined, { recent: 4 }))
    .finish()[0]!;
}

function assertVerdict(expected: string, ...trace: Parameters<typeof verdictOn>): void {
  const { verdict, found } = verdictOn(...trace);
  assertStringIncludes(found?.violation.why ?? verdict, expected);
}

describe("after many commits", () => {
  const LAST = 20;
  const commits = (holders = "a1 b1 c1", report = "store", first = 1) =>
    Array.from({ length: LAST - first + 1 }, (_, nth) => nth + first).flatMap((lsn) => [
      `write lsn=${lsn} pg=p0 prev=${lsn - 1} page=x txn=t${lsn} cpl commit`,
      ...forEachSegment(report, holders, `lsn=${lsn}`),
    ]);
  const writes = commits().filter((line) => line.startsWith("write"));
  const next = `write lsn=${LAST + 1} pg=p0 prev=${LAST}`;
  const check = (expected: string, code: string, kinds: string, ...lines: string[]) =>
    assertVerdict(expected, code, `write,store,${kinds}`, THREE_COPIES, ...commits(), ...lines);

  it("the first of them is not rolled back", () => {
    check(
      "t1 is rolled back, which committed long before",
      "U1",
      "rolled-back",
      "rolled-back txn=t1",
    );
    check("which committed long before", "U1", "rolled-back", `${next} txn=t1 undoes=1`);
  });

  it("a change from before them is undone by a record that names no transaction", () => {
    const change = ["write lsn=1 pg=p0 prev=0 page=y txn=long cpl"];
    const { verdict, leansOn } = verdictOn(
      "U1",
      "write,store,rolled-back",
      ...[THREE_COPIES, ...change, ...forEachSegment("store", "a1 b1 c1", "lsn=1")],
      ...commits("a1 b1 c1", "store", 2),
      ...[`${next} page=y undoes=1`, "rolled-back txn=long"],
    );
    assertEquals([verdict, leansOn], ["holds", []]);
  });

  it("a backtrack to the first ones does not pass its target", () => {
    check("past LSN 2", "B1", "backtrack", "backtrack target=2 actual=1");
  });

  it("a copy that came back empty neither reports the old SCL, nor answers, nor is a source", () => {
    const lost = "disk-loss node=a1";
    check("does not hold LSN", "L2", "scl,disk-loss", lost, `scl seg=a1 lsn=${LAST}`);
    check("does not hold LSN", "P3", "read,disk-loss", lost, `read page=x at=${LAST} seg=a1`);
    const joined = "group pg=p0 members=a1@A,b1@B,c1@C,d1@C write=3/all read=2/all";
    check("does not hold", "G4", "baseline", joined, `baseline seg=a1 from=d1 upto=${LAST}`);
  });

  it("one that only emptied copies had reported is still in doubt", () => {
    const first = [
      ...["write lsn=1 pg=p0 prev=0 txn=t1 cpl commit", "scl seg=a1 lsn=1"],
      ...["group pg=p0 members=a1@A,b2@B,c2@C write=2/all read=2/all", "scl seg=b2 lsn=1"],
      "commit-acked txn=t1",
    ];
    const lines = [THREE_COPIES, ...first, ...commits("a1 b2 c2", "scl", 2)];
    const { unjudged } = verdictOn("C2", "write,scl,commit-acked", ...lines);
    assertStringIncludes(unjudged!, "came back empty");
  });

  it("old records that are spread over the copies that are left are not lost", () => {
    const refill = writes.map((_, nth) =>
      `gossip seg=${nth === 0 ? "a1" : "b1"} from=c1 lsn=${nth + 1}`
    );
    const losses = ["disk-loss node=a1", "disk-loss node=b1", ...refill, "disk-loss node=c1"];
    const trace = exampleTrace(
      "write,store,gossip,disk-loss,commit-acked",
      ...[THREE_COPIES, ...commits(), ...losses, `commit-acked txn=t${LAST}`],
    );
    const d1 = (recent: number) =>
      verdictsOn(trace, recent).find(({ invariant }) => invariant.code === "D1")!;
    assertEquals([d1(0).violations, d1(Infinity).violations], [0, 0]);
    assertEquals([admitsForgetting(d1(0)), admitsForgetting(d1(Infinity))], [true, false]);
  });

  describe("an emptied copy that takes many new records", () => {
    const refill = (except?: number) =>
      writes.flatMap((_, nth) => nth + 1 === except ? [] : `store seg=b1 lsn=${nth + 1}`);
    const more = Array.from({ length: LAST }, (_, nth) => LAST + nth + 1).flatMap((lsn) => [
      `write lsn=${lsn} pg=p0 prev=${lsn - 1} txn=t${lsn} cpl commit`,
      ...forEachSegment("store", "a1 b1 c1", `lsn=${lsn}`),
      `ack seg=b1 lsn=${lsn} scl=${lsn}`,
    ]);
    const after = (expected: string, code: string, refilled: string[], ...last: string[]) =>
      assertVerdict(
        expected,
        code,
        "write,store,ack,disk-loss,commit-acked",
        ...[THREE_COPIES, ...commits(), "disk-loss node=b1", ...refilled, ...more],
        ...["commit-acked txn=t7 scn=7", ...last],
      );
    const losses = ["disk-loss node=a1", "disk-loss node=c1"];

    it("still lacks the old one that it was not given, whatever its acks say", () => {
      after("does not hold LSN 7", "L2", refill(7));
      after("c1 was the last with LSN 7", "D1", refill(7), ...losses);
      after(
        "may miss LSN 7",
        "M3",
        refill(7),
        "group pg=p0 members=a1@A,b1@B write=2/all read=1/all",
      );
    });

    it("has them all once it was given each", () => after("holds", "D1", refill(), ...losses));

    it("does not help the old ones to survive if it is a new member", () => {
      const members = (names: string) => `group pg=p0 members=${names} write=2/all read=1/all`;
      const lines = [members("a1,c1"), ...commits("a1 c1"), members("a1,b1"), ...more];
      const kinds = "write,store,ack,commit-acked";
      const answer = `commit-acked txn=t${2 * LAST}`;
      assertVerdict("the loss of a1 takes LSN 1 away", "D1", kinds, ...lines, answer);
    });
  });

  it("a reader sees an old change once its commit is written, and not before", () => {
    const read = [
      ...[THREE_COPIES, "write lsn=1 pg=p0 prev=0 page=y txn=long cpl"],
      ...[...forEachSegment("store", "a1 b1 c1", "lsn=1"), ...commits("a1 b1 c1", "store", 2)],
    ];
    const kinds = "write,store,read,recovery,disk-loss";
    const cut = `recovery vepoch=2 responders=b1,c1 vcl=${LAST} vdl=${LAST} from=${LAST} to=9999`;
    const seen = [`${next} txn=long cpl commit`, `read page=y at=${LAST + 1} lsn=1`, cut];
    assertVerdict("a client", "R7", kinds, ...read, ...seen);
    const losses = ["a1", "b1", "c1"].map((node) => `disk-loss node=${node}`);
    const own = `read page=y at=${LAST} txn=long lsn=1`;
    assertVerdict("unjudged", "R7", kinds, ...read, own, ...losses);
  });
});

it("a clone at a point that is too old to tell a CPL holds, provided that it is one", () => {
  const source = Array.from(
    { length: 2100 },
    (_, nth) => `write lsn=${nth + 1} pg=p0 prev=${nth} page=x cpl volume=v1`,
  );
  const checker = new TraceChecker(invariants.filter(({ code }) => code === "K2"));
  const header = locate(exampleTrace("write,vdl,clone", ...source, "vdl lsn=2100 volume=v1"));
  for (const { event } of header) checker.follow(event);
  const leansOnAfter = (clone: string) => {
    checker.take(parseLine(clone)!, 0);
    return checker.finish()[0]!.leansOn;
  };
  assertEquals(leansOnAfter("clone of=v1 as=v2 at=2099"), []);
  assertEquals(leansOnAfter("clone of=v1 as=v3 at=2"), [OLD_RECORDS]);
});

describe("a verdict admits what the judge has forgotten", () => {
  const times = (count: number, linesOf: (nth: number) => string[]) =>
    Array.from({ length: count }, (_, nth) => linesOf(nth + 1)).flat();
  const outcome = (code: string, kinds: string, lines: readonly string[]) => {
    const asked = invariants.filter((invariant) => invariant.code === code);
    const trace = `${exampleTrace(kinds)}${lines.join("\n")}\n`;
    const [verdict] = checkText(trace, asked, new View(undefined, { recent: 4, most: 1000 }))
      .finish();
    return `${verdict!.verdict}${admitsForgetting(verdict!) ? ", forgotten" : ""}`;
  };

  it("who held the records before their group was described", () => {
    const lines = (count: number) => [
      ...times(count, (lsn) => [
        `write lsn=${lsn} pg=p0 prev=${lsn - 1} txn=t${lsn} cpl commit`,
        ...lsn === 1 ? [] : forEachSegment("store", "a1 b1 c1", `lsn=${lsn}`),
      ]),
      THREE_COPIES,
      `commit-acked txn=t${count}`,
    ];
    const after = (count: number) => outcome("C2", "write,store,commit-acked", lines(count));
    assertEquals([after(3), after(20)], ["violated", "holds, forgotten"]);
  });

  it("the records of all but the last commits that failed", () => {
    const lines = (count: number) => [
      THREE_COPIES,
      "commit-failed txn=t0",
      ...times(count, (lsn) => [
        `write lsn=${lsn} pg=p0 prev=${lsn - 1} txn=t${lsn} cpl commit`,
        `commit-failed txn=t${lsn}`,
      ]),
      "recovery vepoch=2 responders=a1,b1 vcl=0 vdl=0 from=0 to=999",
    ];
    const after = (count: number) =>
      outcome("C6", "write,vdl,commit-failed,recovery", lines(count));
    assertEquals([after(10), after(100)], ["holds", "holds, forgotten"]);
  });

  it("the SCNs of all but the last commits that had no answer", () => {
    const lines = (count: number) => [
      "commit-failed txn=t0",
      ...times(count, (lsn) => [
        `write lsn=${lsn} pg=p0 prev=${lsn - 1} txn=t${lsn} cpl commit`,
        `vdl lsn=${lsn}`,
      ]),
      "commit-failed txn=t1",
    ];
    const after = (count: number) => outcome("C6", "write,vdl,commit-failed", lines(count));
    assertEquals([after(100), after(9000)], ["violated", "holds, forgotten"]);
  });

  it("the commits around an old time to which a volume is restored", () => {
    const lines = (count: number) => [
      ...times(
        count,
        (lsn) => [`write lsn=${lsn} pg=p0 prev=${lsn - 1} page=x cpl commit time=${lsn}`],
      ),
      `restore of=db as=late at=${count} time=${count}`,
      "restore of=db as=early at=2 time=1",
    ];
    const after = (count: number) => outcome("T1", "write,restore", lines(count));
    assertEquals([after(100), after(2000)], ["violated", "holds, forgotten"]);
  });
});

it("where LSNs have gaps, which record followed a very old one is not guessed", () => {
  const recordAfterFirst = (count: number) => {
    const lines = Array.from(
      { length: count },
      (_, nth) => `write lsn=${8 * nth + 8} pg=p0 prev=${8 * nth} cpl`,
    );
    const { log } = viewAfter(`${exampleTrace("write")}${lines.join("\n")}\n`);
    return [log.forgottenAfter("p0", 8n)?.lsn, log.misses];
  };
  assertEquals(recordAfterFirst(5000), [16n, 0]);
  assertEquals(recordAfterFirst(40_000), [undefined, 1]);
});

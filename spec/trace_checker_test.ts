import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Lsn } from "../model/basics.ts";
import { locate, type TraceEvent } from "../traces/mod.ts";
import { exampleTrace, SIX_COPIES, THREE_COPIES } from "./example_traces.ts";
import { invariants } from "./invariants.ts";
import { checkText, forEachSegment, verdictText } from "./testing/verdicts.ts";
import { TraceChecker, type Verdict } from "./trace_checker.ts";

function judged(events: Iterable<TraceEvent>, asked = invariants): TraceChecker {
  const checker = new TraceChecker(asked);
  let line = 0;
  for (const event of events) checker.take(event, ++line);
  return checker;
}

const codes = (verdicts: readonly Verdict[], wanted: Verdict["verdict"]) =>
  verdicts.filter(({ verdict }) => verdict === wanted).map(({ invariant }) => invariant.code);

const on = (verdicts: readonly Verdict[], code: string) =>
  verdicts.find(({ invariant }) => invariant.code === code)!;

/** What a recorder sees of a PostgreSQL that commits on four of six: contiguous flush reports only. */
function* recording(commits: number): Generator<TraceEvent> {
  const kinds = "group,write,scl,commit-requested,commit-acked,freeze,thaw,end";
  const base: Lsn = 0x1000000n;
  const nodes = ["a1", "a2", "b1", "b2", "c1", "c2"];
  for (const { event } of locate(exampleTrace(kinds, SIX_COPIES))) yield event;
  let prev = base;
  for (let n = 1; n <= commits; n++) {
    const txn = `${700 + n}`;
    yield { kind: "commit-requested", txn };
    const scn = prev + 80n;
    yield { kind: "write", lsn: prev + 40n, pg: "p0", prev, cpl: true };
    yield { kind: "write", lsn: scn, pg: "p0", prev: prev + 40n, txn, cpl: true, commit: true };
    prev = scn;
    // A flush ends where it ends: inside a record, too.
    for (const seg of nodes.slice(0, 4)) yield { kind: "scl", seg, lsn: scn + 8n };
    yield { kind: "commit-acked", txn, scn };
    if (n % 50 === 0) { for (const seg of nodes.slice(4)) yield { kind: "scl", seg, lsn: scn }; }
  }
  yield { kind: "end" };
}

describe("a recording that shows flush reports and no single store", () => {
  const verdicts = judged(recording(1500)).finish();

  it("is judged by all that it can show, with thousands of checks", () => {
    const held = ["Q1", "Q2", "Q4", "Q5", "Q6", "L1", "L7", "L8", "C1", "C2", "C3", "C4", "D1"];
    assertEquals(codes(verdicts, "holds"), held);
    for (const code of ["C1", "C2", "C3", "D1"]) assertEquals(on(verdicts, code).checks, 1500);
    assertEquals(on(verdicts, "L1").checks, 3000);
  });

  it("leaves the rest unjudged, and says why", () => {
    assertEquals(codes(verdicts, "violated"), []);
    assertEquals(on(verdicts, "L2").unjudged, "the trace does not show store");
    assertEquals(on(verdicts, "L3").unjudged, "the trace does not show pgcl");
    assertEquals(on(verdicts, "L6").unjudged, "the trace does not show lal");
  });

  it("is violated when a commit is acknowledged one report too early", () => {
    const events = [...recording(20)];
    const at = events.findIndex((event) => event.kind === "commit-acked");
    const early = events.toSpliced(at - 1, 1);
    const { violations } = judged(early);
    const found = violations.map(({ invariant, line }) => `${invariant.code} ${line}`);
    assertEquals(found, [`C1 ${at}`, `C2 ${at}`, `D1 ${at}`]);
  });
});

describe("a TraceChecker", () => {
  it("leaves an invariant unjudged whose events never came", () => {
    const verdicts = checkText(exampleTrace("write,store,commit-acked", SIX_COPIES)).finish();
    assertEquals(on(verdicts, "C2").unjudged, "the trace has no commit-acked or write");
    assertEquals(codes(verdicts, "holds"), ["Q1", "Q2", "Q4", "Q5", "Q6"]);
  });

  it("keeps the first violation of an invariant and counts the others", () => {
    const lines = ["vdl lsn=5", "vdl lsn=4", "vdl lsn=3", "vdl lsn=3"];
    const checker = checkText(exampleTrace("vdl", SIX_COPIES, ...lines));
    const { verdict, violations, checks, found } = on(checker.finish(), "L8");
    assertEquals([verdict, violations, checks, found!.line], ["violated", 2, 1, 5]);
    assertEquals(checker.violations.map(({ invariant }) => invariant.code), ["L8"]);
  });

  it("keeps the volumes of one trace apart", () => {
    const group = `${THREE_COPIES} volume=`;
    const write = "write lsn=1 pg=p0 prev=0 cpl volume=";
    const lines = ["v1", "v2"].flatMap((volume) => [group + volume, write + volume]);
    const apart = checkText(exampleTrace("write", ...lines));
    assertEquals([apart.violations.length, on(apart.finish(), "L1").checks], [0, 2]);
    const together = lines.map((line) => line.replace("=v2", "=v1"));
    const mixed = checkText(exampleTrace("write", ...together));
    assertEquals(mixed.violations.map(({ invariant }) => invariant.code), ["L1", "L7"]);
  });

  it("lets what the header declares hold for every volume", () => {
    const kinds = "write,commit-requested,commit-acked";
    const lines = [THREE_COPIES, "write lsn=1 pg=p0 prev=0 cpl", "commit-acked txn=t1"].map((
      line,
    ) => `${line} volume=v1`);
    const { violations } = checkText(exampleTrace(kinds, ...lines));
    assertEquals(violations.map(({ invariant }) => invariant.code), ["C3"]);
  });

  it("does without a header: what came was visible", () => {
    const body = locate(
      exampleTrace("write,store,commit-acked", THREE_COPIES, "write lsn=1 pg=p0 prev=0 cpl"),
    )
      .map((at) => at.event).filter(({ kind }) => kind !== "declares" && kind !== "trace");
    const acked: TraceEvent = { kind: "commit-acked", txn: "t1", scn: 1n };
    const blind = judged([...body, acked]);
    assertEquals(blind.violations, []);
    const unseen = on(blind.finish(), "C2");
    assertEquals(unseen.unjudged, "the trace does not show store or scl or ack");
    const stored: TraceEvent = { kind: "store", seg: "a1", lsn: 1n };
    assertEquals(on(judged([...body, stored, acked]).finish(), "C2").verdict, "violated");
  });

  it("asks nothing of an invariant that the declared kinds cannot show", () => {
    let asked = 0;
    const [first] = invariants.filter(({ code }) => code === "C2");
    const spy = { ...first!, check: () => (asked++, 1) };
    const trace = exampleTrace("write,commit-acked", SIX_COPIES, "commit-acked txn=t1 scn=1");
    const [verdict] = checkText(trace, [spy]).finish();
    assertEquals([asked, verdict!.verdict], [0, "unjudged"]);
  });
});

const KINDS = "write,store,scl,commit-requested,commit-acked,crash,restart,az-down,az-up,end";

const verdictOn = (code: string, events: Iterable<TraceEvent>) =>
  judged(events, invariants.filter((invariant) => invariant.code === code)).finish()[0]!;

/** A commit in each of two volumes, durable and not acknowledged; SCLs lag behind. */
function twoVolumes(...rest: readonly string[]): TraceEvent[] {
  const volume = (name: string) =>
    [
      THREE_COPIES,
      "commit-requested txn=t1",
      "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit",
      "write lsn=2 pg=p0 prev=1 cpl",
      "store seg=a1 lsn=1",
      "scl seg=a1 lsn=1",
      "store seg=a1 lsn=2",
      "store seg=b1 lsn=1",
    ].map((line) => `${line} volume=${name}`);
  const lines = [...volume("v1"), ...volume("v2"), ...rest];
  return locate(exampleTrace(KINDS, ...lines)).map(({ event }) => event);
}

describe("an event that names no volume", () => {
  it("ends every volume", () => {
    for (const code of ["C4", "L2"]) {
      const { verdict, violations } = verdictOn(code, twoVolumes("end"));
      assertEquals([verdict, violations], ["violated", 2], code);
    }
    const acked = ["commit-acked txn=t1 volume=v1", "commit-acked txn=t1 volume=v2"];
    assertEquals(verdictOn("C4", twoVolumes(...acked, "end")).checks, 2);
  });

  it("takes down nodes and AZs in every volume, and brings them back", () => {
    const left = (...rest: readonly string[]) =>
      verdictOn("L2", twoVolumes(...rest, "end")).violations;
    assertEquals([left("crash node=a1"), left("az-down az=A")], [0, 0]);
    assertEquals(left("crash node=a1", "restart node=a1"), 2);
    assertEquals(left("crash node=a1 volume=v1"), 1);
  });

  it("holds for a volume that is seen later, too", () => {
    const [header, sees, ...body] = twoVolumes("end");
    const crash: TraceEvent = { kind: "crash", node: "a1" };
    assertEquals(verdictOn("L2", [header!, sees!, crash, ...body]).violations, 0);
    // L11: a copy that is down in one volume stores nothing in another.
    assertEquals(verdictOn("L11", [header!, sees!, crash, ...body]).violations, 4);
    assertEquals(verdictOn("L11", [header!, sees!, ...body]).violations, 0);
  });
});

describe("an invariant that cannot be judged", () => {
  it("says when its events came and were not declared", () => {
    const events = twoVolumes("end")
      .map((event) => event.kind === "declares" ? { ...event, kinds: ["write", "scl"] } : event);
    assertEquals(
      verdictOn("L2", events).unjudged,
      "the trace does not declare store in its declares line",
    );
    assertEquals(verdictOn("L3", events).unjudged, "the trace does not show pgcl");
  });
});

const MIDDLE = "write lsn=105 pg=p0 prev=100 cpl";
const START = "write lsn=105 pg=p0 prev=0 cpl";

function asked(code: string, kinds: string, ...lines: readonly string[]): string {
  return verdictText(code, kinds, THREE_COPIES, ...lines);
}

describe("a trace that starts in the middle", () => {
  it("may acknowledge what was stored before", () => {
    const ack = (lsn: number, ...writes: readonly string[]) =>
      asked("L9", "write,store,ack", ...writes, `ack seg=a1 lsn=${lsn} scl=100`);
    assertEquals([ack(100, MIDDLE), ack(100)], ["unjudged", "unjudged"]);
    assertMatch(ack(105, MIDDLE), /LSN 105, which is not durable/);
    assertMatch(ack(100, START), /LSN 100, which is not durable/);
  });

  it("may collect before a PGMRPL or a stage is announced", () => {
    for (const [code, kinds] of [["G1", "pgmrpl"], ["G2", "coalesce,stage"]] as const) {
      const collect = (...writes: readonly string[]) =>
        asked(code, `write,collect,${kinds}`, ...writes, "collect seg=a1 upto=90");
      assertEquals([collect(MIDDLE), collect()], ["unjudged", "unjudged"]);
      assertMatch(collect(START), /collects up to LSN 90/);
    }
    const staged = ["stage seg=a1 upto=80", "collect seg=a1 upto=90"];
    assertMatch(asked("G2", "write,collect,coalesce,stage", MIDDLE, ...staged), /up to 80 only/);
  });

  it("may acknowledge a commit before VDL is announced, or any record is seen", () => {
    const commit = (code: string, kinds: string, ...lines: readonly string[]) =>
      asked(code, `${kinds},commit-acked`, ...lines, "commit-acked txn=t1 scn=90");
    assertEquals(commit("C1", "vdl"), "unjudged");
    assertEquals(commit("C1", "write,vdl", MIDDLE), "unjudged");
    assertMatch(commit("C1", "write,vdl", START), /VDL is 0/);
    assertEquals(commit("C2", "write,store"), "unjudged");
    assertEquals(commit("C2", "scl"), "unjudged");
    const [a1, b1, c1] = ["a1 lsn=90", "b1 lsn=80", "c1 lsn=0"].map((told) => `scl seg=${told}`);
    assertEquals(commit("C2", "scl", a1!), "unjudged");
    assertEquals(commit("C2", "scl", a1!, b1!), "unjudged");
    assertMatch(commit("C2", "scl", a1!, b1!, c1!), /reported durable on a1 only/);
  });

  it("may announce points before any record is seen", () => {
    const [pgcl, vcl, vdl] = ["pgcl pg=p0 lsn=100", "vcl lsn=100", "vdl lsn=100"];
    assertEquals(asked("L3", "write,store,pgcl", pgcl!), "unjudged");
    assertEquals(asked("L4", "write,store,vcl", vcl!), "unjudged");
    assertEquals(asked("L5", "write,store,vdl", vdl!), "unjudged");
    assertMatch(asked("L3", "write,store,pgcl", START, "pgcl pg=p0 lsn=106"), /above LSN 105/);
  });
});

describe("VDL before VCL is announced", () => {
  const vdl = (write: string) => asked("L5", "write,vcl,vdl", write, "vdl lsn=105");

  it("is above it where the log starts at 0", () => {
    assertEquals(vdl(START), "VDL 105 is above VCL 0");
  });

  it("is not judged by it where the log starts in the middle", () => {
    assertEquals(vdl(MIDDLE), "unjudged");
    assertMatch(vdl(MIDDLE.replace(" cpl", "")), /no CPL/);
  });
});

const WRITE = "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit";
const ACKED = "commit-acked txn=t1 scn=1";

describe("where no store can be seen", () => {
  it("a copy holds what it announced and what it told the writer", () => {
    const kinds = "group,write,ack,scl,commit-acked";
    for (const code of ["C1", "C2", "D1"]) {
      const asked = (...lines: readonly string[]) =>
        verdictText(code, kinds, SIX_COPIES, WRITE, ...lines, ACKED) === "holds 1";
      assertEquals(asked(...forEachSegment("ack", "a1 a2 b1 c1", "lsn=1 scl=1")), true, code);
      const mixed = [
        ...forEachSegment("ack", "a1 a2", "lsn=1 scl=0"),
        ...forEachSegment("scl", "b1 c1", "lsn=1"),
      ];
      assertEquals(asked(...mixed), true, code);
      assertEquals(asked(...mixed.slice(0, 3)), false, code);
    }
  });

  it("an acknowledgement tells an SCL to those who see no write either", () => {
    const asked = (...lines: readonly string[]) =>
      verdictText("C2", "ack,scl,commit-acked", THREE_COPIES, ...lines, ACKED) === "holds 1";
    assertEquals(asked("scl seg=a1 lsn=1", "ack seg=b1 lsn=1 scl=1"), true);
    assertEquals(asked("scl seg=a1 lsn=1", "ack seg=b1 lsn=1 scl=0"), false);
  });

  it("a disk that is lost does not undo what a copy told, to those who see no write either", () => {
    const asked = (...lost: readonly string[]) =>
      verdictText(
        "C2",
        "scl,disk-loss,commit-acked",
        THREE_COPIES,
        ...forEachSegment("scl", "a1 b1", "lsn=1"),
        ...lost.map((node) => `disk-loss node=${node}`),
        ACKED,
      );
    assertEquals([asked(), asked("a1"), asked("a1", "b1")], ["holds 1", "holds 1", "holds 1"]);
  });

  it("a copy may apply what it acknowledged", () => {
    const lines = [THREE_COPIES, WRITE, "ack seg=a1 lsn=1 scl=1", "coalesce seg=a1 lsn=1"];
    assertEquals(verdictText("P1", "write,ack,scl,coalesce", ...lines), "holds 1");
  });

  it("a disk that is lost takes along what was acknowledged", () => {
    const asked = (code: string, ...lost: readonly string[]) => {
      const losses = lost.map((node) => `disk-loss node=${node}`);
      const lines = [WRITE, ...forEachSegment("ack", "a1 b1", "lsn=1 scl=1"), ...losses, ACKED];
      return verdictText(code, "write,ack,disk-loss,commit-acked", THREE_COPIES, ...lines) ===
        "holds 1";
    };
    assertEquals([asked("C2", "a1", "b1"), asked("D1", "a1"), asked("D1", "a1", "b1")], [
      true,
      true,
      false,
    ]);
  });
});

describe("C4", () => {
  it("counts only the commits to which an answer was required", () => {
    const kinds = "write,store,commit-requested,commit-acked,crash";
    const stored = [THREE_COPIES, WRITE, ...forEachSegment("store", "a1 b1", "lsn=1")];
    const asked = (...lines: readonly string[]) =>
      verdictText("C4", kinds, ...stored, ...lines, "end");
    assertEquals(asked("commit-acked txn=t1"), "unjudged");
    assertEquals(asked("commit-requested txn=t9", "commit-acked txn=t9"), "unjudged");
    assertEquals(asked("commit-requested txn=t1", "commit-acked txn=t1"), "holds 1");
  });
});

describe("a verdict says what it leans on that the trace does not show", () => {
  const leansOn = (trace: string, code: string) =>
    on(checkText(trace).finish(), code).leansOn?.map((basis) => basis.split(":")[0]);
  const commit = (prev: number, kind: string) => [
    `write lsn=9 pg=p0 prev=${prev} txn=t1 cpl commit`,
    ...forEachSegment(kind, "a1 b1", "lsn=9"),
    "commit-acked txn=t1 scn=9",
  ];
  const told = "write,store,scl,vdl,commit-acked";

  it("nothing, where all is shown", () => {
    const lines = [THREE_COPIES, ...commit(0, "store")];
    assertEquals(leansOn(exampleTrace(told, ...lines), "D1"), []);
  });

  it("reports, and what came before", () => {
    const reports = "copies hold what they report with an SCL or an acknowledgement";
    const earlier = "what was written before the trace begins is on every copy";
    const byScls = exampleTrace("write,scl,commit-acked", THREE_COPIES, ...commit(5, "scl"));
    assertEquals(leansOn(byScls, "D1"), [reports, earlier]);
    const reported = ["scl seg=a1 lsn=1", "scl seg=b1 lsn=1", "commit-acked txn=t scn=1"];
    const degraded = exampleTrace(
      "scl,commit-acked",
      THREE_COPIES,
      "group pg=p0 members=a1@A,b1@B write=2/all read=1/all",
      ...reported,
    );
    assertEquals(leansOn(degraded, "D1"), [reports, "no further AZ is lost"]);
    assertEquals(leansOn(byScls, "C1"), [
      reports,
      "VDL is the last CPL that the copies have proved durable",
      earlier,
    ]);
    const byClocks = byScls.replace("clock=order", "clock=wall");
    assertEquals(leansOn(byClocks, "D1"), [reports, earlier]);
    assertEquals(leansOn(byClocks, "Q1"), []);
  });

  it("that copies are lost one at a time, where no AZs are known", () => {
    const group = THREE_COPIES.replaceAll(/@\w/g, "");
    const lines = [group, ...commit(0, "store")];
    assertEquals(leansOn(exampleTrace(told, ...lines), "D1"), ["copies are lost one at a time"]);
  });
});

it("to ask whether a record would violate an invariant does not hide its election", () => {
  const records = [1, 2].map((vepoch) => `write lsn=1 pg=g prev=0 vepoch=${vepoch}`);
  const trace = exampleTrace("write", ...records).replace("clock=order", "$& terms");
  const checker = new TraceChecker(invariants);
  for (const { event, line } of locate(trace)) {
    checker.wouldViolate(event);
    checker.take(event, line);
  }
  assertEquals(checker.violations, []);
});

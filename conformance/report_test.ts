import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { run } from "./cli.ts";
import { checkExitCode } from "./commands/check.ts";
import { checkTrace } from "./judge.ts";
import { type FileReport, type Outcome, reportOf, traceVerdict } from "./report.ts";
import { nothingJudgedText } from "./reports/text.ts";
import { capturedIo } from "./terminal.ts";

const invariant = { id: "a", code: "C1", statement: "", source: "", checks: 3, violations: 0 };
const of = (...verdicts: ("holds" | "violated" | "unjudged")[]) =>
  verdicts.map((verdict) => ({ ...invariant, verdict }));
const file = (verdict: Outcome): FileReport => ({
  file: `${verdict}.trace`,
  verdict,
  events: 10,
  invariants: verdict === "unreadable" ? [] : of(verdict),
  ...(verdict === "unreadable" ? { error: { message: "cut" } } : {}),
});

describe("a report", () => {
  it("has the worst verdict of its files: unreadable, then violated, then unjudged", () => {
    const verdict = (...verdicts: Outcome[]) => reportOf(verdicts.map(file)).verdict;
    assertEquals(verdict("holds", "holds"), "holds");
    assertEquals(verdict("holds", "unjudged"), "unjudged");
    assertEquals(verdict("violated", "unjudged", "holds"), "violated");
    assertEquals(verdict("violated", "unreadable", "holds"), "unreadable");
    assertEquals(verdict(), "unjudged");
  });

  it("needs one file that shows what was asked, where only some invariants were", () => {
    const some = (...verdicts: Outcome[]) => reportOf(verdicts.map(file), { some: true }).verdict;
    assertEquals([some("holds", "unjudged"), some("unjudged", "unjudged")], ["holds", "unjudged"]);
    assertEquals(some("violated", "unjudged"), "violated");
  });

  it("sums up its files", () => {
    const outcomes: Outcome[] = ["holds", "holds", "violated", "unjudged", "unreadable"];
    const { totals } = reportOf(outcomes.map(file));
    assertEquals(totals, {
      files: 5,
      events: 50,
      checks: 12,
      holds: 2,
      violated: 1,
      unjudged: 1,
      unreadable: 1,
    });
  });
});

describe("the verdict on a trace", () => {
  it("is violated if one invariant is", () => {
    assertEquals(traceVerdict(of("holds", "violated", "unjudged")), "violated");
  });

  it("holds if what could be judged holds", () => {
    assertEquals(traceVerdict(of("unjudged", "holds")), "holds");
  });

  it("is unjudged if nothing could be judged", () => {
    assertEquals([traceVerdict(of("unjudged")), traceVerdict([])], ["unjudged", "unjudged"]);
  });
});

describe("the exit code", () => {
  const code = (strict: boolean, ...files: FileReport[]) => checkExitCode(reportOf(files), strict);

  it("is 0, 1 or 3 by the worst verdict", () => {
    const outcomes: Outcome[] = ["holds", "violated", "unreadable"];
    assertEquals(outcomes.map((outcome) => code(false, file(outcome))), [0, 1, 3]);
    assertEquals(code(false, file("violated"), file("unreadable")), 3);
  });

  it("is 3 for a trace of which nothing was judged, or 2 if asked to be strict", () => {
    const nothing = file("unjudged");
    assertEquals([code(false, nothing), code(true, nothing)], [3, 2]);
    assertEquals(code(false, file("holds"), nothing), 3);
    assertEquals(code(false, file("violated"), nothing), 1);
  });

  it("is 2 for one unjudged invariant only if asked to be strict", () => {
    const mixed = { ...file("holds"), invariants: of("holds", "unjudged") };
    assertEquals([code(false, mixed), code(true, mixed)], [0, 2]);
    assertEquals(code(true, mixed, file("violated")), 1);
    assertEquals(code(true, file("holds")), 0);
  });
});

const told = async (trace: string, ...only: readonly string[]) => {
  const { files: [file] } = await checkTrace(trace, only.length > 0 ? { only } : {});
  return nothingJudgedText(file!).split("\n");
};

describe("a trace of which nothing can be judged", () => {
  const header = "trace version=1 clock=order\n";

  it("is told with what would take the fewest kinds more", async () => {
    assertEquals(await told(`${header}declares kinds=crash\ncrash node=a1\n`), [
      "nothing in trace can be judged",
      "  A recorder would have to show, and name in its declares line, one of these:",
      "    group (Q1, Q2, Q4, Q5, Q6, M2)",
      "    write (L1, L7, L10, U1)",
      "    recovery (R2, R6)",
      "    cluster-status (E3, E11)",
      "    geometry-epoch (N2)",
      "    scl or pgcl or vcl or vdl or pgmrpl or volume-epoch or membership-epoch or",
      "      geometry-epoch (L8)",
    ]);
  });

  it("is told with the invariants that were asked, where they are few", async () => {
    assertEquals(await told(header, "G1"), [
      "nothing in trace can be judged by G1",
      "  A recorder would have to show, and name in its declares line, this:",
      "    group, and collect, and pgmrpl or rewindable (G1)",
    ]);
  });

  it("says so where all is shown that an invariant needs, and nothing tests it", async () => {
    assertEquals(await told(`${header}declares kinds=vdl\nvdl lsn=5\n`, "L8"), [
      "nothing in trace can be judged by L8",
      "  no vdl of the trace put it to the test (L8)",
    ]);
  });

  it("is never green, whatever the command prints", async () => {
    for (const options of [[], ["--quiet"], ["--json"], ["--shrink"]]) {
      const { io, written } = capturedIo({ stdin: header });
      assertEquals([options, await run(["check", "-", ...options], io)], [options, 3]);
      assertEquals(written.err === "", false);
    }
    const { io } = capturedIo({ stdin: header });
    assertEquals(await run(["check", "-", "--strict"], io), 2);
  });
});

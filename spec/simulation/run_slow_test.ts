import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { emit } from "xstate";
import {
  blockReply,
  CLIENT,
  LEASE_TERMS,
  replyTo,
  type SegmentContext,
  type SegmentEvent,
} from "../../model/mod.ts";
import { formatStep, FULL, inspect, type Plan } from "../../model/simulation/mod.ts";
import { print } from "../../traces/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import type { Mutant } from "../mutants/mutant.ts";
import { overlapsInFullSystem } from "../testing/overlaps.ts";
import { alarmsOn } from "../testing/verdicts.ts";
import { CheckedRun, type RunOptions, STALLED } from "./run.ts";
import { replayDraw, runPlan } from "./swarm.ts";

function planted(rule: string, replacement: Mutant["replacement"]): Mutant {
  return { name: rule, summary: "", scope: "", caughtBy: "", rule, replacement };
}

const take = (run: CheckedRun, text: string) => run.take(run.parse(text));

/** Takes a step, and then delivers all messages, except that it drops those that match `lost`. */
function takeWithMessages(run: CheckedRun, step: string, lost = /^$/): void {
  assert(take(run, step), step);
  const busy = () => run.cluster.volumes.values().find(({ inFlight }) => inFlight.length > 0);
  for (let volume = busy(); volume !== undefined; volume = busy()) {
    const { name } = volume.inFlight[0]!;
    take(run, `${lost.test(name) ? "drop" : "deliver"} ${volume.name} ${name}`);
  }
}

describe("random runs of the simulated cluster are repeatable, mix all features and violate no invariant", () => {
  it("a random run of the simulated cluster violates no invariant, and leaves none undecided", () => {
    const run = new CheckedRun(FULL);
    run.walk(1, () => run.path.length < 6000);
    run.settle();
    assertEquals(run.failure, undefined);
    assertEquals(run.verdicts().filter(({ verdict }) => verdict === "unknown"), []);
    assert(run.cluster.commits > 50);
  });

  it("a simulated recovery fences the old writer on other segments if those it fenced first are lost", () => {
    const run = new CheckedRun({ ...FULL, groups: 1, rates: {} });
    takeWithMessages(run, "fail-over v1", />c[12]:fence|:report/);
    assert(take(run, "destroy a1,a2"));
    assert(take(run, "fire v1 recovery2 resend"));
    const { inFlight } = run.cluster.volumes.get("v1")!;
    assert(inFlight.some(({ name }) => name === "recovery2>c1:fence2"));
  });

  it("the simulated cluster takes the same steps for the same seed, and replays to the same trace", () => {
    const [first, second] = [1, 2].map(() => {
      const lines: string[] = [];
      const run = new CheckedRun(FULL, { onLine: (line) => lines.push(print(line)) });
      run.walk(7, () => run.path.length < 2000);
      return { path: run.path, lines };
    });
    assertEquals(first!.path, second!.path);
    const replayed = replayDraw({ plan: FULL }, first!.path.map(formatStep)).lines.map((line) =>
      print(line)
    );
    assertEquals(replayed.slice(0, first!.lines.length), first!.lines);
  });

  it("random cluster simulations overlap every pair of features, such as a failover during a clone", () => {
    const { pairs, violated } = overlapsInFullSystem();
    assertEquals([pairs.length, violated], [21, undefined]);
    assertEquals(pairs.filter(({ steps }) => steps === 0), []);
  });

  it("a simulation checks the acknowledgement that a client gets, not the one that the writer notes", () => {
    const replacement = emit({ type: "committed", txn: "T1", scn: 1n, address: [CLIENT] });
    const { failure } = runPlan(FULL, 1, ({ path }) => path.length < 500, {
      mutant: planted("writer.tellClient", replacement),
    });
    assertMatch(failure!.why, /T1/);
  });

  it("the simulation reports a stall if the writer never counts a write quorum", () => {
    const mutant = { ...mutantNamed("ack-at-three"), replacementFor: () => () => {} };
    const plan = { ...FULL, rates: {} };
    const { failure } = runPlan(plan, 1, ({ path }) => path.length < 10, { mutant });
    assertEquals(failure?.property, STALLED);
  });
});

describe("the simulated cluster keeps its data through scripted faults, clones and backtracks", () => {
  type Scripted = string | ((run: CheckedRun) => string);
  const SCRIPTED: Plan = { ...FULL, reads: false, replicas: 0, rates: { backtrack: 1 } };
  const traceOf = (...steps: Scripted[]) => traceIn(SCRIPTED, ...steps);

  /** Takes steps, and after each runs the cluster without faults until it commits again. */
  function traceIn(plan: Plan, ...steps: Scripted[]) {
    const lines: string[] = [];
    const run = new CheckedRun(plan, { onLine: (line) => lines.push(print(line)) });
    for (const step of steps) {
      const name = typeof step === "string" ? step : step(run);
      assert(take(run, name), name);
      run.settle();
      assertEquals(run.failure, undefined);
    }
    return { run, trace: `${lines.join("\n")}\n` };
  }

  const volumeOf = ({ cluster }: CheckedRun, name = "v1") => cluster.volumes.get(name)!;
  const writerOf = (run: CheckedRun, name = "v1") => inspect(volumeOf(run, name)).latestWriter;
  const mark = (name: string) => (run: CheckedRun) => `mark ${name} ${writerOf(run, name)}`;

  it("a simulated replica keeps its cache through a failover, and reads it as of each read view", () => {
    const failureWith = (options: RunOptions) => {
      const run = new CheckedRun({ ...SCRIPTED, groups: 1 }, options);
      const read = "read v1 r1 p1.9 a1";
      const poll = "fire v1 r1 poll";
      const failover = ["commit v1 w1 p1.9", "fail-over v1", "fire v1 r1 probe"];
      const inOneView = [read, "commit v1 w2 p1.9", poll, poll, read];
      for (const step of ["add-replica v1", read, ...failover, ...inOneView]) {
        // The replica is no candidate, because its announcements are lost.
        if (run.failure === undefined) takeWithMessages(run, step, /:ready/);
      }
      return run.failure?.property;
    };
    assertEquals(failureWith({}), undefined);
    for (const name of ["cache-behind-the-new-writer", "newest-version-in-any-view"]) {
      assertEquals(failureWith({ mutant: mutantNamed(name) }), "P1a", name);
    }
  });

  it("a backtrack waits until the lease of a replica that cannot be reached has ended", () => {
    const run = new CheckedRun({ ...SCRIPTED, groups: 1 });
    for (const step of ["mark v1 w1", "commit v1 w1 p1.0", "add-replica v1"]) {
      takeWithMessages(run, step);
    }
    const state = inspect(volumeOf(run));
    takeWithMessages(run, "backtrack v1 0", />r1:/);
    assert(state.is("volume", { available: "closing" }));
    for (let tick = 0; tick <= LEASE_TERMS; tick++) {
      takeWithMessages(run, "fire v1 volume lease", /r1/);
    }
    assertEquals([volumeOf(run).replicas, state.writer("w2")?.vdl], [[], 0n]);
  });

  it("a simulated control plane gets no spares in an AZ that is down, and keeps its members", () => {
    const run = new CheckedRun({ ...SCRIPTED, groups: 1 });
    const suspicion = ["fire v1 p1-control probe", "fire v1 p1-control probe"];
    for (const step of ["crash C", ...suspicion, "fire v1 p1-control timeout"]) {
      takeWithMessages(run, step);
    }
    assert(inspect(volumeOf(run)).is("p1-control", "replacing"));
    run.settle();
    assertEquals([run.failure, volumeOf(run).segments.size], [undefined, 6]);
  });

  it("the trace of a simulated run is valid if a spare is destroyed that never becomes a member", () => {
    const lines: string[] = [];
    const run = new CheckedRun(SCRIPTED, { onLine: (line) => lines.push(`${print(line)}\n`) });
    takeWithMessages(run, "replace v1 p1 a1", /:propose/);
    assert(take(run, "destroy a5"));
    assertEquals(alarmsOn(lines.join("")), []);
  });

  it("the simulated cluster reads a commit back after losing an AZ and one more segment", () => {
    const read = (run: CheckedRun) => {
      const newcomer = inspect(volumeOf(run)).membersOf("p1").find((one) => one.startsWith("c"));
      return `read v1 ${writerOf(run)} p1.9 ${newcomer}`;
    };
    const { trace } = traceOf("commit v1 w1 p1.9", "destroy b2,c1,c2", "fail-over v1", read);
    assertMatch(trace, /\nread page=p1\.9 .*seg=c[5-9] .*lsn=1 /);
  });

  it("in the simulated cluster, a clone of a backtracked volume can backtrack and outlive its source", () => {
    const backtrack = (name: string) => (run: CheckedRun) =>
      `backtrack ${name} ${volumeOf(run, name).clients.marks.at(-1)}`;
    const { run, trace } = traceOf(
      ...["commit v1 w1 p1.0", mark("v1"), backtrack("v1")],
      ...["clone v1", mark("v2"), backtrack("v2"), "delete v1"],
    );
    assertEquals([...run.cluster.volumes.keys()], ["v2"]);
    assertEquals(trace.match(/\nbacktrack /g)?.length, 2);
  });

  it("a simulated clone that gets too few segments gives up, and frees its source", () => {
    const run = new CheckedRun({ ...SCRIPTED, groups: 1 });
    takeWithMessages(run, "clone v1", />[bc][12]:fork/);
    takeWithMessages(run, "fire v2 clone timeout");
    run.settle();
    assertEquals([run.failure, [...run.cluster.volumes.keys()]], [undefined, ["v1"]]);
  });

  it("a segment that missed a backtrack takes no later record from a peer that missed it too", () => {
    const run = new CheckedRun({ ...SCRIPTED, groups: 1 });
    for (const step of ["commit v1 w1 p1.0", "mark v1 w1"]) takeWithMessages(run, step);
    for (const step of ["commit v1 w1 p1.0", "backtrack v1 1", "commit v1 w2 p1.0"]) {
      takeWithMessages(run, step, />c[12]:/);
    }
    // The recovery writes the last commit back to c1, which then misses the truncation.
    takeWithMessages(run, "fail-over v1", />c2:|>c1:truncate|>b2:report/);
    takeWithMessages(run, "replace v1 p1 a1", />c2:/);
    for (const step of ["poll v1 c2 c1", "poll v1 c2 c1"]) takeWithMessages(run, step);
    run.audit();
    assertEquals(run.failure, undefined);
  });

  it("a simulation with a mutant that applies a log record for ever ends with a violation", () => {
    const mutant = mutantNamed("redo-applied-twice");
    const { failure } = runPlan(FULL, 1, ({ path }) => path.length < 2000, { mutant });
    assert(failure !== undefined);
  });

  it("the simulated cluster goes forward to an undone commit after all its segments were replaced", () => {
    const to = (which: "marks" | "undoneMarks", at: number) => (run: CheckedRun) =>
      `backtrack v1 ${volumeOf(run).clients[which].at(at)} ${volumeOf(run).clients.epoch}`;
    const read = (run: CheckedRun) => `read v1 ${writerOf(run)} p1.9 any`;
    const { trace } = traceOf(
      ...[mark("v1"), "commit v1 w1 p1.9", mark("v1"), to("marks", 0)],
      ...["destroy a1,a2,b1", "destroy b2,c1,c2", to("undoneMarks", -1), read],
    );
    assertMatch(trace, /\nread page=p1\.9 .*lsn=[1-9]/);
  });

  it("a simulated volume refuses to go forward to a branch other than the one it left last", () => {
    const { run } = traceOf(mark("v1"), mark("v1"), "backtrack v1 0", mark("v1"), "backtrack v1 0");
    const { everMarked, undoneMarks, epoch } = volumeOf(run).clients;
    const [, onFirstBranch] = everMarked;
    const forwardTo = (lsn?: bigint) => take(run, `backtrack v1 ${lsn} ${epoch}`);
    assert(!undoneMarks.includes(onFirstBranch!));
    assertEquals([forwardTo(onFirstBranch), forwardTo(undoneMarks[0])], [false, true]);
  });

  it("a former member is discarded although it alone has a record that was once required", () => {
    const run = new CheckedRun({ ...SCRIPTED, groups: 1, copies: 3 });
    const resend = "fire v1 p1 resend";
    const schedule = [
      ["commit v1 w1 p1.0"],
      ["mark v1 w1"],
      ["replace v1 p1 c1"],
      [resend, /:enter/],
      [resend, /:enter/],
      ["fire v1 w1 probe"],
      ["commit v1 w1 p1.0", /w1>(a1|b1|c5):/],
      ["kill v1 w1"],
      [resend, />(b1|c5):enter|gossip/],
      [resend, />b1:enter|gossip/],
      ["backtrack v1 1", /gossip|hide/],
    ] as const;
    for (const [step, lost] of schedule) takeWithMessages(run, step, lost);
    assert(inspect(volumeOf(run)).is("p1", { stable: "retiring" }));
    run.settle();
    assertEquals([run.failure, volumeOf(run).segments.has("c1")], [undefined, false]);
  });

  it("the replay of a run rejects a plan that is out of range, and a path of which nothing can happen", () => {
    const plan = { ...FULL, copies: 5 } as unknown as Plan;
    assertThrows(() => replayDraw({ plan }, []), RangeError, `"copies" of the plan must be 3 or 6`);
    const ambushed = { ...FULL, ambushes: [null] } as unknown as Plan;
    assertThrows(() => replayDraw({ plan: ambushed }, []), RangeError, `"ambushes" of the plan`);
    assertThrows(() => replayDraw({ plan: FULL }, ["kill v9 w1"]), RangeError, "none of its steps");
  });

  it("the simulated cluster reports a lost commit if every disk is destroyed during a backtrack that keeps it", () => {
    const run = new CheckedRun(SCRIPTED);
    for (const step of ["commit v1 w1 p1.0", "mark v1 w1"]) takeWithMessages(run, step);
    assert(take(run, "backtrack v1 1"));
    assert(take(run, `destroy ${[...volumeOf(run).segments.keys()]}`));
    assertEquals(run.failure?.property, "D1c");
  });

  it("the simulated cluster declines a step that is not currently possible, and throws on a malformed step", () => {
    const run = new CheckedRun(FULL);
    assertEquals(["commit v1 w9 p1.0", "restart a1", "kill v7 w1"].map((one) => take(run, one)), [
      false,
      false,
      false,
    ]);
    const malformed = ["", "jump v1", "commit v1 w1", "commit v1 w1 p9.0", "destroy b2,zz"];
    for (const step of [...malformed, "cut nonsense", "fire v1 a1 alarm", "crash a1 b1"]) {
      assertThrows(() => take(run, step), RangeError);
    }
  });

  it("the simulated cluster deletes a source volume only after its clone has its segments", () => {
    const run = new CheckedRun(FULL);
    takeWithMessages(run, "clone v1", /:fork/);
    assertEquals(take(run, "delete v1"), false);
    run.settle();
    assertEquals([take(run, "delete v1"), run.failure], [true, undefined]);
  });
});

describe("the audit at the end of a simulated run finds faults that no step of the run has shown", () => {
  /** The failure of the audit after some steps, if a guard or an action is replaced. */
  function auditWith(rule: string, replacement: Mutant["replacement"], ...steps: string[]) {
    const mutant = planted(rule, replacement);
    const plan: Plan = { ...FULL, groups: 1, replicas: 0, rates: { backtrack: 1, clone: 1 } };
    const run = new CheckedRun(plan, { mutant });
    for (const step of steps) takeWithMessages(run, step, />c2:store/);
    assertEquals(run.failure, undefined);
    run.audit();
    return run.failure!;
  }

  it("the audit finds a full segment that never gets a record that it has missed", () => {
    const { why } = auditWith("segment.isMissing", () => false, "commit v1 w1 p1.1");
    assertMatch(why, /does not serve every page from every full segment/);
  });

  it("the audit finds a mark that the volume cannot go back to", () => {
    const { why } = auditWith("volume.isInWindow", () => false, "commit v1 w1 p1.1", "mark v1 w1");
    assertMatch(why, /does not go to its mark at LSN 1/);
  });

  it("the audit finds a volume that cannot go forward again", () => {
    const marks = ["mark v1 w1", "commit v1 w1 p1.1", "mark v1 w1"];
    const { why } = auditWith("volume.isUndoneMark", () => false, ...marks);
    assertMatch(why, /does not go to its mark at LSN 1/);
  });

  it("the audit finds a volume that cannot be cloned", () => {
    assertMatch(auditWith("segment.hasForkPoint", () => false).why, /v1 cannot be cloned/);
  });

  it("the audit finds segments that never collect their log", () => {
    assertMatch(auditWith("segment.isCurrentPgmrpl", () => false).why, /does not collect its log/);
  });

  it("the audit finds a former member that is never discarded", () => {
    const { why } = auditWith("membership.isRepaired", () => false, "replace v1 p1 a1");
    assertMatch(why, /v1 does not heal/);
  });

  it("the audit finds a page that lacks a record other than its last", () => {
    const lastRecordOnly = emit(({ context, event }) => {
      const request = event as SegmentEvent;
      const reply = blockReply(context as SegmentContext, request);
      const shortened = { ...reply, block: reply.block.slice(-1) };
      return replyTo(request, shortened);
    });
    const steps = ["commit v1 w1 p1.1", "commit v1 w1 p1.1"];
    const { property } = auditWith("segment.sendBlock", lastRecordOnly, ...steps);
    assertEquals(property, "whole-pages");
  });
});

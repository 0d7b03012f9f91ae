import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { FULL, type Plan } from "../../model/simulation/mod.ts";
import { print } from "../../traces/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { overlapsInFullSystem } from "../testing/overlaps.ts";
import { CheckedRun, type RunOptions, STALLED } from "./run.ts";
import { replayDraw, runPlan } from "./swarm.ts";

describe("random runs of the simulated cluster are repeatable, mix all features and violate no invariant", () => {
  it("a random run of the simulated cluster violates no invariant, and leaves none undecided", () => {
    const run = new CheckedRun(FULL);
    run.walk(1, () => run.path.length < 6000);
    run.settle();
    assertEquals(run.failure, undefined);
    assertEquals(run.verdicts().filter(({ verdict }) => verdict === "unknown"), []);
    assert(run.cluster.commits > 50);
  });

  it("a simulated recovery fences the old writer on other storage copies if those it fenced first are lost", () => {
    const run = new CheckedRun({ ...FULL, groups: 1, rates: {} });
    const deliveries = ["a1", "a2", "b1", "b2"].flatMap((one) => [
      `deliver v1 recovery2>${one}:fence2`,
      `deliver v1 ${one}>recovery2:fenced2`,
    ]);
    const drops = ["c1", "c2"].map((one) => `drop v1 recovery2>${one}:fence2`);
    for (
      const step of [
        "fail-over v1",
        ...deliveries,
        ...drops,
        "destroy a1,a2",
        "recover v1 recovery2",
      ]
    ) {
      assert(run.take(step), step);
    }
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
    const replayed = replayDraw({ plan: FULL }, first!.path).lines.map((line) => print(line));
    assertEquals(replayed.slice(0, first!.lines.length), first!.lines);
  });

  it("random cluster simulations overlap every pair of features, such as a failover during a clone", () => {
    const { pairs, violated } = overlapsInFullSystem();
    assertEquals([pairs.length, violated], [21, undefined]);
    assertEquals(pairs.filter(({ steps }) => steps === 0), []);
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
      assert(run.take(name), name);
      run.settle();
      assertEquals(run.failure, undefined);
    }
    return { run, trace: `${lines.join("\n")}\n` };
  }

  it("a simulated replica keeps its cache through a failover, and reads it as of each snapshot", () => {
    const failureWith = (options: RunOptions) => {
      const run = new CheckedRun(
        { ...FULL, groups: 1, reads: false, replicas: 0, rates: {} },
        options,
      );
      const { inFlight } = run.cluster.volumes.get("v1")!;
      const read = "read v1 r1 p1.9 a1";
      const catchUp = ["stream v1 r1", "stream v1 r1"];
      const failover = ["commit v1 w1 p1.9", "fail-over v1", "stream v1 r1"];
      const inOneView = [read, "commit v1 w2 p1.9", ...catchUp, read];
      for (const step of ["add-replica v1 w1", read, ...failover, ...inOneView]) {
        if (run.failure === undefined) assert(run.take(step), step);
        while (!run.failure && inFlight.length > 0) run.take(`deliver v1 ${inFlight[0]!.name}`);
      }
      return run.failure?.property;
    };
    assertEquals(failureWith({}), undefined);
    for (const name of ["cache-behind-the-new-writer", "newest-version-in-any-view"]) {
      assertEquals(failureWith({ mutant: mutantNamed(name) }), "P1a", name);
    }
  });

  it("the simulated cluster reads a commit back after losing an AZ and one more storage segment", () => {
    const read = ({ cluster }: CheckedRun) => {
      const volume = cluster.volumes.get("v1")!;
      const newcomer = volume.membersOf("p1").find((one) => one.startsWith("c"));
      return `read v1 ${volume.writers.at(-1)} p1.9 ${newcomer}`;
    };
    const idle = "fail-over v1";
    const { trace } = traceOf("commit v1 w1 p1.9", "destroy b2,c1,c2", idle, read, idle);
    assertMatch(trace, /\nread page=p1\.9 .*seg=c[5-9] .*lsn=1 /);
  });

  it("in the simulated cluster, a clone of a backtracked volume can backtrack and outlive its source", () => {
    const backtrack = (name: string) => ({ cluster }: CheckedRun) =>
      `backtrack ${name} ${cluster.volumes.get(name)!.marks.at(-1)}`;
    const steps = [
      "commit v1 w1 p1.0",
      backtrack("v1"),
      "clone v1 w2",
      backtrack("v2"),
      "delete v1",
    ];
    const { run, trace } = traceOf(...steps);
    assertEquals([...run.cluster.volumes.keys()], ["v2"]);
    assertEquals(trace.match(/\nbacktrack /g)?.length, 2);
  });

  it("the simulated cluster deletes a clone that got too few storage copies, also while it changes members", () => {
    const run = new CheckedRun({ ...SCRIPTED, groups: 1 });
    assert(run.take("clone v1 w1"));
    const { waiting } = run.cluster.volumes.get("v2")!.origin!;
    // The forks of all other segments fail.
    assert(run.take("fork v2 a1"));
    waiting.clear();
    assert(run.take("give-up-az v2 p1 C"));
    run.settle();
    assertEquals([run.failure, [...run.cluster.volumes.keys()]], [undefined, ["v1"]]);
  });

  it("a storage copy that missed a backtrack takes no later record from a peer that missed it too", () => {
    for (const rules of [false, true]) {
      const run = new CheckedRun({ ...SCRIPTED, groups: 1 }, { rules });
      const { inFlight } = run.cluster.volumes.get("v1")!;
      const take = (step: string, lost = /^$/) => {
        assert(run.take(step), step);
        while (inFlight.length > 0) {
          const { name } = inFlight[0]!;
          run.take(`${lost.test(name) ? "drop" : "deliver"} v1 ${name}`);
        }
      };
      take("commit v1 w1 p1.0");
      for (const step of ["commit v1 w1 p1.0", "backtrack v1 1", "commit v1 w2 p1.0"]) {
        take(step, />c[12]:/);
      }
      // The recovery writes the last commit back to c1, which then misses the truncation.
      take("fail-over v1", />c2:|>c1:truncate|>b2:report/);
      take("replace v1 p1 a1");
      take("reconfigure v1 p1", />c2:/);
      for (const step of ["gossip v1 c1 c2", "read v1 w1 p1.0 c2"]) {
        take(step);
      }
      assertEquals(run.failure, undefined);
    }
  });

  it("a simulation with a planted bug that applies a log record for ever ends with a violation", () => {
    const mutant = mutantNamed("redo-applied-twice");
    const { failure } = runPlan(FULL, 1, ({ path }) => path.length < 2000, { mutant });
    assert(failure !== undefined);
  });

  it("the simulated cluster goes forward to an undone commit after all its segments were replaced", () => {
    const read = ({ cluster }: CheckedRun) =>
      `read v1 w3 p1.9 ${cluster.volumes.get("v1")!.membersOf("p1")[0]}`;
    const to = (verb: string, which: "marks" | "undoneMarks", at: number) => (run: CheckedRun) =>
      `${verb} v1 ${run.cluster.volumes.get("v1")![which].at(at)}`;
    // Without garbage collection, the backtrack window does not move.
    const { trace } = traceIn(
      { ...SCRIPTED, gc: false },
      ...["commit v1 w1 p1.0", "commit v1 w1 p1.9", to("backtrack", "marks", 0)],
      ...["destroy a1,a2,b1", "destroy b2,c1,c2", to("forward", "undoneMarks", -1), read],
      "fail-over v1",
    );
    assertMatch(trace, /\nread page=p1\.9 .*lsn=[1-9]/);
  });

  it("a simulated run that is checked against the rules of the proof takes no forward backtrack", () => {
    const goesForward = (rules: boolean) => {
      const run = new CheckedRun({ ...FULL, groups: 1, rates: { backtrack: 200 } }, { rules });
      run.walk(1, () => run.path.length < 1500);
      assertEquals(run.failure, undefined);
      return run.path.some((step) => step.startsWith("forward "));
    };
    assertEquals([goesForward(false), goesForward(true)], [true, false]);
  });

  it("the simulated cluster reports a lost commit if every disk is destroyed during a backtrack that keeps it", () => {
    const { run } = traceOf("commit v1 w1 p1.0");
    const { marks, segments } = run.cluster.volumes.get("v1")!;
    assert(run.take(`backtrack v1 ${marks[0]}`));
    assert(run.take(`destroy ${[...segments.keys()]}`));
    assertEquals(run.failure?.property, "D1c");
  });

  it("the simulated cluster declines a step that is not currently possible, and throws on a malformed step", () => {
    const run = new CheckedRun(FULL);
    assertEquals(["commit v1 w9 p1.0", "restart a1", "kill v7 w1"].map((one) => run.take(one)), [
      false,
      false,
      false,
    ]);
    const malformed = ["", "jump v1", "commit v1 w1", "commit v1 w1 p9.0", "destroy b2,zz"];
    for (const step of [...malformed, "cut nonsense", "recover v1 a1", "crash a1 b1"]) {
      assertThrows(() => run.take(step), RangeError);
    }
  });

  it("the simulated cluster deletes a source volume only after its clone has all its storage copies", () => {
    const run = new CheckedRun(FULL);
    assertEquals([run.take("clone v1 w1"), run.take("delete v1")], [true, false]);
    run.settle();
    assertEquals([run.take("delete v1"), run.failure], [true, undefined]);
  });
});

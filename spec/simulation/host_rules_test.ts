import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { LEASE_TERMS } from "../../model/basics.ts";
import { FULL, type Plan } from "../../model/simulation/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { outcomeOfSchedule, type ScriptedStep } from "../testing/scripted_runs.ts";

const PLAN: Plan = { ...FULL, groups: 1, replicas: 0, coldLog: true, rates: { backtrack: 1 } };

const outcomeOf = (steps: readonly ScriptedStep[], mutant?: string) =>
  outcomeOfSchedule(PLAN, steps, mutant);

/** Asserts that a schedule ends well with the given pages, and fails with a mutant as recorded. */
function assertNeedsRule(mutant: string, steps: readonly ScriptedStep[], pages: string[]): void {
  assertEquals(outcomeOf(steps), { failed: undefined, pages });
  assertEquals(outcomeOf(steps, mutant).failed, mutantNamed(mutant).caughtBy);
}

const COMMIT = "commit v1 w1 p1.0";
const MARKED = [COMMIT, "mark v1 w1", COMMIT];
/** The new writer's messages do not reach c2, and nothing reaches the old writer. */
const APART = /^(?!w1>).*>c2:|>w1:/;

describe("a host that knows only the machines loses no commit, and serves no stale page", () => {
  it("a writer that a failover has replaced gives no client the page of a segment that missed the fence", () => {
    assertNeedsRule(
      "replaced-writer-reads",
      [COMMIT, ["fail-over v1", APART], ["commit v1 w2 p1.0", APART], "read v1 w1 p1.0 c2"],
      [],
    );
  });

  it("a writer that a backtrack has replaced gives no client an undone page", () => {
    const backtrack = ["backtrack v1 1", /^w2>c2:|^recovery2>c2:/] as const;
    const steps = [...MARKED, backtrack, "read v1 w1 p1.0 c2", "read v1 w2 p1.0 a1"];
    assertEquals(outcomeOf(steps), { failed: undefined, pages: ["w2 [1]"] });
  });

  it("going forward reaches the commits that were acknowledged after the request to backtrack", () => {
    const steps = [
      ...MARKED,
      ["backtrack v1 1", /:seal$/],
      COMMIT,
      "fire v1 volume resend",
      "backtrack v1 3 2",
      "read v1 w3 p1.0 a1",
    ] as const;
    assertNeedsRule("last-commits-not-marked", steps, ["w3 [1,2,3]"]);
  });

  it("a backtrack whose writer dies before it is sealed goes on after the failover", () => {
    const steps = [
      ...MARKED,
      "kill v1 w1",
      "backtrack v1 1",
      "fail-over v1",
      "commit v1 w2 p1.0",
      "fire v1 volume resend",
      "read v1 w3 p1.0 a1",
      "backtrack v1 15 3",
      "read v1 w4 p1.0 a1",
    ];
    assertEquals(outcomeOf(steps), { failed: undefined, pages: ["w3 [1]", "w4 [1,2,15]"] });
  });

  it("a replica that skips records has its client empty every cache", () => {
    const missed = Array(PLAN.lal + 3).fill(COMMIT);
    const steps = [COMMIT, "add-replica v1", ...missed, "fire v1 r1 poll"];
    assertNeedsRule("client-cache-outlives-a-gap", steps, []);
  });

  it("a request to backtrack that arrives again keeps the commit in between", () => {
    const twice = ["backtrack v1 1", "commit v1 w2 p1.0", "backtrack v1 1"];
    assertNeedsRule(
      "backtrack-request-repeated",
      [...MARKED, ...twice, "read v1 w2 p1.0 a1"],
      ["w2 [1,15]"],
    );
  });

  it("a replica that lags behind the cold log is promoted without its stale page", () => {
    const lagging = [COMMIT, "commit v1 w1 p1.1", "commit v1 w1 p1.1"];
    const steps = [COMMIT, "add-replica v1", "read v1 r1 p1.0 a1", ...lagging, "fail-over v1"];
    assertNeedsRule("promoted-with-a-stale-cache", [...steps, "read v1 w2 p1.0 a1"], ["w2 [1,2]"]);
  });

  it("a node that returns with an empty disk does not count in the read quorum of a recovery", () => {
    const steps = [
      [COMMIT, />c[12]:/],
      "wipe a1",
      "fire v1 p1-control probe",
      "kill v1 w1",
      ["fail-over v1", /^(a2|b1|b2)>recovery2:answer/],
      "fire v1 recovery2 resend",
      "read v1 w2 p1.0 a2",
    ] as const;
    assertEquals(outcomeOf(steps), { failed: undefined, pages: ["w2 [1]"] });
    assertEquals(outcomeOf(steps, "empty-disk-counts").failed, "lost-disk-stays-lost");
  });

  const unreachable = (step: string): ScriptedStep => [step, /r1/];
  const backtrackPastReplica = [
    ...MARKED,
    "add-replica v1",
    "read v1 r1 p1.0 a1",
    unreachable("backtrack v1 1"),
    ...Array(LEASE_TERMS + 1).fill(unreachable("fire v1 volume lease")),
    unreachable("read v1 r1 p1.0 a1"),
  ];

  for (const mutant of ["lease-never-ends", "backtrack-leaves-replicas-open"]) {
    it(`a replica that a backtrack cannot reach serves no undone page, unless ${mutant}`, () => {
      assertNeedsRule(mutant, backtrackPastReplica, []);
    });
  }

  it("the lease of a replica counts from its request, although the answer is late", () => {
    assertNeedsRule(
      "lease-from-the-answer",
      [
        "add-replica v1",
        ["fire v1 r1 lease", /:located/, "delay"],
        unreachable("fire v1 r1 lease"),
        "resume v1 volume>r1:located1",
      ],
      [],
    );
  });

  for (const [coldLog, lost] of [[false, /:hide/], [true, /:gossipRun/]] as const) {
    it(`a new member gets the hidden records of a ${coldLog ? "cold" : "hot"} log, and serves them after a forward backtrack`, () => {
      const steps = [
        ...["mark v1 w1", COMMIT, COMMIT, "backtrack v1 0"],
        ...["replace v1 p1 c2", "fire v1 p1 resend", "fire v1 p1 resend", "fire v1 p1 resend"]
          .map((step) => [step, lost] as const),
        ...["settle", "backtrack v1 2 2", "read v1 w3 p1.0 c5"],
      ];
      const plan = { ...PLAN, coldLog };
      assertEquals(outcomeOfSchedule(plan, steps), { failed: undefined, pages: ["w3 [1,2]"] });
      const { failed } = outcomeOfSchedule(plan, steps, "hidden-records-not-required");
      assertEquals(failed, "members-get-hidden-records");
    });
  }

  it("the mark of a replaced writer, which lacks its successor's commit, is void", () => {
    assertNeedsRule(
      "mark-of-a-replaced-writer",
      [["fail-over v1", APART], ["commit v1 w2 p1.0", APART], "mark v1 w1"],
      [],
    );
  });

  it("a failover that has not heard of its epoch keeps its choice, which the volume has taken", () => {
    const steps = [
      ...[COMMIT, "add-replica v1", "add-replica v1"],
      ["fail-over v1", />failover:/],
      ...["fail-over v1", "fire v1 w2 probe"],
    ] as const;
    assertEquals(outcomeOf(steps).failed, undefined);
  });

  it("the instance of an epoch is not started again after it has died", () => {
    const steps = [
      ["fail-over v1", />failover:/],
      ["commit v1 w2 p1.0", />failover:/],
      "kill v1 w2",
      "fire v1 failover resend",
    ] as const;
    assertNeedsRule("epoch-launched-twice", steps, []);
  });
});

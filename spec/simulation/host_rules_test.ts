import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { LEASE_TERMS } from "../../model/basics.ts";
import { FULL, type Plan } from "../../model/simulation/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { CheckedRun } from "./run.ts";

/** A step, and the messages that are lost after it. All other messages arrive. */
type ScriptedStep = string | readonly [step: string, lost: RegExp];

const PLAN: Plan = { ...FULL, groups: 1, replicas: 0, coldLog: true, rates: { backtrack: 1 } };

/** The property that fails in a schedule, if any, and the pages that clients have got. */
function outcomeOf(steps: readonly ScriptedStep[], mutant?: string) {
  const pages: string[] = [];
  const run = new CheckedRun(PLAN, {
    mutant: mutant === undefined ? undefined : mutantNamed(mutant),
    observer: {
      onEvent() {},
      onStep(_, { actor, sent }) {
        for (const one of sent) if (one.type === "page") pages.push(`${actor} [${one.block}]`);
      },
    },
  });
  const { inFlight } = run.cluster.volumes.get("v1")!;
  for (const scripted of steps) {
    const [text, lost] = typeof scripted === "string" ? [scripted, /^$/] : scripted;
    run.take(run.parse(text));
    while (inFlight.length > 0 && run.failure === undefined) {
      const { name: message } = inFlight[0]!;
      assert(run.take({ do: lost.test(message) ? "drop" : "deliver", volume: "v1", message }));
    }
    if (run.failure) break;
  }
  return { failed: run.failure?.property, pages };
}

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
    assertNeedsRule("replaced-writer-reads", [
      COMMIT,
      ["fail-over v1", APART],
      ["commit v1 w2 p1.0", APART],
      "read v1 w1 p1.0 c2",
    ], []);
  });

  it("a writer that a backtrack has replaced gives no client an undone page", () => {
    const steps = [...MARKED, ["backtrack v1 1", APART], "read v1 w1 p1.0 c2"] as const;
    assertNeedsRule("replaced-writer-reads", [...steps, "read v1 w2 p1.0 a1"], ["w2 [1]"]);
  });

  it("a request to backtrack that arrives again keeps the commit in between", () => {
    const twice = ["backtrack v1 1", "commit v1 w2 p1.0", "backtrack v1 1"];
    assertNeedsRule("backtrack-request-repeated", [...MARKED, ...twice, "read v1 w2 p1.0 a1"], [
      "w2 [1,15]",
    ]);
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

  it("the mark of a replaced writer, which lacks its successor's commit, is void", () => {
    assertNeedsRule("mark-of-a-replaced-writer", [
      ["fail-over v1", APART],
      ["commit v1 w2 p1.0", APART],
      "mark v1 w1",
    ], []);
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

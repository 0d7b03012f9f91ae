import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign, enqueueActions } from "xstate";
import { explore, replay } from "../../checker/mod.ts";
import { FULL } from "../../model/simulation/mod.ts";
import type { Mutant } from "../mutant.ts";
import { mutants } from "../mutants.ts";
import { runPlan } from "../simulation/swarm.ts";
import { COVERED, UNCOVERED } from "./tie.ts";
import { tieOfScope } from "./tie_of_scopes.ts";

function search(scope: string, mutant?: Mutant) {
  const { system, properties } = tieOfScope(scope, mutant);
  return explore(system, { properties });
}

const named = (name: string) => mutants.find((mutant) => mutant.name === name)!;

/** A mutant that only this test needs. */
const planted = (rule: string, replacement: unknown): Mutant => ({
  ...{ name: rule, summary: "", scope: "recovery-mid-mtr", caughtBy: "" },
  ...{ rule, replacement },
});

describe("the tie in a scope", () => {
  it("checks the first state and every step", () => {
    const { violation, checks, transitions } = search("recovery-mid-mtr");
    assertEquals([violation, checks["start"], checks[COVERED]], [undefined, 1, transitions]);
  });

  it("ends a path where members change", () => {
    const { violation, checks, transitions } = search("replacement-narrow");
    assertEquals([violation, checks[COVERED]! + checks[UNCOVERED]!], [undefined, transitions]);
    assertEquals(checks[UNCOVERED]! > 0, true);
  });

  it("names the rule, the step and the path of a mutant", () => {
    const { property, why, path } = search("tiny", named("fire-and-forget")).violation!;
    assertEquals([property, path], ["ack-at-or-below-vdl", ["volume.creates", "writer.allocates"]]);
    assertEquals(why, 'writer takes "allocate": false for e = 1, x = 1');
  });

  it("finds what breaks an assumption", () => {
    const forgetful = planted(
      "recovery.decideTruncation",
      assign({ sentTruncations: [{ epoch: 2, ranges: [{ from: 0n, to: 9n }] }] }),
    );
    const broken = [
      ...["write-quorum-of-tails", "lsn-given-twice", "lal-record-by-record"].map(named),
      ...[named("duplicate-ack-counts-twice"), { ...forgetful, scope: "recovery-joint-twice" }],
    ].map((mutant) => search(mutant.scope, mutant).violation?.property);
    assertEquals(broken, [
      ...["quorums-meet", "one-record-per-lsn", "whole-mini-transactions"],
      ...["no-invented-messages", "one-truncation-per-epoch"],
    ]);
  });

  it("finds a first state in which a segment has voted", () => {
    const { system, properties } = tieOfScope("tiny");
    const sentAcks = [{ epoch: 1, lsn: 1n, scl: 0n }];
    const { violation } = properties.onInitialState!({
      local(actor) {
        const state = replay(system, []).start.local(actor);
        return Object.create(state, { context: { value: { ...state.context, sentAcks } } });
      },
      part: () => undefined as never,
    }, () => true);
    assertEquals(properties.always[violation!.property], "start");
  });
});

describe("the tie in the simulated cluster", () => {
  const plan = { ...FULL, groups: 1, copies: 3, lal: 2, rates: { loss: 600, clone: 200 } } as const;
  const run = (mutant?: Mutant) =>
    runPlan(plan, 1, ({ path }) => path.length < 400, { rules: true, mutant });

  it("follows clones", () => {
    const { failure, checks } = run();
    assertEquals([failure, checks["quorums-meet"]! > 1, checks[UNCOVERED]], [undefined, true, 0]);
  });

  it("finds a clone that does not get its fork point, and one that gets more", () => {
    const sharing = (change: (context: never) => object) =>
      planted(
        "segment.sendShared",
        enqueueActions(({ context, enqueue }) => {
          enqueue.emit({ type: "inherit", contents: change(context as never) } as never);
        }),
      );
    const less = run(sharing((all: object) => ({ ...all, hotLog: [], scl: 0n, collected: 0n })));
    assertEquals(less.failure?.property, "share-the-fork-point");
    assertMatch(less.failure!.why, /^in v1, \w+ takes "fork"/);
    assertEquals(run(sharing((all: object) => all)).failure?.property, "vote-for-written-records");
  });
});

import { assert, assertEquals, assertGreater } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign, emit, transition } from "xstate";
import { replay } from "../../model/checker/mod.ts";
import { omit, protocolStepsOf, segment, storageScopes, writerConfig } from "../../model/mod.ts";
import type { CloneContext } from "../../model/protocol/clone.ts";
import { type ForkPoint, NEW_VOLUME } from "../../model/protocol/writer_state.ts";
import { FULL } from "../../model/simulation/mod.ts";
import type { Mutant } from "../mutants/mutant.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { runPlan } from "../simulation/swarm.ts";
import { searchProofRules } from "../testing/searches.ts";
import { checkStep, COVERED } from "./tie.ts";
import { tieOfScope } from "./tie_of_scopes.ts";
import { VolumeHistory } from "./volume_history.ts";

/** Creates a mutant that replaces one rule of a machine. */
const planted = (rule: string, replacement: unknown): Mutant => ({
  name: rule,
  summary: "",
  scope: "recovery-mid-mtr",
  caughtBy: "",
  rule,
  replacement,
});

describe("checking the model against the proof's rules catches the mutants that break them", () => {
  it("every step of a small scope in which a segment is replaced obeys the proof's rules", () => {
    const { violation, checks, transitions } = searchProofRules("second-fault-idle");
    assertEquals([violation, checks[COVERED]], [undefined, transitions]);
    assertGreater(checks["catch-up-with-a-read-quorum"]!, 0);
  });

  it("a volume that repeats its last backtrack at every failover is reported as breaking the proof's rules", () => {
    const repeating = planted(
      "volume.raiseEpoch",
      assign(({ context: { epoch, rewind } }) => ({
        epoch: epoch + 1,
        ...rewind && { rewind: { ...rewind, epoch: epoch + 1 } },
      })),
    );
    const plan = { ...FULL, groups: 1, rates: { backtrack: 50, failover: 50 } } as const;
    const options = { invariants: [], mutant: repeating };
    const { failure } = runPlan(plan, 1, ({ path }) => path.length < 1500, options);
    const { violation } = searchProofRules("backtrack-recovery", repeating);
    for (const found of [failure, violation]) {
      assertEquals(found?.property, "backtrack-only-on-request");
    }
  });

  it("for each mutant, checking the model against the proof names the rule that it breaks", () => {
    const forgetful = planted(
      "recovery.decideTruncation",
      assign({ sentTruncations: [{ epoch: 2, ranges: [{ from: 0n, to: 9n }] }] }),
    );
    const broken = [
      ...["write-quorum-of-tails", "lsn-given-twice", "lal-record-by-record"].map(mutantNamed),
      ...[mutantNamed("duplicate-ack-counts-twice"), {
        ...forgetful,
        scope: "recovery-joint-twice",
      }],
    ].map((mutant) => searchProofRules(mutant.scope, mutant).violation?.property);
    assertEquals(broken, [
      ...["quorums-meet", "one-record-per-lsn", "whole-mini-transactions"],
      ...["no-invented-messages", "one-truncation-per-epoch"],
    ]);
  });

  it("a writer that loses its log or invents a commit is reported as breaking the proof's rules", () => {
    const start = { ...NEW_VOLUME, epoch: 2, annulledUpto: 9n };
    const forgetful = planted("recovery.openWriter", emit({ type: "open", start }));
    const boastful = planted("writer.queueCommits", assign({ acknowledged: ["T9"] }));
    assertEquals(
      searchProofRules("recovery-gaps", forgetful).violation?.property,
      "start-with-the-whole-log",
    );
    assertEquals(searchProofRules("tiny", boastful).violation?.property, "ack-at-or-below-vdl");
  });

  it("a segment that alters a record is reported as breaking the proof's rules", () => {
    const stripping = planted(
      "segment.enqueue",
      assign(({ event }) => ({ incoming: [omit(event["record"], "commits")], sender: 1 })),
    );
    assertEquals(searchProofRules("tiny", stripping).violation?.property, "one-record-per-lsn");
  });

  it("the safety proof lets a segment lose a record when its disk is destroyed, but not in a crash", () => {
    const path = ["volume.creates", "writer.allocates", "a1.stores.1"];
    const steps = replay(tieOfScope("tiny").system, path).transitions.flatMap(protocolStepsOf);
    const before = steps.at(-1)!.after;
    const [after] = transition(segment, before as never, { type: "destroy" });
    const broken = (["destroy", "crash"] as const).map((type) => {
      const history = new VolumeHistory(writerConfig(storageScopes["tiny"]!.bounds));
      for (const step of steps) checkStep(history, step);
      const step = { ...steps.at(-1)!, before, after: after as never, event: { type }, sent: [] };
      return checkStep(history, step).broken?.property;
    });
    assertEquals(broken, [undefined, "only-truncation-drops"]);
  });

  it("a model that starts with a storage ack already sent is reported as breaking the proof's rules", () => {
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

describe("a mutant that discards or skips needed segments breaks a named rule of the safety proof", () => {
  const brokenBy = (mutant: Mutant) => searchProofRules(mutant.scope, mutant).violation?.property;

  for (
    const [name, rule] of [
      ["handover-to-dead-members", "hand-over-to-the-living"],
      ["late-discard-obeyed", "discard-only-when-released"],
      ["returner-not-awaited", "return-through-a-later-epoch"],
      ["collected-before-full-segments-have-it", "full-segments-first"],
    ] as const
  ) {
    it(`the mutant ${name} breaks the proof's rule ${rule}`, () => {
      assertEquals(brokenBy(mutantNamed(name)), rule);
    });
  }

  it("a group that discards a segment before its members have caught up breaks a rule of the proof", () => {
    const hasty = { ...planted("membership.isHeldByMembers", () => true), scope: "repair" };
    assertEquals(brokenBy(hasty), "release-after-catching-up");
  });

  it("a tail that skips records without a writer's consent breaks a rule of the proof", () => {
    const eager = planted("segment.isBelowReadPoints", () => true);
    assertEquals(brokenBy({ ...eager, scope: "tails-skip" }), "skip-only-when-allowed");
  });
});

describe("checking simulated clones against the proof's rules passes only correct clones", () => {
  const rates = { loss: 600, duplicate: 1500, clone: 200 };
  const plan = { ...FULL, groups: 1, copies: 3, lal: 2, rates } as const;
  const run = (seed: number, mutant?: Mutant) =>
    runPlan(plan, seed, ({ path }) => path.length < 1500, { invariants: [], mutant });
  const brokenBy = (mutant: Mutant) =>
    Array(30).keys().map((seed) => run(seed, mutant).failure?.property).find(Boolean);

  it("the first state of each simulated clone is one from which the safety proof starts", () => {
    const { failure, ruleChecks } = run(1);
    assertEquals(failure, undefined);
    assertGreater(ruleChecks["start"]!, 1);
  });

  it("a segment that is cloned without its whole log breaks a rule of the proof", () => {
    assertEquals(brokenBy(mutantNamed("fork-without-the-log")), "share-the-fork-point");
  });

  it("a clone that starts before a write quorum has forked breaks the proof's first state", () => {
    const hasty = planted(
      "clone.isForked",
      ({ context }: { context: CloneContext }) => Object.keys(context.forked).length > 0,
    );
    assertEquals(brokenBy(hasty), "start");
  });

  it("a clone whose first read quorums miss a write quorum breaks the proof's rule quorums-meet", () => {
    const readsOneCopy = planted(
      "clone.notePoint",
      assign(({ event: { point } }) => {
        const groups = Object.entries((point as ForkPoint).groups)
          .map(([pg, group]) => [pg, { ...group, read: { count: 1, of: "all" } }]);
        return { point: { ...point, groups: Object.fromEntries(groups) } };
      }),
    );
    assertEquals(run(1, readsOneCopy).failure?.property, "quorums-meet");
  });

  it("a running segment of a clone that inherits again breaks a rule of the proof", () => {
    const rules = ["epochs-only-rise", "only-truncation-drops"];
    assert(rules.includes(brokenBy(mutantNamed("fork-taken-twice"))!));
  });
});

import { assertEquals, assertGreater, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign, emit, enqueueActions, transition } from "xstate";
import { actorStepsOf, replay } from "../../checker/mod.ts";
import { omit, segment, storageScopes, writerConfig } from "../../model/mod.ts";
import { NEW_VOLUME } from "../../model/protocol/writer_state.ts";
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

describe("checking the model against the safety proof's assumptions catches the planted bugs that break them", () => {
  it("every step of a small model in which a storage copy is replaced obeys the safety proof's assumptions", () => {
    const { violation, checks, transitions } = searchProofRules("second-fault-idle");
    assertEquals([violation, checks[COVERED]], [undefined, transitions]);
    assertGreater(checks["catch-up-with-a-read-quorum"]!, 0);
  });

  it("a volume that repeats its last backtrack at every failover is reported as breaking the safety proof's assumptions", () => {
    const repeating = planted(
      "volume.raiseEpoch",
      assign(({ context: { epoch, rewind } }) => ({
        epoch: epoch + 1,
        ...rewind && { rewind: { ...rewind, epoch: epoch + 1 } },
      })),
    );
    const plan = { ...FULL, groups: 1, rates: { backtrack: 50, failover: 50 } } as const;
    const options = { rules: true, mutant: repeating };
    const { failure } = runPlan(plan, 1, ({ path }) => path.length < 1500, options);
    const { violation } = searchProofRules("backtrack-recovery", repeating);
    for (const found of [failure, violation]) {
      assertEquals(found?.property, "backtrack-only-on-request");
    }
  });

  it("for each planted bug, checking the model against the safety proof names the assumption that it breaks", () => {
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

  it("a writer that loses its log or invents a commit is reported as breaking the safety proof's assumptions", () => {
    const start = { ...NEW_VOLUME, epoch: 2, annulledUpto: 9n };
    const forgetful = planted("recovery.openWriter", emit({ type: "open", start }));
    const boastful = planted("writer.queueCommits", assign({ acknowledged: ["T9"] }));
    assertEquals(
      searchProofRules("recovery-gaps", forgetful).violation?.property,
      "start-with-the-whole-log",
    );
    assertEquals(searchProofRules("tiny", boastful).violation?.property, "ack-at-or-below-vdl");
  });

  it("a storage segment that alters a record is reported as breaking the safety proof's assumptions", () => {
    const stripping = planted(
      "segment.enqueue",
      assign(({ event }) => ({ incoming: [omit(event["record"], "commits")], sender: 1 })),
    );
    assertEquals(searchProofRules("tiny", stripping).violation?.property, "one-record-per-lsn");
  });

  it("the safety proof lets a storage copy lose a record when its disk is destroyed, but not in a crash", () => {
    const path = ["volume.creates", "writer.allocates", "a1.stores.1"];
    const steps = replay(tieOfScope("tiny").system, path).transitions.flatMap(actorStepsOf);
    const before = steps.at(-1)!.after;
    const [after] = transition(segment, before as never, { type: "destroy" });
    const broken = ["destroy", "crash"].map((type) => {
      const history = new VolumeHistory(writerConfig(storageScopes["tiny"]!.bounds));
      for (const step of steps) checkStep(history, step);
      const step = { ...steps.at(-1)!, before, after: after as never, event: { type }, sent: [] };
      return checkStep(history, step).broken?.property;
    });
    assertEquals(broken, [undefined, "only-truncation-drops"]);
  });

  it("a model that starts with a storage ack already sent is reported as breaking the proof's assumptions", () => {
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

describe("checking simulated clones against the safety proof's assumptions passes only correct clones", () => {
  const plan = { ...FULL, groups: 1, copies: 3, lal: 2, rates: { loss: 600, clone: 200 } } as const;
  const run = (mutant?: Mutant) =>
    runPlan(plan, 1, ({ path }) => path.length < 400, { rules: true, mutant });

  it("a simulated cluster with clones obeys the rules that the safety proof assumes", () => {
    const { failure, checks } = run();
    assertEquals([failure, checks["quorums-meet"]! > 1], [undefined, true]);
  });

  it("a clone that inherits too few or too many records is reported as breaking the safety proof's assumptions", () => {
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

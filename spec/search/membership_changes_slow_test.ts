import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import {
  type GlobalState,
  leadsTo,
  livenessChecker,
  walkPath,
  weakEach,
} from "../../model/checker/mod.ts";
import { type Bounds, groupFor, meets, storageScopes } from "../../model/basics.ts";
import {
  membership,
  membershipConfig,
  membershipIn,
  placementOf,
  recoveryIn,
  sixCopies,
  storageMachines,
  type StorageSystem,
  storageSystem,
} from "../../model/mod.ts";
import { print } from "../../traces/mod.ts";
import { writesGoOnWhileMembersChange } from "./liveness_requirements.ts";
import { observableStorage } from "../refinement/storage.ts";
import { storageSystemOfScope, systemOfScope } from "./scopes.ts";
import { alarmsOn } from "../testing/verdicts.ts";
import { checkLivenessOf, traceOfPath } from "./verify.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import type { Mutant } from "../mutants/mutant.ts";

/**
 * The verdict on whether every started change from c1 to c2 ends with `copy` as the member, once
 * the moves that would end the change the other way are removed.
 */
function endsWith(copy: "c1" | "c2", mutant?: Mutant): string {
  const other = copy === "c2" ? ".takes.back." : ".replaces.";
  const { moves, ...system } = systemOfScope("repair", mutant, false);
  const check = livenessChecker({
    ...system,
    moves: moves.filter(({ name }) => !name.includes(other)),
  });
  const isJoint = (state: GlobalState) => state.local("membership").matches("joint");
  const isOver = (state: GlobalState) => {
    const { configuration: { memberships: [only, ...others] } } = membershipIn(state);
    return others.length === 0 && only![copy] === true;
  };
  const properties = [leadsTo(`the end with ${copy}`, isJoint, isOver)];
  return check({ properties, fairness: [weakEach(() => true)] }).verdicts[0]!.verdict;
}

describe("replacing a segment can be completed or reverted, as long as the old segment is kept", () => {
  it("replacing a segment eventually completes if it is never reverted", () => {
    assertEquals(endsWith("c2"), "holds");
  });

  it("replacing a segment is eventually reverted if it is never completed", () => {
    assertEquals(endsWith("c1"), "holds");
  });

  it("replacing a segment that seems to have failed cannot be reverted if that segment is discarded at once", () => {
    assertEquals(endsWith("c1", mutantNamed("no-way-back")), "violated");
  });
});

describe("a commit during a membership change can stall if messages or the change itself stall", () => {
  const verdictOn = (scope: string, ...fair: readonly string[]) => {
    const requirement = {
      ...writesGoOnWhileMembersChange,
      fairness: () => fair.map((move) => weakEach(move)),
    };
    return checkLivenessOf(storageSystemOfScope(scope), [requirement])[0]!.liveness.verdicts[0]!
      .verdict;
  };

  it("a commit during a membership change is acknowledged only if records and acks are delivered", () => {
    assertEquals(verdictOn("repair", "*.stores.*"), "violated");
    assertEquals(verdictOn("repair", "membership.*"), "violated");
    assertEquals(verdictOn("repair", "*.stores.*", "*.acks.*"), "holds");
  });

  it("a commit can wait forever if a membership change stops halfway through moving to a new epoch", () => {
    assertEquals(verdictOn("replacement", "*.stores.*", "*.acks.*"), "violated");
  });
});

describe("writes survive the loss of an AZ and one more segment only if the protection group shrinks in between", () => {
  const six = storageScopes["az-given-up"]!.bounds;
  const system = storageSystem("az-plus-one", { ...six, faults: { azs: 1, copies: 1 } });
  /** Whether the segments that are up after these moves can still complete a write. */
  const isWritable = (...path: readonly string[]) => {
    const { after } = walkPath(system, ["volume.creates", ...path]).at(-1)!;
    const group = groupFor(
      after.local("membership").context.configuration,
      placementOf(system.locations),
    );
    const up = group.members.map(({ segment }) => segment)
      .filter((segment) => after.local(segment).matches("online"));
    return meets(group.write, up, group.members);
  };
  const givesUp = ["membership.suspects.C.at.epoch.1", "membership.gives.up.C.at.epoch.2"];

  it("a protection group of six segments has no write quorum after losing an AZ and one more segment", () => {
    assert(isWritable("C.goes.down"));
    assert(!isWritable("C.goes.down", "a1.crashes"));
  });

  it("writes survive losing an AZ and then one more segment only if the AZ left the protection group in between", () => {
    assert(isWritable("C.goes.down", ...givesUp, "a1.crashes"));
    assert(!isWritable("C.goes.down", givesUp[0]!, "a1.crashes"), "half of it is not enough");
    assert(!isWritable("C.goes.down", "a1.crashes"));
  });
});

const { bounds } = storageScopes["recovery-joint"]!;
const each = (action: string, copies: string) =>
  copies.split(" ").map((copy) => `${copy}.${action}`);

describe("a recovery during the replacement of a segment finds every durable record", () => {
  const system = storageSystem("joint", {
    ...bounds,
    volume: { groups: { p1: sixCopies } },
    membership: { ...bounds.membership!, replacements: [{ suspect: "c2", newcomer: "c3" }] },
    recovery: { ...bounds.recovery!, absent: [] },
  });
  const asked = [
    "volume.creates",
    "writer.allocates",
    ...each("stores.1", "b1 b2 c1 c2"),
    "membership.suspects.c2.at.epoch.1",
    "recovery.starts",
    ...each("enters.epoch.2", "a1 a2 b1 b2 c3"),
  ];
  const goesOn = (path: readonly string[]) => {
    const moves = [...asked, ...path, "recovery.computes"];
    const error = attempt(() => walkPath(system, moves));
    if (error === undefined) {
      return recoveryIn(walkPath(system, moves).at(-1)!.after).recovered.vdl;
    }
    assertMatch(`${error}`, /"recovery.computes", cannot happen there/);
    return undefined;
  };

  it("a recovery's read quorum does not count a new segment that lacks a durable record", () => {
    assertEquals(goesOn(each("answers", "a1 a2 c3")), undefined);
    assertEquals(goesOn(each("answers", "a1 a2 c3 b1")), 1n);
  });
});

describe("a membership change during recovery waits until the old writer is fenced, but not for annulled records", () => {
  const twice: Bounds = { ...bounds, membership: { ...bounds.membership!, transitions: 2 } };

  it("a membership change does not wait to copy a log record that a recovery has annulled", () => {
    const path = [
      "volume.creates",
      "writer.allocates",
      "b1.stores.1",
      "membership.suspects.c1.at.epoch.1",
      "recovery.starts",
      ...each("enters.epoch.2", "a1 c1 c2"),
      ...each("answers", "a1 c1"),
      "recovery.computes",
      ...each("truncates.at.epoch.2", "a1 c1 c2"),
      "recovery.opens",
      "membership.replaces.c1.at.epoch.2",
    ];
    const steps = walkPath(storageSystem("annulled", twice), path);
    assertEquals(membershipIn(steps.at(-2)!.after).required.requiredLsns, [1n]);
    assert(steps.at(-1)!.after.local("membership").matches("stable"));
  });

  const alive: Bounds = { ...twice, recovery: { ...twice.recovery!, writer: "alive" } };
  const fenced = [
    "volume.creates",
    "recovery.starts",
    ...each("enters.epoch.2", "a1 c1"),
    ...each("answers", "a1 c1"),
    "recovery.computes",
    "a1.truncates.at.epoch.2",
    "membership.suspects.c1.at.epoch.1",
    "membership.replaces.c1.at.epoch.2",
  ];

  it("a membership change during recovery waits until a write quorum of new members has fenced the old writer", () => {
    const system = storageSystem("fenced", alive);
    assertMatch(
      `${attempt(() => walkPath(system, fenced))}`,
      /Step 10 of the path, .* cannot happen/,
    );
    assert(walkPath(system, fenced.toSpliced(-1, 0, "c2.truncates.at.epoch.2")).length > 0);
  });

  // No scope covers this case. Without the wait, b1 and c2 would give the old writer a quorum for
  // annulled records.
  it("before recovery truncates the log, a membership change waits only for new members to fence the old writer", () => {
    const system = storageSystem("fenced", alive);
    const untold = fenced.filter((move) => !move.includes(".truncates."));
    assertMatch(`${attempt(() => walkPath(system, untold))}`, /Step 9 of the path, .* cannot/);
    assert(walkPath(system, untold.toSpliced(-1, 0, "c2.enters.epoch.2")).length > 0);
  });

  it("a membership change that does not wait for fencing lets the old writer ack a lost commit", () => {
    const hasty = membership(membershipConfig(alive)).provide({
      guards: { isCaughtUp: () => true },
    });
    const machines = { ...storageMachines(alive), membership: hasty };
    const path = [
      ...fenced,
      "writer.allocates",
      ...each("stores.1", "b1 c2"),
      ...each("acks.1", "b1 c2"),
      ...each("enters.epoch.2", "a1 c2"),
      ...each("answers", "a1 c2"),
      "recovery.computes",
      ...each("truncates.at.epoch.2", "a1 c2"),
      "recovery.opens",
    ];
    assertMatch(alarmsAlong(storageSystem("hasty", alive, machines), path).join(), /D1a violated/);
  });
});

describe("the monitor accepts the trace of a membership change that overlaps a recovery", () => {
  const both: Bounds = {
    ...bounds,
    membership: { ...bounds.membership!, transitions: 2 },
    recovery: {
      ...bounds.recovery!,
      absent: [],
      workload: [[{ pg: "p1", commits: "T2" }]],
    },
  };
  const recovering = (...segments: string[]) => [
    "recovery.starts",
    ...segments.map((copy) => `${copy}.enters.epoch.2`),
    ...segments.map((copy) => `${copy}.answers`),
    "recovery.computes",
    ...segments.map((copy) => `${copy}.truncates.at.epoch.2`),
    "recovery.opens",
  ];
  const paths: Readonly<Record<string, readonly string[]>> = {
    "when a segment leaves an epoch with an annulled record": [
      "volume.creates",
      "writer.allocates",
      ...recovering("a1", "c1"),
      "b1.stores.1",
      "membership.suspects.c1.at.epoch.1",
      "b1.truncates.like.a1",
      "newWriter.allocates",
      "b1.stores.2",
    ],
    "when a replaced segment has acknowledged a record to the old writer": [
      "volume.creates",
      "writer.allocates",
      "membership.suspects.c1.at.epoch.1",
      ...each("stores.1", "a1 c1 c2"),
      "c1.acks.1",
      "membership.replaces.c1.at.epoch.2",
      ...recovering("a1", "c2"),
    ],
    "when only a replaced segment has an annulled record": [
      "volume.creates",
      "membership.suspects.c1.at.epoch.1",
      "writer.allocates",
      "c1.stores.1",
      "membership.replaces.c1.at.epoch.2",
      ...recovering("b1", "c2"),
    ],
  };
  for (const [says, path] of Object.entries(paths)) {
    it(`the monitor accepts a recovery during a membership change ${says}`, () =>
      assertEquals(alarmsAlong(storageSystem("both", both), path), []));
  }
});

function alarmsAlong(system: StorageSystem, path: readonly string[]): string[] {
  const trace = traceOfPath(observableStorage(system), path);
  return alarmsOn(trace.map((event) => `${print(event)}\n`).join(""));
}

function attempt(act: () => void): unknown {
  try {
    act();
  } catch (error) {
    return error;
  }
  return undefined;
}

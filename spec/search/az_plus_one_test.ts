import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore, walkPath } from "../../model/checker/mod.ts";
import { type Bounds, storageScopes } from "../../model/basics.ts";
import { storageSystem } from "../../model/mod.ts";
import { invariantsFor } from "../invariants/catalogue.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import type { ObservableSystem } from "../refinement/observable_system.ts";
import { observableStorage } from "../refinement/storage.ts";
import { systemOfScope } from "./scopes.ts";
import { verifyPath } from "./verify.ts";

/** The same move for several segments: `each("a1 b1", "answers")`. */
const each = (segments: string, move: string) =>
  segments.split(" ").map((segment) => `${segment}.${move}`);

const commitsOn = (segments: string) => [
  ...["volume.creates", "writer.allocates"],
  ...each(segments, "stores.1"),
  ...each(segments, "acks.1"),
];

const REPAIRED = "b1 b3 c3 c4";

/**
 * The moves from the loss of the disks, through a repair and a recovery, to a read of page x. The
 * `hydration` moves copy the log to the new segments.
 */
const readBack = (hydration: readonly string[]) => [
  ...[
    "disks.b2.c1.c2.are.destroyed",
    "membership.repairs.without.b2.c1.c2.at.epoch.1",
    ...hydration,
  ],
  ...["membership.goes.on.without.b2.c1.c2.at.epoch.2", "recovery.starts"],
  ...each(REPAIRED, "enters.epoch.2"),
  ...each("b3 c3 c4", "answers"),
  "recovery.computes",
  ...hydration.length > 0 ? ["b1.takes.back.1"] : [],
  ...each(REPAIRED, "truncates.at.epoch.2"),
  ...["recovery.opens", "reader.asks.for.x", "c4.serves.x"],
];

/** The client-visible events of a path, and the codes of the invariants that the path violates. */
function outcomeOf(system: ObservableSystem, path: readonly string[]) {
  const { replay, steps, violations } = verifyPath(system, path, invariantsFor(system));
  assertEquals(replay.impossible, undefined);
  const seen = steps.flatMap(({ events }) => events).flatMap((event) => {
    if (event.kind === "commit-acked") return [`${event.txn} acknowledged`];
    return event.kind === "read" ? [`${event.page} read at LSN ${event.lsn}`] : [];
  });
  return { seen, violated: violations.map(({ invariant }) => invariant.code) };
}

describe("a commit on four of six segments survives the loss of an AZ and one more disk, but not two", () => {
  const committed = commitsOn("b1 b2 c1 c2");

  it("a commit is read back after the loss of an AZ and one more disk, and writes continue", () => {
    const path = [
      ...[...committed, "reader.drops.x", ...readBack(each("b3 c3 c4", "learns.1.from.b1"))],
      ...["newWriter.allocates", ...each(REPAIRED, "stores.3"), ...each(REPAIRED, "acks.3")],
    ];
    assertEquals(outcomeOf(systemOfScope("az-plus-one"), path), {
      seen: ["T1 acknowledged", "x read at LSN 1", "T2 acknowledged"],
      violated: [],
    });
  });

  describe("losing an AZ and two more disks can lose a commit, and the database then refuses to reopen", () => {
    const bounds: Bounds = {
      ...storageScopes["az-plus-one"]!.bounds,
      destroyed: [["b1", "b2", "c1", "c2"]],
    };
    const system = observableStorage(storageSystem("az-plus-two", bounds));

    it("a commit is reported as lost if all four segments that held it were in a lost AZ and two more lost disks", () => {
      assertEquals(outcomeOf(system, [...committed, "disks.b1.b2.c1.c2.are.destroyed"]).violated, [
        "D1c",
      ]);
    });

    it("after the loss of an AZ and two more disks, no repair starts and no recovery opens the volume", () => {
      const { complete, charts } = explore(system);
      const unreached = charts.flatMap(({ machine, unreached }) =>
        unreached.map((state) => `${machine} ${state}`)
      );
      const awaited = ["membership joint", "recovery collecting"];
      assertEquals([complete, awaited.filter((state) => !unreached.includes(state))], [true, []]);
    });
  });
});

Deno.test("a repair completes although a recovery has fenced the survivors, and each lacks a record", () => {
  const { bounds } = storageScopes["az-plus-one-idle"]!;
  const system = storageSystem("fenced", {
    ...bounds,
    workload: [[{ pg: "p1" }, { pg: "p1", commits: "T1" }]],
    lal: 2n,
    recovery: { attempts: 1, writer: "dead", workload: [] },
  });
  const newcomers = "a3 a4 c4";
  const path = [
    ...[
      "volume.creates",
      "writer.allocates",
      "b1.stores.1",
      "b2.stores.2",
      "disks.c1.are.destroyed",
    ],
    ...["recovery.starts", ...each("b1 b2 c2", "enters.epoch.2"), "disks.a1.a2.are.destroyed"],
    "membership.repairs.without.a1.a2.c1.at.epoch.1",
    ...each(newcomers, "learns.1.from.b1"),
    ...each(newcomers, "learns.2.from.b2"),
    ...each(newcomers, "is.fenced.by.the.repair"),
  ];
  const fenced = walkPath(system, path).at(-1)!.after;
  assertEquals(["b1", "b2", "c2"].map((one) => fenced.local(one).context.hotLog.length), [1, 1, 0]);
  assertThrows(() => walkPath(system, [...path, "b1.learns.2.from.b2"]), Error, "cannot happen");
  const { after } = walkPath(system, [...path, "membership.goes.on.without.a1.a2.c1.at.epoch.2"])
    .at(-1)!;
  assertEquals(after.local("membership").matches("stable"), true);
});

Deno.test("a commit acknowledged by only three of six segments can be lost with an AZ and one more disk", () => {
  const system = systemOfScope("az-plus-one", mutantNamed("ack-at-three"));
  const { seen, violated } = outcomeOf(system, [...commitsOn("b2 c1 c2"), ...readBack([])]);
  assertEquals(seen, ["T1 acknowledged", "x read at LSN 0"]);
  assertEquals(violated.includes("D1a"), true);
});

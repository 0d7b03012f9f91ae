import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { walkPath } from "../../model/checker/mod.ts";
import { defineInvariant, type Invariant, Unknown } from "../monitor/mod.ts";
import { agreedAlarms } from "../testing/one_judge.ts";
import { modelProperties } from "./properties.ts";
import { systemOfScope } from "./scopes.ts";
import { verify, verifyPath } from "./verify.ts";

const MINE = { id: "mine", statement: "Mine." };

function alarmsOn(scope: string, path: string, invariant: Invariant): string[] {
  const system = systemOfScope(scope);
  const properties = modelProperties(system, [invariant]);
  return agreedAlarms(system, properties, walkPath(system, path.split(" ")), [invariant]);
}

describe("a user's invariant sees the same facts in a search as on the trace", () => {
  it("a user's invariant can tell a loss before VDL reached a record from a later one", () => {
    const invariant = defineInvariant(MINE, {
      scl: ({ holders, log }) => holders.passesAfterLossesAboveVdl(log.position(1n), () => false),
    });
    const stored = "volume.creates writer.allocates a1.stores.1 c1.stores.1";
    const lost = "disks.a1.are.destroyed b1.stores.1";
    assertEquals(alarmsOn("empty-disk", `${stored} a1.acks.1 c1.acks.1 ${lost}`, invariant), []);
    assertEquals(alarmsOn("empty-disk", `${stored} ${lost}`, invariant), ["mine violated"]);
  });

  it("a user's invariant gets names in sorted order, whichever came first", () => {
    const invariant = defineInvariant(MINE, {
      "instance-status"({ lifecycle }) {
        const names: string[] = [];
        lifecycle.eachInstance((name) => names.push(name) > 0);
        return names.join() === names.toSorted().join();
      },
    });
    const path = "cluster.is.created cluster.settles i2.is.added i1.is.added i2.joins";
    assertEquals(alarmsOn("life-instances", path, invariant), []);
  });

  it("a user's invariant sees the facts of a deleted volume that a line still names", () => {
    const invariant = defineInvariant(MINE, {
      usage: ({ line, backtracks }) => !line.writer.fork || backtracks.last() !== undefined,
    });
    const path = "v1.is.created v1.writes v1.reads.p1 v1.writes v1.goes.back.to.1 v1.is.deleted";
    assertEquals(alarmsOn("clone-rewound", path, invariant), []);
  });

  it("a user's invariant that still waits for a line at the end is unknown", () => {
    const invariant = defineInvariant(MINE, { vdl: () => true }, () => new Unknown("it waits"));
    assertThrows(() => verify("tiny", { invariants: [invariant] }), Error, "it waits");
    const { unknown } = verifyPath(systemOfScope("tiny"), ["volume.creates"], [invariant]);
    assertEquals(unknown.map(({ undecided }) => undecided?.reason), ["it waits"]);
  });
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { walkPath } from "../../checker/mod.ts";
import { engine } from "./engine.ts";
import { engineIn, geometryIn, growthMachines, growthScopes, growthSystem } from "./system.ts";

const { bounds } = growthScopes["growth"]!;
const OPEN = ["volume.creates", "writer.opens"];
const GROWN = [...OPEN, "volume.grows.at.epoch.1", "writer.learns"];

const after = (system: ReturnType<typeof growthSystem>, ...path: readonly string[]) =>
  walkPath(system, path).at(-1)!.after;
const can = (...path: readonly string[]) => {
  try {
    return walkPath(growthSystem("growth", bounds), path).length === path.length;
  } catch {
    return false;
  }
};

describe("a volume grows one protection group at a time up to its size limit, and keeps its data in a crash", () => {
  it("a volume grows by one protection group at a time, and the new group's pages are writable only afterwards", () => {
    assertEquals([can(...OPEN, "writer.writes.b"), can(...OPEN, "writer.writes.c")], [true, false]);
    const state = after(growthSystem("growth", bounds), ...GROWN, "writer.writes.c");
    assertEquals(geometryIn(state), { epoch: 2, groups: 2 });
    assertEquals(engineIn(state, "writer").log.map(({ pg }) => pg), ["p2"]);
  });

  it("a volume grows only once for a duplicated growth request", () => {
    const twice = growthSystem("twice", growthScopes["growth-twice"]!.bounds);
    const path = [...GROWN, "volume.grows.at.epoch.2"];
    assertEquals(geometryIn(after(twice, ...path)), { epoch: 3, groups: 3 });
    assertEquals(can(...GROWN, "volume.grows.at.epoch.1"), false);
  });

  it("a volume rejects growth only at its size limit, and still accepts writes to its existing pages", () => {
    const refused = "writer.is.refused.more";
    assertEquals([can(...OPEN, refused), can(...GROWN, refused)], [false, true]);
    assertEquals(can(...GROWN, refused, "writer.writes.c"), true);
    assertEquals(can(...GROWN, refused, "writer.writes.e"), false);
    assertEquals(can(...GROWN, refused, "writer.crashes", "writer.opens"), true);
  });

  it("a volume that has grown keeps its added protection groups and its log records after the writer crashes", () => {
    const path = [...GROWN, "writer.writes.a", "writer.writes.c", "writer.crashes", "writer.opens"];
    const { log, groups } = engineIn(after(growthSystem("growth", bounds), ...path), "writer");
    assertEquals([log.length, groups], [2, 2]);
  });

  it("if a mutant lets the writer write to a protection group that does not exist yet, a crash loses that write", () => {
    const machines = growthMachines(bounds);
    const early = engine(bounds.pagesPerGroup).provide({ guards: { isPlaced: () => true } });
    const system = growthSystem("early", bounds, { ...machines, engine: early });
    const path = [...OPEN, "writer.writes.c"];
    assertEquals(engineIn(after(system, ...path), "writer").log.length, 1);
    const crashed = after(system, ...path, "writer.crashes", "writer.opens");
    assertEquals(engineIn(crashed, "writer").log, []);
  });
});

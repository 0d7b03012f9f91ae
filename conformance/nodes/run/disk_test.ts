import { assert, assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { SimulatedDisk } from "./disk.ts";

/** What a file can hold after a power cut that follows some writes. The first write is synced. */
function outcomesOf(...writes) {
  const outcomes = Array.from({ length: 200 }, (_, tear) => {
    const disk = new SimulatedDisk();
    for (const [kind, ...records] of writes) disk.write({ kind, file: "f", records });
    disk.sync("f", 1);
    disk.cutPower(tear);
    return disk.files.f.join();
  });
  return [...new Set(outcomes)].sort();
}

it("a power cut keeps the synced writes, and any prefix of the others", () => {
  assertEquals(outcomesOf(["append", 1], ["append", 2, 3]), ["1", "1,2", "1,2,3"]);
});

it("a power cut leaves a replaced file old or new, and never mixed", () => {
  assertEquals(outcomesOf(["append", 1], ["replace", 7, 8]), ["1", "7,8"]);
});

it("a power cut may tear a record that is text at any character", () => {
  assertEquals(outcomesOf(["append", "a"], ["append", "xyz"]), ["a", "a,x", "a,xy", "a,xyz"]);
});

it("a sync does not cover the writes after its start", () => {
  const disk = new SimulatedDisk();
  disk.write({ kind: "append", file: "f", records: [1, 2] });
  disk.sync("f", 1);
  assertEquals(disk.files.f, [1, 2]);
  assert(disk.cutPower(0).length > 0);
  assertEquals(disk.files.f, [1]);
});

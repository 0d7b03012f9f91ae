import { assert, assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { SCENARIOS, secondsOfEach, selectScenarios } from "./select.ts";

const namesOf = (...words: string[]) => selectScenarios(words).map(({ name }) => name);

describe("`drive --only` selects scenarios by name, by mechanism and by fault", () => {
  it("no two scenarios have the same name, and all are selected by default", () => {
    assertEquals(new Set(SCENARIOS.map(({ name }) => name)).size, SCENARIOS.length);
    assertEquals(selectScenarios(), SCENARIOS);
  });

  it("the groups for power cuts, disk faults and damage hold the scenarios named after them", () => {
    const matching = (pattern: RegExp) =>
      namesOf("named", "random").filter((one) => pattern.test(one));
    assertEquals(namesOf("power-cuts"), matching(/^(random-)?power-cut/));
    assertEquals(namesOf("disk-faults"), matching(/^disk-full|^sync-fails|disk-faults/));
    assertEquals(namesOf("damaged-files"), matching(/damage/));
  });

  it("the group for partitions has isolation and every kind of partition, and no plain crash", () => {
    const names = namesOf("partitions");
    const wanted = ["old-writer-returns", "writer-in-the-minority", "partial-partition"];
    for (const name of [...wanted, "writer-cannot-send", "random-partitions"]) {
      assert(names.includes(name), name);
    }
    assert(!names.includes("node-down"));
  });

  it("scenarios run once and in the suite's order, however they are named", () => {
    assertEquals(namesOf("az-down", "node-down", "az-down"), ["node-down", "az-down"]);
  });

  it("a misspelt group of scenarios is an error that suggests the right name", () => {
    assertThrows(() => namesOf("power-cut"), Error, "power-cuts");
  });

  it("only the random scenarios share the time of `--seconds`", () => {
    assertEquals(
      secondsOfEach(selectScenarios(["named", "random-clones", "random-damage"]), 30),
      15,
    );
  });
});

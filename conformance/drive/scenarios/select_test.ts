import { assert, assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { SCENARIOS, selectScenarios } from "./select.ts";

const namesOf = (...words: string[]) => selectScenarios(words).map(({ name }) => name);

describe("`drive --only` selects scenarios by name, by mechanism or by kind of fault", () => {
  it("no two scenarios have the same name, and all are selected by default", () => {
    assertEquals(new Set(SCENARIOS.map(({ name }) => name)).size, SCENARIOS.length);
    assertEquals(selectScenarios(), SCENARIOS);
  });

  it("selecting `power-cuts`, `disk-faults` or `damaged-files` picks the scenarios of that kind", () => {
    const matching = (pattern: RegExp) =>
      namesOf("named", "random").filter((one) => pattern.test(one));
    assertEquals(
      namesOf("power-cuts"),
      matching(/^(random-)?power-cut|^slow-syncs|^crash-states/),
    );
    assertEquals(
      namesOf("disk-faults"),
      matching(/^disk-full|^sync-fails|failed-sync|disk-faults/),
    );
    assertEquals(
      namesOf("interruptions"),
      matching(/^crash-during|interruptions|^catch-up-(at|sample)/),
    );
    assertEquals(namesOf("damaged-files"), matching(/damage/));
  });

  it("selecting `partitions` picks the scenarios with any kind of network partition, and no plain crash", () => {
    const names = namesOf("partitions");
    for (const name of ["writer-in-the-minority", "partial-partition", "random-partitions"]) {
      assert(names.includes(name), name);
    }
    assert(!names.includes("node-down"));
  });

  it("selected scenarios run once each and in a fixed order, even if listed twice or out of order", () => {
    assertEquals(namesOf("az-down", "node-down", "az-down"), ["node-down", "az-down"]);
  });

  it("a misspelt category of scenarios is an error that suggests the right name", () => {
    assertThrows(() => namesOf("power-cut"), Error, "power-cuts");
  });

  it("`--skip` leaves out scenarios by the words of `--only`, and rejects a misspelt word", () => {
    const names = selectScenarios(["power-cuts"], ["random", "power-cut-under-load"]);
    const wanted = namesOf("power-cuts").filter((one) => !/random|under-load/.test(one));
    assertEquals(names.map(({ name }) => name), wanted);
    assertThrows(() => selectScenarios(undefined, ["power-cut"]), Error, "power-cuts");
  });
});

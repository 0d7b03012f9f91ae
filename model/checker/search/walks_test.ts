import * as fc from "fast-check";
import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { dieHard } from "../examples/die_hard.ts";
import { diningPhilosophers } from "../examples/dining_philosophers.ts";
import { ModelError } from "../system/model_error.ts";
import type { GlobalState } from "../system/system.ts";
import { plainWalk, printState } from "../testing/plain_search.ts";
import { smallExamples, withoutSymmetry } from "../testing/systems.ts";
import { randomWalk, walkPath } from "./walks.ts";
import { sample } from "../testing/sample_size.ts";

describe("stepping through a model behaves like the XState library, and takes only steps that are possible", () => {
  it("random and scripted runs of a model are deterministic, and visit the same states as XState itself", async () => {
    const cases = fc.tuple(
      fc.constantFrom(...smallExamples.map(withoutSymmetry)),
      fc.array(fc.nat(99), { maxLength: 25 }),
    );
    await fc.assert(
      fc.property(cases, ([system, choices]) => {
        const transitions = randomWalk(system, choices);
        const path = transitions.map(({ move }) => move.name);
        const print = (state: GlobalState) => {
          const locals = Object.keys(system.actors).map((name) => [name, state.local(name)]);
          return printState({ actors: Object.fromEntries(locals), sent: {} });
        };
        const plain = plainWalk(system, path).map((state) => printState({ ...state, sent: {} }));
        for (const walked of [transitions, randomWalk(system, choices), walkPath(system, path)]) {
          assertEquals(walked.map(({ before }) => print(before)), plain.slice(0, -1));
          assertEquals(walked.map(({ after }) => print(after)), plain.slice(1));
        }
      }),
      { seed: 20267, numRuns: sample(12, 60) },
    );
  });

  it("a random run of a model ends at a deadlock, and a scripted run rejects an impossible step", () => {
    const walked = randomWalk(withoutSymmetry(diningPhilosophers(2)), [0, 1, 0, 0, 0]);
    const names = walked.map(({ move }) => move.name);
    assertEquals(names, ["philosopher1.takes.fork1", "philosopher2.takes.fork2"]);
    assertThrows(
      () => walkPath(dieHard, ["fill.big", "drink.big"]),
      ModelError,
      'Step 2 of the path, "drink.big", cannot happen there',
    );
  });
});

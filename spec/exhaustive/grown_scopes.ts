import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type DesignDefinition, designOf } from "../designs/definition.ts";
import { whyNotIn } from "../search/design_scopes.ts";
import { additionsOf, GROWN_MECHANISMS, nameOfGrown } from "../designs/sizes.ts";
import { agreedAlarmsOnWalks } from "../testing/one_judge.ts";
import { Random } from "../../model/checker/mod.ts";

const SAFE_SHAPES: readonly DesignDefinition[] = [
  { name: "aurora" },
  { name: "full-and-tail", write: "4/all|3/full", read: "3/all&1/full" },
  { name: "three-of-four", copies: [2, 2], write: 3, read: 2 },
  { name: "two-of-three", copies: [1, 1, 1], write: 2, read: 2 },
  { name: "uneven", copies: [2, 2, 1], write: 3, read: 3 },
];

const SCOPES = 40;

describe("a safe design violates nothing in a drawn scope, in the search and on the trace", () => {
  for (const [seed, definition] of SAFE_SHAPES.entries()) {
    it(`random walks of grown scopes violate nothing with the shape ${definition.name}`, () => {
      const design = designOf(definition);
      const random = new Random(seed);
      const pick = <T>(items: readonly T[]) => items[Math.floor(random.fraction() * items.length)]!;
      for (let drawn = 0; drawn < SCOPES;) {
        const mechanism = pick(GROWN_MECHANISMS);
        const added = Array.from(
          { length: pick([1, 2, 3, 4]) },
          () => pick(additionsOf(mechanism)),
        );
        const scope = nameOfGrown({ mechanism, added });
        if (whyNotIn(scope, design)) continue;
        assertEquals(agreedAlarmsOnWalks(scope, design, 2, drawn++), [], scope);
      }
    });
  }
});

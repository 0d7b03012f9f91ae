import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import fc from "fast-check";
import { examples } from "../testing/runs.ts";
import { histories } from "../testing/simulators/branching_store.ts";
import { alarmsOn, verdictsOn } from "../testing/verdicts.ts";

const joined = (lines: readonly string[]) => `${lines.join("\n")}\n`;

describe("random histories of writes, clones, deletions, backtracks, restores and recoveries", () => {
  it("violate no invariant and leave none unknown", () => {
    fc.assert(
      fc.property(histories, ({ lines }) => assertEquals(alarmsOn(joined(lines)), [])),
      { numRuns: examples(3000, 300), seed: 1 },
    );
  });

  it("are violated at every read that is falsified", () => {
    fc.assert(
      fc.property(histories, fc.nat(), ({ lines, reads }, choice) => {
        for (const { index, falsified } of reads) {
          const read = falsified[choice % falsified.length]!;
          const verdicts = verdictsOn(joined([...lines.slice(0, index), read]));
          assert(verdicts.some(({ found }) => found?.line === index + 1), `missed: ${read}`);
        }
      }),
      { numRuns: examples(600, 60), seed: 1 },
    );
  });
});

/**
 * Tests of the monitor against random histories whose logs branch.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import * as fc from "fast-check";
import { histories } from "../simulators/branching_store.ts";
import { alarmsOn, verdictsOn } from "../verdicts.ts";

const joined = (lines: readonly string[]) => `${lines.join("\n")}\n`;

/** Defines the tests for `count` correct histories, and a fifth as many with falsified reads. */
export function testBranchingHistories(count: number): void {
  describe("the monitor accepts correct random histories of clones and backtracks, and catches falsified reads", () => {
    it("the monitor raises no alarm on correct histories with clones, backtracks and restores", async () => {
      await fc.assert(
        fc.property(histories, ({ lines }) => assertEquals(alarmsOn(joined(lines)), [])),
        { numRuns: count, seed: 1 },
      );
    });

    it("the monitor catches every falsified read in histories with clones and backtracks", async () => {
      await fc.assert(
        fc.property(histories, fc.nat(), ({ lines, reads }, choice) => {
          for (const { index, falsified } of reads) {
            const read = falsified[choice % falsified.length]!;
            const verdicts = verdictsOn(joined([...lines.slice(0, index), read]));
            assert(verdicts.some(({ found }) => found?.line === index + 1), `missed: ${read}`);
          }
        }),
        { numRuns: Math.ceil(count / 5), seed: 1 },
      );
    });
  });
}

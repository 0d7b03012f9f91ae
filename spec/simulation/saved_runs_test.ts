import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { print } from "../../traces/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { alarmsOn } from "../testing/verdicts.ts";
import type { Draw } from "./draws.ts";
import { replayDraw } from "./swarm.ts";
import azLost from "./testdata/az_lost_during_a_replacement.json" with { type: "json" };
import emptyClone from "./testdata/clone_without_its_data.json" with { type: "json" };
import deadMembers from "./testdata/handover_to_dead_members.json" with { type: "json" };
import lateTruncation from "./testdata/truncation_reaches_a_newcomer.json" with { type: "json" };

/** The violated invariants of a saved run, and then a broken rule of the proof or a stall. */
function problemsOf({ simulation, path }: typeof azLost, mutant?: string): string[] {
  const options = { mutant: mutant === undefined ? mutant : mutantNamed(mutant) };
  const { lines, failure } = replayDraw(simulation as Draw, path, options);
  const alarms = alarmsOn(lines.map((line) => `${print(line)}\n`).join(""));
  return failure ? [...alarms, failure.property] : alarms;
}

describe("schedules that once broke the model end well, and fail again with their fault put back", () => {
  it("a commit survives if AZ+1 is destroyed among the members that are about to take over", () => {
    assertEquals(problemsOf(deadMembers), []);
    assertEquals(
      problemsOf(deadMembers, "handover-to-dead-members"),
      ["D1c violated", "hand-over-to-the-living"],
    );
  });

  it("a clone does not open before its full segments have every record up to the fork point", () => {
    assertEquals(problemsOf(emptyClone), []);
    assertEquals(
      problemsOf(emptyClone, "clone-without-its-data"),
      ["K6 violated", "share-the-fork-point"],
    );
  });

  it("a new segment does not take over while an outdated truncation can reach it", () => {
    assertEquals(problemsOf(lateTruncation), []);
    assertMatch(
      problemsOf(lateTruncation, "no-truncation-for-collected-records").join(),
      /D1a violated.*catch-up-with-a-read-quorum/,
    );
  });

  it("commits resume when an AZ is destroyed during the replacement of a destroyed disk", () => {
    assertEquals(problemsOf(azLost), []);
    assertEquals(problemsOf(azLost, "change-needs-a-write-quorum"), ["progress"]);
  });
});

import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { print } from "../../traces/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { alarmsOn } from "../testing/verdicts.ts";
import type { Draw } from "./draws.ts";
import { replayDraw } from "./swarm.ts";
import azLost from "./testdata/az_lost_during_a_replacement.json" with { type: "json" };
import lateTruncation from "./testdata/truncation_reaches_a_newcomer.json" with { type: "json" };

/** The violations and the stall of a saved run, and the first step that cannot happen. */
function replay({ simulation, path }: typeof azLost, mutant?: string) {
  const options = { mutant: mutant === undefined ? mutant : mutantNamed(mutant) };
  const { lines, skipped: [first], failure } = replayDraw(simulation as Draw, path, options);
  const alarms = alarmsOn(lines.map((line) => `${print(line)}\n`).join(""));
  return { problems: [...alarms, failure?.property].join(), ruledOut: first && path[first - 1] };
}

describe("schedules that once broke the model's changes of members now end well", () => {
  it("a new storage copy does not take over while an outdated log truncation can reach it", () => {
    assertEquals(replay(lateTruncation), { problems: "", ruledOut: "deliver v1 p1>a1:enter3" });
    assertMatch(
      replay(lateTruncation, "no-truncation-for-collected-records").problems,
      /D1a violated/,
    );
  });

  it("commits resume when an AZ is destroyed during the replacement of a destroyed disk", () => {
    assertEquals(replay(azLost), { problems: "", ruledOut: undefined });
    assertEquals(replay(azLost, "change-needs-a-write-quorum").problems, "progress");
  });
});

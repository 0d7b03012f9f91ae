import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { FULL } from "./plan.ts";
import { formatStep, parseStep } from "./step_text.ts";
import type { ClusterStep } from "./steps.ts";

it("a step of the simulated cluster is parsed from the text that it is formatted as", () => {
  const read = { do: "read", volume: "v1", instance: "r1", page: "p1.0" } as const;
  const steps: Readonly<Record<string, ClusterStep>> = {
    "destroy a1,b2": { do: "destroy", nodes: ["a1", "b2"] },
    "backtrack v2 17": { do: "backtrack", volume: "v2", lsn: 17n },
    "poll v1 a1 b1": { do: "poll", volume: "v1", node: "a1", peer: "b1" },
    "read v1 r1 p1.0 a1": { ...read, source: "a1" },
    "read v1 r1 p1.0 any": { ...read, source: undefined },
  };
  for (const [text, step] of Object.entries(steps)) {
    assertEquals(formatStep(step), text);
    assertEquals(parseStep(text, FULL), step);
  }
});

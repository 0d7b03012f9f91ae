import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { FileCall } from "../../api/adapter.ts";
import { declarationsOf, diskStore } from "../../testing/stores.ts";
import type { Plan } from "../../schedule/plan.ts";
import type { Sample, TrialOutcome } from "../../schedule/sample.ts";
import { selectScenarios } from "../select.ts";
import { isDuring, stepText } from "../../schedule/step.ts";

const HAPPENED: TrialOutcome = { hasHappened: true, hasFailed: false };

/** Some calls of one kind on one kind of file, in order. */
function callsOf(name: string, path: string, count: number): FileCall[] {
  const changes = name === "write" || name === "sync";
  const call = { name, path, file: path, needsRoom: false, spansPages: false };
  return Array.from({ length: count }, (_, i) => ({ ...call, changes, number: i + 1 }));
}

/** The sample of a sweep on a store of one node, whose first watched operation has made `calls`. */
async function sampleOf(name: string, calls: readonly FileCall[], states: number, seed = 1) {
  const failed = () => ({ outcome: "failed" }) as const;
  const node = { name: "a", az: "a" };
  const hello = { nodes: [node], tolerates: { down: "none", wiped: "none" } } as const;
  const adapter = diskStore({}, { ...hello, connections: true });
  const store = await declarationsOf({ ...adapter, "intercept-call": failed, release: failed });
  const [scenario] = selectScenarios([name]);
  const [plan] = scenario!.plans(store, { seed }) as Plan[];
  return scenario!.sample!([{ plan: plan!, calls, requests: [] }], store, { seed, states });
}

/** The point of a trial, as `read(log) 2`. */
const pointOf = ({ steps }: Plan) =>
  stepText(steps.findLast(isDuring)!).match(/ at (\S+( \d+)?)/)![1]!;

/** Draws a sample to its end. Returns the plans that are still wanted when their turn comes. */
function tryAll(sample: Sample, outcomeOf: (plan: Plan) => TrialOutcome = () => HAPPENED): Plan[] {
  const tried: Plan[] = [];
  for (let round = sample.draw(); round.length > 0; round = sample.draw()) {
    for (const plan of round) {
      if (!sample.isWanted(plan)) continue;
      tried.push(plan);
      sample.note(plan, outcomeOf(plan));
    }
  }
  return tried;
}

describe("a sweep draws its trials from the points that it has watched", () => {
  const calls = [...callsOf("read", "log", 50), ...callsOf("read", "index", 1)]
    .concat(callsOf("open", "log", 1));

  it("a sweep takes each kind of call on each kind of file before it takes any twice", async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const points = tryAll(await sampleOf("failed-calls-of-recovery", calls, 3, seed)).map(
        pointOf,
      );
      assertEquals(points.sort(), ["open(log) 1", "read(index) 1", "read(log) 1"]);
    }
  });

  it("of many calls of one kind, a sweep takes the first, the last, and the second to the fourth", async () => {
    const sample = await sampleOf("failed-calls-sample", callsOf("read", "log", 50), 100);
    assertEquals(tryAll(sample).map(pointOf), [1, 50, 2, 3, 4].map((n) => `read(log) ${n}`));
  });

  it("after a failure, a sweep leaves that kind of call alone, and tries the others", async () => {
    const sample = await sampleOf("failed-calls-of-recovery", calls, 100);
    const outcomeOf = (plan: Plan) => ({ ...HAPPENED, hasFailed: /read/.test(pointOf(plan)) });
    const points = tryAll(sample, outcomeOf).map(pointOf);
    const reads = points.filter((point) => point.startsWith("read"));
    assertEquals(reads.sort(), ["read(index) 1", "read(log) 1"]);
    assert(points.length > 3, `${points}`);
  });

  it("a power cut follows a failed sync of a folder that the store has ignored", async () => {
    const [call] = callsOf("sync", ".", 1);
    const endingsAfter = async (reaction: "refused" | "ignored a sync") => {
      const hit = { call: call!, fault: "error-once", reaction };
      const sample = await sampleOf("failed-calls-of-commits", [call!], 1);
      return tryAll(sample, () => ({ ...HAPPENED, hit })).map(({ steps }) =>
        stepText(steps.at(-1)!)
      );
    };
    assertEquals(await endingsAfter("refused"), ["crash all"]);
    assertEquals(await endingsAfter("ignored a sync"), [
      "crash all",
      "cut-power all",
      "cut-power all",
    ]);
  });

  it("a sweep draws further trials if most did not happen, and counts both", async () => {
    const writes = ["log", "index", "table"].flatMap((path) => callsOf("write", path, 5));
    const sample = await sampleOf("overlaps-of-maintenance", writes, 8);
    const happensAt = (plan: Plan) => /table/.test(pointOf(plan));
    const tried = tryAll(sample, (plan) => ({ hasHappened: happensAt(plan), hasFailed: false }));
    assertEquals(tried.filter(happensAt).length, 4);
    assertEquals([sample.counts.tried, sample.counts.happened], [tried.length, 4]);
    assert(tried.length > 8);
  });
});

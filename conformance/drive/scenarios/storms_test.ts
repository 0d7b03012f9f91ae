import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Adapter } from "../api/adapter.ts";
import type { Bug } from "../testing/memory/behaviour.ts";
import type { Plan } from "../schedule/plan.ts";
import { stepText } from "../schedule/step.ts";
import { declarationsOf, diskStore, logStore, resultOf, runOf } from "../testing/stores.ts";
import { selectScenarios } from "./select.ts";

/** A store that commits nothing for some milliseconds after a node is isolated or paused. */
function storeWithTakeovers(duration: number): Adapter {
  const store = diskStore({}, { recoverySeconds: 60 }, ["isolate", "pause"]);
  let left = 0;
  const beginning = (fault: "isolate" | "pause") => (request: { readonly node: string }) => {
    left = duration;
    return store[fault]!(request);
  };
  return {
    ...store,
    isolate: beginning("isolate"),
    pause: beginning("pause"),
    transact: (request) => left > 0 ? { outcome: "failed" } : store.transact(request),
    tick(request) {
      left -= request.ms;
      return store.tick!(request);
    },
  };
}

describe("the storms of a replicated store", () => {
  it("each round of elections ends by healing all nodes, whichever node has begun its last election", async () => {
    const store = await declarationsOf(logStore(undefined, {}, ["hold-traffic"]));
    const capabilities = [...store.capabilities, "intercept-message"];
    const [elections] = selectScenarios(["storm-of-elections"]);
    const plans = elections!.plans({ ...store, capabilities }, { seed: 1, runs: 10 }) as Plan[];
    const text = plans.flatMap(({ steps }) => steps).map(stepText).join("; ");
    const ends = text.match(/(?<=heal all-but-caller; takeover; )[^;]*/g);
    assertEquals(new Set(ends), new Set(["heal all"]));
  });

  it("a storm finds a member that has stopped following, which a quorum hides", async () => {
    const rulesOn = async (bug?: Bug) => {
      const store = logStore(bug, { trimsLogAfter: {} }, ["delay-traffic", "hold-traffic"]);
      return (await resultOf(store, "storm")).failure?.rules;
    };
    assertEquals(await rulesOn(), undefined);
    assertEquals(await rulesOn("stops-following"), ["store-makes-progress"]);
  });

  it("a machine without the relay runs a storm of the other faults, and no storm of elections", async () => {
    const faults = [
      "isolate",
      "hold-traffic",
      "delay-traffic",
      "intercept-message",
      "release",
    ] as const;
    const untestable = Object.fromEntries(faults.slice(1, -1).map((name) => [name, "needs a tap"]));
    const store = diskStore({}, { untestable }, faults);
    const [storm, elections] = [
      await resultOf(store, "storm"),
      await resultOf(store, "storm-of-elections"),
    ];
    assertEquals([storm.verdict, storm.faults["hold-traffic"]], ["passed", undefined]);
    assertEquals([elections.verdict, elections.reason], ["unknown", "needs a tap"]);
  });

  it("all nodes but the writer return first, even if no node can name the writer by then", async () => {
    const schedule =
      "slow-sync all-but-writer; cut-power all; heal all-but-writer; wait 1; heal all";
    const restarts = (await runOf(logStore(undefined, {}, ["cut-power"]), schedule)).history.actions
      .filter(({ f, type }) => f === "restart" && type === "invoke");
    assertEquals(restarts.slice(0, 3).map(({ node }) => node), ["b", "c", "a"]);
  });

  it("a store that is slow at takeovers gets longer storms, and fewer of them", async () => {
    const runsWith = async (takeover: number) =>
      (await resultOf(storeWithTakeovers(takeover), "storm", { runs: 4 })).runs;
    assertEquals([await runsWith(0), await runsWith(2500)], [4, 2]);
  });
});

import { assert, assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { temporaryFolder } from "../../cli/file_system.ts";
import { Interrupted } from "../../cli/processes.ts";
import { diskStore, majorityStore, resultOf } from "../testing/stores.ts";
import { type Adapter, AdapterError, type Reply } from "../api/adapter.ts";
import { readPlan } from "./replay.ts";
import { Suite } from "../suite/suite.ts";
import { soak } from "./drawn.ts";
import type { Plan } from "../schedule/plan.ts";

/** A store whose maintenance lasts ten ticks, and ends with `onConflict` if a transaction comes. */
function contendedStore(onConflict: Reply["outcome"]): Adapter {
  const store = diskStore({}, { maintenance: ["rewrite"] });
  let ticksLeft = 0;
  let end: ((reply: Reply) => void) | undefined;
  return {
    ...store,
    maintain() {
      ticksLeft = 10;
      return new Promise<Reply>((resolve) => end = resolve);
    },
    transact(request) {
      end?.({ outcome: onConflict });
      return store.transact(request);
    },
    tick(request) {
      ticksLeft--;
      if (ticksLeft === 0) end?.({ outcome: "ok" });
      return store.tick!(request);
    },
  };
}

describe("a soak is one long run of a store under full load and repeated faults", () => {
  it("a soak lasts as long as asked, has many faults, and saves its whole history and its steps", async () => {
    await using out = await temporaryFolder();
    await using suite = await Suite.open(diskStore(), { seed: 1, out: out.path, keep: true });
    const { verdict, runs, commits, faults, folder } = await suite.test(soak(60));
    assertEquals([verdict, runs], ["passed", 1]);
    assert(commits > 2000 && faults.crash! >= 2 && faults["cut-power"]! >= 2);
    const lines = Deno.readTextFileSync(`${folder}/history.jsonl`).trim().split("\n");
    const events = lines.map((line) => JSON.parse(line));
    const appends = events.filter(({ type, value }) => type === "ok" && /append/.test(value));
    assertEquals(appends.length, commits);
    const seconds = appends.at(-1).time / 1e9;
    assert(seconds >= 60 && seconds < 70, `${seconds}`);
    const again = await suite.test(soak(60), { plans: [await readPlan(folder!)] });
    assertEquals(again.commits, commits);
  });

  it("an interrupted soak saves its history so far", async () => {
    await using out = await temporaryFolder();
    const stop = new AbortController();
    const onProgress = (text: string) => text.startsWith("soak, 1 of") && stop.abort();
    const options = { seed: 1, out: out.path, signal: stop.signal, onProgress };
    await using suite = await Suite.open(diskStore(), options);
    const folder = `${out.path}/disk-soak-1-unfinished`;
    await assertRejects(() => suite.test(soak(60)), Interrupted, folder);
    assert(Deno.readTextFileSync(`${folder}/history.jsonl`).includes('"ok"'));
  });

  it("a soak of ten minutes has disk faults, backtracks and clones", async () => {
    await using suite = await Suite.open(diskStore(), { seed: 1 });
    const [plan] = suite.plansOf(soak(600)) as Plan[];
    const verbs = plan!.steps.slice(0, plan!.steps.length / 2).map((step) => step.do);
    assertEquals(
      ["fill-disk", "fail-sync", "backtrack", "clone"].filter((one) => !verbs.includes(one)),
      [],
    );
  });

  for (const outcome of ["failed", "unknown"] as const) {
    const skip = ["backtrack", "clones", "members", "partitions", "disk-faults"];
    it(`a soak passes on a store whose maintenance ends as ${outcome} while clients work`, async () => {
      await using suite = await Suite.open(contendedStore(outcome), { seed: 1, skip });
      const { verdict, faults } = await suite.test(soak(30));
      assertEquals(verdict, "passed");
      assert(faults.maintain! > 0);
    });
  }

  it("a soak with an unknown verdict is not repeated, which would take longer than asked", async () => {
    const store = diskStore();
    let runs = 0;
    const refusing: Adapter = {
      ...store,
      crash: () => ({ outcome: "failed" }),
      reset(request) {
        runs++;
        return store.reset(request);
      },
    };
    await using suite = await Suite.open(refusing, { seed: 1 });
    assertEquals((await suite.test(soak(30))).verdict, "unknown");
    assertEquals(runs, 1);
  });

  it("a soak leaves out only the maintenance with which a known failure begins", async () => {
    const knownFailures = [{ kind: "loss", after: ["maintain:a", "wipe"], cause: "x" }] as const;
    const store = diskStore({}, { maintenance: ["a", "b"], knownFailures });
    await using suite = await Suite.open(store, { seed: 1 });
    const [plan] = suite.plansOf(soak(600)) as Plan[];
    assertEquals(new Set(plan!.steps.flatMap(({ operation }) => operation ?? [])), new Set(["b"]));
  });

  it("a soak of two seconds finds a store that does not sync its commits", async () => {
    await using suite = await Suite.open(diskStore({ unsynced: ["commit"] }), { seed: 1 });
    assertEquals((await suite.test(soak(2))).failure?.rules[0], "commit-is-never-lost");
  });
});

describe("`drive` can pad the values that it writes, and checks the padding", () => {
  /** A store that keeps each padded value as `stored` returns it. */
  function textStore(stored: (padded: string, value: number) => string): Adapter {
    const store = majorityStore();
    const texts = new Map<number | string, string>();
    return {
      ...store,
      async transact(request) {
        for (const [kind, , value, padded] of request.operations) {
          if (kind === "append") texts.set(value, stored(padded!, value));
        }
        const { reads, ...reply } = await store.transact(request);
        return { ...reply, reads: reads!.map((list) => list.map((one) => texts.get(one)!)) };
      },
    };
  }
  const resultWith = (store: Adapter) =>
    resultOf(store, "concurrent-commits", { workload: { valueSize: 500 } });

  it("a store that returns each padded value unchanged passes", async () => {
    const sizes = new Set<number>();
    const store = textStore((padded) => {
      sizes.add(padded.length);
      return padded;
    });
    assertEquals([(await resultWith(store)).verdict, [...sizes]], ["passed", [500]]);
  });

  it("one changed byte in the padding of one value is a violation", async () => {
    const store = textStore((padded, value) => value === 5 ? `${padded.slice(0, -1)}!` : padded);
    const { failure } = await resultWith(store);
    assert(failure!.rules.includes("values-appear-once"));
    assert(JSON.stringify(failure!.values).includes("corrupt-5"));
  });

  it("an adapter that drops the padding is an error, and not a pass", async () => {
    await assertRejects(() => resultWith(majorityStore()), AdapterError, "returns no padding");
  });
});

import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type Hello, NEEDS_ROOT, type Store } from "../api/adapter.ts";
import { FAULTS, needsData, requestOf } from "../faults/of_nodes.ts";
import { hasRole, NodeLayout, nodeSetText } from "../schedule/node_sets.ts";
import type { Plan } from "../schedule/plan.ts";
import { faultsIn, isInjection, partsOf, type Step, stepText } from "../schedule/step.ts";
import { STEPS, whyUnsupported } from "../steps/mod.ts";
import { Suite, type SuiteOptions } from "../suite/suite.ts";
import { declarationsOf, diskStore, resultOf, runOfPlan } from "../testing/stores.ts";
import { DRAWN } from "./drawn.ts";

const SINGLE = {
  nodes: [{ name: "a", az: "a" }],
  tolerates: { down: "none", wiped: "none" },
} as const;

/** A store in real time that declares everything. It is never run. */
const FULL_STORE: Store = {
  ...await declarationsOf(
    diskStore(
      {},
      {
        tolerates: { down: "az", wiped: "az", reverted: "az" },
        trimsLogAfter: { commits: 20 },
        connections: true,
        deletes: true,
        bystander: true,
        versions: ["1", "2"],
      },
    ),
  ),
  capabilities: [
    ...FAULTS.map(requestOf),
    ...[...STEPS.verbs, ...STEPS.actions].flatMap(({ request }) => request ?? []),
    "writer",
  ],
};

function plansOn(store: Store, runs: number): Plan[] {
  return DRAWN.flatMap((scenario) => {
    const plans = scenario.plans(store, { seed: 1, runs });
    return typeof plans === "string" ? [] : plans;
  });
}

/** The plans of each drawn scenario that applies to a store in memory. */
async function drawn(hello: Partial<Hello>, runs: number, options: Partial<SuiteOptions> = {}) {
  const all = { seed: 1, runs, damageFiles: true, ...options };
  await using suite = await Suite.open(diskStore({}, hello), all);
  const plans = DRAWN.map((one) => suite.plansOf(one)).filter((one) => typeof one !== "string")
    .flat();
  return { store: suite.store, plans, steps: plans.flatMap(({ steps }) => steps) };
}

const textOf = ({ steps }: Plan) => steps.map(stepText).join("; ");

/** The steps of a storm for which its time is enough on a store that takes over in half a timeout. */
const STEPS_IN_A_STORM = 100;

const FULL_PLANS = plansOn(FULL_STORE, 120)
  .map((plan) => plan.seconds ? { ...plan, steps: plan.steps.slice(0, STEPS_IN_A_STORM) } : plan);

/** The stretches of the plans in which no step heals all nodes. */
const STRETCHES = FULL_PLANS.flatMap(({ steps }) => {
  const stretches: Step[][] = [[]];
  for (const step of steps) {
    if (stepText(step) === "heal all") stretches.push([]);
    else stretches.at(-1)!.push(step);
  }
  return stretches;
});

describe("in drawn schedules, anything may follow anything", () => {
  /** The pairs that need not meet, with the reason. */
  const APART = { "slow-disks": "only its own storm has the interceptor, which slows a whole run" };

  it("every pair of subjects meets before all nodes are healed, but for the listed pairs", () => {
    const subjectOf = new Map(
      STEPS.subjects.flatMap(({ name, verbs }) =>
        verbs.filter((verb) => verb.title || verb.mechanism || verb.name === "during")
          .map((verb) => [verb.name, name])
      ),
    );
    const met = new Set(STRETCHES.flatMap((steps) => {
      const names = [...new Set(steps.map((step) => subjectOf.get(step.do)))];
      return names.flatMap((one) => names.map((other) => `${one} ${other}`));
    }));
    const names = STEPS.subjects.filter(({ about }) => about.length > 0).map(({ name }) => name);
    const pairs = names.flatMap((one, i) => names.slice(i).map((other) => [one, other]));
    const apart = pairs.filter((pair) => !met.has(pair.join(" ")));
    assert(pairs.length > 100);
    assertEquals(apart.filter((pair) => !pair.some((name) => name in APART)), []);
  });

  it("every verb but those of sweeps and of a few stories is drawn", () => {
    const used = new Set(
      FULL_PLANS.flatMap(({ steps }) => steps.flatMap(partsOf)).map((one) => one.do),
    );
    assertEquals(
      STEPS.verbs.map(({ name }) => name).filter((name) => !used.has(name)),
      ["outlast", "cross-reads", "cut-from-storage", "watch"],
    );
  });

  it("faults hit the writer together with a follower, and nodes return one by one", () => {
    const texts = new Set(STRETCHES.flat().map(stepText));
    const hasAll = ["crash", "pause", "partition", "hold-traffic", "cut-power"]
      .every((fault) => texts.has(`${fault} writer+follower1`));
    assert(hasAll && texts.has("heal faulty3") && texts.has("heal all-but-faulty2"));
  });

  it("a failover comes under every kind of partition of the writer, with and without clients", () => {
    const texts = STRETCHES.map((steps) => steps.map(stepText).join("; "));
    for (const fault of ["isolate", "partition", "bridge", "block-in", "block-out"]) {
      assert(texts.some((text) => new RegExp(`${fault} writer;.*failover`).test(text)), fault);
    }
    assert(texts.some((text) => /writer;.*clients 0; failover/.test(text)));
    assert(texts.some((text) => /writer;.*burst \d+;.*(fail|take)over/.test(text)));
  });
});

describe("a drawn schedule follows from the seed and the store's declarations alone", () => {
  it("a machine that lacks some faults gets the same schedules, without those faults", async () => {
    const { plans } = await drawn({}, 2);
    const lacking = (await drawn({ untestable: { "fail-sync": NEEDS_ROOT } }, 2)).plans;
    const others = (plan: Plan) =>
      plan.steps.map(stepText).filter((one) => !one.includes("fail-sync"));
    assertNotEquals(lacking, plans);
    assertEquals(lacking.map(others), plans.map(others));
    assertNotEquals((await drawn({}, 2, { seed: 2 })).plans.map(textOf), plans.map(textOf));
  });

  it("a scenario applies with every seed, also if some of its episodes are impossible", () => {
    const store = { ...FULL_STORE, capabilities: ["crash", "restart", "writer"] };
    const scenario = DRAWN.find(({ name }) => name === "random-interruptions")!;
    const answers = Array.from(
      { length: 40 },
      (_, seed) => scenario.plans(store, { seed, runs: 1 }),
    );
    assertEquals(answers.filter((plans) => typeof plans === "string"), []);
  });

  it("a larger budget of runs begins with the schedules of a smaller one", async () => {
    const more = (await drawn({}, 4)).plans;
    assertEquals((await drawn({}, 2)).plans, more.filter((_, i) => i % 4 < 2));
  });

  it("a scenario is untested on a machine that lacks all faults of its subject", async () => {
    const store = diskStore({}, { untestable: { "cut-power": NEEDS_ROOT } });
    const { verdict, untested } = await resultOf(store, "random-power-cuts");
    assertEquals([verdict, untested], ["unknown", ["cut-power"]]);
  });
});

describe("a drawn schedule has only steps that the store supports", () => {
  it("every step is supported by a store of one or three nodes", async () => {
    for (const hello of [{}, SINGLE]) {
      const { store, steps } = await drawn(hello, 4);
      assertEquals(steps.filter((step) => whyUnsupported([step], store)).map(stepText), []);
    }
  });

  it("a fault that is undeclared or turned off is never drawn", async () => {
    const faultsOf = async (hello: Partial<Hello>, options?: Partial<SuiteOptions>) =>
      faultsIn((await drawn(hello, 6, options)).steps).map(({ name }) => name);
    const without = (all: string[], some: string[]) =>
      all.filter((one) => !some.includes(one)).sort();
    const every = await faultsOf({});
    const declared = await faultsOf({ survivesPowerCuts: false }, { damageFiles: false });
    assertEquals(without(every, declared), ["cut-power", "damage", "fail-sync"]);
    const chosen = await faultsOf({}, { skip: ["disk-faults"] });
    assertEquals(without(every, chosen), ["fail-sync", "fill-disk"]);
  });

  it("`--skip` with a mechanism leaves its operation out of every drawn schedule", async () => {
    const operations = ["failover", "backtrack", "clone"];
    const verbsWith = async (skip: readonly string[]) =>
      (await drawn({}, 4, { skip })).steps.flatMap(partsOf).map((step) => step.do);
    const [all, rest] = [await verbsWith([]), await verbsWith(["failover", "backtrack", "clones"])];
    assertEquals(operations.filter((verb) => all.includes(verb)), operations);
    assertEquals(operations.filter((verb) => rest.includes(verb)), []);
  });

  it("each of the 12 sets of an AZ and a node is wiped, on six nodes in three AZs", async () => {
    const nodes = ["a1", "a2", "b1", "b2", "c1", "c2"].map((name) => ({ name, az: name[0]! }));
    const { store, steps } = await drawn({ nodes, tolerates: { down: "az", wiped: "az+1" } }, 40);
    const layout = new NodeLayout(store);
    const wiped = steps.flatMap(({ do: verb, on }) =>
      verb === "wipe" && on?.kind === "losable" ? layout.select(on).join() : []
    );
    assertEquals(new Set(wiped).size, 12);
  });

  it("random-backtracks is skipped for a store that has marks but cannot backtrack", async () => {
    const { backtrack: _, ...store } = diskStore();
    const { verdict, reason } = await resultOf(store, "random-backtracks");
    assertEquals([verdict, reason], ["skipped", "the store has no backtrack"]);
  });

  it("a schedule names no mark and no volume that does not exist, if all its steps happen", async () => {
    const hello = { ...SINGLE, inheritsMarks: true, reusesNames: true };
    const skip = ["disk-faults", "interruptions"];
    for (const plan of (await drawn(hello, 3, { skip })).plans) {
      const { misses } = await runOfPlan(diskStore({}, hello), plan);
      const wrong = misses.filter(({ kind, step }) => kind === "impossible" && !isInjection(step));
      assertEquals(wrong.map(({ reason }) => reason), [], textOf(plan));
    }
  });

  it("the former writer gets faults, but not the first of a run, when there is no former writer", () => {
    const hitsFormer = (step: Step) => isInjection(step) && hasRole(step.on, "former-writer");
    const firstFaults = FULL_PLANS.flatMap(({ steps }) => steps.find(({ on }) => on) ?? []);
    assertEquals(firstFaults.filter(hitsFormer), []);
    assert(STRETCHES.flat().some(hitsFormer));
  });

  it("a fault that needs data is never drawn for a writer without data", async () => {
    const named = ["a-i", "b-i"].map((name) => ({ name, az: name[0]! }));
    for (const instances of [2, named]) {
      const onWriter = (await drawn({ instances }, 8)).steps.flatMap(partsOf)
        .filter(({ on }) => on && /^(former-)?writer$/.test(nodeSetText(on)));
      assert(onWriter.length > 0);
      assertEquals(faultsIn(onWriter).filter(needsData), []);
    }
  });

  it("the runs are drawn again once the writer turns out to be an instance", async () => {
    const { verdict, missed = {} } = await resultOf(
      diskStore({}, { instances: 1 }),
      "random-disk-faults",
      { runs: 6 },
    );
    assertEquals(
      [verdict, missed["fill-disk"], missed["fail-sync"]],
      ["passed", undefined, undefined],
    );
  });

  it("a removal of members never names an instance, which could not be added again", async () => {
    const instances = ["a-i", "b-i"].map((name) => ({ name, az: name[0]! }));
    const removed = (await drawn({ instances }, 8)).steps.filter((step) =>
      step.do === "remove-member"
    );
    assert(removed.length > 0);
    assertEquals(removed.filter(({ on }) => nodeSetText(on!) === "writer"), []);
  });
});

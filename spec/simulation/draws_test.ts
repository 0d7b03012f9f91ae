import { assert, assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { DEFAULT_STEPS, FAULTS, type Plan } from "../../model/simulation/mod.ts";
import { drawOf } from "./draws.ts";

const PLANS = Array.from({ length: 100 }, (_, nth) => drawOf(nth + 1).plan);

const FEATURES: Readonly<Record<string, (plan: Plan) => unknown>> = {
  "two groups": ({ groups }) => groups === 2,
  "six copies": ({ copies }) => copies === 6,
  tails: ({ tails, copies, coldLog }) => tails && copies === 6 && !coldLog,
  queues: ({ queues }) => queues,
  "cold logs": ({ coldLog }) => coldLog,
  backups: ({ backup }) => backup,
  gc: ({ gc }) => gc,
  idleness: ({ records }) => records,
  reads: ({ reads }) => reads,
  replicas: ({ replicas }) => replicas > 0,
  ...Object.fromEntries(FAULTS.map((fault) => [fault, ({ rates }: Plan) => rates[fault]])),
};

/** Backups need cold logs, which have no tail segments. Only six full segments can give up an AZ. */
const EXCLUSIVE = ["cold logs", "backups", "resize", "restore", "bucket", "clock", "twin"]
  .map((other) => `tails and ${other}`);

it("every pair of features and faults that can meet does so in the first 100 seeds of the swarm", () => {
  const features = Object.entries(FEATURES);
  const apart = features.flatMap(([one, hasOne], nth) =>
    features.slice(nth + 1)
      .filter(([, hasOther]) => !PLANS.some((plan) => hasOne(plan) && hasOther(plan)))
      .map(([other]) => `${one} and ${other}`)
  );
  assertEquals(apart, EXCLUSIVE);
});

it("the runs of the swarm that have no focus take over a third of its steps", () => {
  const stepsOf = (plans: readonly Plan[]) =>
    plans.reduce((sum, { steps = DEFAULT_STEPS }) => sum + steps, 0);
  const unfocused = PLANS.filter(({ ambushes }) => ambushes === undefined);
  assert(stepsOf(unfocused) > stepsOf(PLANS) / 3);
});

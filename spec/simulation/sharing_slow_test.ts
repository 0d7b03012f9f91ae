import { assert, assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import type { Plan } from "../../model/simulation/mod.ts";
import { cloneMutants } from "../mutants/clones.ts";
import type { RunOptions } from "./run.ts";
import { runPlan } from "./swarm.ts";

/** Volumes are cloned, rewound and deleted, and live long enough to collect their logs. */
const SHARING: Plan = {
  groups: 1,
  copies: 3,
  coldLog: true,
  pages: 2,
  lal: 5,
  gc: true,
  window: 2,
  reads: true,
  replicas: 0,
  load: 2,
  watched: true,
  outage: 30,
  rates: { clone: 40, backtrack: 20 },
};

function outcomesOf(plan: Plan, seeds: number, options: RunOptions = {}) {
  return Array(seeds).keys()
    .map((nth) => runPlan(plan, nth + 1, ({ path }) => path.length < 2000, options));
}

it("simulated runs with clones, crashes and repairs trigger every invariant of copy-on-write, and violate none", () => {
  const rates = { ...SHARING.rates, crash: 10, disk: 10, replacement: 15 };
  const outcomes = outcomesOf({ ...SHARING, rates }, 3).toArray();
  assertEquals(outcomes.flatMap(({ failure }) => failure?.why ?? []), []);
  const codes = Object.keys(outcomes[0]!.checks).filter((code) => code.startsWith("K"));
  assertEquals(codes.filter((code) => outcomes.every(({ checks }) => checks[code] === 0)), []);
});

for (const mutant of cloneMutants.filter(({ rule }) => rule.startsWith("layers."))) {
  it(`simulated runs with clones find the mutant ${mutant.name} within 20 seeds`, () => {
    assert(outcomesOf(SHARING, 20, { mutant, rules: false }).some(({ failure }) => failure));
  });
}

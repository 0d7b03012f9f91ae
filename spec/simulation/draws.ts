/**
 * What a swarm draws from a seed. Each run leaves out about half of the features and faults, and has
 * its own rates for the others: a bug that needs four recoveries in a row stays hidden in a run where
 * everything happens a little. Source: Groce et al., "Swarm Testing", ISSTA 2012.
 *
 * @module
 */
import fc from "fast-check";
import type { CloneBounds, ClonePlan } from "../../model/mod.ts";
import { FAULTS, type Plan } from "../../model/simulation/mod.ts";

/** The system of one run: the simulated cluster, or the page accounting of a family of clones. */
export type Draw = { readonly plan: Plan } | { readonly family: CloneBounds };

/** Each list begins with the value that a failing run is shrunk towards. */
const oneOf = fc.constantFrom;

/** Messages outnumber all other steps, so their faults get higher rates. */
const rates = fc.tuple(...FAULTS.map((fault) => {
  const scale = fault === "loss" || fault === "duplicate" ? 8 : fault === "partition" ? 3 : 1;
  return oneOf(0, 0, 0, 3, 15, 60, 250).map((rate) => [fault, rate * scale] as const);
})).map((all) => Object.fromEntries(all.filter(([, rate]) => rate > 0)));

const plans: fc.Arbitrary<Plan> = fc.record({
  groups: oneOf(1, 1, 2),
  copies: oneOf(3, 6),
  lal: oneOf(1, 2, 5, 12),
  gc: fc.boolean(),
  reads: fc.boolean(),
  replicas: oneOf(0, 0, 1, 2),
  pace: oneOf(100, 30, 8),
  gossip: oneOf(100, 20, 2),
  outage: oneOf(30, 120, 500),
  rates,
}, { noNullPrototype: true });

const members = fc.record({
  source: fc.nat(),
  workload: fc.array(fc.subarray(["p1", "p2"], { minLength: 1 }), { maxLength: 2 }),
  rewinds: fc.boolean(),
});

const families: fc.Arbitrary<CloneBounds> = fc
  .tuple(fc.array(members, { minLength: 2, maxLength: 4 }), fc.integer({ min: 1, max: 3 }))
  .map(([all, sharing]) => {
    const volumes = all.map(({ source, workload, rewinds }, nth): [string, ClonePlan] => [
      `v${nth + 1}`,
      { ...nth > 0 && { of: `v${source % nth + 1}` }, workload, ...rewinds && { rewinds } },
    ]);
    return { volumes: Object.fromEntries(volumes), sharing };
  });

/** The systems of a swarm. */
export const draws: fc.Arbitrary<Draw> = fc.noBias(fc.oneof(
  { weight: 11, arbitrary: plans.map((plan): Draw => ({ plan })) },
  { weight: 1, arbitrary: families.map((family): Draw => ({ family })) },
));

/** The system of a seed. */
export function drawOf(seed: number): Draw {
  return fc.sample(draws, { seed, numRuns: 1 })[0]!;
}

/** The smallest variant of the system of a seed that still fails, of at most so many that are tried. */
export function shrunkDraw(seed: number, fails: (draw: Draw) => boolean, most: number): Draw {
  let tried = 0;
  const holds = fc.property(draws, (draw) => tried++ > most || !fails(draw));
  return fc.check(holds, { seed, numRuns: 1 }).counterexample?.[0] ?? drawOf(seed);
}

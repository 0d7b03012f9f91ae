/**
 * The random systems that swarm testing generates from seeds. Each run omits about half of the
 * features and faults, and has its own rates for the rest, because a bug that needs four recoveries
 * in a row stays hidden when every fault occurs at a low rate. Source: Groce et al., "Swarm
 * Testing", ISSTA 2012.
 *
 * @module
 */
import fc from "fast-check";
import { type Ambush, type Fault, FAULTS, type Plan } from "../../model/simulation/mod.ts";
import { type AimedFault, type Focus, FOCUSES, SHORT_RUN } from "./focuses.ts";

/** The system of one run. */
export interface Draw {
  readonly plan: Plan;
}

/** Picks one of its arguments. A failing run is shrunk towards the first argument. */
const oneOf = fc.constantFrom;

/** The possible rates of a fault. Recoveries and membership changes matter most to the protocol. */
function ratesOf(fault: Fault): number[] {
  if (fault === "loss" || fault === "duplicate") return [0, 0, 100, 400];
  // An AZ must be given up before it can be taken back.
  if (fault === "resize") return [0, 0, 0, 0, 0, 100];
  // A volume must go back before it can go forward, so some runs need many backtracks.
  if (fault === "backtrack") return [0, 0, 0, 10, 60];
  const isCentral = fault === "failover" || fault === "kill" || fault === "replacement";
  return isCentral ? [0, 3, 10, 30] : [0, 0, 0, 3, 15];
}

const rates = fc
  .tuple(...FAULTS.map((fault) => oneOf(...ratesOf(fault)).map((rate) => [fault, rate] as const)))
  .map((all) => Object.fromEntries(all.filter(([, rate]) => rate > 0)));

const paces = fc.record({
  asleep: oneOf(0, 0, 4, 12),
  slow: oneOf(0, 0, 15),
  lossy: oneOf(0, 0, 8),
  behind: oneOf(0, 70, 100),
  risky: oneOf(0, 2, 8),
  spell: oneOf(100, 100, 400, 1500),
}, { noNullPrototype: true });

/** Long runs, in which any features and faults meet. */
const longRuns: fc.Arbitrary<Plan> = fc.record({
  groups: oneOf(1, 1, 2),
  copies: oneOf(3, 3, 6),
  tails: oneOf(false, false, true),
  queues: oneOf(false, false, false, true),
  pages: oneOf(1, 2, 4),
  lal: oneOf(1, 2, 5, 12),
  gc: oneOf(false, true, true, true, true),
  window: oneOf(6, 1),
  // A volume that has gone idle has its whole log garbage-collected, which a busy one never has.
  records: oneOf(undefined, undefined, undefined, undefined, undefined, 3, 10),
  reads: fc.boolean(),
  replicas: oneOf(0, 0, 1, 2),
  load: oneOf(0.5, 2, 4, 4),
  watched: oneOf(true, true, false),
  storm: oneOf(undefined, 200, 400),
  lull: oneOf(150, 400),
  outage: oneOf(30, 120, 500),
  rates,
  late: oneOf(0, 0, 10, 50),
  pace: paces,
  coldLog: oneOf(false, true, true),
}, { noNullPrototype: true }).map((plan) =>
  // Only six full segments can give up an AZ.
  plan.rates["resize"] ? { ...plan, copies: 6, tails: false } : plan
);

/** Short runs of a small system, with many faults of a few kinds, and some ambushes of a focus. */
function shortRuns({ always = [], sometimes, rates, needs }: Focus): fc.Arbitrary<Plan> {
  const ambushOf = (percents: number[]) => ([at, fate, fault]: AimedFault) =>
    oneOf(...percents).map((percent): Ambush => ({ at, fate, percent, ...fault && { fault } }));
  const chosen = [...always.map(ambushOf([40, 70])), ...sometimes.map(ambushOf([0, 0, 0, 20, 60]))];
  const ambushes = fc.tuple(...chosen).map((all) => all.filter(({ percent }) => percent > 0));
  return fc.tuple(drawn<Plan>({ ...SHORT_RUN, ...needs }), drawn<Plan["rates"]>(rates), ambushes)
    .map(([features, rates, ambushes]) => ({ ...features, rates, ambushes }));
}

/** An object that has one of the given values in each field. */
function drawn<T>(choices: { readonly [Field in keyof T]?: readonly T[Field][] }): fc.Arbitrary<T> {
  const fields = Object.entries<readonly unknown[]>(choices as Record<string, unknown[]>)
    .map(([field, some]) => [field, oneOf(...some)]);
  return fc.record(Object.fromEntries(fields), { noNullPrototype: true }) as fc.Arbitrary<T>;
}

/** The kinds of runs. The seeds take them in turn, so that a few seeds have all kinds. */
const KINDS: readonly fc.Arbitrary<Draw>[] = [
  ...FOCUSES.map(shortRuns),
  longRuns,
].map((plans) => fc.noBias(plans.map((plan): Draw => ({ plan }))));

const drawsOf = (seed: number) => KINDS[(seed + KINDS.length - 1) % KINDS.length]!;

/** The system that a seed generates. */
export function drawOf(seed: number): Draw {
  return fc.sample(drawsOf(seed), { seed, numRuns: 1 })[0]!;
}

/**
 * Shrinks the system of a seed to the smallest variant that still fails, in at most `most` tries.
 */
export function shrunkDraw(seed: number, fails: (draw: Draw) => boolean, most: number): Draw {
  let tried = 0;
  const holds = fc.property(drawsOf(seed), (draw) => {
    if (tried > most) return true;
    tried++;
    return !fails(draw);
  });
  return fc.check(holds, { seed, numRuns: 1 }).counterexample?.[0] ?? drawOf(seed);
}

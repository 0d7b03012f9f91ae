/**
 * The random systems that swarm testing generates from seeds. Each run omits about half of the
 * features and faults, and has its own rates for the rest, because a bug that needs four recoveries
 * in a row stays hidden when every fault occurs at a low rate. Source: Groce et al., "Swarm
 * Testing", ISSTA 2012.
 *
 * @module
 */
import * as fc from "fast-check";
import { xorshift128plus } from "pure-rand/generator/xorshift128plus";
import {
  type Ambush,
  backupOf,
  DEFAULT_STEPS,
  type Fault,
  FAULTS,
  type Plan,
} from "../../model/simulation/mod.ts";
import { type AimedFault, BACKUPS, type Focus, FOCUSES } from "./focuses.ts";

/** The system of one run. */
export interface Draw {
  readonly plan: Plan;
}

/** Picks one of its arguments. A failing run is shrunk towards the first argument. */
const oneOf = fc.constantFrom;

const PLAIN = { noNullPrototype: true };

const backups = fc.record({
  retention: oneOf(3000, 10_000, 100_000),
  grace: oneOf(0, 2000),
  mostMarks: oneOf(6, 20, 100),
  mostManifests: oneOf(2, 4, 50),
}, PLAIN);

/** The features of a system. Every run draws them alike, and each apart from the others. */
const features = fc.record({
  groups: oneOf(1, 1, 2),
  copies: oneOf(3, 3, 6),
  tails: oneOf(false, true, true, true),
  queues: oneOf(false, false, false, true),
  coldLog: fc.boolean(),
  backup: fc.oneof(fc.constant(undefined), backups, backups),
  pages: oneOf(1, 2, 4),
  lal: oneOf(1, 2, 5, 5, 12),
  gc: oneOf(false, true, true, true, true),
  window: oneOf(6, 1, 3, 12),
  // A volume that has gone idle has its whole log garbage-collected, which a busy one never has.
  records: oneOf(undefined, undefined, undefined, undefined, undefined, 3, 10),
  reads: oneOf(false, true, true),
  replicas: oneOf(0, 0, 0, 1, 1, 3),
  watched: oneOf(true, true, true, false),
  outage: oneOf(30, 120, 500),
}, PLAIN);

/** The faults that need backups. */
const OF_BACKUPS: readonly string[] = ["restore", "bucket", "clock", "twin"];

/** Each fault at one of some rates, or not at all. Unit: attempts per 10,000 steps. */
function ratesAmong(low: number, high: number): fc.Arbitrary<Plan["rates"]> {
  const choicesFor = (fault: Fault) => {
    if (fault === "loss" || fault === "duplicate") return [0, 0, 0, 100, 400];
    // A group must have six full segments to give up an AZ, and such runs are slow.
    if (fault === "resize") return [0, 0, 0, 0, 0, 0, 100];
    // Going forward needs a backtrack before it, and a family needs several clones.
    if (fault === "backtrack" || fault === "clone") return [0, 0, 0, 0, high, 3 * high];
    if (fault === "restore") return [0, high, high, high, 3 * high];
    if (OF_BACKUPS.includes(fault)) return [0, 0, high, 3 * high];
    const isCentral = fault === "failover" || fault === "replacement";
    return isCentral ? [0, 0, low, high] : [0, 0, 0, 0, 0, 0, low, high];
  };
  const pairs = FAULTS.map((fault) =>
    oneOf(...choicesFor(fault)).map((rate) => [fault, rate] as const)
  );
  return fc.tuple(...pairs).map((all) => Object.fromEntries(all.filter(([, rate]) => rate > 0)));
}

const paces = fc.record({
  asleep: oneOf(0, 0, 4, 12),
  slow: oneOf(0, 0, 15),
  lossy: oneOf(0, 0, 8),
  behind: oneOf(0, 70, 100),
  risky: oneOf(0, 2, 8),
  spell: oneOf(100, 100, 400, 1500),
}, PLAIN);

/** A long run has quiet periods, in which the log grows and slow operations end. */
const longRun = fc.record({
  rates: ratesAmong(5, 20),
  steps: oneOf(DEFAULT_STEPS),
  load: oneOf(0.5, 2, 4, 4),
  tempo: oneOf(1, 1, 4),
  storm: oneOf(undefined, 200, 400),
  lull: oneOf(150, 400),
  late: oneOf(0, 0, 10, 50),
  pace: paces,
}, PLAIN);

/** A short run has many faults, and hasty clients. */
const shortRun = fc.record({
  rates: ratesAmong(20, 60),
  steps: oneOf(500, 900),
  load: oneOf(1, 2, 4),
  tempo: oneOf(1, 1, 2, 4, 8, 16),
  storm: oneOf(undefined, 150),
  haste: oneOf(0.05, 0.2, 0.3),
  // A timeout ends what an ambush has held up.
  slow: oneOf<Plan["slow"] & object>([], ["timeout"]),
  pace: fc.oneof(fc.constant(undefined), fc.constant(undefined), paces),
}, PLAIN);

/** The plans with any features, and with the length and the faults of a kind of run. */
function plansOf(kind: fc.Arbitrary<Required<Pick<Plan, "rates" | "steps">>>): fc.Arbitrary<Plan> {
  return fc.tuple(features, kind).map(([features, run]): Plan => {
    const plan = withPossibleFaults({ ...features, ...run });
    return stretched(plan.rates.resize ? { ...plan, copies: 6, tails: false } : plan);
  });
}

/** A plan without the faults of backups, unless it has backups. */
export function withPossibleFaults<Drawn extends Plan>(plan: Drawn): Drawn {
  if (backupOf(plan)) return plan;
  const rates = Object.entries(plan.rates).filter(([fault]) => !OF_BACKUPS.includes(fault));
  return { ...plan, backup: undefined, rates: Object.fromEntries(rates) };
}

/** An operation of a larger system takes more steps, so its run is longer, with as many faults. */
function stretched(plan: Plan & { readonly steps: number }): Plan {
  const factor = Math.sqrt(plan.groups * plan.copies / 3);
  const rates = Object.entries(plan.rates).map((
    [fault, rate],
  ) => [fault, Math.ceil(rate / factor)]);
  return { ...plan, steps: Math.round(plan.steps * factor), rates: Object.fromEntries(rates) };
}

/** A plan with the ambushes of a focus, and perhaps with a high loss of one of its messages. */
function focused(plan: Plan, { messages, usual }: Focus): fc.Arbitrary<Plan> {
  const lasting = FAULTS.filter((one) => plan.rates[one] && one !== "loss" && one !== "duplicate");
  const faults = oneOf<Fault | undefined>(undefined, undefined, "kill", "failover", ...lasting);
  const fates = oneOf<Ambush["fate"]>("late", "twice", "first", "last", "held");
  const ambushOf = ([at, fate, fault]: AimedFault, percent: number): Ambush => (
    { at, fate, percent, ...fault && { fault } }
  );
  const fixed = usual.map((one) => oneOf(0, 40, 70, 70).map((percent) => ambushOf(one, percent)));
  const drawn = fc.tuple(oneOf(...messages), fates, faults, oneOf(0, 20, 60))
    .map(([at, fate, fault, percent]) => ambushOf(fault ? [at, fate, fault] : [at, fate], percent));
  const loss = fc.tuple(oneOf(...messages), oneOf(0, 0, 70));
  return fc.tuple(fc.tuple(...fixed, drawn, drawn, drawn), loss).map(([all, [type, percent]]) => ({
    ...plan,
    ambushes: all.filter(({ percent }) => percent > 0),
    ...percent > 0 && { lossy: { [type]: percent } },
  }));
}

const focusedRuns = plansOf(shortRun).chain((plan) =>
  oneOf(...FOCUSES.filter(({ isIn }) => isIn(plan))).chain((focus) => focused(plan, focus))
);

/**
 * A generation takes many marks to expire, and a rival many steps to take over. So some runs spend their
 * steps on the backup: they have a small system, few commits, and no readers.
 */
const backupRuns = fc.tuple(plansOf(shortRun), backups, ratesAmong(20, 40), oneOf(0.1, 0.5))
  .chain(([drawn, backup, all, load]) => {
    const rates = { ...all, resize: 0, clone: 0 };
    const small = { groups: 1, copies: 3, reads: false, replicas: 0, queues: false } as const;
    const plan = {
      ...drawn,
      ...small,
      coldLog: true,
      backup,
      rates,
      load,
      haste: 0.3,
      steps: 2500,
    };
    return fc.oneof(fc.constant(plan), focused(plan, BACKUPS));
  });

/** The kinds of runs, which the seeds take in turn. Those without a focus take over a third of the time. */
const KINDS: readonly fc.Arbitrary<Draw>[] = [
  ...[focusedRuns, focusedRuns, plansOf(shortRun), focusedRuns],
  ...[focusedRuns, focusedRuns, focusedRuns, plansOf(longRun)],
  backupRuns,
].map((plans) => plans.map((plan): Draw => ({ plan })));

const drawsOf = (seed: number) => KINDS[(seed + KINDS.length - 1) % KINDS.length]!;

/**
 * Generates the system of a seed, with the context that fast-check needs to shrink it. This calls the
 * generator directly, because `fc.sample` is asynchronous and a simulated run is not.
 */
function generated(seed: number): fc.Value<Draw> {
  const numbers = xorshift128plus(seed);
  // Without a jump, neighbouring seeds begin with similar numbers.
  numbers.jump();
  return drawsOf(seed).generate(new fc.Random(numbers), undefined);
}

/** The system that a seed generates. */
export function drawOf(seed: number): Draw {
  return generated(seed).value;
}

/** Shrinks the system of a seed to the smallest variant that still fails, in at most `most` tries. */
export function shrunkDraw(seed: number, fails: (draw: Draw) => boolean, most: number): Draw {
  let left = most;
  const shrunk = ({ value, context }: fc.Value<Draw>): Draw => {
    for (const smaller of drawsOf(seed).shrink(value, context)) {
      if (left === 0) break;
      left--;
      if (fails(smaller.value)) return shrunk(smaller);
    }
    return value;
  };
  return shrunk(generated(seed));
}

/**
 * The speed of the simulated cluster under all invariants: steps a second, beside random walks of
 * revision 7b83566 in FOLDER; and the cost of a commit early and late in a run of the full system.
 *
 *     deno run -A bench/simulation_bench.ts [FOLDER]
 *
 * @module
 */
import { FULL, type Plan } from "../model/simulation/mod.ts";
import { CheckedRun } from "../spec/simulation/mod.ts";

const SECONDS = 10;

/** Two groups of six with 20 records, an AZ and one more segment down, GC and three recoveries. */
const TWENTY_RECORDS: Plan = {
  ...FULL,
  lal: 20,
  records: 20,
  recoveries: 3,
  reads: false,
  replicas: 0,
  rates: { crash: 50, az: 50, failover: 50 },
};

/**
 * A script that walks the same system in the other revision, where it has 7,945 moves, for
 * `SECONDS` and prints the rate.
 */
const OTHER_REVISION = `
  import { simulate } from "./checker/mod.ts";
  import { storageSystem } from "./model/mod.ts";
  import { checkableInvariants, modelProperties } from "./spec/search/properties.ts";
  import { observableStorage } from "./spec/search/refinement.ts";
  const commits = (length, prefix) =>
    Array.from({ length }, (_, n) => [{ pg: n % 2 ? "p2" : "p1", commits: prefix + n }]);
  const system = observableStorage(storageSystem("bench", {
    volume: { groups: { p1: "sixCopies", p2: "sixCopies" } },
    workload: commits(20, "T"),
    lal: 20n, faults: { azs: 1, copies: 1 }, steps: "merged", background: true,
    recovery: { attempts: 3, writer: "alive", workload: commits(4, "U") },
  }));
  const unreduced = { ...system, symmetry: [] };
  const properties = modelProperties(unreduced, checkableInvariants);
  const start = performance.now();
  const passed = () => (performance.now() - start) / 1000;
  const keepGoing = () => passed() < ${SECONDS};
  const { steps } = simulate(unreduced, { properties, steps: Infinity, keepGoing });
  console.log(steps / passed());`;

function assertHolds({ failure }: CheckedRun): void {
  if (failure) throw new Error(`${failure.property} is violated: ${failure.why}`);
}

/** Steps a second in runs of up to 1,000 steps, each on a new cluster. */
function ownRate(): number {
  const start = performance.now();
  let steps = 0;
  for (let seed = 1; performance.now() - start < SECONDS * 1000; seed++) {
    const run = new CheckedRun(TWENTY_RECORDS);
    run.walk(seed, () => run.path.length < 1000);
    assertHolds(run);
    steps += run.path.length;
  }
  return steps / (performance.now() - start) * 1000;
}

function otherRate(cwd: string): number {
  const args = ["eval", "--no-check", OTHER_REVISION];
  const { stdout, success } = new Deno.Command(Deno.execPath(), { args, cwd, stderr: "inherit" })
    .outputSync();
  if (!success) throw new Error(`the walk failed in ${cwd}`);
  return parseFloat(new TextDecoder().decode(stdout));
}

/** Mean milliseconds per commit over the 500 commits after the 100th, and after the 2,000th. */
function commitCosts(seed: number): number[] {
  const run = new CheckedRun(FULL);
  return [100, 2000].map((first) => {
    run.walk(seed, () => run.cluster.commits < first);
    const start = performance.now();
    run.walk(seed, () => run.cluster.commits < first + 500);
    assertHolds(run);
    return (performance.now() - start) / 500;
  });
}

const own = ownRate();
const other = Deno.args[0] && otherRate(Deno.args[0]);
const beside = other
  ? `; other revision ${other.toFixed(0)}; ${(own / other).toFixed(1)} x its rate`
  : "";
console.log(`two groups of six, 20 records: ${own.toFixed(0)} steps/s${beside}`);

const costs = [1, 2, 3].map(commitCosts);
const [early, late] = [0, 1].map((nth) =>
  costs.reduce((sum, one) => sum + one[nth]!, 0) / costs.length
) as [number, number];
console.log(
  `full, a commit: ${early.toFixed(1)} ms after 100 commits, ${late.toFixed(1)} ms after 2,000; ${
    (late / early).toFixed(2)
  } x`,
);

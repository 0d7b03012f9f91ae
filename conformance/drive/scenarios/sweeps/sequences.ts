/**
 * Enumerates the short sequences of a store's operations over two connections. In file systems,
 * most crash bugs need three operations or fewer. Source: Mohan et al., "Finding Crash-Consistency
 * Bugs with Bounded Black-Box Crash Testing", OSDI 2018.
 *
 * @module
 */
import { Random } from "../../../../model/checker/mod.ts";
import type { Store } from "../../api/adapter.ts";
import { needingOneOf } from "../../schedule/evidence.ts";
import type { Plan } from "../../schedule/plan.ts";
import { hasVirtualTime } from "../../schedule/support.ts";
import type { Scenario } from "../scenario.ts";
import type { Schedule, Step } from "../../schedule/step.ts";
import { parseSchedule, supportedSteps, whyUnavailable } from "../../steps/mod.ts";
import { withDrawnKinds } from "../../schedule/variants.ts";

/** Opens both connections, and leaves `c2` stale. The mark is one commit old. */
const START = "clients 0; use c2; commit 1; use c1; commit 1; mark v1 m1; commit 1";

const MAX_LENGTH = 3;

/** The default number of sequences on one node, or in virtual time. A larger store gets fewer. */
const RUNS = 192;

function defaultRuns(store: Store): number {
  return hasVirtualTime(store) ? RUNS : Math.ceil(RUNS / Math.max(1, store.nodes.length));
}

/** The volumes that exist after some steps, each with its latest mark if it has one. */
type Volumes = ReadonlyMap<string, string | undefined>;

/** The operations that are possible next, each with the volumes after it. `n` makes new names. */
function* operationsOn(volumes: Volumes, n: number, store: Store): Iterable<[Step, Volumes]> {
  yield [{ do: "commit", count: 1 }, volumes];
  for (const [volume, mark] of volumes) {
    for (const operation of store.maintenance) {
      yield [{ do: "maintain", volume, operation }, volumes];
    }
    yield [{ do: "mark", volume, mark: `m${n}` }, new Map(volumes).set(volume, `m${n}`)];
    if (mark) yield [{ do: "backtrack", volume, mark }, volumes];
    yield [{ do: "clone", volume, as: `v${n}` }, new Map(volumes).set(`v${n}`, undefined)];
    const others = new Map([...volumes].filter(([name]) => name !== volume));
    if (others.size > 0) yield [{ do: "delete", volume }, others];
  }
}

function* sequences(length: number, volumes: Volumes, store: Store): Iterable<Schedule> {
  if (length === 0) {
    yield [];
    return;
  }
  for (const [step, after] of operationsOn(volumes, length + 1, store)) {
    if (supportedSteps([step], store).length === 0) continue;
    for (const rest of sequences(length - 1, after, store)) {
      for (const connection of ["c1", "c2"]) yield [{ do: "use", connection }, step, ...rest];
    }
  }
}

function* plansOf(store: Store, seed: number): Generator<Plan> {
  const start = supportedSteps(parseSchedule(START), store);
  const random = new Random(seed);
  for (let length = 1; length <= MAX_LENGTH; length++) {
    // The budget may end before all sequences of this length have run, so each seed has its own order.
    const all = [...sequences(length, new Map([["v1", "m1"]]), store)]
      .map((steps) => ({ steps, rank: random.next() }))
      .sort((a, b) => a.rank - b.rank);
    for (const [i, { steps }] of all.entries()) {
      const shorter = length > 1 ? "all shorter sequences and " : "";
      const position = `${shorter}${i + 1} of ${all.length} of length ${length}`;
      yield { seed, steps: [...start, ...steps], position };
    }
  }
}

/** The scenario that takes all sequences of one operation, then of two, and so on. */
export const SHORT_SEQUENCES: Scenario = {
  name: "short-sequences",
  summary:
    `All sequences of up to ${MAX_LENGTH} operations over two connections, the shortest first.`,
  mechanisms: ["ordered commit"],
  groups: ["random", "stale-connections"],
  lacks: needingOneOf(["use"]),
  plans: (store, { seed, runs = defaultRuns(store) }) =>
    whyUnavailable("use", store) ??
      withDrawnKinds(plansOf(store, seed).take(runs).toArray(), store),
};

/**
 * Enumerates the short sequences of a store's operations over two connections. In file systems,
 * most crash bugs need three operations or fewer. Source: Mohan et al., "Finding Crash-Consistency
 * Bugs with Bounded Black-Box Crash Testing", OSDI 2018.
 *
 * @module
 */
import fc from "fast-check";
import type { Store } from "../store/connection.ts";
import type { Scenario } from "./scenario.ts";
import { type Schedule, whyUnsupported } from "./schedule.ts";

/** Opens both connections, and leaves `c2` stale. The mark is one commit old. */
const START = "clients 0; use c2; commit 1; use c1; commit 1; mark v1 m1; commit 1".split("; ");

const MAX_LENGTH = 3;

/** The volumes that exist after some steps, each with its latest mark if it has one. */
type Volumes = ReadonlyMap<string, string | undefined>;

/** The operations that are possible next, each with the volumes after it. `n` makes new names. */
function* operationsOn(volumes: Volumes, n: number, store: Store): Iterable<[string, Volumes]> {
  yield ["commit 1", volumes];
  for (const [volume, mark] of volumes) {
    for (const name of store.maintenance) yield [`maintain ${volume} ${name}`, volumes];
    yield [`mark ${volume} m${n}`, new Map(volumes).set(volume, `m${n}`)];
    if (mark) yield [`backtrack ${volume} ${mark}`, volumes];
    yield [`clone ${volume} v${n}`, new Map(volumes).set(`v${n}`, undefined)];
    const others = new Map([...volumes].filter(([name]) => name !== volume));
    if (others.size > 0) yield [`delete ${volume}`, others];
  }
}

function* sequences(length: number, volumes: Volumes, store: Store): Iterable<Schedule> {
  if (length === 0) {
    yield [];
    return;
  }
  for (const [step, after] of operationsOn(volumes, length + 1, store)) {
    if (whyUnsupported(step, store)) continue;
    for (const rest of sequences(length - 1, after, store)) {
      for (const connection of ["c1", "c2"]) yield [`use ${connection}`, step, ...rest];
    }
  }
}

/** The scenario that takes all sequences of one operation, then of two, and so on. */
export const SHORT_SEQUENCES: Scenario = {
  name: "short-sequences",
  summary: `All sequences of up to ${MAX_LENGTH} operations over two connections, the shortest ` +
    "first, for as long as there is time.",
  mechanisms: ["ordered commit"],
  faults: ["use"],
  needs: "connections",
  *plans(store, seed) {
    const start = START.filter((step) => !whyUnsupported(step, store));
    for (let length = 1; length <= MAX_LENGTH; length++) {
      const all = [...sequences(length, new Map([["v1", "m1"]]), store)];
      // The time may end within this length, so each seed has its own order.
      const orders = fc.noBias(fc.shuffledSubarray(all, { minLength: all.length }));
      for (const [i, steps] of fc.sample(orders, { seed, numRuns: 1 })[0]!.entries()) {
        const shorter = length > 1 ? "all shorter sequences and " : "";
        const position = `${shorter}${i + 1} of ${all.length} of length ${length}`;
        yield { seed, steps: [...start, ...steps], position };
      }
    }
  },
};

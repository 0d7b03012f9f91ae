/**
 * The scenarios that put each fault of a request at each request of each operation to object storage.
 *
 * @module
 */
import { REQUEST_FAULTS, type RequestFault } from "../faults/of_requests.ts";
import type { Store } from "../api/adapter.ts";
import type { Plan } from "./plan.ts";
import type { Mechanism, Scenario } from "./scenario.ts";
import type { Interception } from "./step.ts";
import { parseSchedule } from "./step_grammar.ts";
import { supportedSteps, whyUnavailable, whyUnsupported } from "./support.ts";

/** An operation with more writes than this is tested at its first writes only. */
const MOST_WRITES = 40;

/** Opens both connections, and leaves a mark that is one commit old. */
const START = "clients 0; use c2; commit 1; use c1; commit 1; mark v1 m1; commit 1";

/** An operation whose writes meet the faults, and what a second connection does in the gap. */
type Pair = readonly [operation: string, concurrent?: string];

/** Only an archive gets faults of reads. A store that commits to its bucket makes too many reads. */
function faultsFor({ commitsTo }: Store): RequestFault[] {
  return REQUEST_FAULTS.filter(({ meets }) => meets !== "read" || commitsTo === "disks");
}

function requestsOf(
  subject: string,
  mechanism: Mechanism,
  pairsFor: (store: Store) => readonly Pair[],
  start = START,
): Scenario {
  return {
    name: `requests-of-${subject}`,
    summary:
      `Each fault of a request to object storage, at each request of the store's ${subject}.`,
    mechanisms: [mechanism],
    about: REQUEST_FAULTS.map(({ name }) => name),
    plans(store, { seed }) {
      const all = pairsFor(store);
      const reasons = all.map((pair) => whyUnsupported(stepsOf(pair), store));
      const pairs = all.filter((_, i) => reasons[i] === undefined);
      const without = subject === "commits" ? ON_DISKS : "the store has no `maintenance`";
      const reason = whyUnavailable(REQUEST_FAULTS[0]!.name, store) ??
        (pairs.length === 0 ? reasons[0] ?? without : undefined);
      if (reason !== undefined) return reason;
      const first = supportedSteps(parseSchedule(start), store);
      return faultsFor(store).flatMap(({ name }) =>
        pairs.flatMap((pair) =>
          familyOf(name, pair, store).map((plan) => (
            { ...plan, seed, steps: [...first, ...plan.steps] }
          ))
        )
      );
    },
  };
}

/** The plans for one fault at the first write, at the second, and so on. */
function familyOf(
  fault: string,
  [operation, concurrent]: Pair,
  store: Store,
): Omit<Plan, "seed">[] {
  const meanwhile = store.connections && concurrent ? ` while ${concurrent}` : "";
  const family = `${fault} ${operation} ${meanwhile}`;
  const [step] = parseSchedule(`during ${operation} at write 1 ${fault}${meanwhile}`);
  const before = parseSchedule(BEFORE[operation] ?? "");
  const after = supportedSteps(parseSchedule(AFTER[operation] ?? ""), store);
  return Array.from(
    { length: MOST_WRITES },
    (_, i) => ({ family, steps: [...before, { ...step as Interception, write: i + 1 }, ...after] }),
  );
}

const COMMIT = "commit 1";
const RESTART = "heal all";
const REPAIR = "heal losable2";

/** The steps that an operation needs directly before it. */
const BEFORE: Readonly<Record<string, string>> = {
  [RESTART]: "commit 1; crash all",
  [REPAIR]: "wipe losable2",
};

/** A store may read only on its writer, and so show nothing of a repaired member until that is the writer. */
const AFTER: Readonly<Record<string, string>> = {
  [REPAIR]: "heal all; commit 1; failover losable2; commit 1",
};

const stepsOf = (pair: Pair) => parseSchedule([BEFORE[pair[0]], ...pair].join(";"));

const ON_DISKS = "the store commits to its disks";

/** Leaves out the pairs whose fault is in a commit, if commits make no request. */
const ifInBucket = ({ commitsTo }: Store, pairs: readonly Pair[]) =>
  commitsTo === "bucket" ? pairs : [];

const BACKTRACK = "backtrack v1 m1";
const maintenanceOf = ({ maintenance }: Store) => maintenance.map((name) => `maintain v1 ${name}`);

/** Keeps the pairs with a fault in a commit only for a store with connections that commits to its bucket. */
const ifShared = (store: Store, pairs: readonly Pair[]) =>
  store.connections ? ifInBucket(store, pairs) : [];

export const REQUEST_SCENARIOS: readonly Scenario[] = [
  requestsOf("commits", "ordered commit", (store) => ifInBucket(store, [[COMMIT, COMMIT]])),
  requestsOf(
    "opening",
    "ordered commit",
    (store) => [[RESTART], ...ifInBucket(store, [[COMMIT, COMMIT]])],
    "clients 0; commit 2; maintain v1 next; crash all; heal all",
  ),
  requestsOf("marks", "backtrack", () => [["mark v1 m2", COMMIT]]),
  requestsOf(
    "backtracks",
    "backtrack",
    (store) => [[BACKTRACK, COMMIT], ...ifShared(store, [[COMMIT, BACKTRACK]])],
  ),
  requestsOf("clones", "clones", () => [["clone v1 v2", COMMIT]]),
  requestsOf(
    "maintenance",
    "ordered commit",
    (store) =>
      maintenanceOf(store).flatMap((one) => [[one, COMMIT], ...ifShared(store, [[COMMIT, one]])]),
  ),
  {
    ...requestsOf(
      "repairs",
      "quorum writes",
      () => [[REPAIR]],
      "clients 0; commit 5; mark v1 m1; maintain v1 all; commit 2",
    ),
    returningMember: { kind: "losable", number: 2 },
  },
];

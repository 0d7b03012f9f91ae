/**
 * The stories that age a store: large data sets under load, with each pair of operations in both
 * orders. If the store has a bystander, it is filled first. If it has the variant `cache=small`, that
 * is chosen.
 *
 * @module
 */
import type { Store } from "../../api/adapter.ts";
import { needing } from "../../schedule/evidence.ts";
import { type Mechanism, MECHANISMS } from "../../schedule/mechanisms.ts";
import type { Scenario } from "../scenario.ts";
import { parseSchedule, supportedSteps, whyUnsupported } from "../../steps/mod.ts";

const [, ORDER, , BACKTRACK, CLONES] = MECHANISMS;

/** The number of keys of a large data set: 1.5 MB with large transactions, more than a small cache. */
const keysFor = ({ transactionSize }: Store) => Math.max(64, 8 * Math.min(32, transactionSize));

/**
 * A sequence in which each item directly follows each item, itself included, exactly once. Source:
 * de Bruijn, "A combinatorial problem", 1946.
 */
export function withEveryPair<Item>(items: readonly Item[]): Item[] {
  const rounds = items.map((
    one,
    i,
  ) => [one, ...items.slice(i + 1).flatMap((other) => [one, other])]);
  return [...rounds.flat(), ...items.slice(0, 1)];
}

/**
 * @param needs The steps without which the scenario does not apply.
 * @param stepsFor The steps after the data is written. A store takes the steps that it supports.
 */
function onLargeData(
  name: string,
  mechanisms: readonly Mechanism[],
  summary: string,
  needs: string,
  stepsFor: (store: Store) => string,
): Scenario {
  return {
    name: `much-data-${name}`,
    summary,
    mechanisms,
    groups: ["maintenance"],
    lacks: needing(),
    plans(store, { seed }) {
      const text = `clients 0; fill-bystander; bulk-insert ${keysFor(store)}; ${stepsFor(store)}`;
      const steps = supportedSteps(parseSchedule(text), store);
      const variant = store.variants["cache"]?.includes("small") && { cache: "small" };
      return whyUnsupported(parseSchedule(needs), store) ??
        [{ seed, steps, ...variant && { variant } }];
    },
  };
}

/** The operations besides maintenance. Each derives its names from its index in a sequence. */
const OPERATIONS: readonly ((nth: number) => string)[] = [
  () => "commit 2",
  () => "maintain v1 next",
  (nth) => `mark v1 m${nth + 2}`,
  () => "backtrack v1 m1",
  (nth) => `clone v1 v${nth + 2}; idle v${nth + 2}`,
];

/**
 * A pair may break only the log, which the next checkpoint would hide. So a commit and a crash follow
 * each pair, unless that would restart a whole cluster each time.
 */
function pairsOfMaintenance({ maintenance, nodes }: Store): string {
  const all = maintenance.map((name) => `maintain v1 ${name}`);
  if (nodes.length > 1) return `${withEveryPair(all).join("; ")}; commit 2`;
  return all.flatMap((first) => all.map((second) => `${first}; ${second}; commit 1`))
    .join("; crash all; heal all; ");
}

export const AGEING: readonly Scenario[] = [
  onLargeData(
    "in-every-order",
    [ORDER],
    "Each pair of maintenance operations runs in both orders on a large data set, and changes nothing.",
    "maintain v1 all",
    pairsOfMaintenance,
  ),
  onLargeData(
    "with-busy-clients",
    [ORDER],
    "A large data set is tested under load, with maintenance, a failover and a crash.",
    "",
    ({ clients }) =>
      `use any; clients ${clients}; commit 20; maintain v1 all; commit 10; bulk-delete; failover; ` +
      "commit 10; crash all; heal all; commit 10; maintain v1 all; commit 5",
  ),
  onLargeData(
    "in-marks-and-clones",
    [BACKTRACK, CLONES],
    "Commits, maintenance, marks, backtracks and clones run in pairs, in both orders.",
    "mark v1 m1",
    () => `mark v1 m1; ${withEveryPair(OPERATIONS).map((one, nth) => one(nth)).join("; ")}`,
  ),
];

/**
 * The work that ages a store: much data under busy clients, and in every order of two operations. A
 * bystander is filled first, and the variant `cache=small` is chosen, where the store has them.
 *
 * @module
 */
import type { Store } from "../../api/adapter.ts";
import { needing } from "../evidence.ts";
import { type Mechanism, MECHANISMS, type Scenario } from "../scenario.ts";
import { parseSchedule } from "../step_grammar.ts";
import { supportedSteps, whyUnsupported } from "../support.ts";

const [, ORDER, , BACKTRACK, CLONES] = MECHANISMS;

/** The number of keys of much data: with large transactions 1.5 MB, which outgrows a small cache. */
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
 * @param stepsFor The steps after the data is written, of which a store takes those that it can.
 */
function onMuchData(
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

/** The operations besides maintenance. Each makes its names of its place in a sequence. */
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
  onMuchData(
    "in-every-order",
    [ORDER],
    "Each maintenance operation directly follows each other one on much data, and changes nothing.",
    "maintain v1 all",
    pairsOfMaintenance,
  ),
  onMuchData(
    "with-busy-clients",
    [ORDER],
    "Busy clients work on much data, through maintenance, a failover and a crash.",
    "",
    ({ clients }) =>
      `use any; clients ${clients}; commit 20; maintain v1 all; commit 10; bulk-delete; failover; ` +
      "commit 10; crash all; heal all; commit 10; maintain v1 all; commit 5",
  ),
  onMuchData(
    "in-marks-and-clones",
    [BACKTRACK, CLONES],
    "Commits, maintenance, marks, backtracks and clones follow each other in every order.",
    "mark v1 m1",
    () => `mark v1 m1; ${withEveryPair(OPERATIONS).map((one, nth) => one(nth)).join("; ")}`,
  ),
];

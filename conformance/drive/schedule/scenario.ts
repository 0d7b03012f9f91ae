/**
 * What a scenario is, and whether it applies to a store. The scenarios themselves are in `named.ts`,
 * `disks.ts`, `maintenance.ts`, `members.ts`, `random.ts`, `sequences.ts` and `soak.ts`.
 *
 * @module
 */
import type { RuleName } from "../../../spec/history/mod.ts";
import type { Store } from "../store/connection.ts";
import type { Plan } from "./plan.ts";
import type { Hazard } from "./faults.ts";
import { TOLERANCES } from "./node_sets.ts";
import type { Tolerance } from "../protocol/protocol.ts";
import { type Schedule, whyUnsupported } from "./schedule.ts";

/** The five mechanisms, as the report lists them. */
export const MECHANISMS = [
  "quorum writes",
  "ordered commit",
  "failover",
  "backtrack",
  "clones",
] as const;

/** One of the {@link MECHANISMS}. */
export type Mechanism = typeof MECHANISMS[number];

/** The claims of a hello that a scenario may need, and why the scenario is skipped without each. */
const WITHOUT = {
  connections: "the adapter has no connections",
  inheritsMarks: "the store does not claim that clones inherit marks",
  reusesNames: "the store does not claim that names can be used again",
} as const;

/** A test of a store. */
export interface Scenario {
  readonly name: string;
  /** What the scenario tests, in one sentence. */
  readonly summary: string;
  readonly mechanisms: readonly Mechanism[];
  /** The fixed schedule. A random scenario has none, and draws a schedule for each run. */
  readonly steps?: Schedule;
  /** For a random scenario, the templates of the steps that it is about. See `random.ts`. */
  readonly phrases?: readonly string[];
  /** For a scenario with neither steps nor phrases: the plans of its runs. */
  readonly plans?: (store: Store, seed: number) => Iterable<Plan>;
  /** What the store must claim for the scenario to apply. */
  readonly needs?: keyof typeof WITHOUT;
  /** For a random scenario about some hazards: a run counts only if one of them happens. */
  readonly faults?: readonly Hazard[];
  /** The least `tolerates.down` that the store must claim for the scenario to apply. */
  readonly down?: Tolerance;
  /** The number of seeds to run on a store with virtual time. Default: 1. */
  readonly seeds?: number;
  /** What the run must trigger besides `commit-is-never-lost`: a rule, or that of the store's level. */
  readonly triggers?: RuleName | "consistency";
}

/** Makes a scenario with a fixed schedule, whose steps are separated by semicolons. */
export function scenario(
  name: string,
  mechanisms: readonly Mechanism[],
  summary: string,
  steps: string,
  more: Pick<Scenario, "down" | "needs" | "triggers" | "seeds"> = {},
): Scenario {
  return { name, summary, mechanisms, steps: steps.split(/;\s*/), ...more };
}

/** Repeats some steps. */
export function times(count: number, steps: string): string {
  return Array(count).fill(steps).join("; ");
}

/** Can a store have a mechanism, by what it claims? The requests that it lacks are not considered. */
export function hasMechanism(store: Store, mechanism: Mechanism): boolean {
  const { nodes, tolerates: { down, wiped }, capabilities } = store;
  if (mechanism === "failover") return down !== "none" || capabilities.includes("failover");
  return mechanism !== "quorum writes" || nodes.length > 1 && (down !== "none" || wiped !== "none");
}

/** Why a scenario does not apply to a store, if it does not. */
export function whySkipped(
  { steps = [], mechanisms, down = "none", needs, triggers }: Scenario,
  store: Store,
): string | undefined {
  // Marks alone do not exercise the mechanism, and a random scenario has no steps that say so.
  const implied = mechanisms.join() === "backtrack" ? ["mark v1 m1", "backtrack v1 m1"] : [];
  const required = [...steps, ...implied];
  const unsupported = required.map((step) => whyUnsupported(step, store)).find(Boolean);
  if (unsupported !== undefined) return unsupported;
  if (needs !== undefined && !store[needs]) return WITHOUT[needs];
  if (triggers === "replica-shows-a-prefix" && !store.replicas) return "the store has no replicas";
  if (mechanisms.join() === "failover" && !hasMechanism(store, "failover")) {
    return "the store has no failover";
  }
  const isClaimed = TOLERANCES.indexOf(store.tolerates.down) >= TOLERANCES.indexOf(down);
  return isClaimed ? undefined : `the store does not claim to commit with "${down}" down`;
}

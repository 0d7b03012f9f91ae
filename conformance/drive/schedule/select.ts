/**
 * Chooses scenarios by name, by mechanism or by fault.
 *
 * @module
 */
import { unknownName } from "../../cli/command.ts";
import type { Hazard } from "./faults.ts";
import { hazardsIn } from "./schedule.ts";
import { NAMED } from "./named.ts";
import { RANDOM } from "./random.ts";
import { MECHANISMS, type Scenario } from "./scenario.ts";
import { SHORT_SEQUENCES } from "./sequences.ts";

/** Every scenario, in the order in which they run. */
export const SCENARIOS: readonly Scenario[] = [...NAMED, ...RANDOM, SHORT_SEQUENCES];

const hyphenated = (mechanism: string) => mechanism.replace(" ", "-");

/** The groups of scenarios by fault. A scenario is in the first group of which it has a fault. */
const BY_FAULT: Readonly<Record<string, readonly Hazard[]>> = {
  members: ["remove-member", "add-member"],
  "stale-connections": ["use"],
  "damaged-files": ["damage"],
  "disk-faults": ["fill-disk", "fail-sync"],
  "power-cuts": ["cut-power"],
  partitions: ["isolate", "partition", "bridge", "block-in", "block-out"],
  maintenance: ["maintain"],
};

const GROUPS = ["named", "random", ...MECHANISMS.map(hyphenated), ...Object.keys(BY_FAULT)];

/** The words that select a scenario. */
function wordsOf({ name, steps, faults = hazardsIn(steps ?? []), mechanisms }: Scenario): string[] {
  const group = Object.keys(BY_FAULT).find((one) =>
    BY_FAULT[one]!.some((fault) => faults.includes(fault))
  );
  return [name, steps ? "named" : "random", ...mechanisms.map(hyphenated), ...group ? [group] : []];
}

/**
 * Selects scenarios by name, by a mechanism such as `quorum-writes`, by a fault such as
 * `power-cuts`, or by `named` or `random`. Default: all.
 *
 * @throws {UsageError} If a word matches nothing.
 */
export function selectScenarios(words: readonly string[] = GROUPS): Scenario[] {
  if (typeof words === "string") throw new TypeError(`expected an array of names, not "${words}"`);
  const names = [...GROUPS, ...SCENARIOS.map(({ name }) => name)];
  const wrong = words.find((word) => !names.includes(word));
  if (wrong !== undefined) throw unknownName("scenario", wrong, names);
  return SCENARIOS.filter((one) => wordsOf(one).some((word) => words.includes(word)));
}

/** Divides a time budget among the random scenarios. Unit: seconds. */
export function secondsOfEach(scenarios: readonly Scenario[], seconds: number): number {
  return seconds / Math.max(1, scenarios.filter(({ steps }) => !steps).length);
}

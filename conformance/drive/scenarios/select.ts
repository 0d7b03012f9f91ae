/**
 * Chooses scenarios by name or by mechanism.
 *
 * @module
 */
import { unknownName } from "../../cli/command.ts";
import { NAMED } from "./named.ts";
import { RANDOM } from "./random.ts";
import { MECHANISMS, type Scenario } from "./scenario.ts";

/** Every scenario, in the order in which they run. */
export const SCENARIOS: readonly Scenario[] = [...NAMED, ...RANDOM];

const hyphenated = (mechanism: string) => mechanism.replace(" ", "-");

const GROUPS = ["named", "random", ...MECHANISMS.map(hyphenated)];

/**
 * Selects scenarios by name, by a mechanism such as `quorum-writes`, or by `named` or `random`.
 * Default: all.
 *
 * @throws {UsageError} If a word matches nothing.
 */
export function selectScenarios(words: readonly string[] = GROUPS): Scenario[] {
  if (typeof words === "string") throw new TypeError(`expected an array of names, not "${words}"`);
  const names = [...GROUPS, ...SCENARIOS.map(({ name }) => name)];
  const wrong = words.find((word) => !names.includes(word));
  if (wrong !== undefined) throw unknownName("scenario", wrong, names);
  return SCENARIOS.filter(({ name, steps, mechanisms }) =>
    [name, steps ? "named" : "random", ...mechanisms.map(hyphenated)]
      .some((word) => words.includes(word))
  );
}

/** Divides a time budget among the random scenarios. Unit: seconds. */
export function secondsOfEach(scenarios: readonly Scenario[], seconds: number): number {
  return seconds / Math.max(1, scenarios.filter(({ steps }) => !steps).length);
}

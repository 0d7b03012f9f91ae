/**
 * Chooses scenarios by name or by mechanism.
 *
 * @module
 */
import { unknownName } from "../cli/command.ts";
import { MECHANISMS, type Scenario } from "./scenarios.ts";
import { SCENARIOS } from "./suite.ts";

const hyphenated = (mechanism: string) => mechanism.replace(" ", "-");

const GROUPS = ["named", "random", ...MECHANISMS.map(hyphenated)];

/**
 * The scenarios that some words name: a scenario, a mechanism such as `quorum-writes`, `named` or
 * `random`. Without words, all.
 *
 * @throws {UsageError} For a word that names nothing.
 */
export function selectScenarios(words: readonly string[] = GROUPS): Scenario[] {
  const names = [...GROUPS, ...SCENARIOS.map(({ name }) => name)];
  const wrong = words.find((word) => !names.includes(word));
  if (wrong !== undefined) throw unknownName("scenario", wrong, names);
  return SCENARIOS.filter(({ name, steps, mechanisms }) =>
    [
      name,
      steps ? "named" : "random",
      ...mechanisms.map(hyphenated),
    ]
      .some((word) => words.includes(word))
  );
}

/** How long each random one of some scenarios runs, if they have so many seconds together. */
export function secondsOfEach(scenarios: readonly Scenario[], seconds: number): number {
  return seconds / Math.max(1, scenarios.filter(({ steps }) => !steps).length);
}

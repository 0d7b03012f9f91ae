/**
 * Chooses scenarios by name, by mechanism or by a group of faults.
 *
 * @module
 */
import { unknownName } from "../../cli/command.ts";
import { ACTIONS } from "./actions.ts";
import { CRASH_STATES } from "./crash_states.ts";
import { MATRIX } from "./matrix.ts";
import { RANDOM } from "./random.ts";
import { REQUEST_SCENARIOS } from "./requests.ts";
import { MECHANISMS, type Scenario } from "./scenario.ts";
import { SHORT_SEQUENCES } from "./sequences.ts";
import { OF_BACKUPS } from "./stories/backups.ts";
import { ON_DISKS } from "./stories/disks.ts";
import { WITH_MAINTENANCE } from "./stories/maintenance.ts";
import { OF_MECHANISMS } from "./stories/mechanisms.ts";
import { WITH_MEMBER_CHANGES } from "./stories/members.ts";
import { OF_RACES } from "./stories/races.ts";

/** Every scenario, in the order in which they run. */
export const SCENARIOS: readonly Scenario[] = [
  ...CRASH_STATES,
  ...OF_MECHANISMS,
  ...OF_RACES,
  ...OF_BACKUPS,
  ...ON_DISKS,
  ...WITH_MAINTENANCE,
  ...WITH_MEMBER_CHANGES,
  ...MATRIX,
  ...REQUEST_SCENARIOS,
  ...RANDOM,
  SHORT_SEQUENCES,
];

const hyphenated = (mechanism: string) => mechanism.replace(" ", "-");

const GROUPS = [
  "named",
  "random",
  ...MECHANISMS.map(hyphenated),
  ...new Set(ACTIONS.map(({ group }) => group)),
];

/** The words that select a scenario. */
function wordsOf({ name, isRandom, about, involves = [], mechanisms }: Scenario): string[] {
  const group = ACTIONS.findLast((action) => about.includes(action.name))?.group;
  const others = ACTIONS.filter((action) => involves.includes(action.name)).map((one) => one.group);
  return [
    name,
    isRandom ? "random" : "named",
    ...mechanisms.map(hyphenated),
    group ?? name,
    ...others,
  ];
}

/**
 * Selects scenarios by name, by a mechanism such as `quorum-writes`, by a group of faults such as
 * `power-cuts`, or by `named` or `random`.
 *
 * @param only The words that select. Default: all scenarios.
 * @param skip The words that leave scenarios out again.
 * @throws {UsageError} If a word matches nothing.
 */
export function selectScenarios(
  only: readonly string[] = GROUPS,
  skip: readonly string[] = [],
): Scenario[] {
  const names = [...GROUPS, ...SCENARIOS.map(({ name }) => name)];
  for (const words of [only, skip]) {
    if (!Array.isArray(words)) throw new TypeError(`expected an array of names, not "${words}"`);
    const wrong = words.find((word) => !names.includes(word));
    if (wrong !== undefined) throw unknownName("scenario", wrong, names);
  }
  const matches = (scenario: Scenario, words: readonly string[]) =>
    wordsOf(scenario).some((word) => words.includes(word));
  return SCENARIOS.filter((one) => matches(one, only) && !matches(one, skip));
}

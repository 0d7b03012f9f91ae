/**
 * Expected failures, from `--expect`, a test's options or a store's `knownFailures`. Each names a
 * scenario and a rule, so that it excuses nothing else.
 *
 * @module
 */
import { readFile } from "node:fs/promises";
import { RULES } from "../../spec/history/mod.ts";
import { nameList, suggestion, UsageError } from "../cli/command.ts";
import { redoubt, shipped } from "../cli/installation.ts";
import { readable } from "../runtime/files.ts";
import type { ExpectedFailure } from "./protocol/protocol.ts";
import { CLAIMED_RULES } from "./run/claims.ts";
import { SCENARIOS } from "./schedule/select.ts";
import { SOAK } from "./schedule/soak.ts";

/** Describes the first expected failure that names no scenario or no rule, if there is one. */
export async function mistakeIn(expected: readonly ExpectedFailure[]): Promise<string | undefined> {
  const scenarios = [...SCENARIOS.map(({ name }) => name), SOAK];
  const rules = Object.keys({ ...RULES, ...CLAIMED_RULES });
  for (const { scenario, rule } of expected) {
    if (!scenario || !rule) {
      return "expected a scenario and a rule, such as sync-fails and commit-is-never-lost";
    }
    if (!scenarios.includes(scenario)) {
      const advice = guess(scenario, scenarios) || `; see ${redoubt("drive --list")}`;
      return `there is no scenario ${scenario}${advice}`;
    }
    if (rules.includes(rule)) continue;
    // The invariants of protocol events take long to load.
    const { allInvariants } = await import("../../spec/mod.ts");
    const all = [...rules, ...allInvariants.map(({ id }) => id)];
    if (all.includes(rule)) continue;
    const invariants = shipped("docs/reference/invariants.md");
    const advice = guess(rule, rules) || suggestion(rule, all) ||
      `${nameList("rule", rules)}\n  and, for protocol events, those in ${invariants}`;
    return `there is no rule ${rule}${advice}`;
  }
  return undefined;
}

/** Suggests a name that is spelled almost alike, or else one that has all the words of `asked`. */
function guess(asked: string, names: readonly string[]): string {
  const words = asked.toLowerCase().split(/[-_]/);
  const longer = names.find((name) => words.every((word) => name.split("-").includes(word)));
  return suggestion(asked, names) || (longer ? `; did you mean ${longer}?` : "");
}

/**
 * Reads a file whose lines are `SCENARIO RULE...`, each with an optional `# cause`.
 *
 * @throws {UsageError} If the file cannot be read, or a line is wrong.
 */
export async function readExpectations(path: string): Promise<ExpectedFailure[]> {
  const lines = (await readable(path, readFile(path, "utf8"))).split("\n");
  const all = [];
  for (const [i, line] of lines.entries()) {
    const [names = "", ...comment] = line.split("#");
    const [scenario = "", first = "", ...others] = names.trim().split(/\s+/);
    if (scenario === "") continue;
    const cause = comment.join("#").trim();
    const expected = [first, ...others].map((rule) => ({ scenario, rule, ...cause && { cause } }));
    const mistake = await mistakeIn(expected);
    if (mistake !== undefined) throw new UsageError(`${path}:${i + 1}: ${mistake}`);
    all.push(...expected);
  }
  return all;
}

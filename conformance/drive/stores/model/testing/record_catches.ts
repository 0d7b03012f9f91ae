/**
 * Drives the model with each mutant of the five mechanisms, as `drive model --mutant NAME
 * --values-only` does, and records a scenario that fails in `catches.json`.
 *
 *     deno run -A conformance/drive/stores/model/testing/record_catches.ts [NAME...]
 *
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";
import process from "node:process";
import { mutantsOfFiveMechanisms } from "../../../../../spec/verification.ts";
import type { Scenario } from "../../../schedule/scenario.ts";
import { SCENARIOS } from "../../../schedule/select.ts";
import { Suite } from "../../../suite/suite.ts";
import { MISCONFIGURATIONS, open } from "../mod.ts";
import { type Catch, CATCHES, HARMLESS } from "../catches.ts";

const LEDGER = new URL("../catches.json", import.meta.url);

/** Scenarios do not depend on each other, so those that have caught a mutant before can go first. */
function scenariosFor(mutant: string): Scenario[] {
  const catches = Object.values(CATCHES).map(({ scenario }) => scenario);
  const rank = ({ name }: Scenario) =>
    name === CATCHES[mutant]?.scenario ? 0 : catches.includes(name) ? 1 : 2;
  return SCENARIOS.toSorted((a, b) => rank(a) - rank(b));
}

async function catchOf(mutant: string): Promise<Catch> {
  await using suite = await Suite.open(open({ misconfig: mutant }), { seed: 1, valuesOnly: true });
  let total = 0;
  for (const scenario of scenariosFor(mutant)) {
    const { failure, runs } = await suite.test(scenario);
    if (failure) return { scenario: scenario.name, rule: failure.rules[0]!, runs };
    total += runs;
  }
  return { runs: total };
}

const runnable = mutantsOfFiveMechanisms.map(({ name }) => name)
  .filter((name) => name in MISCONFIGURATIONS && !(name in HARMLESS));
const named = process.argv.slice(2);
const wrong = named.find((name) => !runnable.includes(name));
if (wrong !== undefined) {
  console.error(`error: ${wrong} is not one of ${runnable.join(", ")}`);
  process.exit(3);
}
for (const name of named.length > 0 ? named : runnable) {
  const result = await catchOf(name);
  console.log(name, JSON.stringify(result));
  const all = Object.entries({ ...JSON.parse(readFileSync(LEDGER, "utf8")), [name]: result });
  writeFileSync(LEDGER, `${JSON.stringify(Object.fromEntries(all.sort()), null, 2)}\n`);
}

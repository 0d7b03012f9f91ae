/**
 * Drives the cluster in virtual time with each mutant of the five mechanisms and of the hosts, as
 * `drive model --mutant NAME --values-only` does, and records a run that fails in `catches.json`.
 *
 *     deno run -A conformance/drive/stores/model/testing/record_catches.ts [--seconds N] [NAME...]
 *
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";
import process from "node:process";
import { parseArgs } from "node:util";
import { mutantsOfFiveMechanisms } from "../../../../../spec/verification.ts";
import { CLUSTER_MUTANTS, HOST_MUTANTS } from "../../../../cluster/mutants.ts";
import { AdapterError } from "../../../api/adapter.ts";
import { SCENARIOS } from "../../../scenarios/select.ts";
import { Suite } from "../../../suite/suite.ts";
import { type Catch, CATCHES, HARMLESS } from "../catches.ts";
import { MODEL_DEFAULTS, open } from "../mod.ts";

const LEDGER = new URL("../catches.json", import.meta.url);

function processorSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/**
 * The runs of the suite, the likeliest first: those of the scenario that the ledger names for the mutant,
 * and then a run of each other scenario in turn, the more often the more mutants that has caught.
 */
function runsFor(mutant: string, suite: Suite) {
  const caught = Map.groupBy(Object.values(CATCHES), ({ scenario }) => scenario);
  const runs = SCENARIOS.flatMap((scenario) => {
    const plans = suite.plansOf(scenario);
    const isNamed = scenario.name === CATCHES[mutant]?.scenario;
    const weight = isNamed ? Infinity : caught.get(scenario.name)?.length ?? 0.1;
    if (typeof plans === "string") return [];
    return plans.map((plan, nth) => ({ scenario, plan, run: nth + 1, weight }));
  });
  return runs.sort((a, b) => a.run / a.weight - b.run / b.weight);
}

/** A mutant may keep a run from beginning, or may look like a mistake of the adapter. That is no catch. */
function withoutVerdict(error: unknown): { failure?: undefined } {
  if (!(error instanceof AdapterError)) throw error;
  return {};
}

/** @param limit The processor time after which no failure counts. Unit: seconds. */
async function catchOf(mutant: string, limit: number): Promise<Catch> {
  const began = processorSeconds();
  const options = { ...MODEL_DEFAULTS, seed: 1, valuesOnly: true };
  await using suite = await Suite.open(open({ mutant }), options);
  for (const { scenario, plan, run } of runsFor(mutant, suite)) {
    const { failure } = await suite.test(scenario, { plans: [plan] }).catch(withoutVerdict);
    const seconds = Math.ceil(processorSeconds() - began);
    if (seconds > limit) break;
    if (failure) return { scenario: scenario.name, run, rule: failure.rules[0]!, seconds };
  }
  const { scenario } = CATCHES[mutant] ?? {};
  return { ...scenario && { scenario }, seconds: limit };
}

const { values, positionals: named } = parseArgs({
  options: { seconds: { type: "string", default: "90" } },
  allowPositionals: true,
});
const wrong = named.find((name) => !(name in CLUSTER_MUTANTS));
if (wrong !== undefined) {
  console.error(`error: ${wrong} is not one of ${Object.keys(CLUSTER_MUTANTS).join(", ")}`);
  process.exit(3);
}
const all = [...mutantsOfFiveMechanisms, ...HOST_MUTANTS].map(({ name }) => name)
  .filter((name) => name in CLUSTER_MUTANTS && !(name in HARMLESS));
for (const name of named.length > 0 ? named : all) {
  const result = await catchOf(name, Number(values.seconds)).catch(({ message }) => {
    console.error(`${name}: ${message}`);
    process.exitCode = 1;
  });
  if (result === undefined) continue;
  console.log(name, JSON.stringify(result));
  const entries = Object.entries({ ...JSON.parse(readFileSync(LEDGER, "utf8")), [name]: result });
  writeFileSync(LEDGER, `${JSON.stringify(Object.fromEntries(entries.sort()), null, 2)}\n`);
}

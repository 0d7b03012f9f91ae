/**
 * Drives the model with each mutant of the five mechanisms, as `drive model --mutant NAME
 * --values-only` does, and records the first failure in `catches.json`.
 *
 *     deno run -A conformance/drive/adapters/model/record_catches.ts [NAME...]
 *
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";
import process from "node:process";
import { mutantsOfFiveMechanisms } from "../../../../spec/verification.ts";
import { SCENARIOS } from "../../schedule/select.ts";
import { Suite } from "../../suite.ts";
import { MISCONFIGURATIONS, open } from "./mod.ts";
import { type Catch, HARMLESS } from "./catches.ts";

const LEDGER = new URL("./catches.json", import.meta.url);

async function catchOf(mutant: string): Promise<Catch> {
  const began = process.cpuUsage();
  const spent = () => Math.round(process.cpuUsage(began).user / 1e5) / 10;
  await using suite = await Suite.open(open({ misconfig: mutant }), { seed: 1, valuesOnly: true });
  for (const scenario of SCENARIOS) {
    const { failure } = await suite.test(scenario);
    if (failure) return { scenario: scenario.name, rule: failure.rules[0]!, seconds: spent() };
  }
  return { seconds: spent() };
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

/**
 * Compares the time of the whole proof with the search of all storage scopes, including start-up.
 *
 * deno run -A bench/proof_bench.ts
 *
 * @module
 */
import { storageScopes } from "../model/basics.ts";
import { HERE, measure } from "./revisions.ts";

const scopes = Object.keys(storageScopes).filter((name) => !storageScopes[name]!.large);
const [proof, search] = await measure([[HERE, ["prove"]], [HERE, ["verify", ...scopes]]]);
console.log(
  `prove ${proof!.seconds.toFixed(1)} s, verify of ${scopes.length} storage scopes ` +
    `${search!.seconds.toFixed(1)} s: 1/${(search!.seconds / proof!.seconds).toFixed(1)}`,
);

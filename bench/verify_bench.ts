/**
 * Measures states per second in SCOPE (default `small`) with all invariants and witnesses, against
 * a bare exploration of the same states. With FOLDER, also compares `verify` as a process with the
 * revision that is checked out there.
 *
 * deno run -A bench/verify_bench.ts [SCOPE] [FOLDER]
 *
 * @module
 */
import { explore } from "../checker/mod.ts";
import { formatCount } from "../conformance/cli/terminal.ts";
import { systemOfScope, verify } from "../spec/verification.ts";
import { formatUsages, HERE, measure } from "./revisions.ts";

const ROUNDS = 3;
const [scope = "small", other] = Deno.args;

function timed(run: () => { readonly states: number }): { states: number; seconds: number } {
  const start = performance.now();
  const { states } = run();
  return { states, seconds: (performance.now() - start) / 1000 };
}

console.log(`Deno ${Deno.version.deno}, ${navigator.hardwareConcurrency} cores, one thread`);
for (let round = 1; round <= ROUNDS; round++) {
  const bare = timed(() => explore(systemOfScope(scope)));
  const checked = timed(() => verify(scope).exploration);
  const rate = ({ states, seconds }: typeof bare) =>
    `${formatCount(Math.round(states / seconds))}/s`;
  console.log(
    `${scope}, ${formatCount(checked.states)} states: bare ${rate(bare)}, with every invariant ` +
      `${rate(checked)}, ratio ${(bare.seconds / checked.seconds).toFixed(2)}`,
  );
}
if (other !== undefined) {
  const usages = await measure([HERE, other].map((folder) => [folder, ["verify", scope]]));
  console.log(`verify ${scope}: ${formatUsages(usages)}`);
}

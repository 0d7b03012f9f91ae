/**
 * States per second of the scope `small`, with every invariant and witness asked of every step, beside
 * the bare exploration of the same states in the same run.
 *
 *     deno run bench/verify_bench.ts [SCOPE]
 *
 * @module
 */
import { explore } from "../checker/mod.ts";
import { formatCount } from "../conformance/terminal.ts";
import { systemOfScope, verify } from "../spec/verification.ts";

const ROUNDS = 3;
const scope = Deno.args[0] ?? "small";

function timed(run: () => { readonly states: number }): { states: number; seconds: number } {
  const start = performance.now();
  const { states } = run();
  return { states, seconds: (performance.now() - start) / 1000 };
}

console.log(`Deno ${Deno.version.deno}, ${navigator.hardwareConcurrency} cores, one thread`);
for (let round = 1; round <= ROUNDS; round++) {
  const bare = timed(() => explore(systemOfScope(scope)));
  const judged = timed(() => verify(scope).exploration);
  const rate = ({ states, seconds }: typeof bare) =>
    `${formatCount(Math.round(states / seconds))}/s`;
  console.log(
    `${scope}, ${formatCount(judged.states)} states: bare ${rate(bare)}, with every invariant ` +
      `${rate(judged)}, ratio ${(bare.seconds / judged.seconds).toFixed(2)}`,
  );
}

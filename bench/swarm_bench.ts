/**
 * Measures the steps per second of processor time of `simulate --swarm`, with the invariants and
 * with the rules of the proof, beside the revision that is checked out in FOLDER.
 *
 *     deno run -A bench/swarm_bench.ts FOLDER [SECONDS]
 *
 * @module
 */
import { HERE } from "./revisions.ts";

const [other, seconds = "60"] = Deno.args;
if (other === undefined) throw new Error("Name the folder of the revision to compare with.");

/** The processor time of the ended child processes of this process (Linux only). Unit: seconds. */
function childrenSeconds(): number {
  const [user, system] = Deno.readTextFileSync("/proc/self/stat").split(" ").slice(15, 17);
  return (Number(user) + Number(system)) / 100;
}

async function measure(folder: string, options: readonly string[]) {
  const command = ["simulate", "--swarm", "--seconds", seconds, "--json", ...options];
  const args = ["run", "--no-check", "-A", "conformance/cli.ts", ...command];
  const before = childrenSeconds();
  const output = await new Deno.Command(Deno.execPath(), { args, cwd: folder }).output();
  if (!output.success) throw new Error(`${command.join(" ")} fails in ${folder}`);
  const used = childrenSeconds() - before;
  const { steps } = JSON.parse(new TextDecoder().decode(output.stdout));
  return { rate: Math.round(steps / used), cores: (used / Number(seconds)).toFixed(1) };
}

for (const [name, options] of [["invariants", []], ["rules", ["--rules"]]] as const) {
  const here = await measure(HERE, options);
  const there = await measure(other, options);
  console.log(
    `${name}: ${here.rate} steps per second on each of ${here.cores} cores; other revision ` +
      `${there.rate} on ${there.cores}; ${(here.rate / there.rate).toFixed(2)} x its rate`,
  );
}

/**
 * Measures the commits per second of processor time of `simulate --swarm`, beside the revision that
 * is checked out in FOLDER. The OPTIONS are for that revision, such as `--rules` for version 0.4.0.
 *
 *     deno run -A bench/swarm_bench.ts FOLDER [SECONDS [OPTIONS...]]
 *
 * @module
 */
import { HERE } from "./revisions.ts";

const [other, seconds = "60", ...otherOptions] = Deno.args;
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
  const { commits } = JSON.parse(new TextDecoder().decode(output.stdout));
  return { rate: Math.round(commits / used), cores: (used / Number(seconds)).toFixed(1) };
}

const here = await measure(HERE, []);
const there = await measure(other, otherOptions);
console.log(
  `${here.rate} commits per second on each of ${here.cores} cores; other revision ` +
    `${there.rate} on ${there.cores}; ${(here.rate / there.rate).toFixed(2)} x its rate`,
);

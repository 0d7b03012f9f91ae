/**
 * Two-phase commit with eight resource managers: the model checker on one core, and then TLC on all cores.
 * Fails unless both count the same states and transitions. Needs Java, and your own jar or class path of TLC.
 *
 *     deno run -A bench/tlc_bench.ts tla2tools.jar
 *
 * @module
 */
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import process from "node:process";
import { temporaryFolder } from "../conformance/cli/file_system.ts";
import { runToEnd } from "../conformance/cli/processes.ts";
import { twoPhaseCommit } from "../model/checker/examples/two_phase_commit.ts";
import { explore } from "../model/checker/mod.ts";
import { childSeconds } from "./processes.ts";

const CONFIGURATION = "CONSTANT Managers = {m1, m2, m3, m4, m5, m6, m7, m8} INIT Init NEXT Next";

/** Runs TLC, and returns its output. */
async function runTlc(classPath: string): Promise<string> {
  await using folder = await temporaryFolder();
  const module = `${folder.path}/two_phase_commit`;
  copyFileSync(new URL("two_phase_commit.tla", import.meta.url), `${module}.tla`);
  writeFileSync(`${module}.cfg`, CONFIGURATION);
  // Without this file in its home, TLC looks for a server to report statistics to.
  mkdirSync(`${folder.path}/.tlaplus`);
  writeFileSync(`${folder.path}/.tlaplus/esc.txt`, "NO_STATISTICS\n");
  const java = ["-XX:+UseParallelGC", `-Duser.home=${folder.path}`, "-cp", classPath];
  const tlc = ["tlc2.TLC", "-workers", "auto", "-metadir", `${folder.path}/states`, module];
  const { success, stdout, stderr } = await runToEnd("java", [...java, ...tlc]);
  if (!success) throw new Error(`TLC has failed:\n${stdout}${stderr}`);
  return stdout;
}

const [classPath] = Deno.args;
if (classPath === undefined) {
  console.error("Expected the path of tla2tools.jar, or a class path with TLC.");
  Deno.exit(3);
}

// TLC's time includes the start of Java, so ours counts from the start of this process.
const { states, transitions } = explore(twoPhaseCommit(8));
const { user, system } = process.cpuUsage();
const ours = { wall: performance.now() / 1000, cpu: (user + system) / 1e6 };

const began = performance.now();
const output = await runTlc(classPath);
const theirs = { wall: (performance.now() - began) / 1000, cpu: childSeconds() };

// TLC counts the initial state as generated.
const counts = `${transitions + 1} states generated, ${states} distinct states found`;
if (!output.includes(counts)) throw new Error(`Expected ${counts}, but TLC printed:\n${output}`);
console.log(output.match(/^(TLC2 Version|Running ).*/gm)?.join("\n"));
console.log(`Both: ${counts}`);
for (const time of ["wall", "cpu"] as const) {
  const times = `ours ${ours[time].toFixed(2)} s, TLC ${theirs[time].toFixed(1)} s`;
  console.log(`${time.padEnd(4)}  ${times}: 1/${(theirs[time] / ours[time]).toFixed(1)}`);
}

/**
 * Two-phase commit with eight resource managers: our time beside TLC's, in turn. Needs Java, and
 * the class path of TLC. A count that differs is an error.
 *
 *     deno run -A bench/tlc_bench.ts tla2tools.jar
 *
 * @module
 */
import { twoPhaseCommit } from "../checker/examples/two_phase_commit.ts";
import { explore } from "../checker/mod.ts";

const CONFIGURATION = "CONSTANT Managers = {m1, m2, m3, m4, m5, m6, m7, m8} INIT Init NEXT Next";
const COUNTS = "18507778 states generated, 1745408 distinct states found";

/** Runs TLC on all cores and returns its output. */
function runTlc(classPath: string): string {
  const folder = Deno.makeTempDirSync();
  try {
    const module = `${folder}/two_phase_commit`;
    Deno.copyFileSync(new URL("two_phase_commit.tla", import.meta.url), `${module}.tla`);
    Deno.writeTextFileSync(`${module}.cfg`, CONFIGURATION);
    const args = [
      "-XX:+UseParallelGC",
      "-cp",
      classPath,
      "tlc2.TLC",
      "-workers",
      "auto",
      "-metadir",
      `${folder}/states`,
      module,
    ];
    return new TextDecoder().decode(
      new Deno.Command("java", { args, stderr: "inherit" }).outputSync().stdout,
    );
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
}

/** Explores on one core, and counts as TLC does: the first state is generated, too. */
function runOurs(): string {
  const { states, transitions } = explore(twoPhaseCommit(8));
  return `${transitions + 1} states generated, ${states} distinct states found`;
}

function secondsOf(run: () => string): number {
  const start = performance.now();
  const printed = run();
  if (!printed.includes(COUNTS)) throw new Error(`Expected ${COUNTS}, got: ${printed}`);
  return (performance.now() - start) / 1000;
}

const [classPath] = Deno.args;
if (classPath === undefined) console.log("TLC is not measured: give the path of tla2tools.jar");
else {
  for (let round = 0; round < 3; round++) {
    const ours = secondsOf(runOurs);
    const theirs = secondsOf(() => runTlc(classPath));
    console.log(
      `ours ${ours.toFixed(2)} s, TLC ${theirs.toFixed(1)} s: 1/${(theirs / ours).toFixed(1)}`,
    );
  }
}

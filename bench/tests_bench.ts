/**
 * Times plain `deno test` and `deno task test` beside the revision that is checked out in FOLDER.
 * Each run has downloaded packages but no cache of compiled or type-checked code, as in a new clone.
 *
 *     deno run -A bench/tests_bench.ts FOLDER
 *
 * @module
 */
import { HERE } from "./revisions.ts";

const [other] = Deno.args;
if (other === undefined) throw new Error("Name the folder of the revision to compare with.");

async function timeOf(args: string[], cwd: string) {
  const env = { DENO_DIR: await Deno.makeTempDir() };
  const deno = (args: string[]) => new Deno.Command(Deno.execPath(), { args, cwd, env }).output();
  try {
    await deno(["install", "--lock=deno.lock", "--frozen"]);
    const start = performance.now();
    const { success } = await deno(args);
    const seconds = (performance.now() - start) / 1000;
    return { seconds, text: `${seconds.toFixed(0)} s${success ? "" : " (failed)"}` };
  } finally {
    await Deno.remove(env.DENO_DIR, { recursive: true });
  }
}

for (const args of [["test"], ["task", "test"]]) {
  const ours = await timeOf(args, HERE);
  const theirs = await timeOf(args, other);
  const ratio = (ours.seconds / theirs.seconds).toFixed(2);
  console.log(
    `deno ${args.join(" ")}: ${ours.text}; other revision ${theirs.text}; ratio ${ratio}`,
  );
}

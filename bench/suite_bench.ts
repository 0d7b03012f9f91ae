/**
 * Measures `drive` beside the revision that is checked out in FOLDER: the processor time of all processes
 * for `--quick` and for the whole suite, and the time until the first verdict. STORE defaults to `sqlite`
 * and `etcd`. Needs Linux and root.
 *
 *     deno run -A bench/suite_bench.ts FOLDER [STORE...]
 *
 * @module
 */
import { childSeconds, HERE } from "./revisions.ts";

const VERDICT = /^ {2}(passed|expected) /m;

/** What one suite has taken. Unit: seconds. */
interface Times {
  readonly elapsed: number;
  readonly processor: number;
  readonly firstVerdict: number;
}

/** Runs `drive` in a revision. Throws unless it exits with 0. */
async function drive(folder: string, ...options: string[]): Promise<Times> {
  const out = await Deno.makeTempDir();
  const args = ["task", "-q", "drive", ...options, "--out", out];
  const start = { time: performance.now(), processor: childSeconds() };
  const elapsed = () => (performance.now() - start.time) / 1000;
  const child = new Deno.Command(Deno.execPath(), {
    args,
    cwd: folder,
    env: { NO_COLOR: "1" },
    stdout: "piped",
    stderr: "null",
  }).spawn();
  let output = "";
  let firstVerdict: number | undefined;
  for await (const text of child.stdout.pipeThrough(new TextDecoderStream())) {
    output += text;
    if (VERDICT.test(output)) firstVerdict ??= elapsed();
  }
  const { code } = await child.status;
  await Deno.remove(out, { recursive: true });
  if (code !== 0) throw new Error(`drive exits with ${code} in ${folder}:\n${output}`);
  const processor = childSeconds() - start.processor;
  return { elapsed: elapsed(), processor, firstVerdict: firstVerdict! };
}

function print(label: string, times: Times, base: Times): void {
  const textOf = (name: keyof Times) =>
    `${times[name].toFixed(1)} s (${(times[name] / base[name]).toFixed(2)})`;
  console.log(
    `  ${label.padEnd(14)} processor ${textOf("processor")}, elapsed ${textOf("elapsed")}, ` +
      `first verdict ${textOf("firstVerdict")}`,
  );
}

const [other, ...chosen] = Deno.args;
if (other === undefined) throw new Error("Name the folder of the revision to compare with.");

for (const store of chosen.length > 0 ? chosen : ["sqlite", "etcd"]) {
  // A first run fills Deno's caches.
  for (const folder of [HERE, other]) await drive(folder, store, "--only", "all-nodes-crash");
  console.log(store);
  for (const [label, options] of [["--quick", ["--quick"]], ["whole", []]] as const) {
    const base = await drive(other, store, ...options);
    print(`other, ${label}`, base, base);
    print(`here, ${label}`, await drive(HERE, store, ...options), base);
  }
}

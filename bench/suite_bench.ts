/**
 * Measures `drive sqlite` beside the revision that is checked out in FOLDER: the time of the whole
 * suite with its defaults and of the named scenarios that both have, and the runs of `short-sequences` and the different crash states in a
 * second of processor time. PART is `whole`, `named`, `sequences` or `crashes`. That
 * revision must take its budget as `--seconds`, as version 0.4.0 does. Needs Linux and root.
 *
 *     deno run -A bench/suite_bench.ts FOLDER [PART...]
 *
 * @module
 */
import { HERE } from "./revisions.ts";

/** The budgets of `short-sequences`. Each takes about half a minute, so that the start counts little. */
const BUDGETS = { here: ["--runs", "1000"], other: ["--seconds", "30"] };

/** The unit of the times in `/proc`, per second. */
const TICKS = 100;

/** The processor time of all processes that this one has waited for, and of theirs. Unit: seconds. */
function childSeconds(): number {
  const fields = Deno.readTextFileSync("/proc/self/stat").split(") ").at(-1)!.split(" ");
  return (Number(fields[13]) + Number(fields[14])) / TICKS;
}

/** Runs `drive` with `--json` in a revision. Throws unless it exits with 0, or with 1 for a failure. */
async function drive(folder: string, ...options: string[]) {
  const args = ["run", "-A", "conformance/cli.ts", "drive", ...options, "--json"];
  const start = { time: performance.now(), cpu: childSeconds() };
  const output = await new Deno.Command(Deno.execPath(), { args, cwd: folder }).output();
  const [out, errors] = [output.stdout, output.stderr].map((one) => new TextDecoder().decode(one));
  if (output.code > 1) throw new Error(`drive exits with ${output.code} in ${folder}:\n${errors}`);
  const seconds = (performance.now() - start.time) / 1000;
  return { json: JSON.parse(out!), seconds, cpu: childSeconds() - start.cpu };
}

async function namedIn(folder: string): Promise<Set<string>> {
  const { json } = await drive(folder, "--list", "--only", "named");
  return new Set(json.map(({ name }: { name: string }) => name));
}

/** Runs scenarios on SQLite, and prints what they took. */
async function measure(label: string, folder: string, only: string, budget: string[] = []) {
  const out = await Deno.makeTempDir();
  const { json, seconds, cpu } = await drive(
    folder,
    "sqlite",
    "--only",
    only,
    "--out",
    out,
    ...budget,
  )
    .finally(() => Deno.remove(out, { recursive: true }));
  const ran: { runs: number }[] = json.scenarios.filter(({ runs }: { runs: number }) => runs > 0);
  const runs = ran.reduce((sum, one) => sum + one.runs, 0);
  console.log(
    `  ${label}: ${runs} runs in ${ran.length} scenarios, ${seconds.toFixed(1)} s, ` +
      `${cpu.toFixed(1)} s of processor time`,
  );
  return { json, seconds, cpu, rate: runs / cpu };
}

async function whole(other: string): Promise<void> {
  console.log("The whole suite, with the defaults of each revision");
  const ours = await measure("here", HERE, "named,random");
  const theirs = await measure("other", other, "named,random");
  console.log(`  ${(ours.seconds / theirs.seconds).toFixed(2)} x its time`);
}

async function named(other: string): Promise<void> {
  console.log("The named scenarios of both revisions");
  const shared = [...(await namedIn(HERE)).intersection(await namedIn(other))].join();
  const ours = await measure("here", HERE, shared);
  const theirs = await measure("other", other, shared);
  console.log(
    `  ${(ours.seconds / theirs.seconds).toFixed(2)} x its time, ` +
      `${(ours.cpu / theirs.cpu).toFixed(2)} x its processor time`,
  );
}

async function sequences(other: string): Promise<void> {
  console.log("short-sequences");
  const batched = await measure("here", HERE, "short-sequences", BUDGETS.here);
  const single = await measure("other", other, "short-sequences", BUDGETS.other);
  console.log(
    `  ${(batched.rate / single.rate).toFixed(1)} x its runs per second of processor time`,
  );
}

/** Each power cut of the other revision counts as a state of its own, although some are alike. */
async function crashes(other: string): Promise<void> {
  console.log("Different crash states, beside power cuts");
  const ours = await measure("here", HERE, "crash-states");
  const theirs = await measure("other", other, "power-cuts");
  const searches: { crashStates: { folders: number } }[] = ours.json.scenarios;
  const folders = searches.reduce((sum, { crashStates }) => sum + crashStates.folders, 0);
  const { count: cuts } = theirs.json.faults.find(({ name }: { name: string }) =>
    name === "power cut"
  );
  const here = folders / ours.cpu;
  const there = cuts / theirs.cpu;
  console.log(
    `  ${folders} folders, ${here.toFixed(1)} per second of processor time; ${cuts} cuts, ` +
      `${there.toFixed(2)} per second: ${(here / there).toFixed(1)} x`,
  );
}

const PARTS = { whole, named, sequences, crashes };

const [other, ...chosen] = Deno.args;
if (other === undefined) throw new Error("Name the folder of the revision to compare with.");

// A first run fills Deno's caches.
for (const folder of [HERE, other]) await drive(folder, "sqlite", "--only", "all-nodes-crash");
for (const [name, part] of Object.entries(PARTS)) {
  if (chosen.length === 0 || chosen.includes(name)) await part(other);
}

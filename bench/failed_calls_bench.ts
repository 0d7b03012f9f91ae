/**
 * Measures the trials of a failed call on LevelDB for each second of processor time: those of `drive`,
 * and those with one `strace` and one process each. Both fail a call of a compaction, and end with a
 * healthy restart, a commit and reads. Needs Linux and `strace`.
 *
 *     deno run -A bench/failed_calls_bench.ts
 *
 * @module
 */
import { cpSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { temporaryFolder } from "../conformance/cli/file_system.ts";
import { childSeconds } from "./processes.ts";

const pathOf = (file: string) => fileURLToPath(new URL(file, import.meta.url));
const STORE = pathOf("../conformance/drive/stores/leveldb.ts");
const DENO = [Deno.execPath(), "run", "-q", "-A", "--no-check"];

const TRIALS_WITH_STRACE = 30;
const CALLS = ["fdatasync", "rename", "unlink"];

/** What one process does with the store. It is then killed. */
const PROCESS = `
  import store from "${STORE}";
  const [dir, ...steps] = Deno.args;
  const db = await store.open(dir);
  const keys = Array.from({ length: 16 }, (_, key) => key);
  const STEPS = {
    fill: () => store.transact(db, keys.slice(0, 5).map((key) => ["append", key, 1, "x".repeat(3000)])),
    compact: () => store.maintenance.compact(db),
    commit: () => store.transact(db, [["append", 1, 2, "y".repeat(9000)]]),
    read: () => store.transact(db, keys.map((key) => ["read", key])),
  };
  for (const step of steps) await STEPS[step]().catch(() => {});
  Deno.kill(Deno.pid, "SIGKILL");
`;

async function run([program, ...args]: readonly string[]): Promise<string> {
  const { stdout } = await new Deno.Command(program!, { args }).output();
  return new TextDecoder().decode(stdout);
}

/** Returns the trials for each second. `trials` returns how many it has made. */
async function rateOf(trials: () => Promise<number>): Promise<number> {
  const start = childSeconds();
  return await trials() / (childSeconds() - start);
}

await using folder = await temporaryFolder();
const script = `${folder.path}/process.ts`;
await Deno.writeTextFile(script, PROCESS);
const oneProcess = [...DENO, "--config", pathOf("../deno.json"), script];
await run([...oneProcess, `${folder.path}/start`, "fill", "compact", "fill"]);

const withStrace = await rateOf(async () => {
  for (let nth = 0; nth < TRIALS_WITH_STRACE; nth++) {
    const [dir, call] = [`${folder.path}/${nth}`, CALLS[nth % CALLS.length]];
    cpSync(`${folder.path}/start`, dir, { recursive: true });
    const options = ["-e", `trace=${call}`, "-e", `inject=${call}:error=EIO:when=${1 + nth % 2}`];
    await run([
      "strace",
      "-f",
      "--seccomp-bpf",
      ...options,
      ...oneProcess,
      dir,
      "compact",
      "commit",
      "read",
    ]);
    await run([...oneProcess, dir, "commit", "read"]);
  }
  return TRIALS_WITH_STRACE;
});

const withDrive = await rateOf(async () => {
  const options = ["--only", "failed-calls-of-maintenance", "--states", "1000", "--json"];
  const command = [...DENO, pathOf("../conformance/cli.ts"), "drive", STORE, ...options];
  const [{ verdict, runs }] = JSON.parse(await run([...command, "--out", folder.path])).scenarios;
  if (verdict !== "passed") throw new Error(`the scenario has ended as ${verdict}`);
  console.log(`drive has made ${runs} trials, and its start counts too.`);
  return runs;
});

const ratio = (withDrive / withStrace).toFixed(2);
console.log(
  `Trials for each second: strace ${withStrace.toFixed(1)}, drive ${
    withDrive.toFixed(1)
  } (${ratio})`,
);

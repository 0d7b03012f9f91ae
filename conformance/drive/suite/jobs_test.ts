import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { capturedIo } from "../../cli/terminal.ts";
import { temporaryFolder } from "../../cli/file_system.ts";
import { shellStore } from "../testing/shell_store.ts";
import { declarationsOf, diskStore, majorityStore } from "../testing/stores.ts";
import { runScenarios } from "./jobs.ts";
import { printedProgress } from "./report/progress.ts";
import type { ScenarioResult } from "./result.ts";
import { AdapterError } from "../api/adapter.ts";
import { story } from "../scenarios/scenario.ts";
import { selectScenarios } from "../scenarios/select.ts";

const OPTIONS = { seed: 1 };

const scenarioOf = (step: string) => story(step, [], "", step);

/**
 * An adapter that runs shell code before it answers a crash or a pause. Each instance adds a line to
 * the file `log` in `folder` when it starts and when it ends.
 */
function program(folder: string, jobs: number, crash: string, pause: string): string[] {
  const start = `cd '${folder}'; echo start >>log`;
  return shellStore({ jobs }, { start, crash, pause, end: "echo end >>log" });
}

const logOf = (folder: string) => Deno.readTextFileSync(`${folder}/log`).trim().split("\n").sort();

describe("`drive` runs scenarios in parallel, each on its own instance of the adapter", () => {
  const scenarios = ["crash all", "pause all", "clone v1 v2", "wait 0"].map(scenarioOf);
  const names = scenarios.map(({ name }) => name);

  it("each result is reported when it is final, and all are returned in the order of the scenarios", async () => {
    await using folder = await temporaryFolder();
    const wait = "if mkdir first 2>/dev/null; then until [ -e go ]; do sleep 0.02; done; fi";
    const adapter = program(folder.path, 2, wait, ":");
    const reported: string[] = [];
    const { results } = await runScenarios(adapter, scenarios, {
      ...OPTIONS,
      // The first scenario cannot go on until another instance has reached the last one.
      onResult({ name }) {
        reported.push(name);
        if (name === "wait 0") Deno.writeTextFileSync(`${folder.path}/go`, "");
      },
    });
    assertEquals([reported.at(-1), results.map(({ name }) => name)], [names[0], names]);
    assertEquals(logOf(folder.path), ["end", "end", "start", "start"]);
  });

  it("`--jobs` overrides an adapter's own parallelism, and a skipped scenario starts no instance", async () => {
    await using folder = await temporaryFolder();
    await runScenarios(program(folder.path, 1, ":", ":"), scenarios.slice(1), {
      ...OPTIONS,
      jobs: 8,
    });
    assertEquals(logOf(folder.path), ["end", "end", "start", "start"]);
  });

  it("if one of several parallel adapters fails, the others stop and its error is reported", async () => {
    await using folder = await temporaryFolder();
    const onPause = "until [ -e go ]; do sleep 0.02; done; exit 7";
    const adapter = program(folder.path, 2, "touch go; continue", onPause);
    await assertRejects(
      () => runScenarios(adapter, scenarios, OPTIONS),
      AdapterError,
      "exit code 7",
    );
    assertEquals(logOf(folder.path), ["end", "start", "start"]);
  });

  it("an in-process adapter is started only once, even if `--jobs` asks for parallel runs", async () => {
    const store = majorityStore();
    let hellos = 0;
    const hello = () => {
      hellos++;
      return store.hello();
    };
    await runScenarios({ ...store, hello }, scenarios, { ...OPTIONS, jobs: 4 });
    assertEquals(hellos, 1);
  });
});

it("a failed scenario is printed before it is shrunk, and `--fail-fast` then stops the run", async () => {
  const { io, written } = capturedIo();
  const progress = printedProgress(io, false);
  const scenarios = selectScenarios(["power-cut-after-first-commit", "power-cut-after-mark"]);
  const { results } = await runScenarios(diskStore({ unsynced: ["first-commit"] }), scenarios, {
    ...OPTIONS,
    ...progress,
    shrinkSeconds: 60,
    failFast: true,
    onShrinking(text) {
      assertMatch(
        written.out,
        /^ {2}FAILED +power-cut-after-first-commit +commit-is-never-lost\n$/,
      );
      progress.onShrinking(text);
    },
  });
  assertEquals(results.map(({ verdict }) => verdict), ["failed"]);
  assertMatch(written.err, /^shrinking power-cut-after-first-commit: 5 steps so far, run 1\n/);
  assert(results[0]!.failure!.shrunk);
});

it("under `--json`, a pipe gets lines of progress while scenarios pass", async () => {
  const { io, written } = capturedIo();
  let now = 0;
  const progress = printedProgress(io, true, () => now);
  progress.onStart(await declarationsOf(majorityStore()), 3);
  for (const name of ["first", "second", "third"]) {
    progress.onProgress(name);
    now += 15_000;
    const verdict = "passed";
    progress.onResult({
      name,
      store: "",
      mechanisms: [],
      verdict,
      runs: 1,
      commits: 1,
      faults: {},
    });
  }
  assertEquals([written.out, written.err], ["", "2/3  second\n3/3  third\n"]);
});

it("a pipe gets a line of progress while one scenario runs for long", () => {
  const { io, written } = capturedIo();
  let now = 0;
  const progress = printedProgress(io, false, () => now);
  for (const step of [1, 2, 3, 4]) {
    now += 4000;
    progress.onProgress(`soak, step ${step}`);
  }
  assertEquals(written.err, "1/1  soak, step 3\n");
});

it("`--time` begins with a plain crash and a plain power cut, and then takes the subjects in turn", async () => {
  const stop = new AbortController();
  const subjects = ["random-node-faults", "random-backtracks"];
  const scenarios = selectScenarios([...subjects, "power-cut-under-load", "all-nodes-crash"]);
  const finished: ScenarioResult[] = [];
  const drawn = () => finished.filter(({ name }) => subjects.includes(name));
  const onResult = (result: ScenarioResult) => {
    finished.push(result);
    if (drawn().length === 4) stop.abort();
  };
  const options = { ...OPTIONS, seconds: 600, signal: stop.signal, onResult };
  await assertRejects(() => runScenarios(diskStore(), scenarios, options));
  assertEquals(finished.slice(0, 2).map(({ name }) => name), [
    "all-nodes-crash",
    "power-cut-under-load",
  ]);
  assertEquals(
    drawn().slice(0, 4).map(({ name, runs, seed }) => [name, runs, seed]),
    [undefined, 100_001].flatMap((seed) => subjects.map((name) => [name, 1, seed])),
  );
});

import { assert, assertEquals, assertMatch } from "@std/assert";
import { NEEDS_ROOT } from "../api/adapter.ts";
import { inTempFolder, runCli } from "../../cli/testing/commands.ts";
import { QUICK } from "../scenarios/select.ts";
import type { DriveReport } from "./report/report.ts";
import { shellStore } from "../testing/shell_store.ts";

Deno.test("the simulated cluster passes the scenario in which an AZ goes down", async () => {
  const { code, out, err } = await runCli("drive", "model", "--only", "az-down");
  assertEquals(code, 0, err);
  assertMatch(out, /^ {2}passed +az-down +\d+ commits$/m);
});

Deno.test("`drive` writes its JSON and JUnit reports even if the adapter does not start", () =>
  inTempFolder(async (folder) => {
    const args = ["--json", "--junit", `${folder}/junit.xml`, "--only", "az-down"];
    const { code, out } = await runCli("drive", ...args, "--", "sh", "-c", "exit 7");
    const { verdict, error, notRun } = JSON.parse(out);
    assertEquals([code, verdict, notRun], [3, "error", ["az-down"]]);
    assertMatch(error, /exit code 7/);
    assertMatch(Deno.readTextFileSync(`${folder}/junit.xml`), /<error [^>]*exit code 7/);
  }));

Deno.test("`drive` shows an adapter's error output without its colour codes", async () => {
  const script = String.raw`printf '\033[31merror\033[0m: no module' >&2; exit 1`;
  assertMatch((await runCli("drive", "--", "sh", "-c", script)).err, /^ +error: no module$/m);
});

/** Drives a correct store, on a machine that cannot cut its power, through a crash and a power cut. */
function driveWithoutRoot(...options: string[]) {
  const store = shellStore({ untestable: { "cut-power": NEEDS_ROOT } });
  const only = "all-nodes-crash,power-cut-under-load";
  return runCli("drive", "--only", only, ...options, "--", ...store);
}

Deno.test("`drive` exits with 2 and fails a JUnit case if the machine cannot inject a fault", () =>
  inTempFolder(async (folder) => {
    const { code, out } = await driveWithoutRoot("--junit", `${folder}/junit.xml`);
    assertMatch(out, /^ {2}Untested +power cut: needs root; run: sudo /m);
    assertEquals(code, 2);
    assertMatch(Deno.readTextFileSync(`${folder}/junit.xml`), /tests="2" failures="1"/);
  }));

Deno.test("`drive` exits with 0 for an untested fault with `--allow-unknown` or `--skip`", async () => {
  const allowed = await driveWithoutRoot("--allow-unknown");
  const skipped = await driveWithoutRoot("--skip", "power-cuts");
  assertEquals([allowed.code, skipped.code], [0, 0]);
  assertMatch(allowed.out, /Untested +power cut/);
  assertMatch(skipped.out, /power cut: left out by --skip/);
});

Deno.test("`drive --allow-unknown` does not exit with 0 if nothing at all was tested", async () => {
  assertEquals((await driveWithoutRoot("--allow-unknown", "--skip", "all-nodes-crash")).code, 2);
});

Deno.test("`drive --quick` runs the quick scenarios, and its summary fits on one screen", async () => {
  const { code, out } = await runCli("drive", "--quick", "--", ...shellStore({}));
  const names = [...out.matchAll(/^ {2}passed +(\S+)/gm)].map(([, name]) => name!);
  assertEquals([code, names.filter((name) => !QUICK.includes(name))], [0, []]);
  assert(names.includes("short-soak"));
  assert(out.slice(out.indexOf("\n\n")).split("\n").length < 24, out);
});

Deno.test("`drive --time` goes on with new seeds, and a scenario that it stops is not a pass", async () => {
  const reportOn = async (hooks: { pause?: string }) => {
    const options = [
      "--json",
      "--time",
      "5s",
      "--only",
      "all-nodes-crash,random-node-faults",
    ];
    const { code, out } = await runCli("drive", ...options, "--", ...shellStore({}, hooks));
    return { code, ...JSON.parse(out) as DriveReport };
  };
  const fast = await reportOn({});
  assertEquals([fast.code, fast.isTimeUp], [0, true]);
  assert(fast.scenarios.some(({ seed, verdict }) => seed === 100_001 && verdict === "passed"));
  const hanging = await reportOn({ pause: "continue" });
  assertEquals(hanging.scenarios.at(-1)!.verdict, "partial");
});

Deno.test("`drive --list` with a store shows the runs that it gets, and `NAME:2` selects one", async () => {
  const runsOf = async (only: string) => {
    const { out } = await runCli(
      "drive",
      "--list",
      "--json",
      "--only",
      only,
      "--",
      ...shellStore({}),
    );
    return JSON.parse(out).flatMap(({ runs }: { runs: string[][] }) => runs);
  };
  const all = await runsOf("random-node-faults,clone-outlives-source");
  assertEquals([all.length, await runsOf("random-node-faults:2")], [4, [all[1]]]);
});

Deno.test("`drive --list` says why a store does not get a scenario", async () => {
  const { out } = await runCli("drive", "--list", "--only", "members", "--", ...shellStore({}));
  assertMatch(out, /^ {2}Left out {2}random-members and 1 more: the store has no remove-member$/m);
});

Deno.test("`drive --list --time` shows one run of a drawn scenario, because those take turns", async () => {
  const options = ["--list", "--time", "2m", "--json", "--only", "random-node-faults"];
  const { out } = await runCli("drive", ...options, "--", ...shellStore({}));
  assertEquals(JSON.parse(out)[0].runs.length, 1);
});

Deno.test("`drive --list` folds a group of steps that a schedule repeats", async () => {
  const { out } = await runCli("drive", "--list", "--only", "disk-full-for-moments");
  assertMatch(out, /Schedule {2}commit 5; \d+ times \(fill-disk all; heal all; commit 1\)\n?$/);
});

Deno.test("`drive` rejects a selection of which it would run only a part", async () => {
  const twoRuns = await runCli("drive", "--list", "--only", "clones:1,clones:2");
  const notInQuick = await runCli(
    "drive",
    "--list",
    "--quick",
    "--only",
    "concurrent-commits,az-down",
  );
  assertEquals([twoRuns.code, notInQuick.code], [3, 3]);
  assertMatch(twoRuns.err, /clones:1 and clones:2: select one run/);
  assertMatch(notInQuick.err, /--quick does not have the scenario az-down/);
});

Deno.test("`merge` names the scenarios for which a shard had no time", () =>
  inTempFolder(async (folder) => {
    const options = ["--time", "0.5s", "--shard", "1/1", "--results", folder];
    const only = ["--only", "all-nodes-crash,random-node-faults"];
    await runCli("drive", ...only, ...options, "--", ...shellStore({}, { crash: "continue" }));
    const { out } = await runCli("merge", folder);
    assertMatch(out, /not run: the time was up[^]*skipped +2 jobs: .*random-node-faults/);
  }));

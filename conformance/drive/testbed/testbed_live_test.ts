/** Tests the testbed on the real kernel. Needs root, so only `deno task test:live` runs it. */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { closeSync, existsSync, mkdirSync, openSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { ROOT } from "../../cli/installation.ts";
import { runToEnd } from "../../cli/processes.ts";
import { resultsOf } from "../testing/adapters.ts";
import { emptyTempFolder, inTempFolder, leftovers, runCli } from "../../cli/testing/commands.ts";
import { sourceOf } from "../api/import_store.ts";
import { testbedCommand } from "../suite/launch.ts";
import { AdapterError } from "../api/adapter.ts";
import { scenarioSteps } from "../suite/test_store.ts";
import type { FileSystem } from "./disk.ts";
import { factsAbout, whyUnsafe } from "./shutdown.ts";
import { until } from "./system.ts";
import { openProbe } from "../testing/open_probe.ts";
import { PROBES } from "../host/testing/probe.ts";

const probe = new URL("../host/testing/probe.ts#probe", import.meta.url);
const scripted = new URL("#scripted", probe);
const lingering = new URL("#lingering", probe);
const checked = new URL("../host/testing/mirrors.ts#checked", import.meta.url);
const unchecked = new URL("#unchecked", checked);

const CLI = fileURLToPath(new URL("conformance/cli.ts", ROOT));

const probeCommand = (fileSystem?: FileSystem) => testbedCommand(sourceOf(probe), fileSystem);

for (const fileSystem of ["ext4", "xfs"] as const) {
  Deno.test(`on ${fileSystem}, a crash keeps unsynced data, and a power cut only synced data`, async () => {
    await using bed = await openProbe(await probeCommand(fileSystem));
    await bed.read(PROBES.write);
    for (const [fault, sizes] of [["crash", [4096, 4096]], ["cut-power", [4096, 0]]] as const) {
      await bed.ask(fault, { node: "n1" });
      await bed.ask("restart", { node: "n1" });
      assertEquals((await bed.read(PROBES.files)).reads![0]!.slice(0, 2), [...sizes], fault);
    }
  });

  Deno.test(`on ${fileSystem}, a program sees a full disk and a failed sync, until they are healed`, async () => {
    await using bed = await openProbe(await probeCommand(fileSystem), ["fail-sync"]);
    for (
      const [fault, error] of [["fill-disk", /No space/], ["fail-sync", /output error/]] as const
    ) {
      await bed.ask(fault, { node: "n1" });
      assertMatch((await bed.read(PROBES.write)).error ?? "no error", error);
      await bed.ask("heal", { node: "n1" });
    }
    assertEquals((await bed.read(PROBES.write)).outcome, "ok");
  });

  Deno.test(`on ${fileSystem}, a direct read does not return data that a failing disk has rejected`, async () => {
    const command = await testbedCommand(sourceOf(scripted), fileSystem);
    await using bed = await openProbe(command, ["fail-sync"]);
    const write = (value: number) =>
      `yes ${value} | dd of=log bs=4096 count=1 iflag=fullblock oflag=direct conv=notrunc`;
    await bed.script(`${write(1)}; sync log`);
    await bed.ask("fail-sync", { node: "n1" });
    await bed.script(`! ${write(2)}`);
    await bed.ask("heal", { node: "n1" });
    assertEquals(await bed.script("dd if=log bs=4096 iflag=direct | uniq"), [1]);
  });

  Deno.test(`on ${fileSystem}, a power cut does not bring back a full disk that was healed`, async () => {
    await using bed = await openProbe(await probeCommand(fileSystem));
    await bed.ask("fill-disk", { node: "n1" });
    await bed.read(PROBES.sync);
    for (const op of ["heal", "cut-power", "restart"] as const) await bed.ask(op, { node: "n1" });
    assertEquals((await bed.read(PROBES.write)).error, undefined);
  });
}

Deno.test("a file system that stops long after a failed sync is mounted again when its node restarts", async () => {
  await using bed = await openProbe(await probeCommand(), ["fail-sync"]);
  await bed.read(PROBES.stop);
  assertMatch((await bed.read(PROBES.write)).error ?? "no error", /Read-only file system/);
  await bed.ask("crash", { node: "n1" });
  await bed.ask("restart", { node: "n1" });
  assertEquals((await bed.read(PROBES.write)).outcome, "ok");
});

Deno.test("a store that fills a disk of the testbed by itself ends the run with an error, not a stall", async () => {
  await using bed = await openProbe(await probeCommand());
  await assertRejects(() => bed.read(PROBES.flood), AdapterError, "disk of 1 GiB on n1; use a");
});

Deno.test("a simulated power cut waits for a file that is still open on the node's disk to be closed", async () => {
  await using bed = await openProbe(await testbedCommand(sourceOf(lingering)));
  await bed.ask("cut-power", { node: "n1" });
});

Deno.test("an injected network partition drops packets only in the requested directions", async () => {
  await using bed = await openProbe(await probeCommand());
  for (
    const [peers, direction, heard] of [
      [["n2", "n3"], "both", [23, 32]],
      [["n3"], "both", [12, 21, 23, 32]],
      [["n2", "n3"], "in", [12, 13, 23, 32]],
      [["n2", "n3"], "out", [21, 23, 31, 32]],
      [[], "both", [12, 13, 21, 23, 31, 32]],
    ] as const
  ) {
    await bed.ask("partition", { node: "n1", peers, direction });
    assertEquals((await bed.read(PROBES.packets)).reads, [heard], `${peers} ${direction}`);
    await bed.ask("heal", { node: "n1" });
  }
});

Deno.test("the safety check before a simulated power cut rejects a real folder on which no disk is mounted", () =>
  inTempFolder((home) => {
    const own = {
      home,
      outerNamespace: "mnt:[0]",
      mountPoint: `${home}/1`,
      image: `${home}/1.img`,
    };
    mkdirSync(own.mountPoint);
    const folder = openSync(own.mountPoint, "r");
    assertEquals(whyUnsafe(own, factsAbout(folder)), "no disk is mounted there");
    closeSync(folder);
  }));

Deno.test("a store that checks its files for corruption passes the corruption scenarios in a user's own test", async (t) => {
  await using out = await emptyTempFolder();
  const only = ["damaged-node-returns-first"];
  for (const step of await scenarioSteps(checked, { only, damageFiles: true, out: out.folder })) {
    assert(!step.ignore, step.name);
    await t.step({ ...step, name: `a store that detects corrupted files passes ${step.name}` });
  }
});

Deno.test("a store that serves corrupted data is caught, but only if the user turns on file corruption", async () => {
  const verdictWith = async (damageFiles: boolean) =>
    (await resultsOf(sourceOf(unchecked), ["damaged-node-returns-first"], { damageFiles }))[
      0
    ]!
      .verdict;
  assertEquals([await verdictWith(false), await verdictWith(true)], ["skipped", "failed"]);
});

Deno.test("`drive` exits with 3 if a node does not start, and shows its command and log", () =>
  inTempFolder(async (folder) => {
    const probes = new URL("../host/testing/probe.ts", import.meta.url);
    Deno.writeTextFileSync(`${folder}/store.ts`, `export { unstartable } from "${probes}";`);
    const { code, err } = await runCli("drive", `${folder}/store.ts`, "--out", folder);
    assertEquals(code, 3);
    assertMatch(err, /n1 ended with exit code 7\n.*command: sh -c echo.*\n.*log:\n +no licence\n/);
  }));

Deno.test("a client that does not connect again after a restart is a mistake in the store's file, and no stall", () =>
  inTempFolder(async (out) => {
    const file = fileURLToPath(new URL("../host/testing/kept_client.ts", import.meta.url));
    const { code, err } = await runCli("drive", file, "--only", "all-nodes-crash", "--out", out);
    assertEquals(code, 3);
    assertMatch(err, /cannot read n1, but a new copy of the store's file can/);
  }));

/** The loop devices, mounts and processes that mention a folder. */
async function tracesOf(folder: string): Promise<string[]> {
  const files = "/sys/block/*/loop/backing_file /proc/[0-9]*/mountinfo";
  const { stdout } = await runToEnd("sh", ["-c", `grep -ls "$0" ${files}`, folder]);
  const processes = (await leftovers({ folder })).filter((one) => one.startsWith("/proc/"));
  return [...stdout.split("\n").filter(Boolean), ...processes];
}

for (const target of ["`drive`", "`drive` and its testbed"]) {
  Deno.test(`no process, mount or loop device remains after SIGKILL of ${target}`, async () => {
    await using temp = await emptyTempFolder();
    const args = ["run", "-A", CLI, "drive", "etcd", "--only", "sync-fails", "--out", temp.folder];
    const drive = new Deno.Command(Deno.execPath(), { args, stdout: "null" }).spawn();
    const isUp = async () =>
      (await runToEnd("sh", ["-c", 'grep -qs "testbed: start" "$0"/*/*/logs/n3.log', temp.folder]))
        .success;
    await until("etcd to start", isUp);
    assert((await tracesOf(temp.folder)).some((one) => one.startsWith("/sys/block/")));
    const { stdout: children } = await runToEnd("ps", ["-o", "pid=", "--ppid", `${drive.pid}`]);
    drive.kill("SIGKILL");
    if (target !== "`drive`") Deno.kill(-Number(children), "SIGKILL");
    await drive.status;
    await until("the testbed to vanish", async () => (await tracesOf(temp.folder)).length === 0);
  });
}

Deno.test("the testbed shuts down after SIGKILL of `drive`, even if a client is blocked", async () => {
  await using temp = await emptyTempFolder();
  const probes = new URL("../host/testing/probe.ts", import.meta.url);
  Deno.writeTextFileSync(`${temp.folder}/store.ts`, `export { blocking } from "${probes}";`);
  const args = ["run", "-A", CLI, "drive", `${temp.folder}/store.ts`, "--only", "all-nodes-crash"];
  const drive = new Deno.Command(Deno.execPath(), { args, cwd: temp.folder }).spawn();
  await until("the client to block", () => existsSync(`${temp.folder}/blocked`));
  drive.kill("SIGKILL");
  await drive.status;
  await until("the testbed to vanish", async () => (await tracesOf(temp.folder)).length === 0);
});

/** Shows the clone, Deno and its cache in the folder `$0`, and runs a command there as `nobody`. */
const AS_USER = `cd "$0"; chmod 777 .; mkdir clone cache; touch deno
  mount --bind "$CLONE" clone; mount --bind "$DENO" deno; mount --bind "$CACHE" cache
  exec setpriv --reuid=65534 --regid=65534 --clear-groups \\
    env HOME="$0" TMPDIR="$0" DENO_DIR="$0/cache" ./deno run -A clone/conformance/cli.ts "$@"`;

async function driveAsUser(folder: string, ...args: string[]) {
  const { denoDir } = JSON.parse((await runToEnd(Deno.execPath(), ["info", "--json"])).stdout);
  const places = { CLONE: fileURLToPath(ROOT), DENO: Deno.execPath(), CACHE: denoDir };
  const script = ["--mount", "sh", "-ec", AS_USER, folder, "drive", ...args];
  return await runToEnd("unshare", script, { env: { ...Deno.env.toObject(), ...places } });
}

Deno.test("without root, crash states test power cuts, and a correct embedded store passes", () =>
  inTempFolder(async (folder) => {
    const store = "clone/conformance/drive/host/testing/log_file.ts";
    const only = ["--only", "crash-states-of-commits,power-cut-under-load,disk-full"];
    const { success, stdout, stderr } = await driveAsUser(folder, store, ...only, "--states", "20");
    assert(success, stdout + stderr);
    assertMatch(stdout, /2 scenarios +needs root; crash states are tested instead/);
    assertMatch(stdout, /Covered +crash states from recorded system calls/);
  }));

Deno.test("without root, `--quick` finds a copy that a power cut empties", () =>
  inTempFolder(async (folder) => {
    const store = ["sqlite", "--misconfig", "synchronous-full"];
    const { stdout, stderr } = await driveAsUser(folder, ...store, "--quick", "--only", "clones");
    assertMatch(stdout, /FAILED +crash-states-sample-of-clones/, stdout + stderr);
  }));

Deno.test("without root, `--quick` fails a store that takes an unreadable log for an empty one", () =>
  inTempFolder(async (folder) => {
    const store = "clone/conformance/drive/host/testing/log_file.ts#unreadable-log-is-empty";
    const options = ["--quick", "--fail-fast", "--shrink", "0"];
    const { stdout, stderr } = await driveAsUser(folder, store, ...options);
    assertMatch(stdout, /FAILED +failed-calls-sample[^]*Fix +only ENOENT/, stdout + stderr);
  }));

Deno.test("without root, crash states show the loss of a store that ignores a failed sync", () =>
  inTempFolder(async (folder) => {
    const store = "clone/conformance/drive/host/testing/log_file.ts#ignores-failed-sync";
    const options = ["--only", "failed-calls-of-commits", "--fail-fast", "--shrink", "0"];
    const { stdout, stderr } = await driveAsUser(folder, store, ...options);
    assertMatch(stdout, /FAILED +failed-calls-of-commits +commit-is-never-lost/, stdout + stderr);
  }));

Deno.test("without root, etcd passes the crash and partition scenarios, and power cuts are untested", () =>
  inTempFolder(async (folder) => {
    const only = "writer-crashes,partial-partition,power-cut-under-load";
    const options = ["--only", only, "--skip", "feeds", "--allow-unknown"];
    const { stdout, stderr } = await driveAsUser(folder, "etcd", ...options);
    assertEquals(stdout.match(/^ {2}passed +\w+-/gm)?.length, 2, stdout + stderr);
    assertMatch(stdout, /Untested +power cut: needs root/);
  }));

import { assert, assertEquals, assertMatch } from "@std/assert";
import { it } from "@std/testing/bdd";
import { writeFileSync } from "node:fs";
import { temporaryFolder } from "../../cli/file_system.ts";
import { runCli } from "../../cli/testing/commands.ts";
import { OUTSIDE, VIRTUAL_CONTROL, type VirtualCluster } from "./cluster.ts";
import { runOn, withCluster, writerOf } from "./testing/operator.ts";

type Files = ReadonlyMap<string, Uint8Array>;

/** Commits, and uses every mechanism. Returns the files of the traces after each commit. */
async function tracesOfTour(traceBytes: number): Promise<Files[]> {
  const taken: Files[] = [];
  const ask = ({ peers }: VirtualCluster, verb: string, more = {}) =>
    peers.call(VIRTUAL_CONTROL, verb, { volume: "main", ...more }, 20_000);
  await withCluster(async (cluster, writer) => {
    const restart = (fault: "kill" | "wipe") => {
      cluster[fault]("a1");
      cluster.start("a1");
    };
    const stops = [
      () => ask(cluster, "mark", { mark: "m" }),
      () => ask(cluster, "clone", { as: "copy" }),
      () => ask(cluster, "failOver"),
      () => restart("kill"),
      () => ask(cluster, "backtrack", { to: { mark: "m" } }),
      () => restart("wipe"),
      () => ask(cluster, "delete", { volume: "copy" }),
      () => ask(cluster, "failOver"),
    ];
    await runOn(cluster, writer, "create table t (v)");
    for (const stop of stops) {
      await stop();
      for (let nth = 0; nth < 8; nth++) {
        await cluster.outside.sleep(100);
        await runOn(cluster, (await writerOf(cluster))!, "insert into t values (1)");
        taken.push(cluster.traceFiles());
      }
    }
  }, { traceBytes, window: 5 });
  return taken;
}

async function check(files: Files, ...options: string[]) {
  await using folder = await temporaryFolder();
  for (const [name, bytes] of files) writeFileSync(`${folder.path}/${name}`, bytes);
  return await runCli("check", folder.path, ...options);
}

it("the traces of a cluster stay near their bound, and `check` passes them from where all nodes have lines", async () => {
  const bound = 12_000;
  const taken = await tracesOfTour(bound);
  for (const [name, { length }] of taken.at(-1)!) assert(length < bound, `${name}: ${length}`);
  const notes = new Set<string>();
  for (const files of taken) {
    const { code, out, err } = await check(files, "--allow-unknown");
    assertEquals(code, 0, out + err);
    notes.add(err);
  }
  assert(notes.size > 5, [...notes].join(""));
  assertMatch([...notes].at(-1)!, /lines before \S+ are gone, so the check begins after t=\d+/);
});

it("`check` reads a trace in two files as a whole trace, and nothing is unknown", async () => {
  const isSplit = (files: Files) => files.keys().some((name) => name.endsWith(".older.trace"));
  const { code, out, err } = await check((await tracesOfTour(40_000)).find(isSplit)!);
  assertEquals([code, err], [0, ""], out);
});

it("`check` reads the trace of a replaced writer that wakes after a backtrack, and writes", async () => {
  let files: Files = new Map();
  await withCluster(async (cluster, writer) => {
    await runOn(cluster, writer, "create table t (v)");
    await cluster.peers.call(VIRTUAL_CONTROL, "mark", { volume: "main", mark: "m" });
    await runOn(cluster, writer, "insert into t values (1)");
    cluster.pause(writer);
    cluster.network.partitions.set("writer", ({ from, to }) => to === writer && from !== OUTSIDE);
    const late = runOn(cluster, writer, "insert into t values (2)", 15_000).catch(() => {});
    await cluster.outside.sleep(5000);
    const request = { volume: "main", to: { mark: "m" } };
    await cluster.peers.call(VIRTUAL_CONTROL, "backtrack", request, 20_000);
    cluster.start(writer);
    await late;
    files = cluster.traceFiles();
  });
  const { code, out, err } = await check(files, "--allow-unknown");
  assertEquals(code, 0, out + err);
});

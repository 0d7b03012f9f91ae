import { assertEquals, assertRejects } from "@std/assert";
import { Interrupted } from "../recording/processes.ts";
import { emptyTempFolder, leftovers } from "../testing/commands.ts";
import { checkEtcdRecording } from "../testing/etcd_recordings.ts";
import { record } from "./recording.ts";

/** Needs etcd: `deno task test:etcd`. The how-to records three members, and a forced new cluster. */

Deno.test("a live etcd of five members keeps what it has acknowledged", async (t) => {
  await using temp = await emptyTempFolder();
  await checkEtcdRecording(t, await record({ members: 5, writes: 10 }), 5);
  assertEquals(await leftovers(temp), []);
});

Deno.test("an interrupted recording of etcd leaves no process and no file", async () => {
  await using temp = await emptyTempFolder();
  const stop = new AbortController();
  const options = { writes: 5, signal: stop.signal, ended: () => stop.abort() };
  await assertRejects(() => record(options), Interrupted);
  assertEquals(await leftovers(temp), []);
});

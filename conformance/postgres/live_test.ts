/** Measures a live PostgreSQL. Needs PostgreSQL, so only `deno task test:live` runs it. */
import { assertEquals, assertRejects } from "@std/assert";
import { Interrupted, Timeouts } from "../runtime/processes.ts";
import { emptyTempFolder, leftovers } from "../testing/commands.ts";
import { measureServer } from "./measurement.ts";

Deno.test("a live PostgreSQL writes, flushes and replays as much WAL as the model predicts", async () => {
  await using ground = await emptyTempFolder();
  const { wal, flushes, redo } = (await measureServer()).tables;
  assertEquals([...wal, ...flushes, ...redo].filter(({ agrees }) => !agrees), []);
  const images = wal.filter(({ what }) => what.endsWith("images"));
  assertEquals(images.map(({ server }) => server), [1, 0]);
  // Compare only the model's flushes: how many commits share a flush on the server depends on
  // timing.
  assertEquals(flushes.map(({ model }) => model), [1, 1 / 8, 1 / 8]);
  assertEquals(redo.map(({ server }) => server), [2, 16, 64]);
  assertEquals(redo.map(({ apart }) => apart?.CHECKPOINT_ONLINE), [1, 1, 1]);
  assertEquals(await leftovers(ground), []);
});

Deno.test("an interrupted PostgreSQL measurement stops its server and removes its temporary files", async () => {
  await using ground = await emptyTempFolder();
  const stop = new AbortController();
  const ended = assertRejects(() => measureServer(stop.signal), Interrupted);
  // A running server has both a folder and a process.
  await new Timeouts().until("a server", async () => (await leftovers(ground)).length > 1);
  stop.abort();
  await ended;
  assertEquals(await leftovers(ground), []);
});

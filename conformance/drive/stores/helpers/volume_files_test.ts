import { assertEquals } from "@std/assert";
import { volumesOf } from "./volume_files.ts";

Deno.test("two calls at once open a volume once, and a call after its close opens it again", async () => {
  let opened = 0;
  const { handles, get } = volumesOf(() => ++opened);
  assertEquals(await Promise.all([get("v1"), get("v1")]), [1, 1]);
  handles.delete("v1");
  assertEquals(await get("v1"), 2);
});

Deno.test("a volume is not opened until its files have been replaced", async () => {
  let files = "old";
  const { get, replaceFiles } = volumesOf(() => files);
  const replacing = replaceFiles("v1", async () => {
    await new Promise((resolve) => setTimeout(resolve));
    files = "restored";
  });
  assertEquals(await get("v1"), "restored");
  await replacing;
});

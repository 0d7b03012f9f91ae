import { assertEquals, assertRejects } from "@std/assert";
import { it } from "@std/testing/bdd";
import { importStore, sourceOf } from "./import_store.ts";

const storeAt = (path: string) => importStore(sourceOf(new URL(path, import.meta.url)));

it("a name after a store's file selects one of the stores that the file exports", async () => {
  assertEquals((await storeAt("../host/testing/mirrors.ts#unchecked")).name, "unchecked mirrors");
});

it("a file with several stores needs the name of one, and the error lists them", async () => {
  for (const name of ["", "#uncheked"]) {
    const advice = "as FILE#NAME: checked, unchecked";
    await assertRejects(() => storeAt(`../host/testing/mirrors.ts${name}`), Error, advice);
  }
});

it("a name after a store's file selects a store from an exported object of stores", async () => {
  assertEquals((await storeAt("../stores/sqlite/mod.ts#synchronous-normal")).knownFailures, []);
  assertEquals((await storeAt("../stores/sqlite/mod.ts")).knownFailures?.length, 2);
});

it("a file that exports no store is rejected with the line to write", async () => {
  await assertRejects(() => storeAt("../host/task.ts"), Error, "export default defineStore(");
});

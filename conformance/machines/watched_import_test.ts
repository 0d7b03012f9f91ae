import { assertEquals, assertThrows } from "@std/assert";
import { ModelError, verifyMachine } from "../../checker/mod.ts";
import { importWatched } from "./watched_import.ts";

const importing = (source: string) =>
  importWatched(() => import(`data:text/javascript,${encodeURIComponent(source)}`));

Deno.test("a copy of the clock is refused that a module makes while it is imported", async () => {
  const before = Date.now;
  const [, { machine }] = await Promise.all([
    importWatched(() => Promise.resolve()),
    importing(`import { createMachine } from "xstate";
      await new Promise((resolve) => setTimeout(resolve));
      const now = Date.now;
      export const machine = createMachine({ on: { go: { guard: () => now() < 0 } } });`),
  ]);
  assertEquals(Date.now, before);
  assertThrows(() => verifyMachine(machine), ModelError, "reads the clock (Date.now)");
});

import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";

it("of the simulator's files, only the limit on faults reads the state of a machine", () => {
  const folder = new URL(".", import.meta.url);
  const readers = [...Deno.readDirSync(folder)].map(({ name }) => name)
    .filter((name) =>
      /(?<!function )\binspect\(/.test(Deno.readTextFileSync(new URL(name, folder)))
    );
  assertEquals(readers, ["tolerance.ts"]);
});

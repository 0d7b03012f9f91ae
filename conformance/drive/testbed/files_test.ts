import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { mkdirSync, readdirSync, utimesSync, writeFileSync } from "node:fs";
import { inTempFolder } from "../../cli/testing/commands.ts";
import { copyFiles, filesOf } from "./files.ts";
import { WriteWatch } from "./write_watch.ts";

it("a watch of a disk sees a write that changes neither the size of a file nor its time", () =>
  inTempFolder((folder) => {
    const write = (name: string, text: string) => {
      writeFileSync(`${folder}/${name}`, text);
      utimesSync(`${folder}/${name}`, 1, 1);
    };
    write("mapped", "0000");
    write("pid", "1234");
    const watch = new WriteWatch(folder, () => filesOf(folder));
    watch.begin();
    write("mapped", "0100");
    watch.update();
    assertEquals([...watch.changed], ["mapped"]);
  }));

it("a copy of a disk stops at its budget, and names the files that are incomplete", () =>
  inTempFolder((folder) => {
    mkdirSync(`${folder}/from`);
    const sizes = { a: 300_000, b: 200_000, c: 10 };
    for (const [name, size] of Object.entries(sizes)) {
      writeFileSync(`${folder}/from/${name}`, "x".repeat(size));
    }
    assertEquals(copyFiles(`${folder}/from`, `${folder}/to`, 100_000), ["b", "a"]);
    assertEquals(readdirSync(`${folder}/to`).sort(), ["b", "c"]);
  }));

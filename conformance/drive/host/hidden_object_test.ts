import { assertEquals, assertRejects } from "@std/assert";
import { it } from "@std/testing/bdd";
import { mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from "node:fs";
import { inTempFolder } from "../../cli/testing/commands.ts";
import { Rejected } from "../api/define_store.ts";
import { hideOneOf, objectsIn } from "./hidden_object.ts";

it("a hidden object leaves the archive's folder, and returns to it", () =>
  inTempFolder(async (dir) => {
    mkdirSync(`${dir}/archive/log`, { recursive: true });
    for (const [time, name] of ["base", "log/1", "log/2"].entries()) {
      writeFileSync(`${dir}/archive/${name}`, name);
      utimesSync(`${dir}/archive/${name}`, time, time);
    }
    const nodes = [{ dir }, { dir: `${dir}/without-an-archive` }];
    const hidden = await hideOneOf(objectsIn("archive", nodes), 4);
    assertEquals([hidden.name, readdirSync(`${dir}/archive/log`)], ["archive/log/1", ["2"]]);
    await hidden.putBack();
    assertEquals(readdirSync(`${dir}/archive/log`).sort(), ["1", "2"]);
  }));

it("a hidden object does not replace the file that the archiver has written since", () =>
  inTempFolder(async (dir) => {
    mkdirSync(`${dir}/archive`);
    writeFileSync(`${dir}/archive/index`, "old");
    const hidden = await hideOneOf(objectsIn("archive", [{ dir }]), 0);
    writeFileSync(`${dir}/archive/index`, "new");
    await hidden.putBack();
    assertEquals(readFileSync(`${dir}/archive/index`, "utf8"), "new");
  }));

it("an empty archive has no object to hide", async () => {
  await assertRejects(() => hideOneOf([], 1), Rejected, "the archive has no object");
});

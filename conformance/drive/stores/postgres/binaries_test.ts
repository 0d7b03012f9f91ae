import { assertRejects } from "@std/assert";
import { inTempFolder } from "../../../cli/testing/commands.ts";
import { findBinaries } from "./binaries.ts";

Deno.test("if PostgreSQL is not installed, the error message says how to install it", async () => {
  await assertRejects(
    () => findBinaries("/nonexistent"),
    Error,
    "there is no PostgreSQL in /nonexistent; install it: apt-get install postgresql",
  );
});

Deno.test("a PostgreSQL 14 installation is rejected as too old", () =>
  inTempFolder(async (folder) => {
    const script = "#!/bin/sh\necho 'postgres (PostgreSQL) 14.9'\n";
    await Deno.writeTextFile(`${folder}/postgres`, script, { mode: 0o755 });
    await assertRejects(() => findBinaries(folder), Error, "PostgreSQL 14 is too old");
  }));

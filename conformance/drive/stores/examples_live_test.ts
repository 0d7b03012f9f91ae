/** Drives the examples of readers of the log. Needs PostgreSQL, Litestream and root. */
import { dirname } from "node:path";
import process from "node:process";
import { sourceOf } from "../api/import_store.ts";
import { assertCaught, assertPasses } from "../testing/adapters.ts";
import { findBinaries } from "./postgres/binaries.ts";

const example = (file: string) => sourceOf(new URL(file, import.meta.url));

Deno.test("PostgreSQL keeps a prepared transaction through restarts, and its subscribers get it", async (t) => {
  const { PATH } = process.env;
  process.env["PATH"] = `${PATH}:${dirname((await findBinaries()).path("initdb"))}`;
  try {
    const scenarios = [
      "prepared-transaction-across-restarts",
      "open-transaction-across-maintenance",
    ];
    await assertPasses(t, example("postgresql_subscriber.ts"), scenarios);
  } finally {
    process.env["PATH"] = PATH;
  }
});

Deno.test("Litestream restores an old state for a time at which it was stopped", () =>
  assertCaught(
    example("litestream.ts"),
    "restore-to-a-time-without-an-archiver",
    "backtrack-restores-mark",
  ));

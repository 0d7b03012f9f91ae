import { assert, assertEquals, assertThrows } from "@std/assert";
import { it } from "@std/testing/bdd";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { temporaryFolder } from "../../cli/file_system.ts";
import { openDatabase } from "./testing/database.ts";
import { isDamage } from "./database.ts";

/** Commits three values, and copies the files as a killed process would leave them. */
function killedCopy(dir: string): string {
  const database = openDatabase(`${dir}/live`);
  for (const value of ["first", "second", "third"]) {
    database.save("value", value);
    database.commit();
  }
  database.save("value", "uncommitted");
  cpSync(`${dir}/live`, `${dir}/copy`, { recursive: true });
  database.close();
  return `${dir}/copy`;
}

it("a database has its last committed values after a kill", async () => {
  await using folder = await temporaryFolder();
  const database = openDatabase(killedCopy(folder.path));
  assertEquals(database.load("value"), "third");
  database.close();
});

it("a database whose log has a flipped bit is damaged, and does not silently go back", async () => {
  await using folder = await temporaryFolder();
  const dir = killedCopy(folder.path);
  const log = readFileSync(`${dir}/database-wal`);
  log[log.indexOf("third")]! ^= 1;
  writeFileSync(`${dir}/database-wal`, log);
  assert(
    isDamage(assertThrows(() => openDatabase(dir), Error, "2 transactions, but 3 were committed")),
  );
});

it("a database with a flipped bit in a value is damaged", async () => {
  await using folder = await temporaryFolder();
  const dir = killedCopy(folder.path);
  openDatabase(dir).close();
  const file = readFileSync(`${dir}/database`);
  file[file.indexOf("third")]! ^= 1;
  writeFileSync(`${dir}/database`, file);
  assert(isDamage(assertThrows(() => openDatabase(dir), Error, "wrong checksum")));
});

it("a transaction that finds the disk full is committed whole once there is space", async () => {
  await using folder = await temporaryFolder();
  const limitTo = (pages: number) => database.query(`pragma max_page_count = ${pages}`).get();
  let waits = 0;
  const database = openDatabase(folder.path, () => {
    waits++;
    if (waits === 3) limitTo(1000);
  });
  limitTo(10);
  database.save("small", "s");
  database.save("large", "l".repeat(100_000));
  database.commit();
  database.close();
  assertEquals(waits, 3);
  const reopened = openDatabase(folder.path);
  assertEquals([reopened.load("small"), reopened.load<string>("large")!.length], ["s", 100_000]);
  reopened.close();
});

it("a database cannot be opened twice", async () => {
  await using folder = await temporaryFolder();
  const database = openDatabase(folder.path);
  assertThrows(() => openDatabase(folder.path), Error, "another process uses");
  database.close();
});

import { assert, assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { existsSync, readdirSync } from "node:fs";
import { UsageError } from "../cli/command.ts";
import { inTempFolder, runCli } from "../cli/testing/commands.ts";
import { targetOf } from "./command.ts";
import { ClusterFolder } from "./local/folder.ts";
import { tryLock } from "./platform/lock.ts";

Deno.test("`cluster` reads the target of a backtrack as a mark, an age, a time of day or a date", () => {
  const now = new Date(2026, 0, 2, 15, 0, 0);
  assertEquals(targetOf("before", now), { mark: "before" });
  assertEquals(targetOf("1.5m", now), { time: now.getTime() - 90_000 });
  assertEquals(targetOf("14:59:30", now), { time: now.getTime() - 30_000 });
  assertEquals(targetOf("2025-12-01T10:00:00Z", now), { time: Date.UTC(2025, 11, 1, 10) });
  assertEquals(targetOf("999999999d", now), { time: 0 });
  assertEquals(targetOf("@5000", now), { uptime: 5000 });
  assertThrows(() => targetOf("12", now), UsageError, "12 is no time");
  assertThrows(() => targetOf("15:01", now), UsageError, "in the future");
});

Deno.test("`cluster` refuses a time that does not exist, or that its zone has twice", () => {
  using _ = inTimeZone("Europe/Berlin");
  const now = new Date("2027-11-08T20:00:00Z");
  const refusals = {
    "14:75": "is no time",
    "2027-02-30T10:00:00Z": "is no time",
    "2027-11-07 14:30:05 (UTC)": "is no time",
    "2027-10-31 02:30:00": "occurs twice",
    "2027-03-28 02:30:00": "does not exist",
  };
  for (const [text, why] of Object.entries(refusals)) {
    assertThrows(() => targetOf(text, now), UsageError, why);
  }
  const time = Date.UTC(2027, 9, 31, 1, 30);
  assertEquals(targetOf("2027-10-31 02:30+01:00", now), { time });
  assertEquals(targetOf("2027-10-31 03:30", now), { time: time + 3_600_000 });
});

function inTimeZone(zone: string): Disposable {
  const before = Deno.env.get("TZ");
  Deno.env.set("TZ", zone);
  return { [Symbol.dispose]: () => before ? Deno.env.set("TZ", before) : Deno.env.delete("TZ") };
}

Deno.test("`cluster restore` passes over a stray file that is named like a backup", () =>
  inTempFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/main-01234567`, "");
    const { err } = await runCli("cluster", "restore", `${folder}/new`, "--from", folder);
    assertStringIncludes(err, "has no backups, but it has main-01234567");
  }));

Deno.test("`cluster restore` does not choose among backups of one name, though all have lost their manifests", () =>
  inTempFolder(async (folder) => {
    for (const name of ["main-01234567", "main-89abcdef"]) {
      Deno.mkdirSync(`${folder}/${name}/parts`, { recursive: true });
      Deno.writeTextFileSync(`${folder}/${name}/parts/one`, "");
    }
    const { err } = await runCli(
      "cluster",
      "restore",
      `${folder}/new`,
      "--from",
      folder,
      "--to",
      "s",
    );
    assertStringIncludes(err, "several backups of a volume main; give --volume");
  }));

Deno.test("`cluster restore` into the folder of a killed restore deletes nothing that it has not made", () =>
  inTempFolder(async (folder) => {
    const restore = async () =>
      (await runCli("cluster", "restore", folder, "--from", `${folder}/bucket`, "--to", "latest"))
        .err;
    Deno.writeTextFileSync(`${folder}/restoring`, "");
    Deno.mkdirSync(`${folder}/bucket/main-01234567`, { recursive: true });
    assertStringIncludes(await restore(), "which the restore would empty");
    Deno.writeTextFileSync(`${folder}/notes.txt`, "");
    assertStringIncludes(await restore(), "is not empty");
  }));

Deno.test("a restore empties the folder of a killed restore only once that one's processes have ended", () =>
  inTempFolder(async (path) => {
    const folder = new ClusterFolder(path);
    const { dir } = folder.placeOf("a1");
    Deno.writeTextFileSync(`${path}/restoring`, "");
    Deno.mkdirSync(dir, { recursive: true });
    const unlock = tryLock(dir)!;
    const begun = folder.beginRestore();
    assert(existsSync(dir));
    unlock();
    await begun;
    assertEquals(readdirSync(path), ["restoring"]);
  }));

Deno.test("`cluster` says what is wrong with its arguments or its folder, and exits with 3", () =>
  inTempFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/notes.txt`, "");
    const mistakes = [
      [[], "name a verb and a folder"],
      [["strat", folder], "did you mean start?"],
      [["mark", folder], "cluster mark DIR NAME"],
      [["kill", folder, "a1", "--window", "5"], "kill takes no --window"],
      [["status", folder], "no cluster runs in"],
      [["start", folder], "neither empty nor the folder of a cluster"],
      [["start", folder, "--mutant", "fire-and-forgot"], "did you mean fire-and-forget?"],
    ] as const;
    for (const [args, message] of mistakes) {
      const { code, err } = await runCli("cluster", ...args);
      assertStringIncludes(err, message);
      assertEquals(code, 3);
    }
  }));

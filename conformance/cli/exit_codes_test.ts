import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { witnesses } from "../../spec/verification.ts";
import { allMutants, mutantNamed } from "./model_names.ts";
import { inTempFolder, runCli } from "./testing/commands.ts";

const RAFT = `${import.meta.dirname}/../../docs/examples/raft/`;

/** Adds a failing entry to a catalogue for one test, because all shipped entries pass. */
function planted<T>(catalogue: readonly T[], entry: T): Disposable {
  (catalogue as T[]).push(entry);
  return {
    [Symbol.dispose]() {
      (catalogue as T[]).pop();
    },
  };
}

describe("a search that misses a mutant or a witness exits with 2 (inconclusive)", () => {
  it("the commands `mutants` and `verify` exit with 2 (inconclusive) if a mutant is not caught", async () => {
    using _ = planted(allMutants, {
      ...mutantNamed("ack-at-three"),
      name: "missed",
      scope: "tiny",
      caughtBy: "C1",
    });
    const { code, out } = await runCli("mutants", "missed");
    assertStringIncludes(out, "1 missed");
    assertEquals(code, 2);
    assertEquals((await runCli("verify", "--mutant", "missed", "--only", "C1")).code, 2);
  });

  it("`verify` and `merge` exit with 2 (inconclusive) if a witness is never reached", async () => {
    using _ = planted(witnesses, {
      ...witnesses[0]!,
      id: "impossible",
      scopes: ["tiny"],
      seen: () => false,
    });
    const { code, out } = await runCli("verify", "tiny");
    assertStringIncludes(out, "impossible");
    assertEquals(code, 2);
    await inTempFolder(async (folder) => {
      await runCli("verify", "tiny", "--shard", "1/1", "--results", folder);
      assertEquals((await runCli("merge", folder)).code, 2);
    });
  });
});

describe("a command that cannot write its output to a full disk exits with 3 and keeps the old file", () => {
  const assertFails = (old: string, write: (out: string) => Promise<number>) =>
    inTempFolder(async (folder) => {
      const out = `${folder}/x.trace`;
      await Deno.writeTextFile(out, old);
      assertEquals(await write(out), 3);
      assertEquals(await Deno.readTextFile(out), old);
      assertEquals([...Deno.readDirSync(folder)].length, 1);
    });

  if (Deno.build.os !== "linux") return;
  for (
    const [old, command, ...rest] of [
      [
        'trace version=1 clock=order system="the model"\n',
        "verify",
        "--replay",
        "tiny/volume.creates",
      ],
      ["# Written by redoubt import\n", "import", `${RAFT}mapping.sql`, RAFT],
    ]
  ) {
    it(`\`${command} --out\` exits with 3 and keeps the old file if the disk is full`, () =>
      assertFails(old!, async (out) => {
        const script = `
        import { run } from "${import.meta.resolve("../cli.ts")}";
        import { capturedIo, realIo } from "${import.meta.resolve("./terminal.ts")}";
        await run(Deno.args.slice(0, -2), capturedIo().io); // lets Deno fill its caches first
        new Deno.Command("prlimit", { args: ["--fsize=10", "--pid=" + Deno.pid] }).outputSync();
        Deno.exit(await run(Deno.args, realIo()));`;
        const deno = [Deno.execPath(), "eval", script, "--", command!, ...rest, "--out", out];
        const args = ["-c", 'trap "" XFSZ; exec "$@"', "sh", ...deno];
        const { code, stderr } = await new Deno.Command("sh", { args }).output();
        assertMatch(new TextDecoder().decode(stderr), /error: .* write .*file too large/i);
        return code;
      }));
  }
});

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { inTempFolder, runCli } from "../cli/testing/commands.ts";

const COMMIT = "volume.creates,writer.allocates,a1.stores.1,b1.stores.1,a1.acks.1,b1.acks.1";

describe("`verify --replay` runs a given sequence of model steps again, and reports any invariant violation", () => {
  it("`verify --replay` prints each step with its events, and exits with 0 without a violation", async () => {
    const { code, out, err } = await runCli("verify", "--replay", `tiny/${COMMIT}`);
    assertEquals([code, err], [0, ""]);
    assertMatch(out, /^tiny {2}Small enough to count by hand/);
    assertMatch(out, /^ {3}3 {2}a1\.stores\.1 +store seg=a1 lsn=1\n +scl seg=a1 lsn=1$/m);
    assertMatch(out, /^ {3}6 {2}b1\.acks\.1 +ack seg=b1 lsn=1 scl=1\n +pgcl pg=p1 lsn=1$/m);
    assertMatch(
      out,
      /No invariant is violated on this path of 6 steps: \d+\s+invariants, \d+/,
    );
  });

  it("`verify --replay` takes the scope from the list of steps, an argument or a URL", async () => {
    const whole = await runCli("verify", "--replay", `tiny/${COMMIT}`);
    assertEquals(await runCli("verify", "tiny", "--replay", COMMIT), whole);
    assertEquals(await runCli("verify", "tiny", "--replay", `tiny/${COMMIT}`), whole);
    const address = `https://example.org/explorer.html#tiny/${COMMIT}`;
    assertEquals(await runCli("verify", "--replay", address), whole);
  });

  it("`verify --replay` marks the step that violates an invariant, and exits with 1", async () => {
    const path = "volume.creates,writer.allocates,writer.allocates,a1.stores.2";
    const { code, out } = await runCli("verify", "--replay", `tiny/scl-is-the-highest-lsn/${path}`);
    assertEquals(code, 1);
    assertMatch(
      out,
      /^ {3}4 {2}a1\.stores\.2 +store seg=a1 lsn=2\n.*scl.*\n +\^ violates \S+ \(L2a\)$/m,
    );
    assertMatch(out, /^VIOLATED {2}\S+ \(L2a\)\n[^]+Why +a1 /m);
    const alone = await runCli(
      "verify",
      "--replay",
      `tiny/scl-is-the-highest-lsn/${path}`,
      "--only",
      "C1",
    );
    assertEquals(alone.code, 0);
  });

  it("`verify --replay --json` prints each step with its events and violations", async () => {
    const { code, out } = await runCli("verify", "--replay", `tiny/${COMMIT}`, "--json");
    assertEquals(code, 0);
    const { scope, path, steps } = JSON.parse(out);
    assertEquals([scope, path], ["tiny", COMMIT.split(",")]);
    assertEquals(steps[2], {
      name: "a1.stores.1",
      events: [{ kind: "store", seg: "a1", lsn: 1 }, { kind: "scl", seg: "a1", lsn: 1 }],
      violations: [],
    });
  });

  it("`verify --replay` accepts an empty list of model steps", async () => {
    const { code, out } = await runCli("verify", "tiny", "--replay", "");
    assertEquals(code, 0);
    assertStringIncludes(out, "No invariant is violated on this path of 0 steps");
  });

  it("`verify --replay --out` writes the replayed steps as a trace that `check` reads, and as a diagram", async () => {
    await inTempFolder(async (folder) => {
      const files = ["trace", "jsonl", "mmd"].map((form) => `${folder}/path.${form}`);
      const outs = files.flatMap((file) => ["--out", file]);
      assertEquals((await runCli("verify", "--replay", `tiny/${COMMIT}`, ...outs)).code, 0);
      const verdicts = await Promise.all(
        files.slice(0, 2).map(async (file) => (await runCli("check", file, "--json")).code),
      );
      assertEquals(verdicts, [0, 0]);
      const heads = files.slice(0, 2).map(async (file) => (await Deno.readTextFile(file))[0]);
      assertEquals(await Promise.all(heads), ["t", "{"]);
      const diagram = await Deno.readTextFile(files[2]!);
      assertStringIncludes(diagram, 'title: "scope tiny"\n---\nsequenceDiagram\n');
      assertStringIncludes(diagram, "\n  b1-->>writer: 6 ack LSN 1, SCL 1\n");
    });
  });

  for (
    const [args, message] of [
      [
        ["--replay", "tiny/volume.creates,writer.alocates"],
        "step 2 of the path, writer.alocates, cannot happen there: nothing that can happen has that" +
        " name; did you mean writer.allocates?; possible there: writer.allocates",
      ],
      [
        ["--replay", "tiny/volume.creates,volume.creates"],
        "step 2 of the path, volume.creates, cannot happen there: its plan does not allow it",
      ],
      [
        ["--replay", "tiny/a1.stores.1"],
        "possible there: volume.creates",
      ],
      [["--replay", "tinny/volume.creates"], "there is no scope tinny; did you mean tiny?"],
      [["--replay", "tiny/no-such/volume.creates"], "there is no mutant no-such"],
      [["--replay", "tiny/a/b/c"], "a trail is SYSTEM/PATH or SYSTEM/VARIANT/PATH"],
      [["tiny", "--replay", "a,,b"], "--replay cannot be read: name 2 of the path is empty"],
      [["--replay", "volume.creates"], "--replay needs a scope: SCOPE/PATH"],
      [
        ["small", "--replay", "tiny/volume.creates"],
        "--replay leads through one scope, not through tiny and small",
      ],
      [
        ["--mutant", "vdl-is-vcl", "--replay", "mtr/lal-ignored/volume.creates"],
        "--replay leads through one mutant, not through lal-ignored and vdl-is-vcl",
      ],
      [
        ["tiny", "--all", "--replay", "volume.creates"],
        "--replay and --all cannot be given together",
      ],
    ] as const
  ) {
    it(`\`verify --replay\` rejects the invalid arguments \`${args.join(" ")}\` with exit code 3`, async () => {
      const { code, out, err } = await runCli("verify", ...args);
      assertEquals([code, out], [3, ""]);
      assertStringIncludes(err, message);
      assert(!err.includes("    at "));
    });
  }
});

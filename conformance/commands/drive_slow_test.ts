import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { run } from "../cli.ts";
import { temporaryFolder } from "../runtime/file_system.ts";
import { runToEnd } from "../runtime/processes.ts";
import { capturedIo } from "../cli/terminal.ts";
import { programThat } from "../testing/stores.ts";

async function redoubt(...args: string[]) {
  const { io, written } = capturedIo();
  return { code: await run(args, io), ...written };
}

const childrenLeft = async () => (await runToEnd("pgrep", ["-fx", "sleep 7071"])).stdout;

const BROKEN = [
  "model",
  "--mutant",
  "backtrack-cuts-nothing",
  "--only",
  "backtrack-to-a-mark,az-down",
];

describe("drive", () => {
  const faults = {
    "not JSON; logs belong on standard error\n    ready": "echo ready",
    "ended with exit code 7": "exit 7",
    "hangs: it has not answered this request in 2 s": ":",
    "is not that of an open request": `yes '{"id":99}' | head -100000`,
    "floods its output": "head -c 70000000 /dev/zero",
    "outcome must be equal to one of the allowed values": `echo '{"id":3,"outcome":"yes"}'`,
    "must be supported": `echo '{"id":3,"outcome":"unsupported"}'`,
  };
  for (const [message, code] of Object.entries(faults)) {
    it(`exits with 3, keeps the history and leaves no child: ${message.split("\n")[0]}`, async () => {
      await using out = await temporaryFolder();
      const program = programThat(code, message.startsWith("hangs") ? 1 : 20);
      const result = await redoubt("drive", "--out", out.path, "--", ...program);
      assertEquals(result.code, 3);
      for (const part of [message, "last words"]) assertStringIncludes(result.err, part);
      const history = Deno.readTextFileSync(
        `${out.path}/shell-concurrent-commits-1-unfinished/history.jsonl`,
      );
      assertStringIncludes(history, '"invoke"');
      assertEquals(await childrenLeft(), "");
    });
  }

  it("stops the adapter and its children on Ctrl-C", async () => {
    const program = programThat("kill -INT $PPID");
    const args = ["run", "-A", "--no-check", "conformance/cli.ts", "drive", "--", ...program];
    assertEquals((await new Deno.Command(Deno.execPath(), { args }).output()).code, 130);
    assertEquals(await childrenLeft(), "");
  });

  it("leaves a folder that replays, and whose histories check reads", async () => {
    await using out = await temporaryFolder();
    const junit = `${out.path}/junit.xml`;
    const failed = await redoubt("drive", ...BROKEN, "--out", out.path, "--json", "--junit", junit);
    const { folder } = JSON.parse(failed.out).scenarios[1];
    assertEquals(failed.code, 1);
    assertStringIncludes(Deno.readTextFileSync(junit), 'tests="2" failures="1"');
    const replay = await redoubt(
      "drive",
      "--replay",
      folder,
      ...BROKEN.slice(0, 3),
      "--out",
      out.path,
    );
    assertEquals(replay.code, 1);
    assertStringIncludes(replay.out, "backtrack-to-a-mark-replay-");
    assertEquals((await redoubt("check", `${folder}/history.jsonl`)).code, 1);
    assert((await redoubt("check", `${folder}/jepsen.edn`)).code !== 3);
  });

  it("passes with expected failures, and merges its shards", async () => {
    await using out = await temporaryFolder();
    Deno.writeTextFileSync(`${out.path}/expected`, "backtrack-to-a-mark  # a known bug\n");
    const args = [...BROKEN, "--out", out.path, "--expect", `${out.path}/expected`];
    for (const shard of ["1/2", "2/2"]) {
      await redoubt("drive", ...args, "--shard", shard, "--results", `${out.path}/shards`);
    }
    const merged = await redoubt("merge", `${out.path}/shards`);
    assertEquals(merged.code, 0);
    assertStringIncludes(merged.out, "2 of 2 shards");
  });

  it("does not pass if every scenario is skipped, and rejects wrong names", async () => {
    assertEquals((await redoubt("drive", "--only", "clones", "--", ...programThat(":"))).code, 2);
    const wrong = ["modle", "model --only az", "model --mutant x", "-- ", "-- ./none"];
    for (
      const args of [
        [],
        ...[...wrong, "model --out /dev/null/x"].map((one) => one.split(" ")),
      ]
    ) {
      assertEquals((await redoubt("drive", ...args)).code, 3, args.join(" "));
    }
  });
});

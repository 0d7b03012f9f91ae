import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { temporaryFolder } from "../../cli/file_system.ts";
import { runToEnd } from "../../cli/processes.ts";
import { runCli } from "../../cli/testing/commands.ts";
import { shellStore } from "../testing/shell_store.ts";
import { programThat } from "../testing/stores.ts";

const childrenLeft = async () => (await runToEnd("pgrep", ["-fx", "sleep 7071"])).stdout;

/** A bug that clients see in only one of two scenarios, with any seed. */
const MUTANT = ["model", "--mutant", "backtrack-cuts-nothing", "--values-only", "--shrink", "0"];
const FAILING = "backtrack-to-a-mark";
const WITH_MUTANT = [...MUTANT, "--only", `${FAILING},az-down`];

describe("`drive` saves failed runs, stops its processes and sets its exit code", () => {
  const faults = [
    ["prints a log line", "echo ready", "not JSON; logs belong on standard error\n    ready"],
    ["exits", "exit 7", "ended with exit code 7"],
    ["hangs", ":", "hangs: it has not answered this request in 2 s"],
    ["answers no request", `yes '{"id":99}' | head -100000`, "is not that of an open request"],
    ["floods its output", "head -c 70000000 /dev/zero", "floods its output"],
    [
      "sends an invalid outcome",
      `echo '{"id":3,"outcome":"yes"}'`,
      "must be one of ok, failed, unknown, unsupported",
    ],
    ["lacks a required operation", `echo '{"id":3,"outcome":"unsupported"}'`, "must be supported"],
  ] as const;
  for (const [fault, code, message] of faults) {
    it(`\`drive\` exits with 3, saves the history and leaves no process if the adapter ${fault}`, async () => {
      await using out = await temporaryFolder();
      const program = programThat(code, fault === "hangs" ? 1 : 20);
      const result = await runCli("drive", "--out", out.path, "--", ...program);
      assertEquals(result.code, 3);
      for (const part of [message, "last words"]) assertStringIncludes(result.err, part);
      const history = Deno.readTextFileSync(
        `${out.path}/shell-concurrent-commits-1-unfinished/history.jsonl`,
      );
      assertStringIncludes(history, '"invoke"');
      assertEquals(await childrenLeft(), "");
    });
  }

  it("on Ctrl-C, `drive` stops the adapter and its children, and exits with 130", async () => {
    const program = programThat("kill -INT $PPID");
    const args = ["run", "-A", "--no-check", "conformance/cli.ts", "drive", "--", ...program];
    assertEquals((await new Deno.Command(Deno.execPath(), { args }).output()).code, 130);
    assertEquals(await childrenLeft(), "");
  });

  it("after Ctrl-C, the JUnit report has the results so far, even if the reader of the output is gone", async () => {
    await using out = await temporaryFolder();
    const junit = `${out.path}/junit.xml`;
    const store = shellStore({}, { pause: "kill -INT $PPID; continue" });
    const options = ["--only", "all-nodes-crash,random-node-faults", "--junit", junit];
    const args = [
      "run",
      "-A",
      "--no-check",
      "conformance/cli.ts",
      "drive",
      ...options,
      "--",
      ...store,
    ];
    const child = new Deno.Command(Deno.execPath(), { args, stdout: "piped", stderr: "piped" })
      .spawn();
    await Promise.all([child.stdout.cancel(), child.stderr.cancel()]);
    assertEquals((await child.status).code, 130);
    assertStringIncludes(
      Deno.readTextFileSync(junit),
      'tests="3" failures="0" errors="1" skipped="1"',
    );
  });

  it("`drive` saves a failed run in a folder that `--replay` repeats and `check` can read", async () => {
    await using out = await temporaryFolder();
    const junit = `${out.path}/junit.xml`;
    const failed = await runCli(
      "drive",
      ...WITH_MUTANT,
      "--out",
      out.path,
      "--json",
      "--junit",
      junit,
    );
    const { folder } = JSON.parse(failed.out).scenarios[1];
    assertEquals(failed.code, 1);
    assertStringIncludes(Deno.readTextFileSync(junit), 'tests="2" failures="1"');
    const replay = await runCli(
      "drive",
      "--replay",
      folder,
      ...MUTANT,
      ...["--jobs", "1", "--runs", "2"],
      "--out",
      out.path,
    );
    assertEquals(replay.code, 1);
    assertStringIncludes(replay.out, `${FAILING}-replay-`);
    assertStringIncludes(replay.out, "; failed 1 of 1 run");
    assertEquals((await runCli("check", `${folder}/history.jsonl`)).code, 1);
    assert((await runCli("check", `${folder}/jepsen.edn`)).code !== 3);
  });

  it("`drive` exits with 2 if every scenario is skipped, and with 3 for wrong arguments", async () => {
    assertEquals((await runCli("drive", "--only", "clones", "--", ...programThat(":"))).code, 2);
    const wrong = ["modle", "model --only az", "model --mutant x", "-- ", "-- ./none"];
    for (
      const args of [
        [],
        ...[...wrong, "model --out /dev/null/x"].map((one) => one.split(" ")),
      ]
    ) {
      assertEquals((await runCli("drive", ...args)).code, 3, args.join(" "));
    }
  });
});

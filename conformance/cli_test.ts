import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import process from "node:process";
import { ModelError } from "../model/checker/mod.ts";
import { run } from "./cli.ts";
import { capturedIo } from "./cli/terminal.ts";
import { assertFileIsCurrent, inTempFolder, runCli } from "./cli/testing/commands.ts";

/**
 * Commands and their exact output: each `testdata/*.console` holds some, which are run in this
 * process, from the root of the repository. Lines that start with `2> ` are standard error.
 */

const folder = new URL("./cli/testdata/", import.meta.url);
const transcripts = (await Array.fromAsync(Deno.readDir(folder), ({ name }) => name))
  .filter((name) => name.endsWith(".console"));

for (const name of transcripts) {
  Deno.test(`the commands in ${name} print exactly the recorded output`, async () => {
    const file = new URL(name, folder);
    const commands = (await Deno.readTextFile(file)).match(/^\$ .+$/gm)!;
    const shown = [];
    for (const command of commands) shown.push(await replay(command));
    await assertFileIsCurrent(file, shown.join("\n"), "conformance/cli_test.ts");
    // Commands to be copied, and errors that name a file, may exceed 80 columns.
    const wide = shown.filter((block) => !/^\$ .* --(?:json|tap)/.test(block))
      .flatMap((block) => block.split("\n"))
      .filter((line) => line.length > 80 && !/^(?:\$|2>|Next )/.test(line));
    assertEquals(wide, []);
  });
}

/** Runs `$ deno task NAME ARGUMENT... [< FILE]` and returns the command line with its output. */
async function replay(line: string): Promise<string> {
  const [command = "", input] = line.replace("$ deno task ", "").split(" < ");
  const stdin = input === undefined ? "" : await Deno.readTextFile(input);
  const { io, written } = capturedIo({ stdin });
  const code = await run(command.split(" ").filter(Boolean), io);
  const errors = written.err.replace(/^(?=.)/gm, "2> ");
  return `${line}\n${written.out}${errors}exit ${code}\n`;
}

describe("an exception inside a command becomes an error message and an exit code", () => {
  const failing = async (error: Error, ...options: string[]) => {
    const { io, written } = capturedIo();
    const stdin = () => {
      throw error;
    };
    return { code: await run(["check", "-", ...options], { ...io, stdin }), err: written.err };
  };

  it("an unexpected exception exits with 70, and prints a stack trace only with --debug", async () => {
    const { code, err } = await failing(new TypeError("planted"));
    assertEquals([code, err.includes("    at ")], [70, false]);
    assertStringIncludes(err, "error: this is a bug in redoubt: TypeError: planted");
    assertStringIncludes((await failing(new TypeError("planted"), "--debug")).err, "    at ");
  });

  it("an error thrown by the formal model is reported to the user as bad input, with exit code 3", async () => {
    const { code, err } = await failing(new ModelError("planted"));
    assertEquals([code, err], [3, "error: this model cannot be explored: planted\n"]);
  });
});

/** The output of `deno info`: a module and its transitive dependencies. */
interface ModuleGraph {
  readonly roots: readonly string[];
  readonly modules: readonly {
    readonly specifier: string;
    readonly dependencies?: readonly {
      readonly isDynamic?: boolean;
      /** Absent for type-only imports, which are not loaded at run time. */
      readonly code?: { readonly specifier?: string };
    }[];
  }[];
}

describe("`check`, run as a process, copes with pipes, bad paths and missing permissions", () => {
  const root = new URL("../", import.meta.url);
  const broken = "conformance/cli/testdata/acked_at_three.trace";
  const deno = (args: string[], cwd = root) => {
    // Remove INIT_CWD, which `deno task` sets when it runs these tests.
    const { INIT_CWD: _, ...env } = Deno.env.toObject();
    const options = { args, cwd, env: { ...env, NO_COLOR: "1" }, clearEnv: true } as const;
    return new Deno.Command(Deno.execPath(), { ...options, stdout: "piped", stderr: "piped" });
  };
  const check = (permissions: readonly string[], ...args: string[]) =>
    deno([
      "run",
      "--no-check",
      "--no-prompt",
      ...permissions,
      "conformance/cli.ts",
      "check",
      ...args,
    ]);
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

  it("`check` writes no colour and no progress line to a pipe", async () => {
    const { code, stdout, stderr } = await check(["--allow-read"], broken, "--only", "C2").output();
    assertEquals([code, text(stderr), text(stdout).includes("\x1b")], [1, "", false]);
  });

  it("`check` exits with 3 and an error message if standard output cannot be written", async () => {
    for (const file of ["traces/conforming/first_commit.trace", "--help"]) {
      const shell = `exec "$0" run --no-check --allow-read conformance/cli.ts check ${file}`;
      const { code, stderr } = await new Deno.Command("sh", {
        args: ["-c", `${shell} > /dev/full`, Deno.execPath()],
        env: { NO_COLOR: "1" },
      }).output();
      assertStringIncludes(
        new TextDecoder().decode(stderr),
        "error: cannot write to standard output",
      );
      assertEquals(code, 3);
    }
  });

  it("`check` exits with 3 for an empty file name, a symbolic link loop and deeply nested JSON", async () => {
    await inTempFolder(async (folder) => {
      await Deno.symlink("b", `${folder}/a`);
      await Deno.symlink("a", `${folder}/b`);
      const deep = `{"kind":"vdl","lsn":1,"x-a":${"[".repeat(300)}${"]".repeat(300)}}`;
      const header = '{"kind":"trace","version":1,"clock":"order"}';
      await Deno.writeTextFile(`${folder}/deep.jsonl`, `${header}\n${deep}\n`);
      for (
        const [file, why] of [
          ["", "the name of a trace is empty"],
          [`${folder}/a`, "its symbolic links form a loop"],
          [`${folder}/deep.jsonl`, "deep.jsonl:2:"],
          ["no\x1b[31m file", "there is no file no\u241b[31m file"],
        ] as const
      ) {
        const { code, err } = await runCli("check", file);
        assertStringIncludes(err, why);
        assertEquals(code, 3);
      }
    });
  });

  it("`check` keeps its pass/fail exit code if the reader closes the output pipe early", async () => {
    const process = check(["--allow-read"], "traces/violating").spawn();
    await process.stdout.cancel();
    const { code } = await process.status;
    assertEquals([code, await new Response(process.stderr).text()], [1, ""]);
  });

  it("`check` names the missing Deno permission if it may not read the trace", async () => {
    const { code, stderr } = await check(["--allow-read", `--deny-read=${broken}`], broken)
      .output();
    assertEquals(code, 3);
    assertStringIncludes(
      text(stderr),
      `error: cannot read ${broken}: Deno allows it only with --allow-read`,
    );
  });

  it("`check` names the missing Deno permission if it may not read its own modules", async () => {
    const { code, stderr } = await check([], broken).output();
    assertEquals(code, 3);
    assertStringIncludes(text(stderr), "--allow-read");
  });

  it("`check` does not load XState, which would slow down its start", async () => {
    const { stdout } = await deno(["info", "--json", "conformance/check/command.ts"]).output();
    const { roots, modules }: ModuleGraph = JSON.parse(text(stdout));
    const loaded = new Set(roots);
    for (const module of loaded) {
      const { dependencies = [] } = modules.find(({ specifier }) => specifier === module) ?? {};
      const needed = dependencies.filter(({ isDynamic }) => !isDynamic);
      for (const { code } of needed) if (code?.specifier) loaded.add(code.specifier);
    }
    assertEquals([...loaded].filter((module) => /xstate/.test(module)), []);
    assertEquals(loaded.size > 20, true);
  });

  it("`deno task check` resolves paths from the folder in which it was called", async () => {
    const args = ["task", "check", "first_commit.trace", "--only", "C1"];
    const { code, stdout } = await deno(args, new URL("traces/conforming/", root)).output();
    assertEquals(code, 0);
    assertStringIncludes(text(stdout), "first_commit.trace  64 events\n");
  });
});

Deno.test("a command that manages processes is rejected on Windows, with advice", async () => {
  const platform = Object.getOwnPropertyDescriptor(process, "platform")!;
  Object.defineProperty(process, "platform", { value: "win32", configurable: true });
  const answer = runCli("cluster");
  Object.defineProperty(process, "platform", platform);
  const { code, err } = await answer;
  assertStringIncludes(err, "cluster does not run on Windows: use WSL");
  assertEquals(code, 3);
});

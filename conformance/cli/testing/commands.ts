/**
 * Test helpers that run command lines in process and compare golden files.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { run } from "../../cli.ts";
import { capturedIo, type CapturedOutput } from "../terminal.ts";

/** Runs one command line and returns its exit code and output. */
export async function runCli(...args: string[]): Promise<CapturedOutput & { code: number }> {
  const { io, written } = capturedIo();
  return { code: await run(args, io), ...written };
}

/** Gives a test a folder of its own, and removes it afterwards. */
export async function inTempFolder<T>(use: (folder: string) => T | Promise<T>): Promise<T> {
  const folder = await Deno.makeTempDir();
  try {
    return await use(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** Are golden files to be rewritten? */
export const isUpdating: boolean = Deno.args.includes("--update");

/**
 * Asserts that a golden file has the expected text. With `-- --update`, rewrites the file instead.
 */
export async function assertFileIsCurrent(file: URL, text: string, test: string): Promise<void> {
  if (isUpdating) return await Deno.writeTextFile(file, text);
  const found = await Deno.readTextFile(file).catch(() => undefined);
  const name = file.pathname.split("/").slice(-3).join("/");
  const command = `deno test --allow-read --allow-write ${test} -- --update`;
  assertEquals(found, text, `${name} is not current; rewrite it with\n  ${command}\n`);
}

// Helpers that detect the files and processes that a test leaves behind.

/** Points TMPDIR at a new, empty folder until the result is disposed. */
export async function emptyTempFolder(): Promise<AsyncDisposable & { readonly folder: string }> {
  const before = Deno.env.get("TMPDIR");
  const folder = await Deno.makeTempDir();
  await Deno.chmod(folder, 0o711); // PostgreSQL may run as another user
  Deno.env.set("TMPDIR", folder);
  return {
    folder,
    async [Symbol.asyncDispose]() {
      if (before === undefined) Deno.env.delete("TMPDIR");
      else Deno.env.set("TMPDIR", before);
      await Deno.remove(folder, { recursive: true });
    },
  };
}

/** The files in the folder, and the processes that name it on their command line. */
export async function leftovers({ folder }: { readonly folder: string }): Promise<string[]> {
  const files = await Array.fromAsync(Deno.readDir(folder), ({ name }) => name);
  const { stdout } = await new Deno.Command("sh", {
    args: ["-c", 'grep -las "$0" /proc/[0-9]*/cmdline', folder],
  }).output();
  const named = new TextDecoder().decode(stdout).split("\n").filter((path) => path !== "");
  return [...files, ...await asyncFilter(named, isAlive)];
}

/** Does a process still exist? Filters out the shell and grep that listed the processes. */
async function isAlive(cmdline: string): Promise<boolean> {
  return (await new Deno.Command("test", { args: ["-e", cmdline] }).output()).success;
}

async function asyncFilter<T>(items: T[], keep: (item: T) => Promise<boolean>): Promise<T[]> {
  const kept = await Promise.all(items.map(keep));
  return items.filter((_, i) => kept[i]);
}

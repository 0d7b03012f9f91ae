/**
 * Imports a module that the user names on the command line, on Deno or on Node.js.
 *
 * @module
 */
import { Console } from "node:console";
import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { stripVTControlCharacters } from "node:util";
import { UsageError } from "../cli/command.ts";

/** Runs the import itself, for example while impure functions are watched. */
type Around = <T>(load: () => Promise<T>) => Promise<T>;

/**
 * Imports a module, and so runs it.
 *
 * @throws {UsageError} If the file is missing, or throws while it loads.
 */
export async function importFile(
  path: string,
  around: Around = (load) => load(),
): Promise<Record<string, unknown>> {
  if (!await stat(path).then((file) => file.isFile(), () => false)) {
    throw new UsageError(`there is no file ${path}`);
  }
  containUserCode();
  // What the file prints must not become part of a chart or of JSON on standard output.
  const { log, info, debug, error } = console;
  Object.assign(console, { log: error, info: error, debug: error });
  try {
    return await exportsOf(resolve(path), around);
  } catch (error) {
    const reason = error instanceof Error ? error.message.split("\nRequire stack:")[0] : error;
    throw new UsageError(`cannot import ${path}: ${stripVTControlCharacters(`${reason}`)}`);
  } finally {
    Object.assign(console, { log, info, debug });
  }
}

/**
 * What a file starts goes on until the command ends. It prints to standard error, and what it throws
 * later is a warning: neither may change the report or the exit code.
 */
function containUserCode(): void {
  if (process.listeners("uncaughtException").includes(warn)) return;
  process.on("uncaughtException", warn).on("unhandledRejection", warn);
  Object.assign(console, new Console({ stdout: process.stderr, colorMode: false }));
  process.stdout.write = process.stderr.write.bind(process.stderr);
}

function warn(error: unknown): void {
  const reason = error instanceof Error ? error.message : error;
  console.error("warning: something that the file started has failed:", reason);
}

/**
 * Deno imports TypeScript itself, with its import map. Projects for Node.js need jiti, which finds
 * files as bundlers do: without extensions, by the paths of `tsconfig.json`, in `node_modules`.
 */
async function exportsOf(path: string, around: Around): Promise<Record<string, unknown>> {
  const url = pathToFileURL(path).href;
  if (process.versions.deno && !isInNodeProject(dirname(path))) {
    // Written out, the scheme tells `deno publish` that no import map is needed here.
    return await around(() => import(`file://${url.slice("file://".length)}`));
  }
  const { createJiti } = await import("jiti");
  const options = {
    fsCache: false,
    interopDefault: false,
    jsx: true,
    tryNative: false,
    tsconfigPaths: true,
  };
  const jiti = createJiti(url, options);
  return await around(() => jiti.import<Record<string, unknown>>(path));
}

function isInNodeProject(folder: string): boolean {
  const has = (name: string) => existsSync(resolve(folder, name));
  if (has("deno.json") || has("deno.jsonc")) return false;
  return has("node_modules/xstate") ||
    dirname(folder) !== folder && isInNodeProject(dirname(folder));
}

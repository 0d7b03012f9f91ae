/**
 * Creates a temporary copy of the sources in which the selected files contain all their mutants,
 * each behind a run-time switch.
 *
 * @module
 */
import { execFile } from "node:child_process";
import { cpSync, globSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { promisify, stripVTControlCharacters } from "node:util";
import { reasonOf, UsageError } from "../cli/command.ts";
import { temporaryFolder } from "../runtime/file_system.ts";
import { ROOT } from "../cli/installation.ts";

/** One small change to one expression. */
export interface GeneratedMutant {
  /**
   * The mutant's index in the list, which activates the mutant. Valid in one instrumented copy
   * only.
   */
  readonly number: number;
  /** `FILE:FUNCTION:NTH`, for the nth mutant of a function. Unaffected by edits elsewhere. */
  readonly name: string;
  readonly file: string;
  readonly line: number;
  readonly original: string;
  readonly replacement: string;
}

/** An instrumented copy of the sources. Disposing of the copy deletes its folder. */
export interface InstrumentedCopy extends AsyncDisposable {
  readonly path: string;
  readonly mutants: readonly GeneratedMutant[];
}

const COPIED = [
  "checker",
  "model",
  "traces",
  "spec",
  "conformance",
  ".ci",
  "deno.json",
  "deno.lock",
];

/** Returns the files that match any pattern, as sorted paths relative to the repository root. */
export function sourcesLike(...patterns: string[]): string[] {
  return globSync(patterns, { cwd: fileURLToPath(ROOT) }).sort();
}

/** The model files to mutate. The simulated cluster is excluded because no scope runs its code. */
export function modelFiles(): string[] {
  const excluded = /\/(testing|exhaustive|simulation)\/|(_test|scopes|\/mod|\/unexercised)\.ts$/;
  return sourcesLike("model/**/*.ts").filter((file) => !excluded.test(file));
}

/** Hashes the code of each file, ignoring comments and layout. Returns the hashes by file. */
export async function codeHashes(files: readonly string[]): Promise<Map<string, string>> {
  const hashes = await runProgram<string[]>("code_hash.ts", files, fileURLToPath(ROOT));
  return new Map(files.map((file, i) => [file, hashes[i]!]));
}

/** Copies the sources and instruments `files`. The first call downloads Stryker. */
export async function instrument(files: readonly string[]): Promise<InstrumentedCopy> {
  const folder = await temporaryFolder();
  if (files.length === 0) return { ...folder, mutants: [] };
  try {
    for (const name of COPIED) {
      cpSync(new URL(name, ROOT), join(folder.path, name), { recursive: true });
    }
    return { ...folder, mutants: await runProgram("stryker.ts", files, folder.path) };
  } catch (error) {
    await folder[Symbol.asyncDispose]();
    throw error;
  }
}

/** Runs a program of this folder with `stryker.lock`, and parses its output as JSON. */
async function runProgram<T>(program: string, files: readonly string[], cwd: string): Promise<T> {
  const beside = (name: string) => fileURLToPath(new URL(name, import.meta.url));
  try {
    const { stdout } = await promisify(execFile)(process.execPath, [
      ...["run", "--no-config", "--frozen", `--lock=${beside("stryker.lock")}`],
      ...["--allow-read", "--allow-write=.", "--allow-env", "--allow-sys"],
      ...[beside(program), ...files],
    ], { cwd, maxBuffer: Infinity });
    return JSON.parse(stdout);
  } catch (error) {
    const why = /^error: (.*)/m.exec(stripVTControlCharacters(`${error}`))?.[1] ?? reasonOf(error);
    throw new UsageError(`Stryker, which is downloaded at its first use, made no mutants: ${why}`);
  }
}

/**
 * A temporary copy of the sources in which chosen files hold all their mutants, each behind a switch.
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
  /** What switches it on, in this copy only: its index in the list of mutants. */
  readonly number: number;
  /** `FILE:FUNCTION:NTH`, which edits of other functions do not change. */
  readonly name: string;
  readonly file: string;
  readonly line: number;
  readonly original: string;
  readonly replacement: string;
}

/** The copy is removed when it is disposed. */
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

/** The files that match any of these patterns, as sorted paths from the top of the clone. */
export function sourcesLike(...patterns: string[]): string[] {
  return globSync(patterns, { cwd: fileURLToPath(ROOT) }).sort();
}

/** The files of the model that are mutated. No scope runs the simulated cluster. */
export function modelFiles(): string[] {
  const excluded = /\/(testing|exhaustive|simulation)\/|(_test|scopes|\/mod|\/unexercised)\.ts$/;
  return sourcesLike("model/**/*.ts").filter((file) => !excluded.test(file));
}

/** Copies the sources and instruments `files`. The first call downloads Stryker. */
export async function instrument(files: readonly string[]): Promise<InstrumentedCopy> {
  const folder = await temporaryFolder();
  const beside = (name: string) => fileURLToPath(new URL(name, import.meta.url));
  if (files.length === 0) return { ...folder, mutants: [] };
  try {
    for (const name of COPIED) {
      cpSync(new URL(name, ROOT), join(folder.path, name), { recursive: true });
    }
    const { stdout } = await promisify(execFile)(process.execPath, [
      ...["run", "--no-config", "--frozen", `--lock=${beside("stryker.lock")}`],
      ...["--allow-read", "--allow-write=.", "--allow-env", "--allow-sys"],
      ...[beside("stryker.ts"), ...files],
    ], { cwd: folder.path, maxBuffer: Infinity });
    return { ...folder, mutants: JSON.parse(stdout) };
  } catch (error) {
    await folder[Symbol.asyncDispose]();
    const why = /^error: (.*)/m.exec(stripVTControlCharacters(`${error}`))?.[1] ?? reasonOf(error);
    throw new UsageError(`Stryker, which is downloaded at its first use, made no mutants: ${why}`);
  }
}

/**
 * The traces that a command line names, in folders or from standard input.
 *
 * @module
 */
import { reasonOf, UsageError } from "./command.ts";
import { isStandardOutput } from "./output.ts";
import type { FileReport } from "./report.ts";
import { type Io, printable } from "./terminal.ts";

/** A trace that can be read once. */
export interface InputTrace {
  /** As the user named it, or {@link STDIN}. */
  readonly name: string;
  /** Size of the file. Unit: bytes, as stored. */
  readonly size?: number;
  /** Its bytes. */
  readonly open: () => Promise<ReadableStream<Uint8Array>>;
  /** For a merged trace: maps the lines in its report back to the source files. */
  readonly placed?: (report: FileReport) => FileReport;
}

/** What standard input is called. */
export const STDIN = "standard input";

/** What the logs of several nodes are called that are judged as one trace. */
export const MERGED = "merged logs";

/** How a command line names standard input. */
export const STDIN_NAMES: readonly string[] = ["-", "/dev/stdin", "/dev/fd/0"];

const TRACE_FILE_NAME = /\.(trace|jsonl)(\.gz)?$/;

/**
 * The traces that `paths` name, folders walked in sorted order. Throws a {@link UsageError} for a
 * path that does not exist or holds no trace.
 */
export async function findTraces(paths: readonly string[], io: Io): Promise<InputTrace[]> {
  const found = new Map<string, InputTrace>();
  for (const path of paths) {
    for (const source of await tracesAt(path, io)) found.set(source.name, source);
  }
  return [...found.values()];
}

async function tracesAt(path: string, io: Io): Promise<InputTrace[]> {
  if (path === "") throw new UsageError("the name of a trace is empty");
  if (STDIN_NAMES.includes(path)) return [{ name: STDIN, open: () => Promise.resolve(io.stdin()) }];
  const { isDirectory } = await readable(path, Deno.stat(path));
  const names = isDirectory
    ? await readable(path, traceFilesIn(path.replace(/(?<=.)\/+$/, "")))
    : [path];
  if (names.length === 0) {
    throw new UsageError(`${path} holds no trace: no file in it ends in .trace or .jsonl (or .gz)`);
  }
  return await Promise.all(names.map(async (name) => {
    const { size } = await readable(name, Deno.stat(name));
    return { name, size, open: async () => (await readable(name, Deno.open(name))).readable };
  }));
}

async function traceFilesIn(folder: string): Promise<string[]> {
  const found: string[] = [];
  const entries = await Array.fromAsync(Deno.readDir(folder));
  for (const { name, isDirectory } of entries.sort((a, b) => a.name < b.name ? -1 : 1)) {
    const path = folder === "/" ? `/${name}` : `${folder}/${name}`;
    if (isDirectory) found.push(...await traceFilesIn(path));
    else if (TRACE_FILE_NAME.test(name)) found.push(path);
  }
  return found;
}

/** The result of a read. Throws a {@link UsageError} with the reason if it fails. */
export async function readable<T>(path: string, reading: Promise<T>): Promise<T> {
  try {
    return await reading;
  } catch (error) {
    const name = printable(path);
    if (path === "") throw new UsageError("the name of a file is empty");
    if (error instanceof Deno.errors.FilesystemLoop) {
      throw new UsageError(`${name} leads to no file: its links go round in a circle`);
    }
    if (error instanceof Deno.errors.NotFound) throw new UsageError(`there is no file ${name}`);
    throw new UsageError(`cannot read ${name}: ${reasonOf(error)}`);
  }
}

/** Names the files that a command wrote: on standard error, since its output may be read by a program. */
export function reportWritten(files: readonly string[], io: Io): void {
  const named = files.filter((file) => !isStandardOutput(file));
  if (named.length > 0) io.err(`Wrote ${printable(named.join(", "))}\n`);
}

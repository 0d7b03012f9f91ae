/**
 * `import`: logs of any kind become a trace, through a mapping in SQL.
 *
 * @module
 */
import { readFile } from "node:fs/promises";
import { EXIT, type ExitCode, type Options, readArguments, UsageError } from "../cli/command.ts";
import { readPart } from "../runtime/file_system.ts";
import {
  findLogs,
  readable,
  reportWritten,
  tryOutput,
  writeChunks,
  writeOutput,
} from "../runtime/files.ts";
import { openLogs } from "../import/logs.ts";
import { traceOf } from "../import/mapping.ts";
import { suggestedMapping } from "../import/suggestion.ts";
import type { Io } from "../cli/terminal.ts";

export const options = {
  out: {
    type: "string",
    value: "FILE",
    summary: "Where the trace goes; compressed if it ends in .gz; default standard output",
  },
  suggest: {
    type: "boolean",
    summary: "Prints the columns of the logs, and a first mapping to start from",
    besides: [],
  },
} as const satisfies Options;

/**
 * Writes the trace that a mapping makes of logs, whole or not at all, and gives the exit code. Throws a
 * {@link UsageError} for a mapping, a log or a row that does not fit.
 */
export async function run(args: string[], io: Io): Promise<ExitCode> {
  const { values: { out = "-", suggest }, positionals } = readArguments(args, options);
  if (suggest) {
    if (positionals.length === 0) throw new UsageError("no log is named");
    const logs = await findLogs(positionals);
    await using database = await openLogs(logs);
    io.out(await suggestedMapping(database.connection, logs));
    return EXIT.holds;
  }
  const [file, ...paths] = new Set(positionals);
  if (file === undefined || paths.length === 0) {
    throw new UsageError("expected a mapping and one log or more");
  }
  const logs = await findLogs(paths);
  const mapping = { file, text: await readable(file, readFile(file, "utf8")) };
  await tryOutput(out, "trace");
  await using database = await openLogs(logs);
  const whole = `${database.folder}/trace`;
  const text = ReadableStream.from(traceOf(database.connection, mapping, logs));
  await writeChunks(whole, text.pipeThrough(new TextEncoderStream()));
  await writeOutput(out, "trace", piecesOf(whole), io);
  reportWritten([out], io);
  return EXIT.holds;
}

/** The text of a file, a piece at a time. */
function* piecesOf(path: string): Generator<string> {
  const decoder = new TextDecoder();
  for (let offset = 0, bytes; (bytes = readPart(path, offset)).length > 0; offset += bytes.length) {
    yield decoder.decode(bytes, { stream: true });
  }
}

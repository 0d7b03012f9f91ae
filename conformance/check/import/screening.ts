/**
 * Scans logs for input that DuckDB cannot read: deeply nested JSON and mixed line endings.
 *
 * @module
 */
import { inflated } from "../../../traces/mod.ts";
import { openStream } from "../../cli/file_system.ts";
import { writeChunks } from "../../cli/files.ts";

/** DuckDB's limit on the nesting of JSON. */
export const MAX_JSON_DEPTH = 128;

const [LF, CR, QUOTE, BACKSLASH, ...BRACKETS] = new TextEncoder().encode('\n\r"\\[{]}');
const [OPEN_ARRAY, OPEN_OBJECT, CLOSE_ARRAY, CLOSE_OBJECT] = BRACKETS;

const bytesOf = async (file: string) => inflated(await openStream(file));

/** The first line of a JSON file that is nested deeper than {@link MAX_JSON_DEPTH}. */
export async function tooDeepLine(file: string): Promise<number | undefined> {
  let line = 1;
  let depth = 0;
  let isInString = false;
  let isEscaped = false;
  for await (const bytes of await bytesOf(file)) {
    for (let i = 0; i < bytes.length; i++) {
      const byte = bytes[i];
      if (byte === LF) {
        line++;
        isInString = false;
        isEscaped = false;
      } else if (isEscaped) isEscaped = false;
      else if (byte === QUOTE) isInString = !isInString;
      else if (isInString) isEscaped = byte === BACKSLASH;
      else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) depth++;
      else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) depth = Math.max(0, depth - 1);
      if (depth > MAX_JSON_DEPTH) return line;
    }
  }
  return undefined;
}

/** Returns `file` if it contains no CR. Otherwise writes `copy` with CRLF as LF, and returns `copy`. */
export async function withLineFeeds(file: string, copy: string): Promise<string> {
  for await (const bytes of await bytesOf(file)) {
    if (!bytes.includes(CR!)) continue;
    await writeChunks(copy, withoutCrlf(file));
    return copy;
  }
  return file;
}

async function* withoutCrlf(file: string): AsyncGenerator<Uint8Array> {
  let isAfterCr = false;
  for await (const bytes of await bytesOf(file)) {
    const kept = new Uint8Array(bytes.length + 1);
    let length = 0;
    for (const byte of bytes) {
      if (isAfterCr && byte !== LF) {
        kept[length] = CR!;
        length++;
      }
      isAfterCr = byte === CR;
      if (isAfterCr) continue;
      kept[length] = byte;
      length++;
    }
    yield kept.subarray(0, length);
  }
}

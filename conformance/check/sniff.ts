/**
 * Tells a client history from a trace by its beginning, whatever the name of its file.
 *
 * @module
 */
import { inflated } from "../../traces/mod.ts";
import { UsageError } from "../cli/command.ts";
import type { InputTrace } from "../runtime/files.ts";

/** The first event of a history stands within so many bytes. */
const HEAD_BYTES = 4096;

const TRACE = /^(\s|#.*\n)*(trace |\{[^\n]*"kind"\s*:\s*"trace")/;
const HISTORY = /[{,\s](:type\s+:invoke|:process\s|"process"\s*:)/;

/** Is a text that begins so a client history? */
export function beginsHistory(head: string): boolean {
  return !TRACE.test(head) && HISTORY.test(head);
}

/** Looks at the first bytes of a file, and gives all of them again. */
export async function sniffed(
  source: ReadableStream<Uint8Array>,
): Promise<{ readonly bytes: ReadableStream<Uint8Array>; readonly isHistory: boolean }> {
  const [ahead, bytes] = source.tee();
  const chunks = inflated(ahead);
  let head = "";
  try {
    while (head.length < HEAD_BYTES && !TRACE.test(head) && !HISTORY.test(head)) {
      const { done, value } = await chunks.next();
      if (done) break;
      head += new TextDecoder().decode(value.subarray(0, HEAD_BYTES));
    }
  } catch {
    // The reader of the other copy meets the same error, and says where.
  }
  // One copy of a stream counts as cancelled only once both are, so this must not be awaited.
  chunks.return(undefined).catch(() => {});
  return { bytes, isHistory: beginsHistory(head) };
}

/**
 * The bytes of a file that must be a trace.
 *
 * @throws {UsageError} If it is a client history. The message says that `user` takes no such file.
 */
export async function traceBytes(
  { name, open }: InputTrace,
  user: string,
): Promise<ReadableStream<Uint8Array>> {
  const { bytes, isHistory } = await sniffed(await open());
  if (!isHistory) return bytes;
  await bytes.cancel();
  throw new UsageError(`${user} takes a trace, and ${name} is a client history`);
}

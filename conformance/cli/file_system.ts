/**
 * Partial file reads and self-removing temporary folders.
 *
 * @module
 */
import { closeSync, openSync, readSync } from "node:fs";
import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

const CHUNK_BYTES = 65_536;

/** Opens a file or pipe as a stream. The file is closed when the stream ends or is cancelled. */
export async function openStream(path: string | URL): Promise<ReadableStream<Uint8Array>> {
  const file = await open(path);
  const isFile = (await file.stat()).isFile();
  // A synchronous read is faster, but on a pipe it could block everything else for long.
  const read = async (bytes: Uint8Array) =>
    isFile ? readSync(file.fd, bytes) : (await file.read(bytes, 0, bytes.length)).bytesRead;
  return new ReadableStream(
    {
      async pull(stream) {
        const bytes = new Uint8Array(4 * CHUNK_BYTES);
        const bytesRead = await read(bytes).catch(async (error) => {
          await file.close();
          throw error;
        });
        if (bytesRead > 0) return stream.enqueue(bytes.subarray(0, bytesRead));
        await file.close();
        stream.close();
      },
      cancel: () => file.close(),
    },
    { highWaterMark: 0 },
  );
}

/** Reads up to `length` bytes from `offset`. Returns no bytes if the file is missing. */
export function readPart(path: string, offset: number, length = CHUNK_BYTES): Uint8Array {
  let file: number | undefined;
  try {
    file = openSync(path, "r");
    const bytes = new Uint8Array(length);
    return bytes.subarray(0, readSync(file, bytes, 0, length, offset));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return new Uint8Array();
    throw error;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Creates a temporary folder that is removed, with its contents, on disposal. */
export async function temporaryFolder(): Promise<{ readonly path: string } & AsyncDisposable> {
  const path = await mkdtemp(join(tmpdir(), "redoubt-"));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true }) };
}

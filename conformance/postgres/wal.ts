/**
 * Parses the output of `pg_waldump` for PostgreSQL's write-ahead log (WAL).
 *
 * @module
 */
import type { Lsn } from "../../model/basics.ts";
import { lsnOf } from "../../traces/mod.ts";

/** The output of `pg_waldump` is not what is expected; the message names the line. */
export class WalDumpError extends Error {
  override readonly name = "WalDumpError";
}

const LSN = String.raw`([\dA-F]+/[\dA-F]+)`;
const RECORD = new RegExp(
  String.raw`^rmgr: (\S+) +len \(rec/tot\): *\d+/ *(\d+), tx: *(\d+), ` +
    String.raw`lsn: ${LSN}, prev ${LSN}, desc: (\S*)`,
);
/** The notice that `pg_waldump` prints when the range starts at a page header. */
const PREAMBLE = /^first record is after /;

/** A summary of one WAL record. */
export interface WalContents {
  readonly start: Lsn;
  /** The record type, such as `HOT_UPDATE` or `COMMIT`. */
  readonly kind: string;
  /** The length of the record without padding, including any full-page images. */
  readonly bytes: number;
  readonly images: number;
  /** The relfilenode of each page that the record changes. */
  readonly files: readonly string[];
}

/** Parses `pg_waldump` output. Throws a {@link WalDumpError} for a line that is not a record. */
export function readWalContents(text: string): WalContents[] {
  return Array.from(matchRecords(text), ({ 2: length, 4: at, 6: kind, input }) => ({
    start: lsnOf(at!)!,
    kind: kind!,
    bytes: Number(length),
    images: input.match(/ blk \d+ FPW/g)?.length ?? 0,
    files: Array.from(input.matchAll(/blkref #\d+: rel \d+\/\d+\/(\d+)/g), ([, file]) => file!),
  }));
}

function* matchRecords(text: string): Generator<RegExpExecArray> {
  for (const line of text.split("\n")) {
    if (line === "" || PREAMBLE.test(line)) continue;
    const match = RECORD.exec(line);
    if (match === null) throw new WalDumpError(`not a line of pg_waldump: ${line.slice(0, 200)}`);
    yield match;
  }
}

/**
 * Reads what `pg_waldump` prints of PostgreSQL's write-ahead log (WAL).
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
/** Said when the range starts at a page header. */
const PREAMBLE = /^first record is after /;

/** What a WAL record holds. */
export interface WalContents {
  readonly start: Lsn;
  /** Such as `HOT_UPDATE` or `COMMIT`. */
  readonly kind: string;
  /** Its length without padding, and how many full-page images that includes. */
  readonly bytes: number;
  readonly images: number;
  /** For each page that it changes, the number of the relation's file. */
  readonly files: readonly string[];
}

/** What the records in `text` hold. Throws a {@link WalDumpError} for a line that is no record. */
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

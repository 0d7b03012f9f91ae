/**
 * Redo: the byte ranges in which a page differs from its last version. Source: S17 §3.2.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { Lsn } from "../../model/protocol/mod.ts";
import { EMPTY_PAGE, PAGE_SIZE } from "./sql/storage.ts";

/** Bytes of one page at one LSN: the redo of a record, or else an image of the whole page. */
export interface Piece {
  readonly lsn: Lsn;
  readonly page: number;
  readonly bytes: Uint8Array;
}

/** Each range begins with its offset and its length, of two bytes each. */
const HEADER_BYTES = 4;

/** The redo that empties a page: one range without bytes. */
const EMPTYING = new Uint8Array(HEADER_BYTES);

/** The redo that turns one version of a page into the next. Without `before`, it fits any version. */
export function redoBetween(before: Uint8Array | undefined, after: Uint8Array): Uint8Array {
  if (after === EMPTY_PAGE) return EMPTYING;
  const ranges = before ? rangesThatDiffer(before, after) : [[0, PAGE_SIZE] as const];
  const redo = Buffer.alloc(ranges.reduce((sum, [from, to]) => sum + HEADER_BYTES + to - from, 0));
  let at = 0;
  for (const [from, to] of ranges) {
    at = redo.writeUInt16BE(from, at);
    at = redo.writeUInt16BE(to - from, at);
    redo.set(after.subarray(from, to), at);
    at += to - from;
  }
  return redo;
}

/** A gap that is shorter than a header does not end a range. */
function rangesThatDiffer(before: Uint8Array, after: Uint8Array): [from: number, to: number][] {
  const ranges: [number, number][] = [];
  for (let at = 0; at < PAGE_SIZE; at++) {
    if (before[at] === after[at]) continue;
    const last = ranges.at(-1);
    if (last && at - last[1] <= HEADER_BYTES) last[1] = at + 1;
    else ranges.push([at, at + 1]);
  }
  return ranges;
}

/** Applies redo to a page, in place. */
export function applyRedo(page: Uint8Array, redo: Uint8Array): void {
  const headers = new DataView(redo.buffer, redo.byteOffset, redo.length);
  for (let at = 0; at < redo.length;) {
    const end = at + HEADER_BYTES + headers.getUint16(at + 2);
    if (end === at + HEADER_BYTES) page.fill(0);
    page.set(redo.subarray(at + HEADER_BYTES, end), headers.getUint16(at));
    at = end;
  }
}

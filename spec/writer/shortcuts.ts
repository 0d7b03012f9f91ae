/**
 * Searches in lists of records that are linked backwards. While a segment lags those lists are long,
 * so a search leaves marks from which the next one can start.
 *
 * @module
 */
import type { Lsn } from "../../model/basics.ts";
import { countWhile } from "../sorted.ts";
import type { LogRecord } from "./log_record.ts";

/** A search leaves a mark after so many records. */
const STRIDE = 32;

export class Shortcuts {
  /** The record with an LSN, unless it was forgotten or annulled. */
  readonly find: (lsn: Lsn) => LogRecord | undefined;
  /** Some LSNs of each list, in order. */
  readonly #marks = new Map<unknown, Lsn[]>();

  constructor(find: (lsn: Lsn) => LogRecord | undefined) {
    this.find = find;
  }

  /** The first record above a point, of a list that ends with `last`. Any key may name the list. */
  firstAbove(
    point: Lsn,
    list: unknown,
    last: LogRecord | undefined,
    before: (record: LogRecord) => LogRecord | undefined,
  ): LogRecord | undefined {
    if (last === undefined || last.lsn <= point) return undefined;
    const marks = this.#marks.get(list) ?? [];
    const nth = countWhile(marks, (lsn) => lsn <= point);
    while (nth < marks.length && this.find(marks[nth]!) === undefined) marks.splice(nth, 1);
    let first = nth < marks.length && marks[nth]! < last.lsn ? this.find(marks[nth]!)! : last;
    const passed: Lsn[] = [];
    for (let at = before(first), steps = 1; at !== undefined && at.lsn > point; at = before(at)) {
      if (steps++ % STRIDE === 0) passed.push(at.lsn);
      first = at;
    }
    if (passed.length > 0) {
      const more = marks.slice(0, nth).concat(passed.reverse(), marks.slice(nth));
      this.#marks.set(list, more);
    }
    return first;
  }
}

/**
 * What the readers of change feeds have seen, as a history records it.
 *
 * @module
 */
import {
  FIRST_VOLUME,
  HistoryError,
  type HistoryEvent,
  isScalar,
  type Scalar,
  type Step,
  stepsOf,
} from "./event.ts";
import type { Branch } from "./operations.ts";

/** An event of a reader. */
export interface ReaderEvent {
  readonly line: number;
  /** The time of the event, on the clock of `operations.ts`. */
  readonly time: number;
  readonly node: string | undefined;
  readonly position: Scalar | undefined;
}

/** One change that a reader has received. */
export interface Change extends ReaderEvent {
  /** The appends, overwrites and deletes. A change without any only reports progress. */
  readonly writes: readonly Step[];
  /** The last resume since the reader's previous change, if there was one. */
  readonly resume: ReaderEvent | undefined;
}

/** What one reader has seen from its start, until it was refused or began anew. */
export interface Reading {
  readonly reader: string;
  readonly volume: string;
  readonly changes: Change[];
  /** True once the reader has been refused, or has begun anew. */
  hasEnded: boolean;
  /** The refusal of the reader's position. */
  gone?: ReaderEvent & { readonly error: string | undefined };
  /** The first wait of the operator for this reader that was in vain, and the volume's branch then. */
  timeout?: Pick<ReaderEvent, "line" | "time"> & {
    readonly branch: Branch;
    readonly error: string | undefined;
  };
}

/** A request of the operator, by the line on which it began. */
export interface Action {
  readonly line: number;
  readonly event: HistoryEvent;
}

/** The readings of a history, and the operator's requests between their changes. */
export class Readings {
  readonly all: Reading[] = [];
  readonly actions: Action[] = [];
  /** The last reading of each reader. */
  readonly #current = new Map<string, Reading>();
  /** For each reader, its resume since its last change. */
  readonly #resumes = new Map<string, ReaderEvent>();

  /**
   * Adds a `change`, a `resume` or a `gone`.
   *
   * @throws {HistoryError} If the event is malformed.
   */
  add(event: HistoryEvent, line: number, time: number): void {
    const { type, node, position, error } = event;
    const reading = this.#readingOf(event, line);
    const seen = { line, time, node, position };
    if (type === "change") {
      if (!isScalar(position)) {
        throw new HistoryError(line, 'a change needs a "position": a string or a whole number');
      }
      const resume = this.#resumes.get(reading.reader);
      this.#resumes.delete(reading.reader);
      reading.changes.push({ ...seen, writes: writesOf(event, line), resume });
    } else if (type === "gone") {
      reading.gone = { ...seen, error };
      reading.hasEnded = true;
    } else if (position === undefined) {
      reading.hasEnded = reading.changes.length > 0;
      this.#resumes.delete(reading.reader);
    } else {
      this.#resumes.set(reading.reader, seen);
    }
  }

  /** Notes that the operator has waited in vain for the changes of a reader. */
  addTimeout(event: HistoryEvent, line: number, time: number, branch: Branch): void {
    this.#readingOf(event, line).timeout ??= { line, time, branch, error: event.error };
  }

  #readingOf({ type, reader, volume = FIRST_VOLUME }: HistoryEvent, line: number): Reading {
    if (typeof reader !== "string") throw new HistoryError(line, `a ${type} needs a "reader"`);
    const current = this.#current.get(reader);
    if (current === undefined || current.hasEnded) {
      this.all.push({ reader, volume, changes: [], hasEnded: false });
      this.#current.set(reader, this.all.at(-1)!);
    } else if (current.volume !== volume) {
      throw new HistoryError(line, `the reader ${reader} reads ${current.volume}, not ${volume}`);
    }
    return this.#current.get(reader)!;
  }
}

function writesOf({ writes = [] }: HistoryEvent, line: number): readonly Step[] {
  const kinds: unknown[] = ["append", "overwrite", "delete"];
  if (!Array.isArray(writes) || !writes.every((step) => kinds.includes(step?.[0]))) {
    throw new HistoryError(line, '"writes" is a list of appends, overwrites and deletes');
  }
  return stepsOf({ type: "change", value: writes }, line);
}

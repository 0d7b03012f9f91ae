/**
 * The history of a run while it is being written. A long history moves to files, so that the memory
 * of a run does not grow with its length.
 *
 * @module
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { HistoryEvent } from "../../../spec/history/mod.ts";
import type { LogPositions } from "./log_positions.ts";

const EVENTS_PER_FILE = 2000;

/** The events of a run, in order. Lines count from 1. */
export class Journal implements Iterable<HistoryEvent> {
  /** The events of the operator's requests, each with its line. */
  readonly actions: (HistoryEvent & { readonly line: number })[] = [];
  /** Called whenever an event is added. */
  onEvent: (() => void) | undefined;
  /** Follows the logs of the nodes, if they have any. */
  logs: LogPositions | undefined;
  readonly #folder: string | undefined;
  #files = 0;
  #recent: HistoryEvent[] = [];

  /** @param folder Where older events are stored. Without a folder, all stay in memory. */
  constructor(folder?: string) {
    this.#folder = folder;
  }

  /** The number of events, which is the line of the last one. */
  get length(): number {
    return this.#files * EVENTS_PER_FILE + this.#recent.length;
  }

  /** Adds an event, and returns its line. */
  add(event: HistoryEvent): number {
    this.onEvent?.();
    this.#recent.push(event);
    const isAction = (event.f ?? "txn") !== "txn";
    this.logs?.note((event.time ?? 0) / 1e9, isAction || event.type === "timeout");
    if (isAction) this.actions.push({ ...event, line: this.length });
    if (this.#folder !== undefined && this.#recent.length === EVENTS_PER_FILE) {
      mkdirSync(this.#folder, { recursive: true });
      writeFileSync(this.#path(this.#files), JSON.stringify(this.#recent));
      this.#files++;
      this.#recent = [];
    }
    return this.length;
  }

  *[Symbol.iterator](): Generator<HistoryEvent> {
    for (let file = 0; file < this.#files; file++) {
      yield* JSON.parse(readFileSync(this.#path(file), "utf8"));
    }
    yield* this.#recent;
  }

  /** The events with their lines. */
  *entries(): Generator<readonly [line: number, event: HistoryEvent]> {
    let line = 0;
    for (const event of this) {
      line++;
      yield [line, event];
    }
  }

  #path(file: number): string {
    return join(this.#folder!, `${file}.json`);
  }
}

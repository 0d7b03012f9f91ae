/**
 * The size of each node's log over the time of a run. It gives each line of a log a time on the clock of
 * the history, whatever the format of the log.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { statSync } from "node:fs";
import { join } from "node:path";
import { bytesOf, printedLines } from "../protocol/node_logs.ts";
import { stripVTControlCharacters } from "node:util";

/** The least time between two samples during transactions. */
const SAMPLE_MS = 5;

/** How much of a log is read before a time, and after it. Unit: bytes. */
const READ = { before: 2 ** 20, after: 2 ** 18 };

/** How much of a line is read. Unit: bytes. */
const LONGEST_LINE = 1000;

/** The sizes of the logs at a time. Unit: seconds, and bytes. */
interface Sample {
  readonly time: number;
  readonly sizes: readonly number[];
}

/** A line of a log, and the time by which it was printed. Unit: seconds. */
export interface LogLine {
  readonly node: string;
  readonly time: number;
  readonly text: string;
}

/** The positions in the logs of one run. */
export class LogPositions {
  readonly #nodes: readonly string[];
  readonly #paths: readonly string[];
  /** The samples at which some log had grown. */
  readonly #samples: Sample[] = [];
  #end = 0;
  #due = -Infinity;

  /** @param logs The run's folder for logs. */
  constructor(logs: string, nodes: readonly string[]) {
    this.#nodes = nodes;
    this.#paths = nodes.map((node) => join(logs, `${encodeURIComponent(node)}.log`));
  }

  #sizes(): number[] {
    return this.#paths.map((path) => statSync(path, { throwIfNoEntry: false })?.size ?? 0);
  }

  /**
   * Notes that an event is added to the history.
   *
   * @param time Unit: seconds.
   * @param isAction True if the operator makes a request or gives up. Earlier lines must stay before that.
   */
  note(time: number, isAction: boolean): void {
    const now = performance.now();
    this.#end = time;
    if (!isAction && now < this.#due) return;
    this.#due = now + SAMPLE_MS;
    const sizes = this.#sizes();
    const last = this.#samples.at(-1)?.sizes;
    if (sizes.some((size, i) => size !== last?.[i])) this.#samples.push({ time, sizes });
  }

  /** The lines of all logs, or of long logs the lines around a time. Unit: seconds. */
  linesAround(time: number): LogLine[] {
    const samples = [...this.#samples, { time: this.#end, sizes: this.#sizes() }];
    return this.#nodes.flatMap((node, i) => {
      if (samples.at(-1)!.sizes[i] === 0) return [];
      const position = samples.findLast((one) => one.time <= time)?.sizes[i] ?? 0;
      let offset = Math.max(0, position - READ.before);
      const bytes = bytesOf(this.#paths[i]!, position - offset + READ.after, offset);
      let sample = 0;
      // Latin-1 has one character for each byte, so the lengths of its lines are offsets.
      return bytes.toString("latin1").split("\n").flatMap((raw) => {
        while (sample < samples.length - 1 && samples[sample]!.sizes[i]! <= offset) sample++;
        offset += raw.length + 1;
        const start = Buffer.from(raw.slice(0, LONGEST_LINE), "latin1");
        const text = stripVTControlCharacters(start.toString());
        return printedLines(text).map((text) => ({ node, time: samples[sample]!.time, text }));
      });
    });
  }
}

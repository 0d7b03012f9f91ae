/**
 * The size of each node's log at each line of a history, so that a report can quote the lines from the
 * time of a violation.
 *
 * @module
 */
import { statSync } from "node:fs";
import { join } from "node:path";
import { isErrorLine, partOf, printedLines } from "../protocol/node_logs.ts";

/** The least time between two samples during transactions. */
const SAMPLE_MS = 20;

/** How much of a log is read on one side of a position. Unit: bytes. */
const WINDOW = 2 ** 15;

/** How many lines of each node a report quotes from before a violation, or from within a stall. */
const QUOTED = 2;

/** The sizes of the logs at a history line. Unit: bytes. */
interface Sample {
  readonly line: number;
  readonly sizes: readonly number[];
}

/** The positions in the logs of one run. */
export class LogPositions {
  readonly #nodes: readonly string[];
  readonly #paths: readonly string[];
  /** The samples at which some log had grown. */
  readonly #samples: Sample[] = [];
  #lastLine = 0;
  #due = -Infinity;

  /** @param logs The run's folder for logs. */
  constructor(logs: string, nodes: readonly string[]) {
    this.#nodes = nodes;
    this.#paths = nodes.map((node) => join(logs, `${encodeURIComponent(node)}.log`));
  }

  /**
   * Notes that an event is added to the history.
   *
   * @param isAction True for a request of the operator, whose effects must stay apart from earlier lines.
   */
  note(line: number, isAction: boolean): void {
    const now = performance.now();
    if (!isAction && now < this.#due) return;
    this.#due = now + SAMPLE_MS;
    const sizes = this.#paths.map((path) => statSync(path, { throwIfNoEntry: false })?.size ?? 0);
    const last = this.#samples.at(-1)?.sizes;
    // A line between two samples gets the later sizes, so that nothing before it is missing.
    if (sizes.some((size, i) => size !== last?.[i])) {
      this.#samples.push({ line: this.#lastLine + 1, sizes });
    }
    this.#lastLine = line;
  }

  /** The last lines that a node had printed at a history line. Undefined if it has no log. */
  linesUpTo(node: string, line: number): string[] | undefined {
    return this.#around(node, line)?.before.slice(-QUOTED);
  }

  /** The first lines that a node has printed after a history line, with the first error and the line before. */
  linesFrom(node: string, line: number): string[] | undefined {
    const around = this.#around(node, line);
    if (around === undefined) return undefined;
    const error = around.after.find(isErrorLine);
    const first = around.after.filter((text, i) => i < QUOTED || text === error);
    return [...around.before.slice(-1), ...first];
  }

  #around(node: string, line: number) {
    const index = this.#nodes.indexOf(node);
    const path = this.#paths[index];
    if (path === undefined || !statSync(path, { throwIfNoEntry: false })) return undefined;
    const position = this.#samples.findLast((one) => one.line <= line)?.sizes[index] ?? 0;
    const length = Math.min(WINDOW, position);
    const distinct = (text: string) => [...new Set(printedLines(text))];
    return {
      before: printedLines(partOf(path, length, position - length)),
      after: distinct(partOf(path, WINDOW, position)),
    };
  }
}

/**
 * The node that recorded a line, and the check that its clock does not go back.
 *
 * @module
 */
import { columnOf, TraceError } from "./error.ts";
import type { TraceEvent } from "./events.ts";
import type { Located } from "./parse.ts";

/**
 * The node that recorded an event. A line without `by` counts as recorded where it became true: by
 * its copy, its instance, its client, or the writer.
 */
export function recorderOf(event: TraceEvent): string {
  if (event.by !== undefined) return event.by;
  if ("node" in event) return event.node;
  if ("az" in event || "nodes" in event || event.kind === "heal") return NETWORK;
  if (event.kind === "ship" || event.kind === "ack") return WRITER;
  if ("seg" in event && event.seg !== undefined) return event.seg;
  if ("instance" in event && event.instance !== undefined) return event.instance;
  const isOfClient = "txn" in event && event.kind !== "write" && event.kind !== "rolled-back";
  return isOfClient ? `client of ${event.txn}` : WRITER;
}

const WRITER = "writer";

/** What happens to several nodes at once is recorded by none of them. */
const NETWORK = "network";

/** Checks that the clock of no node goes back by more than the clocks of a trace may differ. */
export class NodeClocks {
  readonly #file: string;
  readonly #latest = new Map<string, bigint>();
  #error: bigint | undefined;

  /** `file` is the name of the trace in errors. */
  constructor(file: string) {
    this.#file = file;
  }

  /** Checks the next line. Throws a {@link TraceError} for one whose time cannot be right. */
  take({ event, line, text }: Located): void {
    if (event.kind === "trace" && event.clock === "wall") this.#error = event.error;
    const { t } = event;
    if (this.#error === undefined || t === undefined) return;
    const node = recorderOf(event);
    const latest = this.#latest.get(node) ?? t;
    if (t >= latest) this.#latest.set(node, t);
    else if (latest - t > this.#error) {
      throw new TraceError({ file: this.#file, line, text }, {
        column: columnOf(text, `${t}`, Math.max(0, text.search(/[ \t{,"]t("[ \t]*:|=)/))),
        length: `${t}`.length,
        expected: `a time of ${latest - this.#error} or later`,
        hint: `the clock of ${node} goes back by ${latest - t} us here, and the header says that ` +
          `clocks differ by ${this.#error} us at most (error=${this.#error})`,
      });
    }
  }
}

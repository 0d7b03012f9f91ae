/**
 * The trace that one process writes, and the logical clock that orders the lines of all processes.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { type EventKind, print, type TraceEvent, VERSION } from "../../../traces/mod.ts";
import type { AppendFile, Clock, Platform } from "../platform/platform.ts";

/** The kinds that are complete in the traces of a cluster. No process can record its own crash. */
const KINDS =
  `write store gossip baseline ack scl pgcl vcl vdl collect begin commit-requested commit-acked
  volume-epoch membership-epoch truncate start recovery open discard close backtrack clone inherit
  delete-volume read replica-vdl page free usage`.split(/\s+/) as EventKind[];

/** The faults are recorded only where the operator or a restarted node knows of them. */
const FAULTS: EventKind[] = ["crash", "restart", "disk-loss"];

const WRITTEN: ReadonlySet<string> = new Set([...KINDS, "group", "initial", "lal", ...FAULTS]);

/** The first lines of a trace. All processes of a cluster know its secret, so its hash names the run. */
function headerOf(secret: string): string {
  const run = `r${createHash("sha256").update(secret).digest("hex").slice(0, 12)}`;
  const system = "the reference cluster";
  const lines: TraceEvent[] = [
    { kind: "trace", version: VERSION, clock: "logical", system, run, profile: "aurora" },
    { kind: "declares", kinds: KINDS, polled: FAULTS },
  ];
  return lines.map((line) => `${print(line)}\n`).join("");
}

/** How much of the end of a trace is searched for its last whole line. Unit: bytes. */
const TAIL_BYTES = 4096;

/** Lines, and where they belong in the trace. Unit of `offset`: bytes. */
export interface Lines {
  readonly offset: number;
  readonly text: string;
}

/** Where a trace is, and of which cluster. */
interface TraceOptions {
  readonly trace: string;
  readonly secret: string;
  readonly platform: Platform;
}

/** A trace file, which goes on after a restart. It is not synced. */
export class Trace {
  /** A hybrid logical clock: the wall clock, but later than every cause. Unit: microseconds. */
  #time = 0;
  readonly #clock: Clock;
  readonly #file: AppendFile;
  #size: number;
  #text = "";

  /** @param saved The lines of the last steps on the process's disk, which a crash may have cut off. */
  constructor({ trace, secret, platform }: TraceOptions, saved?: Lines) {
    this.#clock = platform.clock;
    this.#file = platform.openFile(trace);
    this.#size = this.#endOfLastLine();
    const isCutOff = saved !== undefined && this.#size >= saved.offset &&
      this.#size < saved.offset + Buffer.byteLength(saved.text);
    if (isCutOff) this.#size = saved.offset;
    this.#file.truncate(this.#size);
    if (this.#size === 0) this.#text = headerOf(secret);
    if (isCutOff) this.#text += saved.text;
    this.flush();
  }

  /** Finds the end of the last whole line, and sets the clock to the time of that line. */
  #endOfLastLine(): number {
    const size = this.#file.size();
    const tail = this.#file.tail(Math.min(size, TAIL_BYTES));
    const end = tail.lastIndexOf("\n") + 1;
    this.#time = Number(/ t=(\d+)\n$/.exec(tail.toString("utf8", 0, end))?.[1] ?? 0);
    return size - tail.length + end;
  }

  /** The time to send with a message. */
  get time(): number {
    return this.#time;
  }

  /** Takes the time that has come with a message. */
  observe(time: number): void {
    this.#time = Math.max(this.#time, time);
  }

  /** Adds a line, if its kind is recorded. It is written by the next {@link flush}. */
  add(line: TraceEvent): void {
    if (!WRITTEN.has(line.kind) && !line.kind.startsWith("x-")) return;
    this.#time = Math.max(this.#time + 1, this.#clock.wallTime() * 1000);
    this.#text += `${print(line)} t=${this.#time}\n`;
  }

  /** The lines that are not written yet. */
  get pending(): Lines {
    return { offset: this.#size, text: this.#text };
  }

  flush(): void {
    if (this.#text === "") return;
    const bytes = Buffer.from(this.#text);
    this.#file.append(bytes);
    this.#size += bytes.length;
    this.#text = "";
  }

  close(): void {
    this.flush();
    this.#file.close();
  }
}

/**
 * Merges the logs of several nodes into one trace, by the times of their lines.
 *
 * @module
 */
import {
  HEADER_KINDS,
  type Located,
  print,
  readTrace,
  recorderOf,
  TraceError,
  type TraceEvent,
} from "../../traces/mod.ts";
import { isSystemError, UsageError } from "../cli/command.ts";
import type { InputTrace } from "./inputs.ts";
import { type FileReport, MERGED } from "./report/report.ts";
import { printable } from "../cli/terminal.ts";
import { hasHexLsns } from "./check_trace.ts";
import { type Batches, commonHeader, lastGapIn, type Survey, surveyOf } from "./merged_header.ts";
import { historiesAmong } from "./sniff.ts";

/**
 * The inputs to check: the logs of one run merged into the first, or else each on its own. Client
 * histories are never merged. Throws as {@link areLogsOfOneRun} does, unless `isOneRun` answers that.
 */
export async function mergedIfOneRun(
  inputs: readonly InputTrace[],
  warn: (note: string) => void,
  isOneRun?: boolean,
): Promise<readonly InputTrace[]> {
  if (!(isOneRun ?? inputs.length > 1)) return inputs;
  const histories = new Set(await historiesAmong(inputs));
  const logs = inputs.filter((input) => !histories.has(input));
  const isMerged = logs.length > 0 && (isOneRun || logs.length > 1 && await areLogsOfOneRun(logs));
  return isMerged ? [mergedTrace(logs, warn), ...histories] : inputs;
}

/**
 * Merges the logs of several nodes into one trace. Calls `warn` for each segment whose logs do not
 * declare an event kind that other logs declare, and if the beginning of a node's log is missing.
 */
export function mergedTrace(
  sources: readonly InputTrace[],
  warn: (note: string) => void,
): InputTrace {
  const logs: NodeLog[] = [];
  let clockError = 0n;
  async function* text(): AsyncGenerator<string> {
    const shared = sharedFolder(sources.map(({ name }) => name)).length;
    const surveyed = await Array.fromAsync(sources, async (source) => {
      const batches = await rereadable(source);
      return { batches, survey: await surveyOf(source.name.slice(shared), await batches()) };
    });
    const { header, notes } = commonHeader(surveyed.map(({ survey }) => survey));
    clockError = header[0].error!;
    notes.forEach((note) => warn(note));
    const gap = lastGapIn(surveyed.map(({ survey }) => survey));
    if (gap !== undefined) {
      warn(
        `the lines before ${gap.log.shownAs} are gone, so the check begins after t=${gap.end}, ` +
          "and what depends on earlier events is unknown",
      );
    }
    const since = gap && gap.end + clockError;
    for (const [at, { batches, survey }] of surveyed.entries()) {
      logs.push(new NodeLog(sources[at]!.name, survey, await batches(), since));
    }
    yield* mergedText(logs, header, { clockError, since });
  }
  return {
    name: MERGED,
    open: () => Promise.resolve(streamOf(text()).pipeThrough(new TextEncoderStream())),
    placed: (report) => withOrigins(report, logs),
    hasWholePast: ({ line, event: { t = 0n } }) =>
      logs.every((log) =>
        !log.error || t + clockError < log.time || log.placeOf(line) !== undefined
      ),
  };
}

/** Adds the source file and line to each line number in a report on merged logs. */
function withOrigins({ error, ...report }: FileReport, logs: readonly NodeLog[]): FileReport {
  const originOf = (line: number) => logs.flatMap((log) => log.placeOf(line) ?? [])[0];
  const placed = <T extends { readonly line: number }>(at: T): T => {
    const origin = originOf(at.line);
    return origin === undefined ? at : { ...at, origin };
  };
  const replaced = (text: string, lineNumber: RegExp) =>
    text.replace(lineNumber, (all, line) => originOf(Number(line)) ?? all);
  const invariants = report.invariants.map(({ violation, undecided, ...rest }) => ({
    ...rest,
    ...violation && { violation: placed(violation) },
    ...undecided &&
      { undecided: placed({ ...undecided, reason: replaced(undecided.reason, LINE_IN_REASON) }) },
  }));
  const unread = logs.find(({ stoppedAt }) => stoppedAt && stoppedAt === error?.line)?.error;
  if (unread !== undefined) {
    const { message, line, column } = unread;
    return { ...report, invariants, error: { message, line, column } };
  }
  const message = error && replaced(error.message, RegExp(`^${MERGED}:(\\d+):\\d+`));
  return { ...report, invariants, ...message && { error: { ...error, message } } };
}

/** Matches the line numbers in a message, as in `line 5` or `lines 5 and 7`. */
const LINE_IN_REASON = /(?<=\blines? |\blines \d+ and )(\d+)/g;

/** Returns a function that reads a log from the start. Piped input is buffered in memory. */
async function rereadable({ name, size, open }: InputTrace): Promise<() => Promise<Batches>> {
  const kept = size ? undefined : await new Response(await open()).blob();
  return async () => readTrace(kept?.stream() ?? await open(), { file: name });
}

/**
 * Replaces `ReadableStream.from`, which Chromium lacks. The explorer merges logs in the browser.
 */
function streamOf(pieces: AsyncGenerator<string>): ReadableStream<string> {
  return new ReadableStream(
    {
      async pull(controller) {
        const { value, done } = await pieces.next();
        if (done) controller.close();
        else controller.enqueue(value);
      },
      async cancel() {
        await pieces.return(undefined);
      },
    },
    { highWaterMark: 0 },
  );
}

/** Returns the deepest folder that contains all the given files. */
function sharedFolder([first = "", ...others]: readonly string[]): string {
  let folder = first.slice(0, first.lastIndexOf("/") + 1);
  while (!others.every((name) => name.startsWith(folder))) {
    folder = folder.replace(/[^/]*\/$/, "");
  }
  return folder;
}

const LINES_AT_ONCE = 1000;

/** Yields the text of the merged trace in chunks. */
async function* mergedText(
  logs: readonly NodeLog[],
  header: readonly TraceEvent[],
  { clockError, since }: { readonly clockError: bigint; readonly since: bigint | undefined },
): AsyncGenerator<string> {
  try {
    let lines = await headerLines(logs, header, since);
    for await (const line of linesInOrder(logs, lines.length, clockError)) {
      lines.push(line);
      if (lines.length < LINES_AT_ONCE) continue;
      yield `${lines.join("\n")}\n`;
      lines = [];
    }
    yield `${lines.join("\n")}\n`;
  } finally {
    for (const log of logs) await log.close();
  }
}

/**
 * Yields the events of all logs in time order. `count` is the number of header lines. If a log has
 * an unreadable line, the events that may precede it are followed by an unreadable line too: an
 * error of the stream would discard the lines that are still in its buffers.
 */
async function* linesInOrder(
  logs: readonly NodeLog[],
  count: number,
  clockError: bigint,
): AsyncGenerator<string> {
  for (let log = earliest(logs); log !== undefined; log = earliest(logs)) {
    const now = log.time;
    if (logs.some(({ error, time }) => error && time + clockError < now)) break;
    count++;
    yield log.line(count);
    await log.next();
  }
  const unreadable = logs.find(({ error }) => error);
  if (unreadable !== undefined) {
    unreadable.stoppedAt = count + 1;
    return yield "unreadable";
  }
  // Emit `end` only if every log has one. Otherwise messages may still be in flight.
  if (logs.some(({ end }) => end === undefined)) return;
  logs.at(-1)!.place(count + 1, logs.at(-1)!.end!);
  yield "end";
}

/** The log whose next line has the lowest time. */
function earliest(logs: readonly NodeLog[]): NodeLog | undefined {
  let first: NodeLog | undefined;
  for (const log of logs) {
    if (log.head !== undefined && (first === undefined || log.time < first.time)) first = log;
  }
  return first;
}

/** The log of one node, read line by line. */
class NodeLog {
  /** The next line; undefined at the end. */
  head: Located | undefined;
  /** The line number of the log's `end` event, if it has one. */
  end: number | undefined;
  /** The highest timestamp read so far. */
  time = -1n;
  /** Why the log cannot be read beyond `time`. */
  error: TraceError | undefined;
  /** The line of the merged trace that stands for `error`. */
  stoppedAt: number | undefined;
  readonly file: string;
  /** Parallel arrays that map line numbers in the merged trace to line numbers in this log. */
  readonly #merged: number[] = [];
  readonly #own: number[] = [];
  readonly #shownAs: string;
  readonly #node: string;
  /** The time of the lines in which the log repeats the descriptions of a log that is merged too. */
  readonly #repeatsAt: bigint | undefined;
  readonly #batches: Batches;
  #batch: readonly Located[] = [];
  #at = 0;

  /** @param since The time after which the merged trace begins, unless it has all lines. */
  constructor(file: string, { shownAs, node, header }: Survey, batches: Batches, since = -1n) {
    const { after = since } = header ?? {};
    this.#repeatsAt = after > since ? after : undefined;
    this.file = file;
    this.#shownAs = shownAs;
    this.#node = node;
    this.#batches = batches;
  }

  /** Advances `head` to the next line. */
  async next(): Promise<void> {
    while (this.#at === this.#batch.length) {
      const { value, done } = await this.#nextBatch();
      if (done) {
        this.head = undefined;
        return;
      }
      this.#batch = value;
      this.#at = 0;
    }
    this.head = this.#batch[this.#at]!;
    this.#at++;
    const { event } = this.head;
    if (event.kind === "end") {
      this.end = this.head.line;
      return await this.next();
    }
    const isRepeated = this.#repeatsAt !== undefined && event.t === this.#repeatsAt;
    if (isRepeated && HEADER_KINDS.has(event.kind)) return await this.next();
    if (event.t !== undefined && event.t > this.time) this.time = event.t;
  }

  async #nextBatch(): Promise<IteratorResult<readonly Located[]>> {
    try {
      return await this.#batches.next();
    } catch (error) {
      if (!(error instanceof TraceError)) throw error;
      this.error = error;
      return { done: true, value: undefined };
    }
  }

  /** Formats `head` as line `number` of the merged trace, with its node and its source location. */
  line(number: number): string {
    const { event, line, text } = this.head!;
    this.place(number, line);
    const lsn = hasHexLsns(text) ? "hex" : "decimal";
    const printed = print({ ...event, by: event.by ?? this.#node }, { lsn });
    return `${printed}  # ${this.#shownAs}:${line}`;
  }

  /** Notes that line `merged` of the merged trace is line `own` of this log. */
  place(merged: number, own: number): void {
    this.#merged.push(merged);
    this.#own.push(own);
  }

  /** Returns the `file:line` of a line of the merged trace, if the line came from this log. */
  placeOf(number: number): string | undefined {
    const line = this.#own[this.#merged.indexOf(number)];
    return line === undefined ? undefined : `${printable(this.file)}:${line}`;
  }

  async close(): Promise<void> {
    await this.#batches.return(undefined);
  }
}

/**
 * Builds the merged header: `header`, then the groups, instances and limits from all logs. It passes
 * over the lines up to the time `since`, and has the descriptions that are in force then.
 */
async function headerLines(
  logs: readonly NodeLog[],
  header: readonly TraceEvent[],
  since: bigint | undefined,
): Promise<string[]> {
  const described = new Descriptions(header.length);
  for (const log of logs) await log.next();
  // Read in time order, so that a description precedes any later change to it.
  for (let log = earliest(logs); log && since !== undefined; log = earliest(logs)) {
    if (log.time > since) break;
    described.supersede(log);
    await log.next();
  }
  const open = [...logs];
  while (open.length > 0) {
    const log = open.sort((one, other) => Number(one.time - other.time))[0]!;
    const kind = log.head?.event.kind;
    if (kind === "trace" || kind === "declares" || described.take(log)) await log.next();
    else open.shift();
  }
  return [...header.map((event) => print(event)), ...described.lines];
}

/** A line of a header without its node and its time, and the name of what it describes. */
function descriptionIn(event: TraceEvent): { name: string; shown: string } {
  const { by: _by, t: _t, ...description } = event;
  const shown = print(description as TraceEvent);
  const { pg, name, seg, page } = event as Partial<Record<"pg" | "name" | "seg" | "page", string>>;
  const subject = [event.kind, event.volume, pg, name, seg, page].join();
  return { name: event.kind === "setting" ? shown : subject, shown };
}

/** The groups, instances and limits that headers describe. */
class Descriptions {
  readonly #known = new Map<string, { readonly line: string; readonly logs: NodeLog[] }>();
  readonly #linesBefore: number;

  constructor(linesBefore: number) {
    this.#linesBefore = linesBefore;
  }

  /** The distinct description lines. */
  get lines(): string[] {
    return Array.from(this.#known.values(), ({ line }) => line);
  }

  /** Takes a line from before the merged trace, if that describes something which lasts. */
  supersede({ head }: NodeLog): void {
    const { kind } = head!.event;
    if (!HEADER_KINDS.has(kind) || ["trace", "declares", "initial"].includes(kind)) return;
    const { name, shown } = descriptionIn(head!.event);
    this.#known.set(name, { line: shown, logs: [] });
  }

  /**
   * Records the next line of a log and returns true, unless the line is an event or changes an
   * earlier description. Throws a {@link TraceError} if two logs disagree and timestamps do not
   * order them.
   */
  take(log: NodeLog): boolean {
    if (log.head === undefined || !HEADER_KINDS.has(log.head.event.kind)) return false;
    const { event, line, text } = log.head;
    const { name, shown } = descriptionIn(event);
    const known = this.#known.get(name) ?? { line: shown, logs: [] };
    if (known.line === shown) {
      if (!this.#known.has(name)) log.place(this.#linesBefore + this.#known.size + 1, line);
      this.#known.set(name, { line: shown, logs: [...known.logs, log] });
      return true;
    }
    if (event.t !== undefined || known.logs.includes(log)) return false;
    const expected = `the ${event.kind} as ${known.logs[0]!.file} describes it: \`${known.line}\``;
    throw new TraceError({ file: log.file, line, text }, { column: 1, expected });
  }
}

// Detection of whether several traces are separate runs or the per-node logs of one run. Per-node
// logs must be merged, because each lacks the events of the other nodes.

/** A summary of the first events of a trace. */
interface Beginning {
  /** The header's `run`. */
  readonly run: string | undefined;
  /** Whether the header has `clock=wall`. */
  readonly isWall: boolean;
  /** Whether the header has `terms`. */
  readonly hasTerms: boolean;
  /** The nodes that recorded the events. */
  readonly nodes: Set<string>;
  /** Whether every event has a `by` field. */
  readonly namesNodes: boolean;
  /** The members of the groups in the header. */
  readonly members: Set<string>;
  /** The segments whose contents the trace records. */
  readonly copies: Set<string>;
  /**
   * Keys of the facts that only one log of a run can record: a segment's contents (`copy`), a write
   * (`record`), or a commit acknowledgement (`answer`).
   */
  readonly shows: Set<string>;
  /** Keys of the facts that the trace refers to. */
  readonly mentions: Set<string>;
}

/**
 * Are these traces the per-node logs of one run?
 *
 * @throws {UsageError} If they do not form one run but look like partial logs: the logs in one
 * folder form a run, many logs cover a single segment, or each covers different nodes of one
 * cluster or group.
 */
async function areLogsOfOneRun(traces: readonly InputTrace[]): Promise<boolean> {
  const all: Beginning[] = [];
  for (const trace of traces) all.push(beginningOf(await firstEvents(trace)));
  if (fitTogether(all)) return true;
  const folders = Map.groupBy(all, (_, at) => traces[at]!.name.replace(/[^/]*$/, ""));
  const alone = all.flatMap(({ copies, shows }) => shows.size === 1 ? [...copies] : []);
  const areMany = new Set(alone).size > 1 &&
    alone.length > all.filter(({ copies }) => copies.size > 1).length;
  const mayFit = (some: readonly Beginning[]) =>
    [fitTogether, areOfOneCluster, areOfOneGroup].some((test) => test(some));
  if (!areMany && ![all, ...folders.values()].some(mayFit)) return false;
  throw new UsageError(
    "some of these traces look like logs of single nodes, but not all like those of one run\n" +
      "  --merge checks them as one run, also where a node has several logs, as after a rotation\n" +
      "  --separate checks each on its own",
  );
}

/**
 * Do the logs form one run? Unless they name their run, no fact may be recorded twice, and the logs
 * must refer to each other's facts or use the wall clocks of different nodes.
 */
function fitTogether(all: readonly Beginning[]): boolean {
  const runs = new Set(all.map(({ run }) => run));
  if (!runs.has(undefined)) return all.length > 1 && runs.size === 1;
  // With terms, two leaders may write the same LSN, so such records may appear in two logs.
  const facts = all.flatMap(({ shows, hasTerms }) =>
    [...shows].filter((key) => !hasTerms || !key.startsWith("record "))
  );
  if (all.length < 2 || !areDistinct(facts)) return false;
  // Ignore the default name "writer", which does not identify a node.
  const nodes = all.flatMap(({ nodes }) => [...nodes]).filter((node) => node !== "writer");
  if (all.every(({ isWall }) => isWall) && nodes.length > 0 && areDistinct(nodes)) return true;
  const logs = all.filter(({ shows }) => shows.size > 0);
  const refers = (one: Beginning, other: Beginning) =>
    one !== other && !one.mentions.isDisjointFrom(other.shows);
  return logs.length > 1 &&
    logs.every((one) => logs.some((other) => refers(one, other) || refers(other, one)));
}

/** Were the logs recorded by different nodes, with a member common to all their groups? */
function areOfOneCluster(all: readonly Beginning[]): boolean {
  const logs = all.filter(({ nodes }) => nodes.size > 0);
  const [first, ...others] = logs.map(({ members }) => members).filter(({ size }) => size > 0);
  return logs.length > 1 && logs.every(({ namesNodes }) => namesNodes) &&
    areDistinct(logs.flatMap(({ nodes }) => [...nodes])) &&
    others.every((members) => !members.isDisjointFrom(first!));
}

/** Does each log record different members of one group, so that no log is a complete run? */
function areOfOneGroup(all: readonly Beginning[]): boolean {
  const logs = all.filter(({ copies }) => copies.size > 0);
  const copies = logs.flatMap(({ copies }) => [...copies]);
  return logs.length > 1 && areDistinct(copies) &&
    logs.some(({ members }) => copies.every((copy) => members.has(copy)));
}

const areDistinct = (names: readonly string[]) => new Set(names).size === names.length;

/**
 * Reads the first events of a trace. Returns none for an unreadable trace, or for a pipe, which can
 * be read only once.
 */
async function firstEvents({ name, size, open }: InputTrace): Promise<TraceEvent[]> {
  if (!size) return [];
  try {
    for await (const batch of readTrace(await open(), { file: name })) {
      return batch.map(({ event }) => event);
    }
  } catch (error) {
    if (!(error instanceof TraceError || isSystemError(error))) throw error;
  }
  return [];
}

function beginningOf(events: readonly TraceEvent[]): Beginning {
  const copies = new Set<string>();
  const shows = new Set<string>();
  const mentions = new Set<string>();
  const members = new Set<string>();
  for (const event of events) {
    if (event.kind === "group") {
      for (const { segment } of event.members) {
        members.add(segment);
        mentions.add(`copy ${segment}`);
      }
    } else if (event.kind === "write") {
      if (!shows.has(`record ${event.prev}`)) mentions.add(`record ${event.prev}`);
      shows.add(`record ${event.lsn}`);
      if (event.txn !== undefined) mentions.add(`answer ${event.txn}`);
    } else if (event.kind === "recovery") {
      if (!shows.has(`record ${event.from}`)) mentions.add(`record ${event.from}`);
    } else if (event.kind === "commit-acked") {
      shows.add(`answer ${event.txn}`);
      mentions.add(`record ${event.scn}`);
    } else if (event.kind === "store" || event.kind === "scl" || event.kind === "gossip") {
      copies.add(event.seg);
      shows.add(`copy ${event.seg}`);
      mentions.add(`record ${event.lsn}`);
    }
  }
  const header = events[0]?.kind === "trace" ? events[0] : undefined;
  const isWall = header?.clock === "wall";
  const hasTerms = header?.terms === true;
  const recorded = events.filter(({ kind }) => kind !== "end" && !HEADER_KINDS.has(kind));
  const nodes = new Set(recorded.map(recorderOf));
  const namesNodes = recorded.every(({ by }) => by !== undefined);
  const run = header?.run;
  return { run, isWall, hasTerms, nodes, namesNodes, members, copies, shows, mentions };
}

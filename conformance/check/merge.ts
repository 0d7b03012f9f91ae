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
import { type InputTrace, MERGED } from "../runtime/files.ts";
import { printable } from "../cli/terminal.ts";
import { hasHexLsns } from "./check_trace.ts";
import { type Batches, commonHeader, type Survey, surveyOf } from "./merged_header.ts";
import type { FileReport } from "./report.ts";

/** One trace from the logs of several nodes. `warn` is told what not all of them record. */
export function mergedTrace(
  sources: readonly InputTrace[],
  warn: (note: string) => void,
): InputTrace {
  const logs: NodeLog[] = [];
  async function* text(): AsyncGenerator<string> {
    const shared = sharedFolder(sources.map(({ name }) => name)).length;
    const surveyed = await Array.fromAsync(sources, async (source) => {
      const batches = await rereadable(source);
      return { batches, survey: await surveyOf(source.name.slice(shared), await batches()) };
    });
    const { header, notes } = commonHeader(surveyed.map(({ survey }) => survey));
    notes.forEach((note) => warn(note));
    for (const [at, { batches, survey }] of surveyed.entries()) {
      logs.push(new NodeLog(sources[at]!.name, survey, await batches()));
    }
    yield* mergedText(logs, header);
  }
  return {
    name: MERGED,
    open: () => Promise.resolve(streamOf(text()).pipeThrough(new TextEncoderStream())),
    placed: (report) => withOrigins(report, logs),
  };
}

/** Adds to a report the places in the logs that its line numbers stand for. */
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
  const message = error && replaced(error.message, RegExp(`^${MERGED}:(\\d+):\\d+`));
  return { ...report, invariants, ...message && { error: { ...error, message } } };
}

/** The numbers in `line 5` and in `lines 5 and 7`. */
const LINE_IN_REASON = /(?<=\blines? |\blines \d+ and )(\d+)/g;

/** Reads a log as often as it is called. One from a pipe is kept in memory for that. */
async function rereadable({ name, size, open }: InputTrace): Promise<() => Promise<Batches>> {
  const kept = size ? undefined : await new Response(await open()).blob();
  return async () => readTrace(kept?.stream() ?? await open(), { file: name });
}

/** As `ReadableStream.from`, which Chromium lacks: the explorer merges logs, too. */
function streamOf(pieces: AsyncGenerator<string>): ReadableStream<string> {
  return new ReadableStream({
    async pull(controller) {
      const { value, done } = await pieces.next();
      if (done) controller.close();
      else controller.enqueue(value);
    },
    cancel: async () => void await pieces.return(undefined),
  }, { highWaterMark: 0 });
}

/** The path of the folder that holds all these files, perhaps in folders of their own. */
function sharedFolder([first = "", ...others]: readonly string[]): string {
  let folder = first.slice(0, first.lastIndexOf("/") + 1);
  while (!others.every((name) => name.startsWith(folder))) {
    folder = folder.replace(/[^/]*\/$/, "");
  }
  return folder;
}

const LINES_AT_ONCE = 1000;

/** The text of the trace, in pieces. */
async function* mergedText(
  logs: readonly NodeLog[],
  header: readonly TraceEvent[],
): AsyncGenerator<string> {
  try {
    let lines = await headerLines(logs, header);
    for await (const line of linesInOrder(logs, lines.length)) {
      if (lines.push(line) < LINES_AT_ONCE) continue;
      yield `${lines.join("\n")}\n`;
      lines = [];
    }
    yield `${lines.join("\n")}\n`;
  } finally {
    for (const log of logs) await log.close();
  }
}

/** The lines behind a header of `count` lines. */
async function* linesInOrder(logs: readonly NodeLog[], count: number): AsyncGenerator<string> {
  for (let log = earliest(logs); log !== undefined; log = earliest(logs)) {
    yield log.line(++count);
    await log.next();
  }
  // Messages may be in flight until the last node has ended.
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
  /** The line that says that nothing is missing at its end, if it has one. */
  end: number | undefined;
  /** The latest time so far. */
  time = -1n;
  readonly file: string;
  /** The numbers of its lines so far: in the merged trace, and in its file. */
  readonly #merged: number[] = [];
  readonly #own: number[] = [];
  readonly #shownAs: string;
  readonly #node: string;
  readonly #batches: Batches;
  #batch: readonly Located[] = [];
  #at = 0;

  constructor(file: string, { shownAs, node }: Survey, batches: Batches) {
    this.file = file;
    this.#shownAs = shownAs;
    this.#node = node;
    this.#batches = batches;
  }

  /** Goes on to the next line. */
  async next(): Promise<void> {
    while (this.#at === this.#batch.length) {
      const { value, done } = await this.#batches.next();
      if (done) return void (this.head = undefined);
      [this.#batch, this.#at] = [value, 0];
    }
    this.head = this.#batch[this.#at++]!;
    const { event } = this.head;
    if (event.kind === "end") {
      this.end = this.head.line;
      return await this.next();
    }
    if (event.t !== undefined && event.t > this.time) this.time = event.t;
  }

  /** The next line with its node, and with its place for the reader; `number` is its place in the merged trace. */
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

  /** Where a line of the merged trace stands, if it is one of this log. */
  placeOf(number: number): string | undefined {
    const line = this.#own[this.#merged.indexOf(number)];
    return line === undefined ? undefined : `${printable(this.file)}:${line}`;
  }

  async close(): Promise<void> {
    await this.#batches.return(undefined);
  }
}

/** The merged header: its first lines, then the groups, instances and limits that any log describes. */
async function headerLines(
  logs: readonly NodeLog[],
  header: readonly TraceEvent[],
): Promise<string[]> {
  const described = new Descriptions(header.length);
  for (const log of logs) await log.next();
  // By time, so that a description comes before the one that changes it.
  for (const open = [...logs]; open.length > 0;) {
    const log = open.sort((one, other) => Number(one.time - other.time))[0]!;
    const kind = log.head?.event.kind;
    if (kind === "trace" || kind === "declares" || described.take(log)) await log.next();
    else open.shift();
  }
  return [...header.map((event) => print(event)), ...described.lines];
}

/** The groups, instances and limits that headers describe. */
class Descriptions {
  readonly #known = new Map<string, { readonly line: string; readonly logs: NodeLog[] }>();
  readonly #linesBefore: number;

  constructor(linesBefore: number) {
    this.#linesBefore = linesBefore;
  }

  /** Each of them once. */
  get lines(): string[] {
    return Array.from(this.#known.values(), ({ line }) => line);
  }

  /**
   * Takes the next line of a log, unless that is an event or changes what was described. Throws a
   * {@link TraceError} if two logs disagree, and no time says which description is the later one.
   */
  take(log: NodeLog): boolean {
    if (log.head === undefined || !HEADER_KINDS.has(log.head.event.kind)) return false;
    const { event, line, text } = log.head;
    const { by: _by, t, ...description } = event;
    const shown = print(description as TraceEvent);
    const { pg, name: own, seg, page } = event as Partial<
      Record<"pg" | "name" | "seg" | "page", string>
    >;
    const name = event.kind === "setting"
      ? shown
      : [event.kind, event.volume, pg, own, seg, page].join();
    const known = this.#known.get(name) ?? { line: shown, logs: [] };
    if (known.line === shown) {
      this.#known.set(name, { line: shown, logs: [...known.logs, log] });
      if (known.logs.length === 0) log.place(this.#linesBefore + this.#known.size, line);
      return true;
    }
    if (t !== undefined || known.logs.includes(log)) return false;
    const expected = `the ${event.kind} as ${known.logs[0]!.file} describes it: \`${known.line}\``;
    throw new TraceError({ file: log.file, line, text }, { column: 1, expected });
  }
}

// Tells from their beginnings whether several traces are runs of their own, or the logs of the nodes of
// one run: checked alone, such a log lacks what the other nodes did.

/** What the beginning of a trace shows. */
interface Beginning {
  /** Does it say `clock=wall`? */
  readonly isWall: boolean;
  /** Does it say `terms`? */
  readonly hasTerms: boolean;
  /** The nodes that recorded it. */
  readonly nodes: Set<string>;
  /** Does each event say `by`? */
  readonly namesNodes: boolean;
  /** The members of the groups that it describes. */
  readonly members: Set<string>;
  /** The copies of which it shows what they hold. */
  readonly copies: Set<string>;
  /** Keys of facts that only one log of a run can record: a stored record, a write, an answer. */
  readonly shows: Set<string>;
  /** Keys of the facts that it refers to. */
  readonly mentions: Set<string>;
}

/**
 * Are these the logs of one run?
 *
 * @throws {UsageError} if they are not, and yet those of one folder are, many are of a single copy,
 * or each is of other nodes of one cluster.
 */
export async function areLogsOfOneRun(traces: readonly InputTrace[]): Promise<boolean> {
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
 * No two logs record the same fact, and they refer to each other's or use the clocks of different
 * nodes.
 */
function fitTogether(all: readonly Beginning[]): boolean {
  // Two leaders may each write a record with one LSN.
  const facts = all.flatMap(({ shows, hasTerms }) =>
    [...shows].filter((key) => !hasTerms || !key.startsWith("record "))
  );
  if (all.length < 2 || !areDistinct(facts)) return false;
  // Lines without `by` do not tell one writer from the next.
  const nodes = all.flatMap(({ nodes }) => [...nodes]).filter((node) => node !== "writer");
  if (all.every(({ isWall }) => isWall) && nodes.length > 0 && areDistinct(nodes)) return true;
  const logs = all.filter(({ shows }) => shows.size > 0);
  const refers = (one: Beginning, other: Beginning) =>
    one !== other && !one.mentions.isDisjointFrom(other.shows);
  return logs.length > 1 &&
    logs.every((one) => logs.some((other) => refers(one, other) || refers(other, one)));
}

/** Each log is recorded by other nodes, and those that describe groups have a member in common. */
function areOfOneCluster(all: readonly Beginning[]): boolean {
  const logs = all.filter(({ nodes }) => nodes.size > 0);
  const [first, ...others] = logs.map(({ members }) => members).filter(({ size }) => size > 0);
  return logs.length > 1 && logs.every(({ namesNodes }) => namesNodes) &&
    areDistinct(logs.flatMap(({ nodes }) => [...nodes])) &&
    others.every((members) => !members.isDisjointFrom(first!));
}

/** The logs show what different members of one group hold, so that none shows a run by itself. */
function areOfOneGroup(all: readonly Beginning[]): boolean {
  const logs = all.filter(({ copies }) => copies.size > 0);
  const copies = logs.flatMap(({ copies }) => [...copies]);
  return logs.length > 1 && areDistinct(copies) &&
    logs.some(({ members }) => copies.every((copy) => members.has(copy)));
}

const areDistinct = (names: readonly string[]) => new Set(names).size === names.length;

/** Empty for a pipe, which can be read only once, and for an unreadable trace. */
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
  const [copies, shows, mentions] = [new Set<string>(), new Set<string>(), new Set<string>()];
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
  const [isWall, hasTerms] = [header?.clock === "wall", header?.terms === true];
  const recorded = events.filter(({ kind }) => kind !== "end" && !HEADER_KINDS.has(kind));
  const nodes = new Set(recorded.map(recorderOf));
  const namesNodes = recorded.every(({ by }) => by !== undefined);
  return { isWall, hasTerms, nodes, namesNodes, members, copies, shows, mentions };
}

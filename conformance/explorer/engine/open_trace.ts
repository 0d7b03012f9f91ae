/**
 * A trace in the explorer: laid out in lanes, and pictured at any event.
 *
 * @module
 */
import { defineInvariant, Monitor } from "../../../spec/mod.ts";
import {
  HEADER_KINDS,
  type Located,
  NEIGHBOUR_EVENTS,
  readTrace,
  recorderOf,
  TraceError,
  type TraceEvent,
} from "../../../traces/mod.ts";
import { acceptedLines, hasHexLsns } from "../../check/check_trace.ts";
import { mergedTrace } from "../../check/merge.ts";
import type { FileReport } from "../../check/report/report.ts";
import type { Lamp, RunFile, TraceOverview, TraceRow } from "../frame.ts";
import { inputOfFile } from "../runs.ts";
import type { Stage } from "../stage.ts";
import { TraceStage } from "./trace_stage.ts";

/** The number of precomputed pictures per trace: about one per pixel of the slider. */
const OVERVIEW_STAGES = 500;

/** The number of pictures to cache before the requested one, because a monitor cannot rewind. */
const KEPT_STAGES = 200;

export class OpenTrace {
  #follower: TraceStage | undefined;
  readonly #kept = new Map<number, Stage>();

  private constructor(
    readonly lines: readonly Located[],
    readonly report: FileReport,
    readonly isMerged: boolean,
    readonly warnings: readonly string[],
  ) {}

  /** Reads the lines that a report covers, of one trace or of the per-node logs of one run. */
  static async of(files: readonly RunFile[], report: FileReport): Promise<OpenTrace> {
    const warnings: string[] = [];
    const isMerged = report.file !== files[0]!.name;
    const inputs = files.map(inputOfFile);
    const { open } = isMerged ? mergedTrace(inputs, (note) => warnings.push(note)) : inputs[0]!;
    const lines: Located[] = [];
    try {
      for await (const batch of readTrace(await open(), report)) {
        for (const line of batch) lines.push(line);
      }
    } catch (error) {
      if (!(error instanceof TraceError && report.error)) throw error;
    }
    const accepted = report.error ? acceptedLines(lines.slice(0, report.events)) : lines;
    const ordered = report.clock === "wall" ? inOrderOfChecks(accepted) : accepted;
    return new OpenTrace(ordered, report, isMerged, warnings);
  }

  overview(): TraceOverview {
    const stride = Math.ceil(this.lines.length / OVERVIEW_STAGES);
    const follower = this.#newFollower();
    const header = this.lines[0]?.event;
    const isOfNeighbour = header?.kind === "trace" && header.profile === "neighbours";
    const stages = [follower.stage()];
    for (const { event } of this.lines) {
      follower.take(event);
      if (follower.events % stride === 0) stages.push(follower.stage());
    }
    return {
      system: this.report.system,
      lamps: this.#lamps(),
      warnings: this.warnings,
      start: this.lines.findIndex(({ event }) => event.kind === "commit-acked") + 1 ||
        this.lines.length,
      ...lanesOf(this.lines, this.isMerged),
      stages: isOfNeighbour ? [] : stages,
      stride,
    };
  }

  /** Returns the picture after the first `events` events. */
  stageAfter(events: number): Stage {
    const kept = this.#kept;
    if (kept.has(events)) return kept.get(events)!;
    if (!this.#follower || this.#follower.events > events) this.#follower = this.#newFollower();
    const follower = this.#follower;
    for (const at of kept.keys()) if (Math.abs(at - events) > KEPT_STAGES) kept.delete(at);
    while (follower.events < events) {
      if (events - follower.events < KEPT_STAGES) kept.set(follower.events, follower.stage());
      follower.take(this.lines[follower.events]!.event);
    }
    return follower.stage();
  }

  #newFollower(): TraceStage {
    const first = this.lines.find(({ event }) => "lsn" in event && event.lsn);
    return new TraceStage(hasHexLsns(first?.text ?? ""));
  }

  #lamps(): Lamp[] {
    return this.report.invariants.map(({ violation, undecided, ...lamp }) => ({
      ...lamp,
      note: undecided && `${undecided.origin ?? `line ${undecided.line}`}: ${undecided.reason}`,
      ...violation &&
        {
          violation: {
            ...violation,
            at: this.lines.findIndex(({ line }) => line === violation.line) + 1,
          },
        },
    }));
  }
}

/** Sorts the lines of a wall-clock trace as the monitor does: by time, and each after its cause. */
function inOrderOfChecks(lines: readonly Located[]): Located[] {
  const ordered = new Set<Located>();
  const everyLine = defineInvariant(
    { id: "every-line", statement: "" },
    Object.fromEntries(lines.map(({ event }) => [event.kind, () => true])),
  );
  const monitor = new Monitor([everyLine], { onFinding: (_, __, line) => ordered.add(line) });
  for (const line of lines) monitor.take(line);
  monitor.finish();
  return [...ordered];
}

const FAULTS: ReadonlySet<string> = new Set([
  "crash",
  "freeze",
  "partition",
  "az-down",
  "disk-loss",
  "x-fault",
]);

/** The separator between a merged line and its source location. */
const PLACE_COMMENT = "  # ";

/**
 * Lists a trace's nodes in the order of the commit path: clients, writers, segments, then others.
 */
function nodesOf(lines: readonly Located[]): string[] {
  const events = lines.map(({ event }) => event);
  const all = new Set(events.map(laneOf));
  const copies = new Set(
    events.flatMap((event) =>
      event.kind === "group" ? event.members.map(({ segment }) => segment) : []
    ),
  );
  const writers = events.filter(({ kind }) => kind === "write").map(laneOf).filter((name) =>
    !copies.has(name)
  );
  return [...new Set([all.has("clients") ? "clients" : "", ...writers, ...copies, ...all])].filter(
    Boolean,
  );
}

/** Assigns each event to its node's lane, and links it to the event that sent its message. */
function lanesOf(
  lines: readonly Located[],
  isMerged: boolean,
): Pick<TraceOverview, "lanes" | "events"> {
  const lanes = new Map(nodesOf(lines).map((name, lane) => [name, lane]));
  const sent = new Map<string, number>();
  const events: TraceRow[] = [];
  for (const { event, line, text } of lines) {
    const comment = text.lastIndexOf(PLACE_COMMENT);
    const [receives, ...sends] = messagesOf(event);
    // If the record was shipped or received, draw the arrow from that event and not from the write.
    const onItsWay = "seg" in event
      ? sent.get(`${event.volume} ${receives} to ${event.seg}`)
      : undefined;
    const cause = onItsWay ?? sent.get(`${event.volume} ${receives}`) ?? -1;
    for (const message of sends) sent.set(`${event.volume} ${message}`, events.length);
    const txn = "txn" in event ? event.txn : events[cause]?.txn;
    events.push({
      place: isMerged ? comment < 0 ? "" : text.slice(comment + PLACE_COMMENT.length) : `${line}`,
      text: toldText(event) ?? (isMerged && comment >= 0 ? text.slice(0, comment) : text),
      lane: lanes.get(laneOf(event)) ?? -1,
      txn,
      cause,
      isFault: FAULTS.has(event.kind),
    });
  }
  return { lanes: [...lanes.keys()], events };
}

/** The words of a step in a simulated run, which its line has in a field. */
function toldText({ kind, by = "", x }: TraceEvent): string | undefined {
  const isTold = kind === "x-step" || kind === "x-fault";
  return isTold && x?.["x-what"] ? `${by} ${x["x-what"]} (at ${x["x-ms"]} ms)`.trim() : undefined;
}

/** Returns the node where an event happens, which may differ from its recorder; empty if none. */
function laneOf(event: TraceEvent): string {
  const isAboutRun = HEADER_KINDS.has(event.kind) || /^(trace$|declares$|end$|x-)/.test(event.kind);
  if (isAboutRun) return event.by ?? "";
  if (/^(begin|commit-(?!noted))/.test(event.kind)) return "clients";
  if ("node" in event) return event.node;
  if (event.kind in NEIGHBOUR_EVENTS && !("instance" in event)) {
    return "txn" in event || "session" in event ? "clients" : event.by ?? "database";
  }
  const isOnCopy = "seg" in event && event.kind !== "ack" && event.kind !== "ship";
  return isOnCopy && event.seg || recorderOf(event);
}

/**
 * Returns the key of the message that an event receives, followed by the keys of those it sends.
 */
function messagesOf(event: TraceEvent): string[] {
  const { "x-sends": sends, "x-receives": receives } = event.x ?? {};
  if (sends ?? receives) {
    return [receives ? `message ${receives}` : "", ...sends ? [`message ${sends}`] : []];
  }
  switch (event.kind) {
    case "commit-requested":
      return ["", `request ${event.txn}`];
    case "write":
      return event.commit
        ? [`request ${event.txn}`, `record ${event.lsn}`, `commit ${event.txn}`]
        : ["", `record ${event.lsn}`];
    case "ship":
    case "receive":
      return [
        `record ${event.lsn}`,
        `record ${event.lsn} to ${event.seg}`,
        ...event.kind === "receive" ? [`${event.lsn} on ${event.seg}`] : [],
      ];
    case "store":
    case "scl":
      return [`record ${event.lsn}`, `${event.lsn} on ${event.seg}`];
    case "gossip":
      return [`${event.lsn} on ${event.from}`, `${event.lsn} on ${event.seg}`];
    case "ack":
      return [`${event.lsn} on ${event.seg}`];
    case "commit-acked":
      return [`commit ${event.txn}`];
    default:
      return [];
  }
}

/**
 * A trace in the explorer: judged as `check` judges it, laid out in lanes, and pictured at any event.
 *
 * @module
 */
import { invariants } from "../../../spec/mod.ts";
import { type Located, readTrace, recorderOf, type TraceEvent } from "../../../traces/mod.ts";
import { judgeBatches } from "../../judge.ts";
import { mergedTrace } from "../../merge.ts";
import type { FileReport } from "../../report.ts";
import { hasHexLsns } from "../../violation_context.ts";
import type { Lamp, Scene, TextFile, TraceOverview, TraceRow } from "../frame.ts";
import { SceneFollower } from "./scene.ts";

/** About as many as a slider has pixels. */
const OVERVIEW_SCENES = 500;

/** A view cannot go back: so many scenes before the one that is asked for are kept. */
const KEPT_SCENES = 200;

export class OpenTrace {
  #follower: SceneFollower | undefined;
  readonly #kept = new Map<number, Scene>();

  private constructor(readonly lines: readonly Located[], readonly report: FileReport) {}

  /**
   * Reads one trace, or merges the logs of the nodes of one run.
   *
   * @throws {Error} with the place and what was expected, for a trace that cannot be read.
   */
  static async of(files: readonly TextFile[]): Promise<OpenTrace> {
    const inputs = files.map(({ name, text }) => ({
      name,
      open: () => Promise.resolve(new Blob([text]).stream()),
    }));
    const { name: file, open } = inputs.length === 1 ? inputs[0]! : mergedTrace(inputs, () => {});
    const lines: Located[] = [];
    async function* batches() {
      for await (const batch of readTrace(await open(), { file })) {
        for (const line of batch) lines.push(line);
        yield batch;
      }
    }
    const report = await judgeBatches(batches(), invariants, { file });
    if (report.error) throw new Error(report.error.message);
    return new OpenTrace(lines, report);
  }

  overview(): TraceOverview {
    const stride = Math.ceil(this.lines.length / OVERVIEW_SCENES);
    const follower = this.#newFollower();
    const scenes = [follower.scene()];
    for (const { event } of this.lines) {
      follower.take(event);
      if (follower.events % stride === 0) scenes.push(follower.scene());
    }
    return {
      system: this.report.system,
      lamps: this.#lamps(),
      ...lanesOf(this.lines),
      scenes,
      stride,
    };
  }

  /** The scene after so many events. */
  sceneAfter(events: number): Scene {
    const kept = this.#kept;
    if (kept.has(events)) return kept.get(events)!;
    if (!this.#follower || this.#follower.events > events) this.#follower = this.#newFollower();
    const follower = this.#follower;
    for (const at of kept.keys()) if (Math.abs(at - events) > KEPT_SCENES) kept.delete(at);
    while (follower.events < events) {
      if (events - follower.events < KEPT_SCENES) kept.set(follower.events, follower.scene());
      follower.take(this.lines[follower.events]!.event);
    }
    return follower.scene();
  }

  #newFollower(): SceneFollower {
    const follower = new SceneFollower();
    const write = this.lines.find(({ event }) => "lsn" in event);
    follower.checker.view.writesHexLsns = hasHexLsns(write?.text ?? "");
    return follower;
  }

  #lamps(): Lamp[] {
    return this.report.invariants.map(({ violation, unjudged, leansOn, ...lamp }) => ({
      ...lamp,
      note: unjudged ??
        (violation?.unless
          ? `unless ${violation.unless}`
          : leansOn && `it assumes that ${leansOn.join("; ")}`),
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

const FAULTS: ReadonlySet<string> = new Set([
  "crash",
  "freeze",
  "partition",
  "az-down",
  "disk-loss",
]);

/** Each event on the lane of its node, with the event that sent what it receives. */
function lanesOf(lines: readonly Located[]): Pick<TraceOverview, "lanes" | "events"> {
  const lanes = new Map([["clients", 0]]);
  const sent = new Map<string, number>();
  const events: TraceRow[] = [];
  for (const { event, line, text } of lines) {
    const node = laneOf(event);
    const members = event.kind === "group" ? event.members.map(({ segment }) => segment) : [];
    for (const name of [node, ...members]) if (!lanes.has(name)) lanes.set(name, lanes.size);
    const [receives, ...sends] = messagesOf(event);
    const cause = sent.get(`${event.volume} ${receives}`) ?? -1;
    for (const message of sends) sent.set(`${event.volume} ${message}`, events.length);
    const txn = "txn" in event ? event.txn : events[cause]?.txn;
    events.push({
      line,
      text,
      lane: lanes.get(node)!,
      txn,
      cause,
      isFault: FAULTS.has(event.kind),
    });
  }
  return { lanes: [...lanes.keys()], events };
}

/** Where an event happens, which need not be who logged it. */
function laneOf(event: TraceEvent): string {
  if (/^(begin|commit-(?!noted))/.test(event.kind)) return "clients";
  if ("node" in event) return event.node;
  const isOnCopy = "seg" in event && event.kind !== "ack" && event.kind !== "ship";
  return isOnCopy && event.seg || recorderOf(event);
}

/** The name of the message that an event receives, then of those that it sends. */
function messagesOf(event: TraceEvent): string[] {
  switch (event.kind) {
    case "commit-requested":
      return ["", `request ${event.txn}`];
    case "write":
      return event.commit
        ? [`request ${event.txn}`, `record ${event.lsn}`, `commit ${event.txn}`]
        : ["", `record ${event.lsn}`];
    case "receive":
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

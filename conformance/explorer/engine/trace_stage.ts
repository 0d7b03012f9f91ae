/**
 * The picture of a recorded run after some events. It is read from the monitor's facts, so the page
 * shows what the invariants see.
 *
 * @module
 */
import {
  type Branch,
  contains,
  type Facts,
  type GroupConfig,
  isRecord,
  type Known,
  type LogRecord,
  Monitor,
  type Position,
  Unknown,
} from "../../../spec/mod.ts";
import { hexOf, type Lsn, type TraceEvent } from "../../../traces/mod.ts";
import {
  cellsOf,
  type Commit,
  EMPTY_STAGE,
  latestOf,
  type LogEntry,
  SHOWN,
  type Stage,
  type StageDisk,
  type StageInstance,
} from "../stage.ts";

type CommitState = Commit["state"];

/** The maximum number of groups to draw for a volume. */
const MAX_GROUPS = 2;
/** The maximum number of writers to draw for a volume. */
const MAX_WRITERS = 3;

/** The number of most recent commits that are watched for loss. */
const KEPT_COMMITS = 40;

/** Recent state of a volume that the picture needs but the monitor's facts do not keep. */
class Recent {
  readonly records: RecentRecord[] = [];
  readonly commits = new Map<string, CommitState>();
  /** The commit record of each transaction in `commits`. */
  readonly commitRecords = new Map<string, RecentRecord>();
  /** The last recorded VDL, or the fork point of a newer branch. */
  vdl: Position | undefined;
  /** The instances that were the writer, the current one last. */
  readonly writers = new Set<string>();
  /** The instance that has raised the volume epoch and not yet opened the volume. */
  candidate: string | undefined;
  newest: Branch | undefined;
  written = 0;
}

interface RecentRecord {
  readonly record: LogRecord;
  readonly parent: Position;
  readonly hue: number;
  /** Set while the record is not on the newest branch of the log. */
  fate?: "annulled" | "undone" | undefined;
  /** For a commit record: true until a disk has it, or its writer is gone. */
  isOnItsWay: boolean;
}

const COMMIT_STATES: Readonly<Record<string, CommitState>> = {
  "commit-requested": "waits",
  "commit-acked": "committed",
  "commit-failed": "failed",
  "commit-unknown": "no answer",
};

/** A volume is drawn starting from its first event of one of these kinds. */
const FIRST_KINDS = new Set(["write", "group", "backtrack", ...Object.keys(COMMIT_STATES)]);

/** Converts an unknown value to undefined, so that the picture omits it. */
function known<T>(value: Known<T>): T | undefined {
  return value instanceof Unknown ? undefined : value;
}

function dropOldest(items: Map<string, unknown> | Set<string>, kept: number): void {
  if (items.size > kept) items.delete(items.keys().next().value!);
}

/** Follows a trace line by line, and builds the picture of the most recently written volume. */
export class TraceStage {
  /** The number of events processed so far. */
  events = 0;
  readonly #monitor = new Monitor([]);
  readonly #declared = new Set<string>();
  readonly #volumes = new Map<string, Recent>();
  readonly #lsnText: (lsn: Lsn) => string;
  #latest = "";

  constructor(hasHexLsns: boolean) {
    this.#lsnText = hasHexLsns ? hexOf : String;
  }

  take(event: TraceEvent): void {
    const { kind, volume = "" } = event;
    // Use line order: with wall clocks, the monitor would buffer lines and its facts would lag.
    const ordered = kind === "trace" ? { ...event, clock: "order" as const } : event;
    this.events++;
    this.#monitor.take({ event: ordered, line: this.events, text: "" });
    if (kind === "declares") {
      for (const one of [...event.kinds, ...event.polled ?? []]) this.#declared.add(one);
    } else if (kind === "delete-volume") this.#volumes.delete(event.name);
    if (FIRST_KINDS.has(kind)) {
      this.#latest = volume;
      if (!this.#volumes.has(volume)) this.#volumes.set(volume, new Recent());
    }
    const recent = this.#volumes.get(volume);
    if (recent === undefined) return;
    this.#monitor.inspect((facts) => {
      followLog(facts, recent, event);
      followWriters(facts, recent, event);
      for (const one of recent.commitRecords.values()) one.isOnItsWay &&= isOnNoDisk(facts, one);
    }, volume);
  }

  stage(): Stage {
    const recent = this.#volumes.get(this.#latest);
    if (recent === undefined) return EMPTY_STAGE;
    const hasDisks = ["store", "scl", "ack"].some((kind) => this.#declared.has(kind));
    const volume = this.#volumes.size > 1 ? this.#latest : "";
    return this.#monitor.inspect(
      (facts) => stageOf({ facts, recent, hasDisks, volume, lsnText: this.#lsnText }),
      this.#latest,
    );
  }
}

/** Updates the recent records and commits for an event. */
function followLog(
  { line: { position }, log, promises }: Facts,
  recent: Recent,
  event: TraceEvent,
) {
  const { records, commits, commitRecords } = recent;
  const state = COMMIT_STATES[event.kind];
  if (state && "txn" in event) {
    commits.set(event.txn!, state);
    dropOldest(commits, KEPT_COMMITS);
  }
  const newest = known(log.newest());
  const isBacktrack = event.kind === "backtrack" || promises.hasStartedRewinding === true;
  if (newest && newest !== recent.newest) noteNewBranch(recent, newest, isBacktrack);
  if (event.kind === "vdl") recent.vdl = position;
  if (event.kind !== "write" || !position || !isRecord(position)) return;
  if (records.some(({ record }) => record === position)) return;
  const parent = position.branch.at(position.lsn - 1n);
  const added: RecentRecord = { record: position, parent, hue: recent.written, isOnItsWay: true };
  recent.written++;
  if (newest && contains(newest.end, position) === false) added.fate = "annulled";
  records.push(added);
  if (records.length > SHOWN.records) records.shift();
  if (event.commit) commitRecords.set(event.txn!, added);
  dropOldest(commitRecords, 2 * KEPT_COMMITS);
}

function noteNewBranch(recent: Recent, newest: Branch, isBacktrack: boolean): void {
  recent.newest = newest;
  recent.vdl = newest.fork;
  for (const one of [...recent.records, ...recent.commitRecords.values()]) {
    const isGone = contains(newest.end, one.record) === false;
    one.fate = isGone ? one.fate ?? (isBacktrack ? "undone" : "annulled") : undefined;
  }
}

/** Tracks the current writer, and marks the pending commits of a departed writer as unanswered. */
function followWriters({ instances }: Facts, recent: Recent, event: TraceEvent): void {
  const { writers, commits } = recent;
  const last = [...writers].at(-1);
  if (event.kind === "recovery" || event.kind === "crash" && event.node === (last ?? "writer")) {
    for (const [txn, state] of commits) if (state === "waits") commits.set(txn, "no answer");
    for (const one of recent.commitRecords.values()) one.isOnItsWay = false;
  }
  if (event.kind === "volume-epoch" && event.seg === undefined) recent.candidate = event.instance;
  const writer = known(instances.writer()) ?? (event.kind === "write" ? event.by : undefined);
  if (event.kind === "open" && event.instance === recent.candidate) recent.candidate = undefined;
  if (writer === undefined || writer === last) return;
  writers.delete(writer);
  writers.add(writer);
  dropOldest(writers, MAX_WRITERS);
}

/** Is it certain that no member of a record's group holds the record? */
function isOnNoDisk(facts: Facts, { record }: RecentRecord): boolean {
  const members = known(facts.groups.get(record.write.pg))?.members;
  return members?.every(({ segment }) => facts.disk(segment).holds(record) === false) ?? false;
}

/** The inputs for the picture of one volume. */
interface Sources {
  readonly facts: Facts;
  readonly recent: Recent;
  /** The name of the volume, where there are several. */
  readonly volume: string;
  /** True if the trace records the contents of segments. */
  readonly hasDisks: boolean;
  lsnText(lsn: Lsn): string;
}

function stageOf(sources: Sources): Stage {
  const { facts, recent, hasDisks, volume } = sources;
  const groups = facts.groups.names().slice(0, hasDisks ? MAX_GROUPS : 0)
    .flatMap((pg) => known(facts.groups.get(pg)) ?? []);
  const isErased = (one: RecentRecord) => hasDisks && !one.isOnItsWay && isOnNoDisk(facts, one);
  const lost = new Set<RecentRecord>();
  const commits = [...recent.commits].map(([label, state]): Commit => {
    const one = recent.commitRecords.get(label);
    const commit = { label, hue: one?.hue ?? 0, volume, state };
    if (state !== "committed" || !one || !one.fate && !isErased(one)) return commit;
    if (one.fate !== "undone") lost.add(one);
    return { ...commit, state: lost.has(one) ? "lost" : "undone" };
  });
  return {
    commits: latestOf(commits),
    instances: instancesOf(sources),
    waiting: [],
    disks: groups.flatMap((group) => disksOf(sources, group)),
    log: recent.records.map((one) => ({
      ...entryOf(sources, one),
      ...lost.has(one) && { state: "lost" },
    })),
  };
}

function instancesOf({ facts: { instances, faults }, recent }: Sources): StageInstance[] {
  const { writers, candidate } = recent;
  const writer = [...writers].at(-1) ?? "writer";
  const replicas = [...instances.names()].filter((one) => instances.roleOf(one) === "replica");
  const names = new Set([...writers, writer, ...candidate ? [candidate] : [], ...replicas]);
  return [...names].slice(0, 2 * MAX_WRITERS).map((name) => {
    const role = faults.isDown(name, undefined) === true
      ? "stopped"
      : name === candidate
      ? "recovery"
      : replicas.includes(name) && name !== writer
      ? "replica"
      : "writer";
    const isReplaced = role === "writer" && name !== writer;
    const note = faults.isPartitioned(name) === true ? "cut off" : isReplaced ? "replaced" : "";
    return { id: `:${name}`, name, role, note };
  });
}

/** Returns a record's label. Long LSNs are shortened to their last digits, where they differ. */
function labelOf({ lsnText }: Sources, { record }: RecentRecord): string {
  const text = lsnText(record.lsn);
  return text.length > 5 ? `…${text.slice(-4)}` : text;
}

function entryOf(sources: Sources, one: RecentRecord): LogEntry {
  const { facts, recent: { records, vdl }, hasDisks, lsnText } = sources;
  const { record, parent, fate, hue } = one;
  const isDurable = hasDisks ? facts.durability.isDurable(record) : vdl && contains(vdl, record);
  return {
    label: labelOf(sources, one),
    lsn: lsnText(record.lsn),
    hue,
    tips: [],
    parent: records.findIndex((other) => other.record === parent),
    state: fate ?? (isDurable === true ? "durable" : "pending"),
  };
}

function disksOf(sources: Sources, { pg, members }: GroupConfig): StageDisk[] {
  const { facts, recent: { records } } = sources;
  return members.map(({ segment, az = "" }) => {
    const disk = facts.disk(segment);
    const scl = known(facts.scl(segment).recorded())?.lsn ?? -1n;
    const cells = cellsOf(
      records.filter(({ record }) => record.write.pg === pg).map((one) => ({
        label: labelOf(sources, one),
        hue: one.hue,
        isLive: !one.fate,
        isHeld: disk.hasInLog(one.record) === true,
        isComplete: one.record.lsn <= scl,
      })),
    );
    return {
      id: segment,
      zone: az,
      group: pg,
      strips: [{ volume: "", cells }],
      state: facts.faults.isDown(segment, az || undefined) === true ? "down" : "up",
      note: facts.faults.isPartitioned(segment) === true ? "cut off" : "",
    };
  });
}

/**
 * The picture of the storage after some events. It is read from the monitor's facts, so the page
 * shows what the invariants see, in the model and in a recorded trace alike.
 *
 * @module
 */
import {
  type Branch,
  contains,
  type Facts,
  type GroupConfig,
  type Invariant,
  isRecord,
  type Known,
  type LogRecord,
  Monitor,
  type Position,
  Unknown,
} from "../../../spec/mod.ts";
import { hexOf, type Lsn, type QuorumRule, type TraceEvent } from "../../../traces/mod.ts";
import type {
  Cell,
  CommitState,
  CopyScene,
  GroupScene,
  Node,
  PageScene,
  RecordScene,
  Scene,
  VolumeScene,
} from "../frame.ts";

/** How many of each are shown: the latest. */
const SHOWN = { records: 8, commits: 5, volumes: 3, groups: 4, pages: 8, writers: 3 };

/** What the picture of a volume shows and no fact keeps. */
class Recent {
  readonly records: RecentRecord[] = [];
  readonly commits = new Map<string, CommitState>();
  /** The commit record of each transaction in `commits`. */
  readonly commitRecords = new Map<string, RecentRecord>();
  /** The last VCL and VDL that were announced, and the PGCL of each group. */
  readonly points = new Map<string, Position>();
  /** The members of each group before its last change. */
  readonly earlierMembers = new Map<string, readonly string[]>();
  /** The instances that were the writer, the current one last. */
  readonly writers = new Set<string>();
  /** The instance that has raised the volume epoch and not yet opened the volume. */
  candidate: string | undefined;
  writerEpoch = 1;
  newest: Branch | undefined;
  isBranched = false;
  read: string | undefined;
}

interface RecentRecord {
  readonly record: LogRecord;
  readonly parent: Position;
  /** The segments that have it from a peer. */
  readonly fetchedBy: string[];
  readonly ackedBy: Set<string>;
  /** Set while the record is not in the newest branch. */
  fate?: "annulled" | "undone" | undefined;
}

/** What a model knows of a copy beyond its events. */
export interface Insight {
  /** Has it answered the recovery that is under way? */
  hasAnswered(copy: string): boolean;
  /** Does it refuse this record for the epoch of its writer? */
  fencesOff(copy: string, lsn: Lsn): boolean;
}

const COMMIT_STATES: Readonly<Record<string, CommitState>> = {
  "commit-requested": "waits",
  "commit-acked": "committed",
  "commit-failed": "failed",
  "commit-unknown": "gets no answer",
};

/** A volume is drawn from its first event of one of these kinds on. */
const FIRST_KINDS = new Set(["write", "group", "backtrack", ...Object.keys(COMMIT_STATES)]);

/** The picture leaves out what the trace does not determine. */
function known<T>(value: Known<T>): T | undefined {
  return value instanceof Unknown ? undefined : value;
}

function dropOldest(items: Map<string, unknown> | Set<string>, kept: number): void {
  if (items.size > kept) items.delete(items.keys().next().value!);
}

/** Follows a trace in the order of its lines, and pictures it on request. */
export class SceneFollower {
  readonly monitor: Monitor;
  /** How many events it has taken. */
  events = 0;
  /** The segments that any `group` line has named. */
  readonly segments = new Set<string>();
  readonly #declared = new Set<string>();
  readonly #volumes = new Map<string, Recent>();
  /** The latest pages that `page` lines have named, and the latest volumes that may share them. */
  readonly #shared = { pages: new Set<string>(), volumes: new Set<string>() };
  readonly #lsnText: (lsn: Lsn) => string;

  constructor(invariants: readonly Invariant[] = [], hasHexLsns = false) {
    this.monitor = new Monitor(invariants);
    this.#lsnText = hasHexLsns ? hexOf : String;
  }

  /** @param line What a violation is said to be at. */
  take(event: TraceEvent, line = 0): void {
    const { kind, volume = "" } = event;
    // With wall clocks, the monitor would hold lines back, and the facts would lag behind.
    const ordered = kind === "trace" ? { ...event, clock: "order" as const } : event;
    const earlier = kind === "group" &&
      this.#volumes.has(volume) &&
      this.#ask(volume, ({ groups }) => known(groups.stated(event.pg)));
    this.monitor.take({ event: ordered, line, text: "" });
    this.events++;
    this.#noteNames(event);
    if (kind !== "end") { for (const one of this.#volumes.values()) one.read = undefined; }
    if (FIRST_KINDS.has(kind) && !this.#volumes.has(volume)) {
      this.#volumes.set(volume, new Recent());
    }
    const recent = this.#volumes.get(volume);
    if (recent === undefined) return;
    if (earlier) recent.earlierMembers.set(earlier.pg, earlier.segments);
    if (kind === "read" && event.lsn) {
      recent.read = `read: page ${event.page} as of record ${this.#lsnText(event.lsn)}`;
    }
    this.#ask(volume, (facts) => {
      followLog(facts, recent, event);
      followWriters(facts, recent, event);
    });
  }

  #ask<T>(volume: string, question: (facts: Facts) => T): T {
    return this.monitor.inspect(question, volume);
  }

  #noteNames(event: TraceEvent): void {
    const { pages, volumes } = this.#shared;
    if (event.kind === "declares") {
      for (const kind of [...event.kinds, ...event.polled ?? []]) this.#declared.add(kind);
    } else if (event.kind === "group") {
      for (const { segment } of event.members) this.segments.add(segment);
    } else if (event.kind === "page") {
      dropOldest(pages.add(event.page), SHOWN.pages);
      dropOldest(volumes.add(event.volume ?? ""), SHOWN.pages);
    } else if (event.kind === "clone") {
      dropOldest(volumes.add(event.as), SHOWN.pages);
    } else if (event.kind === "delete-volume") {
      this.#volumes.delete(event.name);
      volumes.delete(event.name);
    }
  }

  scene(insight?: Insight): Scene {
    const shared = {
      insight,
      declared: this.#declared,
      segments: this.segments,
      lsnText: this.#lsnText,
    };
    const volumes = [...this.#volumes].slice(-SHOWN.volumes).map(([name, recent]) =>
      this.#ask(name, (facts) => volumeScene(name, { facts, recent, ...shared }))
    );
    return { volumes, pages: this.#pages() };
  }

  #pages(): Scene["pages"] {
    const pages: Record<string, Record<string, PageScene>> = Object.create(null);
    for (const name of this.#shared.volumes) {
      for (const page of this.#shared.pages) {
        const placement = this.#ask(name, ({ catalog, physical }) => {
          const volume = known(catalog.volumeNamed(name));
          const own = volume && known(physical.placementOf(volume, page));
          // Another volume may have overwritten the physical page.
          return own && known(physical.contentOf(own.physical.name, page));
        });
        if (placement === undefined) continue;
        const { physical, version: { lsn } } = placement;
        const scene = { physical: physical.name, lsn: lsn > 0n ? this.#lsnText(lsn) : undefined };
        pages[page] = { ...pages[page], [name]: scene };
      }
    }
    return pages;
  }
}

function isSame(one: Position, other: Position | undefined): boolean {
  return one.lsn === other?.lsn && one.branch === other.branch;
}

/** Notes what an event did to the latest records, commits and points. */
function followLog(
  { line: { position }, log, promises }: Facts,
  recent: Recent,
  event: TraceEvent,
): void {
  const { records, commits, commitRecords, points } = recent;
  const state = COMMIT_STATES[event.kind];
  if (state && "txn" in event) dropOldest(commits.set(event.txn!, state), SHOWN.commits);
  const newest = known(log.newest());
  const isBacktrack = event.kind === "backtrack" || promises.hasStartedRewinding === true;
  if (newest && newest !== recent.newest) noteNewBranch(recent, newest, isBacktrack);
  if (position === undefined) return;
  const subject = records.find(({ record }) => record === position);
  if (event.kind === "write" && isRecord(position) && !subject) {
    const parent = position.branch.at(position.lsn - 1n);
    const added: RecentRecord = { record: position, parent, fetchedBy: [], ackedBy: new Set() };
    if (newest && contains(newest.end, position) === false) added.fate = "annulled";
    if (records.push(added) > SHOWN.records) records.shift();
    if (event.commit) dropOldest(commitRecords.set(event.txn!, added), 2 * SHOWN.commits);
  } else if (event.kind === "gossip") {
    subject?.fetchedBy.push(event.seg);
  } else if (event.kind === "ack") {
    for (const { record, ackedBy } of records) {
      const isNamed = record.lsn === event.lsn || record.lsn <= event.scl;
      if (isNamed && contains(position, record) === true) ackedBy.add(event.seg);
    }
  } else if (event.kind === "pgcl" || event.kind === "vcl" || event.kind === "vdl") {
    points.set(event.kind === "pgcl" ? `PGCL ${event.pg}` : event.kind.toUpperCase(), position);
  }
}

function noteNewBranch(recent: Recent, newest: Branch, isBacktrack: boolean): void {
  const { records, commitRecords, points } = recent;
  recent.newest = newest;
  recent.isBranched ||= isBacktrack;
  for (const one of [...records, ...commitRecords.values()]) {
    const isGone = contains(newest.end, one.record) === false;
    one.fate = isGone ? one.fate ?? (isBacktrack ? "undone" : "annulled") : undefined;
  }
  // A new writer starts from the fork, without the acknowledgements that the old one had.
  for (const { ackedBy } of records) ackedBy.clear();
  points.clear();
  if (newest.fork) points.set("VCL", newest.fork).set("VDL", newest.fork);
}

/** Notes who writes, and that the clients of a writer that is gone get no answer. */
function followWriters({ instances, line }: Facts, recent: Recent, event: TraceEvent): void {
  const { writers, commits } = recent;
  const last = [...writers].at(-1);
  if (event.kind === "recovery" || event.kind === "crash" && event.node === (last ?? "writer")) {
    for (const [txn, state] of commits) if (state === "waits") commits.set(txn, "gets no answer");
  }
  if (event.kind === "volume-epoch" && event.seg === undefined) recent.candidate = event.instance;
  const writer = known(instances.writer()) ?? (event.kind === "write" ? event.by : undefined);
  if (event.kind === "open" && event.instance === recent.candidate) recent.candidate = undefined;
  if (event.kind === "write" || event.kind === "open" && event.role === "writer") {
    recent.writerEpoch = Math.max(recent.writerEpoch, line.writer.term ?? 1);
  }
  if (writer === undefined || writer === last) return;
  writers.delete(writer);
  dropOldest(writers.add(writer), SHOWN.writers);
}

/** All that the picture of one volume is made from. */
interface Sources {
  readonly facts: Facts;
  readonly recent: Recent;
  readonly insight: Insight | undefined;
  /** The kinds of events that the trace declares. */
  readonly declared: ReadonlySet<string>;
  readonly segments: ReadonlySet<string>;
  lsnText(lsn: Lsn): string;
}

function volumeScene(name: string, sources: Sources): VolumeScene {
  const { facts, recent, segments, declared } = sources;
  const { records, writers, candidate, isBranched, read } = recent;
  const writer = [...writers].at(-1) ?? "writer";
  const replicas = [...facts.instances.names()].filter((one) => isReplica(facts, one));
  const others = new Set([...writers, ...replicas, ...candidate ? [candidate] : []]);
  const epoch = highestEpoch(facts) > 1 ? [`epoch ${recent.writerEpoch}`] : [];
  const role = /writer/i.test(writer) ? [] : ["writer"];
  const groups = facts.groups.names().slice(0, showsCopies(declared) ? SHOWN.groups : 0);
  return {
    ...{ name, isBranched, read },
    writer: instanceScene(facts, writer, [...role, ...epoch]),
    others: [...others].sort().filter((one) => one !== writer && !segments.has(one))
      .map((one) => instanceScene(facts, one, roleNotes(sources, one))),
    commits: [...recent.commits.keys()].map((txn) => ({ txn, state: commitState(recent, txn) })),
    records: records.map((one) => recordScene(sources, one)),
    groups: groups.flatMap((pg) => known(facts.groups.get(pg)) ?? [])
      .map((group) => groupScene(sources, group)),
  };
}

function showsCopies(declared: ReadonlySet<string>): boolean {
  return declared.has("store") || declared.has("scl") || declared.has("ack");
}

function commitState({ commits, commitRecords }: Recent, txn: string): CommitState {
  const [state, fate] = [commits.get(txn)!, commitRecords.get(txn)?.fate];
  return state !== "committed" || !fate ? state : fate === "annulled" ? "lost" : "undone";
}

function nodeOf({ faults }: Facts, name: string, az: string | undefined, notes: string[]): Node {
  const isDown = faults.isDown(name, az) === true;
  return { name, notes, isDown, isCutOff: faults.isPartitioned(name) === true };
}

function instanceScene(facts: Facts, name: string, notes: string[]): Node {
  const isAddressed = [...facts.endpoints.names()].some((endpoint) => {
    const route = known(facts.endpoints.routeOf(endpoint));
    return route?.role === "writer" && route.instances?.includes(name);
  });
  const az = known(facts.instances.attributesOf(name))?.az;
  return nodeOf(facts, name, az, isAddressed ? [...notes, "clients write here"] : notes);
}

function isReplica({ instances }: Facts, instance: string): boolean {
  return instances.roleOf(instance) === "replica";
}

function roleNotes({ facts, recent, lsnText }: Sources, instance: string): string[] {
  if (instance === recent.candidate) {
    const isDown = facts.faults.isDown(instance, undefined) === true;
    return isDown ? [] : ["recovers", ...epochNotes(highestEpoch(facts))];
  }
  if (!isReplica(facts, instance)) return ["former writer"];
  const vdl = known(facts.replica(instance).vdl())?.lsn;
  return ["reader", ...vdl ? [`VDL ${lsnText(vdl)}`] : []];
}

function highestEpoch(facts: Facts): number {
  return Math.max(known(facts.epochs().current()) ?? 0, known(facts.log.newest())?.term ?? 0);
}

function epochNotes(epoch: Known<number>, name = "epoch"): string[] {
  return typeof epoch === "number" && epoch > 1 ? [`${name} ${epoch}`] : [];
}

function recordScene(sources: Sources, { record, parent, fate }: RecentRecord): RecordScene {
  const { facts, recent: { records, points }, declared, lsnText } = sources;
  const { lsn, pg, page, txn, commit } = record.write;
  const vdl = points.get("VDL");
  const isDurable = showsCopies(declared)
    ? facts.durability.isDurable(record)
    : vdl && contains(vdl, record);
  const own = { PGCL: points.get(`PGCL ${pg}`), VCL: points.get("VCL"), VDL: vdl };
  const isShown = (name: string) => !fate && declared.has(name.toLowerCase());
  return {
    ...{ lsn: lsnText(lsn), pg, commits: commit ? txn : undefined, page },
    parent: records.findIndex((other) => other.record === parent),
    state: fate ?? (isDurable === true ? "durable" : "pending"),
    points: Object.entries(own).flatMap(([name, at]) =>
      isShown(name) && isSame(record, at) ? [name] : []
    ),
  };
}

/** Such as `4 of 6 or 3 full`, or `2 of {a1 b1 c1} and 2 of {a1 b1 c2}`. */
function ruleText(rule: QuorumRule, size: number): string {
  if ("count" in rule) {
    const { count, of } = rule;
    if (typeof of !== "string") return `${count} of {${of.join(" ")}}`;
    return of === "all" ? `${count} of ${size}` : `${count} ${of}`;
  }
  const [parts, word] = "and" in rule ? [rule.and, " and "] : [rule.or, " or "];
  return parts.map((part) => "count" in part ? ruleText(part, size) : `(${ruleText(part, size)})`)
    .join(word);
}

function groupScene(sources: Sources, { pg, members, write, read }: GroupConfig): GroupScene {
  const { facts, recent, insight } = sources;
  const hasTails = members.some(({ kind }) => kind === "tail");
  const copies = [...Map.groupBy(members, ({ az }) => az).values()].flat().map((
    { segment, az, kind },
  ) => ({
    ...nodeOf(facts, segment, az, [
      ...hasTails ? [kind] : [],
      ...recent.earlierMembers.get(pg)?.includes(segment) === false ? ["new"] : [],
      ...epochNotes(facts.epochs(segment).current()),
      ...epochNotes(facts.layout.membershipEpochOn(segment), "membership"),
      ...insight?.hasAnswered(segment) ? ["answered"] : [],
    ]),
    ...stripOf(sources, pg, segment),
    az,
  }));
  return {
    ...{ pg, copies, write: ruleText(write, members.length), read: ruleText(read, members.length) },
    needed: "count" in write && write.of === "all" ? write.count : undefined,
  };
}

function stripOf(
  { facts, recent: { records }, insight }: Sources,
  pg: string,
  segment: string,
): Pick<CopyScene, "cells" | "scl"> {
  const disk = facts.disk(segment);
  const isOnDisk = ({ record }: RecentRecord) =>
    record.write.pg === pg && disk.holds(record) === true;
  const holds = records.map((one) => !one.fate && isOnDisk(one));
  const cells = records.map((one, column): Cell => {
    const { record: { lsn, write }, fate, fetchedBy, ackedBy } = one;
    const hasLater = holds.includes(true, column + 1);
    if (fate === "annulled" && isOnDisk(one) && !hasLater) return "stale";
    if (fate || write.pg !== pg) return "other";
    if (!holds[column]) {
      return hasLater ? "hole" : insight?.fencesOff(segment, lsn) ? "refused" : "missing";
    }
    return ackedBy.has(segment) ? "acked" : fetchedBy.includes(segment) ? "fetched" : "stored";
  });
  // The SCL that the segment claims, right or wrong; without a claim, the true one.
  const claimed = known(facts.scl(segment).recorded())?.lsn;
  const start = known(facts.log.start)?.lsn ?? 0n;
  const isComplete = ({ record }: RecentRecord) =>
    claimed ? record.lsn <= claimed : disk.reach(record, "holds")! <= start;
  return { cells, scl: records.findLastIndex((one, column) => holds[column] && isComplete(one)) };
}

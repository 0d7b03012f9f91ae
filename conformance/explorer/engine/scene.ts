/**
 * The picture of the storage after some events. It is read from the judge's own view, so the page
 * shows what the invariants see, of the model and of a stranger's trace alike.
 *
 * @module
 */
import {
  type Invariant,
  lsnText,
  TraceChecker,
  type View,
  withLsnsAsWritten,
} from "../../../spec/mod.ts";
import { type Lsn, type QuorumRule, type TraceEvent } from "../../../traces/mod.ts";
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

type LogRecord = NonNullable<View["log"]["last"]>;
type Group = View["config"]["groups"][number];

/** How many of each are shown: the latest. */
const SHOWN = { records: 8, commits: 5, volumes: 3, groups: 4, pages: 8 };

/** What a view forgets, and a picture still shows. */
interface Recent {
  readonly records: RecentRecord[];
  readonly commits: Map<string, CommitState>;
  /** The record of each of those commits. */
  readonly commitRecords: Map<string, LogRecord>;
  isBranched: boolean;
  read?: string | undefined;
}

interface RecentRecord {
  readonly record: LogRecord;
  readonly parent: Lsn | undefined;
  /** The copies that have it from a peer. */
  fetchedBy?: readonly string[];
  /** The copies whose SCL covers it though they never stored it: the view takes their word. */
  claimedBy?: Set<string>;
  /** Once a recovery has annulled it: the copies that are not known to have dropped it. */
  staleOn?: Set<string>;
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

/** Follows a trace, and pictures it on request. */
export class SceneFollower {
  readonly checker: TraceChecker;
  /** How many events it has taken. */
  events = 0;
  readonly #volumes = new Map<string, Recent>();

  constructor(invariants: readonly Invariant[] = []) {
    this.checker = new TraceChecker(invariants);
  }

  viewOf(volume = ""): View {
    return volume === "" ? this.checker.view : this.checker.viewOf(volume);
  }

  /** @param place What a violation is said to be at. */
  take(event: TraceEvent, place = 0): void {
    const { kind, volume = "" } = event;
    const known = this.#volumes.get(volume);
    const settle = known && kind === "recovery" && beforeRecovery(this.viewOf(volume), known);
    if (known) followCopies(this.viewOf(volume), known, event);
    this.checker.take(event, place);
    this.events++;
    if (settle) settle();
    if (kind !== "end") { for (const one of this.#volumes.values()) one.read = undefined; }
    if (known && kind === "read" && event.lsn) {
      known.read = `read: page ${event.page} as of record ${
        written(this.viewOf(volume), event.lsn)
      }`;
    }
    if (kind === "delete-volume") this.#volumes.delete(event.name);
    const state = COMMIT_STATES[kind];
    if (!state && kind !== "write" && kind !== "group" && kind !== "backtrack") return;
    if (!this.#volumes.has(volume)) {
      this.#volumes.set(volume, {
        records: [],
        commits: new Map(),
        commitRecords: new Map(),
        isBranched: false,
      });
    }
    const recent = this.#volumes.get(volume)!;
    const { records, commits, commitRecords } = recent;
    recent.isBranched ||= kind === "backtrack";
    if (state && "txn" in event) commits.set(event.txn!, state);
    if (commits.size > SHOWN.commits) commits.delete(commits.keys().next().value!);
    const record = kind === "write" && this.viewOf(volume).log.last;
    if (!record || records.some((one) => one.record === record)) return;
    if (record.commits) commitRecords.set(record.commits, record);
    if (commitRecords.size > 2 * SHOWN.commits) {
      commitRecords.delete(commitRecords.keys().next().value!);
    }
    if (records.push({ record, parent: record.vbefore?.lsn }) > SHOWN.records) records.shift();
  }

  scene(insight?: Insight): Scene {
    const pages: Record<string, Record<string, PageScene>> = Object.create(null);
    for (
      const [name, { pointers }] of [...this.checker.view.clones?.volumes ?? []].slice(-SHOWN.pages)
    ) {
      for (const [page, { physical, lsn }] of pointers.entries(SHOWN.pages)) {
        pages[page] = { ...pages[page], [name]: { physical, lsn: lsn?.toString() } };
      }
    }
    const volumes = [...this.#volumes].slice(-SHOWN.volumes).map(([name, recent]) =>
      volumeScene(name, this.viewOf(name), recent, insight)
    );
    return { volumes, pages };
  }
}

/** Notes what a recovery takes out of the view; the function it returns is called after it. */
function beforeRecovery(view: View, { records, commits, commitRecords }: Recent): () => void {
  const held = records.filter(({ record }) => !isGone(view, record)).map((one) =>
    [one, view.holders(one.record).filter((copy) => view.holds(copy, one.record.lsn))] as const
  );
  const alive = [...commitRecords].filter(([, record]) => !isGone(view, record));
  return () => {
    for (const [one, copies] of held) if (isGone(view, one.record)) one.staleOn = new Set(copies);
    for (const [txn, record] of alive) {
      if (commits.get(txn) === "committed" && isGone(view, record)) commits.set(txn, "lost");
    }
  };
}

/** Called before the view takes the event. */
function followCopies(view: View, { records }: Recent, event: TraceEvent): void {
  if (event.kind === "store" || event.kind === "gossip") {
    const one = records.findLast(({ record }) => record.lsn === event.lsn);
    one?.claimedBy?.delete(event.seg);
    one?.staleOn?.add(event.seg);
    if (one && event.kind === "gossip") one.fetchedBy = [...one.fetchedBy ?? [], event.seg];
  } else if (event.kind === "scl" && view.isVisible("store") && view.isVisible("gossip")) {
    for (const one of records) {
      const { lsn } = one.record;
      if (lsn <= event.lsn && !view.holds(event.seg, lsn)) {
        (one.claimedBy ??= new Set()).add(event.seg);
      }
    }
  } else if (event.kind === "truncate") {
    for (const { record: { lsn }, staleOn } of records) {
      if (event.from < lsn && lsn <= event.to) staleOn?.delete(event.seg);
    }
  } else if (event.kind === "disk-loss") {
    for (const { staleOn } of records) staleOn?.delete(event.node);
  }
}

function volumeScene(name: string, view: View, recent: Recent, insight?: Insight): VolumeScene {
  const { instances, cluster } = view;
  const { records, isBranched, read } = recent;
  const writer = instances.writer ?? view.lastWriteBy ?? "writer";
  const others = new Set([
    ...instances.facts().former.slice(-2),
    ...cluster.replicas,
    ...[...instances.candidates].slice(-1),
  ]);
  const epoch = view.highestEpoch > 1 ? [`epoch ${instances.vepoch}`] : [];
  const role = /writer/i.test(writer) ? [] : ["writer"];
  return {
    ...{ name, isBranched, read },
    writer: instanceScene(view, writer, [...role, ...epoch]),
    others: [...others].sort().filter((one) => one !== writer && !view.config.wasSegment(one)).map((
      one,
    ) => instanceScene(view, one, roleNotes(view, one))),
    commits: [...recent.commits.keys()].map((txn) => ({
      txn,
      state: commitState(view, recent, txn),
    })),
    records: records.map((_, column) => recordScene(view, recent, column)),
    groups: view.config.groups.slice(0, showsCopies(view) ? SHOWN.groups : 0).map((group) =>
      groupScene(view, group, records, insight)
    ),
  };
}

function showsCopies(view: View): boolean {
  return view.isVisible("store") || view.isVisible("scl") || view.isVisible("ack");
}

function commitState(view: View, recent: Recent, txn: string): CommitState {
  const [state, record] = [recent.commits.get(txn)!, recent.commitRecords.get(txn)];
  if (state === "waits" && view.commits.open.get(txn)?.abandoned) return "gets no answer";
  return state === "committed" && recent.isBranched && record && isGone(view, record)
    ? "undone"
    : state;
}

function nodeOf({ faults }: View, name: string, az: string | undefined, notes: string[]): Node {
  return { name, notes, isDown: faults.isDown(name, az), isCutOff: faults.partitioned.has(name) };
}

function instanceScene(view: View, name: string, notes: string[]): Node {
  const { endpoints, attributes } = view.cluster;
  const isAddressed = endpoints.values().some(({ role, instances }) =>
    role === "writer" && instances.includes(name)
  );
  return nodeOf(
    view,
    name,
    attributes.get(name)?.az,
    isAddressed ? [...notes, "clients write here"] : notes,
  );
}

function roleNotes(view: View, instance: string): string[] {
  if (view.instances.candidates.has(instance)) {
    return ["recovers", ...epochNotes(view.highestEpoch)];
  }
  if (!view.cluster.replicas.has(instance)) return ["former writer"];
  const vdl = view.replicas.find(instance)?.vdl;
  return ["reader", ...vdl ? [`VDL ${written(view, vdl)}`] : []];
}

function epochNotes(epoch: number, name = "epoch"): string[] {
  return epoch > 1 ? [`${name} ${epoch}`] : [];
}

function written(view: View, lsn: Lsn): string {
  return withLsnsAsWritten(lsnText(lsn), view);
}

/** Was it annulled or undone? Another record may have its LSN by now. */
function isGone({ log }: View, { lsn, txn }: LogRecord): boolean {
  const now = log.record(lsn);
  return lsn > log.floor && (now === undefined || now.txn !== txn);
}

function recordScene(view: View, { records, isBranched }: Recent, column: number): RecordScene {
  const { record, parent, staleOn } = records[column]!;
  const { lsn, pg, commits, page } = record;
  const { vcl, vdl } = view.points;
  const gone = (staleOn || isGone(view, record)) &&
    (isBranched && !staleOn ? "undone" : "annulled");
  const isDurable = showsCopies(view) ? view.isDurable(lsn) : lsn <= vdl;
  const points = gone
    ? {}
    : { PGCL: view.points.pgcl(pg), VCL: view.isVisible("vcl") && vcl, VDL: vdl };
  return {
    ...{ lsn: written(view, lsn), pg, commits, page },
    parent: records.findLastIndex(({ record }, at) => at < column && record.lsn === parent),
    state: gone || (isDurable ? "durable" : "pending"),
    points: Object.entries(points).flatMap(([name, at]) => at === lsn ? [name] : []),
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

function groupScene(
  view: View,
  group: Group,
  records: readonly RecentRecord[],
  insight?: Insight,
): GroupScene {
  const { pg, members, write, read } = group;
  const hasTails = members.some(({ kind }) => kind === "tail");
  const earlier = view.config.past(pg).at(-1)?.group.members;
  const copies = [...Map.groupBy(members, ({ az }) => az).values()].flat().map((
    { segment, az, kind },
  ) => ({
    ...nodeOf(view, segment, az, [
      ...hasTails ? [kind] : [],
      ...earlier?.every((one) => one.segment !== segment) ? ["new"] : [],
      ...epochNotes(view.points.epoch(`volume on ${segment}`)),
      ...epochNotes(view.points.epoch(`membership of ${pg} on ${segment}`), "membership"),
      ...insight?.hasAnswered(segment) ? ["answered"] : [],
    ]),
    ...stripOf(view, pg, segment, records, insight),
    az,
  }));
  return {
    ...{ pg, copies, write: ruleText(write, members.length), read: ruleText(read, members.length) },
    needed: "count" in write && write.of === "all" ? write.count : undefined,
  };
}

function stripOf(
  view: View,
  pg: string,
  copy: string,
  records: readonly RecentRecord[],
  insight?: Insight,
): Pick<CopyScene, "cells" | "scl"> {
  const isWanted = records.map(({ record, staleOn }) =>
    record.pg === pg && !staleOn && !isGone(view, record)
  );
  const holds = records.map(({ record, claimedBy }, column) =>
    isWanted[column] && !claimedBy?.has(copy) && view.holds(copy, record.lsn)
  );
  const cells = records.map(({ record: { lsn }, staleOn, fetchedBy }, column): Cell => {
    const hasLater = holds.includes(true, column + 1);
    if (!isWanted[column]) return staleOn?.has(copy) && !hasLater ? "stale" : "other";
    if (!holds[column]) {
      return hasLater ? "hole" : insight?.fencesOff(copy, lsn) ? "refused" : "missing";
    }
    return view.acks.of(copy).has(lsn) ? "acked" : fetchedBy?.includes(copy) ? "fetched" : "stored";
  });
  // What it claims, right or wrong.
  const end = view.segment(copy).scl || (view.chainEnd(copy) ?? 0n);
  return {
    cells,
    scl: records.findLastIndex(({ record }, column) => holds[column] && record.lsn <= end),
  };
}

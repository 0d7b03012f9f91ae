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
import { type Lsn, printRule, type QuorumRule, type TraceEvent } from "../../../traces/mod.ts";
import type {
  Cell,
  CommitState,
  CopyScene,
  GroupScene,
  Node,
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
  readonly records: { readonly record: LogRecord; readonly parent: Lsn | undefined }[];
  readonly commits: Map<string, CommitState>;
  isBranched: boolean;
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
    this.checker.take(event, place);
    this.events++;
    const { kind, volume = "" } = event;
    if (kind === "delete-volume") this.#volumes.delete(event.name);
    const state = COMMIT_STATES[kind];
    if (!state && kind !== "write" && kind !== "group" && kind !== "backtrack") return;
    if (!this.#volumes.has(volume)) {
      this.#volumes.set(volume, { records: [], commits: new Map(), isBranched: false });
    }
    const recent = this.#volumes.get(volume)!;
    const { records, commits } = recent;
    recent.isBranched ||= kind === "backtrack";
    if (state && "txn" in event) commits.set(event.txn!, state);
    if (commits.size > SHOWN.commits) commits.delete(commits.keys().next().value!);
    const record = kind === "write" && this.viewOf(volume).log.last;
    if (!record || records.some((one) => one.record === record)) return;
    if (records.push({ record, parent: record.vbefore?.lsn }) > SHOWN.records) records.shift();
  }

  scene(): Scene {
    const pages: Record<string, Record<string, string>> = Object.create(null);
    for (
      const [name, { pointers }] of [...this.checker.view.clones?.volumes ?? []].slice(-SHOWN.pages)
    ) {
      for (const [page, { physical }] of pointers.entries().take(SHOWN.pages)) {
        pages[page] = { ...pages[page], [name]: physical };
      }
    }
    const volumes = [...this.#volumes].slice(-SHOWN.volumes).map(([name, recent]) =>
      volumeScene(name, this.viewOf(name), recent)
    );
    return { volumes, pages };
  }
}

function volumeScene(name: string, view: View, recent: Recent): VolumeScene {
  const { instances, cluster, commits } = view;
  const writer = instances.writer ?? view.lastWriteBy ?? "writer";
  const others = new Set([
    ...instances.facts().former.slice(-2),
    ...cluster.replicas,
    ...[...instances.candidates].slice(-1),
  ]);
  const records = recent.records.map(({ record }) => record);
  return {
    name,
    writer: instanceScene(view, writer, epochNotes(instances.vepoch)),
    others: [...others].filter((one) => one !== writer && !view.config.wasSegment(one)).map((one) =>
      instanceScene(view, one, roleNotes(view, one))
    ),
    commits: [...recent.commits].map(([txn, state]) => ({
      txn,
      state: state === "waits" && commits.open.get(txn)?.abandoned ? "gets no answer" : state,
    })),
    records: recent.records.map(({ record, parent }) =>
      recordScene(view, record, records.findIndex(({ lsn }) => lsn === parent))
    ),
    groups: view.config.groups.slice(0, SHOWN.groups).map((group) =>
      groupScene(view, group, records)
    ),
    isBranched: recent.isBranched,
  };
}

function instanceScene({ faults, cluster }: View, name: string, notes: string[]): Node {
  return { name, notes, isDown: faults.isDown(name, cluster.attributes.get(name)?.az) };
}

function roleNotes(view: View, instance: string): string[] {
  if (!view.cluster.replicas.has(instance)) {
    return [view.instances.isFormer(instance) ? "former writer" : "recovers"];
  }
  const vdl = view.replicas.find(instance)?.vdl;
  return ["reader", ...vdl ? [`VDL ${written(view, vdl)}`] : []];
}

function epochNotes(epoch: number, name = "epoch"): string[] {
  return epoch > 1 ? [`${name} ${epoch}`] : [];
}

function written(view: View, lsn: Lsn): string {
  return withLsnsAsWritten(lsnText(lsn), view);
}

function isAnnulled({ log }: View, { lsn }: LogRecord): boolean {
  return lsn > log.floor && log.record(lsn) === undefined;
}

function recordScene(view: View, record: LogRecord, parent: number): RecordScene {
  const { lsn, pg, commits } = record;
  const points = { PGCL: view.points.pgcl(pg), VCL: view.points.vcl, VDL: view.points.vdl };
  const state = isAnnulled(view, record) ? "annulled" : view.isDurable(lsn) ? "durable" : "pending";
  return {
    ...{ lsn: written(view, lsn), pg, commits, parent, state },
    points: Object.entries(points).flatMap(([name, at]) => at === lsn ? [name] : []),
  };
}

function groupScene(view: View, group: Group, records: readonly LogRecord[]): GroupScene {
  const { pg, members } = group;
  const text = (rule: QuorumRule) =>
    printRule(rule, String).replace(/^(\d+)\/all$/, `$1 of ${members.length}`);
  const write = text(group.write);
  const byAz = [...Map.groupBy(members, ({ az }) => az).values()].flat();
  return {
    ...{ pg, write, read: text(group.read) },
    needed: write.includes(" of ") ? parseInt(write) : undefined,
    copies: byAz.map(({ segment, az }) => copyScene(view, pg, segment, az, records)),
  };
}

function copyScene(
  view: View,
  pg: string,
  name: string,
  az: string | undefined,
  records: readonly LogRecord[],
): CopyScene {
  const holds = records.map((record) => record.pg === pg && view.holds(name, record.lsn));
  const cells = records.map((record, column): Cell => {
    if (holds[column]) return view.acks.of(name).has(record.lsn) ? "acked" : "stored";
    if (record.pg !== pg || isAnnulled(view, record)) return "other";
    return holds.includes(true, column) ? "hole" : "missing";
  });
  const end = view.chainEnd(name) ?? view.segment(name).scl;
  const { points } = view;
  return {
    ...{ name, az, cells, isDown: view.faults.isDown(name, az) },
    scl: records.findLastIndex(({ lsn }, column) => holds[column] && lsn <= end),
    notes: [
      ...epochNotes(points.epoch(`volume on ${name}`)),
      ...epochNotes(points.epoch(`membership of ${pg} on ${name}`), "membership"),
    ],
  };
}

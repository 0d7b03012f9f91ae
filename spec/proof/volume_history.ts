/**
 * Maps the decisions of a volume's writers, recoveries and metadata service to the relations of the
 * proof. `actor_facts.ts` maps the state and the messages of single actors.
 *
 * @module
 */
import { keyOf, type LocalState, memoizeByName } from "../../checker/mod.ts";
import {
  type Annulment,
  annulmentsAfter,
  type Epoch,
  type FinishedRecovery,
  FIRST_EPOCH,
  type Group,
  groupOf,
  isAnnulled,
  type Lsn,
  meets,
  type MembershipContext,
  NO_LSN,
  type PgId,
  type RecoveredVolume,
  type RecoveryContext,
  type RedoRecord,
  type SegmentId,
  type VolumeContext,
  type WriterContext,
} from "../../model/mod.ts";
import { FactSet } from "./fact_set.ts";

type Truncation = Pick<FinishedRecovery, "epoch" | "ranges">;

/** The decisions about a volume that the state of one actor reveals, as plain data. */
export interface Decisions extends Partial<Pick<VolumeContext, "epoch" | "groups" | "rewind">> {
  readonly haveMembersChanged?: boolean;
  /** For each opened epoch, the records that its writer has written, and its VDL. */
  readonly logs?: readonly { epoch: Epoch; records: readonly RedoRecord[]; vdl: Lsn }[];
  readonly truncations?: readonly Truncation[];
  /** The result of a recovery, once the recovery has computed it. */
  readonly recovered?:
    & Pick<RecoveredVolume, "vdl" | "annulled" | "collected" | "rewoundFrom">
    & { readonly epoch: Epoch };
}

function decisionsOfWriter(writer: LocalState): Decisions {
  const { start, log, vdl, previousIncarnations }: WriterContext = writer.context;
  if (writer.matches("closed")) return {};
  const earlier = previousIncarnations.map(({ epoch, records, vdl }) => ({ epoch, records, vdl }));
  return {
    logs: [...earlier, { epoch: start.epoch, records: log.slice(start.records.length), vdl }],
  };
}

function decisionsOfRecovery(recovery: LocalState): Decisions {
  const { epoch, recovered, sentTruncations, finished }: RecoveryContext = recovery.context;
  const { vdl, annulled, collected, rewoundFrom = vdl } = recovered;
  const hasComputed = ["repairing", "truncating", "open"].some((name) => recovery.matches(name));
  return {
    logs: finished.map(({ epoch, vdl }) => ({ epoch, records: [], vdl })),
    truncations: sentTruncations,
    ...hasComputed && { recovered: { epoch, vdl, annulled, collected, rewoundFrom } },
  };
}

/** The decisions in the state of an actor, by the id of its machine. */
export const DECISIONS_OF: Readonly<Record<string, (state: LocalState) => Decisions>> = {
  writer: decisionsOfWriter,
  recovery: decisionsOfRecovery,
  volume: ({ context: { epoch, groups, rewind } }) => ({ epoch, groups, ...rewind && { rewind } }),
  membership({ context }) {
    const { epoch, proposal }: MembershipContext = context;
    return { haveMembersChanged: epoch > FIRST_EPOCH || proposal !== null };
  },
};

/** The groups of a volume. Each quorum of the volume contains a minimal quorum of every group. */
export interface Layout {
  readonly groups: readonly PgId[];
  readonly groupOfSegment: ReadonlyMap<SegmentId, PgId>;
  readonly write: readonly ReadonlySet<SegmentId>[];
  readonly read: readonly ReadonlySet<SegmentId>[];
}

/** Every union of one set from each list. */
function unions(lists: readonly (readonly SegmentId[])[][]): SegmentId[][] {
  return lists.reduce<SegmentId[][]>(
    (sets, list) => list.flatMap((own) => sets.map((set) => [...set, ...own])),
    [[]],
  );
}

function leastQuorums({ members, ...rules }: Group, rule: "read" | "write"): SegmentId[][] {
  const isQuorum = (some: readonly SegmentId[]) => meets(rules[rule], some, members);
  return unions(members.map(({ segment }) => [[], [segment]]))
    .filter((set) => isQuorum(set) && !set.some((_, i) => isQuorum(set.toSpliced(i, 1))));
}

const layoutOf: (groupsAsJson: string) => Layout = memoizeByName((json) => {
  const groups = Object.entries(JSON.parse(json) as VolumeContext["groups"]);
  const quorums = (rule: "read" | "write") =>
    unions(groups.map(([, one]) => leastQuorums(groupOf(one), rule))).map((set) => new Set(set));
  const members = groups.flatMap(([pg, one]) =>
    Object.keys(one.members).map((n) => [n, pg] as const)
  );
  return {
    groups: groups.map(([pg]) => pg),
    groupOfSegment: new Map(members),
    write: quorums("write"),
    read: quorums("read"),
  };
});

/** The integers from `from` to `to`, inclusive. */
export function range(from: number, to: number): number[] {
  const numbers: number[] = [];
  for (let next = from; next <= to; next++) numbers.push(next);
  return numbers;
}

/** A conflict: something that the proof treats as constant has received a second value. */
export interface Conflict {
  readonly of: "record" | "mtr" | "truncation";
  readonly why: string;
}

/** All decisions made so far about one volume, as relations of the proof. */
export class VolumeHistory {
  /** The facts `decided`, `opened`, `wrote` and `durable`. */
  readonly facts = new FactSet();
  /** LSN Allocation Limit. Unit: records. */
  readonly lal: Lsn;
  /**
   * False once a membership change has begun, since the proof does not cover membership changes.
   */
  isCovered = true;
  conflict: Conflict | undefined;
  layout = layoutOf("{}");
  #epochs: [first: Epoch, last: Epoch];
  #highestLsn = 0;
  readonly #records = new Map<number, RedoRecord>();
  readonly #ranges = new Map<Epoch, readonly Annulment[]>();
  readonly #collected = new Map<Epoch, RecoveredVolume["collected"]>();
  readonly #targets = new Map<Epoch, Lsn>();

  /** A new volume, or a clone that starts in the epoch and with the truncation of its source. */
  constructor(lal: Lsn, first: Truncation = { epoch: FIRST_EPOCH, ranges: [] }) {
    this.lal = lal;
    this.#epochs = [first.epoch, first.epoch];
    const logs = [{ epoch: first.epoch, records: [], vdl: NO_LSN }];
    this.note({ truncations: [first], logs }, this.facts);
  }

  /** The history with which a clone starts: the log of one epoch, up to a point. */
  forkAt(vdl: Lsn, truncation: Truncation): VolumeHistory {
    const clone = new VolumeHistory(this.lal, truncation);
    const { epoch } = truncation;
    const records = [...this.#records.values()]
      .filter(({ lsn }) => lsn <= vdl && !this.annuls(epoch, Number(lsn)));
    clone.note({ logs: [{ epoch, records, vdl }] }, clone.facts);
    clone.layout = this.layout;
    clone.isCovered = this.isCovered;
    return clone;
  }

  /** Adds the decisions of an actor to the history, and the corresponding facts to a set. */
  note(decisions: Decisions, facts: FactSet): void {
    const { epoch = 0, groups, rewind, recovered, truncations = [], logs = [] } = decisions;
    this.#epochs[1] = Math.max(this.#epochs[1], epoch);
    if (decisions.haveMembersChanged) this.isCovered = false;
    if (rewind) this.#targets.set(rewind.epoch, rewind.target);
    if (groups) this.layout = layoutOf(JSON.stringify(groups));
    for (const truncation of truncations) this.#noteTruncation(truncation, facts);
    if (recovered) {
      const ranges = annulmentsAfter(recovered as never, this.lal);
      this.#noteTruncation({ epoch: recovered.epoch, ranges }, facts);
      this.#collected.set(recovered.epoch, recovered.collected);
    }
    for (const { epoch, records, vdl } of logs) {
      for (const record of records) this.#noteRecord(record);
      if (records.at(-1)?.cpl === false) {
        this.conflict = { of: "mtr", why: `the log ends at LSN ${records.at(-1)!.lsn}, no CPL` };
      }
      facts.add("opened", [], [epoch]);
      facts.add("wrote", [epoch], records.map(({ lsn }) => lsn));
      facts.add("durable", [epoch], range(1, Number(vdl)).filter((x) => !this.annuls(epoch, x)));
    }
  }

  #noteTruncation({ epoch, ranges }: Truncation, facts: FactSet): void {
    const known = this.#ranges.get(epoch) ?? ranges;
    if (known !== ranges && keyOf(known) !== keyOf(ranges)) {
      this.conflict = { of: "truncation", why: `epoch ${epoch} has two truncations` };
    }
    this.#ranges.set(epoch, known);
    this.#highestLsn = Math.max(this.#highestLsn, ...ranges.map(({ to }) => Number(to)));
    facts.add("decided", [], [epoch]);
  }

  #noteRecord(record: RedoRecord): void {
    const lsn = Number(record.lsn);
    this.compare([record]);
    if (!this.#records.has(lsn)) this.#records.set(lsn, record);
    this.#highestLsn = Math.max(this.#highestLsn, lsn);
  }

  /** Records a conflict if any of these records differs from the record that was written. */
  compare(records: readonly RedoRecord[]): void {
    for (const record of records) {
      const known = this.#records.get(Number(record.lsn)) ?? record;
      if (known === record || keyOf(known) === keyOf(record)) continue;
      this.conflict = { of: "record", why: `two different records have LSN ${record.lsn}` };
    }
  }

  /** The epochs that have begun, plus one epoch that represents all later epochs. */
  get epochs(): Epoch[] {
    return range(this.#epochs[0], this.#epochs[1] + 1);
  }

  /**
   * The LSNs in use or within the allocation limit, plus one LSN that represents all higher LSNs.
   */
  get lsns(): number[] {
    return range(0, this.#highestLsn + Number(this.lal) + 1);
  }

  isWritten(x: number): boolean {
    return this.#records.has(x);
  }

  /**
   * The group of an LSN. An unwritten LSN may be in any group, so those are assigned round-robin.
   */
  groupOf(x: number): PgId {
    const { groups } = this.layout;
    return this.#records.get(x)?.pg ?? groups[x % groups.length]!;
  }

  stores(n: SegmentId, x: number): boolean {
    return this.layout.groupOfSegment.get(n) === this.groupOf(x);
  }

  needs(x: number, y: number): boolean {
    return y <= x || this.#records.get(x)?.cpl === false && this.needs(x + 1, y);
  }

  /** Whether an epoch annuls an LSN. LSN 0 is not a record, so it counts as annulled. */
  annuls(e: Epoch, x: number): boolean {
    return x === 0 || isAnnulled(this.#ranges.get(e) ?? [], BigInt(x));
  }

  reserves(e: Epoch, x: number): boolean {
    return x <= (this.#ranges.get(e)?.at(-1)?.to ?? NO_LSN);
  }

  inherits(e: Epoch, x: number): boolean {
    return x <= (this.#collected.get(e)?.[this.groupOf(x)] ?? -1);
  }

  rewinds(b: Epoch, x: number): boolean {
    return x > (this.#targets.get(b) ?? Infinity);
  }
}

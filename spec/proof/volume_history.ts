/**
 * Maps the decisions of a volume's writers, recoveries and metadata service to the relations of the
 * proof. `actor_facts.ts` maps the state and the messages of single actors.
 *
 * @module
 */
import { keyOf, type LocalState } from "../../model/checker/mod.ts";
import {
  type Annulment,
  annulmentsAfter,
  type Epoch,
  type FinishedRecovery,
  FIRST_EPOCH,
  type Group,
  groupOfMembership,
  isAnnulled,
  knownEpoch,
  type KnownMembers,
  type Lsn,
  type MembershipContext,
  NO_LSN,
  type OutboxContext,
  type PgId,
  type RecoveredVolume,
  type RecoveryContext,
  type RedoRecord,
  type SegmentId,
  type SegmentSet,
  type WriterConfig,
  type WriterContext,
} from "../../model/mod.ts";
import { bit, type Bits, bitsFromTo, bitsOf, bitsOfRanges, lsnsOf } from "./bits.ts";
import { FactSet } from "./fact_set.ts";
import { QuorumSets } from "./quorum_sets.ts";

type Truncation = Pick<FinishedRecovery, "epoch" | "ranges">;

/** The decisions about a volume that the state of one actor reveals, as plain data. */
export interface Decisions {
  /** The latest volume epoch that has begun. */
  readonly epoch?: Epoch;
  /** The memberships in effect in each past, current or proposed epoch of the actor's group. */
  readonly configurations?: readonly { epoch: Epoch; memberships: readonly SegmentSet[] }[];
  /** The membership epoch that the actor's group has put into effect. */
  readonly adopted?: Epoch;
  /** The last membership epoch in which the actor's group has released each segment. */
  readonly released?: MembershipContext["discarded"];
  /** For each opened epoch, the records that its writer has written, and its VDL. */
  readonly logs?: readonly { epoch: Epoch; records: readonly RedoRecord[]; vdl: Lsn }[];
  /** The members with which an epoch has opened. */
  readonly opening?: { readonly epoch: Epoch; readonly members: KnownMembers };
  /** The truncations that have been sent. */
  readonly truncations?: readonly Truncation[];
  /** The result of a recovery, once the recovery has computed it. */
  readonly recovered?:
    & Pick<RecoveredVolume, "vdl" | "annulled" | "collected" | "rewoundFrom" | "groupEnds">
    & { readonly epoch: Epoch };
}

/** Has a recovery computed its truncation from the answers to its latest requests? */
export const hasComputed = (recovery: LocalState): boolean =>
  ["repairing", "truncating", "open"].some((name) => recovery.matches(name));

function decisionsOfWriter(writer: LocalState): Decisions {
  const { start, log, vdl, previousIncarnations }: WriterContext = writer.context;
  if (writer.matches("closed")) return {};
  const earlier = previousIncarnations.map(({ epoch, records, vdl }) => ({ epoch, records, vdl }));
  return {
    logs: [...earlier, { epoch: start.epoch, records: log.slice(start.records.length), vdl }],
    opening: { epoch: start.epoch, members: start.members },
  };
}

/** The outbox of a scope has the records that its writer has trimmed. It gets them one by one. */
function decisionsOfOutbox({ context }: LocalState): Decisions {
  const { requests } = context as OutboxContext;
  const whole = requests.slice(0, requests.findLastIndex(({ record }) => record.cpl) + 1);
  const logs = [...Map.groupBy(whole, ({ epoch }) => epoch)]
    .map(([epoch, own]) => ({ epoch, records: own.map(({ record }) => record), vdl: NO_LSN }));
  return { logs };
}

function decisionsOfRecovery(recovery: LocalState): Decisions {
  const { epoch, members, recovered, sentTruncations, finished }: RecoveryContext =
    recovery.context;
  const { vdl, annulled, collected, rewoundFrom, groupEnds } = recovered;
  const result = {
    epoch,
    vdl,
    annulled,
    collected,
    ...rewoundFrom !== undefined && { rewoundFrom },
    ...groupEnds && { groupEnds },
  };
  return {
    logs: finished.map(({ epoch, vdl }) => ({ epoch, records: [], vdl })),
    truncations: sentTruncations,
    ...recovery.matches("open") && { opening: { epoch, members } },
    ...hasComputed(recovery) && { recovered: result },
  };
}

function decisionsOfGroup({ context }: LocalState): Decisions {
  const { epoch, past, configuration, proposal, discarded }: MembershipContext = context;
  const all = [
    ...past.map((configuration, nth) => ({ epoch: FIRST_EPOCH + nth, configuration })),
    { epoch, configuration },
    ...proposal ? [proposal] : [],
  ];
  return {
    configurations: all.map(({ epoch, configuration: { memberships } }) => ({
      epoch,
      memberships,
    })),
    adopted: epoch,
    released: discarded,
  };
}

/** The decisions in the state of an actor, by the id of its machine. */
export const DECISIONS_OF: Readonly<Record<string, (state: LocalState) => Decisions>> = {
  volume: ({ context: { epoch } }) => ({ epoch }),
  membership: decisionsOfGroup,
  recovery: decisionsOfRecovery,
  writer: decisionsOfWriter,
  outbox: decisionsOfOutbox,
};

/** The groups of a volume as it is created, the placement of newcomers, and the allocation limit. */
export type VolumeSetting = Pick<WriterConfig, "groups" | "placement" | "lal">;

/** The quorums of a first group or of a list of memberships, computed once for each object. */
const quorumSets = new WeakMap<Group | readonly SegmentSet[], QuorumSets>();

/** The integers from `from` to `to`, inclusive. */
export function range(from: number, to: number): number[] {
  const numbers: number[] = [];
  for (let next = from; next <= to; next++) numbers.push(next);
  return numbers;
}

/** A conflict: something that the proof treats as constant has received a second value. */
export interface Conflict {
  readonly of: "record" | "mtr" | "truncation" | "configuration";
  readonly why: string;
}

/** All decisions made so far about one volume, as relations of the proof. */
export class VolumeHistory {
  /** The facts of the {@link Decisions} that have been noted. */
  readonly facts = new FactSet();
  /** LSN Allocation Limit. Unit: records. */
  readonly lal: Lsn;
  readonly groups: readonly PgId[];
  conflict: Conflict | undefined;
  readonly #placement: VolumeSetting["placement"];
  /** For each group, the quorums of each membership epoch, at the index of the epoch. */
  readonly #quorums = new Map<PgId, QuorumSets[]>();
  readonly #groupOfSegment = new Map<SegmentId, PgId>();
  readonly #tails = new Set<SegmentId>();
  #epochs: [first: Epoch, last: Epoch];
  #highestLsn = 0;
  readonly #records = new Map<number, RedoRecord>();
  /** For each group, the LSNs of the records that were written for other groups. */
  readonly #foreign = new Map<PgId, Bits>();
  readonly #ranges = new Map<Epoch, readonly Annulment[]>();
  /** The LSNs that the truncation of each opened epoch annuls. */
  readonly #annulledOnOpening = new Map<Epoch, Bits>();
  readonly #collected = new Map<Epoch, RecoveredVolume["collected"]>();
  readonly #targets = new Map<Epoch, Lsn>();

  /** A new volume, or a clone that starts in the epoch and with the truncation of its source. */
  constructor(
    { groups, placement, lal }: VolumeSetting,
    first: Truncation = { epoch: FIRST_EPOCH, ranges: [] },
  ) {
    this.lal = lal;
    this.groups = Object.keys(groups);
    this.#placement = placement;
    this.#epochs = [first.epoch, first.epoch];
    for (const [g, group] of Object.entries(groups)) {
      const quorums = quorumSets.getOrInsertComputed(group, () => new QuorumSets([group]));
      this.#noteQuorums(g, FIRST_EPOCH, quorums, this.facts);
      this.facts.add("adopted", [g], bit(FIRST_EPOCH));
    }
    const logs = [{ epoch: first.epoch, records: [], vdl: NO_LSN }];
    const opening = { epoch: first.epoch, members: {} };
    this.note({ truncations: [first], logs, opening }, this.facts);
  }

  /** The history with which a clone starts: the log of one epoch, up to a point. */
  forkAt(vdl: Lsn, truncation: Truncation, setting: VolumeSetting): VolumeHistory {
    const clone = new VolumeHistory(setting, truncation);
    const { epoch } = truncation;
    const records = [...this.#records.values()]
      .filter(({ lsn }) => lsn <= vdl && !this.annuls(epoch, Number(lsn)));
    clone.note({ logs: [{ epoch, records, vdl }] }, clone.facts);
    return clone;
  }

  /** Notes that an operator has asked for a backtrack, which begins a volume epoch. */
  noteBacktrack(epoch: Epoch, target: Lsn): void {
    this.#targets.set(epoch, target);
  }

  /**
   * Forgets what a recovery has computed, unless it has sent the truncation. A recovery that learns
   * new members computes again, and only the result that it sends has any effect.
   */
  forgetUnsent(epoch: Epoch): void {
    if (!this.facts.has("decided", [epoch])) this.#ranges.delete(epoch);
  }

  /**
   * Forgets the last proposal of a group, unless the group has adopted it. Nobody uses the members of
   * a proposal before then, so a proposal that replaces it counts as if it had been the first.
   */
  forgetUnadopted(g: PgId): void {
    const c = this.latestMembership(g);
    if (this.facts.has("adopted", [g, c])) return;
    this.#quorums.get(g)!.pop();
    this.facts.delete("proposed", [g], bit(c));
  }

  /** Adds the decisions of an actor to the history, and the corresponding facts to a set. */
  note(decisions: Decisions, facts: FactSet, actor = ""): void {
    const { epoch = 0, configurations = [], adopted, opening, recovered } = decisions;
    const { truncations = [], logs = [], released = {} } = decisions;
    this.#epochs[1] = Math.max(this.#epochs[1], epoch);
    for (const { epoch, memberships } of configurations) {
      this.#noteQuorums(this.groupOfActor(actor), epoch, this.#quorumsFor(memberships), facts);
    }
    if (adopted) facts.add("adopted", [this.groupOfActor(actor)], bitsFromTo(FIRST_EPOCH, adopted));
    for (const [n, c] of Object.entries(released)) facts.add("released", [n], bit(c));
    for (const g of opening ? this.groups : []) {
      facts.add("openedUnder", [g, knownEpoch(opening!.members, g)], bit(opening!.epoch));
    }
    for (const truncation of truncations) {
      this.#noteRanges(truncation);
      facts.add("decided", [], bit(truncation.epoch));
    }
    if (recovered) {
      const ranges = annulmentsAfter(recovered as never, this.lal);
      this.#noteRanges({ epoch: recovered.epoch, ranges });
      this.#collected.set(recovered.epoch, recovered.collected);
    }
    for (const { epoch, records, vdl } of logs) {
      for (const record of records) this.#noteRecord(record);
      if (records.at(-1)?.cpl === false) {
        this.conflict = { of: "mtr", why: `the log ends at LSN ${records.at(-1)!.lsn}, no CPL` };
      }
      const annulled = this.#annulledOnOpening.getOrInsertComputed(
        epoch,
        () => this.annulledIn(epoch),
      );
      facts.add("opened", [], bit(epoch));
      facts.add("wrote", [epoch], lsnsOf(records));
      facts.add("durable", [epoch], bitsFromTo(1, vdl) & ~annulled);
    }
  }

  #quorumsFor(memberships: readonly SegmentSet[]): QuorumSets {
    const groups = () => memberships.map((one) => groupOfMembership(one, this.#placement!));
    return quorumSets.getOrInsertComputed(memberships, () => new QuorumSets(groups()));
  }

  #noteQuorums(g: PgId, c: Epoch, quorums: QuorumSets, facts: FactSet): void {
    const epochs = this.#quorums.getOrInsert(g, []);
    const known = epochs[c];
    if (known === undefined) {
      epochs[c] = quorums;
      for (const n of quorums.members) this.#groupOfSegment.set(n, g);
      for (const n of quorums.tails) this.#tails.add(n);
      facts.add("proposed", [g], bit(c));
    } else if (known.name !== quorums.name) {
      const why = `membership epoch ${c} has first ${known.name}, and then ${quorums.name}`;
      this.conflict = { of: "configuration", why };
    }
  }

  #noteRanges({ epoch, ranges }: Truncation): void {
    const known = this.#ranges.get(epoch) ?? ranges;
    if (known !== ranges && keyOf(known) !== keyOf(ranges)) {
      this.conflict = { of: "truncation", why: `epoch ${epoch} has two truncations` };
    }
    this.#ranges.set(epoch, known);
    this.#highestLsn = Math.max(this.#highestLsn, ...ranges.map(({ to }) => Number(to)));
  }

  #noteRecord(record: RedoRecord): void {
    const lsn = Number(record.lsn);
    if (this.#records.has(lsn)) return this.compare([record]);
    this.#records.set(lsn, record);
    this.#highestLsn = Math.max(this.#highestLsn, lsn);
    for (const g of this.groups) {
      if (g !== record.pg) this.#foreign.set(g, (this.#foreign.get(g) ?? 0n) | bit(lsn));
    }
  }

  /** Records a conflict if any of these records differs from the record that was written. */
  compare(records: readonly RedoRecord[]): void {
    for (const record of records) {
      const known = this.#records.get(Number(record.lsn)) ?? record;
      if (known === record || keyOf(known) === keyOf(record)) continue;
      this.conflict = { of: "record", why: `two different records have LSN ${record.lsn}` };
    }
  }

  get firstEpoch(): Epoch {
    return this.#epochs[0];
  }

  /** The epochs from `first` on that have begun, plus one epoch that represents all later epochs. */
  epochsFrom(first: Epoch): Epoch[] {
    return range(Math.max(first, this.#epochs[0]), this.#epochs[1] + 1);
  }

  /**
   * The LSNs in use or within the allocation limit, plus one LSN that represents all higher LSNs.
   */
  get lsns(): number[] {
    return range(0, this.#highestLsn + Number(this.lal) + 1);
  }

  /** The set of {@link lsns}. */
  get allLsns(): Bits {
    return bitsFromTo(0, this.#highestLsn + Number(this.lal) + 1);
  }

  /**
   * The group of an LSN. An unwritten LSN may be in any group, so those are assigned round-robin.
   */
  groupOf(x: number): PgId {
    return this.#records.get(x)?.pg ?? this.groups[x % this.groups.length]!;
  }

  /**
   * The group of a segment or of a membership machine. A scope names neither its one membership
   * machine nor its future newcomers after a group, and changes only its first group.
   */
  groupOfActor(actor: string): PgId {
    return this.#quorums.has(actor) ? actor : this.#groupOfSegment.get(actor) ?? this.groups[0]!;
  }

  /** The quorums of a membership epoch, if the group has proposed that epoch. */
  quorumsOf(g: PgId, c: Epoch): QuorumSets | undefined {
    return this.#quorums.get(g)![c];
  }

  latestMembership(g: PgId): Epoch {
    return this.#quorums.get(g)!.length - 1;
  }

  /** Does a segment have blocks? The group says so, whatever the segment believes. */
  isFull(n: SegmentId): boolean {
    return !this.#tails.has(n);
  }

  hasTails(g: PgId): boolean {
    return this.quorumsOf(g, FIRST_EPOCH)!.tails.length > 0;
  }

  /** The LSNs of the group of a segment. */
  storedBy(n: SegmentId): Bits {
    return bitsOf(this.lsns.filter((x) => this.groupOf(x) === this.groupOfActor(n)));
  }

  /** The LSNs of the records that were written for other groups than that of a segment. */
  foreignTo(n: SegmentId): Bits {
    return this.#foreign.get(this.groupOfActor(n)) ?? 0n;
  }

  /**
   * The LSNs that the writer of an epoch may count for the group of a segment: all but those of
   * other groups, and those that an epoch up to this one has annulled on opening.
   */
  countable(n: SegmentId, e: Epoch): Bits {
    let others = this.foreignTo(n);
    for (const [f, annulled] of this.#annulledOnOpening) if (f <= e) others |= annulled;
    return ~others;
  }

  annulledIn(e: Epoch): Bits {
    return bitsOfRanges(this.#ranges.get(e) ?? []);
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

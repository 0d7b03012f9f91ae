/**
 * Protection groups as an observer knows them: their members and quorum rules, now and in earlier
 * membership epochs. Source: S17 §2.1, S18 §4.1.
 *
 * @module
 */
import {
  type AzId,
  disjointQuorums,
  type Group,
  isMetBy,
  type Lsn,
  type Member,
  type PgId,
  type QuorumRule,
  type SegmentId,
  segmentsByAz,
} from "../../model/basics.ts";

/** What a group was in a membership epoch. */
export interface PastMembership {
  /** The epoch; 0 where none was recorded. */
  readonly mepoch: number;
  readonly group: Group;
}

/**
 * The memberships that a change may end in: the sets that the parts of the write rule name, if they
 * overlap and the read rule names the same ones; otherwise all members. A rule that names only some
 * segments defines no membership: any member can still be lost.
 */
export function possibleMemberships(group: Group): readonly (readonly Member[])[] {
  if (group instanceof GroupConfig) return group.memberships;
  const { members, read } = group;
  if ("count" in read) return [members];
  const written = setsNamedIn(writeRules(group));
  if (written.size < 2 || isChoiceOfParts(group)) return [members];
  const answering = setsNamedIn("and" in read ? read.and : read.or);
  const [first, ...others] = written.values();
  const isSame = answering.size === written.size &&
    written.keys().every((key) => answering.has(key));
  if (!isSame || others.some((set) => set.isDisjointFrom(first!))) return [members];
  return [...written.values()].map((set) => members.filter(({ segment }) => set.has(segment)));
}

/** Do writes and reads choose among parts that overlap in any case, as majorities of majorities do? */
function isChoiceOfParts({ members, write, read }: Group): boolean {
  const writes = { rule: write, members };
  return "or" in write && disjointQuorums(writes, writes) === undefined &&
    disjointQuorums(writes, { rule: read, members }) === undefined;
}

/** The sets that these rules name, by their names in order; none if one of them names no copies. */
function setsNamedIn(rules: readonly QuorumRule[]): Map<string, ReadonlySet<SegmentId>> {
  const sets = rules.map(segmentsNamedIn);
  return new Map(
    sets.includes(undefined) ? [] : sets.map((set) => [[...set!].sort().join(" "), set!]),
  );
}

/** The number of AZs that a group spans; during a change, the maximum over its memberships. */
export function countAzs(group: Group): number {
  return Math.max(...possibleMemberships(group).map((members) => segmentsByAz(members).size));
}

/** Are the members about to change, so that quorums of several memberships are needed? */
export function isJointMembership(group: Group): boolean {
  return possibleMemberships(group).length > 1;
}

/**
 * The write rule of each membership. A rule that accepts any one of them is a bug to be reported.
 */
export function writeRules({ write, read }: Pick<Group, "write" | "read">): readonly QuorumRule[] {
  if ("and" in write) return write.and;
  return "or" in write && "or" in read ? write.or : [write];
}

/** The segments that a rule lists; undefined if it counts all, or all full ones. */
function segmentsNamedIn(rule: QuorumRule): Set<SegmentId> | undefined {
  if ("count" in rule) return typeof rule.of === "string" ? undefined : new Set(rule.of);
  const parts = ("and" in rule ? rule.and : rule.or).map(segmentsNamedIn);
  return parts.reduce(
    (all, part) => all === undefined || part === undefined ? undefined : all.union(part),
    new Set<SegmentId>(),
  );
}

/** The protection groups of a volume. */
export interface ConfigFacts {
  /** The current protection groups. */
  readonly groups: Readonly<Record<PgId, Group>>;
  /** The most AZs that a group has ever spanned, if more than now. */
  readonly azsAtMost?: Readonly<Record<PgId, number>>;
  /** The membership epoch of the last `group` line of each group, if known. */
  readonly since?: Readonly<Record<PgId, number>>;
  /** What a group was before, in the order of its membership epochs. */
  readonly past?: Readonly<Record<PgId, readonly PastMembership[]>>;
  /** LSN Allocation Limit, if known. Unit: LSNs (records or bytes, whichever the writer counts). */
  readonly lal?: Lsn;
  /** How many groups there may be, if that was recorded. */
  readonly sizeLimit?: number;
  /** The kinds that can be seen, if that was declared. */
  readonly declared?: readonly string[];
}

/** How the members of one membership are spread over AZs. */
function placementOf(members: readonly Member[]) {
  const byAz = segmentsByAz(members);
  let [fewest, mostInOneAz] = [Infinity, 0];
  for (const { length } of byAz.values()) {
    [fewest, mostInOneAz] = [Math.min(fewest, length), Math.max(mostInOneAz, length)];
  }
  // Of seven in three AZs, no rules can write without an AZ and read without one more.
  const isTooUneven = members.length > 6 && members.length <= 2 * mostInOneAz + 1;
  return { azs: byAz.size, mostInOneAz, allowsAzPlusOne: fewest > 1 && !isTooUneven };
}

/** One group, and what follows from its members and rules. */
export class GroupConfig implements Group {
  readonly pg: PgId;
  readonly members: readonly Member[];
  readonly write: QuorumRule;
  readonly read: QuorumRule;
  /** The names of its members, each once. */
  readonly segments: readonly SegmentId[];
  /** Those that keep blocks. */
  readonly fullSegments: readonly SegmentId[];
  /** Its members by their AZs. */
  readonly azs: ReadonlyMap<AzId, readonly SegmentId[]>;
  /** The memberships that a change may end in. */
  readonly memberships: readonly (readonly Member[])[];
  /** The most AZs that it has ever spanned. */
  readonly azsAtMost: number;
  /** The most members that one AZ held when it last spanned as many. */
  readonly mostInOneAz: number;
  /**
   * False if a member names no AZ, or only one AZ was ever named: systems without AZs are recorded
   * that way.
   */
  readonly areAzsKnown: boolean;
  /**
   * Has it given up an AZ that is lost for long? It need not survive the loss of another one then.
   * One that moves the members of an AZ to another has not.
   * Source: S18 §4.1.
   */
  readonly isDegraded: boolean;
  /**
   * Must it survive the loss of an AZ and one more segment (AZ+1)? Only where each AZ holds two or
   * more. Source: S17 §2.1.
   */
  readonly mustSurviveAzPlusOne: boolean;
  readonly #distinct: readonly Member[];
  #readable: readonly SegmentId[] | undefined;

  /** Cached, because the model describes the same group in every state. */
  static of(pg: PgId, group: Group, azsAtMost = 0): GroupConfig {
    if (group instanceof GroupConfig) return group;
    const known = knownGroupConfigs.get(group);
    if (known?.pg === pg) return known;
    const config = new GroupConfig(pg, group, { azsAtMost });
    knownGroupConfigs.set(group, config);
    return config;
  }

  /** A group with these members and rules, and what was known of its AZs before. */
  constructor(
    pg: PgId,
    { members, write, read }: Group,
    { azsAtMost, mostInOneAz = Infinity, areAzsKnown = false }: {
      readonly azsAtMost: number;
      readonly mostInOneAz?: number | undefined;
      readonly areAzsKnown?: boolean;
    } = { azsAtMost: 0 },
  ) {
    this.pg = pg;
    this.members = members;
    this.write = write;
    this.read = read;
    const byName = new Map<SegmentId, Member>();
    const fullSegments: SegmentId[] = [];
    let hasAllAzs = true;
    for (const member of members) {
      hasAllAzs &&= member.az !== undefined;
      if (byName.has(member.segment)) continue;
      byName.set(member.segment, member);
      if (member.kind === "full") fullSegments.push(member.segment);
    }
    this.#distinct = [...byName.values()];
    this.segments = [...byName.keys()];
    this.fullSegments = fullSegments;
    this.azs = segmentsByAz(members);
    this.memberships = possibleMemberships({ members, write, read });
    const placements = this.memberships.map(placementOf);
    for (const { azs, mostInOneAz: most } of placements) {
      if (azs >= azsAtMost) [azsAtMost, mostInOneAz] = [azs, most];
    }
    this.azsAtMost = azsAtMost;
    this.mostInOneAz = mostInOneAz;
    this.areAzsKnown = (areAzsKnown || this.azs.size > 1) && hasAllAzs;
    this.isDegraded = placements.some((each) =>
      each.azs === azsAtMost - 1 && each.mostInOneAz <= mostInOneAz
    );
    this.mustSurviveAzPlusOne = this.areAzsKnown && !this.isDegraded &&
      placements.every(({ allowsAzPlusOne }) => allowsAzPlusOne);
  }

  /** Do the members, or those that pass a test, meet the write rule? */
  isWriteQuorum(passes?: (segment: SegmentId) => boolean): boolean {
    return isMetBy(this.write, this.#distinct, passes);
  }

  /** Do the members, or those that pass a test, meet the read rule? */
  isReadQuorum(passes?: (segment: SegmentId) => boolean): boolean {
    return isMetBy(this.read, this.#distinct, passes);
  }

  /** The members that count in some read quorum: a recovery finds nothing on the others. */
  get readable(): readonly SegmentId[] {
    return this.#readable ??= [...new Set(readSegments(this))];
  }

  /** Is the segment a member? */
  has(segment: SegmentId): boolean {
    return this.segments.includes(segment);
  }

  /**
   * The first loss that the group must survive and that takes all of these segments; undefined if
   * each leaves one. It is AZ+1 where each AZ holds two segments or more; else an AZ; and one segment
   * while an AZ is given up, or where AZs are not known. A group of one member promises none. Source: S17 §2.1, S18 §4.1.
   */
  lossOfAll(segments: readonly SegmentId[]): SegmentId[] | undefined {
    if (this.segments.length === 1) return segments.length === 0 ? [] : undefined;
    const losesAz = this.areAzsKnown && !this.isDegraded;
    // Where only some members tell their AZ, those can be lost together.
    const isPartlyKnown = this.members.some(({ az }) => az === undefined);
    for (const inAz of isPartlyKnown ? this.azs.values() : []) {
      if (segments.length > 1 && segments.every((segment) => inAz.includes(segment))) {
        return [...inAz];
      }
    }
    const more = losesAz && !this.mustSurviveAzPlusOne ? 0 : 1;
    for (const lost of losesAz ? this.azs.values() : [[] as SegmentId[]]) {
      if (segments.length > lost.length + more) continue;
      const others = segments.filter((segment) => !lost.includes(segment));
      if (others.length > more) continue;
      const next = others[0] ?? this.segments.find((segment) => !lost.includes(segment));
      return more === 0 || next === undefined ? [...lost] : [...lost, next];
    }
    return undefined;
  }
}

/** Limit on the earlier memberships remembered for a group. */
const MAX_PAST_MEMBERSHIPS = 16;

const NO_PAST: readonly PastMembership[] = [];

const knownGroupConfigs = new WeakMap<Group, GroupConfig>();

/** The protection groups of a volume. */
export class VolumeConfig {
  /** LSN Allocation Limit, if known. Unit: LSNs (records or bytes, whichever the writer counts). */
  lal: Lsn | undefined;
  /** How many groups there may be, if that was recorded. */
  sizeLimit: number | undefined;
  /** The segments of which the trace does not show what they hold. */
  unseen: readonly SegmentId[] = [];
  #declared: Set<string> | undefined;
  readonly #groups = new Map<PgId, GroupConfig>();
  readonly #homes = new Map<SegmentId, GroupConfig>();
  readonly #copies = new Set<SegmentId>();
  /** The membership epoch of the last `group` line of each group. */
  readonly #since = new Map<PgId, number>();
  readonly #past = new Map<PgId, readonly PastMembership[]>();
  #next: { readonly line: Group; readonly group: GroupConfig } | undefined;
  #areAzsKnown = false;

  constructor(
    { groups, azsAtMost, since, past, lal, sizeLimit, declared }: ConfigFacts = { groups: {} },
  ) {
    this.lal = lal;
    this.sizeLimit = sizeLimit;
    this.#declared = declared && new Set(declared);
    for (const [pg, group] of Object.entries(groups)) {
      this.set(GroupConfig.of(pg, group, azsAtMost?.[pg]), since?.[pg]);
      if (past?.[pg]) this.#remember(pg, past[pg]);
    }
  }

  /** The groups, in the order in which they were named first. */
  get groups(): readonly GroupConfig[] {
    return [...this.#groups.values()];
  }

  get size(): number {
    return this.#groups.size;
  }

  group(pg: PgId): GroupConfig | undefined {
    return this.#groups.get(pg);
  }

  /** The membership epoch of the group's last `group` line; 0 if unknown. */
  since(pg: PgId): number {
    return this.#since.get(pg) ?? 0;
  }

  /** What a group was before, in the order of its membership epochs. */
  past(pg: PgId): readonly PastMembership[] {
    return this.#past.get(pg) ?? NO_PAST;
  }

  /** What a group is, or was, in a membership epoch; what it is now where the epoch is not known. */
  at(pg: PgId, mepoch: number): GroupConfig {
    const stood = this.past(pg).findLast((each) => each.mepoch === mepoch);
    return stood === undefined ? this.group(pg)! : GroupConfig.of(pg, stood.group);
  }

  /** The group that a segment is a member of. */
  groupOf(segment: SegmentId): GroupConfig | undefined {
    return this.#homes.get(segment);
  }

  /** A segment as a member of its group. */
  member(segment: SegmentId): Member | undefined {
    return this.groupOf(segment)?.members.find((member) => member.segment === segment);
  }

  /** Is a node a segment, or was it one? */
  wasSegment(node: string): boolean {
    return this.#copies.has(node);
  }

  /** All that are members of a group, or were. */
  get segments(): ReadonlySet<SegmentId> {
    return this.#copies;
  }

  /** The segments of an AZ, of all groups. */
  segmentsIn(az: string): SegmentId[] {
    return this.groups.flatMap(({ azs }) => azs.get(az) ?? []);
  }

  /** The group that this line describes, with what earlier lines say about AZs. */
  changed(line: Group & { readonly pg: PgId }): GroupConfig {
    // Several invariants ask about each line.
    if (this.#next?.line === line) return this.#next.group;
    const group = new GroupConfig(line.pg, line, {
      azsAtMost: this.group(line.pg)?.azsAtMost ?? 0,
      mostInOneAz: this.group(line.pg)?.mostInOneAz,
      areAzsKnown: this.#areAzsKnown || this.declares("az-down") === true,
    });
    this.#next = { line, group };
    return group;
  }

  /** Replaces the description of a group. */
  set(group: GroupConfig, since = 0): void {
    const before = this.#groups.get(group.pg);
    for (const segment of before?.segments ?? []) {
      if (!group.has(segment)) this.#homes.delete(segment);
    }
    if (before !== undefined) {
      const stood = { mepoch: this.since(group.pg), group: before };
      this.#past.set(group.pg, [...this.past(group.pg), stood].slice(-MAX_PAST_MEMBERSHIPS));
    }
    this.#groups.set(group.pg, group);
    this.#next = undefined;
    this.#areAzsKnown ||= group.areAzsKnown;
    this.#since.set(group.pg, since);
    for (const { segment } of group.members) {
      this.#homes.set(segment, group);
      this.#copies.add(segment);
    }
  }

  /** Forgets and returns the segments that are in no remembered membership. */
  forgetMembers(pg: PgId, { members }: Group): SegmentId[] {
    const isRemembered = (segment: SegmentId) =>
      this.#homes.has(segment) ||
      this.past(pg).some(({ group }) => GroupConfig.of(pg, group).has(segment));
    const gone = members.map(({ segment }) => segment).filter((segment) => !isRemembered(segment));
    for (const segment of gone) this.#copies.delete(segment);
    return gone;
  }

  #remember(pg: PgId, past: readonly PastMembership[]): void {
    this.#past.set(pg, past);
    for (const { group } of past) {
      for (const { segment } of group.members) this.#copies.add(segment);
    }
  }

  /** These kinds, too, can be seen; but not what the segments `except` hold. */
  declare(kinds: readonly string[], except: readonly SegmentId[] = []): void {
    this.unseen = [...this.unseen, ...except];
    this.#declared = new Set([...this.#declared ?? [], ...kinds]);
  }

  /** Was the kind declared to be visible? Undefined where nothing was declared. */
  declares(kind: string): boolean | undefined {
    return this.#declared?.has(kind);
  }

  /** The kinds that were declared, if any were. */
  get declared(): ReadonlySet<string> | undefined {
    return this.#declared;
  }
}

/** The members that can count towards a read quorum. */
export function readSegments({ members, read }: Group): SegmentId[] {
  const counts = (rule: QuorumRule, member: Member): boolean =>
    "count" in rule
      ? isMetBy({ ...rule, count: 1 }, [member])
      : ("and" in rule ? rule.and : rule.or).some((part) => counts(part, member));
  return members.flatMap((member) => counts(read, member) ? [member.segment] : []);
}
